"""Members that are far apart, or joined by narrow links. Root only."""
import base64
import contextlib
import json
import os
import statistics
import time
import types
from collections.abc import Callable, Iterator
from typing import Any

from distant_hosts import DistantHosts
from file_client import BLOCK, Member, upload
from file_rig import Writes, in_tree, is_root, members, quiet_p99, rest
from harness import PASSWORD, USER, Client
from systems import wait_for
from wire import Connection, Conversation, converse, request

from sections.files_links import terms

ROUND_TRIP = 0.08
ETCD_PORT = 2379
VALUE = 256 << 10
PATIENCE = 600


@contextlib.contextmanager
def distant_members(bench: Any, *options: str) -> Iterator[tuple[DistantHosts, Any]]:
    with DistantHosts(3, "far", "10.213.80") as hosts, members(bench, "ours", hosts=hosts, started=False) as ours:
        for node in ours.nodes:
            node.extra += options
        yield hosts, ours.start()


def reshape(hosts: DistantHosts, ours: Any, *link: float) -> None:
    """With a restart, so that neither the members nor their connections remember the earlier link."""
    ours.stop()
    hosts.shape(*link)
    ours.cluster.start()
    ours.cluster.wait_at_rest(PATIENCE)


def follower_of(ours: Any) -> Any:
    leader = ours.leader()
    return next(node for node in reversed(ours.nodes) if node is not leader)


def put_concurrently(target: Any, put: Callable[[int], bytes], count: int, clients: int = 8) -> list[float]:
    """Seconds that each put took."""
    taken = []

    def conversation(first: int) -> Conversation:
        for number in range(first, count, clients):
            message, began = put(number), time.monotonic()
            status, body = yield message
            assert status < 300, body
            taken.append(time.monotonic() - began)
    with contextlib.ExitStack() as stack:
        converse([(stack.enter_context(contextlib.closing(Connection(target))), conversation(first))
                  for first in range(min(clients, count))])
    return taken


def native_put(node: Any, size: int) -> Callable[[int], bytes]:
    token = node.client().call("GET", f"users/{USER}/token")["Token"]
    return lambda number: bytes(request("PUT", f"kv/{size}/{number}", token, os.urandom(size), "Content-Type: application/octet-stream"))


def etcd_put(node: Any) -> Callable[[int], bytes]:
    login = Client(node.address, ETCD_PORT).request("POST", "/v3/auth/authenticate", {"name": USER, "password": PASSWORD})
    token = json.loads(login[2])["token"]

    def put(number: int) -> bytes:
        body = json.dumps({"key": base64.b64encode(b"key%d" % number).decode(), "value": "dmFsdWU="})
        return f"POST /v3/kv/put HTTP/1.1\r\nHost: bench\r\nAuthorization: {token}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()
    return put


