"""Hosts with --ha-peers keep comparing their settings with their cluster."""
import subprocess

import pytest
from cluster_harness import Cluster
from cluster_tools import own_id, peer_ids, quietly
from harness import wait_for
from peers_tools import (
    SECRET,
    await_calm,
    await_finding,
    await_members,
    entries,
    findings,
    formed,
    hosts,
    launch,
    put_status,
    restart,
    set_options,
    wipe,
    write,
)
from timing import DEADLINE

OTHER_ADDRESS = "127.255.0.201"


def recover(holdfast, node):
    done = subprocess.run([holdfast, "ha", "recover", "--base-root", node.root], input=node.state_file()["HaID"] + "\n",
                          capture_output=True, text=True, timeout=DEADLINE)
    assert done.returncode == 0, done.stderr


def lone_founder(place, cli):
    """The others are refused, because each member needs its own --drp-id."""
    one, two, three = nodes = hosts(place)
    for node in (two, three):
        node.extra[node.extra.index("--drp-id") + 1] = "server-1"
    launch(*nodes)
    wait_for(lambda: "event=cluster_founded" in one.log_text(), 30, "the founding")
    assert put_status(one, "early") == 503
    await_finding(cli, one, "cluster-not-formed", "2 of the 3 hosts")
    return nodes


@pytest.mark.parametrize("options, text", [({"id": "staging"}, "is named production, but RS_HA_ID is staging"),
                                           ({"address": OTHER_ADDRESS}, f"but RS_HA_ADDRESS is {OTHER_ADDRESS}"),
                                           ({"id": "production", "address": OTHER_ADDRESS}, f"but RS_HA_ADDRESS is {OTHER_ADDRESS}")])
def test_a_host_joins_no_other_cluster(place, cli, options, text):
    production, stranger = hosts(place, 2)
    set_options(production, peers=entries([production]), id="production")
    set_options(stranger, **options)
    launch(production, stranger)
    wait_for(lambda: text in stranger.log_text() or "event=joined" in stranger.log_text(), 30, "the host to decide")
    assert len(peer_ids(production)) == 1
    await_finding(cli, stranger, "cluster-not-formed", text)


def test_a_new_cluster_waits_for_a_majority(place, cli):
    one, two, three = lone_founder(place, cli)
    await_finding(cli, one, "peer-not-member", two.address, three.address, "its own --drp-id")
    assert not one.ready() and "no-spare" not in findings(cli, one)
    restart(one)
    statuses = set()
    wait_for(lambda: quietly(lambda: statuses.add(put_status(one, "early"))) or one.log_text().count("event=cluster_awaits_peers") == 2,
             30, "the restart")
    assert statuses | {put_status(one, "early")} == {503}
    two.extra[two.extra.index("--drp-id") + 1] = "server-2"
    restart(two)
    write(one, "with-two")
    # It is established from now on, however small it becomes.
    cli.ha(one, "remove", own_id(two))
    restart(one)
    write(one, "alone")
    await_finding(cli, one, "peer-not-member", "it was removed")


@pytest.mark.heavy
@pytest.mark.parametrize("way", ["shorter list", "no list", "recover"])
def test_a_founder_whose_peers_never_come(place, cli, holdfast, way):
    one, two, three = lone_founder(place, cli)
    for node in (one, two, three):
        node.kill()
    if way == "recover":
        recover(holdfast, one)
    else:
        set_options(one, **({"peers": entries([one])} if way == "shorter list" else {"peers": None, "secret": None}))
    launch(one)
    write(one, "alone")


def test_a_recovery_stops_the_former_cluster(place, cli, holdfast):
    one, two, three = nodes = formed(place)
    for node in nodes:
        node.kill()
    recover(holdfast, three)
    launch(three)
    write(three, "newer")
    launch(one, two)
    await_finding(cli, one, "second-cluster", three.address, "recovered from this one", "does not serve")
    await_finding(cli, three, "second-cluster", one.address, two.address, "holdfast ha reset")
    assert "ha remove" not in str(findings(cli, one))
    write(three, "newest")
    three.kill()
    wait_for(lambda: "no-quorum" not in findings(cli, one), 30, "the former quorum", step=0.5)
    assert [put_status(node, "older") for node in (one, two)] == [503, 503]
    wipe(three)
    launch(three)
    await_members(nodes)
    write(one, "older")
    await_calm(cli, one)


