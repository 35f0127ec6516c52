"""A member that cannot hold the data is faulty, costs the others nothing, and returns by itself. Needs root."""
import contextlib
import json
import os
import subprocess

import pytest

from cluster_harness import STEADY, Cluster
from cluster_tools import expect, quietly
from etcd_tools import Grpc, etcd_options, prefix
from harness import is_sanitized, skip, wait_for
from host_tools import fill, findings, mounted
from input_tools import contains, equal
from pair_tools import options, start_pair
from recovery_tools import Operator, is_active
from space_tools import (
    MIB,
    create_until_refused,
    health,
    is_too_small,
    memory_limit,
    put_key,
    put_values,
    real_disk,
    small_host,
    space,
    system_container,
)

pytestmark = [pytest.mark.root, pytest.mark.usefixtures("own_mounts")]


def unformed(place, *more):
    cluster = Cluster(place, extra=[*STEADY, *more])
    for node in cluster.nodes:
        node.extra += etcd_options()
    return cluster


@pytest.fixture
def unequal(place, stack):
    """Disks of 400, 400 and 100 MiB. The first member is active."""
    cluster = unformed(place)
    for node, size in zip(cluster.nodes, (400, 400, 100), strict=True):
        stack.enter_context(mounted(node.root, f"size={size}m"))
    expect(cluster.form().active() is cluster.nodes[0], "the founder is not active")
    wait_tolerance(cluster.nodes[0], 1)
    return cluster


def wait_tolerance(active, count):
    wait_for(lambda: health(active)["FailureTolerance"] == count, 60, f"a failure tolerance of {count}")


def is_fail_over_safe(node):
    return node.client().call("POST", "system/consensus/failOverSafe?waitFor=1s")


def wait_returned(cluster, small, keys, disk_is_full=False):
    """On a disk that stays full, the member counts for writes again, but not for uploads."""
    active = cluster.active()
    if disk_is_full:
        wait_for(lambda: [reason.partition(",")[0] for reason in active.client().call("GET", "system/consensus/okToStop")["Reasons"]]
                 in ([], ["Uploads would stop"]), 60, "the small member to store writes")
    else:
        wait_tolerance(active, 1)
    wait_for(lambda: health(small)["Faults"] == [], 30, "the small member's faults to end")
    equal(Grpc.of(small).call("Range", **prefix(b"big/"), serializable=True, count_only=True).count, keys)


def overfill(cluster, count=125):
    """Returns a client, once the small member has stopped taking entries."""
    client = Grpc.of(cluster.nodes[0])
    put_values(client, count)

    def has_stopped():
        client.put(b"hot", os.urandom(500_000))
        # A member that is only slow also stalls for a moment.
        is_full = any(fault["Reason"] == "the disk is full" for fault in health(cluster.nodes[2])["Faults"])
        return is_full and any(row["StalledMs"] > 0 for row in health(cluster.nodes[0])["Progress"])
    wait_for(has_stopped, 30, "the small member to stop")
    return client


def delete_all_but(client, kept):
    client.call("DeleteRange", key=b"big/%04d" % kept, range_end=b"big0")
    client.compact(client.put(b"hot"))


def test_history_survives_a_short_disk(place, stack, holdfast):
    cluster = unformed(place)
    stack.enter_context(mounted(cluster.nodes[2].root))
    active, small = cluster.form().active(), cluster.nodes[2]
    client = Grpc.of(active)
    first = client.put(b"old", b"1")
    for _ in range(6):
        put_values(client, 6)
    filler = fill(small.root)
    os.truncate(filler, filler.stat().st_size - 20 * MIB)
    wait_for(lambda: ("member-too-small", "server-3") in (findings(Operator(place, holdfast), active) or ()), 30, "the finding")
    for _ in range(4):
        put_values(client, 6)
    equal(client.get(b"old", revision=first), b"1")
    equal(active.client().call("GET", "etcd")["CompactedRevision"], 0)
    filler.unlink()
    wait_returned(cluster, small, 6)


@pytest.mark.heavy
@pytest.mark.time_limit(450)  # for all heavy cases together
def test_limit_and_reports(unequal, place, holdfast):
    first, second, small = unequal.nodes
    operator, limit = Operator(place, holdfast), space(first)["Limit"]
    put_values(Grpc.of(first), 50)
    wait_tolerance(first, 0)
    equal(is_fail_over_safe(first), False)
    report = json.loads(subprocess.run(operator.command(first, "ha", "doctor"), capture_output=True, env={}).stdout)
    cause = next(one for one in report["Findings"] if one["Rule"] == "member-too-small")
    equal((cause["Name"], cause["Severity"]), ("server-3", "error"))
    contains(cause["Remedy"], "etcdctl del")
    operator.fails(first, "ha", "transfer", "server-3", saying="R6")
    second.kill()
    first.kill()  # it then knows the other large member only from its record
    first.start(wait=False)
    wait_for(lambda: quietly(lambda: is_active(first)), 60, "the large member to lead")
    wait_for(lambda: put_key(first.client(), "new", bytes(10_000)) == 200, 20, "a write with one large member")
    for node in (first, small):
        expect(abs(space(node)["Limit"] - limit) < limit / 10, f"the limit went from {limit} to {space(node)['Limit']}")


