"""Debian's etcdctl against three members with TLS and a login, through a failover."""
import json
import signal

import pytest

from cluster_tools import expect
from etcd_tools import Etcdctl, Grpc, by_role, etcd_cluster, etcd_port, patiently, prefix
from harness import wait_for
from input_tools import contains, equal
from pair_tools import metric


@pytest.fixture(scope="module")
def cluster(module_place):
    return etcd_cluster(module_place)


def test_keys_and_leases(place, cluster):
    active, writer, reader = (Etcdctl(place, node) for node in by_role(cluster))
    revision = json.loads(writer.ok("put", "/app/a", "one", "-w", "json"))["header"]["revision"]
    active.ok("put", "/app/a", "two")
    equal(reader.ok("get", "/app/a", "--rev", revision).split(), ["/app/a", "one"])
    contains(writer.ok("txn", typed='value("/app/a") = "two"\n\nput /app/b three\n\nput /app/b wrong\n\n'), "SUCCESS")
    equal(reader.ok("get", "/app/", "--prefix", "--order", "DESCEND", "--print-value-only").split(), ["three", "two"])
    lease = writer.ok("lease", "grant", 600).split()[1]
    writer.ok("put", "/app/leased", "x", "--lease", lease)
    contains(reader.ok("lease", "keep-alive", "--once", lease), "TTL(600)")
    contains(reader.ok("lease", "timetolive", "--keys", lease), "/app/leased")
    contains(reader.ok("lease", "list"), lease)
    with reader.running("watch", "/app/", "--prefix", "--rev", str(revision + 3)) as watch:
        writer.ok("lease", "revoke", lease)
        wait_for(lambda: watch.lines() == ["PUT", "/app/leased", "x", "DELETE", "/app/leased", ""], 10, "both events")
    writer.ok("compaction", revision + 1)
    contains(reader.run("get", "/app/a", "--rev", revision).stderr, "required revision has been compacted")
    equal(writer.ok("del", "/app/", "--prefix").strip(), "2")


def test_members(place, cluster):
    nodes = by_role(cluster)
    every = Etcdctl(place, *nodes)
    urls = {f"https://{node.address}:{etcd_port(node)}" for node in nodes}
    wait_for(lambda: {one["clientURLs"][0] for one in json.loads(every.ok("member", "list", "-w", "json"))["members"]} == urls,
             10, "each member's own port")
    rows = [row["Status"] for row in json.loads(every.ok("endpoint", "status", "-w", "json"))]
    equal({row["leader"] for row in rows}, {rows[0]["header"]["member_id"]})
    equal(len({row["header"]["cluster_id"] for row in rows}), 1)
    every.ok("endpoint", "health", "--cluster")
    for words in (("user", "list"), ("member", "remove", "1"), ("snapshot", "save", place.path / "snapshot"), ("auth", "enable")):
        done = Etcdctl(place, nodes[0]).run(*words)
        expect(done.returncode != 0 and "Unimplemented" in done.stderr, f"{words}: {done}")


def test_lock_and_elect_survive_a_failover(place, cluster):
    active, first, second = by_role(cluster)
    one, other, client = Etcdctl(place, first), Etcdctl(place, second), Grpc.of(first)

    def candidates(name):
        return patiently(client.call, "Range", **prefix(name)).count

    with one.running("lock", "--ttl", "10", "job") as holder, one.running("elect", "boss", "first") as leader:
        wait_for(lambda: holder.lines() and "first" in leader.lines(), 10, "the lock and the leader")
        with other.running("lock", "job") as waiter, other.running("elect", "boss", "second") as rival, \
                other.running("elect", "--listen", "boss") as observer:
            wait_for(lambda: (candidates(b"job/"), candidates(b"boss/")) == (2, 2) and "first" in observer.lines(), 10, "the rivals")
            # A key can be visible before its writer has the response. A failover then leaves the outcome unknown, and etcdctl exits.
            wait_for(lambda: metric(second, "holdfast_etcd_watches") == 3, 10, "the rivals and the observer to watch")
            active.kill()
            cluster.active()
            # It was granted later and for longer, so only renewals can have kept the lock's lease when it has expired.
            patiently(client.put, b"timer", lease=patiently(client.call, "LeaseGrant", TTL=11).ID)
            wait_for(lambda: patiently(client.get, b"timer") is None, 20, "a lease that nobody renews to expire")
            equal((waiter.lines(), rival.lines(), holder.poll(), leader.poll()), ([], [], None, None))
            holder.send_signal(signal.SIGINT)
            leader.send_signal(signal.SIGINT)
            wait_for(lambda: waiter.lines() and "second" in rival.lines() and "second" in observer.lines(), 10, "the successors")
    contains(other.ok("lock", "other", "echo", "inside"), "inside")
