"""The etcd keyspace on every member, through faults, and as ordinary data in backups, pairs and recoveries."""
import itertools
import os
import signal
import time

import pytest

import etcd_tools
from cluster_harness import STEADY, Cluster
from cluster_tools import expect
from etcd_tools import (COMPACTED, UNAVAILABLE, Gateway, Grpc, Stream, by_role, encoded, etcd_cluster, etcd_options, etcd_port, patiently,
                        prefix, refusal)
from harness import wait_for
from host_tools import fill, mounted
from input_tools import RAW, contains, equal, status_of
from pair_tools import by_commands, metric, options, start_pair, switch, wait_whole
from recovery_tools import Operator, wait_active
from timing import figure


def revisions(events):
    return [one.kv.mod_revision for one in events]


def expect_new_timeline(client, before):
    """A client that last saw the header `before` can only read everything again."""
    header = patiently(client.header)
    expect(10 ** 14 > header.revision > before.revision and header.cluster_id != before.cluster_id, f"{header} after {before}")
    response = client.watch(key=b"key", start_revision=before.revision + 1).receive()
    equal((response.canceled, response.compact_revision), (True, header.revision))
    equal(refusal(client.get, b"key", revision=before.revision).text, COMPACTED)
    equal(client.put(b"after"), header.revision + 1)
    return client.header()


@pytest.mark.heavy
def test_every_member(place):
    cluster = etcd_cluster(place)
    observer = cluster.add_node()
    observer.extra += etcd_options()
    cluster.enroll(observer.start(), Observer=True)
    clients = [Grpc.of(node) for node in by_role(cluster)]
    watches = [client.watch(key=b"key") for client in clients]
    written = []
    for number, (writer, reader) in enumerate(itertools.product(clients, repeat=2)):
        value = str(number).encode()
        written.append(writer.put(b"key", value))
        equal((writer.get(b"key", serializable=True), reader.get(b"key")), (value, value))
        equal(writer.watch(key=b"other").created.header.revision, written[-1])
    equal(written, list(range(2, 2 + len(written))))
    for watch in watches:
        equal(revisions(watch.events(len(written))), written)
    last = clients[1].put(b"unwatched")
    equal(watches[1].send(progress_request={}).receive().header.revision, last)
    equal([one.isLearner for one in clients[0].call("MemberList").members].count(True), 1)
    equal((metric(observer, "holdfast_etcd_keys"), observer.client().call("GET", "etcd")["Revision"]), (2, last))


@pytest.mark.heavy
def test_watch_spans_a_snapshot(place):
    cluster = etcd_cluster(place, "--log-limit", "64KiB")
    active, _, lagging = by_role(cluster)
    writer, reader = Grpc.of(active), Grpc.of(lagging)
    watch = reader.watch(**prefix(b"/s/"))
    api = active.client()

    def cut_log():
        before = active.log_text().count("snapshot_written")
        wait_for(lambda: status_of(api, "PUT", "kv/filler", bytes(200_000), RAW) and active.log_text().count("snapshot_written") > before,
                 30, "a snapshot", step=0.005)
    lagging.process.send_signal(signal.SIGSTOP)
    for _ in range(60):  # more than its socket holds
        api.request("PUT", "/api/v3/kv/filler", bytes(200_000), RAW)
    written = [writer.put(b"/s/%d" % number) for number in range(100)]
    cut_log()
    cut_log()
    lagging.process.send_signal(signal.SIGCONT)
    wait_for(lambda: "snapshot_receiving" in lagging.log_text(), 30, "the member to need a snapshot")
    equal(revisions(watch.events(len(written))), written)


@pytest.mark.heavy
def test_loss_of_quorum(place):
    cluster = etcd_cluster(place)
    *lost, survivor = by_role(cluster)
    client = Grpc.of(survivor)
    gateway = Gateway(survivor.address, etcd_port(survivor), token=client.token)
    client.put(b"key", b"stored", lease=client.call("LeaseGrant", TTL=8).ID)
    strict, patient = client.watch([("hasleader", "true")], key=b"key"), client.watch(key=b"key")
    for node in lost:
        node.kill()
    equal(refusal(strict.receive).args, (UNAVAILABLE, "etcdserver: no leader"))
    equal((refusal(client.put, b"key", b"refused").text, refusal(client.get, b"key").text), ("etcdserver: no leader",) * 2)
    equal(client.get(b"key", serializable=True), b"stored")
    status, health = gateway.request("/health", "", "GET")
    equal((status, health["health"], client.call("Status").leader), (503, "false", 0))
    for path in ("/health?serializable=true&exclude=NOSPACE", "/livez", "/readyz?exclude=linearizable_read", "/readyz/serializable_read"):
        equal((path, gateway.probe(path)[0]), (path, 200))
    status, report = gateway.probe("/readyz")
    equal((status, client.call("Check").status), (503, 1))
    contains(report, "[-]linearizable_read failed")
    lost[0].start(wait=False)
    equal(patiently(client.get, b"key"), b"stored")  # the outage was longer than the lease, which nobody could renew
    equal([one.type for one in patient.events(1)], [1])


