"""The leader's supervisor repairs the actors of other members, step by step, and never at the cost of the quorum."""
import re

import pytest

from cluster_harness import STEADY, Cluster
from cluster_tools import Cli, expect, own_id, quietly, term_of
from console_tools import kept_failing, life_of
from harness import Workplace, wait_for

UNHEALTHY = 76


def name_of(cluster, node):
    return f"server-{cluster.nodes.index(node) + 1}"


def repairs(node):
    """Step, actor and deciding member of each repair in the node's log."""
    return re.findall(r"event=repair step=(\S+) name=(\S+) decided_by=(\S+)", node.log_text())


def journal(node):
    return "".join(path.read_text() for path in sorted((node.root / "journal").iterdir()))


def shows(console, node, patterns):
    screen = console.run(node, "console", "supervision", "--once")[1]
    return all(re.search(pattern, screen) for pattern in patterns)


def form(place):
    cluster = Cluster(place, extra=(*STEADY, "--supervised")).form()
    active = cluster.active()
    wait_for(lambda: active.client().call("POST", "system/consensus/failOverSafe?waitFor=1s"), 20, "a successor")
    return cluster, active, *(node for node in cluster.nodes if node is not active)


def test_every_step(holdfastd):
    with Workplace(holdfastd) as place:
        cluster, active, victim, _ = form(place)
        term, leader = term_of(active), name_of(cluster, active)
        with kept_failing(victim, "cluster"):
            expect(victim.wait_end(30) == UNHEALTHY, victim.log_tail())
            expected = [("revive", "cluster", leader)] * 3 + [("restart-daemon", "cluster", leader)]
            expect(repairs(victim) == expected, repairs(victim))
            victim.start(wait=False)
            wait_for(lambda: "it was restarted for a fault shortly before" in journal(victim), 30, "slow retries")
        expect({step for step, _, _ in repairs(victim)[4:]} == {"revive"}, repairs(victim))
        wait_for(victim.ready, 20, "the member to recover unaided")
        expect(term_of(active) == term, "the repair of a passive member caused an election")


@pytest.mark.heavy
def test_quorum_is_kept(holdfastd, holdfast):
    with Workplace(holdfastd) as place:
        cluster, active, victim, absent = form(place)
        absent.kill()
        with kept_failing(victim, "api"):
            wait_for(lambda: "the cluster cannot spare it now" in journal(victim), 30, "the restart to be refused")
            cluster.put(active, "written", "with the vote of a member that has no API")
            console = Cli(holdfast, place.path / "home")
            shown = (r"cannot: serve-requests, serve-files, administer", r"\n +api +failed +\d+ +api has used up its restarts",
                     f"The supervisor of {name_of(cluster, active)} revives api on {name_of(cluster, victim)}")
            wait_for(lambda: shows(console, active, shown), 20, "the console to show the member that it cannot reach")
        expect(victim.process.poll() is None, "the daemon exited")


@pytest.mark.heavy
def test_stuck_but_not_suspended(holdfastd):
    with Workplace(holdfastd) as place:
        cluster, former, *_ = form(place)
        former.client().call("POST", "system/actors/rotation/suspend")
        wait_for(lambda: cluster.active() is not former, 10, "the role to move to a member that can administer")
        successor = name_of(cluster, cluster.active())
        former.client().call("POST", "system/actors/transfer/stall")
        wait_for(lambda: quietly(lambda: life_of(former, "transfer") == ("running", 1)), 10, "the restart")
        expect(repairs(former) == [("restart", "transfer", successor)], repairs(former))
        expect(life_of(former, "rotation") == ("suspended", 0), "the suspension was overridden")


@pytest.mark.heavy
def test_failed_member_does_not_win(holdfastd):
    with Workplace(holdfastd) as place:
        cluster = Cluster(place, extra=STEADY).form()
        active = cluster.active()
        preferred, healthy = (node for node in cluster.nodes if node is not active)
        active.client().call("POST", "system/consensus/priorities", {"Member": own_id(preferred), "Priority": 200})
        with kept_failing(preferred, "cluster"):
            wait_for(lambda: len(repairs(preferred)) >= 3 and life_of(preferred, "cluster")[0] == "failed", 30, "a long failure")
            active.kill()
            wait_for(lambda: quietly(lambda: cluster.put(healthy, "after", "the failover", timeout=3))
                     or cluster.local(healthy, "after"), 10, "a write")
            expect(cluster.active(without=[preferred]) is healthy, "the failed member is active")
