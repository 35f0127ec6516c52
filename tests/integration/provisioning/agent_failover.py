"""Agents run tasks that print without pause while the active member is killed or loses power at random moments.

    agent_failover.py DAEMON CLI [--kills N] [--seed N]

Every task must run once, and every log must be exact. One machine has tasks of half a second, so that kills also hit the requests
between tasks. Half of the output is one repeated line, which a search for retried appends could mistake for one.
"""
import argparse
import base64
import json
import random
import subprocess
import time

from agent_tools import output_in
from cluster_tools import expect
from harness import USER, Client, wait_for
from input_tools import equal, replace, write_file
from service_site import service_site

SCRIPT = """#!/bin/bash
run=$(wc -l <~/runs)
echo "$run" >>~/runs
end=$((${EPOCHREALTIME/./} + %d))
while ((${EPOCHREALTIME/./} < end)); do
  if ((run %% 2)); then printf '%%4095s\\n' same; else printf '%%d %%4000s\\n' $((++line)) "$run"; fi
  read -r -t 0.005 <> <(:)
done | tee ~/printed-"$run"
"""
TASK_MICROSECONDS = {"short": 500_000, "long": 6_000_000}


class Machine:
    def __init__(self, site, name):
        self.site, self.home = site, site.folder / name
        server = site.servers[0]
        script = {"Name": "script", "Contents": SCRIPT % TASK_MICROSECONDS[name]}
        server.ask("tasks create -", json.dumps({"Name": name, "Templates": [script]}))
        self.uuid = server.ask("machines create -", json.dumps({"Name": name, "Tasks": [name] * 5000}))["Uuid"]
        write_file(self.home / "runs", "")
        token = self.api().call("GET", f"machines/{self.uuid}/token?ttl=1d")["Token"]
        self.agent = server.place.node(f"agent-{name}")
        variables = {"PATH": "/usr/bin:/bin", "HOME": str(self.home), "RS_ENDPOINT": f"https://{site.rig.vip}:8092", "RS_TOKEN": token,
                     "RS_UUID": self.uuid, "RS_CA": str(site.folder / "ca.crt")}
        with self.agent.log_path.open("ab") as log:
            self.agent.process = subprocess.Popen([site.cli, "agent", "--oneshot", "--state-dir", self.home / "state"], env=variables,
                                                  stdout=log, stderr=log)

    def api(self):
        return Client(self.site.rig.vip, 8092, authorization="Basic " + base64.b64encode(f"{USER}:{self.site.password}".encode()).decode())

    def runs(self):
        return len((self.home / "runs").read_text().split())

    def check(self):
        api = self.api()
        api.call("PATCH", f"machines/{self.uuid}", replace("/Runnable", False))
        equal(self.agent.wait_end(60), 0)
        jobs = sorted(api.call("GET", f"jobs?Machine={self.uuid}"), key=lambda job: job["CurrentIndex"])
        equal([(job["CurrentIndex"], job["State"]) for job in jobs], [(index, "finished") for index in range(self.runs())])
        size = 0
        for job in jobs:
            printed = (self.home / f"printed-{job['CurrentIndex']}").read_bytes()
            logged = output_in(api.request("GET", f"/api/v3/jobs/{job['Uuid']}/log")[2])
            expect(logged == printed, f"the log of job {job['Uuid']} has {len(logged)} bytes, and the task printed {len(printed)}")
            size += len(printed)
        print(f"{self.home.name}: {len(jobs)} tasks ran once, with {size} bytes of exact logs")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("daemon")
    parser.add_argument("cli")
    parser.add_argument("--kills", type=int, default=6)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    choose = random.Random(options.seed)
    with service_site(options.daemon, options.cli) as site:
        write_file(site.folder / "ca.crt", site.servers[0].ask("system certs export") + "\n")
        # The agents' fallback to the members' own certificates is in use throughout.
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=installed", "-keyout", "own.key",
                        "-out", "own.crt"], cwd=site.folder, check=True, capture_output=True)
        site.servers[0].ask(f"system certs set {site.folder}/own.crt {site.folder}/own.key")
        machines = [Machine(site, name) for name in TASK_MICROSECONDS]
        for number in range(options.kills):
            site.check_whole()
            before = machines[0].runs()
            wait_for(lambda runs=before: machines[0].runs() > runs, 60, "the agent to continue")
            active = site.holder()
            time.sleep(choose.uniform(0, 1.5))
            (active.power_off if number % 2 else active.kill)()
            wait_for(lambda lost=active: set(site.rig.holders()) - {lost.k}, 30, "another member to take the address")
            active.power_on()
        site.check_whole()
        for machine in machines:
            machine.check()


if __name__ == "__main__":
    main()
