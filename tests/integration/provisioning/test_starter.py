"""The starter pack, `machines reinstall`, and the findings about machines and content. tests/soak/installation.py boots a real guest."""
import json
import os
import re
import shlex
import shutil
import signal
import subprocess

import pytest

from agent_tools import AgentSite, Host
from boot_guide import STARTER
from cluster_tools import expect
from harness import skip_part, wait_for
from input_tools import contains, equal, status_of, write_file
from site_tools import Site, patch
from timing import DEADLINE

KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ4 it's $(reboot)"


class StarterSite(AgentSite):
    def __init__(self, place, cli):
        super().__init__(place, cli)
        self.run("contents", "upload", STARTER)
        for name in ("linux", "initrd.img"):
            self.upload(f"files/starter/{name}", name.encode())
        self.run("prefs", "set", "unknownBootEnv", "starter-unknown", "defaultWorkflow", "discover")
        self.run("profiles", "set", "global", "param", "starter/ssh-keys", "to", KEY)

    def installing(self, **fields):
        return Host(self, self.machine("", Workflow="debian-12-install", **fields))

    def boot_script(self, host):
        return self.text("holdfast.ipxe?mac=" + host.show("HardwareAddrs")[0])

    def typed(self, text, *words):
        return subprocess.run([self.cli.binary, *words], env=self.cli.variables(self.node), input=text, capture_output=True, text=True,
                              timeout=DEADLINE)

    def remedy(self, rule, name):
        report = json.loads(self.cli.run(self.node, "ha", "doctor")[1])
        return next((one["Remedy"] for one in report["Findings"] if one["Rule"] == rule and f" {name} " in one["What"]), None)


def start_image(site, host, mac):
    """Runs what the image's first process would, after what iPXE would."""
    script = site.text("holdfast.ipxe?mac=" + mac)
    contains(script, f"{site.url}/files/starter/linux")
    boot = write_file(host.folder / "boot.sh", site.text(re.search(rf"starter.script={site.url}/(\S+)", script)[1]))
    host.agent = site.place.node(host.folder.name)
    with host.agent.log_path.open("ab") as log:
        host.agent.process = subprocess.Popen(["bash", boot], stdout=log, stderr=log, start_new_session=True, env={
            "PATH": host.variables["PATH"], "HOME": str(host.folder), "STARTER_FOLDER": str(host.folder / "starter"), "STARTER_MAC": mac})


@pytest.fixture(scope="module")
def site(module_place, holdfast):
    return StarterSite(module_place, holdfast)


def test_discovery(site):
    mac, hardware = "52:54:00:00:aa:01", site.host()
    start_image(site, hardware, mac)
    try:
        hardware.says("task starter-inventory: finished")
        host = Host(site, site.call("GET", "machines/Name:m-52540000aa01"))
        contains(host.log().decode(), "MemTotal")
        equal((host.show("Workflow"), host.show("HardwareAddrs"), host.show("BootEnv")), ("discover", [mac], "starter-discovery"))
        host.change(Workflow="debian-13-install")
        wait_for(lambda: hardware.text("commands") == "reboot\n", DEADLINE, "the reboot into the installer")
    finally:
        os.killpg(hardware.agent.process.pid, signal.SIGKILL)
    token = re.search("RS_TOKEN='(.*)'", site.text("starter/settings.sh"))[1]
    contains(host.start("register", "52-54-00-00-Aa-01", RS_TOKEN=token).exits(0), host.uuid)
    host.start("register", '"; x', RS_TOKEN=token).exits(1, "not a hardware address")


def test_boot_script_ends_old_tokens_on_request(site):
    choose = site.task('#!/bin/sh\n[ -e ~/go ] || exit 1; touch "$STARTER_FOLDER/revoke"; exit 16')
    host = Host(site, site.machine("", Workflow=site.workflow(("starter-debian-12-install", choose, site.task("#!/bin/sh\n")), ("local",))))
    old = site.with_token(host.variables["RS_TOKEN"])
    start_image(site, host, host.show("HardwareAddrs")[0])
    host.wait_job("failed")
    equal(status_of(old, "GET", host.path), 200)
    write_file(host.folder / "go", "")
    host.change(Runnable=True)
    host.exits(0)
    equal((status_of(old, "GET", host.path), host.states(), host.show("BootEnv")), (403, ["failed", "finished", "finished"], "local"))


