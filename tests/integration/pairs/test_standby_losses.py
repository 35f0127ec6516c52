"""Ways in which a pair could lose what it acknowledged, or keep two active nodes, and does not."""
import concurrent.futures
import random
import shutil
import signal
import threading
import uuid

import pytest

from cluster_tools import Cli, expect, own_id, quietly
from harness import free_port, wait_for
from pair_links import LinkedPair
from pair_tools import (LIMIT, become, follows, has, options, pair, shown, switch, synced, wait_role, wait_whole, write,
                        written)
from standby_backup_tools import Backup, backup_token
from steady import freeze
from timing import DEADLINE, SOAK, sized

pytestmark = pytest.mark.heavy

CONTENT = random.Random(5).randbytes(1 << 20)
SLOW = 50_000  # bytes a second: the log gets through, and a large file does not


def upload(node, name, content=CONTENT):
    """(status, rests on one disk)"""
    status, headers, _ = node.client().request("POST", f"/api/v3/files/{name}", content)
    return status, headers.get("x-holdfast-copies") == "1"


def serves_content(node, name):
    return node.client().request("GET", f"/api/v3/files/{name}")[2] == CONTENT


def in_log(node, text):
    return quietly(lambda: any(text.encode() in path.read_bytes() for path in node.wal.glob("log.*")))


def test_empty_disk(place):
    """SYN-05: an active node that begins anew on an empty disk does not take its standby's data, the only copy."""
    def start_empty():
        active.kill()
        shutil.rmtree(active.root)
        active.start()
    active = place.node("active", extra=options()).start()
    while own_id(active) >= "8":  # ids are random, and one near the top would take thousands of starts to exceed
        start_empty()
    standby = place.node("standby", extra=options(active)).start(wait=False)
    wait_whole(active, standby)
    expect(written(active, "kept"), "a write of the pair")
    old = own_id(active)
    freeze(standby)
    while own_id(active) <= old:  # so its epoch counts as the newer one
        start_empty()
    standby.process.send_signal(signal.SIGCONT)
    wait_for(lambda: "empty disk" in shown(standby).get("Trouble", ""), LIMIT, "the standby to say why it does not follow")
    active.kill()
    become(standby, "active", force=True)
    expect(has(standby, "kept"), "the standby has its data")


def test_content_of_a_silent_standby(place):
    """SYN-16: an upload that the standby missed says so, though the standby acknowledges its name. No switch loses it."""
    active, standby = pair(place, extra=["--ha-sync-wait", "1s"])
    freeze(standby)
    wait_for(lambda: shown(active)["Streams"][0]["SilentMs"] > 1000, LIMIT, "the standby to be silent")
    with concurrent.futures.ThreadPoolExecutor() as beside:
        answer = beside.submit(upload, active, "missed")
        wait_for(lambda: in_log(active, "missed"), LIMIT, "the name to be written")
        standby.process.send_signal(signal.SIGCONT)
        expect(answer.result() == (201, True), f"the upload: {answer.result()}")
    wait_for(lambda: synced(active), LIMIT, "the standby to be in sync again")
    become(active, "passive")
    become(standby, "active")
    active.kill()
    expect(serves_content(standby, "missed"), "the promoted node has the file")


def test_content_on_its_way(place):
    """SYN-05: a standby that has the whole log and lacks a file is not in sync, and is not promoted."""
    linked = LinkedPair(place, rate=SLOW)
    linked.first.start()
    large = random.Random(6).randbytes(int(SLOW * DEADLINE))
    expect(upload(linked.first, "early", large) == (201, True), "an upload before there is a standby")
    linked.second.start(wait=False)
    wait_for(lambda: "realtime streaming" in linked.second.log_text(), LIMIT, "the end of the log")
    expect(written(linked.first, "later"), "a write")
    wait_for(lambda: in_log(linked.second, "later"), LIMIT, "the write to arrive")
    expect(shown(linked.second)["State"] == "Syncing" and not synced(linked.first), "both say that it is not in sync")
    linked.first.kill()
    status, answer = switch(linked.second, "active")
    expect(status == 409, f"a promotion without the file: {status} {answer}")


