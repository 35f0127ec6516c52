#!/usr/bin/env python3
"""The tree of files on one node, and on two that share it. Programs read files and ISOs under their names; the tree is
mended after somebody tampered with it; what people put there by hand gets its name, and stays deleted once it is deleted
(C-28). Paths that lead elsewhere are refused, and symbolic links in the tree are not followed. A member that uses the
directory of another one copies nothing of what is there (PRE-18).

    files_one.py DAEMON [thorough]    thorough: also waits the minute that members take to notice a shared tree
"""
import json
import os
import pathlib
import shutil
import stat
import sys
import urllib.parse

import _paths  # noqa: F401
from cluster_harness import STEADY, Cluster, node_serves
from harness import Workplace, wait_for
from timing import SOAK

OCTETS = {"Content-Type": "application/octet-stream"}


def ask(node, method, path, body=None):
    return node.client().request(method, "/api/v3/" + path, body, OCTETS)


def upload(node, name, content, kind="files"):
    return ask(node, "POST", f"{kind}/{urllib.parse.quote(name)}", content)


def keep(node, name, content, kind="files"):
    status, _, data = upload(node, name, content, kind)
    assert status == 201, (name, status, data[:300])


def read(node, name, kind="files"):
    status, _, data = ask(node, "GET", f"{kind}/{urllib.parse.quote(name)}")
    return data if status == 200 else None


def names(node, kind="files"):
    status, _, data = ask(node, "GET", f"{kind}?all=true")
    assert status == 200, (status, data[:300])
    return json.loads(data)


def in_tree(node, name, content, kind="files"):
    path = node.root / "tftpboot" / kind / name
    return wait_for(lambda: path.is_file() and path.read_bytes() == content, 10, f"{name} in the tree")


def shown(node):
    """Every size takes another way: none, in the log, and as content."""
    for size in (0, 5, 64 << 10, (64 << 10) + 1, 9 << 20):
        content = os.urandom(size)
        keep(node, f"dir/of-{size}", content)
        in_tree(node, f"dir/of-{size}", content)
        assert read(node, f"dir/of-{size}") == content
        keep(node, f"of-{size}.iso", content, "isos")
        in_tree(node, f"of-{size}.iso", content, "isos")
    top = node.root / "tftpboot"
    assert stat.S_IMODE((top / "files" / "dir").stat().st_mode) == 0o755
    assert stat.S_IMODE((top / "files" / "dir" / "of-5").stat().st_mode) == 0o444
    assert stat.S_IMODE((top / ".holdfast").stat().st_mode) == 0o700


def odd_names(node, outside):
    """Names are bytes: each is a file of its own, wherever the file system can tell them apart."""
    for name in ("A", "a", "\u00e9", "e\u0301", "with space & more?#%"):
        keep(node, name, name.encode())
    for name in ("A", "a", "\u00e9", "e\u0301", "with space & more?#%"):
        assert read(node, name) == name.encode(), name
    for path in ("files/..%2Fescaped", "files/%2e%2e/%2e%2e/escaped", "files/a%00b", "files/.holdfast/format",
                 "files/" + "n" * 256, "files/" + "/".join(["n" * 200] * 5), "files/a/below-a-file"):
        status, _, data = ask(node, "POST", path, b"no")
        assert 400 <= status < 500, (path, status, data[:300])
    assert not list(node.root.rglob("escaped"))
    planted = node.root / "tftpboot" / "files" / "planted"
    planted.symlink_to(outside)
    keep(node, "planted/x", b"inside")
    in_tree(node, "planted/x", b"inside")
    assert not list(outside.iterdir()) and not planted.is_symlink()


def mended(node):
    """The tree is a picture of the names: whoever deletes in it deletes no file."""
    keep(node, "kept", b"still here")
    in_tree(node, "kept", b"still here")
    node.terminate()
    shutil.rmtree(node.root / "tftpboot" / "files")
    node.start()
    assert read(node, "kept") == b"still here"
    in_tree(node, "kept", b"still here")


