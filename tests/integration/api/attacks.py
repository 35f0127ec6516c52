#!/usr/bin/env python3
"""Floods against one node and against three members, with an honest client beside them: its writes stay quick, no
leader changes, memory stays bounded, and soon after the flood everything is as before.

    attacks.py DAEMON [--full] [--only KIND]

The short form sends enough to be seen where a bound is missing, and looks at the median of the writes, which a busy
machine does not spoil; --full sends what one host can, and looks at the p99. Floods run in
processes of their own (flood.py), at the lowest priority: the bounds are tested, not the scheduler.
"""
import argparse
import base64
import contextlib
import http.client
import pathlib
import re
import resource
import subprocess
import sys
import threading
import time

import _paths  # noqa: F401
from cluster_harness import STEADY, Cluster
from harness import Workplace, client_context, wait_for
from timing import DEADLINE, figure

MEMORY_KB = 256 * 1024
SLOWER = 10  # times as long as without a flood may an honest write take
FLOOR = 0.25  # s: a busy machine makes so much by itself
FULL_FLOOR = 0.03  # s: one with nothing else to do
BACK_TO_NORMAL = 10.0
TRANSPORT = (OSError, http.client.HTTPException)
#        flood       short  full
FLOODS = (("idle", 700, 5000), ("passwords", 100, 200), ("readers", 80, 200), ("uploads", 70, 200),
          ("patterns", 20, 100), ("filters", 0, 20), ("patches", 0, 20))  # costly.py has the short form of these two
LARGE = 5 << 20  # bytes of what slow readers ask for


def resident_kb(node, what="VmHWM"):
    """The most since forget_peak(), or with VmRSS now."""
    text = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return int(re.search(rf"^{what}:\s+(\d+)", text, re.M).group(1))


def forget_peak(node):
    pathlib.Path(f"/proc/{node.process.pid}/clear_refs").write_text("5")


def metric(client, name):
    text = client.request("GET", "/metrics")[2].decode()
    return float(re.search(rf"^{name} (\S+)$", text, re.M).group(1))


class Honest:
    """Writes small objects one after the other until it is told to stop."""

    def __init__(self, node):
        self.client = node.client()
        self.times, self.failures = [], []
        self.done = threading.Event()
        self.thread = threading.Thread(target=self.run)

    def run(self):
        number = 0
        while not self.done.is_set():
            number += 1
            began = time.monotonic()
            try:
                status, _, data = self.client.request("PUT", "/api/v3/profiles/honest",
                                                      {"Name": "honest", "Description": str(number)})
                if status != 200:
                    self.failures.append((status, data[:200]))
            except TRANSPORT as error:
                self.failures.append(repr(error))
            self.times.append(time.monotonic() - began)
            self.done.wait(0.005)

    def __enter__(self):
        self.thread.start()
        wait_for(lambda: self.times, 10, "the first honest write")
        return self

    def __exit__(self, *_):
        self.done.set()
        self.thread.join()
        self.client.close()

    def time(self, part):
        """Within which that part of the writes was done."""
        return sorted(self.times)[int(len(self.times) * part)]