@pytest.mark.heavy
def test_actor_faults_and_stop(place):
    node = place.node(extra=etcd_options()).start()
    client, api = Grpc.of(node), node.client()
    first = client.put(b"key")
    api.call("POST", "system/actors/etcd/suspend")
    contains(refusal(client.get, b"key").text, "not running")
    api.call("POST", "system/actors/etcd/resume")
    patiently(client.get, b"key")
    watch, renewals = client.watch(key=b"key"), Stream(client, "LeaseKeepAlive")
    renewals.send(ID=1).receive()
    api.call("POST", "system/actors/etcd/kill")
    equal((refusal(watch.receive).code, refusal(renewals.receive).code), (UNAVAILABLE, UNAVAILABLE))
    equal(patiently(client.put, b"key"), first + 1)
    watch = client.watch(key=b"key")
    lines = Gateway(node.address, etcd_port(node), token=client.token).open("watch", {"create_request": {"key": encoded(b"key")}})
    contains(lines.readline(), b'"created":true')
    began = time.monotonic()
    equal(node.terminate(), 0)
    figure("a stop with open watches", time.monotonic() - began, at_most=2)
    equal(refusal(watch.receive).text, "etcdserver: server stopped")
    contains(lines.read(), b"server stopped")
    equal(Grpc.of(node.start()).header().revision, first + 1)


@pytest.mark.heavy
def test_members_differ(place, holdfast):
    cluster = Cluster(place, count=2, extra=STEADY)
    active, other = cluster.nodes
    other.extra += etcd_options()
    cluster.form()
    expect("etcd" not in [row["Name"] for row in active.client().call("GET", "system/actors")], "the actor runs without its port")
    equal(active.client().call("GET", "etcd")["Enabled"], False)
    client = Grpc.of(other, None)
    client.token = other.client().call("GET", "users/rocketskates/token")["Token"]
    for call in (client.put, client.get):
        contains(refusal(call, b"key").text, "--etcd-port on every member")
    wait_for(lambda: "server-1 does not serve etcd" in Operator(place, holdfast).run(active, "status")[1], 15, "the finding", step=0.5)


def test_quota_and_history(place):
    node = place.node(extra=etcd_options("--etcd-quota", "1MiB", "--etcd-history", "5s")).start()
    client = Grpc.of(node)
    watch = client.watch(key=b"hot")
    for _ in range(100):  # five times the quota
        revision = client.put(b"hot", bytes(50_000))
        equal(revisions(watch.events(1)), [revision])
    wait_for(lambda: metric(node, "holdfast_etcd_bytes") < 1 << 20, 10, "the history to fit the quota")
    for number in range(19):
        client.put(b"cold/%d" % number, bytes(50_000))
    equal(refusal(client.put, b"more", bytes(50_000)).args, (8, "etcdserver: mvcc: database space exceeded"))
    client.put(b"hot", bytes(50_000))
    wait_for(lambda: "etcd_quota_full" in node.log_text(), 10, "the report")
    client.call("DeleteRange", **prefix(b"cold/"))
    revision = client.put(b"more", bytes(50_000))
    wait_for(lambda: (state := node.client().call("GET", "etcd"))["CompactedRevision"] == revision and
             state["Bytes"] == state["LiveBytes"], 15, "old revisions to be compacted")