def write_keys(ours: Any, size: int, value: int = VALUE) -> None:
    leader = ours.leader()
    put_concurrently(leader, native_put(leader, value * 3 // 4), size // value)  # values are stored in base64


def outrun(ours: Any, late: Any, size: int, value: int = VALUE) -> None:
    """Stops that member and overwrites `size` bytes of keys until it needs a snapshot. The log keeps two generations."""
    leader = ours.leader()
    late.kill()
    write_keys(ours, size, value)
    while not (leader.wal / "log.2").exists():
        write_keys(ours, size // 4, value)
    wait_for(lambda: not (leader.wal / "log.0").exists(), PATIENCE, "the first generation to be dropped")


def snapshot_rate(late: Any) -> float:
    """Starts that member. MB/s from its acceptance of the snapshot until it has stored the last byte."""
    known = len(late.log_text())
    late.start(wait=False)
    line = wait_for(lambda: late.log_text()[known:].partition("snapshot_receiving")[2], PATIENCE, "a snapshot", step=0.01)
    began, size = time.monotonic(), int(line.partition("bytes=")[2].split()[0])

    def stored() -> bool:
        with contextlib.suppress(FileNotFoundError):
            return any(path.stat().st_size == size for path in late.wal.glob("base.*"))
        return False
    wait_for(stored, PATIENCE, "the snapshot's last byte", step=0.01)
    return size / 1e6 / (time.monotonic() - began)


def fetch_rate(hosts: DistantHosts, late: Any, name: str, size: int) -> float:
    """Starts that member, which lacks the file. MB/s from its first 100 kB until the file is in its tree."""
    before = hosts.received[late.host]
    late.start(wait=False)
    wait_for(lambda: hosts.received[late.host] > before + 100_000, PATIENCE, "the copy to begin", step=0.01)
    began = time.monotonic()
    wait_for(in_tree(late, name).exists, PATIENCE, "the file", step=0.01)
    return size / 1e6 / (time.monotonic() - began)


def arrival_rate(hosts: DistantHosts, late: Any, size: int) -> float:
    """MB/s at which that member receives `size` bytes, after the next MiB."""
    first = hosts.received[late.host] + BLOCK
    wait_for(lambda: hosts.received[late.host] > first, PATIENCE, "the transfer to begin", step=0.01)
    began = time.monotonic()
    wait_for(lambda: hosts.received[late.host] > first + size, PATIENCE, "the transfer", step=0.01)
    return size / 1e6 / (time.monotonic() - began)


def put_rows(bench: Any, ours: Any) -> None:
    for role, node, goal in (("active member", ours.leader(), 1.15), ("follower", follower_of(ours), 2.2)):
        gateway = types.SimpleNamespace(address=node.address, api_port=ETCD_PORT)
        for port, target, put in (("native keys", node, native_put(node, 64)), ("etcd port", gateway, etcd_put(node))):
            median = statistics.median(put_concurrently(target, put, 160))
            bench.table.add(f"8 clients' puts at 80 ms, {port}, {role}", "ms", [median * 1000], [ROUND_TRIP * 1000], ("ratio", "<=", goal),
                            peer="one round trip")


def long_links(bench: Any) -> None:
    """Members 80 ms apart: files and a snapshot against one TCP stream, and concurrent puts in round trips."""
    if not is_root():
        return
    size = (16 if bench.options.quick else 128) * BLOCK
    with distant_members(bench, "--timing", "wan", "--etcd-port", str(ETCD_PORT), "--log-limit", f"{size // BLOCK}MiB") as (hosts, ours):
        reshape(hosts, ours, ROUND_TRIP)
        put_rows(bench, ours)
        plain, uploads = [], []
        for number in range(bench.options.rounds):
            plain.append(hosts.tcp_rate(size))
            uploads.append(size / 1000 / upload(Member(ours.leader()), f"file-{number}", size)[0])
            rest(ours, f"file-{number}")

        def add(name: str, rates: list[float]) -> None:
            bench.table.add(f"{name} at 80 ms", "MB/s", rates, plain, ("ratio", ">=", 0.7), peer="one TCP stream")
        add("upload", uploads)
        late = follower_of(ours)
        late.kill()
        upload(Member(ours.leader()), "missed", size)
        add("missed file", [fetch_rate(hosts, late, "missed", size)])
        late.kill()
        hosts.shape(0)
        ours.fill(size * 3 // 4 // VALUE, VALUE)  # keys have a smaller quota
        outrun(ours, late, size // 4)
        hosts.shape(ROUND_TRIP)
        add("snapshot", [snapshot_rate(late)])
        add("log catch-up", [arrival_rate(hosts, late, size)])


def narrow_links(bench: Any, mbit: float = 4, round_trip: float = 0.02, loss: float = 0) -> None:
    """Members that send 4 Mbit/s: small writes, elections and wasted bytes during an upload, a log catch-up and a snapshot."""
    if not is_root():
        return
    size, value = max(3 * BLOCK, int(mbit * BLOCK)), 4096
    with distant_members(bench, "--log-limit", f"{2 * size // BLOCK}MiB") as (hosts, ours):
        ours.fill(1, 64)
        reshape(hosts, ours, round_trip, mbit, loss)
        late, quiet = follower_of(ours), quiet_p99(ours, bench.options.seconds)
        first_term = terms(ours)

        def measure(name: str, transfer: Callable[[], object]) -> None:
            hosts.shape(round_trip, mbit, loss)
            before, began = hosts.received[late.host], time.monotonic()
            with Writes(ours) as writes:
                transfer()
            received = hosts.received[late.host] - before
            bench.table.add(f"p99 of puts during {name}, {mbit:g} Mbit/s", "ms", [writes.p99()], [quiet], peer="idle link",
                            note=f"median {statistics.median(writes.taken):.0f} ms, {writes.failed} failed")
            bench.table.add("  useful rate", "Mb/s", [size * 8e-6 / (time.monotonic() - began)], [mbit], peer="the link")
            bench.table.add("  bytes received", "MB", [received / 1e6], [size / 1e6], ("ratio", "<=", 1.5), peer="the data")
            hosts.shape(0)
            ours.cluster.wait_at_rest(PATIENCE)

        def catch_up() -> None:
            late.start(timeout=PATIENCE)
            client = late.client()
            wait_for(lambda: client.request("GET", "/api/v3/profiles/last?consistency=local")[0] == 200, PATIENCE, "the log", step=0.1)
        measure("an upload", lambda: upload(Member(ours.leader()), "narrow", size))
        rest(ours, "narrow")
        late.kill()
        write_keys(ours, size, value)
        ours.cluster.put(ours.leader(), "last", "")
        measure("a log catch-up", catch_up)
        outrun(ours, late, size, value)
        measure("a snapshot", lambda: snapshot_rate(late))
        bench.table.add("elections", "", [terms(ours) - first_term], goal=("value", "<=", 0))
