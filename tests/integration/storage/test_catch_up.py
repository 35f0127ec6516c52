"""Compaction and catching up: the log is cut at the same entry everywhere, over failovers too; who comes late, or was
away for long, is fed by a snapshot; a transfer that was cut short goes on where it stopped (CON-06, ENR-12, WAL-03,
WAL-05).
"""
import os
import re
import signal
import threading
import time

import pytest

from catch_up_tools import Load, expect_equal
from cluster_harness import STEADY, Cluster, node_serves
from cluster_tools import expect, own_id, peers, quietly, wait_member
from costly import basic
from harness import wait_for
from timing import DEADLINE, figure, sized

RECEIVING = re.compile(r"snapshot_receiving generation=(\d+) bytes=(\d+) stored=(\d+)")


@pytest.fixture(scope="module")
def cluster(module_place):
    return Cluster(module_place, 3, extra=[*STEADY, "--log-limit", "128KiB"]).form()


@pytest.fixture(scope="module")
def load(cluster):
    return Load(cluster, 8000)


@pytest.fixture(scope="module")
def large_snapshot(cluster):
    fill(cluster, 40, 150_000)
    Load(cluster, 400_000).until_cut(times=2)


def test_replayed_password(place):
    """A password that a member took before it knew the rest of its log to be committed is refused once it has replayed the
    change. A member notes what is committed once a second; its metadata of before stand for a kill within that second."""
    def status():
        return early.client(authorization=basic("leaver", "the first word")).request(
            "GET", "/api/v3/profiles?consistency=local")[0]
    cluster = Cluster(place, 3, extra=STEADY).form()
    early = next(node for node in cluster.nodes if node is not cluster.active())
    client = cluster.active().client()
    client.call("POST", "users", {"Name": "leaver"})
    client.call("PUT", "users/leaver/password", {"Password": "the first word"})
    wait_for(lambda: status() == 200, 20, "the first password to arrive", step=0.1)
    early.terminate()
    noted = {path: path.read_bytes() for path in (early.root / "raft").glob("meta.*")}
    early.start()
    wait_member(cluster, early)
    cluster.active().client().call("PUT", "users/leaver/password", {"Password": "the second word"})
    expect_equal(cluster, "with both passwords")
    for node in cluster.nodes:
        node.kill()
    for path, content in noted.items():
        path.write_bytes(content)
    early.start(wait=False)
    wait_for(lambda: quietly(status) == 200, 20, "the member to answer from what it knows to be committed")
    for node in cluster.nodes:
        if node is not early:
            node.start(wait=False)
    for node in cluster.nodes:
        wait_member(cluster, node)
    cluster.active()
    cluster.wait_at_rest()
    expect(status() == 403, "the old password is still accepted")


def test_newcomer_holds_nobody_up(place):
    """ENR-12: a node that is stopped, then killed, in the middle of its way into a cluster of one: writes go on, for it
    has no vote before it holds everything; its next life completes the join."""
    cluster, first, second, posted = stopped_learner(place)
    times = []
    for number in range(10):
        began = time.monotonic()
        cluster.put(first, f"while-it-sleeps-{number}", "x")
        times.append(time.monotonic() - began)
    figure("longest write beside a stopped learner", max(times), at_most=2)
    second.kill()
    cluster.put(first, "while-it-is-dead", "x")
    posted.join(DEADLINE)
    second.start(wait=False)
    wait_member(cluster, second)
    expect(cluster.local(second, "while-it-is-dead") == "x" and voters(first) == 2, "ENR-12: a member in the end")


@pytest.mark.parametrize("killed", sized((False,), (False, True)))
def test_removed_while_learning(place, killed):
    """ENR-11, REM-09: a learner that is removed before it has its vote, whether it runs or is down, stands alone again
    with its old data and can be enrolled anew."""
    cluster, first, second, posted = stopped_learner(place)
    if killed:
        second.kill()
    first.client().call("DELETE", f"system/consensus/node/{own_id(second)}")
    if killed:
        second.start(wait=False)
    else:
        os.kill(second.process.pid, signal.SIGCONT)
    wait_for(lambda: quietly(lambda: second.client().request("GET", "/api/v3/profiles/of-before")[0] == 200), 30,
             "its old data")
    posted.join(DEADLINE)
    expect(not posted.is_alive(), "the enrolment was never answered")
    state = second.client().call("GET", "system/consensus/state")
    expect(not state["ConsensusEnabled"], f"it still thinks that it is in a cluster: {state}")
    cluster.enroll(second)
    wait_member(cluster, second)


