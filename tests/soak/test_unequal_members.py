"""Members with enforced memory limits and unequal disks fill, lose each member in turn, and empty again, under reads. Needs root."""
import contextlib
import itertools
import os
import threading
import time

import pytest

from cluster_harness import TRANSPORT, Cluster
from cluster_tools import expect, quietly
from etcd_tools import COMPACTED, UNAVAILABLE, Grpc, Refusal, etcd_options, etcd_port, patiently, prefix
from harness import skip, wait_for
from input_tools import equal
from space_tools import MIB, SlowReader, health, memory_limit, peak_memory, put_values, real_disk
from timing import figure

pytestmark = [pytest.mark.root, pytest.mark.usefixtures("own_mounts")]

MEMORY = 512 * MIB
WATCHES, READERS, SMALL_KEYS = 100, 10, 3000


class Load:
    """Clients that move to the other large member when theirs is lost."""

    def __init__(self, nodes):
        self.nodes, self.over, self.failures = nodes, threading.Event(), []
        self.counts = dict.fromkeys(("lists", "relists", "events", "locks", "slow reads"), 0)
        self.threads = [threading.Thread(target=self.run, args=(work,)) for work in (self.list, self.watch, self.lock, self.read_slowly)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.over.set()
        for thread in self.threads:
            thread.join()

    def run(self, work):
        for node in itertools.cycle(self.nodes):
            if self.over.wait(0.1):
                return
            try:
                if node.process.poll() is None and health(node)["Active"]:
                    work(node, Grpc.of(node))
            except (Refusal, *TRANSPORT) as error:
                if getattr(error, "code", UNAVAILABLE) != UNAVAILABLE:
                    self.failures.append(f"{work.__name__}: {error}")
            except AssertionError as error:
                print(f"{work.__name__} starts again: {error}")

    def list(self, _, client):
        while not self.over.wait(0.2):
            keys, revision, more = [], 0, True
            try:
                while more:
                    page = client.call("Range", key=keys[-1] + b"\0" if keys else b"k/", range_end=b"k0", limit=500, revision=revision)
                    keys, revision, more = keys + [one.key for one in page.kvs], revision or page.header.revision, page.more
            except Refusal as error:
                if error.text != COMPACTED:
                    raise
                self.counts["relists"] += 1
                continue
            if len(keys) != SMALL_KEYS:
                self.failures.append(f"a list had {len(keys)} keys")
            self.counts["lists"] += 1

    def watch(self, _, client):
        stream = client.watch(**prefix(b"lock/"))
        for _ in range(WATCHES - 1):
            stream.send(create_request=prefix(b"lock/"))

        def close_at_the_end():
            self.over.wait()
            stream.close()
        threading.Thread(target=close_at_the_end, daemon=True).start()
        with contextlib.suppress(Refusal):
            while not (response := stream.receive()).canceled:
                self.counts["events"] += len(response.events)

    def lock(self, _, client):
        while not self.over.wait(0.1):
            lease = client.call("LeaseGrant", TTL=10).ID
            try:
                client.call("Unlock", key=client.call("Lock", name=b"lock", lease=lease).key)
                client.call("LeaseRevoke", ID=lease)
                self.counts["locks"] += 1
            except Refusal as error:  # an outage may outlast the lease
                if "lease not found" not in error.text and "session is expired" not in error.text:
                    raise

    def read_slowly(self, node, client):
        readers = []
        while not self.over.wait(0.2):
            readers = [one for one in readers if not one.ended]
            if len(readers) < READERS:
                readers.append(SlowReader.of_range(node, etcd_port(node), client.token, b"big/", b"big0"))
                self.counts["slow reads"] += 1
            for reader in readers:
                reader.read(40_000)


def tolerance(cluster):
    return quietly(lambda: health(cluster.active())["FailureTolerance"])


def is_whole(node, count):
    keys = Grpc.of(node).call("Range", **prefix(b"big/"), serializable=True, count_only=True).count
    return keys == count and health(node)["Faults"] == []


@pytest.mark.parametrize("kind", ["ext4", "btrfs"])
def test_fill_and_empty(place, stack, kind):
    cluster = Cluster(place, extra=["--election-timeout", "2s"])
    for node, size in zip(cluster.nodes, (400, 400, 100), strict=True):
        node.extra += etcd_options()
        stack.enter_context(real_disk(node.root, kind, size))
        try:
            stack.enter_context(memory_limit(node, MEMORY))
        except OSError as error:
            skip(f"no cgroup can be made: {error}")
    *large, small = cluster.form().nodes
    client = Grpc.of(large[0])
    for start in range(0, SMALL_KEYS, 100):
        client.call("Txn", success=[{"request_put": {"key": b"k/%05d" % n, "value": bytes(100)}} for n in range(start, start + 100)])
    first = client.put(b"old", b"1")
    client.put(b"old", b"2")
    with Load(large) as load:
        put_values(client, 80)
        put_values(client, 10)
        wait_for(lambda: tolerance(cluster) == 0, 30, "the small member to stop counting")
        equal(client.get(b"old", revision=first), b"1")  # the small member has shortened no history
        with pytest.raises(Refusal, match="database space exceeded"):
            put_values(client, 200)
        for lost in cluster.nodes:
            wait_for(lambda: succeeds(large[0]), 60, "writes before the next loss")
            client = Grpc.of(large[0])
            for number in range(30):
                patiently(client.put, b"big/%04d" % number, os.urandom(500_000))
            figure(f"peak memory of {lost.root.name} on {kind}", peak_memory(lost) // MIB, at_most=MEMORY // MIB, unit="MiB")
            lost.kill()
            if lost is small:
                patiently(client.put, b"old", b"3")
            time.sleep(5)  # the outage
            lost.start(wait=False)
        client = Grpc.of(large[0])
        patiently(client.call, "DeleteRange", **prefix(b"big/"))
        began = time.monotonic()
        wait_for(lambda: tolerance(cluster) == 1 and is_whole(small, 0), 60, "the small member to return")
        figure(f"return of the small member on {kind}", time.monotonic() - began)
    print(load.counts)
    equal(load.failures, [])
    expect(all(count > 0 for name, count in load.counts.items() if name != "relists"), load.counts)
    for node in cluster.nodes:
        equal(node.process.poll(), None)
        equal(node.log_text().count("event=started"), 2)


def succeeds(node):
    with contextlib.suppress(Refusal, *TRANSPORT):
        return Grpc.of(node).put(b"old", b"2")
    return None
