"""What one changed key costs when many clients watch its prefix, by the number of keys."""
import contextlib
import json
import time
from typing import Any

from systems import Holdfast, b64, cpu_seconds
from wire import Connection, request

from harness import USER

WATCHERS = 500
BATCH = 1000
IDLE_SECONDS, IDLE_CORES = 0.2, 0.02


def start(stack: contextlib.ExitStack, bench: Any, keys: int) -> Any:
    system = Holdfast(bench.daemon, stack.enter_context(bench.folder()))
    stack.callback(system.stop)
    node = system.start().leader()
    for first in range(0, keys, BATCH):
        node.client().call("POST", "kv", {"Changes": [{"Key": f"site/{number:06}", "Value": b64("first")}
                                                      for number in range(first, first + BATCH)]})
    return node


def cpu_once_idle(node: Any) -> float:
    """The daemon's CPU seconds, once it has done all that it was asked."""
    used: float = cpu_seconds(node.process.pid)
    for _ in range(int(60 / IDLE_SECONDS)):
        time.sleep(IDLE_SECONDS)
        before, used = used, cpu_seconds(node.process.pid)
        if used - before < IDLE_SECONDS * IDLE_CORES:
            return used
    raise AssertionError("the daemon does not become idle")


def measure(node: Any, value: str) -> dict[str, float]:
    client = node.client()
    token = client.call("GET", f"users/{USER}/token")["Token"]
    cursor = client.call("GET", "kv?prefix=unused/")["Cursor"]
    with contextlib.ExitStack() as stack:
        watchers = []
        for _ in range(WATCHERS):  # the first request takes a connection out of the limit on unauthenticated ones
            watchers.append(stack.enter_context(contextlib.closing(Connection(node))))
            watchers[-1].socket.sendall(request("GET", "kv/site/000000", token))
            assert watchers[-1].response()[0] == 200, "a watcher was not admitted"
        connected = cpu_once_idle(node)
        for watcher in watchers:
            watcher.socket.sendall(request("GET", f"kv?prefix=site/&after={cursor}", token, headers="Prefer: wait=100"))
        waiting = cpu_once_idle(node)
        client.call("PUT", "kv/site/000777", value)
        responses = [watcher.response() for watcher in watchers]
        answered = cpu_once_idle(node)
    for body in {body for status, body in responses if status == 200}:
        changes = [(key["Key"], key["Value"]) for key in json.loads(body)["Keys"]]
        assert changes == [("site/000777", b64(value))], f"a watcher got {body[:200]!r}"
    return {"start": 1000 * (waiting - connected), "change": 1000 * (answered - waiting),
            "failed": sum(status != 200 for status, _ in responses)}


def key_watch(bench: Any) -> None:
    """One changed key with 500 long polls of its prefix, among 20,000 keys and among 2,000."""
    small, large = 2000, 20000
    with contextlib.ExitStack() as stack:
        nodes = [start(stack, bench, keys) for keys in (small, large)]
        rounds = [[measure(node, f"round {number}") for node in nodes] for number in range(2 * bench.options.rounds - 1)]
    for field, name in (("change", f"CPU for one change, {WATCHERS} watchers"), ("start", f"CPU to start {WATCHERS} watches")):
        theirs, ours = ([run[size][field] for run in rounds] for size in range(2))
        bench.table.add(f"{large:,}: {name}", "ms", ours, theirs, ("ratio", "<=", 1.5), f"{small:,} keys")
    bench.table.add("watchers without status 200, all rounds", "", [sum(one["failed"] for run in rounds for one in run)],
                    goal=("worst", "<=", 0))
