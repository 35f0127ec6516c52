"""The console's stream of three real members: one socket shows all, rights, controls, traces, the journal, and clients that do not read.

Requirements: LOG-05, C-23.
"""
import contextlib
import itertools
import json
import os
import pathlib
import signal
import socket
import struct
import threading
import time

import pytest

from cluster_harness import STEADY, Cluster, serve
from cluster_tools import expect, own_id
from console_stream_tools import basic, roles
from console_tools import PATH, Stream, fail_for_good, journal_of
from harness import PASSWORD, USER, wait_for
from roles import slow_call
from secret_search import holds
from steady import freeze
from timing import DEADLINE, figure, sized
from websocket_client import WebSocket

pytestmark = pytest.mark.heavy

NAMES = {"server-1", "server-2", "server-3"}


def name_of(cluster, node):
    return f"server-{cluster.nodes.index(node) + 1}"


def add_user(cluster, name, password, *claims):
    client = cluster.active().client()
    client.call("POST", "roles", {"Name": name, "Claims": [{"scope": s, "action": a, "specific": "*"} for s, a in claims]})
    client.call("POST", "users", {"Name": name, "Roles": [name]})
    client.call("PUT", f"users/{name}/password", {"Password": password})
    cluster.wait_at_rest()
    return basic(name, password)


@pytest.fixture(scope="module")
def cluster(module_place):
    return Cluster(module_place, extra=STEADY).form()


def test_one_socket_shows_all(cluster):
    active, passive, _ = roles(cluster)
    with Stream(passive) as stream:
        expect({one["Name"] for one in stream.hello["Members"]} == NAMES and stream.hello["MayControl"], stream.hello)
        first = stream.do(Do="watch", EveryMs=250, Later="a key of a later client")
        for kind in ("node", "actor", "link", "vip", "file", "sampled"):
            expect({line["Name"] for line in first if line["Kind"] == kind} == NAMES, f"{kind} of all members before `done`: {stream.of_kind('away')}")
        expect({line["Name"] for line in stream.of_kind("node", Active=True)} == {name_of(cluster, active)}, "one is active")
        expect(stream.of_kind("actor", Name="server-1", Actor="peer:server-2"), "a peer's actor has its member's name")
        named = {line["Text"] for line in journal_of(passive) if line["Event"] == "active_changed"}
        expect(named and not any(own_id(active) in text for text in named), f"also newcomers call the active by its name: {named}")
        stream.finding("default-password")
        stream.until(lambda: set(stream.findings()) == {("default-password", "")}, "no finding but the well-known password")
        cluster.put(passive, "seen", "x")
        stream.until(lambda: any(line["Writes"] > 0 and line["P99Us"] > 0 for line in stream.of_kind("node", Active=True)), "a rate")
        stream.until(lambda: any("persist" in line["Words"] for line in stream.of_kind("actor", Actor="log_writer")), "messages by word")
        stream.do(Do="stop")
        few = stream.do(Do="watch", Kinds=["actor"], Members=["server-3"], Top=2, Sort="PerSecond", EveryMs=60000)
        few = [line for line in few if line["Kind"] != "gap"]  # of the watch before, which exceeds the rate limit
        expect([(line["Kind"], line["Name"]) for line in few] == [("actor", "server-3")] * 2 + [("sampled", "server-3")], few)
        past = stream.do(Do="history", Kinds=["node"])
        expect({line["Name"] for line in past if line["Kind"] == "history"} == NAMES, past)
        for wrong, words in (({"Do": "watch", "EveryMs": 1}, "EveryMs"), ({"Do": "dance"}, "Do must be"),
                             ({"Do": "watch", "Members": ["nobody"]}, "nobody"), ({"Do": "trace", "Actor": "none"}, "no actor")):
            expect(words in stream.ask(**wrong)[0].get("Why", ""), f"{wrong}: {stream.lines[-1]}")
    metrics = passive.client().request("GET", "/metrics")[2].decode()
    expect('holdfast_finding{rule="default-password",severity="warning"} 1' in metrics, "the finding is in the metrics")
    expect({peer["Name"] for peer in passive.client().call("GET", "system/consensus/peers")} == NAMES, "peers have names")


