"""Hosts with the backup timer. Its command and the recipes are read from the packaged unit and from the manual."""
import json
import os
import pathlib
import re
import shutil
import subprocess

import _paths  # noqa: F401
from cluster_harness import STEADY, Cluster
from cluster_tools import expect, quietly
from harness import wait_for
from local_access_tools import INIT, Root, basic
from recovery_tools import create_profiles
from timing import DEADLINE

TOP = pathlib.Path(__file__).resolve().parents[3]
UNIT = (TOP / "tools/package/debian/holdfastd.holdfast-backup.service").read_text()
RECIPES = re.findall(r"^```sh\n(.*?)^```$", (TOP / "docs/operate/backup.md").read_text(), re.M | re.S)


class Host(Root):
    """A host with the timer. Its backup, hooks and pins outlive its node's data."""

    def __init__(self, place, holdfast, node):
        super().__init__(place, holdfast, node)
        self.folder, self.hooks = self.system / "backups", self.system / "etc/holdfast/backup.d"
        self.link = self.system / "etc/systemd/system/timers.target.wants/holdfast-backup.timer"
        self.token = self.system / "token"
        self.hooks.mkdir(parents=True)
        self.link.parent.mkdir(parents=True)
        self.token.write_text("\n")
        node.extra += ["--services-root", str(self.system)]

    def enable_timer(self):
        self.link.symlink_to("/lib/systemd/system/holdfast-backup.timer")
        wait_for((self.node.root / "backup-timer/enabled").exists, DEADLINE, "the daemon to notice the timer")

    def timer(self, without=(), **variables):
        line = re.search(r"^ExecStart=\S+ (.*)", UNIT, re.M)[1].replace("/var/backups/holdfast", str(self.folder))
        words = [word for word in line.replace("%d/token", str(self.token)).split() if word not in without]
        return self.run(*words, "--hooks", self.hooks, PATH=os.environ["PATH"], **variables)

    def backs_up(self, **options):
        done = self.timer(**options)
        expect(done.returncode == 0, f"the timer of {self.node.root.name}: {done.stdout}{done.stderr}")
        return "everything up to" in done.stdout

    def findings(self):
        report = json.loads(self.run("ha", "doctor").stdout)["Findings"]
        return {one["Rule"]: json.dumps(one) for one in report if "backup_" in json.dumps(one) or one["Rule"].startswith("backup-")}

    def reports(self, rule=None, saying=""):
        """Waits until that is the only finding about backups."""
        def matches():
            found = quietly(self.findings)
            return found is not None and list(found) == ([rule] if rule else []) and saying in found.get(rule, "")
        wait_for(matches, DEADLINE, f"the finding {rule} {saying}", step=0.3)

    def recipe(self, containing, values):
        (script,) = [block for block in RECIPES if containing in block]
        values = {"/etc/holdfast": self.system / "etc/holdfast", "/var/cache/holdfast": self.system, **values}
        script = re.sub("|".join(map(re.escape, values)), lambda found: str(values[found[0]]), script)
        variables = {**self.variables, "PATH": f"{pathlib.Path(self.holdfast).parent}:{os.environ['PATH']}"}
        return subprocess.Popen(["bash", "-ec", script], env=variables, cwd=self.place.path, text=True, stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def follow(self, containing, values):
        with self.recipe(containing, values) as shell:
            output = shell.communicate(timeout=DEADLINE)[0]
        expect(shell.returncode == 0, f"the recipe with `{containing}`: {output}")
        return output

    def wipe(self):
        self.node.kill()
        shutil.rmtree(self.node.root)
        self.node.authorization = basic("r0cketsk8ts")


def standalone(place, holdfast, wrapper=()):
    host = Host(place, holdfast, place.node("alone"))
    host.node.start(wrapper=wrapper)
    host.set_password("not the default")
    create_profiles(host.node, "first", 1)
    return host


def found(hosts):
    token = json.loads(hosts[0].ok("ha", "init", *INIT))["JoinCommand"].split()[-1]
    for host in hosts[1:]:
        host.ok("ha", "join", token)


def two_members(place, holdfast):
    hosts = [Host(place, holdfast, node) for node in Cluster(place, 2, extra=STEADY).nodes]
    for host in hosts:
        host.node.start()
    hosts[0].set_password("not the default")
    found(hosts)
    return hosts


def restore(host, folder, *words):
    host.ok("restore", folder, "--base-root", host.node.root, *words)
    host.node.start()
    host.node.authorization = basic("not the default")
