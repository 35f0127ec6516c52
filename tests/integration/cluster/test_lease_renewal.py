"""Cluster commands that reach the leader between the expiry of its lease and the renewal."""
import concurrent.futures
import contextlib
import signal

import pytest

from cluster_harness import Cluster
from cluster_tools import expect, own_id, wait_member
from harness import wait_for
from steady import freeze

pytestmark = pytest.mark.heavy

KEEP_LEADER = ("--election-timeout", "60s")


def formed(place, count):
    cluster = Cluster(place, count, extra=KEEP_LEADER).form()
    for node in cluster.nodes:
        wait_member(cluster, node)
    cluster.wait_at_rest()
    return cluster


@contextlib.contextmanager
def expired_lease(leader, followers):
    try:
        for node in followers:
            freeze(node)
        wait_for(lambda: leader.client().request("GET", "/health/active")[0] == 503, 10, "the lease to expire")
        yield
    finally:
        for node in followers:
            node.process.send_signal(signal.SIGCONT)


def call_before_renewal(leader, followers, node, *request):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        with expired_lease(leader, followers):
            response = pool.submit(node.client().call, *request)
            concurrent.futures.wait([response], 0.3)  # time for a premature refusal
        return response.result()


def test_enroll(place):
    cluster = formed(place, 2)
    leader, follower = cluster.nodes
    joiner = cluster.add_node().start()
    call_before_renewal(leader, [follower], joiner, "POST", "system/consensus/enroll", cluster.join_body(joiner))
    wait_member(cluster, joiner)


def test_remove(place):
    leader, *followers = formed(place, 3).nodes
    call_before_renewal(leader, followers, leader, "DELETE", f"system/consensus/node/{own_id(followers[0])}")
    wait_for(lambda: len(leader.client().call("GET", "system/consensus/peers")) == 2, 10, "the removal")


def test_switchover(place):
    cluster = formed(place, 3)  # the founder casts no vote for one election timeout after its start
    leader, *followers = cluster.nodes
    call_before_renewal(leader, followers, leader, "POST", f"system/consensus/transfer/{own_id(followers[0])}")
    expect(cluster.active() is followers[0], "the role did not move")


def test_leave(place):
    leader, *followers = formed(place, 3).nodes
    call_before_renewal(leader, followers, leader, "POST", "system/consensus/leave", {})
    wait_for(lambda: len(followers[0].client().call("GET", "system/consensus/peers")) == 2, 10, "the removal")


def test_rotate(place):
    leader, follower = formed(place, 2).nodes
    root = leader.state_file()["Roots"][0]
    call_before_renewal(leader, [follower], leader, "POST", "system/consensus/rotate", {})
    wait_for(lambda: leader.state_file()["Roots"][0] != root, 10, "a new root")


def test_relayed_ticket(place):
    leader, relay, *others = formed(place, 4).nodes
    expect(call_before_renewal(leader, others, relay, "POST", "system/consensus/ticket", {}), "no ticket")


def test_no_renewal(place):
    leader, follower = formed(place, 2).nodes
    with expired_lease(leader, [follower]):
        status, _, body = leader.client().request("POST", "/api/v3/system/consensus/ticket", {})
    expect(status == 503 and b"no active node" in body, (status, body))
