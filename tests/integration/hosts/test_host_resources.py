"""Shortages of space, inodes and descriptors, and late mounts, are waited out. Needs root."""
import contextlib
import io
import os
import resource
import socket
import tarfile

import pytest

from cluster_harness import STEADY, TRANSPORT, Cluster
from cluster_tools import expect, quietly
from harness import wait_for
from host_tools import fill, mounted, start_waiting, wait_finding
from input_tools import RAW, contains, equal, status_of
from recovery_tools import Operator, content, overwrite, upload

pytestmark = [pytest.mark.heavy, pytest.mark.root, pytest.mark.usefixtures("own_mounts")]


def creates(node, name):
    return status_of(node.client(), "POST", "profiles", {"Name": name}) in (201, 409)


def write_past_compaction(client, prefix):
    for number in range(12):
        client.call("POST", "profiles", {"Name": f"{prefix}{number}", "Description": "x" * 200_000})


def test_delete_on_full_disks(place, holdfast):
    operator, cluster = Operator(place, holdfast), Cluster(place, extra=STEADY)
    with contextlib.ExitStack() as stack:
        for node in cluster.nodes:
            stack.enter_context(mounted(node.root, "size=96m"))
        first = cluster.form().active()
        upload(first, "files/large", content(1))
        expect(creates(first, "old"), "a write before the disks fill")
        fillers = []
        for full, victim in ((cluster.nodes[1:], "profiles/old"), (cluster.nodes[:1], "files/large")):
            fillers += [fill(node.root) for node in full]
            wait_for(lambda nodes=full: all("event=log_space" in node.log_text() for node in nodes), 5, "the shortage to be noticed")
            wait_for(lambda: operator.run(first, "status")[0] == 2, 10, "status to say that writes fail")
            equal(status_of(first.client(), "POST", "profiles", {"Name": "refused"}), 503)
            first.client().call("DELETE", victim)
        for filler in fillers:
            filler.unlink()
        wait_for(lambda: creates(first, "new"), 10, "writes to resume")
        wait_finding(operator, first, "disk-full", present=False)
        equal(cluster.alive(), cluster.nodes)


def test_start_on_a_full_disk(place):
    node = place.node()
    with mounted(node.root, "size=64m"):
        expect(creates(node.start(), "old"), "a write before the disk fills")
        fill(node.root)
        node.kill()
        node.start().client().call("DELETE", "profiles/old")  # on the reserve that the exit freed
        node.kill()
        fill(node.root)
        node.start().kill()  # on the file that it keeps for this
        (node.root / "start-reserve").unlink()
        filler = fill(node.root)
        start_waiting(node, "No space left")
        equal(node.terminate(), 0)
        start_waiting(node, "No space left")
        filler.unlink()
        wait_for(lambda: node.ready() and creates(node, "new"), 10, "the start to continue")


def test_inodes(place):
    node, archive = place.node(extra=["--log-limit", "1MiB"]), io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w") as tar:
        for number in range(1500):
            entry = tarfile.TarInfo(f"f{number}")
            entry.size = 8
            tar.addfile(entry, io.BytesIO(b"%08d" % number))
    with mounted(node.root, "size=256m,nr_inodes=1024"):
        upload(node.start(), "files/kept", b"%08d" % 7)
        free = os.statvfs(node.root).f_favail
        status, _, body = node.client().request("POST", "/api/v3/files/a.tar?explode=true", archive.getvalue(), RAW)
        equal(status, 507)
        contains(body, b"inodes")
        expect(os.statvfs(node.root).f_favail > free - 10, "the refused archive kept its inodes")
        write_past_compaction(node.client(), "p")
        equal(node.client().request("GET", "/api/v3/files/kept")[2], b"%08d" % 7)


def test_descriptors(place):
    node = place.node(extra=["--log-limit", "1MiB"]).start(wrapper=["prlimit", "--nofile=256"])
    upload(node, "isos/large", bytes(30 << 20))
    token = node.client().call("GET", "users/rocketskates/token")["Token"]
    downloads, statuses = [], set()
    for _ in range(130):
        client = node.client()
        with contextlib.suppress(*TRANSPORT):
            client.connect()
            client.connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            client.connection.request("GET", "/api/v3/isos/large", headers={"Authorization": f"Bearer {token}"})
            downloads.append((client, client.connection.getresponse()))
            statuses.add(downloads[-1][1].status)
    equal(statuses, {200, 503})
    expect(len(os.listdir(f"/proc/{node.process.pid}/fd")) < 230, "downloads left no descriptors")
    for client, _ in downloads:
        client.close()
    writer = node.client(timeout=2)
    wait_for(lambda: quietly(lambda: writer.call("GET", "info")), 10, "a connection")
    resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (3, 256))
    equal(status_of(writer, "GET", "isos/large"), 503)
    with contextlib.suppress(AssertionError, *TRANSPORT):
        write_past_compaction(writer, "p")
    wait_for(lambda: "log_waits_for_descriptors" in node.log_text(), 10, "the log to wait")
    resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (256, 256))
    wait_for(lambda: node.ready() and creates(node, "after"), 10, "writes to resume")


def test_late_mount(place):
    disk, target = place.path / "disk", place.path / "mnt"
    disk.mkdir()
    node = place.node(extra=["--wal-root", f"{target}/log/"])
    with mounted(target, source=disk):
        expect(creates(node.start(), "kept"), "a write")
        node.terminate()
    start_waiting(node, f"{target} is not mounted")
    equal(os.listdir(target), [])
    with mounted(target, source=disk):
        wait_for(node.ready, 10, "the start to continue")
        node.client().call("GET", "profiles/kept")


def test_corrupt_log_elsewhere(place):
    cluster = Cluster(place, extra=STEADY)
    first, slashed, linked = cluster.nodes
    slashed.wal = place.path / "slashed"
    slashed.extra += ["--wal-root", f"{slashed.wal}/"]
    (place.path / "linked").mkdir()
    linked.root.mkdir()
    linked.wal.symlink_to(place.path / "linked")
    cluster.form().put(first, "kept", "value")
    for node in (slashed, linked):
        wait_for((node.root / "raft/members.json").exists, 10, "the member to record the others")
        node.terminate()
        for name in ("base.0", "log.0"):
            overwrite(node.wal / name, b"X" * 64)
        node.start()
        cluster.until("node.Role != 'recovering' && node.Applied == cluster.Commit", 20)
        equal(cluster.local(node, "kept"), "value")
    expect(linked.wal.is_symlink(), "the log left its disk")


def test_ready_and_restore(place, holdfast):
    operator, node = Operator(place, holdfast), place.node(extra=["--file-root", str(place.path / "srv/tftp")])
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(str(place.path / "notify"))
        node.start(wrapper=["env", f"NOTIFY_SOCKET={place.path}/notify", "sh", "-c", 'umask 077; exec "$@"', "sh"], wait=False)
        while manager.recv(200) != b"READY=1":
            pass
    node.client().call("GET", "users/rocketskates/token")
    expect(creates(node, "at-once"), "a write directly after READY")
    equal((place.path / "srv").stat().st_mode & 0o777, 0o755)
    operator.backup(node)
    (place.path / "new/lost+found").mkdir(parents=True)
    operator.ok(None, "restore", operator.folder, "--base-root", f"{place.path}/new/")
