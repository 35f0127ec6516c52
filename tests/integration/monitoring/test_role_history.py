"""The journal explains each change of the active member once, also after the old member is gone."""
import json
import re
import time

import pytest

from cluster_harness import STEADY, Cluster
from cluster_tools import own_id, quietly
from harness import USER, wait_for
from recovery_tools import is_active
from timing import DEADLINE
from trust_tools import own_clocks


def name_of(node):
    return node.client().call("GET", "system/consensus/health")["Name"]


def journal(cli, node, *words):
    code, out, error = cli.run(node, "journal", *words)
    assert code == 0, error
    return out.splitlines()


def wait_moves(cli, node, count):
    def moves():
        found = journal(cli, node, "--filter", "ROLE MOVED from")
        return len(found) >= count and found

    found = wait_for(moves, DEADLINE, f"{count} moves in the journal", step=0.3)
    assert len(found) == count
    return found


def test_switchover_and_failover(cluster, cli):
    first = cluster.active()
    second, third = (node for node in cluster.nodes if node is not first)
    names = [name_of(node) for node in (first, second)]
    cli.ha(third, "transfer", own_id(second), "--why", "kernel update")
    line, = wait_moves(cli, third, 1)
    assert re.search(rf"from {names[0]} to {names[1]}: .* at the request of {USER}: kernel update; writes stopped for \d", line)
    assert "Error during replication: the active role is moving" in third.log_text()
    assert "i/o timeout" not in third.log_text()

    second.kill()
    line = wait_moves(cli, third, 2)[1]
    assert float(re.search(rf"because {names[1]} became unreachable; writes stopped for ([\d.]+) m?s", line)[1]) > 0
    assert "i/o timeout: the active member" in third.log_text()

    entries = [json.loads(line) for line in journal(cli, third, "--json", "--filter", "role moved from")]
    assert [one.get("Repeat", False) for one in entries] == [False, True] * 2
    assert journal(cli, third, "--until", "1h") == []
    assert cli.run(third, "journal", "--since", "1h", "--until", "2h")[0] == 1
    assert journal(cli, third, "--since", "1h", "--until", time.strftime("%H:%M", time.localtime(time.time() + 3600)))


def test_crash_after_the_role_has_returned(cluster, cli):
    first = cluster.active()
    other = next(node for node in cluster.nodes if node is not first)
    for count, target in enumerate((other, first), 1):
        cli.ha(other, "transfer", own_id(target))
        wait_moves(cli, other, count)
    first.kill()
    assert "became unreachable" in wait_moves(cli, other, 3)[2]


@pytest.mark.heavy
def test_outage_that_the_successor_did_not_witness(cluster, cli):
    survivor = cluster.active()
    others = [node for node in cluster.nodes if node is not survivor]
    for node in others:
        node.kill()
    began = time.monotonic()
    wait_for(lambda: "finding no-quorum began" in "".join(journal(cli, survivor)), DEADLINE, "the loss of quorum", step=0.5)
    time.sleep(5)  # the length of the outage is the input
    outage = time.monotonic() - began
    for node in others:
        node.start(wait=False)
    lines = wait_for(lambda: quietly(lambda: journal(cli, survivor, "--filter", "writes stopped")), DEADLINE, "the record", step=0.5)
    assert float(re.search(r"writes stopped for ([\d.]+) s", lines[0])[1]) >= outage - 0.1


@pytest.mark.heavy
def test_cause_survives_the_member(place, cli, sync_delay):
    cluster = Cluster(place, extra=STEADY)
    failing, delays = cluster.nodes[0], place.path / "delays"
    delays.mkdir()
    failing.wrapper = ("env", f"LD_PRELOAD={sync_delay}", f"SYNC_DELAYS={delays}", "ASAN_OPTIONS=verify_asan_link_order=0")
    assert cluster.form().active() is failing
    failed_id = own_id(failing)
    (delays / str(failing.root.stat().st_dev)).write_text("3600000")
    cli.run(failing, "profiles", "create", "waits")
    active = wait_for(lambda: next(filter(is_active, cluster.nodes[1:]), None), 60, "the role to move")
    failing.kill()
    cli.ha(active, "remove", failed_id)
    newcomer = cluster.add_node().start()
    cluster.enroll(newcomer, via=active)
    line, = wait_moves(cli, newcomer, 1)
    assert re.search(r"by rule R4: .*; writes stopped for [\d.]+ s", line)
    records = [json.loads(line) for line in journal(cli, newcomer, "--json", "--filter", "by rule R4")]
    assert len({one["Node"] for one in records}) == 3
    assert len({one["AtMs"] for one in records}) == 1


@pytest.mark.heavy
def test_entries_of_a_wrong_clock_are_corrected(place, cli, clock_shift):
    cluster = Cluster(place, extra=STEADY)
    clocks = own_clocks(clock_shift, place.path, cluster.nodes)
    wrong = cluster.form().nodes[2]
    wrong.terminate()
    clocks[wrong].go_wrong(20 / 60 / 24)
    wrong.start()

    def starts():
        entries = map(json.loads, journal(cli, cluster.nodes[0], "--json"))
        found = [one["AtMs"] / 1000 for one in entries if one["Node"] == own_id(wrong) and one["Event"] == "started"]
        return len(found) == 2 and max(found) < time.time() + 2

    wait_for(starts, 30, "the second start to have its true time", step=0.5)