def test_rights(cluster):
    active, passive, other = roles(cluster)
    onlooker = add_user(cluster, "onlooker", "only looks", ("system", "list"))
    nobody = add_user(cluster, "nobody", "may not look", ("profiles", "list"))
    expect(WebSocket(passive, PATH, authorization=nobody).status == 403, "no right, no stream")
    expect(WebSocket(passive, PATH, origin="https://elsewhere.example").status == 403, "a foreign page with a remembered password")
    for first in ({"Do": "watch"}, {"Do": "log-in", "Token": "made-up"}, {"Do": "log-in", "Token": "a\r\nb: c"}):
        stranger = WebSocket(passive, PATH, authorization=None)
        stranger.send(json.dumps(first))
        expect(stranger.receive() is None, f"a stranger is told nothing after {first}")
    silent = WebSocket(passive, PATH, authorization=None)
    token = passive.client().call("GET", "users/onlooker/token")["Token"]
    with Stream(passive, token=token) as stream:
        expect(stream.hello["You"] == "onlooker" and not stream.hello["MayControl"], stream.hello)
        lines = stream.do(Do="watch", Kinds=["node", "log"], EveryMs=250)
        expect({line["Name"] for line in lines} == NAMES, "a browser's token opens all members")
        began = time.monotonic()
        for _ in range(16):
            stream.do(Do="history", Kinds=["journal"], Members=[own_id(passive)], Last=1)
        expect(time.monotonic() - began >= 1.5, "who may only look has the journal's files read ten times a second at most")
        expect("superuser" in stream.ask(Do="trace", Slow=True)[0].get("Why", ""), "only a superuser traces")
        for node, verb in itertools.product((passive, other), ("suspend", "resume", "kill", "revive")):
            status = node.client(authorization=onlooker).request("POST", f"/api/v3/system/actors/vip/{verb}?member={name_of(cluster, other)}")[0]
            expect(status == 403, f"who may look may not {verb}: {status}")
        status = passive.client(authorization=onlooker).request("POST", "/api/v3/system/restart?member=nobody")[0]
        expect(status == 403, f"the right is judged before any member is looked for: {status}")
        more = [WebSocket(passive, PATH + "?members=self", authorization=onlooker) for _ in range(24)]
        expect([one.status for one in more] == [101] * 23 + [503], "24 consoles a user")
        for one in more:
            one.close()
        status = passive.client(authorization="").request("POST", "/api/v3/system/actors/vip/kill?member=nobody")[0]
        expect(status == 401, f"a stranger learns no names: {status}")
        passive.client().call("GET", "info", headers={"X-Log-Token": "for-the-log", "X-Log-Request": "info"})
        samples = len(stream.of_kind("sampled"))
        stream.until(lambda: len(stream.of_kind("sampled")) > samples + 6, "more samples")
        expect(not stream.of_kind("log"), "the log needs a right of its own")
        active.client().call("DELETE", "users/onlooker")
        wait_for(lambda: stream.next() is None, 10, "the stream to end with the rights of its user", step=0)
    expect(silent.receive(DEADLINE) is None, "who does not log in is sent away")


def test_controls(cluster):
    active, passive, other = roles(cluster)
    target = name_of(cluster, other)
    events = WebSocket(active)
    events.send("register cluster.actor_control.*")
    events.receive()
    with Stream(passive) as stream:
        stream.do(Do="watch", Kinds=["finding", "journal", "log"])
        said = passive.client().call("POST", f"system/actors/rotation/suspend?member={target}&why=to+see")
        expect(said["Name"] == target and said["Member"] == own_id(other), said)
        expect(f"actors resume rotation --on {target}" in stream.finding("actor-suspended", target)["Remedy"], stream.findings())
        passive.client().call("POST", f"system/actors/rotation/resume?member={own_id(other)}")
        stream.no_finding("actor-suspended", target)
        entry = stream.until(lambda: stream.of_kind("journal", Event="actor_control"), "the control in the journal")[0]
        expect(entry["Name"] == target and entry["Principal"] == USER and entry["Text"].endswith(": to see"), entry)
        stream.until(lambda: any("actor_control" in line["Text"] for line in stream.of_kind("log", Name=target)), "its log line")
        passive.client().call("POST", f"system/actors/rotation/kill?member={target}&why=to+kill")
        fail_for_good(other, "rotation")
        stream.finding("actor-failed", target)
        passive.client().call("POST", f"system/actors/rotation/revive?member={target}&why=to+revive")
        stream.no_finding("actor-failed", target)
        for why in ("to kill", "to revive"):
            stream.until(lambda w=why: any(line["Text"].endswith(w) and line["Principal"] == USER
                                           for line in stream.of_kind("journal", Event="actor_control", Name=target)), why)
    expect("event=actor_last_messages name=rotation" in other.log_text(), "what the actor did last is not in the log")
    active.client().call("POST", "system/actors/health/kill?why=once")
    event = events.receive()
    expect(event["Key"] == own_id(active) and event["Object"]["Principal"] == USER, event)
    expect(passive.client().request("POST", "/api/v3/system/actors/vip/kill?member=nobody")[0] == 404, "an unknown member")