@pytest.mark.root
@pytest.mark.usefixtures("own_mounts")
def test_full_disk(place):
    with mounted(place.path / "disk", "size=400m") as disk:
        node = place.node("disk/node", extra=etcd_options())
        node.log_path = place.path / "node.log"
        client = Grpc.of(node.start())
        lease = client.call("LeaseGrant", TTL=600).ID
        client.put(b"key")
        etcd_tools.fill(client, b"/many/" + b"n" * 50, 6000)
        filler = fill(disk)
        os.truncate(filler, filler.stat().st_size - (8 << 20))
        wait_for(lambda: Gateway(node.address, etcd_port(node)).probe("/readyz")[0] == 503, 30, "the disk to count as full")
        gateway = Gateway(node.address, etcd_port(node))
        equal([gateway.probe(path)[0] for path in ("/health", "/health?exclude=NOSPACE", "/livez")], [503, 200, 200])
        equal(client.call("DeleteRange", **prefix(b"/many/")).deleted, 6000)
        for method, fields in (("Put", {"key": b"other"}), ("LeaseGrant", {"TTL": 5})):
            contains(refusal(client.call, method, **fields).text, "holdfast: no space left on a disk")
        equal(Stream(client, "LeaseKeepAlive").send(ID=lease).receive().TTL, 600)
        equal(client.call("DeleteRange", key=b"key").deleted, 1)
        filler.unlink()
        patiently(client.put, b"other")
        return node.kill()


def test_restore(place, holdfast):
    operator, node = Operator(place, holdfast), place.node(extra=etcd_options()).start()
    client, value = Grpc.of(node), bytes(range(256))
    lease = client.call("LeaseGrant", TTL=600).ID
    client.put(b"key\xff", value, lease=lease)
    operator.backup(node)
    client.put(b"lost")
    before = client.header()
    for number in range(2):  # the second restore must not repeat the revisions of the first
        restored = place.node(f"restored{number}", extra=etcd_options())
        operator.ok(None, "restore", operator.folder, "--base-root", restored.root)
        client = Grpc.of(restored.start())
        before = expect_new_timeline(client, before)
        equal((client.get(b"key\xff"), client.get(b"lost")), (value, None))
        equal(list(client.call("LeaseTimeToLive", ID=lease, keys=True).keys), [b"key\xff"])


def test_founding_joining_and_recovery(place, holdfast):
    cluster = Cluster(place, count=2, extra=STEADY)
    for node in cluster.nodes:
        node.extra += etcd_options()
    first, second = cluster.start().nodes
    Grpc.of(first).put(b"key", b"first")
    before = Grpc.of(first).header()
    cluster.found(first)
    after = patiently(Grpc.of(first).header)
    equal((after.revision, after.cluster_id), (before.revision, before.cluster_id))
    Grpc.of(second).put(b"own")
    operator = Operator(place, holdfast)
    token = operator.ok(first, "ha", "join-token").split()[-1]
    operator.fails(second, "ha", "join", token, saying="etcd keys")
    Grpc.of(second).call("DeleteRange", key=b"own")
    operator.ok(second, "ha", "join", token)
    client = Grpc.of(second)
    equal(patiently(client.get, b"key"), b"first")
    before = client.header()
    cluster.wait_at_rest()
    for node in cluster.nodes:
        node.kill()
    operator.ok(None, "ha", "recover", "--base-root", second.root, typed="testers\n")
    client = Grpc.of(wait_active(second.start()))
    expect_new_timeline(client, before)
    equal(client.get(b"key"), b"first")


def test_pair(place):
    first = place.node("first", extra=options(extra=etcd_options()))
    first, second = start_pair(first, place.node("second", extra=options(first, etcd_options())))
    one, other = Grpc.of(first), Grpc.of(second)
    watches = [client.watch(key=b"key") for client in (one, other)]
    written = [one.put(b"key", b"1"), patiently(other.put, b"key", b"2")]
    equal((one.get(b"key"), other.get(b"key")), (b"2", b"2"))
    by_commands(first, second)
    wait_whole(second, first)
    written += [patiently(client.put, b"key", b"3") for client in (one, other)]
    equal(written, [2, 3, 4, 5])
    for watch in watches:
        equal(revisions(watch.events(4)), written)
    before = other.header()
    wait_whole(second, first)
    second.kill()  # the standby cannot know whether it has missed writes
    wait_for(lambda: switch(first, "active")[0] == 200, 30, "a promotion, which needs no force", step=0.5)
    after = expect_new_timeline(one, before)
    second.start(wait=False)
    wait_whole(first, second)
    wait_for(lambda: patiently(other.get, b"after", serializable=True) is not None, 10, "the old active node to follow")
    first.kill()
    wait_for(lambda: switch(second, "active", force=True)[0] == 200, 30, "a forced promotion", step=0.5)
    expect_new_timeline(other, after)
