#!/usr/bin/env python3
"""Three members of RELEASE with a virtual IP and the community pack are upgraded one at a time, while drpcli and etcdctl write.

    HOLDFAST_DRPCLI=PATH HOLDFAST_PACKS=FOLDER real_upgrade.py HOLDFASTD HOLDFAST RELEASE

From 0.5.0 on, RS_HA_PEERS forms the cluster. No acknowledged write is lost. Two services are then stopped, and both finish their work:
one drains its own worker, and one has a wrapper and a cleanup that takes most of its stop_timeout. Needs root.
"""
import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import subprocess
import sys
import threading

from real_agent import need_drpcli

# isort: split
import _paths  # noqa: F401
from cluster_tools import expect
from harness import USER, Workplace, need_program, skip, wait_for
from mixed_versions import last_release
from service_site import ServiceServer
from setup_site import Site
from timing import DEADLINE
from vip_rig import Rig

WORKER = """
import multiprocessing, signal, time
draining = multiprocessing.Event()
def work():
    draining.wait(); time.sleep(3); print("job saved")
worker = multiprocessing.Process(target=work)
worker.start()
signal.signal(signal.SIGTERM, lambda *_: draining.set())
print("started")
worker.join()
"""
STOP_TIMEOUT = 12  # seconds
CLEANUP = f"""
import signal, sys, time
def clean_up(*_):
    time.sleep({0.75 * STOP_TIMEOUT}); print("cleanup finished"); sys.exit()
signal.signal(signal.SIGTERM, clean_up)
print("started")
while True:
    time.sleep(1)
"""
# The shell handles the signal and does not pass it on.
WRAPPER = ["/bin/bash", "-c", 'trap : TERM; /usr/bin/python3 -uc "$0"; true', CLEANUP]
SERVICES = {
    "worker": {"where": "active", "ttl": "20s", "run": ["/usr/bin/python3", "-uc", WORKER]},
    "wrapped": {"where": "all", "stop_timeout": f"{STOP_TIMEOUT}s", "run": WRAPPER},
}


class Clients:
    def __init__(self, site):
        login, vip = f"{USER}:{site.password}", site.rig.vip
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(site.folder), "RS_KEY": login, "RS_ENDPOINT": f"https://{vip}:8092"}
        unverified = ["--insecure-transport=false", "--insecure-skip-tls-verify"]  # etcdctl 3.4 ignores the second without the first
        self.etcdctl = ["etcdctl", "--endpoints", f"https://{vip}:2379", *unverified, "--user", login]
        self.profiles, self.keys, self.ended = [], [], threading.Event()

    def run(self, *words, check=True, cwd=None):
        done = subprocess.run(words, env=self.environment, capture_output=True, text=True, timeout=DEADLINE, cwd=cwd)
        expect(done.returncode == 0 or not check, done.stderr)
        return done

    def write(self, acknowledged, command):
        for number in itertools.takewhile(lambda _: not self.ended.is_set(), range(100_000)):
            if self.run(*command(f"w{number}"), check=False).returncode == 0:
                acknowledged.append(f"w{number}")

    def wait_more(self):
        for written in (self.profiles, self.keys):
            wanted = len(written) + 20
            wait_for(lambda w=written, n=wanted: len(w) >= n, 30, "more writes")


def form_by_peers(site):
    site.password = "a password of the site"
    for server in site.servers:
        server.options |= {"RS_HA_PEERS": ",".join(f"10.77.0.1{peer.k}" for peer in site.servers), "RS_HA_ADDRESS": site.rig.cidr,
                           "RS_HA_SECRET_FILE": server.put_file(f"secret-{server.k}", "the-secret-of-three-test-servers\n"),
                           "RS_ADMIN_PASSWORD_FILE": server.put_file(f"password-{server.k}", site.password)}
        server.launch()


def form_by_commands(site):
    for server in site.servers:
        server.start()
    site.form()


