"""Members look after one another: a drained member and one whose daemon keeps ending are no candidates for the active role (C-22),
each change of the role is counted by its cause, and the leader watches the store of a newcomer.

usage: supervision.py HOLDFASTD
"""
import concurrent.futures
import re
import resource
import signal
import sys
import time

import _paths  # noqa: F401
from cluster_harness import Cluster, node_serves
from cluster_tools import expect, own_id, quietly
from harness import Workplace, wait_for
from steady import STEADY_ACTIVE, freeze

HAND_OVER_COUNTS_FOR = 5.5  # s; until then whoever wins an election takes itself for the member that a person named


def drain(node, seconds):
    return node.client().request("POST", "/api/v3/system/drain", {"Seconds": seconds})[0]


def changes(node, cause):
    text = node.client().request("GET", "/metrics")[2].decode()
    return int(re.search(rf'^holdfast_active_changes_total{{rule="{cause}"}} (\d+)$', text, re.M).group(1))


def actor(node, name):
    return node.client().call("GET", f"system/actors/{name}")


def becomes_active(cluster, node, why):
    wait_for(lambda: cluster.active() is node, 30, f"{node.address} to be active: {why}", step=0.2)


def hand_over(node, to=""):
    return node.client().request("POST", f"/api/v3/system/consensus/transfer/{to}".rstrip("/"), {})


def test_newcomer(cluster):
    """The second member lacks a file, so the third gets no vote for as long as the second's actor `transfer` is suspended."""
    first, second, third = cluster.start().nodes
    expect(drain(first, 5) == 409, "a node that is alone was drained")
    cluster.found(first)
    status = first.client().request("POST", "/api/v3/files/kept", b"x" * 100_000, {"Content-Type": "application/octet-stream"})[0]
    expect(status == 201, f"the upload: {status}")
    second.client().call("POST", "system/actors/transfer/suspend")
    cluster.enroll(second)
    with concurrent.futures.ThreadPoolExecutor() as beside:
        enrolment = beside.submit(cluster.enroll, third)
        watchers = wait_for(lambda: quietly(lambda: actor(third, "replay")["WatchedBy"]), 30, "the watch on the newcomer")
        expect(watchers[0].startswith("cluster@") and actor(first, "cluster")["Watches"][0].startswith("replay@"), f"{watchers}")
        wait_for(lambda: quietly(lambda: third.client().call("POST", "system/actors/replay/kill") or True), 20, "the kill")
        wait_for(lambda: "event=newcomer_down" in first.log_text(), 20, "the leader to hear of the end")
        second.client().call("POST", "system/actors/transfer/resume")
        enrolment.result()
    wait_for(lambda: not actor(first, "cluster")["Watches"], 30, "the vote, and with it the end of the watch")
    expect(first.log_text().count("event=newcomer_down") == 1, "the end was told more than once")


def test_drain(cluster):
    first, second, third = cluster.nodes
    for wrong in (-1, 86401, "5", 1.5):
        expect(drain(first, wrong) == 422, f"{wrong!r} was taken for seconds")
    expect(drain(second, 600) == 200 and cluster.active() is first, "a passive member's drain moved the role")
    expect(drain(first, 600) == 200, "the drain")
    becomes_active(cluster, third, "the others are drained")
    expect("event=role_moved rule=drain" in first.log_text(), "the move is not in the log")
    for node in cluster.nodes:
        wait_for(lambda n=node: changes(n, "drain"), 5, f"{node.address} to count the move")
        expect((changes(node, "drain"), changes(node, "lost")) == (1, 0), f"{node.address} counted the move wrongly")
    status, _, text = hand_over(third, own_id(second))
    expect(status == 409 and b"drained" in text, f"the role was handed to a drained member: {status} {text}")
    drain(third, 600)
    cluster.put(third, "all-are-drained", "")
    expect(cluster.active() is third, "the role moved although nobody is better off")
    drain(first, 1)
    becomes_active(cluster, first, "its drain has ended by itself")
    for node in cluster.nodes:
        drain(node, 0)


def test_drain_waits_for_the_leader(cluster):
    """Otherwise the caller's next request could reach the leader first, and move the role to the drained member."""
    first, _, third = cluster.nodes
    for seconds in (600, 0):
        with concurrent.futures.ThreadPoolExecutor() as beside:
            freeze(first)
            response = beside.submit(drain, third, seconds)
            early = concurrent.futures.wait([response], timeout=0.2).done
            first.process.send_signal(signal.SIGCONT)
            expect(not early, f"a drain of {seconds} s was confirmed before the leader knew of it")
            expect(response.result() == 200, "the drain")
        if seconds:
            expect(hand_over(first, own_id(third))[0] == 409, "the role was handed to a drained member")


def test_priority_applies_at_once(cluster):
    """A suspended `transfer` actor delays the periodic refresh of the settings, which must not be what applies a priority."""
    first, second, third = cluster.nodes

    def set_priority(node, priority):
        first.client().call("POST", "system/consensus/priorities", {"Member": own_id(node), "Priority": priority})

    for preferred in (second, third):
        first.client().call("POST", "system/actors/transfer/suspend")
        for priority in (1, 200):
            set_priority(preferred, priority)
        expect(hand_over(first)[0] == 200, "the switchover")
        first.client().call("POST", "system/actors/transfer/resume")
        expect(cluster.active() is preferred, "the switchover ignored a priority that had been confirmed")
        expect(hand_over(preferred, own_id(first))[0] == 200, "the switchover back")
        becomes_active(cluster, first, "it was named")
        set_priority(preferred, 100)


def test_crashes(cluster):
    """C-22: three crashes in ten minutes."""
    first, second, third = cluster.nodes
    for _ in range(3):
        second.process.send_signal(signal.SIGABRT)
        expect(second.wait_end(20) == -signal.SIGABRT, "the signal did not end it")
        wait_for(lambda: any(row["State"] == "away" for row in first.client().call("GET", "system/actors")), 20, "a peer that is away")
        second.start()
        wait_for(lambda: node_serves(second), 30, "its return")
    cluster.wait_at_rest()
    for leaver, taker in ((first, third), (third, first)) * 2:
        expect(hand_over(leaver)[0] == 200, "the hand-over")
        expect(cluster.active() is taker, "the role went to the member that keeps ending")
    wait_for(lambda: changes(second, "asked") >= 4, 5, "the planned moves to be counted")
    expect(changes(second, "asked") == 4, "planned moves are counted wrongly")
    drain(third, 600)
    drain(first, 600)
    cluster.put(first, "nobody-is-better", "")
    expect(cluster.active() is first, "the role moved to a member that is drained or keeps ending")
    for node in (third, first):
        drain(node, 0)
    time.sleep(HAND_OVER_COUNTS_FOR)
    first.kill()
    becomes_active(cluster, third, "the other survivor keeps ending")


def main():
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    with Workplace(sys.argv[1]) as workplace:
        cluster = Cluster(workplace, 3, STEADY_ACTIVE)
        for test in (test_newcomer, test_drain, test_drain_waits_for_the_leader, test_priority_applies_at_once, test_crashes):
            test(cluster)
            print(test.__name__, flush=True)


if __name__ == "__main__":
    main()
