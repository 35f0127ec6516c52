#!/usr/bin/env python3
"""Power cuts of whole members: real daemons, each on an ext4 of its own on a disk that loses, tears and reorders what was
not flushed (subprojects/wal/tests/powercut/volatile_disk.cpp). The power of all goes at one moment while clients create,
change and delete. Then the members start from what their disks hold: every acknowledged write is there, none is half
there. Of three members mostly only two start at first, and these two must have everything.

    power_cuts.py DAEMON [DISK] --members 1|3 [--cuts N] [--for SECONDS] [--seed N]

Covers WAL-08, HST-06 and CON-05. 200 cuts take about 3 minutes with one member and 6 with three.
"""
import argparse
import os
import pathlib
import random
import signal
import subprocess
import threading
import time

import _paths  # noqa: F401
from cluster_harness import TRANSPORT, Cluster
from harness import USER, Workplace, need_program, need_root, skip, wait_for
from kill9 import TIMING, Writer, check_store
from steady import STEADY_ACTIVE
from timing import DEADLINE, sized

LOG_LIMIT = ("--log-limit", "64KiB")  # so that snapshots and changes of the log's files fall into the cuts


def run(*command):
    done = subprocess.run([str(word) for word in command], capture_output=True, text=True, timeout=DEADLINE)
    assert done.returncode == 0, f"{command}: {done.stderr}"


class Disk:
    """The file system of one node's base root, and the disk under it."""

    def __init__(self, program, node):
        self.program, self.root = program, node.root
        self.image, self.file = (node.root.with_suffix(end) for end in (".image", ".disk"))
        self.process = None
        self.root.mkdir()
        self.file.touch()
        run("truncate", "-s", "256M", self.image)
        run("mkfs.ext4", "-q", "-F", self.image)

    def switch_on(self, seed):
        self.process = subprocess.Popen([self.program, "--seed", str(seed), self.image, self.file],
                                        stdout=subprocess.PIPE, text=True)
        wait_for(lambda: self.process.poll() is not None or self.file.stat().st_size > 0, 10, "the disk")
        assert self.process.poll() is None, "the disk does not run"
        run("mount", "-o", "loop", self.file, self.root)

    def end(self, number):
        """The power goes with SIGTERM. What the disk says about it."""
        if self.process.poll() is None:
            self.process.send_signal(number)
        said = self.process.communicate(timeout=DEADLINE)[0]
        # The guard of the virtual address, and with it the daemon's files, end a little after the daemon.
        wait_for(lambda: subprocess.run(["umount", self.root], capture_output=True).returncode == 0, 20,
                 f"{self.root} to be free")
        return said