def test_params_stay_text(site):
    host = site.installing(Name="web 1_x.example.com")
    for name, value in (("mirror", "http://a/b\ndeb x"), ("mirror", "ftp://a/b"), ("kernel-args", "a || shell"), ("disk", "sda"),
                        ("packages", "a,--hook"), ("ssh-keys", "-----BEGIN OPENSSH PRIVATE KEY-----"), ("ssh-keys", "")):
        equal((value, status_of(site.api, "POST", f"{host.path}/params/starter/{name}", json.dumps(value))), (value, 422))
    site.call("POST", f"{host.path}/params/starter/mirror", json.dumps("http://mirror.test/$(reboot)"))
    for task in ("starter-install", "starter-configure"):
        script = rendered(site, host, task)
        expect("reboot" not in script, f"a param is part of {task}")
        done = subprocess.run(["bash", "-n"], input=script, capture_output=True, text=True)
        equal((done.returncode, done.stderr), (0, ""))
    contains(script, "name=web-1-x\n")


def rendered(site, host, task):
    return site.call("GET", f"tasks/{task}/render/{host.uuid}")[0]["Content"]


def select_disk(site, disks, wanted="", **fields):
    """Runs the task with these disks in place of the host's. A disk is its name and flags. Returns the choice, or the job's log."""
    host = site.installing(Params={"starter/disk": wanted}, **fields)
    setup = ["mount -t tmpfs none /sys", "mkdir /sys/block", f"mkdir {host.folder}/dev", f"touch {host.folder}/dev/null",
             f"mount --bind /dev/null {host.folder}/dev/null", f"mount --rbind {host.folder}/dev /dev", "mkdir -p /dev/disk/by-id"]
    for name, *flags in map(str.split, disks):
        folder = f"/sys/devices/{'usb1' if 'usb' in flags else 'pci'}/{name}"
        setup += [f"mkdir -p {folder}", f"ln -s {folder} /sys/block/", f"touch /dev/{name} /dev/{name}1",
                  f"echo {0 if 'empty' in flags else 4194304} >{folder}/size", f"echo {int('ro' in flags)} >{folder}/ro",
                  f"echo {int('removable' in flags)} >{folder}/removable", f"ln -s ../../{name} /dev/disk/by-id/id-{name}"]
    script = write_file(host.folder / "script", rendered(site, host, "starter-select-disk"))
    shutil.copy(site.program, host.folder / "holdfast-agent")
    write_file(host.folder / "bin/udevadm", "#!/bin/sh\n")
    variables = {"PATH": "bin:/usr/bin:/bin:/usr/sbin", "STARTER_FOLDER": ".", "RS_BOOTENV": host.show("BootEnv"), "RS_UUID": host.uuid}
    # The test's folder may be below /dev, which is covered, so it is reached as the working directory.
    done = subprocess.run(["unshare", "--map-root-user", "--mount", "sh", "-ec", "\n".join([*setup, f"exec sh {script.name}"])],
                          env=variables, cwd=host.folder,
                          capture_output=True, text=True)
    equal((done.returncode, done.stderr), (0 if host.text("disk") else 1, ""))
    return host.text("disk").strip().removeprefix("/dev/disk/by-id/id-") or done.stdout


def test_disk_selection(site):
    if subprocess.run(["unshare", "--map-root-user", "--mount", "true"], capture_output=True).returncode != 0:
        return skip_part("needs a mount namespace")
    others = ["loop0", "sr0", "sdb usb", "sdc removable", "sdd empty", "sde ro", "mmcblk0boot0"]
    equal(select_disk(site, ["nvme0n1", *others]), "nvme0n1")
    equal(select_disk(site, ["sda"], "/dev/sda"), "sda")
    equal(select_disk(site, ["sda", "sdb"], "/dev/disk/by-id/id-sdb"), "sdb")
    equal(select_disk(site, ["sda", "sdb usb"], "/dev/disk/by-id/id-sdb"), "sdb")
    contains(select_disk(site, ["sda", "sdb"]), "id-sdb: sdb, 2048 MiB, fixed, holds data \nThis machine has 2 fixed disks")
    contains(select_disk(site, others), "0 fixed disks")
    contains(select_disk(site, ["sda", "sdb"], "/dev/sda"), "It is now /dev/disk/by-id/id-sda.")
    for wanted in ("/dev/sda1", "/dev/sdb", "/dev/'; exit 16 #"):
        contains(select_disk(site, ["sda"], wanted), "none of these disks")
    remembered = {"holdfast/system-disk": "/dev/disk/by-id/id-sdb 1"}
    for wanted in ("", "/dev/sda"):
        contains(select_disk(site, ["sda"], wanted, Meta=remembered), "is not the disk that this machine was installed on")
    contains(select_disk(site, ["sda"], Meta={"holdfast/installed": "os/debian-13"}), "is not the disk")
    equal(select_disk(site, ["sdb"], Meta=remembered), "sdb")
    equal(select_disk(site, ["sda"], "/dev/disk/by-id/id-sda", Meta=remembered), "sda")


