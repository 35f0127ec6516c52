#!/usr/bin/env python3
"""Several request loops and the fast path (architecture §2): busy connections are spread, and a client notices nothing of it.

    request_loops.py DAEMON [COUNTING_LIBRARY]
"""
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import pathlib
import re
import signal
import socket
import struct
import subprocess
import sys
import threading
import time

import _paths  # noqa: F401
from cluster_harness import Cluster
from core_thread import held, threads
from costly import basic
from harness import BASIC, Workplace, client_context, skip_part, wait_for
from steady import STEADY_ACTIVE, freeze
from timing import DEADLINE, figure, sized

LOOPS = ["--io-threads", "4"]
TRANSPORT = (OSError, http.client.HTTPException)


def answered(node):
    """Requests on the fast path, by loop."""
    text = node.client().request("GET", "/metrics")[2].decode()
    return [int(count) for count in re.findall(r"^holdfast_fast_requests_total{.*} (\d+)$", text, re.MULTILINE)]


def keep_busy(clients, path, rounds=45):
    """Long enough for each to be spread: 4 requests until the fast path, 32 on the first loop."""
    for _, client in itertools.product(range(rounds), clients):
        client.call("GET", path)


def side_by_side(work, count):
    with concurrent.futures.ThreadPoolExecutor(count) as pool:
        return list(pool.map(work, range(count)))


class Wire:
    """A connection that sends what it is told, however many requests that is."""

    def __init__(self, node):
        self.socket = client_context().wrap_socket(socket.create_connection((node.address, node.api_port), DEADLINE))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.file = self.socket.makefile("rb")

    @staticmethod
    def request(method, path, body=None, more=""):
        text = "" if body is None else json.dumps(body)
        return (f"{method} /api/v3/{path} HTTP/1.1\r\nHost: node\r\nAuthorization: {BASIC}\r\nContent-Type: application/json\r\n"
                f"Content-Length: {len(text)}\r\n{more}\r\n{text}").encode()

    def answer(self):
        status = int(self.file.readline().split()[1])
        return status, self.file.read(int(http.client.parse_headers(self.file)["Content-Length"]))


def spread(node):
    """Whoever was answered finds his write on every loop."""
    def write(number):
        writer, reader = node.client(), node.client()
        writer.call("POST", "profiles", {"Name": f"own{number}"})
        for count in range(120):
            writer.call("PUT", f"profiles/own{number}", {"Description": str(count)})
            assert reader.call("GET", f"profiles/own{number}")["Description"] == str(count)
    side_by_side(write, 4)
    wait_for(lambda: len(counts := answered(node)) == 4 and all(counts), 10, "every loop to have answered")
    assert {"loop 2", "loop 4", "links", "core"} <= set(threads(node))


def one_object(node):
    """Writers on different loops lose no change of one another, and none is refused."""
    admin = node.client()
    admin.call("POST", "profiles", {"Name": "hot", "Meta": {"first": ""}})

    def write(number):
        client = node.client()
        for count in range(40):
            keep_busy([client], "profiles/hot", 40 if count % 20 == 0 else 0)
            client.call("PATCH", "profiles/hot", [{"op": "add", "path": f"/Meta/{number}-{count}", "value": ""}])
    side_by_side(write, 8)
    assert len(admin.call("GET", "profiles/hot")["Meta"]) == 1 + 8 * 40


def one_token(node):
    """A rule that is checked by a search holds among writers on different loops: two reservations never share a token."""
    clients = [node.client() for _ in range(4)]
    for number, client in enumerate(clients):
        client.call("POST", "reservations", {"Addr": f"192.0.2.{number + 1}", "Strategy": "MAC", "Token": f"own{number}"})
    together = threading.Barrier(len(clients), timeout=DEADLINE)

    def claim(number):
        statuses = []
        for count in range(5):
            keep_busy([clients[number]], "profiles/hot")
            together.wait()
            body = {"Addr": f"192.0.2.{number + 1}", "Strategy": "MAC", "Token": f"shared{count}"}
            statuses.append(clients[number].request("PUT", f"/api/v3/reservations/192.0.2.{number + 1}", body)[0])
        return statuses
    for statuses in zip(*side_by_side(claim, len(clients))):
        assert sorted(statuses) == [200, 422, 422, 422], statuses


def filters(node):
    """Clients that bring one param's index up to date at the same time each find their own last write, and not the one before."""
    admin = node.client()
    for number in range(300):  # a kind with fewer objects is scanned
        admin.call("POST", "profiles", {"Name": f"racked{number}", "Params": {"rack": "none"}})

    def move(number):
        client, name = node.client(), f"racked{number}"
        for count in range(40):
            client.call("PUT", f"profiles/{name}", {"Params": {"rack": f"r{number}-{count}"}})
            found = [[row["Name"] for row in client.call("GET", f"profiles?rack=r{number}-{each}")] for each in (count - 1, count)]
            assert found == [[], [name]], found
    side_by_side(move, 4)


