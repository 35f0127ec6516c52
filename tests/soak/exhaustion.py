#!/usr/bin/env python3
"""Three members with 512 MiB of memory and a 1 GiB disk each take mixed writes, fill up, restart and are emptied, while
1,000 watches, 100 leases and a lock are held. Needs root, loop devices and cgroups.

    exhaustion.py DAEMON HOLDFAST [GIB_TO_WRITE]
"""
import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import subprocess
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
from cluster_harness import STEADY, Cluster
from cluster_tools import expect
from etcd_tools import UNAVAILABLE, Etcdctl, Grpc, Refusal, Stream, etcd_options, patiently, prefix, served_certificate
from harness import Workplace, wait_for
from host_tools import isolate_mounts, wait_finding
from input_tools import RAW, contains, equal
from recovery_tools import Operator
from space_tools import MIB, create_until_refused, memory_limit, peak_memory, put_key, space

STREAMS, WATCHES_PER_STREAM, LEASES = 10, 100, 100
DEADLINE_EXCEEDED = 4


@contextlib.contextmanager
def own_disk(node):
    """ext4, because the files of a tmpfs would count as the member's memory."""
    image = f"{node.root}.img"
    node.root.mkdir(parents=True)
    for command in (["fallocate", "-l", "1GiB", image], ["mkfs.ext4", "-q", "-m0", "-E", "nodiscard,lazy_itable_init=0", image],
                    ["fallocate", "-l", "1GiB", image], ["mount", "-o", "loop", image, node.root]):
        subprocess.run(command, check=True)
    os.unlink(image)
    try:
        yield
    finally:
        subprocess.run(["umount", "--lazy", node.root], check=True)


class Holders:
    """Watches and leases. Like etcd's client, they reconnect after Unavailable and end at any other error."""

    def __init__(self, clients):
        self.errors, self.rounds = [], 0
        self.groups = [[b"w/%d/%d" % (stream, n) for n in range(WATCHES_PER_STREAM)] for stream in range(STREAMS)]
        self.version = {key: 0 for group in self.groups for key in group}
        self.leases = [clients[0].call("LeaseGrant", TTL=20).ID for _ in range(LEASES)]
        for lease in self.leases:
            clients[0].put(b"leased/%d" % lease, lease=lease)
        self.seen = dict.fromkeys(self.version, clients[0].header().revision)
        tasks = [(self.watch, group) for group in self.groups] + [(self.renew,), (self.change,)]
        for client, task in zip(itertools.cycle(clients), tasks):
            threading.Thread(target=self.repeat, args=(client, *task), daemon=True).start()

    def repeat(self, client, task, *args):
        while not self.errors:
            try:
                task(client, *args)
            except Exception as error:
                if getattr(error, "code", None) not in (UNAVAILABLE, DEADLINE_EXCEEDED):
                    self.errors.append(f"{task.__name__}: {error!r}")
                time.sleep(0.2)
                client.await_connection()

    def watch(self, client, keys):
        with contextlib.closing(Stream(client, "Watch", timeout=None)) as stream:
            for key in keys:
                stream.send(create_request={"key": key, "start_revision": self.seen[key] + 1})
            while True:
                for event in stream.events(1):
                    equal(event.kv.version, self.version[event.kv.key] + 1)
                    self.version[event.kv.key], self.seen[event.kv.key] = event.kv.version, event.kv.mod_revision

    def renew(self, client):
        with contextlib.closing(Stream(client, "LeaseKeepAlive")) as stream:
            for lease in self.leases:
                stream.send(ID=lease)
            equal({stream.receive().TTL for _ in self.leases}, {20})
        time.sleep(5)

    def change(self, client):
        for group in self.groups:
            client.call("Txn", success=[{"request_put": {"key": key}} for key in group])
            time.sleep(0.3)
        self.rounds += 1

    def check(self):
        wanted = self.rounds + 2
        wait_for(lambda: self.errors or min(self.version.values()) >= wanted, 120, "an event on every watch")
        equal(self.errors, [])