@contextlib.contextmanager
def earlier_site(old, release):
    """The members start their daemon through a link, which the upgrade replaces."""
    os.umask(0o022)
    cli = str(old.with_name(f"holdfast-{release}"))
    with Workplace(old) as place, Rig(3) as rig:
        place.path.chmod(0o755)
        place.daemon = str(place.path / "holdfastd")
        os.symlink(old, place.daemon)
        site = Site(rig, [ServiceServer(rig, k, place, cli) for k in (1, 2, 3)], cli, place.path)
        for server in site.servers:
            server.options |= {"RS_ETCD_PORT": "2379", "RS_SUPERVISED": "true"}
        (form_by_commands if release == "0.4.0" else form_by_peers)(site)
        site.check_whole()
        for server in site.servers:
            for name, fields in SERVICES.items():
                server.define(name, **fields)
        site.check_whole()
        for name in SERVICES:
            site.holder().wait_service(name, State="running")
        yield site


def restart_runners(site):
    runners = [(server, name) for server in site.servers for name in SERVICES]
    for server, name in runners:
        server.runners[name].process.terminate()
    for server, name in runners:
        server.runners[name].wait_end(DEADLINE)
        server.runners[name].log_path.unlink()
    for server, name in runners:
        server.start_runner(name)


def expect_clean_stop(server, name, last_line):
    runner = server.runners[name]
    wait_for(lambda: "started" in runner.log_text().splitlines(), 40, f"the service {name}")
    expect(runner.terminate() == 0 and last_line in runner.log_text().splitlines(), f"{name} did not finish:\n{runner.log_text()}")


def upgrade(site, clients, daemon, cli):
    """As the manual says, with this function in the place of the package and of systemd."""
    link = pathlib.Path(site.servers[0].place.daemon)
    link.unlink()
    link.symlink_to(daemon)
    for server in site.servers:
        server.binary = cli
    wait_for(lambda: site.servers[0].run("ha upgrade --check").returncode == 0, 60, "the check", step=0.5)
    with subprocess.Popen([*site.servers[0].command(), "ha", "upgrade"]) as command:
        for _ in site.servers:
            server, = wait_for(lambda: [one for one in site.servers if one.node.process.poll() is not None], 60, "a restart")
            clients.wait_more()
            server.launch()
    expect(command.returncode == 0, "ha upgrade failed")
    wait_for(lambda: site.servers[0].run("ha upgrade --finish").returncode == 0, 30, "the finish", step=0.5)
    for server in site.servers:
        expect(os.path.samefile(f"/proc/{server.pid()}/exe", daemon), f"{server.name} was not upgraded")
    restart_runners(site)
    clients.wait_more()


def main():
    daemon, cli = map(os.path.abspath, sys.argv[1:3])
    release = sys.argv[3]
    drpcli = need_drpcli()
    packs = pathlib.Path(os.environ.get("HOLDFAST_PACKS") or skip("needs a checkout of provision-content in HOLDFAST_PACKS"))
    need_program("etcdctl")
    old = pathlib.Path(last_release(daemon, release))
    with earlier_site(old, release) as site, concurrent.futures.ThreadPoolExecutor() as pool:
        clients = Clients(site)
        for verb in ("bundle", "upload"):
            clients.run(drpcli, "contents", verb, site.folder / "pack.json", cwd=packs / "content")
        tasks = json.loads(clients.run(drpcli, "tasks", "list").stdout)
        writers = [pool.submit(clients.write, clients.profiles, lambda name: [drpcli, "profiles", "create", name]),
                   pool.submit(clients.write, clients.keys, lambda name: [*clients.etcdctl, "put", name, name])]
        try:
            clients.wait_more()
            upgrade(site, clients, daemon, cli)
        finally:
            clients.ended.set()
        for writer in writers:
            writer.result()

        site.written = clients.profiles
        site.check_whole()
        stored = clients.run(*clients.etcdctl, "get", "--prefix", "w", "--print-value-only").stdout.split()
        expect(set(clients.keys) <= set(stored), f"lost etcd keys: {set(clients.keys) - set(stored)}")
        expect(tasks and json.loads(clients.run(drpcli, "tasks", "list").stdout) == tasks, "the pack's tasks have changed")
        print(f"{len(clients.profiles)} profiles, {len(clients.keys)} etcd keys and {len(tasks)} tasks were kept", flush=True)
        active = site.holder()
        expect_clean_stop(active, "worker", "job saved")
        expect_clean_stop(active, "wrapped", "cleanup finished")
        print("both services finished their work")


if __name__ == "__main__":
    main()
