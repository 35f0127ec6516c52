#!/usr/bin/env python3
"""Three members of 0.4.0 with a virtual IP and the community pack are upgraded one at a time, while drpcli and etcdctl write.

    HOLDFAST_DRPCLI=PATH HOLDFAST_PACKS=FOLDER real_upgrade.py HOLDFASTD HOLDFAST

No acknowledged write is lost, and a service written for 0.3.0 finishes its work when it is then stopped. Needs root.
"""
import concurrent.futures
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
from harness import USER, need_program, skip, wait_for
from mixed_versions import last_release
from service_site import service_site
from timing import DEADLINE

RELEASE = "0.4.0"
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
        server.runners["worker"].terminate()
        server.runners["worker"].log_path.unlink()
        server.start_runner("worker")
    clients.wait_more()


def main():
    daemon, cli = map(os.path.abspath, sys.argv[1:3])
    drpcli = need_drpcli()
    packs = pathlib.Path(os.environ.get("HOLDFAST_PACKS") or skip("needs a checkout of provision-content in HOLDFAST_PACKS"))
    need_program("etcdctl")
    old = pathlib.Path(last_release(daemon, RELEASE))
    with service_site(old, old.with_name(f"holdfast-{RELEASE}")) as site, concurrent.futures.ThreadPoolExecutor() as pool:
        (site.folder / "holdfastd").symlink_to(old)
        for server in site.servers:
            server.place.daemon = str(site.folder / "holdfastd")
            server.options |= {"RS_ETCD_PORT": "2379", "RS_SUPERVISED": "true"}
            server.node.terminate()
            server.start()
            server.define("worker", where="active", ttl="20s", run=["/usr/bin/python3", "-uc", WORKER])
        site.check_whole()
        site.holder().wait_service("worker", State="running")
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
        runner = site.holder().runners["worker"]
        wait_for(lambda: "started" in runner.log_text().splitlines(), 40, "the service")
        expect(runner.terminate() == 0 and "job saved" in runner.log_text().splitlines(), runner.log_text())
        print(f"{len(clients.profiles)} profiles, {len(clients.keys)} etcd keys and {len(tasks)} tasks were kept, and the job was saved")


if __name__ == "__main__":
    main()