def test_installation_needs_keys_and_its_installer(site):
    site.run("profiles", "remove", "global", "param", "starter/ssh-keys")
    host = site.installing()
    host.work(status=1)
    site.run("profiles", "set", "global", "param", "starter/ssh-keys", "to", KEY)
    contains(host.log().decode(), "starter/ssh-keys")
    site.run("machines", "reinstall", host.name, "-y")
    equal((host.show("Runnable"), host.show("CurrentTask")), (True, 0))
    host.work(status=1)
    contains(host.log().decode(), "runs only in an installer")
    unavailable = site.workflow((site.bootenv(name="absent-install", Kernel="absent"),))
    contains(site.typed("y\n", "machines", "reinstall", host.name, "--workflow", unavailable).stderr, "not available")


def test_reinstall(site):
    installer = site.bootenv(name="own-install")
    tasks = [site.task(f"#!/bin/sh\necho {word} >>~/runs") for word in ("old", "new", "up")]
    workflow = site.workflow((installer, tasks[0]), ("local", tasks[2]))
    host = Host(site, site.machine("", Workflow=workflow))
    host.work()
    host.boot()
    host.work()
    site.change("stages/" + site.call("GET", "workflows/" + workflow)["Stages"][0], Tasks=[tasks[1]])
    host.change(Locked=True)
    contains(site.typed("y\n", "machines", "reinstall", host.name).stderr, "is locked")
    host.change(Locked=False)
    before = site.call("GET", host.path)
    for typed, words, error in (("", (), "not confirmed"), ("n\n", (), "not confirmed"), ("y\n", ("--workflow", "discover"), "*-install")):
        done = site.typed(typed, "machines", "reinstall", host.name, *words)
        equal((done.returncode, error in done.stderr, site.call("GET", host.path)), (1, True, before))
    equal(site.typed("y\n", "machines", "reinstall", host.name).returncode, 0)
    equal((host.show("BootEnv"), host.show("Runnable")), (installer, False))
    host.start().exits(0, "running reboot")
    for _ in ("installer", "system"):
        host.boot()
        host.work()
    equal(host.text("runs").split(), ["old", "up", "new", "up"])
    site.run("machines", "reinstall", host.name, "--workflow", "debian-12-install", "--yes")
    equal(host.show("BootEnv"), "starter-debian-12-install")


def test_refused_private_key_is_not_repeated(site):
    for kind in ("OPENSSH ", "RSA ", ""):
        key = write_file(site.place.path / "id", f"-----BEGIN {kind}PRIVATE KEY-----\nc2VjcmV0\n-----END {kind}PRIVATE KEY-----\n")
        done = site.typed("", "profiles", "set", "global", "param", "starter/ssh-keys", "to", str(key))
        contains(done.stderr, "a private key, not shown")
        expect("c2VjcmV0" not in done.stdout + done.stderr, done.stderr)


def test_restore_names_pending_installations(site):
    installing, idle = site.installing(), site.host()
    waiting = site.host(Tasks=[site.task(), "bootenv:debian-12-install"])
    installer, task = site.bootenv(name="done-install"), site.task("#!/bin/sh\ntrue")
    finished = site.host(bootenv=installer, Tasks=[f"bootenv:{installer}", task])
    finished.start().exits(0)

    def warning():
        site.run("backup", "run", str(site.place.path / "backup"), "--once")
        return site.typed("", "restore", str(site.place.path / "backup"), "--base-root", str(site.place.path / "new"), "--dry-run").stdout

    names, remedy = re.search(r"erased again: (.*?)\. .*: holdfast (.*)", warning()).groups()
    names = set(names.split(", "))
    equal(names & {host.name for host in (installing, idle, waiting, finished)}, {installing.name, waiting.name})
    discovered = Host(site, site.machine("", Workflow="discover"))
    expect(discovered.name in re.search(r"boot it again: (.*?)\. ", warning())[1].split(", "), "a machine in discovery is not named")
    for name in names:
        site.run(*shlex.split(remedy.replace("NAME", shlex.quote(name))))
    expect("erased" not in warning(), "the remedy left an installation")