@contextlib.contextmanager
def flood(node, kind, count):
    """Goes on inside the block; begins when `count` clients have done what they could."""
    script = pathlib.Path(__file__).with_name("flood.py")
    with subprocess.Popen([sys.executable, str(script), kind, node.address, str(node.api_port), str(count)],
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.stdin.close()
            process.wait(DEADLINE)


def first_login(node):
    """Somebody who has never logged in here, from another address than the flood's."""
    connection = http.client.HTTPSConnection(node.address, node.api_port, timeout=DEADLINE, context=client_context(),
                                             source_address=("127.0.0.77", 0))
    connection.request("GET", "/api/v3/info", headers={"Authorization": "Basic " +
                                                       base64.b64encode(b"anna:anna word").decode()})
    answer = connection.getresponse()
    assert answer.status == 200, f"a first login beside the flood: {answer.status} {answer.read()[:200]!r}"
    connection.close()


def known_login(node):
    """The floods' own account: whoever logs in for the first time beside wrong passwords from his address may be refused."""
    client = node.client()
    client.authorization = "Basic " + base64.b64encode(b"low:low word").decode()
    client.call("GET", "info")


def large_write(node):
    status, _, data = node.client().request("PUT", "/api/v3/profiles/large-honest",
                                                      {"Name": "large-honest", "Description": "x" * 200_000})
    assert status == 200, f"a write of 200 KB beside the flood: {status} {data[:200]!r}"


def prepare(node, large):
    client = node.client()
    client.call("POST", "profiles", {"Name": "honest"})
    client.call("POST", "profiles", {"Name": "many", "Meta": {f"k{number}": "v" for number in range(20_000)}})
    client.call("POST", "profiles", {"Name": "large-honest"})
    client.call("POST", "profiles", {"Name": "large", "Description": "x" * large})
    client.call("POST", "roles", {"Name": "low", "Claims": [{"scope": "profiles", "action": "get,create",
                                                             "specific": "*"},
                                                            {"scope": "profiles", "action": "update",
                                                             "specific": "many"}]})
    for name, roles in (("low", ["low"]), ("anna", [])):
        client.call("POST", "users", {"Name": name, "Roles": roles})
        client.call("PUT", f"users/{name}/password", {"Password": f"{name} word"})


def quiet_time(node, seconds, part):
    with Honest(node) as honest:
        time.sleep(seconds)  # so long the honest client is watched
    assert not honest.failures, honest.failures[:3]
    return honest.time(part)


def attack(nodes, target, kinds, full):
    """`target` is flooded; all nodes are watched."""
    part, floor = (0.99, FULL_FLOOR) if full else (0.5, FLOOR)
    known_login(target)
    quiet = quiet_time(target, 5 if full else 1, part)
    for node in nodes:
        forget_peak(node)
    before = {node: resident_kb(node, "VmRSS") for node in nodes}
    name = "+".join(kind for kind, _ in kinds)
    with contextlib.ExitStack() as stack:
        with Honest(target) as early:  # all connect at once
            floods = [stack.enter_context(flood(target, *kind)) for kind in kinds]
            for one in floods:
                assert one.stdout.readline() == "flooding\n", f"{name}: the flood did not begin"
        with Honest(target) as honest:
            first_login(target)
            large_write(target)
            opened = metric(target.client(), "holdfast_http_open")
            time.sleep(15 if full else 1.5)  # so long the flood lasts
    grown = max(resident_kb(node) - before[node] for node in nodes) // 1024
    took = honest.time(part)
    print(f"{name}: {len(honest.times)} writes, {part:.0%} within {took * 1000:.0f} ms (quiet {quiet * 1000:.0f}), p99 "
          f"{honest.time(0.99) * 1000:.0f} ms, the longest while it began {max(early.times) * 1000:.0f} ms, "
          f"memory +{grown} MiB, {opened:.0f} connections", flush=True)
    failures = early.failures + honest.failures
    assert not failures, f"{name}: {len(failures)} of {len(early.times) + len(honest.times)}: {failures[:3]}"
    figure(f"write p{part * 100:.0f} during flood {name}", took, at_most=max(SLOWER * quiet, floor))
    figure(f"memory growth during flood {name}", grown, at_most=MEMORY_KB // 1024, unit="MiB")
    if name == "idle":
        assert opened < 400, f"one address holds {opened:.0f} connections"
    client = target.client()
    wait_for(lambda: metric(client, "holdfast_http_open") < 30, BACK_TO_NORMAL, "the flood's connections to be gone", 0.1)
    figure(f"write p{part * 100:.0f} after flood {name}", quiet_time(target, 1, part), at_most=max(2 * quiet, floor))


def one_node(daemon, full, only):
    with Workplace(daemon) as place:
        node = place.node().start()
        prepare(node, LARGE)
        for kind, some, many in FLOODS:
            count = many if full or only else some
            if count and only in (None, kind):
                attack([node], node, [(kind, count)], full)
        assert node.terminate() == 0


def three_members(daemon, full):
    """All at once, at the active and at a passive, which sends on what it may not answer."""
    with Workplace(daemon) as place:
        cluster = Cluster(place, 3, extra=() if full else STEADY).form()
        active = cluster.active()
        prepare(active, LARGE // 5)
        passive = next(node for node in cluster.nodes if node is not active)
        term = metric(active.client(), "holdfast_consensus_term")
        for target in (active, passive):
            attack(cluster.nodes, target, [(kind, many if full else some // 2) for kind, some, many in FLOODS
                                            if full or some], full)
        assert cluster.active() is active and metric(active.client(), "holdfast_consensus_term") == term, "a new leader"


def main():
    options = argparse.ArgumentParser()
    options.add_argument("daemon")
    options.add_argument("--full", action="store_true")
    options.add_argument("--only", help="one kind of flood, against one node")
    given = options.parse_args()
    wanted = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, wanted))  # the daemons inherit it
    one_node(given.daemon, given.full, given.only)
    if not given.only:
        three_members(given.daemon, given.full)


if __name__ == "__main__":
    main()