def test_cuts(cluster, load):
    """WAL-05, WAL-03: cuts before and after a hand-over and a death, and the files stay equal."""
    load.until_cut()
    expect_equal(cluster, "after a cut")
    old = cluster.active()
    old.client().call("POST", "system/passive")
    load.until_cut()
    old = cluster.active()
    old.kill()
    load.write(next(node for node in cluster.nodes if node is not old))
    old.start()
    wait_member(cluster, old)
    load.until_cut()
    expect_equal(cluster, "after a hand-over, a death and three cuts")


@pytest.mark.after("test_cuts")
def test_late_joiner(cluster, load):
    """WAL-03: a newcomer gets the snapshot, not the log from its beginning, and ends with the same bytes."""
    late = cluster.add_node().start()
    wait_for(lambda: node_serves(late), 20, "the newcomer to serve")
    cluster.enroll(late, cluster.active(without=(late,)))
    wait_member(cluster, late)
    found = RECEIVING.search(late.log_text())
    expect(found and int(found[1]) > 0, "it was fed by a snapshot")
    expect_equal(cluster, "with a late joiner")
    load.until_cut()
    expect_equal(cluster, "after its first own cut")
    active = cluster.active()
    if active is late:
        active.client().call("POST", "system/passive")
        active = cluster.active()
    active.client().call("DELETE", f"system/consensus/node/{own_id(late)}")
    late.kill()
    cluster.nodes.remove(late)


def offers_snapshot(active):
    return any(row["Snapshot"] for row in active.client().call("GET", "system/consensus/health")["Progress"])


def test_long_absence(cluster, load):
    """CON-06: a member that was away while the log it needs was cut comes back by snapshot; the others serve on."""
    away = next(node for node in cluster.nodes if node is not cluster.active())
    away.terminate()
    marked = len(away.log_text())
    load.until_cut(times=2)
    wait_for(lambda: offers_snapshot(cluster.active()), 20, "a snapshot to be offered to the absent member")
    load.until_cut(times=2)  # WAL-05: no cut waits for it
    ended, gaps = threading.Event(), []

    def write_on():
        active, last = cluster.active(without=(away,)), time.monotonic()
        while not ended.is_set():
            load.write(active)
            gaps.append(time.monotonic() - last)
            ended.wait(sized(0.1, 0))
            last = time.monotonic()
    away.start(wait=False)
    writer = threading.Thread(target=write_on)
    writer.start()
    try:
        wait_for(lambda: "snapshot_receiving" in away.log_text()[marked:], 30, "CON-06: the snapshot")
        wait_member(cluster, away)
        wait_for(lambda: gaps, 2, "CON-06: a write")
        expect(writer.is_alive(), "CON-06: a write failed")
    finally:
        ended.set()
        writer.join()
    figure("longest write while a member receives a snapshot", max(gaps), at_most=2.0)
    expect_equal(cluster, "after a long absence")


def fill(cluster, count, size):
    client = cluster.active().client()
    for number in range(count):
        client.call("POST", "profiles", {"Name": f"bulk-{number}", "Description": "z" * size})


class Interrupted:
    """A follower without a log, stopped in the middle of the snapshot it is sent."""

    def __init__(self, cluster):
        self.victim = next(node for node in cluster.nodes if node is not cluster.active())
        for _ in range(20):
            self.victim.terminate()
            for path in (self.victim.root / "wal").iterdir():
                path.unlink()
            self.marked = len(self.victim.log_text())
            self.victim.start(wait=False)
            if self.stop_in_the_middle():
                return
            wait_member(cluster, self.victim)
        raise AssertionError("the transfer was never caught in the middle")

    def part(self):
        sizes = [path.stat().st_size for path in (self.victim.root / "wal").glob("*.part")]
        return sizes[0] if sizes else None

    def stop_in_the_middle(self):
        deadline = time.monotonic() + DEADLINE
        while time.monotonic() < deadline:
            try:
                size = self.part()
            except FileNotFoundError:
                return False
            if size:
                os.kill(self.victim.process.pid, signal.SIGSTOP)
                try:
                    self.stored = self.part()
                except FileNotFoundError:
                    self.stored = None
                whole = int(RECEIVING.findall(self.victim.log_text()[self.marked:])[-1][1])
                if self.stored and self.stored < whole:
                    return True
                os.kill(self.victim.process.pid, signal.SIGCONT)
                return False
            if "snapshot_receiving" in self.victim.log_text()[self.marked:] and size is None:
                return False
            time.sleep(0.001)
        return False

    def begun(self):
        return [int(stored) for _, _, stored in RECEIVING.findall(self.victim.log_text()[self.marked:])]


