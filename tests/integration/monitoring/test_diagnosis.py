"""On hosts with a virtual IP, every member names a broken, one-way or lossy link, or a hung disk, and blames nothing else.

The gate tries each kind of fault at the active and at a passive member. The soak tries every link and member.
Requirements: C-23.
"""
import itertools
import re
import signal
import time

import pytest

from diagnosed_site import Site
from harness import wait_for
from link_faults import blocked, cut, dropping, lossy, run_on, wait_diagnosis, wait_no_findings
from steady import freeze
from timing import DEADLINE, SOAK, figure

pytestmark = [pytest.mark.heavy, pytest.mark.realtime, pytest.mark.root, pytest.mark.time_limit(900)]


@pytest.fixture
def site(stack, count, holdfastd, holdfast, sync_delay):
    return Site(stack, count, holdfastd, holdfast, sync_delay)


def cases(gate, choose):
    """Host counts with the members of a fault. The active member is 1."""
    return [(count, *members) for count in (3, 5) for members in choose(range(1, count + 1))] if SOAK else gate


@pytest.mark.apart
@pytest.mark.parametrize("count, one, other", cases([(3, 1, 3), (3, 2, 3), (5, 1, 4)], lambda all: itertools.combinations(all, 2)))
def test_cut(site, one, other):
    with cut(site.rig, one, other):
        ends = f"server-({one} cannot reach server-{other}|{other} cannot reach server-{one})"
        site.expect_diagnosis("link-down", rf"server-\d: {ends}; .* reach(es)? both")
        site.expect_all_serve()
        assert site.rig.holders()[0] not in (one, other)
        if len(site.nodes) == 3:
            refused = run_on(site.cluster.node(site.rig.holders()[0]), site.holdfast, "ha", "transfer")
            assert refused.returncode == 1 and "rule R15" in refused.stderr
        text = run_on(site.cluster.node(other), site.holdfast, "status").stdout
        assert re.search(rf"^ *server-{other} .*!! (down|blocked)", text, re.M), text
        assert "WRITES UNAVAILABLE" not in text
        assert "cannot reach" in run_on(site.cluster.node(one), site.holdfast, "actors", "why").stdout.partition("\n\n")[0]
    wait_no_findings(site.nodes, site.holdfast)


@pytest.mark.apart
@pytest.mark.parametrize("count, sender, receiver",
                         cases([(3, 3, 1), (3, 1, 2), (5, 2, 3)], lambda all: itertools.permutations(all, 2)))
def test_one_way_block(site, sender, receiver):
    with blocked(site.rig, sender, receiver):
        site.expect_diagnosis("link-down", rf"server-{sender}: server-{sender} cannot reach server-{receiver}; .*one way")
        site.expect_all_serve()


@pytest.mark.apart
@pytest.mark.parametrize("count", [3])
def test_the_active_member_may_not_stop_right_after_a_cut(site):
    active = site.cluster.node(1)
    assert run_on(active, site.holdfast, "ha", "ok-to-stop", "--wait", "30s").returncode == 0
    with cut(site.rig, 2, 3):
        refused = run_on(active, site.holdfast, "ha", "ok-to-stop")
        assert refused.returncode == 1 and "has no link to enough of the others" in refused.stdout, refused.stdout
        assert active.client().call("POST", "system/consensus/failOverSafe") is False
        assert run_on(site.cluster.node(2), site.holdfast, "ha", "ok-to-stop", "--wait", "30s").returncode == 0


@pytest.mark.apart
@pytest.mark.parametrize("count, k", cases([(3, 1), (3, 3), (5, 1)], lambda all: zip(all)))
def test_packet_loss(site, k):
    began = time.monotonic()
    with lossy(site.rig, k):
        site.expect_diagnosis("link-lossy", rf"server-{k}: server-{k} loses packets on its links?: \d+ % from")
        wait_for(lambda: site.rig.holders() not in ([], [k]), 60, "the address to be on a member without loss")
        holders = [who for at, who in site.watch.changes() if at > began and who not in ([], [1])]
        assert len({tuple(who) for who in holders}) == (1 if k == 1 else 0)
        if k == 1:
            figure("25 % loss at the active member: the address is stable after", site.watch.changes()[-1][0] - began, at_most=10)


@pytest.mark.apart
@pytest.mark.parametrize("count, k", cases([(3, 1), (5, 2)], lambda all: zip(all)))
def test_hung_disk(site, k):
    with site.hung_disk(k):
        site.expect_diagnosis("slow-disk", rf"server-{k}: ")


@pytest.mark.apart
@pytest.mark.parametrize("count", [3])
def test_role_stays_if_no_member_is_better(site):
    """All links lose packets alike."""
    with lossy(site.rig, 1, 6), lossy(site.rig, 2, 6), lossy(site.rig, 3, 6):
        wait_for(lambda: run_on(site.nodes[0], site.holdfast, "console", "links", "--once").stdout.count("lossy") >= 4, DEADLINE,
                 "the loss to show in the matrix", step=1)
        site.writer.wait_after(time.monotonic() + 5, DEADLINE)
        assert "R15" not in run_on(site.nodes[0], site.holdfast, "journal").stdout


@pytest.mark.apart
@pytest.mark.parametrize("count", [3])
def test_member_that_receives_nothing(site):
    with blocked(site.rig, 1, 2), blocked(site.rig, 3, 2):
        for k, command in itertools.product((1, 3), ("status", "doctor")):
            wait_diagnosis(site.cluster.node(k), site.holdfast, command,
                           lambda one: one["Name"] == "server-2" and one["What"].startswith("is running, but cut off"))


@pytest.mark.apart
@pytest.mark.parametrize("count", [5])
def test_partition_seen_from_outside(site, cli):
    pairs = list(itertools.product((4, 5), (1, 2, 3)))
    with dropping(site.rig, *((one, other, 100) for pair in pairs for one, other in (pair, pair[::-1]))):
        wait_for(lambda: cli.run(site.nodes[0], "status")[1].count("is running, but cut off from") >= 2, 60,
                 "both members of the minority to be reported as running", step=0.5)


def test_silent_standby_of_an_idle_pair(pair, cli):
    active, standby = pair
    freeze(standby)
    wait_for(lambda: "has been silent for" in cli.run(active, "status")[1], 30, "the finding", step=0.5)
    standby.process.send_signal(signal.SIGCONT)
    wait_for(lambda: "[standby-away]" not in cli.run(active, "status")[1], 30, "its end", step=0.5)
