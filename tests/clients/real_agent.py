#!/usr/bin/env python3
"""Runs jobs under the real drpcli agent at the virtual IP while the active member fails, and counts those that survive. Needs root, and
is skipped unless HOLDFAST_DRPCLI names a drpcli program.

    HOLDFAST_DRPCLI=PATH real_agent.py HOLDFASTD [--faults power,kill,switchover,partition] [--trials 5] [--tasks quiet,user,chatty,idle]

The task `flood` writes output without pause. Its jobs are counted but may fail (docs/start/digital-rebar-compatibility.md).
"""
import argparse
import collections
import contextlib
import os
import re
import subprocess
import time

from asking import Asker

from cluster_tools import quietly
from harness import PASSWORD, USER, Workplace, need_program, skip, wait_for
from timing import figure
from vip_rig import Rig, VipCluster

WAITING = "[ ! -e /run/agent/control/finish ]"
# After a failed log write, the second of these lines kills the script with SIGPIPE.
ENDING = "for i in 1 2 3; do echo line-$((++n)); sleep 1.1; done"
SCRIPTS = {
    "quiet": f"n=1; echo line-1; while {WAITING}; do sleep 0.2; done; {ENDING}",
    "chatty": f"n=0; while {WAITING}; do echo line-$((++n)); sleep 0.1; done; {ENDING}",
    "flood": f"n=0; while {WAITING}; do printf 'line-%d %16000s\\n' $((++n)) .; done; {ENDING}",
    "next": "n=0",
}
# The agent can reboot its host and runs whatever a task says. It gets no privileges, its own process table, and a private /run.
SANDBOX = """set -e
mount -t tmpfs tmpfs /run
mkdir -m 777 /run/agent /run/agent/control
touch /run/agent/drpcli
mount --bind -o ro "$1" /run/agent/drpcli
mount --bind -o ro "$2" /run/agent/control
cd /run/agent
setpriv --reuid=65534 --regid=65534 --clear-groups --no-new-privs --bounding-set=-all \\
  ./drpcli machines processjobs "$3" --skip-power --state-dir /run/agent/state
exit
"""


class AgentProcess:
    """The agent of one machine, as a command in its own mount, PID, IPC and UTS namespaces."""

    def __init__(self, site, uuid, name, command, environment):
        self.uuid = uuid
        self.output = site.place.path / f"{name}.out"
        unshare = ["unshare", "--mount", "--pid", "--ipc", "--uts", "--fork", "--kill-child", "--mount-proc"]
        with open(self.output, "wb") as output:
            self.process = subprocess.Popen([*unshare, *command], env={**site.environment, **environment},
                                            stdin=subprocess.DEVNULL, stdout=output, stderr=output)

    def text(self):
        return self.output.read_text(errors="replace")

    def jobs(self, api):
        return sorted(api.get(f"jobs?Machine={self.uuid}"), key=lambda job: job["CurrentIndex"])

    def log(self, api, job):
        return api.client.request("GET", f"/api/v3/jobs/{job['Uuid']}/log")[2].decode()

    def stop(self):
        self.process.kill()
        self.process.wait()


class Agent(AgentProcess):
    """A new machine and its agent. `user` runs the quiet task with a password, and `idle` gets its tasks only after the fault."""

    def __init__(self, site, kind, name, control):
        self.kind = kind
        self.tasks = [kind if kind in SCRIPTS else "quiet", "next"]
        uuid = site.api().make("machines", name, Tasks=[] if kind == "idle" else self.tasks)["Uuid"]
        environment = {"HOME": "/run/agent", "TMPDIR": "/run/agent"}
        if kind == "user":
            environment["RS_KEY"] = f"{USER}:{PASSWORD}"
        else:
            environment["RS_TOKEN"] = site.api().get(f"machines/{uuid}/token")["Token"]
        super().__init__(site, uuid, name, ["sh", "-c", SANDBOX, "sh", site.drpcli, control, uuid], environment)

    def started(self, api):
        assert self.process.poll() is None, self.text()
        if self.kind == "idle":
            return "Waiting for system to be runnable" in self.text()
        return any("line-1" in self.log(api, job) for job in self.jobs(api))

    def outcome(self, api):
        """None while the machine still works."""
        machine, jobs = api.get("machines/" + self.uuid), self.jobs(api)
        if not machine["Runnable"]:
            return "failed"
        if [job["State"] for job in jobs] != ["finished", "finished"]:
            return None
        log = self.log(api, jobs[0])
        lines = [int(number) for number in re.findall(r"^line-(\d+)\s", log, re.MULTILINE)]
        assert lines == list(range(1, len(lines) + 1)), f"the log of job {jobs[0]['Uuid']} has gaps or duplicates"
        return "survived" if f"total-{len(lines)}\n" in log else "lost the end of its log"


