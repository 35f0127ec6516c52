#!/usr/bin/env python3
"""The real drpcli agent runs a workflow of unchanged community tasks through the virtual IP, and the active host loses power in the middle.

    HOLDFAST_DRPCLI=PATH HOLDFAST_PACKS=FOLDER real_workflow.py HOLDFASTD

Needs root, and is skipped unless the variables name drpcli 4.8 and a checkout of digitalrebar/provision-content 4.8. Nothing is downloaded.
The tasks change their host, so the agent runs in disposable_root.sh. Read a task before you add it here.
"""
import argparse
import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import time

from asking import Asker, cases_in, finish, run_cases, same
from real_agent import AgentProcess, Site, need_drpcli

from harness import USER, Workplace, need_program, skip, wait_for
from vip_rig import Rig, sh

HERE = pathlib.Path(__file__).resolve().parent
HELD = "cluster-sync"  # polls with a profile token until the param cluster/machines is empty
# No community task renders a secure value without contacting another host, so this one task is the test's own.
OWN = "write-private-key"
STAGES = {
    "identify": ["set-machine-ip-in-joinup", "set-machine-ip-in-sledgehammer", "set-machine-name-from-hostname", "set-hostname", "gohai",
                 "bootstrap-ssh", "rsa-key-create"],
    "gather": ["cluster-initialize", "cluster-setup", "cluster-remove", HELD],
    "configure": ["os-identity", "inventory-check", "reserve-dhcp-address", "ssh-access", "network-manage-routes", "debian-drp-only-repos",
                  "drpcli-install", OWN, "machine-meta-setter", "lock-machine"],
}
TASKS = [task for tasks in STAGES.values() for task in tasks]
NAME, MAC = "web1.example.test", "52:54:00:12:34:56"
SHARED_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5 operator@example.test"
LAST_LINE = "Task signalled that it finished normally\n"
ROOT_FILES = {
    # As on the systems that the tasks were written for, `sh` is bash.
    "usr/local/bin/sh": '#!/bin/bash\nunset BASH_ENV\nexec /bin/bash "$@"\n',
    # bash reads this before each script.
    "etc/record-token": 'echo "${RS_TASK_DIR##*/} $RS_TOKEN" >>/var/tokens\n',
    "etc/ssh/sshd_config": "#PermitRootLogin prohibit-password\n",
    "etc/systemd/system/.keep": "",
    "etc/apt/apt.conf.d/unsigned": 'Acquire::AllowInsecureRepositories "true";\nAPT::Architecture "amd64";\nAPT::Architectures "amd64";\n',
    "var/lib/dpkg/status": "",
    "var/lib/apt/lists/partial/.keep": "",
    "var/cache/apt/archives/partial/.keep": "",
    "srv/debian/dists/stable/main/binary-amd64/Packages": "",
}


class Machine(AgentProcess):
    """An agent in a disposable root, whose only interface is on the rig's client network."""

    def __init__(self, site, uuid, number=5):
        name, self.address = f"machine{number}", f"10.77.0.1{number}"
        self.namespace = site.rig.ns(name)
        sh(f"ip netns add {self.namespace} && ip -n {self.namespace} link set lo up")
        site.rig.plug(self.namespace, number, "eth0", "brC", self.address + "/24")
        self.root = site.place.path / name / "root"
        for path, text in ROOT_FILES.items():
            (self.root / path).parent.mkdir(parents=True, exist_ok=True)
            (self.root / path).write_text(text)
        (self.root / "usr/local/bin/sh").chmod(0o755)
        shutil.copy(site.drpcli, self.root / "usr/local/bin/drpcli")
        self.token = site.api().get(f"machines/{uuid}/token")["Token"]
        environment = {"PATH": "/usr/local/bin:" + site.environment["PATH"], "HOME": "/root", "RS_TOKEN": self.token, "IP": self.address,
                       "BASH_ENV": "/etc/record-token", "SYSTEMD_OFFLINE": "1"}
        super().__init__(site, uuid, name, ["nsenter", f"--net=/run/netns/{self.namespace}", HERE / "disposable_root.sh", self.root.parent,
                                            "drpcli", "machines", "processjobs", uuid, "--skip-power"], environment)

    def read(self, path):
        return (self.root / path).read_text()

    def task_jobs(self, api):
        return [job for job in self.jobs(api) if ":" not in job["Task"]]

    def working(self, api):
        """The machine object. Fails if the agent has exited or a job has failed."""
        assert self.process.poll() is None, self.text()[-3000:]
        for job in self.jobs(api):
            assert job["State"] != "failed", f"{job['Task']} failed:\n{self.text()[-3000:]}"
        return api.get("machines/" + self.uuid)