def test_limit_of_a_member_that_is_down(place):
    """Two small members set the limit, also when the active one has not heard one of them since its start."""
    cluster = Cluster(place, extra=STEADY)
    for node, size in zip(cluster.nodes, (64, 4, 4), strict=True):
        node.extra += ["--memory-budget", f"{size}MiB"]
    large, small, absent = cluster.form().nodes
    cluster.wait_at_rest()
    for node in (absent, small, large):
        node.kill()
    for node in (large, small):
        node.start(wait=False)
    wait_for(lambda: large.ready() and put_key(large.client(), "first", b"x") == 200, 30, "writes")
    equal(space(large)["Limit"], 4 * MIB)
    create_until_refused(large.client(), 500_000)
    _, _, body = large.client().request("POST", "/api/v3/profiles", {"Name": "more", "Description": "x" * 500_000})
    expect(b"allows on server-2" in body or b"allows on server-3" in body, body)


def test_small_member_gives_up_the_role(place):
    cluster = Cluster(place, extra=[*STEADY, "--supervised"])
    small = cluster.nodes[0]
    small.extra += ["--memory-budget", "4MiB"]
    cluster.form()
    for number in range(5):
        wait_for(lambda n=number: put_key(cluster.nodes[1].client(), f"k{n}", bytes(MIB)) == 200, 20, "a write")
    wait_for(lambda: cluster.active() is not small, 30, "the role to move")
    large = next(node for node in cluster.nodes[1:] if node is not cluster.active())
    status, _, body = large.client().request("POST", "/api/v3/system/restart", {})
    equal(status, 409)
    contains(body, b"lacks disk space or memory")


def test_join_of_a_small_node(place, holdfast):
    cluster, operator = Cluster(place, count=2), Operator(place, holdfast)
    first, joiner = cluster.nodes
    joiner.extra += ["--memory-budget", "8MiB"]
    cluster.start().found(first)
    for number in range(10):
        equal(put_key(first.client(), f"k{number}", bytes(MIB)), 200)
    wait_for(lambda: space(first)["Data"] > 12 * MIB, 10, "the keys to be counted")
    status, _, body = joiner.client().request("POST", "/api/v3/system/consensus/enroll", cluster.join_body(joiner))
    equal(status, 422)
    contains(body, b"needs a memory budget of")
    token = next(word for word in operator.ok(first, "ha", "join-token").split() if len(word) > 60)
    join = ["ha", "join", token, "--address", cluster.consensus_addr(joiner)]
    operator.fails(joiner, *join, saying="higher --memory-budget")
    equal(put_key(first.client(), "after", bytes(MIB)), 200)
    joiner.terminate()
    joiner.extra[-1] = "32MiB"
    operator.ok(joiner.start(), *join)


def test_standby_that_arrives_too_small(place):
    first = place.node("first", extra=options())
    start_pair(first, second := place.node("second", extra=options(first)))
    for number in range(5):
        equal(put_key(first.client(), f"k{number}", bytes(MIB)), 200)
    second.terminate()
    second.extra += ["--memory-budget", "4MiB"]
    second.start()
    wait_for(lambda: [row["State"] for row in first.client().call("GET", "system/standby")["Streams"]] == ["In-Sync"], 30, "the standby")
    wait_for(lambda: not is_fail_over_safe(first), 30, "the standby to report its capacity")
    equal(is_fail_over_safe(second), False)
    equal(put_key(first.client(), "more", bytes(MIB)), 200)


@pytest.mark.heavy
@pytest.mark.parametrize("kept", [0, 12], ids=["emptied", "reduced"])
@pytest.mark.parametrize("restarts", [False, True], ids=["running", "restarted"])
def test_returns_on_a_full_disk(unequal, kept, restarts):
    """Another program takes the last byte, so the snapshot fits only in place of the old log."""
    small = unequal.nodes[2]
    client = overfill(unequal)
    for _ in range(2 if restarts else 0):
        small.kill()
        fill(small.root)
        small.start(wait=False)
        wait_for(lambda: quietly(lambda: is_too_small(small)), 30, "the small member to start")
    # A snapshot that is still being written would free its space after the fill.
    wait_for(lambda: not list((small.root / "wal").glob("*.new")), 30, "the small member's own snapshot to end")
    fill(small.root)
    delete_all_but(client, kept)
    wait_returned(unequal, small, kept, disk_is_full=True)
    expect(small.process.poll() is None, "the daemon has exited")
    expect(kept == 0 or restarts or "event=log_discarded" in small.log_text(), "the snapshot had room beside the log")


