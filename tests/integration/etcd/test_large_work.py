"""Large pages, long keys and large deletions, also through failovers and restores. Pipelined writes."""
import pytest

from cluster_tools import expect
from etcd_tools import MESSAGES, Gateway, Grpc, by_role, encoded, etcd_cluster, etcd_options, etcd_port, fill, patiently, prefix
from harness import wait_for
from input_tools import equal
from pair_tools import options, start_pair
from recovery_tools import Operator

pytestmark = pytest.mark.heavy

MANY = 60_000


def streamed(client, **fields):
    """Merges the chunks, and checks what Kubernetes expects of them."""
    chunks = [one.range_response for one in client.begin("RangeStream", **fields)]
    expect(all(one.kvs and not (one.count or one.more or one.HasField("header")) for one in chunks[:-1]), "an early chunk is wrong")
    expect((chunks[-1].kvs or len(chunks) == 1) and max(one.ByteSize() for one in chunks) < 2 << 20, "a chunk is empty or too large")
    whole = MESSAGES["RangeResponse"]()
    for one in chunks:
        whole.MergeFrom(one)
    return whole


def test_large_page(place):
    node = place.node(extra=etcd_options()).start()
    client = Grpc.of(node)
    values = [bytes([number]) * 1_000_000 for number in range(140)]
    for number, value in enumerate(values):
        client.put(b"/page/%03d" % number, value)
    page = client.call("Range", limit=500, **prefix(b"/page/"))
    expect([one.value for one in page.kvs] == values and streamed(client, **prefix(b"/page/")) == page, "the page differs")
    gateway = Gateway(node.address, etcd_port(node), token=client.token)
    text = gateway.request("kv/range", {"key": encoded(b"/page/"), "range_end": encoded(b"/page0"), "limit": 5})[1]
    expect([one["value"] for one in text["kvs"]] == list(map(encoded, values[:5])) and text["count"] == "140", "the JSON differs")


def test_long_keys_in_a_pair(place, holdfast):
    first = place.node("first", extra=options(extra=etcd_options()))
    first, second = start_pair(first, place.node("second", extra=options(first, etcd_options())))
    client, names = Grpc.of(second), [b"k" * size for size in (1100, 10_000, 32_768)]
    watch, lease = client.watch(key=names[-1]), patiently(client.call, "LeaseGrant", TTL=600).ID
    for name in names:
        client.put(name, lease=lease)
    equal(watch.events(1)[0].kv.key, names[-1])
    equal(streamed(client, limit=2, **prefix(b"k")), client.call("Range", limit=2, **prefix(b"k")))
    operator, restored = Operator(place, holdfast), place.node("restored", extra=etcd_options())
    operator.backup(first)
    operator.ok(None, "restore", operator.folder, "--base-root", restored.root)
    equal(list(Grpc.of(restored.start()).call("LeaseTimeToLive", ID=lease, keys=True).keys), names)


def count_of(client, **fields):
    return patiently(client.call, "Range", count_only=True, **prefix(b"/many/"), **fields).count


def stop_within_a_deletion(node):
    """Suspends the etcd actor when some of the keys have their tombstones."""
    client, api = Grpc.of(node), node.client()
    for _ in range(5):  # a busy host may let the deletion end first
        fill(client, b"/many/", MANY)
        deletion = client.begin("DeleteRange", **prefix(b"/many/"))
        wait_for(lambda: api.call("GET", "etcd")["Keys"] < MANY, 10, "the first tombstones", step=0.001)
        api.call("POST", "system/actors/etcd/suspend")
        api.call("PUT", "kv/behind-the-batches", {})
        if api.call("GET", "etcd")["Keys"] > 0:
            return expect(not deletion.done(), "the response has preceded the deletion")
        api.call("POST", "system/actors/etcd/resume")
        deletion.result()
    raise AssertionError("no deletion was interrupted")


def test_interrupted_deletion(place, holdfast):
    active, follower, _ = by_role(etcd_cluster(place))
    stop_within_a_deletion(active)
    client = Grpc.of(follower)
    equal((count_of(client), count_of(client, serializable=True)), (MANY, MANY))
    watch = client.watch(**prefix(b"/many/"))
    operator, restored = Operator(place, holdfast), place.node("restored", extra=etcd_options())
    operator.backup(active)
    active.kill()
    equal(wait_for(lambda: {count_of(client)} - {MANY}, 30, "the next active member to finish"), {0})
    events = watch.receive().events
    equal((len(events), {one.kv.mod_revision for one in events}), (MANY, {watch.created.header.revision + 1}))
    operator.ok(None, "restore", operator.folder, "--base-root", restored.root)
    equal(count_of(Grpc.of(restored.start())), 0)


def test_pipelined_writes(place):
    """A put is proposed while earlier ones wait for their commit, and a failed compare waits for what it has seen."""
    active, *followers = by_role(etcd_cluster(place))
    client = Grpc.of(active)
    first = client.put(b"key")
    for node in followers:
        node.client().call("POST", "system/actors/log_writer/suspend")
    calls = []
    for number in range(3):
        value = b"pipelined value %d" % number
        calls.append(client.begin("Put", key=b"key", value=value))
        wait_for(lambda v=value: any(v in one.read_bytes() for one in (active.root / "wal").iterdir() if one.is_file()), 3, "its entry")
    calls.append(client.begin("Txn", compare=[{"key": b"key", "version": 1}], success=[{"request_put": {"key": b"key"}}]))
    for _ in range(20):
        equal(client.get(b"key", serializable=True), b"")
    expect(not any(call.done() for call in calls), "a response has preceded its commit")
    for node in followers:
        node.client().call("POST", "system/actors/log_writer/resume")
    equal([call.result().header.revision - first for call in calls], [1, 2, 3, 3])
