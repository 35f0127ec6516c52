#!/usr/bin/env python3
"""Logs of jobs, plugin providers and archives on every member (PRE-06). A long log leaves the store as a file and stays whole
and in order, whichever member gives it out; the log of an ended job follows. A provider is on every disk, and can be run.
An archive becomes the same files on every member, and one with a name that leads outside is refused.

    files_logs.py DAEMON
"""
import hashlib
import io
import os
import signal
import sys
import tarfile

import _paths  # noqa: F401
from cluster_harness import STEADY, Cluster
from cluster_tools import quietly, tree_hashes
from harness import Workplace, wait_for
from timing import sized

OCTETS = {"Content-Type": "application/octet-stream"}
PIECE = 1 << 20


def digest(content):
    return hashlib.sha256(content).hexdigest()


def get(node, path):
    status, _, data = node.client().request("GET", "/api/v3/" + path)
    assert status == 200, (node.address, path, status, data[:300])
    return data


def upload(node, path, content):
    status, _, data = node.client().request("POST", "/api/v3/" + path, content, OCTETS)
    return status, data


def blobs_of(node):
    """Digests of all content on this disk."""
    return {path.name for path in (node.root / "tftpboot/.holdfast/blobs").glob("*/*")}


def logged(node):
    """Room that all job logs take in the store."""
    return node.client().call("GET", "system/consensus/health").get("JobLogBytes", 0)


def on_every_member(cluster, wanted):
    """Each becomes the active one and gives out the same bytes. `wanted`: digests by path."""
    for node in cluster.nodes:
        active = cluster.active()
        if node is not active:
            active.client().call("POST", f"system/consensus/transfer/{node.state_file()['ConsensusID']}")
        assert wait_for(cluster.active, 20, "the role") is node, "the role did not go where it was sent"
        for path in wanted:
            assert digest(get(node, path)) == wanted[path], f"{node.address} serves another {path}"


def job_logs(cluster):
    active = cluster.active()
    client = active.client()
    client.call("POST", "tasks", {"Name": "one"})
    machine = client.call("POST", "machines", {"Name": "m1", "Tasks": ["one"]})["Uuid"]
    job = client.call("POST", "jobs", {"Machine": machine})["Uuid"]
    expected = f"Log for Job: {job}\n".encode()
    # More than the store takes of one log, and as fast as it goes: the writer is kept waiting, not refused.
    for number in range(12):
        piece = os.urandom(PIECE - 10 - number)
        status, _, data = cluster.nodes[number % 3].client().request("PUT", f"/api/v3/jobs/{job}/log", piece, OCTETS)
        assert status == 204, (number, status, data[:300])
        expected += piece
    assert digest(get(cluster.active(), f"jobs/{job}/log")) == digest(expected)
    wait_for(lambda: logged(cluster.active()) < PIECE + 100_000, 30, "the long log to leave the store", step=0.2)
    client.call("PATCH", f"jobs/{job}", [{"op": "replace", "path": "/State", "value": "finished"}])
    wait_for(lambda: logged(cluster.active()) < 10_000, 30, "the log of the ended job to leave the store", step=0.2)
    wait_for(lambda: blobs_of(cluster.nodes[0]) == blobs_of(cluster.nodes[1]) == blobs_of(cluster.nodes[2]), 60,
             "the same content on all disks", step=0.2)
    return {f"jobs/{job}/log": digest(expected)}


def providers(cluster):
    content = b"#!/bin/sh\n" + os.urandom(200_000)
    status, data = upload(cluster.nodes[1], "plugin_providers/example", content)
    assert status in (200, 201), (status, data[:300])

    def there():
        files = [node.root / "plugins/example" for node in cluster.nodes]
        return all(file.is_file() and file.read_bytes() == content and os.access(file, os.X_OK) for file in files)
    wait_for(there, 30, "the provider on every disk", step=0.2)
    return {"plugin_providers/example/binary": digest(content)}