@pytest.mark.heavy
def test_returns_with_entries_that_wait_for_room(unequal):
    first, _, small = unequal.nodes
    client = Grpc.of(first)
    put_values(client, 70)
    unequal.wait_at_rest()

    def has_no_room():
        fill(small.root)
        client.put(b"hot", bytes(500_000))
        return any(fault["Part"] == "log-disk" for fault in health(small)["Faults"])
    wait_for(has_no_room, 30, "an entry to find no room", step=0.1)
    filler = fill(small.root)
    os.truncate(filler, filler.stat().st_size - 200_000)  # for the snapshot, but for no entry
    delete_all_but(client, 0)
    wait_returned(unequal, small, 0, disk_is_full=True)


@pytest.mark.heavy
def test_says_that_deletions_fail_too(unequal):
    first, second, small = unequal.nodes
    fill(small.root)  # or it may stop so late that it catches up in its reserve once a majority needs it
    overfill(unequal)
    fill(small.root)
    second.kill()
    wait_for(lambda: health(first).get("WriteRefusal") == "no majority replicates the log", 30, "the true reason")


@pytest.mark.heavy
def test_returns_with_little_memory(place, stack):
    """The data outgrows the small member's real memory."""
    if is_sanitized(place.daemon):
        skip("a sanitizer's own memory exceeds the limit")
    cluster = unformed(place, "--etcd-quota", "1GiB", "--log-limit", "1GiB")
    small = cluster.nodes[2]
    small.wrapper = small_host(160)
    stack.enter_context(real_disk(small.root, "ext4", 2000))  # files on a tmpfs would count as its memory
    with contextlib.suppress(OSError):
        stack.enter_context(memory_limit(small, 160 * MIB))
    client = Grpc.of(cluster.form().active())
    put_values(client, 400)
    wait_for(lambda: is_too_small(small), 30, "the fault")
    for starts in range(2, 7):  # none of them may take in more
        small.kill()
        small.start(wait=False)
        wait_for(lambda n=starts: small.log_text().count("event=replication_suspended") >= n, 30, "the small member to stop again")
    client.put(b"still", b"writable")
    delete_all_but(client, 20)
    wait_returned(cluster, small, 20)
    expect(small.process.poll() is None, "the daemon was killed")


def test_inherited_data(place):
    """Data that this release finds at its first start raises the budget once, also for a node that joins."""
    cluster = Cluster(place, count=2)
    first, joiner = cluster.nodes
    first.start()
    for number in range(14):
        equal(put_key(first.client(), f"k{number}", bytes(900_000)), 200)
    cluster.found(first)
    wait_for((first.root / "inherited-data").exists, 10, "the size of the first start to be saved")
    first.terminate()
    (first.root / "inherited-data").unlink()
    first.wrapper = joiner.wrapper = system_container(place, 64 + 3 * 17)
    first.start()
    expect(create_until_refused(first.client(), 500_000), space(first))
    raised = space(first)["Limit"]
    expect(20 * MIB < raised < 22 * MIB, raised)
    wait_for((first.root / "inherited-data").exists, 10, "the size to be saved")
    first.terminate()
    equal(space(first.start())["Limit"], raised)
    cluster.enroll(joiner.start())
    wait_for(lambda: space(joiner)["Limit"] == raised, 30, "the same limit on the new member")


@pytest.mark.heavy
@pytest.mark.parametrize("kept", [0, 1])
def test_standby_returns_on_a_full_disk(place, stack, kept):
    """With a key left, the snapshot is larger than what the last entry has left free on the standby's disk."""
    first = place.node("first", extra=options())
    second = place.node("second", extra=options(first))
    stack.enter_context(mounted(second.root, "size=60m"))
    start_pair(first, second)
    for number in range(60):
        equal(put_key(first.client(), f"k{number % 30}", bytes(MIB)), 200)
    wait_for(lambda: "the disk is full" in second.log_text(), 30, "the standby to leave")
    for number in range(30 - kept):
        first.client().call("DELETE", f"kv/k{number}")
    wait_for(lambda: is_fail_over_safe(first), 60, "the standby to return")
    equal(second.client().request("GET", "/api/v3/kv/k0?consistency=local")[0], 404)
