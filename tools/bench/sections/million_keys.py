"""Failover and restart with a million etcd keys: after they were written, and with the longest log that the daemon permits."""
import contextlib
import functools
import pathlib
import re
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from generated_load import generate
from grpc_wire import Channel, decode
from lineup import BEFORE, Lineup, column
from load import Probe
from sections.etcd_load import COUNT, HEADER, HEADER_REVISION, KEY
from sections.etcd_port import MEMBERS, SETTLE_SECONDS, EtcdPort
from sections.peers import add_etcd
from sections.snapshot import newest
from systems import TRANSPORT, cpu_seconds, resident_mb, wait_for

KEYS, QUICK_KEYS, VALUE = 1_000_000, 20_000, 256
BATCH = 125  # keys per transaction; etcd allows 128
SLICE, QUICK_SLICE = 250, 40  # transactions between two compactions of the history
NEARLY = 0.95  # of the log's length at the last compaction
HISTORY_SECONDS = 3  # until the daemon has deleted discarded history, which adds to the log
MIB = 1 << 20  # also the step in which a log file grows
PUT_VALUE, COMPACT_REVISION = 2, 1  # field numbers


def call(system: Any, node: Any, method: str, fields: dict[int, int | bytes]) -> Any:
    with contextlib.closing(Channel(system.target(node))) as channel:
        return channel.call(method, fields)


def await_read(system: Any, node: Any) -> None:
    """Until a linearizable read at that member finds a key."""
    def found() -> bool:
        assert node.process.poll() is None, f"a member exited with {node.process.returncode}"
        try:
            return bool(call(system, node, "KV/Range", {KEY: b"bench-1-0"})[COUNT])
        except (AssertionError, *TRANSPORT):
            return False
    wait_for(found, 120, "a linearizable read", step=0.1)


class Writer:
    """One of Probe's clients, over gRPC."""

    def __init__(self, system: Any, node: Any, timeout: float) -> None:
        self.target, self.timeout = system.target(node), timeout
        self.channel: Channel | None = None

    def __call__(self, key: str, value: str) -> bool:
        try:
            self.channel = self.channel or Channel(self.target, self.timeout)
            self.channel.call("KV/Put", {KEY: key.encode(), PUT_VALUE: value.encode()})
        except (AssertionError, *TRANSPORT):
            self.close()
        return self.channel is not None

    def close(self) -> None:
        if self.channel:
            self.channel.close()
        self.channel = None


def kill_and_restart(system: Any) -> dict[str, float]:
    """Kills the leader and, once another member acknowledges a write, starts it again."""
    for node in system.nodes:
        await_read(system, node)
    time.sleep(1.5)  # a member that has just returned may not vote for an election timeout
    leader = system.leader()
    probe = Probe(functools.partial(Writer, system), [node for node in system.nodes if node is not leader])
    try:
        probe.first_after(time.monotonic() + 0.2)  # by then all its clients are connected
        leader.process.kill()
        gap = probe.first_after(time.monotonic())
    finally:
        probe.stop()
    leader.process.wait()
    began = time.monotonic()
    leader.start(wait=False)
    await_read(system, leader)
    pid = leader.process.pid
    return {"failover_ms": 1000 * gap, "seconds": time.monotonic() - began, "cpu": cpu_seconds(pid), "resident": resident_mb(pid)}


def write(system: Any, first: int, last: int) -> None:
    """Sends the transactions with these numbers."""
    result = generate(system, mode="create", batch=BATCH, first=first, keys=last, value=VALUE, connections=4)
    assert not result["refused"], f"transactions were refused: {result['refused']}"