def rights(node):
    """A right that was taken away, by a write on whichever loop, is gone for the next request on all of them."""
    admins = [node.client() for _ in range(3)]
    claims = [{"scope": "profiles", "action": "get", "specific": "global"}]
    admins[0].call("POST", "roles", {"Name": "reader", "Claims": claims})
    admins[0].call("POST", "users", {"Name": "guest", "Roles": ["reader"]})
    admins[0].call("PUT", "users/guest/password", {"Password": "guest-word"})
    guests = [node.client(authorization=basic("guest", "guest-word")) for _ in range(4)]
    for admin in admins:
        keep_busy(guests + admins, "profiles/global")
        assert {guest.request("GET", "/api/v3/profiles/hot")[0] for guest in guests} == {403}
        admin.call("PUT", "roles/reader", {"Claims": []})
        assert {guest.request("GET", "/api/v3/profiles/global")[0] for guest in guests} == {403}
        admin.call("PUT", "roles/reader", {"Claims": claims})

    for other, status in ((basic("guest", "guest-word"), 403), ("", 401), (BASIC + "x", 403)):
        keep_busy(admins, "profiles/hot")
        for admin in admins:  # the connection does not lend its log-in
            assert admin.request("GET", "/api/v3/profiles/hot", headers={"Authorization": other})[0] == status
    keep_busy(admins, "profiles/hot")
    for admin in admins:
        assert admin.request("PUT", "/api/v3/profiles/hot", {}, {"Origin": "https://elsewhere.example"})[0] == 403

    token = admins[0].call("GET", "users/guest/token?ttl=2")["Token"]
    ends = int(time.time()) + 2
    holders = [node.client(authorization="Bearer " + token) for _ in range(3)]
    for holder in itertools.cycle(holders):
        asked = time.time()
        if holder.request("GET", "/api/v3/profiles/global")[0] == 403:
            break
        assert asked < ends, "a token outlived its end"
        time.sleep(sized(0.002, 0))


def pipelined(node):
    """Requests that leave the fast path, by their head, their size or their answer, are done once and in order."""
    admin = node.client()
    admin.call("POST", "profiles", {"Name": "large", "Description": "x" * 100_000})
    admin.call("POST", "profiles", {"Name": "middle", "Description": "x" * 15_000})
    odd = [(Wire.request("GET", "profiles/large"), 200), (Wire.request("GET", "profiles?Name=hot"), 200),
           (Wire.request("GET", "profiles/absent"), 404), (Wire.request("PUT", "profiles/hot", {"Description": "y" * 9000}), 200)]
    wires, due = [Wire(node) for _ in range(3)], []
    for number, wire in enumerate(wires):
        talk = []
        for count, other in enumerate(odd):
            talk += [(Wire.request("GET", "profiles/middle"), 200)] * 70 + [other]  # more than the kernel takes unread
            talk += [(Wire.request("POST", "profiles", {"Name": f"once{number}-{count}"}), 201)]
        talk += [(Wire.request("GET", "profiles/hot"), 200)] * 40
        talk += [(Wire.request("PUT", "profiles/hot", {}, "Transfer-Encoding: gzip\r\n"), 400)]
        wire.socket.sendall(b"".join(request for request, _ in talk))
        due.append([status for _, status in talk])
    for wire, statuses in zip(wires, due):
        assert [wire.answer()[0] for _ in statuses] == statuses
        assert wire.file.read() == b""


def role_moves(place):
    """A stop under load loses nothing and resets nobody; a member that has ceased to vote alone asks before it answers a read."""
    cluster = Cluster(place, extra=[*LOOPS, *STEADY_ACTIVE]).form()
    active, over = cluster.active(), threading.Event()

    def write(number):
        client, done = active.client(), -1
        client.call("POST", "profiles", {"Name": f"w{number}", "Description": "-1"})
        with contextlib.suppress(ConnectionRefusedError):
            while not over.wait(sized(0.002, 0)):
                if client.request("PUT", f"/api/v3/profiles/w{number}", {"Description": str(done + 1)})[0] == 200:
                    done += 1
        return done
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        try:
            writers = [pool.submit(write, number) for number in range(4)]
            wait_for(lambda: sum(answered(active)[1:]) > 0, 30, "writes on further loops", 0.1)
            assert active.terminate() == 0
        finally:
            over.set()
    client = cluster.active(without=[active]).client()
    for number, writer in enumerate(writers):
        assert int(client.call("GET", f"profiles/w{number}")["Description"]) >= writer.result()

    last = cluster.active(without=[active])
    keep_busy([client], "profiles/w0", 10)
    freeze(next(node for node in cluster.nodes if node not in (active, last)))
    assert client.request("GET", "/api/v3/profiles/w0")[0] == 503