def test_bytes_that_are_no_text(cluster):
    """A reader closes a websocket for a frame that is no UTF-8, and so does a member that relays."""
    active, passive, _ = roles(cluster)
    with Stream(passive) as stream:
        stream.do(Do="watch", Kinds=["log"])
        for node in (active, passive):
            node.client().call("GET", "system/consensus/id", headers={"X-Log-Token": b"caf\xe9", "X-Log-Request": "info"})
            stream.until(lambda: stream.away() or any(r"caf\xe9" in line["Text"] for line in stream.of_kind("log", Name=name_of(cluster, node))),
                         "the line of the log")
        expect(not stream.of_kind("away"), stream.of_kind("away"))


def steps_of(stream, index):
    marks = [line for line in stream.do(Do="trace", Write=index) if line["Kind"] == "mark"]
    return {name: [mark for mark in marks if mark["Name"] == name] for name in NAMES}


def test_marks(cluster):
    active, passive, other = roles(cluster)
    client = passive.client()
    follower = {"received", "synced", "told", "committed", "applied"}
    with Stream(other) as stream:
        index = client.call("POST", "system/console/probe")["Index"]
        cluster.wait_at_rest()
        steps = steps_of(stream, index)
        on_active = [mark["Step"] for mark in steps[name_of(cluster, active)]]
        expect(on_active[:5] == ["received", "planned", "proposed", "sent", "sent"] and
               sorted(on_active[5:]) == ["answered", "applied", "committed", "heard", "heard", "synced"], on_active)
        expect({mark["Peer"] for mark in steps[name_of(cluster, active)] if mark["Step"] == "heard"} == {own_id(passive), own_id(other)}, steps)
        expect({mark["Step"] for mark in steps[name_of(cluster, other)]} == follower, steps)
        expect({mark["Step"] for mark in steps[name_of(cluster, passive)]} == follower | {"request read", "sent on", "answered"}, steps)
        expect("x-holdfast-index" not in client.request("POST", "/api/v3/system/console/probe")[1], "members keep that to themselves")
        with slow_call(other, "fdatasync", 0.04) as slowed:
            index = client.call("POST", "system/console/probe")["Index"]
            cluster.wait_at_rest()
        at = {mark["Step"]: mark["AtUs"] for mark in steps_of(stream, index)[name_of(cluster, other)]}
        expect(not slowed or at["synced"] - at["received"] >= 40_000, f"the slow sync shows: {at}")
        client = active.client()

        def body():
            wait_for(lambda: not active.unread(), 5, "the daemon to read the request's head")
            time.sleep(1)
            yield b'{"Name":"slowly"}'
        client.call("POST", "profiles", body())
        for _ in range(20):
            client.call("POST", "system/console/probe")
        slow = [line for line in stream.do(Do="trace", Slow=True, Members=[own_id(active)]) if line["Kind"] == "write"]
        expect(any(line["Path"] == "profiles" and line["TookUs"] > 600_000 and line["Principal"] == USER for line in slow), slow)


def test_trace_of_an_actor(cluster):
    active, passive, _ = roles(cluster)
    busy = threading.Event()

    def write():
        client = active.client()
        while not busy.wait(sized(0.005, 0)):
            client.call("POST", "system/console/probe")
    writer = threading.Thread(target=write)
    writer.start()
    try:
        with Stream(passive) as stream:
            stream.do(Do="trace", Actor="consensus", Members=[own_id(active)], Count=60, PerSecond=30, ForMs=300000)
            end = stream.until(lambda: stream.of_kind("traced"), "the end of the trace")[0]
            expect(end["Shown"] == len(stream.of_kind("message")) == 60 and end["LeftOut"] > 0, end)
            expect(stream.of_kind("message", Word="propose", From="replay"), "word and sender")
            stream.do(Do="trace", Actor="vip", Members=[own_id(active)], ForMs=300000, Count=5000)
            stream.do(Do="stop", Of=2)
            stream.until(lambda: stream.of_kind("traced", Id=2), "a stopped trace to end")
    finally:
        busy.set()
        writer.join()