class Machines:
    """The members and what is known of their data."""

    def __init__(self, place, options):
        self.rng = random.Random(options.seed)
        self.cluster = Cluster(place, options.members, extra=(*LOG_LIMIT, *(TIMING if options.members == 1 else sized(STEADY_ACTIVE, ()))))
        self.nodes = self.cluster.nodes
        self.disks = {}
        for node in self.nodes:
            self.disks[node] = Disk(options.disk, node)
        self.writers = [{} for _ in range(options.writers)]
        self.acknowledged = self.unknown = self.unflushed = 0
        self.waits = []

    def switch_on(self, node):
        self.disks[node].switch_on(self.rng.getrandbits(32))

    def form(self):
        for node in self.nodes:
            self.switch_on(node)
        if len(self.nodes) > 1:
            self.cluster.form()
        else:
            self.cluster.start()
        # A token outlives restarts, and spares each of them the work of hashing a password.
        token = self.nodes[0].client().call("GET", f"users/{USER}/token?ttl=1d")["Token"]
        for node in self.nodes:
            node.authorization = "Bearer " + token

    def write_and_cut(self, number):
        stop = threading.Event()
        crew = [Writer(self.nodes[i % len(self.nodes)], f"w{i}-{number}", stop, may_hold,
                       random.Random(self.rng.random())) for i, may_hold in enumerate(self.writers)]
        for writer in crew:
            writer.start()
        wait_for(lambda: any(writer.acknowledged or not writer.is_alive() for writer in crew), 10, "a write before the power cut")
        time.sleep(self.rng.uniform(0.1, 0.8))  # the moment of the cut, not a wait for anything
        if self.rng.random() < 0.7:  # each within its next flush, when that comes at once
            for disk in self.disks.values():
                disk.process.send_signal(signal.SIGUSR1)
            time.sleep(0.005)
        for disk in self.disks.values():
            disk.process.send_signal(signal.SIGTERM)
        for node in self.nodes:
            node.kill()
        stop.set()
        for writer in crew:
            writer.join(DEADLINE)
            assert not writer.is_alive(), "a writer hangs"
            self.acknowledged += len(writer.acknowledged)
            self.unknown += len(writer.unknown)
        for disk in self.disks.values():
            self.unflushed += int(disk.end(signal.SIGTERM).split("cut: ")[1].split()[0])

    def start(self, nodes):
        """Until each of them answers from what the cluster holds; a start that ends is a failure."""
        for node in nodes:
            self.switch_on(node)
            node.start(wait=False)
        for node in nodes:
            wait_for(lambda n=node: n.ready() and answers(n), 60, f"{node.address} to serve after the power cut")

    def check(self, number):
        began = time.monotonic()
        first = self.nodes
        if len(self.nodes) > 1 and self.rng.random() < 0.8:
            first = self.rng.sample(self.nodes, len(self.nodes) // 2 + 1)
        self.start(first)
        self.waits.append(time.monotonic() - began)
        check_store(self.rng.choice(first), number, self.writers)
        self.start([node for node in self.nodes if node not in first])
        for node in self.nodes:
            for word in ("base_root_copied", "machine_rolled_back"):
                assert word not in node.log_text(), f"cut {number}: a power cut is taken for something else: {word}"

    def generation(self):
        return max(int(path.suffix[1:]) for node in self.nodes for path in node.wal.glob("base.*") if path.suffix[1:].isdigit())

    def clean_up(self):
        for node in self.nodes:
            if node.process and node.process.poll() is None:
                node.kill()
        for disk in self.disks.values():
            if disk.process and os.path.ismount(disk.root):
                disk.end(signal.SIGINT)
            elif disk.process:  # after a failed mount it would keep the test's output open
                disk.process.terminate()


def answers(node):
    try:
        return node.client().request("GET", "/api/v3/profiles/global")[0] == 200
    except TRANSPORT:
        return False


def check_superblock_stays_whole(program, folder):
    """Otherwise a cut can leave a file system that the kernel refuses to mount."""
    image, file = folder / "small.image", folder / "small.disk"
    file.touch()
    for seed in range(32):
        image.write_bytes(bytes(4096))
        with subprocess.Popen([program, "--seed", str(seed), image, file], stdout=subprocess.PIPE) as disk:
            disk.stdout.readline()
            with file.open("r+b", buffering=0) as device:
                os.pwrite(device.fileno(), b"x" * 1024, 1024)
            disk.terminate()
            disk.communicate(timeout=DEADLINE)
        assert image.read_bytes().count(b"x") in (0, 1024), f"seed {seed}: the superblock was torn"


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("daemon")
    parser.add_argument("disk", nargs="?")
    parser.add_argument("--members", type=int, choices=(1, 3), default=1)
    parser.add_argument("--cuts", type=int, default=sized(3, 6))
    parser.add_argument("--for", type=float, default=float("inf"), dest="seconds", metavar="SECONDS",
                        help="no further cut after this time")
    parser.add_argument("--writers", type=int, default=5)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    need_root()
    need_program("mkfs.ext4")
    if not options.disk:
        skip("built without libfuse3 (Debian: libfuse3-dev)")
    for device in ("/dev/fuse", "/dev/loop-control"):
        if not pathlib.Path(device).exists():
            skip(f"there is no {device}")
    with Workplace(options.daemon) as place:
        check_superblock_stays_whole(options.disk, place.path)
        machines = Machines(place, options)
        try:
            began, cuts = time.monotonic(), 0
            machines.form()
            for number in range(options.cuts):
                if number > 0 and time.monotonic() - began > options.seconds:
                    break
                cuts += 1
                machines.write_and_cut(number)
                machines.check(number)
            print(f"{cuts} power cuts of {options.members} member(s): {machines.acknowledged} acknowledged writes, none "
                  f"lost, {machines.unknown} of unknown outcome; {machines.unflushed} writes to the disks were not flushed; "
                  f"serving again after {sum(machines.waits) / len(machines.waits):.1f} s, at most {max(machines.waits):.1f} s; "
                  f"{machines.generation()} snapshots")
        finally:
            machines.clean_up()


if __name__ == "__main__":
    main()