@pytest.mark.heavy
def test_a_removed_host_cannot_stop_its_former_cluster(place, cli, holdfast):
    one, two, three = nodes = formed(place)
    for node in nodes:
        node.kill()
    recover(holdfast, three)
    launch(*nodes)
    await_finding(cli, one, "second-cluster", "does not serve")
    wait_for(lambda: cli.run(one, "ha", "remove", three.state_file()["ConsensusID"], "--force")[0] == 0, 30, "the removal", step=0.5)
    write(two, "kept")
    await_finding(cli, one, "second-cluster", three.address)


def test_members_report_settings_that_differ(place, cli):
    one, two = formed(place, 2, id="site")
    restart(two, secret=SECRET.upper(), id="renamed")
    await_finding(cli, one, "settings-differ", "another shared secret", "is named site, but RS_HA_ID is renamed")
    restart(two, secret=SECRET, id="site", peers=entries([two]))
    await_finding(cli, one, "settings-differ", "another RS_HA_PEERS")
    restart(two, peers=entries([one, two]))
    await_members([one, two])
    await_calm(cli, one)


@pytest.mark.heavy
def test_a_named_site_replaces_hosts_after_a_change_of_address(place, cli):
    one, _, three = nodes = formed(place, id="site")
    cli.ha(one, "address", OTHER_ADDRESS)
    await_finding(cli, one, "settings-differ", f"has the address {OTHER_ADDRESS}, but RS_HA_ADDRESS is {Cluster.virtual}")
    wipe(three)
    launch(three)
    await_members(nodes)


@pytest.mark.heavy
def test_a_replacement_needs_only_a_majority(place):
    *others, stopped, wiped = formed(place, 5)
    stopped.kill()
    wipe(wiped)
    launch(wiped)
    await_members([*others, wiped], 5)
    launch(stopped)
    await_members([*others, stopped, wiped])


@pytest.mark.heavy
def test_a_join_by_command_goes_around_a_member_that_is_down_only_to_replace(place, cli):
    cluster = Cluster(place, 5).form()
    one, _, _, stopped, lost = cluster.nodes
    spare = cluster.add_node().start()
    stopped.kill(), lost.kill()
    token = cli.run(one, "ha", "join-token")[1].strip()
    assert "--replace NAME" in cli.refused(spare, "join", token)
    cli.ha(spare, "join", token, "--replace", "server-5")
    assert own_id(spare) in peer_ids(one) and len(peer_ids(one)) == 5


def test_an_established_site_founds_no_empty_cluster(place, cli):
    one, two = nodes = hosts(place, 2)
    set_options(two, found="false")
    launch(*nodes)
    for node in nodes:
        await_finding(cli, node, "cluster-not-formed", f"RS_HA_FOUND=false on {two.address}", "holdfast restore")
    restart(two, peers=None, secret=None)
    write(two, "restored")
    restart(two, peers=entries(nodes), secret=SECRET)
    await_members(nodes)
    assert one.client().call("GET", "profiles/restored") and "event=cluster_founded" in two.log_text()


@pytest.mark.heavy
def test_a_command_founds_an_empty_cluster_all_the_same(place, cli):
    one, two = nodes = hosts(place, 2, found="false", id="site")
    launch(*nodes)
    await_finding(cli, two, "cluster-not-formed", "set RS_HA_FOUND=true")
    cli.ha(two, "init", "--force", "--load-balancer", Cluster.virtual, "--insecure")
    wait_for(lambda: "event=joined" in one.log_text(), 30, "the other host to join")
    assert "has no effect" not in one.log_text()