class Site:
    def __init__(self, rig, place, drpcli, options=()):
        self.rig, self.place, self.drpcli = rig, place, drpcli
        self.cluster = VipCluster(rig, place, ["--election-timeout", "1s", *options]).prioritise().form()
        self.active = self.cluster.settle()
        # drpcli's default endpoint and catalog are outside the rig.
        self.environment = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "RS_ENDPOINT": f"https://{rig.vip}:8092", "RS_CATALOG": "/nonexistent"}

    def api(self):
        return Asker(self.active)

    @contextlib.contextmanager
    def failed_over(self, fault):
        """Inside the block another member holds the virtual IP, and the fault lasts."""
        old = self.active
        if fault == "power":
            self.rig.cut(old.k)
        if fault in ("power", "kill"):
            old.kill()
        elif fault == "partition":
            self.rig.port(old.k, "r0", "down")
        else:
            old.client().call("POST", "system/passive")
        holders = wait_for(lambda: [k for k in self.rig.holders() if k != old.k], 20, "another holder")
        self.active = self.cluster.node(holders[0])
        wait_for(lambda: quietly(lambda: self.api().get("profiles/global")), 20, "the new holder to serve")
        yield
        self.rig.cut(old.k, on=False)
        self.rig.port(old.k, "r0", "up")
        if old.process.poll() is not None:
            old.start()
        self.active = self.cluster.settle()

    def trial(self, fault, number, trials, kinds):
        """The outcome for each kind of task."""
        control = self.place.path / f"{fault}-{number}"
        control.mkdir()
        control.chmod(0o755)
        with contextlib.ExitStack() as running:
            agents = []
            for at, kind in enumerate(kinds):
                agents.append(Agent(self, kind, f"{fault}-{number}-{kind}-{at}", control))
                running.callback(agents[-1].stop)
            wait_for(lambda: all(agent.started(self.api()) for agent in agents), 30, "the jobs to start")
            time.sleep(number / trials)  # agents write their logs once a second; vary the phase of the fault
            with self.failed_over(fault):
                (control / "finish").touch()
                for agent in agents:
                    if agent.kind == "idle":
                        self.api().change("machines/" + agent.uuid, Tasks=agent.tasks)
                outcomes = [wait_for(lambda a=agent: a.outcome(self.api()), 60, f"the {agent.kind} job to end", step=0.5)
                            for agent in agents]
            for agent, outcome in zip(agents, outcomes, strict=True):
                errors = "; ".join(line for line in agent.text().splitlines() if "proxy error" in line or "ReverseProxy" in line)
                print(f"{fault} {number}, {agent.kind}: {outcome} {errors[:400]}", flush=True)
        return zip(kinds, outcomes, strict=True)


def need_drpcli():
    drpcli = os.environ.get("HOLDFAST_DRPCLI") or skip("needs the path of drpcli in HOLDFAST_DRPCLI")
    need_program("unshare")
    need_program("setpriv")
    return os.path.abspath(drpcli)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("daemon")
    parser.add_argument("--faults", default="power,kill,switchover,partition")
    parser.add_argument("--trials", type=int, default=5)
    parser.add_argument("--tasks", default="quiet,user,chatty,idle")
    options = parser.parse_args()
    drpcli = need_drpcli()
    results = collections.defaultdict(list)
    with Rig() as rig, Workplace(options.daemon) as place:
        site = Site(rig, place, drpcli)
        for name, script in SCRIPTS.items():
            site.api().make("tasks", name, Templates=[{"Name": "script", "Contents": f"#!/bin/bash\n{script}\necho total-$n\n"}])
        for fault in options.faults.split(","):
            for number in range(options.trials):
                for kind, outcome in site.trial(fault, number, options.trials, options.tasks.split(",")):
                    results[fault, kind].append(outcome)
    wrong = []
    for (fault, kind), outcomes in results.items():
        figure(f"{kind} jobs that survive {fault}", outcomes.count("survived"), at_least=len(outcomes), unit="jobs")
        # A chatty job is lost if the fault hits the few milliseconds of a request's TLS handshake.
        may_fail = {"chatty": len(outcomes) // 5, "flood": len(outcomes)}.get(kind, 0)
        if len(outcomes) - outcomes.count("survived") > may_fail:
            wrong.append((fault, kind, outcomes))
    assert not wrong, wrong


if __name__ == "__main__":
    main()