def upload(site, pack):
    bundle = site.place.path / f"{pack.name}.json"
    environment = {**site.environment, "HOME": str(site.place.path), "RS_TOKEN": site.api().get(f"users/{USER}/token")["Token"]}
    for command in ("bundle", "upload"):
        subprocess.run([site.drpcli, "contents", command, bundle], cwd=pack, env=environment, stdout=subprocess.DEVNULL, check=True)


def configure(api):
    """What an operator sets up. Returns the UUID of the machine."""
    api.make("tasks", OWN, Templates=[{"Name": "key", "Path": "/root/{{ .Machine.ShortName }}.key",
                                       "Contents": '{{ .Param "rsa/key-private" | replace "|" "\\n" }}'}])
    for stage, tasks in STAGES.items():
        api.make("stages", stage, Tasks=tasks)
    api.make("workflows", "community", Stages=list(STAGES))
    api.make("profiles", "web", Params={
        "cluster/profile": "web", "cluster/machines": [{"Name": "peer"}],
        "access-keys-shared": {"operator": SHARED_KEY}, "access-ssh-root-mode": "no", "access-ssh-parameters": {"MaxAuthTries": "2"},
        "machine-meta/color": "red", "machine-meta/icon": "rocket", "reserve-dhcp-address": True,
        "network-data-tag": "members",
        "network-data": {"members": {"routes": [{"network": "10.88.0.0", "netmask": "255.255.255.0", "gateway": "10.77.0.11"}]}},
        "package-repositories": [{"tag": "local", "os": ["debian-12"], "arch": "any", "url": "file:///srv/debian", "distribution": "stable",
                                  "components": ["main"]}],
    })
    api.make("machines", "peer", Profiles=["web"])
    return api.make("machines", "unnamed", Profiles=["web"], Workflow="community", OS="debian-12",
                    Params={"hostname": NAME, "last-boot-macaddr": "01-" + MAC.replace(":", "-"), "machine-meta/color": "blue"})["Uuid"]


def polls(text):
    return text.count("still have 1 machines")


def wait_between_requests(api, machine):
    """Returns while the held task sleeps and its log has just been written.

    The agent does not retry a request that is in flight when the host fails (docs/start/digital-rebar-compatibility.md)."""
    job = machine.task_jobs(api)[-1]
    same((job["Task"], job["State"]), (HELD, "running"))

    def idle():
        before = polls(machine.text())
        wait_for(lambda: polls(machine.text()) > before, 10, "the next poll", step=0.01)
        began = time.monotonic()
        wait_for(lambda: polls(machine.log(api, job)) > before, 10, "the next log write", step=0.02)
        return time.monotonic() - began < 0.6
    wait_for(idle, 30, "a pause between the agent's requests")


def check_each_task_ran_once(site, machine):
    same([(job["Task"], job["State"], job["ExitState"]) for job in machine.task_jobs(site.api())],
         [(task, "finished", "complete") for task in TASKS])
    same(re.findall(r"^Starting task community:[^:]+:(\S+) on ", machine.text(), re.MULTILINE), TASKS)


def check_logs_equal_the_output_of_the_agent(site, machine):
    api = site.api()
    for job in machine.task_jobs(api):
        start = f"Starting task community:{job['Stage']}:{job['Task']} on "
        printed = re.search(f"(?s){start}.*?{LAST_LINE}", machine.text())[0]
        same(machine.log(api, job), f"Log for Job: {job['Uuid']}\n{printed}")


def check_files(site, machine):
    same(machine.read("etc/hostname"), NAME + "\n")
    generated = machine.read("root/.ssh/id_rsa.pub").strip()
    same(machine.read("root/.ssh/authorized_keys").splitlines(), [SHARED_KEY, generated])
    same(machine.read("etc/ssh/sshd_config"), "PermitRootLogin no\nMaxAuthTries 2\n")
    assert "deb file:///srv/debian stable main" in machine.read("etc/apt/sources.list"), machine.read("etc/apt/sources.list")
    assert (machine.root / "etc/systemd/system/multi-user.target.wants/drpcli.service").is_symlink()
    same(sh(f"ip -n {machine.namespace} route show 10.88.0.0/24").strip(), "10.88.0.0/24 via 10.77.0.11 dev eth0")


