"""The cluster of one cell of partial_failures.py: three members with a virtual IP, two disks each, and a service manager.

The calling process must have a mount namespace of its own, with shared propagation so that the daemons see later mounts.
"""
import base64
import contextlib
import fcntl
import itertools
import os
import struct
import subprocess
import threading
import time

from cluster_tools import expect, own_id, quietly, url_of
from harness import USER, Client, Workplace, wait_for
from timing import DEADLINE
from vip_rig import Rig, VipCluster, Watch, sh
from workload import Workload

PRIORITIES = {1: 200, 2: 150, 3: 100}  # member 1 is active, and member 2 is its preferred successor
BOOT_PORT = 8090
ETCD_PORT = 2379
PASSWORD = "partial-failures"  # the default password is a finding
AUTHORIZATION = "Basic " + base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH = 0x8004587D, 2


class Disk:
    """An ext4 image. Its loop devices are released with their last user."""

    def __init__(self, path):
        self.path, self.image = path, path.with_suffix(".img")
        path.mkdir(parents=True)
        sh(f"truncate -s 1G {self.image} && mkfs.ext4 -q -J size=4 -N 8192 -E nodiscard,lazy_itable_init {self.image}")
        self.mount()
        (path / "lost+found").rmdir()

    def mount(self):
        """Uses a new loop device, because the daemon's open files keep a failed file system alive on the old one."""
        device = sh(f"losetup --find --show {self.image}").strip()
        try:
            sh(f"mount -o noinit_itable {device} {self.path}")
        finally:
            sh(f"losetup --detach {device}")

    def fail(self):
        """All further I/O fails, and what was not synced is lost."""
        expect(os.path.ismount(self.path), f"{self.path} is not mounted")
        descriptor = os.open(self.path, os.O_RDONLY)
        try:
            fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack("I", EXT4_GOING_FLAGS_NOLOGFLUSH))
        finally:
            os.close(descriptor)

    def unmount(self):
        while subprocess.run(["umount", "--lazy", "--no-canonicalize", self.path], capture_output=True).returncode == 0:
            pass


class ServiceManager(Workload):
    """Starts daemons again as the packaged systemd unit does."""

    RESTART_DELAY = 1.0  # s
    FINAL_CODES = (64, 71, 73)

    def __init__(self, nodes):
        super().__init__(len(nodes))
        self.nodes = nodes
        self.exits = []  # (member, exit code), without those that `keep_down` caused
        self.kept_down = set()
        self.lock = threading.Lock()

    def work(self, number):
        node = self.nodes[number]
        while not self.ended.wait(0.05):
            with self.lock:
                code = None if node in self.kept_down else node.process.poll()
            if code is None:
                continue
            self.exits.append((node.k, code))
            if code in self.FINAL_CODES or self.ended.wait(self.RESTART_DELAY):
                return
            with self.lock:
                if node not in self.kept_down:
                    node.start(node.wrapper, wait=False)

    def keep_down(self, node):
        with self.lock:
            self.kept_down.add(node)
            node.kill()

    def start_all(self):
        with self.lock:
            while self.kept_down:
                node = self.kept_down.pop()
                node.start(node.wrapper, wait=False)


class Site(contextlib.ExitStack):
    """Use as a context manager, and call `form` inside it."""

    def __init__(self, daemon, cli, library):
        super().__init__()
        self.daemon, self.cli, self.library = daemon, cli, library

    def form(self):
        os.nice(-10)  # the daemons inherit it; a member that other tests starve of CPU would hand over the role
        self.rig = self.enter_context(Rig())
        self.place = self.enter_context(Workplace(self.daemon))
        self.watch = Watch(self.rig, self.place.path / "holders.jsonl")  # forks, so it precedes all threads
        self.callback(self.watch.stop)
        cluster = VipCluster(self.rig, self.place, ["--supervised", "--boot-port", str(BOOT_PORT), "--etcd-port", str(ETCD_PORT)])
        self.nodes = cluster.nodes
        for node in self.nodes:
            self.equip(node)
            node.start(node.wrapper, wait=False)
        self.callback(self.kill_daemons)
        for node in self.nodes:
            wait_for(node.ready, 40, f"member {node.k} to serve")
            cluster.enroll(node)
        wait_for(lambda: quietly(self.change_password), 20, "the new password")
        for node in self.nodes:
            node.authorization = AUTHORIZATION
        self.manager = self.enter_context(ServiceManager(self.nodes))
        for node in self.nodes:
            self.insist("consensus/priorities", {"Member": own_id(node), "Priority": PRIORITIES[node.k]})
        cluster.settle()

    def activate_first(self):
        """Returns a text while member 1 does not hold the virtual IP, and asks it to take over."""
        if self.holders(time.monotonic()) == [1]:
            return None
        quietly(lambda: self.nodes[0].client().call("POST", "system/active"))
        return "member 1 is not active"

    def equip(self, node):
        folder = self.place.path / f"disks{node.k}"
        node.disks = {"log-disk": Disk(folder / "log"), "file-root": Disk(folder / "files")}
        for disk in node.disks.values():
            self.callback(disk.image.unlink)
            self.callback(disk.unmount)
        node.delays = folder / "delays"
        node.delays.mkdir()
        node.extra += ["--wal-root", str(folder / "log"), "--file-root", str(folder / "files")]
        node.wrapper = ("env", f"LD_PRELOAD={self.library}", f"SYNC_DELAYS={node.delays}")

    def change_password(self):
        """Tests the result, because an attempt without a response may have changed it."""
        self.nodes[0].client().request("PUT", f"/api/v3/users/{USER}/password", {"Password": PASSWORD})
        return self.client(self.nodes[0].address).call("GET", "profiles/global")

    def insist(self, path, body=None):
        """Repeats a call to member 1 until it succeeds."""
        wait_for(lambda: quietly(lambda: [self.nodes[0].client().call("POST", f"system/{path}", body)]), 20, path)

    def kill_daemons(self):
        for node in self.nodes:
            node.kill()

    def client(self, address):
        return Client(address, self.nodes[0].api_port, authorization=AUTHORIZATION)

    def run_cli(self, first, *words):
        """Returns the exit code and output. The CLI tries member `first` before the others."""
        endpoints = " ".join(url_of(node) for node in sorted(self.nodes, key=lambda node: node is not first))
        variables = {"HOME": str(self.place.path / f"home{first.k}"), "RS_ENDPOINTS": endpoints, "RS_KEY": f"{USER}:{PASSWORD}",
                     "COLUMNS": "500", "LINES": "100"}
        done = subprocess.run([self.cli, "--insecure", *words], env=variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=DEADLINE)
        with open(self.place.path / "cli.log", "a") as log:
            log.write(f"{time.strftime('%T')} holdfast {' '.join(words)} at member {first.k}: exit {done.returncode}\n{done.stdout}\n")
        return done.returncode, done.stdout

    def unheld(self, since):
        """Seconds in total since that moment in which no member held the virtual IP."""
        changes = [*self.watch.changes(), (time.monotonic(), None)]
        return sum(end - max(began, since) for (began, who), (end, _) in itertools.pairwise(changes) if not who and end > since)

    def holders(self, since):
        """The members that have held the virtual IP, in order, beginning with the last holder before that moment."""
        held = [(at, who[0]) for at, who in self.watch.changes() if len(who) == 1]
        order = [k for at, k in held if at <= since][-1:] + [k for at, k in held if at > since]
        return [k for position, k in enumerate(order) if order[position - 1:position] != [k]]
