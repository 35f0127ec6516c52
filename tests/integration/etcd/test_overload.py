"""Bursts, floods, slow disks and little memory delay clients, and end no watch or lease."""
import collections
import concurrent.futures
import contextlib
import os
import pathlib

import pytest

from cluster_tools import expect
from etcd_tools import MESSAGES, METHODS, UNAVAILABLE, Grpc, Stream, add_user, by_role, etcd_cluster, etcd_options, fill, prefix, refusal
from harness import is_sanitized, skip_part, wait_for
from input_tools import RAW, contains, equal
from timing import DEADLINE


@contextlib.contextmanager
def one_node(place, name, wrapper=None):
    node = place.node(name, extra=etcd_options()).start(wrapper=wrapper)
    yield node
    node.kill()


def begin(client, count, method, /, **fields):
    """Starts that many equal calls."""
    stub, request = client.stub(method, client.channel.unary_unary), MESSAGES[METHODS[method][1]](**fields)
    return [stub.future(request, 3 * DEADLINE, client.metadata()) for _ in range(count)]


def all_succeed(calls):
    equal(dict(collections.Counter(call.details() for call in calls if call.exception())), {})


def low_priority_threads(node):
    own = os.getpriority(os.PRIO_PROCESS, node.process.pid)
    return sum(os.getpriority(os.PRIO_PROCESS, int(task.name)) > own for task in pathlib.Path(f"/proc/{node.process.pid}/task").iterdir())


def test_logins(place):
    with one_node(place, "logins") as node:
        name, password = add_user(node, "returning")
        client = Grpc.of(node, user=None)
        all_succeed(begin(client, 1000, "Authenticate", name=name, password=password))
        # A throttled login must not end the watch of a client that shares the address.
        guesses = [begin(client, 1, "Authenticate", name="nobody", password=f"guess{number}")[0] for number in range(10)]
        equal({(call.code().value[0], call.details().split(":")[0]) for call in guesses}, {(3, "etcdserver"), (UNAVAILABLE, "holdfast")})


@pytest.mark.heavy
def test_bursts_wait_for_workers(place):
    with one_node(place, "bursts") as node:
        client = Grpc.of(node)
        fill(client, b"/many/", 6000)
        all_succeed(begin(client, 600, "Range", limit=1000, keys_only=True, **prefix(b"/many/")))
        deleted = client.call("DeleteRange", **prefix(b"/many/")).header.revision
        written = client.put(b"quiet")
        streams = [Stream(client, "Watch") for _ in range(400)]
        for stream in streams:
            stream.send(create_request={"key": b"quiet", "start_revision": deleted})
        for stream in streams:
            equal(stream.events(1)[0].kv.mod_revision, written)
            stream.close()


def test_writes_have_normal_priority(place):
    with one_node(place, "priority") as node:
        client = Grpc.of(node)
        fill(client, b"/many/", 6000)
        client.call("DeleteRange", **prefix(b"/many/"))
        node.client().call("POST", "profiles", {"Name": "large", "Meta": {f"key{number}": "value" for number in range(9000)}})
        equal(low_priority_threads(node), 0)


@pytest.mark.heavy
def test_users_take_turns(place):
    """Revisions give the order: a put passes the backlog of another user, also through a follower."""
    cluster = etcd_cluster(place)
    login = add_user(cluster.active(), "quiet")
    fill(Grpc.of(cluster.active()), b"/many/", 3000)
    costly = [{"request_put": {"key": b"flood"}}, *[{"request_range": {"count_only": True, **prefix(b"/many/")}}] * 100]
    for node in by_role(cluster)[:2]:
        flooding, quiet = Grpc.of(node), Grpc.of(node, *login)
        lease = flooding.call("LeaseGrant", TTL=60).ID
        renewals = Stream(flooding, "LeaseKeepAlive")
        first = quiet.put(b"quiet")
        flood = begin(flooding, 200, "Txn", success=costly)
        flooding.header()  # it follows the flood on its connection
        equal(renewals.send(ID=lease).receive().TTL, 60)
        passed = quiet.put(b"quiet") - first
        expect(passed < 150, f"the put and the renewal waited for {passed} of 200 transactions")
        for call in flood:
            expect(not call.exception() or "overloaded" in call.details(), call.details())
        renewals.close()
    for node in cluster.nodes:
        node.kill()


def test_renewals_pass_a_commit(place):
    with one_node(place, "renewals") as node:
        client, api = Grpc.of(node), node.client()
        lease = client.call("LeaseGrant", TTL=2).ID
        client.put(b"leased", lease=lease)
        renewals = Stream(client, "LeaseKeepAlive")
        api.call("POST", "system/actors/log_writer/suspend")
        put, = begin(client, 1, "Put", key=b"waits")
        for _ in range(50):
            equal(renewals.send(ID=lease).receive().TTL, 2)
        expect(not put.done(), "the renewals have waited for the put")
        api.call("POST", "system/actors/log_writer/resume")
        all_succeed([put])
        renewals.close()
        wait_for(lambda: client.get(b"leased") is None, 10, "the lease to expire without renewals")


@pytest.mark.heavy
def test_little_memory(place):
    """A third of the rlimit counts, so the member has 512 MiB."""
    if is_sanitized(place.daemon):
        return skip_part("a sanitizer's shadow memory does not fit into RLIMIT_DATA")
    cores = ",".join(map(str, sorted(os.sched_getaffinity(0))[:2]))
    with one_node(place, "small", ["taskset", "-c", cores, "prlimit", f"--data={1536 << 20}"]) as node:
        client, value = Grpc.of(node), bytes(1 << 20)
        watch = client.watch(key=b"after")
        all_succeed(begin(client, 24, "Put", key=b"large", value=value))
        all_succeed(begin(client, 48, "Range", key=b"large"))
        with concurrent.futures.ThreadPoolExecutor(24) as pool:
            equal(set(pool.map(lambda _: node.client().request("PUT", "/api/v3/kv/large", value, RAW)[0], range(24))), {200})
        operations = [{"request_put": {"key": b"after"}}, *[{"request_range": {"key": b"large"}}] * 126]
        contains(refusal(client.call, "Txn", success=operations).text, "would exceed")
        equal(client.put(b"after"), watch.events(1)[0].kv.mod_revision)
        equal(node.client().call("GET", "info")["limits"]["unread-answers"]["value"], 16 << 20)
        watch.close()
    return None
