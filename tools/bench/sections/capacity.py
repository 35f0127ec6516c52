"""What a server of a given size takes: latency below its greatest rate, and that rate by the number of its cores."""
import contextlib
import os
import statistics
import time

from cgroup import cpu_limit
from generated_load import generate
from lineup import Lineup, column
from sections.snapshot import newest
from tls_peers import GrpcEtcd

KEYS = 1000
CONNECTIONS = 128  # of an open loop: when all are waiting, the requests that are due wait too, and that counts
PERCENTILES = ("p50_us", "p99_us", "p999_us")


def greatest_rates(lineup, keys):
    """By system."""
    runs, = lineup.in_turns(lineup.load(keys=keys, seconds=lineup.bench.options.seconds / 3))
    return {system: statistics.median(column(runs, "rate")[label]) for label, system in lineup.systems.items()}


def latency_rows(lineup, name, runs):
    lineup.load_row(name, "/s", runs, "rate")
    for field in PERCENTILES:
        lineup.row("  " + field.removesuffix("_us").replace("p999", "p99.9"), "us", column(runs, field))


def open_loop(bench):
    """Puts at 20, 50 and 80 % of each system's greatest rate, timed from when they were due; beside etcd over gRPC."""
    with Lineup(bench) as lineup:
        lineup.add(GrpcEtcd.label(), GrpcEtcd)
        lineup.fill(KEYS)
        most = greatest_rates(lineup, KEYS)
        for percent in (20, 50, 80):
            seconds = bench.options.seconds * (1 if percent == 80 else 0.5)
            runs, = lineup.in_turns(lambda system: generate(system, rate=most[system] * percent / 100,
                                                            connections=CONNECTIONS, seconds=seconds))
            latency_rows(lineup, f"put, open loop at {percent} %", runs)


def open_snapshot(bench):
    """The open loop at 80 % with 100,000 objects, in runs during which a snapshot is begun."""
    count = KEYS if bench.options.quick else 100_000

    def short_log(system):
        system.nodes[0].extra += ["--log-limit", "1MiB"] if bench.options.quick else []

    def until_snapshot(system):
        node, deadline = system.nodes[0], time.monotonic() + 180
        while time.monotonic() < deadline:
            before = newest(node, "log")
            run = generate(system, keys=count, rate=0.8 * most[system], connections=CONNECTIONS, seconds=bench.options.seconds)
            if newest(node, "log") > before:
                return run
        raise AssertionError("no snapshot was taken within 180 s")

    with Lineup(bench, prepare=short_log) as lineup:
        lineup.fill(count)
        most = greatest_rates(lineup, count)
        runs, = lineup.in_turns(until_snapshot)
        latency_rows(lineup, f"put at 80 %, snapshot of {count} objects", runs)


def rate_rows(lineup, name, **settings):
    lineup.fill(KEYS)
    for mode in ("put", "get"):
        runs, = lineup.in_turns(lineup.load(mode=mode, seconds=lineup.bench.options.seconds / 2, **settings))
        lineup.load_row(f"{mode}, {name}", "/s", runs, "rate")
        lineup.row("  CPU a request", "us", column(runs, "cpu_us"))


def limited(bench, count):
    name = f"64 clients, cgroup of {count} core(s)"
    with contextlib.ExitStack() as groups:
        try:  # one for each daemon
            wrappers = [groups.enter_context(cpu_limit(count, number)) for number in range(2)]
        except OSError as error:
            return bench.table.skip(name, f"no cgroup with a limit of CPU can be made: {error}")
        with Lineup(bench, prepare=lambda system: setattr(system.nodes[0], "wrapper", wrappers.pop())) as lineup:
            return rate_rows(lineup, name)


def pinned(bench, count):
    usable, threads = sorted(os.sched_getaffinity(0)), (count + 1) // 2
    name = f"{64 * threads} clients, {count} core(s) of its own"
    if len(usable) < count + threads:
        return bench.table.skip(name, f"it takes {count + threads} cores with the generator's, and there are {len(usable)}")
    wrapper = ["taskset", "-c", ",".join(map(str, usable[:count]))]
    with Lineup(bench, prepare=lambda system: setattr(system.nodes[0], "wrapper", wrapper)) as lineup:
        return rate_rows(lineup, name, cores=usable[count:], threads=threads, connections=64 * threads)


def cores(bench):
    """One member in a cgroup of 1 and 2 cores, and on 1, 2, 4 and 8 cores of its own where there are so many."""
    for count in (1, 2):
        limited(bench, count)
    for count in (1, 2, 4, 8):
        pinned(bench, count)