def churn(node, etcd, name, volume, holders):
    """Rewrites etcd keys, native keys and an object. Returns a function that checks the last values on a member."""
    client, values = node.client(), {}
    client.request("POST", "/api/v3/profiles", {"Name": name})
    for turn in range(volume // (8 * MIB) + 1):
        noise = os.urandom(MIB + 8)
        for slot in range(8):
            key, value = f"{name}/{slot}", noise[slot:slot + MIB]
            if slot < 2:
                equal(put_key(client, key, value), 200)
            else:
                patiently(etcd.put, key.encode(), value)
            values[key] = value
        text = noise[:50_000].hex()
        client.call("PUT", f"profiles/{name}", {"Name": name, "Description": text})
        expect(not holders.errors, f"turn {turn}: {holders.errors}")

    def verify(member, reader):
        equal(member.client().call("GET", f"profiles/{name}")["Description"], text)
        for slot, (key, value) in enumerate(values.items()):
            found = member.client().request("GET", f"/api/v3/kv/{key}")[2] if slot < 2 else patiently(reader.get, key.encode())
            expect(found == value, f"{key} differs")
    return verify


def fill_up(node, etcd):
    for number in range(150):
        patiently(etcd.put, b"cold/%d" % number, bytes(250_000))
    profiles = create_until_refused(node.client(), MIB)
    try:
        for number in range(150, 200):
            etcd.put(b"cold/%d" % number, bytes(250_000))
    except Refusal as error:
        contains(error.text, "database space exceeded")
    expect(number < 199, "etcd keys still fit")
    files = 0
    while (status := node.client().request("POST", f"/api/v3/files/f{files}", os.urandom(4 * MIB), RAW)[0]) == 201:
        files += 1
    equal(status, 507)
    return profiles, number, files


def exercise(place, cluster, operator, volume, lock):
    nodes, began = cluster.nodes, time.monotonic()
    clients = [Grpc.of(node) for node in nodes]
    holders = Holders([Grpc.of(node) for node in nodes])

    def passed(step):
        holders.check()
        equal((cluster.alive(), lock.poll()), (nodes, None))
        equal(patiently(clients[0].call, "Range", count_only=True, **prefix(b"leased/")).count, LEASES)
        sizes = {name: size >> 20 for name, size in space(nodes[0]).items() if isinstance(size, int)}
        print(f"{time.monotonic() - began:.0f} s, {step}; MiB: {sizes}, peak {[peak_memory(one) >> 20 for one in nodes]}", flush=True)

    def write(size):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(lambda n: churn(nodes[n], clients[n], f"hot{n}", size // 3, holders), range(3)))

    passed("started")
    write(volume - volume // 20)
    passed("rewritten")
    profiles, cold, files = fill_up(nodes[0], clients[0])
    checks = write(volume // 20)
    passed("filled, and rewritten while full")
    for group in [*([node] for node in nodes), nodes]:
        for node in group:
            node.kill()
        for node in group:
            node.start(wait=False)
        wait_for(lambda: all(node.ready() for node in nodes), 120, "the restart")
        passed(f"{len(group)} restarted")
    for verify, (node, client) in itertools.product(checks, zip(nodes, clients, strict=True)):
        verify(node, client)
    advice = operator.run(nodes[0], "ha", "doctor")[1]
    contains(advice, "etcdctl del --prefix PREFIX")
    equal(int(Etcdctl(place, *nodes).ok("del", "--prefix", "cold/")), cold)
    contains(advice, "holdfast profiles destroy ID")
    for kind, name in [*(("profiles", name) for name in profiles), *(("files", f"f{n}") for n in range(files))]:
        operator.ok(nodes[0], kind, "destroy", name)
    wait_finding(operator, nodes[0], "space-low", present=False)
    equal(put_key(nodes[0].client(), "after", bytes(MIB)), 200)
    passed("emptied")


def main(daemon, holdfast, gib="20"):
    isolate_mounts()
    with Workplace(daemon) as place, contextlib.ExitStack() as stack:
        cluster, operator = Cluster(place, extra=STEADY), Operator(place, holdfast)
        for node in cluster.nodes:
            node.extra += etcd_options()
            stack.enter_context(own_disk(node))
            stack.enter_context(memory_limit(node, 512 * MIB))
        cluster.form().active().client().call("POST", "system/cert/names", {"Add": [node.address for node in cluster.nodes]})
        wait_for(lambda: len(set(map(served_certificate, cluster.nodes))) == 1, 10, "one certificate")
        lock = subprocess.Popen(operator.command(cluster.nodes[0], "lock", "--ttl", "90s", "soak", "--", "sleep", "infinity"))
        stack.callback(lock.terminate)
        exercise(place, cluster, operator, int(float(gib) * (1 << 30)), lock)


if __name__ == "__main__":
    main(*sys.argv[1:])