class Log:
    """Makes a cluster's log longer by rewriting its keys, and observes the files of one member."""

    def __init__(self, system: Any, keys: int) -> None:
        self.system, self.node, self.transactions = system, system.nodes[0], keys // BATCH
        self.next, self.slice = 1, QUICK_SLICE if keys == QUICK_KEYS else SLICE

    def generation(self) -> int:
        """A compaction begins a new log file, and then writes the snapshot of the same number."""
        return int(newest(self.node, "log"))

    def size(self, generation: int) -> int:
        return int((self.node.wal / f"log.{generation}").stat().st_size)

    def disk_bytes(self) -> int:
        """What it passed to write calls, which it does not use for sockets. write_bytes would count a large page for each small write."""
        counters = pathlib.Path(f"/proc/{self.node.process.pid}/io").read_text()
        return int(re.findall(r"^wchar: (\d+)", counters, re.M)[0])

    def await_snapshots(self) -> None:
        def written() -> bool:
            return len({newest(node, kind) for node in self.system.nodes for kind in ("base", "log")}) == 1
        wait_for(written, 120, "all members to have their snapshot", step=0.05)

    def rewrite(self, most: int) -> None:
        """At most so many transactions. The history is then discarded, so that the data keeps its size."""
        last = min(self.next + min(most, self.slice) - 1, self.transactions)
        write(self.system, self.next, last)
        self.next = last % self.transactions + 1
        header = call(self.system, self.node, "KV/Range", {KEY: b"bench-1-0"})[HEADER][0]
        call(self.system, self.node, "KV/Compact", {COMPACT_REVISION: decode(header)[HEADER_REVISION][0]})

    def grow(self, size: int = sys.maxsize) -> bool:
        """Until the log file has that size, or a compaction comes first: then False."""
        generation = self.generation()
        while self.generation() == generation:
            missing = size - self.size(generation)
            if missing > 0:
                self.rewrite(1 + missing // (2 * BATCH * VALUE))  # a key takes less than twice its value, so this stays below the size
                continue
            time.sleep(HISTORY_SECONDS)
            if self.generation() == generation:
                return True
        self.await_snapshots()
        return False


def lengthen_log(keys: int, system: Any) -> dict[str, float]:
    """Observes one whole generation of the log to learn when the daemon compacts, and stops the next one just before that."""
    log = Log(system, keys)
    log.await_snapshots()
    log.grow()  # the limit depends on the last snapshot, which from now on holds all keys
    observed = log.generation()
    log_before, disk_before = log.size(observed), log.disk_bytes()
    log.grow()
    amplification = (log.disk_bytes() - disk_before) / (log.size(observed) + log.size(observed + 1) - log_before)
    for _ in range(5):  # the limit varies with the history that a snapshot happens to hold
        if log.grow(int(NEARLY * log.size(log.generation() - 1)) - MIB):
            generation = log.generation()
            return {"generation": generation, "log": log.size(generation) / MIB, "amplification": amplification,
                    "snapshot": (log.node.wal / f"base.{generation}").stat().st_size / MIB}
    raise AssertionError("the log is compacted earlier in each generation, so its longest length is unknown")


def worst_restart_rows(lineup: Any, keys: int) -> None:
    with ThreadPoolExecutor() as pool:  # this takes minutes, and is not timed
        growing = {system: pool.submit(lengthen_log, keys, system) for system in lineup.systems.values()}
        logs = lineup.each(lambda system: growing[system].result())
    runs, = lineup.in_turns(kill_and_restart)
    for label, generation in lineup.each(lambda system: newest(system.nodes[0], "log")).items():
        assert generation == logs[label]["generation"], f"{label}: the log was compacted between the restarts"
    lineup.row(f"worst restart, CPU, {keys:,} keys", "s", column(runs, "cpu"), goals={BEFORE: lineup.against_baseline("0.5.0", 0.4)})
    lineup.row("  elapsed", "s", column(runs, "seconds"))
    for name, unit, field in (("log", "MB", "log"), ("snapshot", "MB", "snapshot"), ("bytes to disk per byte of log", "", "amplification")):
        lineup.row(f"  {name}", unit, {label: [log[field]] for label, log in logs.items()})


def million_keys(bench: Any) -> None:
    """Failover and restart with 1,000,000 etcd keys beside etcd; the restart just before a compaction (needs 20 GiB of disk)."""
    keys = QUICK_KEYS if bench.options.quick else KEYS

    def prepare(system: Any) -> None:
        for node in system.nodes:
            node.extra += ["--etcd-quota", "1GiB", *(["--log-limit", "4MiB"] if bench.options.quick else [])]
    with Lineup(bench, MEMBERS, prepare, EtcdPort) as lineup:
        etcd = add_etcd(lineup)
        lineup.each(lambda system: write(system, 1, keys // BATCH))
        time.sleep(0 if bench.options.quick else SETTLE_SECONDS)
        runs, = lineup.in_turns(kill_and_restart)
        lineup.row(f"failover after SIGKILL, {keys:,} keys", "ms", column(runs, "failover_ms"), goals={etcd: ("ratio", "<=", 0.25)})
        lineup.row(f"restart, CPU, {keys:,} keys", "s", column(runs, "cpu"), goals={etcd: ("ratio", "<=", 1)})
        lineup.row("  elapsed", "s", column(runs, "seconds"))
        lineup.row("  resident memory", "MB", column(runs, "resident"))
        lineup.remove(etcd)
        worst_restart_rows(lineup, keys)
