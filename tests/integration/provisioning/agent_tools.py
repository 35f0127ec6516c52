"""Runs the agent as a machine would, with stand-ins for the commands that would affect this host."""
import re
import subprocess

import _paths  # noqa: F401
from boot_tools import NUMBERS, key_of
from cluster_tools import url_of
from harness import wait_for
from input_tools import equal, write_file
from site_tools import Site
from timing import DEADLINE


class AgentSite(Site):
    def __init__(self, place, cli, name="n1"):
        super().__init__(place, cli, name)
        self.run("system", "certs", "ca", "--use")
        self.ca = write_file(place.path / f"{name}.crt", self.run("system", "certs", "export"))
        self.program = write_file(place.path / f"{name}-agent", self.fetch("holdfast-agent"))
        self.program.chmod(0o755)

    def host(self, *scripts, bootenv="local", **fields):
        """A machine with one task for each script."""
        tasks = [self.task("#!/bin/bash\n" + script) for script in scripts]
        return Host(self, self.machine(bootenv, **({"Tasks": tasks} | fields)))


class Host:
    def __init__(self, site, machine):
        self.site, self.uuid, self.path, self.name = site, machine["Uuid"], key_of(machine), machine["Name"]
        self.folder = site.place.path / f"host{next(NUMBERS)}"
        for command in ("reboot", "poweroff", "systemctl", "udevadm", "umount"):
            write_file(self.folder / "bin" / command, f'#!/bin/sh\necho {command} "$@" >>{self.folder}/commands\n').chmod(0o755)
        self.variables = {"PATH": f"{self.folder}/bin:/usr/bin:/bin", "HOME": str(self.folder), "RS_ENDPOINT": url_of(site.node),
                          "RS_CA": str(site.ca), "RS_UUID": self.uuid, "RS_TOKEN": site.call("GET", self.path + "/token")["Token"]}

    def start(self, *words, program=None, **variables):
        """The workplace kills it at the end. Variables that are None are left out."""
        self.agent = self.site.place.node(f"agent{next(NUMBERS)}")
        environment = {name: str(value) for name, value in (self.variables | variables).items() if value is not None}
        with self.agent.log_path.open("ab") as log:
            self.agent.process = subprocess.Popen([*(program or [self.site.program]), "--state-dir", self.folder / "state", *words],
                                                  env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return self

    def exits(self, status, *texts):
        found = self.agent.process.wait(DEADLINE)
        output = self.agent.log_text()
        equal((found, [text for text in texts if text not in output], output), (status, [], output))
        return output

    def work(self, *words, status=0, **options):
        return self.start("--oneshot", *words, **options).exits(status)

    def says(self, text):
        wait_for(lambda: text in self.agent.log_text(), DEADLINE, f"the agent to say '{text}'")

    def boot(self):
        """The agent's next start is after a reboot."""
        state = self.folder / "state/agent.json"
        state.write_text(state.read_text().replace('"BootID":"', '"BootID":"earlier '))

    def text(self, name):
        return (self.folder / name).read_text() if (self.folder / name).exists() else ""

    def show(self, field):
        return self.site.call("GET", self.path)[field]

    def change(self, **fields):
        self.site.change(self.path, **fields)

    def job(self):
        return self.site.call("GET", "jobs/" + self.show("CurrentJob"))

    def states(self):
        return sorted(job["State"] for job in self.site.call("GET", f"jobs?Machine={self.uuid}"))

    def wait_job(self, state):
        wait_for(lambda: self.show("CurrentJob") and self.job()["State"] == state, DEADLINE, f"a job that is {state}")

    def wait_complete(self):
        wait_for(lambda: self.show("WorkflowComplete"), DEADLINE, f"the tasks of {self.name}")

    def log(self):
        return self.site.api.request("GET", f"/api/v3/jobs/{self.show('CurrentJob')}/log")[2]


def output_in(log):
    """What a task with one script named `script` has printed."""
    return re.fullmatch(rb"Log for Job: \S+\nStarting task \S+\nRunning script\n(.*)script exited with status 0\nTask \S+ finished\n", log,
                        re.S)[1]