def arrival_before_the_close(place):
    """A client that connects after the last accept of a stopping daemon is refused, not reset."""
    node = place.node().start(["env", "LSAN_OPTIONS=detect_leaks=0"])  # LeakSanitizer fails in a process that exits under strace
    trace = place.path / "trace"
    rows = map(str.split, pathlib.Path("/proc/net/tcp").read_text().splitlines() + pathlib.Path("/proc/net/tcp6").read_text().splitlines())
    listeners = [f"--trace-path=socket:[{row[9]}]" for row in rows if row[1].endswith(f":{node.api_port:04X}") and row[3] == "0A"]
    with trace.open("w") as output:
        tracer = subprocess.Popen(["strace", "-f", *listeners, "-e", "trace=close", "-e", "inject=close:delay_enter=500000",
                                   "-p", str(node.process.pid)], stderr=output)
    wait_for(lambda: "attached" in trace.read_text() or tracer.poll() is not None, 10, "strace to attach")
    if tracer.poll() is not None:
        skip_part(f"a slow close: {trace.read_text()}")
        return
    node.process.terminate()
    wait_for(lambda: "close(" in trace.read_text(), 10, "the close of the listener", 0.01)
    with contextlib.suppress(ConnectionRefusedError):
        node.client().connect()
        raise AssertionError("the listener is still open")
    tracer.wait(DEADLINE)


def hung_loop(place):
    """R2: a further loop that hangs leaves its clients without answers, so the role goes as it does for the first."""
    cluster = Cluster(place, extra=[*LOOPS, *STEADY_ACTIVE]).form()
    active = cluster.active()
    clients = [active.client() for _ in range(2)]
    wait_for(lambda: keep_busy(clients, "profiles/global") or "loop 2" in threads(active), 20, "a second loop")
    with held(active, "loop 2"):
        wait_for(lambda: "its request event loop has been stalled" in active.log_text(), 20, "the member to notice", 0.1)
        wait_for(lambda: cluster.active(without=[active]) is not active, 20, "the role to go")


def reads_alone(node):
    """A node that votes alone answers linearizable reads without a message to the core."""
    def messages():
        text = client.request("GET", "/metrics")[2].decode()
        return int(re.search(r'^holdfast_actor_messages_total{[^}]*"replay"[^}]*} (\d+)$', text, re.MULTILINE).group(1))
    client = node.client()
    before = messages()
    keep_busy([client], "profiles/global", 1000)
    assert messages() - before < 500


def allocations(place, library):
    """What a put of one of 32 clients allocates, on all threads. They send while the daemon is stopped, and so come together."""
    counts = place.path / "counts"
    counts.write_bytes(bytes(16))
    node = place.node("counted", extra=["--io-threads", "1"]).start(["env", f"LD_PRELOAD={library}", f"HOLDFAST_COUNTS={counts}"])
    wires = [Wire(node) for _ in range(32)]
    for number, wire in enumerate(wires):
        wire.socket.sendall(wire.request("POST", "profiles", {"Name": f"bench-{number}"}))
        assert wire.answer()[0] == 201
    each = []
    for count in range(sized(20, 60)):
        freeze(node)
        before = struct.unpack("=2Q", counts.read_bytes())
        for number, wire in enumerate(wires):
            wire.socket.sendall(wire.request("PUT", f"profiles/bench-{number}", {"Description": f"{count:64}"}))
        node.process.send_signal(signal.SIGCONT)
        assert {wire.answer()[0] for wire in wires} == {200}
        each.append([(now - then) / len(wires) for now, then in zip(struct.unpack("=2Q", counts.read_bytes()), before)])
    every, frames = sorted(each)[len(each) // 10]  # timers and pauses of the machine only add
    assert every > 10, "the library does not count the daemon's allocations"
    figure("put: heap allocations", every, at_most=45, unit="allocations")
    figure("put: coroutine and handler frames", frames, at_most=12, unit="allocations")


def main():
    with Workplace(sys.argv[1]) as place:
        node = place.node(extra=LOOPS).start()
        for part in (spread, one_object, one_token, filters, rights, pipelined, reads_alone):
            part(node)
        assert node.terminate() == 0
    for part in (role_moves, arrival_before_the_close, hung_loop):
        with Workplace(sys.argv[1]) as place:
            part(place)
    for library in sys.argv[2:]:
        with Workplace(sys.argv[1]) as place:
            allocations(place, library)
    print("ok")


if __name__ == "__main__":
    main()
