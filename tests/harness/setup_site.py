"""Servers of a rig on which Holdfast was just installed. tests/package/test_one_command.py replaces them with real systemd hosts."""
import contextlib
import json
import os
import pathlib
import shlex
import shutil
import subprocess

from cluster_tools import expect
from harness import USER, wait_for
from timing import DEADLINE
from vip_rig import sh

PACKAGED_OPTIONS = pathlib.Path(__file__).resolve().parents[2] / "tools/package/etc/default/holdfast"
# Other tests share the CPU, and a stall must not start an election.
GATE_OPTIONS = {"RS_HEARTBEAT": "200ms", "RS_ELECTION_TIMEOUT": "2s", "RS_LEASE": "1600ms"}


class Server:
    """A daemon with the package's options, and root's CLI beside it."""

    def __init__(self, rig, k, place, cli):
        self.rig, self.k, self.name, self.place, self.binary = rig, k, f"server-{k}", place, cli
        self.root = place.path / self.name
        self.options = dict(GATE_OPTIONS)
        self.node = place.node(self.name)
        self.inside = ["nsenter", f"--net=/run/netns/{rig.ns(k)}"]

    def launch(self):
        packaged = dict(line.split("=") for line in PACKAGED_OPTIONS.read_text().splitlines() if line.startswith("RS_"))
        variables = {**os.environ, **packaged, **self.options, "RS_BASE_ROOT": str(self.root), "RS_DRP_ID": self.name}
        with self.node.log_path.open("ab") as log:
            self.node.process = subprocess.Popen([*self.inside, "nice", "-n", "-10", self.place.daemon], env=variables,
                                                 stdout=log, stderr=log)

    def pid(self):
        return self.node.process.pid

    def kill(self):
        self.node.kill()

    def log(self):
        return self.node.log_text()

    def command(self):
        return [*self.inside, "env", f"HOME={self.root}-home", f"RS_BASE_ROOT={self.root}", self.binary]

    def put_file(self, name, text):
        """Returns the path as the daemon sees it."""
        (self.place.path / name).write_text(text)
        return str(self.place.path / name)

    def set_names(self, text):
        self.put_file("hosts", text)  # mounted on /etc/hosts

    def start(self):
        self.launch()
        wait_for(lambda: self.run("profiles show global").returncode == 0, 30, f"{self.name} to serve", step=0.2)

    def reinstall(self):
        self.kill()
        shutil.rmtree(self.root)
        self.start()

    def run(self, words, given=""):
        """At the daemons' priority. They would otherwise starve the CLI on a busy machine, until its own time limits pass."""
        return subprocess.run(["nice", "-n", "-10", *self.command(), *shlex.split(words)], input=given, capture_output=True, text=True,
                              timeout=DEADLINE)

    def ask(self, words, given=""):
        done = self.run(words, given)
        expect(done.returncode == 0, f"{self.name}: holdfast {words[:60]}: {done.stderr}")
        with contextlib.suppress(ValueError):
            return json.loads(done.stdout)
        return done.stdout.strip()

    def refuses(self, words, *texts):
        done = self.run(words)
        expect(done.returncode == 1 and all(text in done.stderr for text in texts), f"expected {texts}: {done.stdout}{done.stderr}")

    def net(self, command):
        return sh(f"nsenter --net=/run/netns/{self.rig.ns(self.k)} {command}")

    def state(self):
        return json.loads((self.root / "ha-state.json").read_text())


class Site:
    def __init__(self, rig, servers, cli, folder):
        self.rig, self.servers, self.cli, self.folder = rig, servers, cli, folder
        self.token = self.password = None
        self.written = []

    def init(self, options=""):
        report = self.servers[0].ask(f"ha init {options or '--vip ' + self.rig.cidr}")
        self.token, self.password = report["JoinCommand"].split()[-1], report["Password"]
        return report

    def form(self, options=""):
        self.init(options)
        for server in self.servers[1:]:
            server.ask(f"ha join {self.token}")

    def remote(self, address, *words, password=None):
        """The CLI on a host outside the cluster."""
        url = f"https://[{address}]:8092" if ":" in address else f"https://{address}:8092"
        return subprocess.run([self.cli, "--insecure", "-E", url, *words], env={"RS_KEY": f"{USER}:{password or self.password}"},
                              capture_output=True, text=True, timeout=DEADLINE)

    def write(self, address=None):
        def written():
            name = f"p{os.urandom(6).hex()}"
            return self.remote(address or self.rig.vip, "profiles", "create", name).returncode == 0 and name
        self.written.append(wait_for(written, 20, f"a write at {address or self.rig.vip}"))

    def holder(self, other_than=None):
        def found():
            holders = self.rig.holders()
            return len(holders) == 1 and self.rig.holders(all) == holders and next(
                (one for one in self.servers if [one.k] == holders and one is not other_than), None)
        return wait_for(found, 20, "one member to hold every virtual IP")

    def addresses(self):
        return sorted(peer["ConsensusAddr"] for peer in self.servers[0].ask("ha peers"))

    def check_whole(self):
        """Any member may fail, and each has every acknowledged write."""
        for server in self.servers:
            wait_for(lambda s=server: "failure tolerance 1" in s.run("status").stdout, 30, f"tolerance as {server.name} sees it", step=0.3)
            wait_for(lambda s=server: set(self.written) <= {one["Name"] for one in s.ask("--consistency local profiles list")}, 10,
                     f"all writes on {server.name}")