@pytest.mark.usefixtures("large_snapshot")
def test_resume_after_kill(cluster):
    """The receiver is killed -9 in the middle: its next life asks for the rest only."""
    cut = Interrupted(cluster)
    cut.victim.kill()
    cut.victim.start(wait=False)
    wait_for(lambda: quietly(lambda: cluster.local(cut.victim, "bulk-0") is not None), 60, "the data")
    wait_member(cluster, cut.victim)
    expect(len(cut.begun()) == 2 and cut.begun()[1] > 0, f"it began again at {cut.begun()}, {cut.stored} were stored")
    expect_equal(cluster, "after a transfer that was cut by a kill")


@pytest.mark.usefixtures("large_snapshot")
def test_resume_after_cut(cluster):
    """Every link of the sender is cut in the middle: the rest comes over the next one."""
    cut = Interrupted(cluster)
    active = cluster.active(without=(cut.victim,))
    status, _, body = active.client().request("POST", "/api/v3/system/actors/links/kill")
    expect(status < 300, f"links kill: {status} {body}")
    os.kill(cut.victim.process.pid, signal.SIGCONT)
    wait_for(lambda: quietly(lambda: cluster.local(cut.victim, "bulk-0") is not None), 60, "the data")
    wait_member(cluster, cut.victim)
    expect(cut.begun() == [0], f"the transfer was begun anew: {cut.begun()}")
    expect_equal(cluster, "after a transfer over two links")


def voters(node):
    return node.client().call("GET", "system/consensus/health")["Voters"]


def holds_a_part(node):
    """The first MiB of the log, with the configurations of before this node was added, is on its disk."""
    with open(node.root / "wal" / "log.0", "rb") as file:
        file.seek(1 << 20)
        return any(file.read(4096))


def stop_while_learning(cluster, first, second):
    """Posts the enrolment and stops the second node as soon as the first has added it; None when it was promoted by
    then."""
    body = cluster.join_body(second)
    posted = threading.Thread(target=lambda: quietly(
        lambda: second.client().request("POST", "/api/v3/system/consensus/enroll", body)), daemon=True)
    posted.start()
    wait_for(lambda: len(peers(first)) == 2, 30, "the second node to be added", step=0.01)
    wait_for(lambda: quietly(lambda: holds_a_part(second)), 10, "the second node to hold a part of the log", step=0.001)
    os.kill(second.process.pid, signal.SIGSTOP)
    # Who is silent is not promoted any more.
    wait_for(lambda: any(peer["Offline"] for peer in peers(first)), 10, "its silence to be seen")
    return posted if voters(first) == 1 else None


def stopped_learner(workplace):
    """A cluster of one with 24 MB, and a second node that is stopped (SIGSTOP) in the middle of its way in."""
    cluster = Cluster(workplace, 2, extra=STEADY).start()
    first, second = cluster.nodes
    second.client().call("POST", "profiles", {"Name": "of-before"})
    cluster.found(first)
    client = first.client()
    for number in range(60):
        client.call("POST", "profiles", {"Name": f"big-{number}", "Description": "z" * 400_000})
    for _ in range(5):
        posted = stop_while_learning(cluster, first, second)
        if posted:
            return cluster, first, second, posted
        os.kill(second.process.pid, signal.SIGCONT)
        wait_member(cluster, second)
        first.client().call("DELETE", f"system/consensus/node/{own_id(second)}")
        wait_for(lambda: quietly(lambda: second.client().call("GET", "system/consensus/health")["Role"] == "removed"), 20,
                 "it to be out")
    raise AssertionError("the newcomer was promoted too soon every time")
