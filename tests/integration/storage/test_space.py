"""Memory and disk space: reclaim, warn, then refuse growth. Needs root."""
import contextlib
import os

import pytest

from cluster_harness import STEADY, Cluster
from cluster_tools import expect
from etcd_tools import Grpc, Refusal, etcd_options, prefix, refusal
from harness import wait_for
from host_tools import fill, findings, mounted, wait_finding
from input_tools import RAW, equal, replace, status_of
from pair_tools import metric, options, start_pair
from recovery_tools import Operator
from space_tools import MIB, create_until_refused, peak_grows_less, put_key, space
from steady import freeze

pytestmark = [pytest.mark.root, pytest.mark.usefixtures("own_mounts")]


def budget(mib):
    return ["--memory-budget", f"{mib}MiB"]


def wal_size(node):
    with contextlib.suppress(FileNotFoundError):
        return sum(file.stat().st_size for file in node.wal.iterdir())
    return wal_size(node)


def rewrite(node, times, keys=1):
    client = node.client()
    for number in range(times):
        equal(put_key(client, f"k{number % keys}", os.urandom(MIB)), 200)


@pytest.mark.heavy
def test_log_on_small_disks(place):
    cluster = Cluster(place, extra=STEADY)
    with contextlib.ExitStack() as stack:
        for node, size in zip(cluster.nodes, (400, 400, 100), strict=True):
            stack.enter_context(mounted(node.root, f"size={size}m"))
        active = cluster.form().active()
        rewrite(active, 150, keys=8)
        for number in range(8):
            active.client().call("DELETE", f"kv/k{number}")
        wait_for(lambda: all(wal_size(node) < 13 * MIB for node in cluster.nodes), 20, "the deletions to free the disks")
        cluster.wait_equal_files(20, "equal logs")
        expect(all("event=log_space" not in node.log_text() for node in cluster.nodes), "a disk was full")


@pytest.mark.heavy
def test_log_that_fills_its_disk(place):
    node = place.node()
    with mounted(node.root, "size=1g"):
        rewrite(node.start(), 90, keys=4)
        freeze(node)  # a running node compacts as its disk fills, and the filler would take that space too
        expect(wal_size(node) > 90 * MIB, f"the log has only {wal_size(node)} bytes to give back")
        fill(node.root)
        node.kill()
        client = node.start().client()
        wait_for(lambda: put_key(client, "new", b"x") == 200, 20, "the log to give space back")
        equal(len(client.request("GET", "/api/v3/kv/k0")[2]), MIB)


@pytest.mark.heavy
def test_snapshot_without_room(place):
    node = place.node(extra=["--log-limit", "11MiB"])
    with mounted(node.root, "size=200m"):
        rewrite(node.start(), 12, keys=12)
        wait_for((node.wal / "base.1").exists, 10, "the snapshot")
        node.kill()
        (node.wal / "base.1").unlink()  # as if the node had stopped before it was complete
        filler = fill(node.root)
        os.truncate(filler, filler.stat().st_size - 8 * MIB)
        client = node.start().client()
        wait_for(lambda: "snapshot_failed" in node.log_text(), 10, "the snapshot to fail")
        for number in range(1, 12):
            client.call("DELETE", f"kv/k{number}")
        wait_for(lambda: not (node.wal / "log.0").exists(), 20, "a smaller snapshot to replace the log")
        node.kill()
        equal([one["Key"] for one in node.start().client().call("GET", "kv")["Keys"]], ["k0"])


@pytest.mark.heavy
def test_files_leave_room(place):
    node = place.node()
    with mounted(node.root, "size=240m"):
        rewrite(node.start(), 16, keys=16)
        wait_for(lambda: space(node)["Data"] > 16 * MIB, 5, "the keys to be counted")
        statuses = [node.client().request("POST", f"/api/v3/files/f{n}", os.urandom(MIB), RAW)[0] for n in range(170)]
        equal(set(statuses), {201, 507})
        rewrite(node, 90, keys=17)


