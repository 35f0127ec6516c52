"""On a host with little memory: slow readers, the reserve for locks, and large deletions."""
import concurrent.futures
import contextlib
import os
import threading
import time

import pytest

from cluster_tools import expect
from etcd_tools import COMPACTED, Etcdctl, Grpc, Refusal, add_user, etcd_options, etcd_port, fill, prefix, refusal
from harness import wait_for
from input_tools import contains, equal
from space_tools import MIB, SlowReader, peak_grows_less, put_key, put_values, small_host, space
from timing import SOAK, figure, sized
from websocket_client import WebSocket


@pytest.fixture
def small(place):
    return place.node(extra=etcd_options()).start(small_host(512))


def slow_range(node, client):
    return SlowReader.of_range(node, etcd_port(node), client.token, b"big/", b"big0")


@pytest.mark.heavy
def test_slow_ranges(small):
    client, readers = Grpc.of(small), []
    put_values(client, 100)
    put_values(client, 100)
    with peak_grows_less(small, 110 * MIB):  # more history, and a snapshot's copy of the values
        for _ in range(5):
            readers.append(slow_range(small, client))
            put_values(client, 100)
            for reader in readers:
                reader.read(300_000)


def test_range_beside_compaction(small):
    client = Grpc.of(small)
    put_values(client, 40)
    for name, end in ((b"other/", b'"count":"40"'), (b"big/", COMPACTED.encode())):
        reader = slow_range(small, client)
        put_values(client, 40, name, 1)
        client.compact(client.put(b"last"))
        wait_for(lambda: (state := small.client().call("GET", "etcd"))["Bytes"] < state["LiveBytes"] + 1000, 10, "the history to go")
        contains(reader.read(100 * MIB), end)


@pytest.mark.parametrize("kind", ["idle", "slow"])
def test_object_streams(small, kind):
    """A stream's first view must not outlive the values in it."""
    client, streams = small.client(), []
    for number in range(20 if kind == "slow" else 0):
        client.call("POST", "profiles", {"Name": f"p{number}", "Description": "x" * 500_000})

    def rewrite():
        for number in range(60):
            equal(put_key(client, f"k{number}", os.urandom(700_000)), 200)
    rewrite()
    with peak_grows_less(small, 110 * MIB):
        for _ in range(4):
            streams.append(WebSocket(small, path="/api/v3/system/standby/stream?content=objects"))
            equal(streams[-1].status, 101)
            rewrite()


def test_locks_at_the_quota(place):
    node = place.node(extra=etcd_options("--etcd-quota", "2MiB")).start()
    client = Grpc.of(node)
    for size in (100_000, 1000, 1):
        with contextlib.suppress(Refusal):
            put_values(client, 1000, b"fill/%d/" % size, size)
    contains(refusal(client.put, b"new", b"x").text, "database space exceeded")
    Etcdctl(place, node).ok("lock", "name", "true")
    client.call("Lock", name=b"other", lease=client.call("LeaseGrant", TTL=60).ID)
    client.put(b"fill/1000/0000", bytes(1300))
    contains(refusal(client.put, b"fill/1000/0000", bytes(10_000)).text, "database space exceeded")


def test_writes_after_a_large_deletion(place):
    count = sized(60_000, 440_000)
    node = place.node(extra=etcd_options(*sized(["--memory-budget", "24MiB"], []))).start(small_host(512))
    client = Grpc.of(node)
    fill(client, b"k/", count, value=bytes(60))
    equal(client.call("DeleteRange", **prefix(b"k/")).deleted, count)
    began = time.monotonic()
    client.put(b"after", b"x", lease=client.call("LeaseGrant", TTL=60).ID)
    figure("a lease and a put after a large deletion", time.monotonic() - began, at_most=0.5)
    state = node.client().call("GET", "etcd")
    if SOAK:  # a smaller history may be gone before a busy machine has sent them
        expect(state["Bytes"] > count * 300, f"the writes have waited for the history to go: {state}")
    for _ in range(2):  # this waits, and must then succeed
        wait_for(lambda: succeeds(client.put, b"after", bytes(MIB)), 60, "a large write")
    wait_for(lambda: space(node)["History"] < 16 * MIB * sized(1, 4), 60, "the history to go")


def quiet_p99(quiet, flooded):
    """Of a user's small puts, while another rewrites a value of 200 KB."""
    times = []
    over = threading.Event()

    def rewrite():
        while not over.is_set():
            flooded.put(b"hot", bytes(200_000))
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        flood = pool.submit(rewrite)
        try:
            for _ in range(1000):
                began = time.monotonic()
                quiet.put(b"quiet", b"x")
                times.append(time.monotonic() - began)
                time.sleep(0.005)
        finally:
            over.set()
        flood.result()
    return sorted(times)[989]


@pytest.mark.only_if(SOAK)
def test_quiet_user_beside_a_flood(place):
    own, other = (place.node(name, extra=etcd_options("--memory-budget", "32MiB")).start() for name in ("own", "other"))
    for node in (own, other):
        put_values(Grpc.of(node), 50)
    quiet = Grpc.of(own, *add_user(own, "quiet"))
    beside, apart = (quiet_p99(quiet, Grpc.of(node)) for node in (own, other))
    print(f"p99 of {beside:.4f} s beside the flood, and {apart:.4f} s with the flood at another daemon")
    figure("a quiet user's p99 beside a flood, against the same at another daemon", beside / apart, at_most=2, unit="x")
    expect(own.client().call("GET", "etcd")["CompactedRevision"] > 0, "the flood has caused no compaction")


def succeeds(call, *args):
    with contextlib.suppress(Refusal):
        return call(*args)
    return None


def test_large_revision(small):
    client = Grpc.of(small)
    put_values(client, 280)
    pieces, whole = (client.watch(**prefix(b"big/"), prev_kv=True, fragment=fragment) for fragment in (True, False))
    pieces.create(key=b"big/0001")
    revision = client.call("DeleteRange", **prefix(b"big/")).header.revision
    client.put(b"big/after")
    responses = []
    while sum(len(one.events) for one in responses) < 282:
        responses.append(pieces.receive())
        expect(not responses[-1].canceled, responses[-1])
    own = [one for one in responses if one.watch_id == 0]
    deleted = [event for one in own for event in one.events][:280]
    equal([(event.kv.key, len(event.prev_kv.value)) for event in deleted], [(b"big/%04d" % n, 500_000) for n in range(280)])
    for one, following in zip(responses, responses[1:], strict=False):
        expect(not one.fragment or following.watch_id == one.watch_id, "another response came between two fragments")
    cancelled = whole.receive()
    equal((cancelled.canceled, cancelled.compact_revision), (True, revision + 1))


def test_lone_responses(small):
    """Above the usual 16 MiB, one at a time."""
    client = Grpc.of(small)
    put_values(client, 60)
    read_all = [{"request_range": prefix(b"big/")}]
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        for response in pool.map(lambda _: client.call("Txn", success=read_all), range(3)):
            equal(len(response.responses[0].response_range.kvs), 60)
    watches = [client.watch(**prefix(b"big/"), prev_kv=True) for _ in range(3)]
    equal(len(client.call("DeleteRange", **prefix(b"big/"), prev_kv=True).prev_kvs), 60)
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        equal([len(events) for events in pool.map(lambda watch: watch.events(60), watches)], [60] * 3)