def test_a_new_watch_misses_no_end(cluster):
    _, passive, _ = roles(cluster)
    finding = "actor-suspended", name_of(cluster, passive)
    with Stream(passive) as steady, Stream(passive) as changing:
        passive.client().call("POST", "system/actors/rotation/suspend")
        for stream in (steady, changing):
            stream.do(Do="watch", Kinds=["finding"])
            stream.finding(*finding)
        changing.do(Do="watch", Kinds=["node"])
        passive.client().call("POST", "system/actors/rotation/resume")
        steady.no_finding(*finding)
        repeated = changing.do(Do="watch", Kinds=["finding"])
        expect(any(line.get("Rule") == "default-password" for line in repeated), "the findings that stand were not repeated")
        changing.no_finding(*finding)


@pytest.mark.parametrize("command", [{"Do": "trace", "Slow": True}, {"Do": "history"}, {"Do": "trace", "Actor": "vip", "ForMs": 1}],
                         ids=["slowest", "history", "actor"])
def test_waits_only_for_the_addressed_members(cluster, command):
    active, passive, other = roles(cluster)

    def is_answered_before_the_member_is_away():
        with Stream(passive) as stream:
            stream.do(Do="trace", Slow=True)  # connects to all members
            freeze(other)
            try:
                stream.do(**command, Members=[own_id(active)])
            finally:
                os.kill(other.process.pid, signal.SIGCONT)
            return not stream.of_kind("away")
    wait_for(is_answered_before_the_member_is_away, 5, "an answer that did not wait for the stopped member")


