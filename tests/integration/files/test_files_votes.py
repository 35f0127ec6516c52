"""Files outlive the active node and changes of the members (PRE-06, STA-07, STA-09): after failOverSafe said yes the
active is killed, and every file is served whole; a cluster grows from one to three while its members are killed, and
whatever quorum there is has everything.

--rounds sets the kills of the first part, and --megabytes the files of the second; thorough: 500 and 2048.
"""
import hashlib
import random
import time

import pytest

from cluster_harness import STEADY, TRANSPORT, Cluster, node_serves
from cluster_tools import expect, own_id, quietly, wait_member
from harness import wait_for
from timing import SOAK, sized

pytestmark = pytest.mark.heavy

BYTES = {"Content-Type": "application/octet-stream"}
SIZES = (1 << 10, 60 << 10, 300 << 10, 2 << 20, 10 << 20, 50 << 20)
LARGE = 20 << 20
COPIED_A_SECOND = 300  # megabytes, about
ELECTION = 1.5  # seconds in which a quorum has an active member
KILLS = sized(1, 3)  # at each stage of growth
sure = random.Random(5)


def upload(node, name, body, seconds=120):
    status, _, answer = node.client(timeout=seconds).request("POST", f"/api/v3/files/{name}", body, BYTES)
    return status, answer.decode(errors="replace")


def digest_of(node, name, seconds=120):
    """SHA-256 of what the node serves; nothing when it refuses or breaks off."""
    try:
        status, _, data = node.client(timeout=seconds).request("GET", f"/api/v3/files/{name}")
    except TRANSPORT:
        return None
    return hashlib.sha256(data).hexdigest() if status == 200 else None


class Files:
    """What was acknowledged, by name."""

    def __init__(self):
        self.digests = {}

    def put(self, node, name, size):
        body = sure.randbytes(size)
        status, answer = upload(node, name, body)
        expect(status == 201, f"the upload of {name}: {status} {answer[:300]}")
        self.digests[name] = hashlib.sha256(body).hexdigest()

    def check(self, node, names=None, seconds=60):
        for name in names or self.digests:
            wait_for(lambda n=name: digest_of(node, n) == self.digests[n], seconds, f"STA-09: {name} whole from {node.address}")


def revive(cluster, node):
    node.start(wait=False)
    wait_for(lambda: node_serves(node), 30, f"{node.address} to serve again")
    wait_member(cluster, node)


@pytest.fixture
def rounds(pytestconfig):
    return pytestconfig.getoption("rounds") or sized(2, 30)


@pytest.fixture
def megabytes(pytestconfig):
    return pytestconfig.getoption("megabytes") or sized(40, 160)


def test_safe_then_killed(place, rounds):
    """STA-07, STA-09."""
    cluster = Cluster(place, extra=sized(STEADY, ())).form()
    files = Files()
    for number in range(rounds):
        active = cluster.active()
        fresh = [f"round-{number}-{part}" for part in range(2)]
        for name in fresh:
            files.put(sure.choice(cluster.nodes), name, sure.choice(SIZES if SOAK and number % 10 == 0 else SIZES[:4]))
        wait_for(lambda: active.client().call("POST", "system/consensus/failOverSafe?waitFor=5s"), 60, "STA-07")
        active.kill()
        after = cluster.active(seconds=30)
        expect(after is not active, "another member is active")
        files.check(after, fresh)
        revive(cluster, active)
        if number % 10 == 9:  # so that the disk does not fill
            files.check(sure.choice(cluster.nodes))
            for name in files.digests:
                status, _, _ = cluster.active().client().request("DELETE", f"/api/v3/files/{name}")
                expect(status == 204, f"DELETE {name}: {status}")
            files.digests.clear()
    print(f"  STA-09: {rounds} times safe and then killed, no file lost", flush=True)


def answers_or_no_quorum(cluster, files):
    """A member that is active serves everything; without one nobody claims to. Whether there was one. An active member learns
    only after a moment that it has lost its majority, so it must have a write acknowledged to count."""
    until = time.monotonic() + ELECTION
    while time.monotonic() < until:
        for node in cluster.alive():
            if quietly(lambda n=node: n.client().call("GET", "system/consensus/active")) == own_id(node) and quietly(
                    lambda n=node: n.client().call("PUT", "profiles/global", {"Description": str(time.time())})):
                files.check(node)
                return True
        time.sleep(0.05)
    return False


def test_growing(place, megabytes):
    """PRE-06: one, two, three members; the first one dies at each stage of it."""
    cluster = Cluster(place, count=1, extra=sized(STEADY, ())).form()
    first = cluster.nodes[0]
    files = Files()
    for number in range((megabytes << 20) // LARGE):
        files.put(first, f"before-{number}", LARGE)
    quorums = 0
    for stage in range(2):
        active = cluster.active()
        node = cluster.add_node()
        node.start()
        cluster.enroll(node, via=active)
        for _ in range(KILLS):
            time.sleep(sure.uniform(0.0, megabytes / COPIED_A_SECOND / 2))  # the death falls anywhere into the copying
            first.kill()
            quorums += answers_or_no_quorum(cluster, files)
            first.start(wait=False)
            wait_for(lambda: node_serves(first), 30, "the first member to serve again")
        for member in cluster.nodes:
            wait_member(cluster, member, seconds=120)
        files.put(cluster.active(), f"stage-{stage}", LARGE)

    # The first one leaves for good, and nothing leaves with it.
    others = cluster.nodes[1:]
    if cluster.active() is first:
        wait_for(lambda: quietly(lambda: first.client().call(
            "POST", f"system/consensus/transfer/{own_id(others[0])}") or True), 30, "the role to be handed over")
    wait_for(lambda: quietly(lambda: cluster.active().client().call(
        "DELETE", f"system/consensus/node/{own_id(first)}") or True), 120, "PRE-06: the first member to be let go")
    first.kill()
    for node in others:
        files.check(node, seconds=120)
    print(f"  PRE-06: {megabytes} MB; after {quorums} of {2 * KILLS} kills there was a quorum, which had everything", flush=True)


def test_status(place):
    """system/consensus/files tells what each member holds."""
    cluster = Cluster(place, extra=sized(STEADY, ())).form()
    files = Files()
    files.put(cluster.active(), "seen", 1 << 20)

    def all_have_it():
        status = cluster.active().client().call("GET", "system/consensus/files")
        rows = status["Members"]
        return (len(rows) == 3 and sum(row["Self"] for row in rows) == 1 and
                all(row["Heard"] and row["Names"] >= 1 and row["Missing"] == 0 for row in rows))
    wait_for(lambda: quietly(all_have_it), 30, "all members to hold the file, and to say so")
    status, _, _ = cluster.active().client().request("POST", "/api/v3/system/consensus/files", {"Verb": "look"})
    expect(status == 400, f"only verify and adopt are verbs: {status}")
    active = cluster.active()
    active.client().call("POST", "files/small", b"the same", {"Content-Type": "application/octet-stream"})
    (active.root / "tftpboot/files/by-hand").write_bytes(b"the same")
    status, _, text = active.client().request("POST", "/api/v3/system/consensus/files", {"Verb": "adopt", "Path": "files/by-hand"})
    expect(status == 204, f"content that the others hold, but have not synced yet, is adopted: {status} {text}")
