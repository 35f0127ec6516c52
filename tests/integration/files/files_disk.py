#!/usr/bin/env python3
"""Files on disks that are full or damaged (PRE-07). One member without room: uploads go on, it says so, and gets what it
lacks once there is room, without a restart. Two: uploads are refused with numbers, objects can still be written, and
deleting works. One bit that flips is found, and mended from another member. A quota refuses what is beyond it.

Each member's files are on a small file system of their own, in a mount namespace: needs root.

    files_disk.py DAEMON
"""
import hashlib
import os
import pathlib
import re
import subprocess
import sys

import _paths  # noqa: F401
from cluster_harness import STEADY, Cluster, node_serves, serve
from events import register
from harness import Workplace, need_root, skip, wait_for
from pair_tools import metric
from websocket_client import WebSocket

OCTETS = {"Content-Type": "application/octet-stream"}
DISK = 256 << 20
FLOOR = 64 << 20  # bytes that files leave free on a disk of this size


def upload(node, name, content):
    status, _, data = node.client().request("POST", f"/api/v3/files/{name}", content, OCTETS)
    return status, data.decode(errors="replace")


def keep(node, name, content):
    status, text = upload(node, name, content)
    assert status == 201, (name, status, text[:300])
    return hashlib.sha256(content).hexdigest()


def own_row(node):
    """What a member says of its own files."""
    rows = node.client().call("GET", "system/consensus/files")["Members"]
    return next(row for row in rows if row["Self"])


def disk_of(node):
    return node.root / "tftpboot"


def has(node, name, digest):
    try:
        return hashlib.sha256((disk_of(node) / "files" / name).read_bytes()).hexdigest() == digest
    except FileNotFoundError:
        return False