def resident(node):
    return int(pathlib.Path(f"/proc/{node.process.pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGESIZE")


def a_trace_ends_with_its_client(node, stream):
    """All places for consoles are taken, and that of a stream is free only when its traces have ended."""
    def has_a_place():
        with contextlib.closing(WebSocket(node, PATH + "?members=self")) as another:
            return another.status == 101
    stream.do(Do="trace", Actor="consensus", Members=[own_id(node)], ForMs=300000, Count=5000, PerSecond=10)
    stream.until(lambda: stream.of_kind("message"), "the trace to run")
    expect(not has_a_place(), "a place is free")
    stream.socket.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    stream.socket.connection.close()  # a reset, as after SIGKILL
    wait_for(has_a_place, 1, "the end of the trace")


def queued_for(stream):
    """The bytes that the daemon's kernel holds for this client."""
    port = f":{stream.socket.connection.getsockname()[1]:04X}"
    with open("/proc/net/tcp") as table:
        return sum(int(row[4].partition(":")[0], 16) for row in map(str.split, table) if row[2].endswith(port))


def test_no_secret_is_told(cluster):
    active, passive, _ = roles(cluster)
    word = "a made-up password of the test"
    with Stream(passive) as stream:
        stream.do(Do="watch", Kinds=["node", "actor", "link", "vip", "file", "finding", "journal", "log"], EveryMs=250)
        for actor in ("api", "replay", "consensus"):
            stream.do(Do="trace", Actor=actor)
        credential = add_user(cluster, "discreet", word, ("*", "*"))
        client = passive.client(authorization=credential)
        token = client.call("GET", "users/discreet/token")["Token"]
        client.call("PUT", "users/discreet/password", {"Password": word + " 2"})
        client.request("GET", "/api/v3/info")
        token_after = passive.client(authorization=basic("discreet", word + " 2")).call("GET", "users/discreet/token")["Token"]
        passive.client(authorization="Bearer " + token_after).call("POST", f"profiles?token={token_after}", {"Name": "by-token"})
        passive.client(authorization="Bearer " + token_after).call("POST", "system/actors/vip/resume?member=" + own_id(active))
        WebSocket(passive, f"/api/v3/ws?token={token_after}", authorization=None).close()
        with Stream(passive, token=token_after) as browser:
            browser.do(Do="history")
            browser.ask(Do="log-in", Token=token_after)
        stream.do(Do="trace", Slow=True)
        stream.do(Do="history")
        stream.until(lambda: stream.of_kind("message"), "a line of a trace")
    told = json.dumps(stream.lines + browser.lines).encode()
    told += b"".join(path.read_bytes() for node in cluster.nodes for path in (node.log_path, *(node.root / "journal").iterdir()))
    key = active.client().call("GET", "users/discreet")["Secret"]
    for secret in (word, PASSWORD, key, token, token_after, credential.split()[1], active.state_file()["Token"]):
        expect(not holds(told, secret), "a secret is in the stream, the journal or the log")


def test_members_die(cluster):
    active, passive, other = roles(cluster)
    lost = name_of(cluster, active)
    with Stream(passive) as stream:
        stream.do(Do="watch", Kinds=["node", "finding", "journal"], EveryMs=250)
        before = set(stream.findings())
        active.kill()
        expect(f"ha remove {own_id(active)}" in stream.finding("member-away", lost)["Remedy"], stream.findings())
        heir = cluster.active()
        begun = len(stream.of_kind("node"))
        stream.until(lambda: len(stream.of_kind("node")) > begun + 2 * 4 * 4, "the hold times to pass")
        stream.until(lambda: set(stream.findings()) - before == {("member-away", lost)} and stream.away() == {lost}, "one finding alone")
        moves = [(line["Name"], line["Text"]) for line in stream.of_kind("journal", Event="active_changed") if f"from {lost}" in line["Text"]]
        expect(sorted(name for name, _ in moves) == sorted(NAMES - {lost}) and all("became unreachable" in text for _, text in moves),
               moves)
        status, _, body = heir.client().request("POST", "/api/v3/system/actors/replay/suspend")
        expect(status == 409 and b"--force" in body, f"nobody could take over: {status} {body}")
        os.kill(other.process.pid, signal.SIGSTOP)
        expect("ha remove" not in stream.finding("no-quorum")["Remedy"], "nobody can be removed now")
        stream.finding("member-away", name_of(cluster, other))
        stream.until(lambda: stream.away() == NAMES - {name_of(cluster, passive)}, "a member that hangs to be away")
        os.kill(other.process.pid, signal.SIGCONT)
        active.start(wait=False)
        stream.until(lambda: not stream.away() and set(stream.findings()) <= before, "all to be well again")
        started = stream.until(lambda: stream.of_kind("journal", Name=lost, Event="started"), "what happened while it was away")
        expect("was killed" in started[-1]["Text"], started)
    successor = next(node for node in cluster.nodes if node is not cluster.active())
    cluster.active().client().call("POST", f"system/consensus/transfer/{own_id(successor)}")
    wait_for(lambda: sum("transferred it" in line["Text"] for line in journal_of(passive)[-12:]) >= 3, 10, "the hand-over in all journals")
    kept = [(line["Node"], line["Entry"], line["Text"]) for line in journal_of(passive)]
    for node in cluster.nodes:
        node.terminate()
    serve(*(node.start(wait=False) for node in cluster.nodes))
    cluster.active()
    for node in (active, other):
        again = [(line["Node"], line["Entry"], line["Text"]) for line in journal_of(node)]
        expect([one for one in again if one in kept] == kept, "one order, from any member and after a restart of all")
    expect(sum("the previous run stopped cleanly" in text for *_, text in again) == 3, again[-12:])


def test_clients_that_do_not_read(cluster):
    """The kernel would take megabytes for each of them, so the test asks for the journal until it takes no more."""
    active, _, _ = roles(cluster)
    client = active.client()
    for _ in range(500):
        client.call("POST", "system/actors/vip/resume?why=" + "x" * 500)
    alone = resident(active)
    stalled = [Stream(active, query="?members=self") for _ in range(50)]
    for stream in stalled:
        stream.socket.connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        stream.socket.send(json.dumps({"Do": "watch", "EveryMs": 250, "Kinds": ["node", "actor"]}))
    for _ in range(30):
        stalled[0].socket.send(json.dumps({"Do": "history", "Kinds": ["journal"], "Last": 500}))
    with Stream(active) as reader:
        reader.do(Do="watch", Kinds=["node"], EveryMs=250, Members=[own_id(active)])
        reader.until(lambda: len(reader.of_kind("node")) >= 8, "samples for a client that reads")
        before = resident(active)
        reader.until(lambda: len(reader.of_kind("node")) >= sized(10, 20), "more of them")
        grown = resident(active) - before
        print(f"50 clients that do not read: {(before - alone) >> 10} KiB for their connections, {grown >> 10} KiB more later", flush=True)
        figure("memory growth with 50 consoles that do not read", grown >> 10, at_most=2048, unit="KiB")
        queued = {}  # by the number of samples

        def is_full():
            samples = len(reader.of_kind("node"))
            return queued.setdefault(samples, queued_for(stalled[0])) == queued.get(samples - 8)
        reader.until(is_full, "the kernel to take nothing during eight samples")
        more = [WebSocket(active, PATH + "?members=self") for _ in range(14)]
        expect(more[-1].status == 503 and more[0].status == 101, "64 consoles a member")
        a_trace_ends_with_its_client(active, reader)
    stalled[0].socket.connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 20)
    stalled[0].socket.connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_WINDOW_CLAMP, 1 << 20)  # it does not grow with the buffer
    gap = stalled[0].until(lambda: stalled[0].lines[-1]["Kind"] == "gap" and stalled[0].lines[-1], "the word on what was dropped")
    expect(gap["Dropped"] > 0, gap)
    for one in (*more, *(stream.socket for stream in stalled)):
        one.close()