@pytest.mark.only_if(SOAK)
def test_store_behind(pair):
    """SYN-05: a standby whose store lags takes no more than it can hold, and is promoted only when it has applied its log."""
    active, other = pair
    control, writer = other.client(), active.client()
    control.call("POST", "system/actors/replay/suspend")
    writer.call("POST", "profiles", {"Name": "large"})
    for number in range(45):  # each is answered when the standby has it, or has been given up
        writer.call("PUT", "profiles/large", {"Description": f"{number:1000000}"})
    taken = sum(path.stat().st_size for path in other.wal.glob("log.*"))
    expect(taken < 32 << 20, f"it took {taken >> 20} MiB that it cannot apply")
    active.kill()
    wait_for(lambda: "has not applied all" in str(answer := switch(other, "active")) or expect(answer[0] != 200, "it was promoted"),
             LIMIT, "the promotion to be refused")
    control.call("POST", "system/actors/replay/resume")
    become(other, "active")
    expect(has(other, "large"), "what it had received is lost")


def test_moved_standby(pair):
    """C-11: the old active asks for its standby at an address where that is no more. It is told of the promotion."""
    active, standby = pair
    standby.terminate()
    standby.api_port = free_port()
    standby.start(wait=False)
    wait_whole(active, standby)
    active.kill()
    become(standby, "active", force=True)
    active.start(wait=False)
    wait_for(lambda: follows(active, standby), LIMIT, "the old active to follow")


def test_yielded_on_another_line(pair):
    """C-11: a node that yielded with a long log of its own does not take that for the log of a later active node."""
    first, second = pair
    second.terminate()
    client = first.client()
    for number in range(30):
        write(client, f"alone{number}")
    become(first, "passive", force=True)
    first.terminate()
    second.start(wait=False)
    wait_role(second, "passive")
    become(second, "active", force=True)
    expect(written(second, "later"), "a write of the later epoch")
    become(second, "passive", force=True)
    first.start(wait=False)
    wait_for(lambda: quietly(lambda: switch(first, "active")[0] == 200), LIMIT, "the first node to be promoted", step=0.1)
    expect(has(first, "later") and not has(first, "alone0"), "it goes on with the log of the later epoch")


def test_strict_yield(place):
    """D-13: a write that waits for a dead standby is not acknowledged because its node gives the role up."""
    active, standby = pair(place, extra=["--ha-sync", "strict", "--ha-sync-wait", "60s"])
    standby.kill()
    with concurrent.futures.ThreadPoolExecutor() as beside:
        answer = beside.submit(write, active.client(), "waits")
        wait_for(lambda: in_log(active, "waits"), LIMIT, "the write to wait")
        become(active, "passive", force=True)
        expect(answer.result()[0] == 504, f"its outcome is not known: {answer.result()}")


def test_flood_of_greetings(place):
    """CFG-11: strangers who begin contacts without end keep no standby out."""
    active, over = place.node("active", extra=options()).start(), threading.Event()

    def flood():
        stranger = active.client(authorization="")
        while not over.wait(sized(0.002, 0)):
            stranger.request("POST", "/api/v3/system/standby/contact",
                             {"HaID": "pair", "Node": str(uuid.uuid4()), "Nonce": "z" + uuid.uuid4().hex})
    with concurrent.futures.ThreadPoolExecutor() as beside:
        floods = [beside.submit(flood) for _ in range(2)]
        try:
            wait_whole(active, place.node("standby", extra=options(active)).start(wait=False))
        finally:
            over.set()
        for one in floods:
            one.result()


def test_last_second_of_a_backup(place, holdfast, pair):
    """B-11: what came just before the server died is restored; a folder whose log is cut short is refused."""
    active, _ = pair
    backup = Backup(place, holdfast, active)
    with backup.running(backup_token(place, active)[1], [active]) as said:
        wait_for(lambda: "is here" in said(), LIMIT, "the backup to reach the end")
        expect(written(active, "last-but-one") and written(active, "the-last"), "two writes")
        last = active.client().call("GET", "system/consensus/verify")["StateIndex"]
        wait_for(lambda: any(row["Purpose"] == "backup" and row["OnDisk"] >= last for row in shown(active)["Streams"]), LIMIT,
                 "the backup to have them")
    expect(has(backup.restore("latest"), "the-last"), "the last write is restored")
    log = next(file for file in backup.files() if b"the-last" in file.read_bytes())
    log.write_bytes(log.read_bytes().partition(b"the-last")[0])
    code, _, error = Cli(holdfast, place.path / "home").run(active, "restore", str(backup.folder), "--to", str(last), "--base-root",
                                                            str(place.path / "cut"))
    expect(code == 1 and "is incomplete" in error, f"a restore from a log without its end: {code} {error}")