def by_hand(node):
    """Found by whoever lists or asks for it, also what was there before the start."""
    tree = node.root / "tftpboot" / "files"
    (tree / "hand").mkdir()
    (tree / "hand" / "one.img").write_bytes(b"by hand")
    assert "/hand/one.img" in [name if name.startswith("/") else "/" + name for name in names(node)]
    assert read(node, "hand/one.img") == b"by hand"
    node.terminate()
    (tree / "hand" / "two.img").write_bytes(b"while it was away")
    node.start()
    wait_for(lambda: read(node, "hand/two.img") == b"while it was away", 20, "a file from before the start", step=0.2)
    status, _, data = ask(node, "DELETE", "files/hand/one.img")
    assert status in (200, 204), (status, data[:300])
    for _ in range(2):
        assert read(node, "hand/one.img") is None
        wait_for(lambda: not (tree / "hand" / "one.img").exists(), 10, "the deleted file to leave the tree")
        node.terminate()
        node.start()


def own_row(node):
    status = node.client().call("GET", "system/consensus/files")
    return next(row for row in status["Members"] if row["Self"]), status


def pulled(node):
    """Bytes that it copied from other members since its start."""
    lines = node.client().request("GET", "/metrics")[2].decode().splitlines()
    return next(float(line.split()[-1]) for line in lines if line.startswith("holdfast_files_pulled_bytes_total"))


def shared(cluster, thorough):
    """One member starts with the directory of the active."""
    active = cluster.active()
    content = os.urandom(5 << 20)
    keep(active, "before", content)
    guest = next(node for node in cluster.nodes if node is not active)
    guest.terminate()
    guest.extra += ["--file-root", str(active.root / "tftpboot")]
    guest.start(wait=False)
    wait_for(lambda: node_serves(guest), 30, "the guest to serve")
    wait_for(lambda: own_row(guest)[0]["Missing"] == 0, 30, "the guest to hold everything", step=0.2)
    assert read(guest, "before") == content and pulled(guest) == 0
    owners = active.root / "tftpboot/.holdfast/owners"
    wait_for(lambda: len(list(owners.iterdir())) >= 2, 10, "the marks of both in the tree")
    if thorough:
        wait_for(lambda: own_row(guest)[1]["SharesTreeWith"], 200, "the guest to see that the tree is shared", step=1)
    keep(cluster.active(), "after", content[::-1])
    wait_for(lambda: own_row(guest)[0]["Missing"] == 0, 30, "the guest to hold everything", step=0.2)
    assert read(guest, "after") == content[::-1]
    assert pulled(guest) == 0, f"PRE-18: {pulled(guest):.0f} bytes were copied within one directory"
    in_tree(active, "before", content)
    in_tree(active, "after", content[::-1])
    return active, guest


def shared_by_all(cluster, host, guest):
    """PRE-18: nobody copies, so no copy sets the pace of a long upload."""
    third = next(node for node in cluster.nodes if node not in (host, guest))
    third.terminate()
    third.extra += ["--file-root", str(host.root / "tftpboot")]
    third.start(wait=False)
    wait_for(lambda: node_serves(third), 30, "the third one to serve")
    content = os.urandom(20 << 20)
    keep(host, "for-all", content)
    assert read(third, "for-all") == content and pulled(guest) == pulled(third) == 0


def main():
    with Workplace(sys.argv[1]) as place:
        node = place.node("alone")
        node.start()
        outside = pathlib.Path(place.path) / "outside"
        outside.mkdir()
        shown(node)
        odd_names(node, outside)
        mended(node)
        by_hand(node)
        node.terminate()
        cluster = Cluster(place, 3, extra=STEADY)
        cluster.form()
        shared_by_all(cluster, *shared(cluster, SOAK or "thorough" in sys.argv[2:]))


if __name__ == "__main__":
    main()
