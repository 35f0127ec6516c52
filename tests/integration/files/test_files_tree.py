"""The file tree as other programs see it: times, events, other disks and whole folders. Needs root."""
import json
import os

import pytest

from cluster_harness import STEADY, Cluster
from cluster_tools import expect, own_id, quietly, tree_hashes
from harness import wait_for
from host_tools import findings, mounted, subscribe, wait_finding
from input_tools import equal, status_of, write_file
from recovery_tools import Operator, content, overwrite, upload

pytestmark = [pytest.mark.heavy, pytest.mark.root, pytest.mark.usefixtures("own_mounts")]


def in_tree(node, path):
    return node.root / "tftpboot" / path


def wait_placed(node, path, data):
    wait_for(lambda: quietly(lambda: in_tree(node, path).read_bytes() == data), 10, f"{path} on {node.root.name}")


def times(node):
    top = in_tree(node, "files")
    return {path.name: path.stat().st_mtime_ns for path in top.iterdir()}


def test_times_and_events(place, holdfast, cluster):
    active, passive, absent = cluster.nodes
    absent.terminate()
    upload(active, "files/twin", b"A")
    twin, seconds = times(active)["twin"], []
    streams = {node: subscribe(node, "files.placed./config") for node in (active, passive)}
    for step, data in enumerate((b"A", b"B", b"A", b"", content(1, 1_100_000), b"A", b"B", b"A")):
        if step == 6:
            active.client().call("DELETE", "files/config")
        upload(active, "files/config", data)
        for node, stream in streams.items():
            equal(stream.receive()["Object"]["ConsensusID"], own_id(node))
            equal(in_tree(node, "files/config").read_bytes(), data)
        seconds.append(times(active)["config"] // 10**9)
    equal(seconds, sorted(set(seconds)))
    equal(times(active)["twin"], twin)
    for name in ("large", "large-twin", "config"):
        upload(active, f"files/{name}", content(2, 1_100_000))
    active.client().call("DELETE", "files/config")
    absent.start()
    wait_for(lambda: quietly(lambda: times(active) == times(passive) == times(absent)), 20, "equal times on all members")
    expect(in_tree(absent, "files/large").samefile(in_tree(absent, "files/large-twin")), "large content is stored twice")
    equal(os.listdir(in_tree(active, ".holdfast/placed")), [])
    Operator(place, holdfast).ok(active, "files", "verify")


def test_other_disks(place, holdfast):
    operator, cluster = Operator(place, holdfast), Cluster(place, 2, extra=STEADY)
    first, second = cluster.nodes
    with mounted(in_tree(first, "isos"), "size=4m") as disk, mounted(place.path / "disk") as elsewhere:
        write_file(disk / "old.iso", content(0))
        write_file(elsewhere / "own.iso", content(9))
        in_tree(second, "").mkdir(parents=True)
        in_tree(second, "isos").symlink_to(elsewhere)
        cluster.start()
        for node, name in ((first, "old.iso"), (second, "own.iso")):
            wait_for(lambda n=node, adopted=name: n.client().call("GET", "isos") == [adopted], 10, "the adoption")
        cluster.found(first)
        cluster.enroll(second)
        equal([path.read_bytes() for path in in_tree(second, ".holdfast/backup").rglob("own.iso")], [content(9)])
        write_file(disk / "a.iso", "untracked")
        for data in (content(1, 1_100_000), content(2, 1_100_000)):
            upload(first, "isos/a.iso", data)
            for node in cluster.nodes:
                wait_placed(node, "isos/a.iso", data)
        equal([path.read_text() for path in in_tree(first, ".holdfast/aside").rglob("a.iso")], ["untracked"])
        equal((disk / "a.iso").stat().st_mtime_ns, (elsewhere / "a.iso").stat().st_mtime_ns)

        before = (disk / "a.iso").stat()
        overwrite(disk / "a.iso")
        os.utime(disk / "a.iso", ns=(before.st_atime_ns, before.st_mtime_ns))
        operator.fails(first, "isos", "verify", saying="repaired")
        equal((disk / "a.iso").read_bytes(), data)

        upload(first, "isos/huge.iso", bytes(5 << 20))
        wait_finding(operator, first, "files-not-placed")
        operator.fails(second, "isos", "wait", "--all", "1s", saying="huge.iso")
        for name in ("huge.iso", "a.iso"):
            first.client().call("DELETE", f"isos/{name}")
        wait_finding(operator, first, "files-not-placed", present=False)
        wait_for(lambda: os.listdir(disk) == os.listdir(elsewhere) == ["old.iso"], 10, "the copies to be removed")
        expect(("tree-strangers", "server-2") not in findings(operator, first), "copies count as untracked")


def test_folders(place, holdfast):
    operator, node, source = Operator(place, holdfast), place.node().start(), place.path / "site"
    for name in ("a", "sub/b", "sub/deep/ü ?#%41", "sub-2", "empty"):
        write_file(source / name, "" if name == "empty" else name)
    (source / "void").mkdir()
    (source / "link").symlink_to("a")

    def sync(*words):
        counts = json.loads(operator.ok(node, "files", "upload", f"{source}/", *words))
        return counts["Uploaded"], counts["Unchanged"], counts["Deleted"]

    equal(sync(), (6, 0, 0))
    expect(in_tree(node, "files/site/void").is_dir(), "an empty folder is missing")
    write_file(source / "sub/b", "SUB/B")
    (source / "sub-2").unlink()
    equal(sync(), (1, 4, 0))
    (source / "empty").unlink()
    write_file(source / "empty/now-a-folder", "x")
    operator.fails(node, "files", "upload", source, saying="--delete")
    equal(sync("--delete"), (1, 4, 2))
    equal(tree_hashes(in_tree(node, "files/site")), tree_hashes(source))
    for make in (os.mkfifo, lambda path: path.symlink_to("."), lambda path: path.symlink_to("nowhere")):
        make(source / "bad")
        operator.fails(node, "files", "upload", source, "as", "other", saying="nothing was uploaded")
        (source / "bad").unlink()

    upload(node, "files/site-2", b"stays")
    operator.fails(node, "files", "destroy", "site", saying="Unable to delete")
    operator.fails(node, "files", "destroy", "/", "--recursive", saying="nothing was deleted")
    token = node.client().call("GET", "users/rocketskates/token?scope=files&action=delete&specific=/site")["Token"]
    equal(status_of(node.client(authorization=f"Bearer {token}"), "DELETE", "files/site?recursive=true"), 403)
    operator.ok(node, "files", "destroy", "site/", "--recursive")
    equal(node.client().call("GET", "files?all=true"), ["site-2"])
    equal(os.listdir(in_tree(node, "files")), ["site-2"])