def fill(node):
    """Leaves less than the floor. The ballast is below .holdfast, so that it is nobody's file."""
    room = os.statvfs(disk_of(node))
    ballast = disk_of(node) / ".holdfast" / "ballast"
    ballast.write_bytes(b"\1" * (room.f_bavail * room.f_frsize - FLOOR // 2))
    wait_for(lambda: own_row(node)["Full"], 20, "the member to say that its disk is full", step=0.1)
    return ballast


def is_safe(active):
    return active.client().call("POST", "system/consensus/failOverSafe?waitFor=500ms")


def one_full(cluster):
    active = cluster.active()
    other, third = (node for node in cluster.nodes if node is not active)
    watcher = WebSocket(active)
    register(watcher, f"files.full,complete.{other.state_file()['ConsensusID']}")
    ballast = fill(other)
    content = os.urandom(3 << 20)
    digest = keep(active, "while-one-is-full", content)
    wait_for(lambda: own_row(other)["Missing"] > 0, 20, "the member to say what it lacks")
    shown = [metric(other, f"holdfast_files_{name}") for name in ("full", "missing", "missing_bytes")]
    assert shown == [1, 1, len(content)] and 0 < metric(other, "holdfast_files_free_bytes") < FLOOR, shown
    third.kill()  # so that failOverSafe speaks of the full one
    wait_for(lambda: not is_safe(active), 20, "STA-07: a member that lacks a file not to count")
    assert not has(other, "while-one-is-full", digest)
    ballast.unlink()
    wait_for(lambda: has(other, "while-one-is-full", digest), 60, "the member to get what it lacked", step=0.1)
    wait_for(lambda: not own_row(other)["Full"], 20, "the member to have room again", step=0.1)
    wait_for(lambda: is_safe(active), 20, "STA-07: the member to count again")
    actions = (event["Action"] for event in iter(watcher.receive, None))
    assert "full" in actions and "complete" in actions  # in this order
    watcher.close()
    third.start()
    serve(third)


def two_full(cluster):
    active = cluster.active()
    ballast = [fill(node) for node in cluster.nodes if node is not active]
    wait_for(lambda: sum(row["Full"] for row in active.client().call("GET", "system/consensus/files")["Members"]) == 2, 20,
             "the active member to hear of both")
    status, text = upload(active, "while-two-are-full", os.urandom(3 << 20))
    assert status == 507 and f"no disk space for {3 << 20} bytes" in text, (status, text)
    free = sorted(map(int, re.findall(r" (\d+)(?: bytes free|,|\. Delete)", text)))
    assert len(free) == 3 and 0 < free[0] <= free[1] < FLOOR < free[2], f"the room of each member is not told: {text}"
    cluster.put(active, "written", "while two disks are full")
    status, _, data = active.client().request("DELETE", "/api/v3/files/while-one-is-full")
    assert status in (200, 204), (status, data[:300])
    for file in ballast:
        file.unlink()
    content = os.urandom(3 << 20)

    def taken():
        return upload(active, "after", content)[0] == 201
    wait_for(taken, 60, "uploads to be taken again", step=0.5)


def blob_of(node, digest):
    return disk_of(node) / ".holdfast" / "blobs" / digest[:2] / digest


def flip_a_bit(path):
    """As a disk does it: the times of the file stay."""
    before = path.stat()
    path.chmod(0o600)
    with open(path, "r+b") as file:
        file.seek(before.st_size // 2)
        byte = file.read(1)[0]
        file.seek(before.st_size // 2)
        file.write(bytes([byte ^ 4]))
    path.chmod(0o444)
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


def rot(cluster, damaged):
    active = cluster.active()
    content = os.urandom(3 << 20)
    name = f"rots-on-{damaged}"
    digest = keep(active, name, content)
    for node in cluster.nodes:
        wait_for(lambda n=node: has(n, name, digest), 60, "the file on all members", step=0.1)
    victims = [active, *(node for node in cluster.nodes if node is not active)][:damaged]
    watcher = WebSocket(active)
    register(watcher, "files.bad.*")
    for node in victims:
        flip_a_bit(blob_of(node, digest))
    for node in victims:  # the first one may copy from the second, which does not know yet
        node.client().request("POST", "/api/v3/system/consensus/files",
                                        {"Verb": "verify", "Path": f"files/{name}"})
        wait_for(lambda n=node: has(n, name, digest), 60, "the damaged copy to be mended", step=0.1)
        status, _, data = node.client().request("GET", f"/api/v3/files/{name}")
        assert status == 200 and data == content
    told = set()
    while told != {node.state_file()["ConsensusID"] for node in victims}:  # also of a passive member
        event = watcher.receive()
        assert event["Action"] == "bad" and event["Object"]["Paths"] == [f"files/{name}"], event
        told.add(event["Object"]["ConsensusID"])
    assert metric(active, "holdfast_files_bad_total") >= 1
    counts = active.client().call("GET", "system/consensus/files")
    assert counts["Repaired"] == counts["Bad"], counts
    watcher.close()


def quota(workplace):
    node = workplace.node("alone", extra=["--files-limit", "4MiB"]).start()
    wait_for(lambda: node_serves(node), 20, "the node to serve")
    keep(node, "first", os.urandom(3 << 20))
    status, text = upload(node, "second", os.urandom(3 << 20))
    assert status == 507, (status, text)
    status, _, _ = node.client().request("DELETE", "/api/v3/files/first")
    assert status in (200, 204), status


def mount(node):
    pathlib.Path(disk_of(node)).mkdir(parents=True)
    done = subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK},mode=755", "tmpfs", str(disk_of(node))],
                          capture_output=True, text=True)
    if done.returncode != 0:
        skip("cannot mount a file system: " + done.stderr.strip())


def main(daemon):
    need_root()
    with Workplace(daemon) as workplace:
        cluster = Cluster(workplace, extra=STEADY)
        for node in cluster.nodes:
            mount(node)
        try:
            cluster.form()
            status, text = upload(cluster.active(), "trial", b"trial")
            assert status == 201, (status, text[:300])
            one_full(cluster)
            two_full(cluster)
            rot(cluster, 1)
            rot(cluster, 2)
            quota(workplace)
        finally:
            for node in cluster.nodes:
                if node.process and node.process.poll() is None:
                    node.kill()
                subprocess.run(["umount", "-l", str(disk_of(node))], capture_output=True)


if __name__ == "__main__":
    main(sys.argv[1])