def file_and_iso(cluster):
    contents = {path: os.urandom(2 * PIECE) for path in ("files/one.img", "isos/one.iso")}
    for path, content in contents.items():
        assert upload(cluster.active(), path, content)[0] == 201, path
    return {path: digest(content) for path, content in contents.items()}


def observer(cluster):
    """OBS-03: it never serves as the active one, and has all of it on its disk."""
    active, node = cluster.active(), cluster.add_node().start()
    cluster.enroll(node, via=active, Observer=True)

    def has_all():
        return all(tree_hashes(node.root / folder) == tree_hashes(active.root / folder)
                   for folder in ("tftpboot/files", "tftpboot/isos", "plugins"))
    wait_for(lambda: quietly(has_all), 60, "the observer to have files, ISOs and providers", step=0.2)
    rows = active.client().call("GET", "system/consensus/files")["Members"]
    named = next(row["Bytes"] for row in rows if row["Self"])
    hidden = node.root / "tftpboot/.holdfast"

    def held():
        return sum(path.stat().st_size for path in [*hidden.glob("blobs/*/*"), *hidden.glob("young/*")])
    wait_for(lambda: quietly(held) >= named, 60, "the observer to have the logs of jobs too", step=0.2)


def archive_of(members, mode="w:gz"):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode=mode) as archive:
        for name, content in members.items():
            entry = tarfile.TarInfo(name)
            if isinstance(content, str):
                entry.type, entry.linkname = tarfile.SYMTYPE, content
                archive.addfile(entry)
            else:
                entry.size = len(content)
                archive.addfile(entry, io.BytesIO(content))
    return out.getvalue()


def archives(cluster):
    members = {"boot/kernel": os.urandom(3 << 20), "boot/\u00e9": b"small", "boot/empty": b"", "latest": "boot/kernel",
               "A": b"capital", "a": b"not capital"}
    members.update({f"many/{number}": b"%d" % number for number in range(sized(30, 300))})
    late = next(node for node in cluster.nodes[:2] if node is not cluster.active())  # it has the names before their content
    late.process.send_signal(signal.SIGSTOP)
    status, data = upload(cluster.nodes[2], "files/os/image.tgz?explode=true", archive_of(members))
    late.process.send_signal(signal.SIGCONT)
    assert status == 201, (status, data[:300])
    wanted = {name: members["boot/kernel"] if isinstance(content, str) else content for name, content in members.items()}

    def equal(node):
        top = node.root / "tftpboot/files/os"
        return all((top / name).is_file() and (top / name).read_bytes() == content for name, content in wanted.items())
    wait_for(lambda: all(equal(node) for node in cluster.nodes), 60, "the unpacked files on all disks", step=0.2)
    status, data = upload(cluster.nodes[0], "files/two.tar?explode=true", archive_of({"\u00e9": b"one", "e\u0301": b"two"}, "w"))
    assert status == 422 and b"Unicode" in data, (status, data[:300])
    for bad in ("../outside", "/etc/outside", "a/../../outside", ".holdfast/outside", "n" * 256, "/".join(["n" * 200] * 5),
                "good/outside"):
        status, data = upload(cluster.nodes[0], "files/bad.tar?explode=true", archive_of({"good": b"x", bad: b"x"}, "w"))
        assert status == 422, (bad, status, data[:300])
        for node in cluster.nodes:
            assert not list(node.root.rglob("outside")), bad
            assert not (node.root / "tftpboot/files/good").exists(), "a part of a refused archive was kept"


def main(daemon):
    with Workplace(daemon) as workplace:
        cluster = Cluster(workplace, extra=STEADY).form()
        status, data = upload(cluster.active(), "files/trial", b"trial")
        assert status == 201, (status, data[:300])
        on_every_member(cluster, job_logs(cluster) | providers(cluster) | file_and_iso(cluster))
        archives(cluster)
        observer(cluster)


if __name__ == "__main__":
    main(sys.argv[1])