def check_objects(site, machine):
    api = site.api()
    found, params = api.get("machines/" + machine.uuid), api.get(f"machines/{machine.uuid}/params")
    same((found["Name"], found["Address"], found["Locked"]), (NAME, machine.address, True))
    same((found["Meta"]["color"], found["Meta"]["icon"]), ("blue", "rocket"))
    same((params["os-identity/system"], params["cluster/manager"]), ("linux", True))
    assert "eth0" in [interface["Name"] for interface in params["gohai-inventory"]["Networking"]["Interfaces"]]
    same(params["inventory/data"]["TpmPublicKey"], "no device")
    same(api.get("reservations/" + machine.address)["Token"], MAC)
    same(list(api.get("profiles/global/params/access-keys").values()), [machine.read("root/.ssh/id_rsa.pub").strip()])
    same(api.get("profiles/web/params/cluster/leaders"), [{"Address": machine.address, "Name": NAME, "Uuid": machine.uuid}])
    same(api.get("machines/Name:peer/params/cluster/leader"), True)


def check_secure_param(site, machine):
    params = site.api().get(f"machines/{machine.uuid}/params")
    same(sorted(params["rsa/key-private"]), ["Key", "Nonce", "Payload"])
    key = machine.root / "root/web1.key"
    key.chmod(0o600)
    same(sh(f"ssh-keygen -y -f {key}").split()[:2], params["rsa/key-public"].split()[:2])
    secret = key.read_text().splitlines()[-3]
    assert not any(secret in text for text in (machine.text(), *(node.log_text() for node in site.cluster.nodes))), "the key is in a log"


def check_urls_name_the_virtual_ip(site, machine):
    settings = dict(line.split("=", 1) for line in machine.read("etc/drpcli").split())
    same((settings["RS_ENDPOINT"], settings["RS_UUID"]), (f"https://{site.rig.vip}:8092", machine.uuid))
    job = machine.task_jobs(site.api())[TASKS.index("machine-meta-setter")]
    for node in site.cluster.nodes:  # at the member's own address, with the token that a task has installed
        script = Asker(node, authorization="Bearer " + settings["RS_TOKEN"]).get(f"jobs/{job['Uuid']}/actions?os=linux")[0]["Content"]
        same(set(re.findall(r"https?://[\d.]+:\d+", script)), {f"https://{site.rig.vip}:8092", f"http://{site.rig.vip}:8091"})


def check_job_tokens_end_with_their_jobs(site, machine):
    """The effects in check_objects show that these tokens worked during their jobs."""
    recorded = [line.split() for line in machine.read("var/tokens").splitlines()]
    tokens = {folder.rsplit("-", 1)[0]: token for folder, token in recorded if token != machine.token}
    same(list(tokens), [task for task in TASKS if site.api().get("tasks/" + task).get("ExtraClaims")])
    for node in site.cluster.nodes:
        for task, token in tokens.items():
            client = node.client(authorization="Bearer " + token)
            for path in ("machines/" + machine.uuid, "machines/Name:peer", "profiles/global", "reservations/" + machine.address):
                status = client.request("GET", "/api/v3/" + path)[0]
                assert status in (401, 403), f"the token of {task} got {status} for {path} on member {node.k}"
        own = node.client(authorization="Bearer " + machine.token)
        same(own.request("GET", "/api/v3/machines/" + machine.uuid)[0], 200)
        same(own.request("DELETE", "/api/v3/reservations/" + machine.address)[0], 403)


def run_through_power_loss(site, machine):
    def reached(count):
        return machine.working(site.api()) and polls(machine.text()) >= count

    def complete():
        api = site.api()  # the agent writes the end of a log after it has reported the result
        return machine.working(api)["WorkflowComplete"] and machine.log(api, machine.task_jobs(api)[-1]).endswith(LAST_LINE)

    wait_for(lambda: reached(2), 60, f"{HELD} to wait", step=0.5)
    wait_between_requests(site.api(), machine)
    lost = site.active
    with site.failed_over("power"):
        before = polls(machine.text())
        wait_for(lambda: reached(before + 2), 40, f"{HELD} to poll the new active member", step=0.5)
        site.api().post("profiles/web/params/cluster/machines", [])
        wait_for(complete, 60, "the workflow to complete", step=0.5)
        print(f"member {lost.k} lost power after poll {before} of {HELD}; the workflow completed on member {site.active.k}")
    print("tasks:", *TASKS, flush=True)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("daemon")
    options = parser.parse_args()
    drpcli = need_drpcli()
    packs = pathlib.Path(os.environ.get("HOLDFAST_PACKS") or skip("needs a checkout of provision-content in HOLDFAST_PACKS"))
    for program in ("nsenter", "pivot_root", "ssh-keygen", "apt-get", "systemctl"):
        need_program(program)
    with Rig() as rig, Workplace(options.daemon) as place, contextlib.ExitStack() as running:
        site = Site(rig, place, drpcli)
        for pack in ("content", "task-library"):
            upload(site, packs / pack)
        machine = Machine(site, configure(site.api()))
        running.callback(machine.stop)
        run_through_power_loss(site, machine)
        finish(run_cases(cases_in(globals(), "check_"), site, machine))


if __name__ == "__main__":
    main()
