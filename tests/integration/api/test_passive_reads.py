"""Passive members and observers answer reads from their own copy, after the leader has confirmed that it is current."""
import base64
import contextlib
import json
import re
import signal

import pytest

from cluster_harness import Cluster
from cluster_tools import expect
from forwarding_tools import metric, passives
from harness import wait_for
from input_tools import contains, equal
from space_tools import put_key
from steady import freeze

READS = re.escape('holdfast_request_seconds_count{kind="read"}')
FAST_REQUESTS = re.escape('holdfast_fast_requests_total{loop="1"}')
# A repeated request on one connection takes the fast path. One with a query never does.
QUERIES = ["", "?consistency=linear"]


@pytest.fixture(scope="module")
def cluster(module_place):
    """Three voters and an observer. The active member stays, also while others are stopped."""
    formed = Cluster(module_place, extra=("--election-timeout", "8s")).form()
    formed.enroll(formed.add_node().start(), Observer=True)
    return formed


def get(client, path):
    status, _, body = client.request("GET", "/api/v3/" + path)
    return status, body


def add_user(admin, name, roles):
    """Returns the user's Authorization header."""
    admin.call("POST", "users", {"Name": name, "Roles": roles})
    admin.call("PUT", f"users/{name}/password", {"Password": "not-a-secret-1"})
    return "Basic " + base64.b64encode(f"{name}:not-a-secret-1".encode()).decode()


def forwarded(active, read, times=20):
    """How many of that many reads reach the active member."""
    before = metric(active, READS)
    for _ in range(times):
        read()
    return metric(active, READS) - before


def wait_local(active, client, path):
    wait_for(lambda: forwarded(active, lambda: get(client, path)) == 0, 20, f"{path} to be answered by {client.address}")


@contextlib.contextmanager
def suspended(node, actor):
    admin = node.client()
    admin.call("POST", f"system/actors/{actor}/suspend")
    try:
        yield
    finally:
        admin.call("POST", f"system/actors/{actor}/resume")


@pytest.mark.parametrize("path", ["kv/same", "kv/missing", "kv?prefix=same", "kv/sealed", "profiles/same", "profiles?Name=same",
                                  "profiles/same/params", "profiles/same/params/colour", "meta/profiles/same"])
def test_answers_without_the_active_member(cluster, path):
    active = cluster.active()
    admin = active.client()
    equal(put_key(admin, "same", b"value"), 200)
    equal(put_key(admin, "sealed?sealed=true", b"secret"), 200)
    admin.request("POST", "/api/v3/profiles", {"Name": "same", "Params": {"colour": "red"}, "Meta": {"icon": "box"}})
    for node in passives(cluster):
        client = node.client()
        wait_local(active, client, path)
        status, headers, body = client.request("GET", "/api/v3/" + path)
        wanted = admin.request("GET", "/api/v3/" + path)
        equal((status, headers.get("etag")), (wanted[0], wanted[1].get("etag")))
        if path.startswith("kv?"):  # the cursor moves with every log entry
            contains(body, b'"same"')
        else:
            equal(body, wanted[2])
        equal(headers["x-holdfast-answered-by"], active.state_file()["ConsensusID"])


@pytest.mark.parametrize("query", QUERIES)
def test_sees_every_acknowledged_write(cluster, query):
    """Followers hear of a commit 2 ms after the writer, so a read without a round would be stale."""
    writer, readers = cluster.active().client(), [node.client() for node in passives(cluster)]
    for number in range(300):
        equal(put_key(writer, "counter", b"%d" % number), 200)
        equal(get(readers[number % len(readers)], "kv/counter" + query), (200, b"%d" % number))


@pytest.mark.parametrize("query", QUERIES)
def test_permissions_change_at_once(cluster, query):
    admin, name = cluster.active().client(), f"reader{len(query)}"
    role = {"Name": name, "Claims": [{"scope": "kv", "action": "get", "specific": "*"}]}
    admin.call("POST", "roles", role)
    login = add_user(admin, name, [name])
    equal(put_key(admin, "guarded", b"x"), 200)
    for client in [node.client(authorization=login) for node in passives(cluster)] * 10:
        admin.call("PUT", f"roles/{name}", role)
        for _ in range(3):  # the later ones use cached permissions
            equal(get(client, "kv/guarded" + query), (200, b"x"))
        admin.call("PUT", f"roles/{name}", {"Name": name, "Claims": []})
        equal(get(client, "kv/guarded" + query)[0], 403)


def test_lagging_member_forwards(cluster):
    active, node = cluster.active(), passives(cluster)[0]
    writer, reader = active.client(), node.client()
    wait_local(active, reader, "kv/lagging")
    with suspended(node, "replay"):
        equal(put_key(writer, "lagging", b"new"), 200)
        equal(get(reader, "kv/lagging"), (200, b"new"))
        equal(forwarded(active, lambda: equal(get(reader, "kv/lagging"), (200, b"new"))), 20)
    # One fast round, as between two syncs of a slow disk, does not end the forwarding.
    wait_for(lambda: get(reader, "kv/lagging?consistency=local") == (200, b"new"), 10, "the member to catch up")
    equal(forwarded(active, lambda: get(reader, "kv/lagging")), 20)
    wait_local(active, reader, "kv/lagging")


def test_forwarded_writes_keep_their_user(cluster):
    """The clients of a passive member share its connection to the active one, which takes the fast path."""
    active, node = cluster.active(), passives(cluster)[0]
    admin, stranger = node.client(), node.client(authorization=add_user(active.client(), "stranger", []))
    before = metric(active, FAST_REQUESTS)
    for _ in range(10):
        for _ in range(10):
            equal(put_key(admin, "shared", b"admin"), 200)
        equal(put_key(stranger, "shared", b"stranger"), 403)
    equal(get(admin, "kv/shared"), (200, b"admin"))
    expect(metric(active, FAST_REQUESTS) - before >= 30, "the forwarded writes did not take the fast path")


def test_member_without_a_majority_refuses(place):
    cluster = Cluster(place).form()
    active, node = cluster.active(), passives(cluster)[0]
    equal(put_key(active.client(), "alone", b"old"), 200)
    client = node.client()
    wait_local(active, client, "kv/alone")
    others = [other for other in cluster.nodes if other is not node]
    try:
        for other in others:
            freeze(other)
        status, body = get(client, "kv/alone")
        equal(status, 503)
        expect("No active node" in json.loads(body)["Messages"][0], body)
        equal(get(client, "kv/alone?consistency=local"), (200, b"old"))
    finally:
        for other in others:
            other.process.send_signal(signal.SIGCONT)