def test_installer_loop(site):
    bare = Host(site, site.machine("local"))
    bare.change(Workflow="")
    bare.change(BootEnv="starter-debian-12-install")
    for host in (site.installing(), bare):
        def boots(count, host=host):
            for _ in range(count):
                site.boot_script(host)
                site.with_token(host.variables["RS_TOKEN"]).call("PATCH", host.path, patch(Runnable=True, Description=str(_)))
        boots(2)
        equal(site.remedy("installer-loop", host.name), None)
        boots(1)
        remedy = wait_for(lambda h=host: site.remedy("installer-loop", h.name), DEADLINE, "the finding")
        site.run(*shlex.split(remedy.partition("run: holdfast ")[2]))
        equal((host.show("BootEnv"), site.remedy("installer-loop", host.name)), ("local", None))
        site.run("machines", "reinstall", host.name, "--workflow", "debian-12-install", "-y")
        boots(1)
        equal(site.remedy("installer-loop", host.name), None)
        site.call("DELETE", host.path)


def test_agent_missing(site):
    patient = site.installing()
    profile = site.make("profiles", Params={"holdfast/agent-timeout": "1ms"})
    host, paused, failed = (Host(site, site.machine("", Workflow=site.workflow(("live", site.task(script))), Profiles=[profile]))
                            for script in ("#!/bin/sh\ntrue", "#!/bin/sh\ntrue", "#!/bin/sh\nfalse"))
    paused.change(Runnable=False)
    failed.work(status=1)
    contains(wait_for(lambda: site.remedy("agent-missing", host.name), DEADLINE, "the finding"), "boot order")
    host.work()
    equal([site.remedy("agent-missing", one.name) for one in (host, patient, paused, failed)], [None] * 4)


def test_missing_content(site):
    equal(site.findings("content-incomplete"), "")
    fresh = Site(site.place, site.cli.binary, "fresh")
    fresh.call("POST", "prefs", {"unknownBootEnv": "ignore"})
    fresh.run("contents", "upload", STARTER)
    fresh.task('{{template "setup.tmpl" .}} drpcli info get; curl {{.ApiURL}}/files/jq')
    fresh.call("POST", "contents", {"meta": {"Name": "vendor", "Prerequisites": "BasicStore, library: >=1.0"}, "sections": {}})
    fresh.bootenv(OnlyUnknown=True, Kernel="linux", OS={"Name": "live", "IsoFile": "live.tar", "IsoUrl": "http://images.test/live.tar"})
    repairs = {"an API CA": lambda: fresh.run("system", "certs", "ca", "--use"),
               "the program drpcli": lambda: fresh.upload("files/drpcli.amd64.linux", b"x"),
               "the program jq": lambda: fresh.upload("files/jq", b"x"),
               "the pack drp-community-content": lambda: fresh.call("POST", "templates", {"ID": "setup.tmpl", "Contents": "x"}),
               "the pack library": lambda: fresh.call("POST", "contents", {"meta": {"Name": "library"}, "sections": {}}),
               "its discovery image live.tar": lambda: fresh.upload("isos/live.tar", b"x"),
               "its discovery image: ": lambda: [fresh.upload("files/starter/" + name, b"x") for name in ("linux", "initrd.img")]}
    contains(fresh.cli.run(fresh.node, "ha", "doctor")[1], "download http://images.test/live.tar")
    fresh.refuses(fresh.machine_file("{{.ApiCA}}")[1], 422, "certs ca --use")
    for needed, repair in repairs.items():
        contains(fresh.findings("content-incomplete"), "needs " + needed)
        repair()
        expect(needed not in fresh.findings("content-incomplete"), f"{needed} is still reported")
    equal(fresh.findings("content-incomplete"), "")
