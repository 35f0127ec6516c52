"""Commands that overlap, or that a crash interrupts.

    interrupted_commands.py DAEMON CLI [TEST...]
"""
import concurrent.futures
import contextlib
import sys

import _paths  # noqa: F401
from cluster_harness import STEADY, TRANSPORT, Cluster, serve
from cluster_tools import Cli, expect, own_id, peer_ids, select_tests
from harness import Workplace, wait_for


def moved(node):
    return node.address + "0"


def renumber(node):
    return node.client().call("POST", "system/consensus/renumber", {"Rules": [f"{node.address}={moved(node)}"]})


def renumbering_is_undone(place, _cli):
    """Each member is killed during its change while the other is down, so neither has heard of the other's new address."""
    cluster = Cluster(place, 2, STEADY).form()
    cluster.put(cluster.active(), "before", "kept")
    cluster.wait_at_rest()
    for node in cluster.nodes:
        node.kill()

    def try_renumber(node):
        with contextlib.suppress(*TRANSPORT, AssertionError):
            renumber(node)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        for node in cluster.nodes:
            mark = len(node.log_text())
            node.start(wait=False)
            wait_for(lambda one=node, mark=mark: "links_listen" in one.log_text()[mark:], 30, "the links")
            pool.submit(try_renumber, node)
            wait_for(lambda one=node: one.state_file()["ConsensusAddr"].startswith(moved(one)), 30, "the new address")
            node.kill()
    for node in cluster.nodes:
        node.start(wait=False)
    for node in cluster.nodes:
        wait_for(lambda one=node: one.state_file()["ConsensusAddr"] == cluster.consensus_addr(one), 30, "the old address")
    serve(*cluster.nodes)
    cluster.put(cluster.active(), "after", "written")

    node = cluster.nodes[0]
    expect(renumber(node)["Stage"] == "member", "the repeated command")
    node.kill()
    node.start(wait=False)
    node.address = moved(node)
    serve(node)
    expect(node.state_file()["ConsensusAddr"] == cluster.consensus_addr(node), "a confirmed change was undone")


def member_misses_addresses_and_roots(place, cli):
    cluster = Cluster(place, 3, STEADY).form()
    *running, absent = cluster.nodes
    cluster.wait_at_rest()
    absent.terminate()
    for node in running:
        cluster.active()
        renumber(node)
        node.address = moved(node)
    active = cluster.active()
    old = {root["Data"][0] for root in active.state_file()["Roots"]}
    cli.ha(active, "rotate", "--now")
    wait_for(lambda: all(not old & {root["Data"][0] for root in node.state_file()["Roots"]} for node in running), 60, "new roots")
    absent.start(wait=False)
    wait_for(lambda: "event=trust_renewed" in absent.log_text(), 60, "the absent member to fetch the roots")
    serve(absent)


def removals_queue(place, _cli):
    cluster = Cluster(place, 4, STEADY).form()
    active = cluster.active()
    staying, *leaving = [node for node in cluster.nodes if node is not active]
    paths = [f"system/consensus/node/{own_id(node)}" for node in leaving]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda path: staying.client().call("DELETE", path), paths))
    expect(set(peer_ids(staying)) == {own_id(active), own_id(staying)}, "the member that responded still lists a removed one")


def main():
    for test in select_tests([renumbering_is_undone, member_misses_addresses_and_roots, removals_queue], sys.argv[3:]):
        with Workplace(sys.argv[1]) as place:
            test(place, Cli(sys.argv[2], place.path / "home"))


if __name__ == "__main__":
    main()
