"""Members serve no wrong bytes, repair their file tree, and recover from quorum loss without blocking on a lost file."""
import os
import shutil

import pytest

from backup_safety_tools import three_members
from cluster_tools import expect, quietly, wait_member
from harness import wait_for
from pair_tools import LIMIT
from recovery_tools import Operator, content, download, overwrite, upload, wait_active

pytestmark = pytest.mark.heavy

DATA = content(1, 3 << 20)


def wait_in_tree(path, data):
    wait_for(lambda: quietly(lambda: path.read_bytes() == data), LIMIT, f"the right bytes in {path}")


def test_cluster(place, holdfast):
    operator = Operator(place, holdfast)
    cluster, active, other, member = three_members(place)
    upload(active, "files/a/x", DATA)
    path = member.root / "tftpboot/files/a/x"
    for headers, wanted in (({"Range": "bytes=0-99"}, DATA[:100]), ({}, DATA)):
        wait_in_tree(path, DATA)
        overwrite(path)
        expect(download(member, "files/a/x", **headers) == wanted, f"wrong bytes with {headers}")

    def replace():
        (member.root / "other").write_bytes(b"other")
        (member.root / "other").rename(path)
    wait_in_tree(path, DATA)
    for spoil in (replace, path.unlink, lambda: path.chmod(0o600), lambda: path.parent.chmod(0o700)):
        spoil()
        operator.fails(active, "files", "verify", saying="files/a")
        expect(path.read_bytes() == DATA and path.stat().st_mode & path.parent.stat().st_mode & 0o004, "the tree was not repaired")
    overwrite(path, at=len(DATA))
    operator.fails(active, "files", "verify", saying="1 of 1")
    wait_in_tree(path, DATA)
    operator.ok(active, "files", "verify")

    member.terminate()
    member.extra += ["--files-limit", "4MiB"]
    member.start()
    large = content(2, 3 << 20)
    upload(active, "isos/large.iso", large)
    expect(download(member, "isos/large.iso") == large, "a full member does not relay")
    expect(download(member, "isos/large.iso", Range="bytes=7-9") == large[7:10], "a relayed range")

    cluster.wait_at_rest()
    for node in cluster.nodes:
        node.kill()
    prompt = operator.ok(None, "ha", "recover", "--base-root", member.root, typed="testers\n")
    expect("isos/large.iso" in prompt and "files/a/x" not in prompt, f"the missing file is not listed: {prompt}")
    del member.extra[-2:]
    wait_active(member.start())

    def report_with_missing_file():
        report = member.client().call("GET", "system/consensus/files")
        return report["MissingNames"] and report
    report = wait_for(report_with_missing_file, LIMIT, "the missing file to be known")
    expect(report["Lost"] == ["isos/large.iso"], f"the only member waits for a copy: {report}")
    for node in (active, other):
        shutil.rmtree(node.root)
        node.start()
        wait_for(lambda n=node: quietly(lambda: cluster.enroll(n, via=member)), LIMIT, "the enrollment", step=0.5)
        wait_member(cluster, node)
    member.kill()
    cluster.put(cluster.active(), "after-failover", "x")


def test_pair(place, holdfast, pair):
    active, standby = pair
    upload(active, "files/x", DATA)
    path = active.root / "tftpboot/files/x"
    wait_in_tree(path, DATA)
    Operator(place, holdfast).backup(standby)
    overwrite(path)
    wait_for(lambda: download(active, "files/x") == DATA, LIMIT, "the active node to fetch the standby's copy")
    wait_in_tree(path, DATA)


def test_paused_copy(place):
    node = place.node("alone").start()
    tree = node.root / "tftpboot/files"
    half = len(DATA) // 2
    for name in ("linked", "copied"):
        data = content(name, len(DATA))
        with (tree / name).open("wb", buffering=0) as file:
            if name == "copied":  # a second link makes the daemon copy it, as it must for a file of another user
                os.link(tree / name, place.path / "second-link")
            file.write(data[:half])
            wait_for(lambda n=name, d=data: download(node, f"files/{n}") == d[:half], LIMIT, "the first half to be adopted")
            file.write(data[half:])
        wait_for(lambda n=name, d=data: download(node, f"files/{n}") == d, LIMIT, f"the finished file {name}")
        wait_in_tree(tree / name, data)

    upload(node, "files/uploaded", DATA)
    wait_in_tree(tree / "uploaded", DATA)
    node.terminate()
    overwrite(tree / "uploaded")
    before = (tree / "linked").stat()
    overwrite(tree / "linked")
    os.utime(tree / "linked", ns=(before.st_atime_ns, before.st_mtime_ns))  # as corruption on the disk would
    node.start()
    for name in ("uploaded", "linked"):
        expect(download(node, f"files/{name}", Range="bytes=0-9") is None, f"the corrupt file {name} was served")
