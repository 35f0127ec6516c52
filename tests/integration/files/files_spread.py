#!/usr/bin/env python3
"""Files on every member: what any member takes is on all disks under its name, and served by whichever is active (PRE-06).
A member that was away gets what it missed, and nothing of what was deleted meanwhile comes back. Deleting a file while it is
copied, or while a client reads it, harms nobody.

    files_spread.py DAEMON
"""
import hashlib
import os
import signal
import sys

import _paths  # noqa: F401
from catch_up_tools import Load, generation
from cluster_harness import STEADY, Cluster, serve
from harness import Workplace, wait_for
from pair_tools import metric
from timing import sized

OCTETS = {"Content-Type": "application/octet-stream"}
LARGE = sized(9 << 20, 24 << 20)
DOOMED, MISSED = sized((25, 60), (500, 1000))


def upload(node, name, content, kind="files"):
    status, _, data = node.client().request("POST", f"/api/v3/{kind}/{name}", content, OCTETS)
    return status, data


def keep(node, name, content, kind="files"):
    status, data = upload(node, name, content, kind)
    assert status == 201, (name, status, data[:300])


def tree_of(node):
    """Path below the tree → digest, of all that its HTTP and TFTP servers would find."""
    top = node.root / "tftpboot"
    found = {}
    for kind in ("files", "isos"):
        for path in sorted((top / kind).rglob("*")):
            if path.is_file():
                found[str(path.relative_to(top))] = hashlib.sha256(path.read_bytes()).hexdigest()
    return found


def wait_for_trees(nodes, wanted, seconds=60):
    def equal():
        try:
            return all(tree_of(node) == wanted for node in nodes)
        except FileNotFoundError:  # it went while we looked
            return False
    wait_for(equal, seconds, f"{len(wanted)} files on {len(nodes)} members", step=0.2)


def read(node, name, kind="files"):
    status, headers, data = node.client().request("GET", f"/api/v3/{kind}/{name}")
    assert status == 200, (name, status, data[:300])
    return hashlib.sha256(data).hexdigest(), headers


def spread(cluster, wanted):
    """Through each member, small and large; a learner of the names alone would have nothing on its disk."""
    for number, node in enumerate(cluster.nodes):
        for size in (0, 10, 100_000, LARGE):
            content = os.urandom(size)
            name = f"from-{number}/of {size}.img"
            keep(node, name.replace(" ", "%20"), content)
            wanted[f"files/{name}"] = hashlib.sha256(content).hexdigest()
    content = os.urandom(3 << 20)
    keep(cluster.nodes[1], "boot.iso", content, "isos")
    wanted["isos/boot.iso"] = hashlib.sha256(content).hexdigest()
    wait_for_trees(cluster.nodes, wanted)
    for node in cluster.nodes:
        digest, headers = read(node, f"from-0/of%20{LARGE}.img")
        assert digest == wanted[f"files/from-0/of {LARGE}.img"]
        assert headers["etag"] == f'"SHA256:{digest}"', headers
        wait_for(lambda n=node: metric(n, "holdfast_files_names") == len(wanted), 20, "the metric of names", step=0.1)
        for name, least in (("bytes", 3 * LARGE), ("received_bytes_total", LARGE), ("served_bytes_total", LARGE)):
            assert metric(node, f"holdfast_files_{name}") >= least, name


def keep_many(node, folder, sizes, wanted):
    client = node.client()
    for number, size in enumerate(sizes):
        content = os.urandom(size)
        status, _, data = client.request("POST", f"/api/v3/files/{folder}/{number}", content, OCTETS)
        assert status == 201, (status, data[:300])
        wanted[f"files/{folder}/{number}"] = hashlib.sha256(content).hexdigest()


def be_away(cluster, wanted):
    """One member misses uploads, the deletion of files that it has, and the log that told of it."""
    active = cluster.active()
    away = next(node for node in cluster.nodes if node is not active)
    keep_many(active, "doomed", [100] * DOOMED, wanted)
    wait_for_trees([away], wanted)
    away.kill()
    marked, cuts = len(away.log_text()), generation(active)
    keep_many(active, "missed", [70_000 + number * 500 if number % 50 == 7 else 200 for number in range(MISSED)], wanted)
    client = active.client()
    for number in range(DOOMED):
        client.call("DELETE", f"files/doomed/{number}")
        del wanted[f"files/doomed/{number}"]
    Load(cluster, 100_000).until_cut(times=max(0, cuts + 2 - generation(active)))
    away.start()
    serve(away)
    wait_for_trees(cluster.nodes, wanted, 90)
    assert "snapshot_receiving" in away.log_text()[marked:], "it was fed by the log"


def lacks_nothing(node):
    rows = node.client().call("GET", "system/consensus/files")["Members"]
    return next(row["Missing"] == 0 for row in rows if row["Self"])


def delete_while_copied(cluster, wanted):
    """The download that began goes on to its end; the member that was copying the file no longer wants it."""
    active = cluster.active()
    late = next(node for node in cluster.nodes if node is not active)
    late.kill()
    content = os.urandom(4 * LARGE)
    keep(active, "short-lived", content)
    reader = active.client()
    reader.call("GET", "info")
    reader.connection.request("GET", "/api/v3/files/short-lived", headers={"Authorization": reader.authorization})
    download = reader.connection.getresponse()
    late.start(wait=False)
    hidden = late.root / "tftpboot/.holdfast"
    digest = hashlib.sha256(content).hexdigest()
    wait_for(lambda: any((hidden / "in").glob("*.part")) or (hidden / "blobs" / digest[:2] / digest).exists(), 30,
             "the copy to begin", step=0.002)
    late.process.send_signal(signal.SIGSTOP)  # in the middle of its copy
    active.client().call("DELETE", "files/short-lived")
    late.process.send_signal(signal.SIGCONT)
    wait_for_trees(cluster.nodes, wanted)
    assert download.status == 200 and download.read() == content
    serve(late)
    wait_for(lambda: lacks_nothing(late), 20, "the member to want nothing", step=0.1)
    wait_for(lambda: not any((hidden / "in").glob(f"*{digest[:16]}*")), 20, "what was copied so far to go", step=0.1)


def lose_active(cluster, wanted):
    """Whoever is active next has all of it."""
    active = cluster.active()
    active.kill()
    successor = cluster.active(without=(active,))
    for name in (f"from-1/of%20{LARGE}.img", "missed/7"):
        assert read(successor, name)[0] == wanted["files/" + name.replace("%20", " ")]
    content = os.urandom(1 << 20)
    keep(successor, "after", content)
    wanted["files/after"] = hashlib.sha256(content).hexdigest()
    active.start()
    serve(active)
    wait_for_trees(cluster.nodes, wanted, 90)


def main(daemon):
    with Workplace(daemon) as workplace:
        cluster = Cluster(workplace, extra=[*STEADY, "--log-limit", "128KiB"]).form()
        status, data = upload(cluster.active(), "trial", b"trial")
        assert status == 201, (status, data[:300])
        wanted = {"files/trial": hashlib.sha256(b"trial").hexdigest()}
        spread(cluster, wanted)
        be_away(cluster, wanted)
        delete_while_copied(cluster, wanted)
        lose_active(cluster, wanted)


if __name__ == "__main__":
    main(sys.argv[1])
