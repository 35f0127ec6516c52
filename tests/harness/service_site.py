"""Servers of a rig that run services. tests/package/test_services.py replaces them with real systemd hosts."""
import contextlib
import json
import os
import pathlib
import signal
import subprocess

from cluster_tools import expect
from harness import Workplace, wait_for
from setup_site import Server, Site
from timing import DEADLINE
from vip_rig import Rig, sh

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "tools/package/services"


def send_signal(pids, number):
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


class ServiceServer(Server):
    def __init__(self, rig, k, place, cli):
        super().__init__(rig, k, place, cli)
        self.system = place.path / f"{self.name}-system"
        self.definitions = self.system / "etc/holdfast/services"
        self.definitions.mkdir(parents=True)
        self.root.mkdir(mode=0o751)
        self.options["RS_SERVICES_ROOT"] = str(self.system)
        self.runners = {}

    def command(self):
        *before, binary = super().command()
        return [*before, f"RS_SERVICES_ROOT={self.system}", binary]

    def define(self, name, prefix=(), **fields):
        (self.definitions / f"{name}.yaml").write_text(json.dumps(fields, default=str))
        self.start_runner(name, *prefix)

    def enable_example(self, name):
        for file in EXAMPLES.glob(f"{name}.*"):
            (self.definitions / file.name).write_text(file.read_text().replace("/etc/holdfast/services", str(self.definitions)))
        self.start_runner(name)

    def start_runner(self, name, *prefix):
        if name not in self.runners:
            self.runners[name] = self.place.node(f"{self.name}-{name}")
        with self.runners[name].log_path.open("ab") as log:
            self.runners[name].process = subprocess.Popen([*prefix, "nice", "-n", "-10", *self.command(), "run", name],
                                                          stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def service(self, name):
        file = self.system / f"run/holdfast-run/{name}/status.json"
        return json.loads(file.read_text())["Status"] if file.exists() else {}

    def wait_service(self, name, **wanted):
        wait_for(lambda: wanted.items() <= self.service(name).items(), 20, f"{name} on {self.name} to have {wanted}")

    def wait_listed(self, count):
        """Until all members together list so many services. The command fails while a member is slow to respond."""
        def listed():
            done = self.run("services")
            return done.returncode == 0 and sum(one["Where"] != "" for one in json.loads(done.stdout)) == count
        wait_for(listed, 20, "the daemons to see the services", step=0.2)

    def processes(self, *names):
        """Those in this server's network namespace that have one of these names, or all."""
        found = []
        for pid in sh(f"ip netns pids {self.rig.ns(self.k)}").split():
            with contextlib.suppress(OSError):
                if not names or pathlib.Path(f"/proc/{pid}/comm").read_text().strip() in names:
                    found.append(int(pid))
        return found

    def power_off(self):
        self.rig.cut(self.k)
        send_signal(self.processes(), signal.SIGSTOP)
        send_signal(self.processes(), signal.SIGKILL)

    def power_on(self):
        sh(f"ip -n {self.rig.ns(self.k)} addr del {self.rig.cidr} dev c0", check=False)
        self.rig.cut(self.k, on=False)
        self.start()
        for name in self.runners:
            self.start_runner(name)

    def push(self, prefix, files, options="--wait --timeout 2m"):
        folder = self.system / f"push-{os.urandom(4).hex()}"
        for name, text in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text)
        return self.run(f"kv push {folder} {prefix} {options}")


def form_pair(site, addresses):
    for server, address in zip(site.servers, addresses, strict=True):
        server.options |= {"RS_HA_ENABLED": "true", "RS_HA_ID": "pair", "RS_HA_ADDRESS": site.rig.cidr, "RS_HA_INTERFACE": "c0",
                           "RS_HA_TOKEN": "a token for this test only", "RS_HA_PASSIVE": str(server.k > 1).lower(),
                           "RS_STATIC_IP": address}
    active, standby = site.servers
    active.start()
    standby.launch()
    wait_for(lambda: active.run("ha failOverSafe").stdout.strip() == "true", 30, "the standby to be in sync", step=0.3)
    active.ask("users password rocketskates -", "forgotten\n")


@contextlib.contextmanager
def service_site(daemon, cli, count=3, default_timings=False, pair_ips=None):
    """A cluster with a virtual IP, or a pair whose nodes have these values of RS_STATIC_IP."""
    count = len(pair_ips) if pair_ips else count
    os.umask(0o022)
    daemon, cli = os.path.abspath(daemon), os.path.abspath(cli)
    with Workplace(daemon) as place, Rig(count) as rig:
        place.path.chmod(0o755)
        site = Site(rig, [ServiceServer(rig, k, place, cli) for k in range(1, count + 1)], cli, place.path)
        for server in site.servers:
            if default_timings:
                server.options = {"RS_SERVICES_ROOT": str(server.system)}
            if not pair_ips:
                server.start()
        if pair_ips:
            form_pair(site, pair_ips)
        else:
            site.form()
        yield site


def fetch(url):
    """The body of a successful response, or None."""
    done = subprocess.run(["curl", "-sfk", "--noproxy", "*", "-m", "5", url], capture_output=True, text=True, timeout=DEADLINE)
    return done.stdout if done.returncode == 0 else None


def expect_exit(done, status, *texts):
    expect(done.returncode == status and all(text in done.stderr for text in texts),
           f"expected status {status} and {texts}, got {done.returncode}: {done.stdout[:300]}{done.stderr}")