def test_full_memory(place, holdfast):
    operator, node = Operator(place, holdfast), place.node(extra=etcd_options(*budget(16))).start()
    client, etcd = node.client(), Grpc.of(node)
    names = create_until_refused(client, 500_000) + create_until_refused(client, 5000)
    wait_finding(operator, node, "space-low")
    wait_for(lambda: "holdfast profiles destroy" in " ".join(operator.run(node, "status")[1].split()), 10, "the advice")
    wait_for(lambda: "of 16M (profiles 16M)" in operator.run(node, "status")[1], 10, "the last writes to be counted")
    equal(metric(node, "holdfast_data_limit_bytes"), 16 * MIB)
    equal(put_key(client, "large", bytes(20_000)), 507)
    equal(refusal(etcd.put, b"large", bytes(20_000)).args, (8, "etcdserver: mvcc: database space exceeded"))
    node.kill()
    node.extra[-1] = "4MiB"  # the data now exceeds the budget
    client = node.start().client()
    client.call("PATCH", f"profiles/{names[0]}", replace("/Description", "y" * 500_000))
    client.call("POST", "users", {"Name": "second"})
    etcd = Grpc.of(node)
    etcd.put(b"lock", b"me", lease=etcd.call("LeaseGrant", TTL=60).ID)
    operator.ok(node, "lock", "nightly", "--", "true")
    operator.backup(node)
    for name in names:
        client.call("DELETE", f"profiles/{name}")
    equal(put_key(client, "large", bytes(20_000)), 200)
    wait_finding(operator, node, "space-low", present=False)


def test_etcd_history(place):
    node = place.node(extra=etcd_options(*budget(32))).start()
    client = Grpc.of(node)
    watch = client.watch(key=b"hot")
    with peak_grows_less(node, 96 * MIB):
        for _ in range(300):
            equal(client.put(b"hot", os.urandom(500_000)), watch.events(1)[0].kv.mod_revision)
    with contextlib.suppress(Refusal):
        for number in range(100):
            client.put(b"cold/%d" % number, bytes(500_000))
    expect(55 <= number <= 64, f"{number} values fit")
    equal(client.call("DeleteRange", **prefix(b"cold/")).deleted, number)
    client.put(b"after", bytes(MIB))


def test_share_of_a_machine(place):
    admin = (node := place.node(extra=budget(4)).start()).client()
    path = "machines/" + admin.call("POST", "machines", {"Name": "node1"})["Uuid"]
    agent = node.client(authorization="Bearer " + admin.call("GET", f"{path}/token")["Token"])
    equal([status_of(agent, "POST", f"{path}/params/p{n}", ["x" * 800_000]) for n in range(3)], [200, 200, 507])
    admin.call("POST", f"{path}/params/p2", ["x" * 800_000])


def test_small_minority(place, holdfast):
    cluster = Cluster(place, extra=STEADY)
    for node, size in zip(cluster.nodes, (16, 64, 4), strict=True):
        node.extra += budget(size)
    active = cluster.form().active()
    wait_for(lambda: space(active)["Limit"] == 16 * MIB, 10, "the limit of the majority")
    rewrite(active, 5, keys=5)
    operator = Operator(place, holdfast)
    wait_finding(operator, active, "space-low")
    equal([name for rule, name in findings(operator, active) if rule == "space-low"], ["server-3"])
    expect(create_until_refused(cluster.nodes[2].client(), 500_000), "a forwarded write fits")


def test_small_standby(place):
    first = place.node("first", extra=options())
    start_pair(first, second := place.node("second", extra=options(first, budget(4))))
    wait_for(lambda: space(first)["Limit"] == 4 * MIB, 10, "the limit of the standby")
    equal(len(create_until_refused(first.client(), 500_000)), 7)
    second.terminate()
    wait_for(lambda: put_key(first.client(), "alone", bytes(MIB)) == 200, 10, "the active node to go on alone")
