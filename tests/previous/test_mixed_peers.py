"""Hosts of --ha-peers beside members of earlier releases."""
from cluster_harness import Cluster
from cluster_tools import peer_ids, quietly
from harness import wait_for
from mixed_versions import last_release
from peers_tools import SECRET, await_calm, await_finding, await_members, entries, hosts, launch, restart, set_options, wipe, write


def test_a_host_joins_only_its_own_cluster_of_0_5_0(place, cli, holdfastd):
    one, _, three = nodes = hosts(place, id="production")
    for node in nodes:
        node.daemon = last_release(holdfastd, "0.5.0")
    launch(*nodes)
    await_members(nodes)
    restart(one)  # it then no longer says which peer it is
    wipe(three)
    three.daemon = holdfastd
    set_options(three, id="staging")
    launch(three)
    await_finding(cli, three, "cluster-not-formed", "is named production")
    restart(three, id="production")
    await_members(nodes)
    write(three, "mixed")
    await_calm(cli, three)


def test_the_last_member_of_0_4_0_is_wiped(place, cli, holdfastd):
    cluster = Cluster(place, 3)
    one, two, three = nodes = cluster.nodes
    for node in nodes:
        node.daemon = last_release(holdfastd, "0.4.0")
    cluster.form()
    wipe(three)
    for node in nodes:
        node.daemon = holdfastd
        node.extra.append("--ha-load-balanced")
        restart(node, peers=entries(nodes), secret=SECRET, address=Cluster.virtual)
    await_finding(cli, three, "cluster-not-formed", "holdfast ha upgrade --finish")
    assert len(peer_ids(two)) == 2
    wait_for(lambda: quietly(lambda: cli.ha(one, "upgrade", "--finish")), 30, "the finish")
    await_members(nodes)
