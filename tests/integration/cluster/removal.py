"""Members are removed, replaced and come back, against real daemons (REM-*).

usage: removal.py HOLDFASTD HOLDFAST
"""
import sys
import time

import _paths  # noqa: F401
from cluster_harness import Cluster, serve
from cluster_tools import Cli, expect, own_id, peer_ids, peers, quietly, term_of, wait_member
from harness import Workplace, wait_for
from steady import LONGEST_ELECTION_TIMEOUT, STEADY_ACTIVE
from timing import sized

STRANGER = "550e8400-e29b-41d4-a716-446655440000"


def delete_node(node, what, force=False):
    return node.client().request("DELETE", f"/api/v3/system/consensus/node/{what}" + ("?force=true" if force else ""))


def test_refused_removals(cli, cluster):
    """REM-02, -04, -08."""
    active = cluster.active()
    status, _, data = delete_node(active, own_id(active))
    expect(status == 409 and b"fail over" in data, f"REM-04: {status} {data!r}")
    cli.refused(active, "remove", own_id(active))
    status, _, data = delete_node(active, "server-2")
    expect(status == 404 and b"ConsensusID" in data, f"REM-02: {status} {data!r}")
    status, _, data = delete_node(active, STRANGER)
    expect(status == 404 and b"peers" in data, f"REM-08: {status} {data!r}")
    expect("ha peers" in cli.refused(active, "remove", STRANGER), "REM-08")


def test_quorum_rule(cluster):
    """REM-06: with one of three dead, the living other one is not removed without force."""
    active = cluster.active()
    dead, alive = [node for node in cluster.nodes if node is not active]
    dead.kill()
    wait_for(lambda: next(p for p in peers(active) if p["ConsensusID"] == own_id(dead))["Offline"], 10, "Offline")
    status, _, data = delete_node(active, own_id(alive))
    expect(status == 409, f"REM-06: {status} {data!r}")
    expect(own_id(alive) in peer_ids(active), "REM-06")
    return active, dead, alive


def test_replace_dead(cli, cluster, active, dead):
    """REM-01, -03, -05: the dead one goes, a new one comes, nobody was restarted."""
    pids = [node.process.pid for node in cluster.alive()]
    cli.ha(active, "remove", cluster.consensus_addr(dead))
    expect(own_id(dead) not in peer_ids(active), "REM-01")
    expect(active.client().call("GET", "system/consensus/health")["Voters"] == 2, "REM-01: the quorum fell")
    fresh = cluster.add_node().start()
    serve(fresh)
    cli.enroll(active, fresh, "ConsensusAddr", cluster.consensus_addr(fresh))
    wait_member(cluster, fresh)
    expect(len(peer_ids(active)) == 3, "REM-05")
    expect([node.process.pid for node in cluster.alive() if node is not fresh] == pids, "REM-03")
    return fresh


def test_removed_is_harmless(cli, cluster, active, node, restart):
    """REM-07, TLS-11: left running or started again, it changes nothing and is let in nowhere."""
    term = term_of(active)
    cli.ha(active, "remove", own_id(node))
    wait_for(lambda: quietly(lambda: node.client().call("GET", "system/consensus/health")["Role"] == "removed"), 15,
             "the removed node to hear of it")
    status, _, data = node.client().request("POST", "/api/v3/profiles", {"Name": "not-here"})
    expect(status >= 400, f"REM-07: a removed node took a write: {data!r}")
    if restart:
        node.terminate()
        marked = len(node.log_text())
        node.start(wait=False)
        wait_for(lambda: "consensus_started" in node.log_text()[marked:], 20, "its next life")
    time.sleep(LONGEST_ELECTION_TIMEOUT * sized(1.25, 2))  # long enough for it to campaign
    expect(term_of(active) == term, "REM-07: the term moved")
    expect(cluster.active(without=(node,)) is active, "REM-07: the active changed")
    expect(own_id(node) not in peer_ids(active), "REM-07")


def test_again(cli, cluster, active, node):
    """REM-09: the same node, the same ConsensusID, another incarnation."""
    own = own_id(node)
    cli.enroll(active, node, "ConsensusAddr", cluster.consensus_addr(node))
    wait_member(cluster, node)
    expect(own_id(node) == own and own in peer_ids(active), "REM-09")


def known_committed(node):
    """The index in the newest metadata (subprojects/wal/include/wal/meta_pair.hpp, actors/replay/log/node_meta.hpp)."""
    copies = [path.read_bytes() for path in (node.root / "raft").glob("meta.?")]
    newest = max(copies, key=lambda data: int.from_bytes(data[16:24], "little"))
    return int.from_bytes(newest[201:209], "little")


def test_removed_while_down(cli, cluster, active, node):
    """REM-09: nobody could tell it; it is turned away, says that it was removed, and may come back."""
    wait_for(lambda: known_committed(node) > 0, 5, "what is committed to be on its disk")
    node.kill()
    wait_for(lambda: next(p for p in peers(active) if p["ConsensusID"] == own_id(node))["Offline"], 10, "Offline")
    cli.ha(active, "remove", own_id(node))
    node.start(wait=False)

    def told():
        status, _, data = node.client().request("POST", "/api/v3/profiles", {"Name": "not-here-either"})
        return status == 503 and b"was removed from the cluster" in data
    wait_for(lambda: quietly(told), 20, "it to say that it was removed")
    test_again(cli, cluster, active, node)


def main():
    with Workplace(sys.argv[1]) as workplace:
        cli = Cli(sys.argv[2], workplace.path / "home")
        cluster = Cluster(workplace, 3, extra=STEADY_ACTIVE).form()
        test_refused_removals(cli, cluster)
        print("test_refused_removals", flush=True)
        active, dead, alive = test_quorum_rule(cluster)
        print("test_quorum_rule", flush=True)
        test_replace_dead(cli, cluster, active, dead)
        print("test_replace_dead", flush=True)
        test_removed_is_harmless(cli, cluster, active, alive, restart=False)
        print("test_removed_is_harmless", flush=True)
        test_again(cli, cluster, active, alive)
        print("test_again", flush=True)
        test_removed_is_harmless(cli, cluster, active, alive, restart=True)
        print("test_removed_is_harmless after a restart", flush=True)
        test_again(cli, cluster, active, alive)
        print("test_again after a restart", flush=True)
        test_removed_while_down(cli, cluster, active, alive)
        print("test_removed_while_down", flush=True)


if __name__ == "__main__":
    main()
