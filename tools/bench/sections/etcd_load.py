"""The etcd port under etcd's own benchmark client, and how its costs scale with threads, watches and keys."""
import contextlib
import functools
import os
import pathlib
import re
import ssl
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

from generated_load import create, generate
from grpc_wire import Channel, decode, encode
from lineup import Lineup, column
from sections.etcd_port import ACCOUNT, MEMBERS, EtcdPort
from sections.peers import CPU, HALF, KEYS, add_etcd
from systems import cpu_seconds

CLIENTS, CONNECTIONS, VALUE = 64, 8, 256
IO_THREADS = 4
WATCHES, WATCH_CONNECTIONS, EVENTS = 1000, 10, 100_000
PAGE, PAGES, LISTED_KEYS = 500, 200, 100_000
# Field numbers of etcd's messages.
KEY, RANGE_END, LIMIT, READ_REVISION = 1, 2, 3, 4
HEADER, HEADER_REVISION, KVS, COUNT = 1, 3, 2, 4
CREATE_REQUEST, START_REVISION, CREATED, WATCH_EVENTS, EVENT_KV = 1, 3, 3, 11, 2


class Workload(NamedTuple):
    arguments: list[str]
    requests: int
    rate_goal: float | None  # times etcd's rate
    all_members: bool = False


PUT = ["put", f"--key-space-size={KEYS}"]
WORKLOADS = {
    "put": Workload([*PUT, f"--val-size={VALUE}"], 20_000, 2.3),
    "put to all members": Workload([*PUT, f"--val-size={VALUE}"], 20_000, None, all_members=True),
    "linearizable get": Workload(["range", "bench-1"], 40_000, 1.7),
    "put of 16 KiB": Workload([*PUT, "--val-size=16384"], 3000, 2),
}


def members_cpu(system: Any) -> float:
    return float(sum(map(cpu_seconds, system.pids())))


def run_benchmark(program: str, workload: Workload, system: Any) -> dict[str, float]:
    """One run of etcd's tools/benchmark. It exits with 0 even if requests fail."""
    targets = [system.target(node) for node in (system.nodes if workload.all_members else [system.leader()])]
    endpoints = ",".join("https://{address}:{port}".format_map(target) for target in targets)
    login = ["--user={name}:{password}".format_map(ACCOUNT)] if isinstance(system, EtcdPort) else []
    with tempfile.NamedTemporaryFile("w") as authority:  # without one, the program ignores its other TLS options
        print(ssl.get_server_certificate((targets[0]["address"], targets[0]["port"])), file=authority, flush=True)
        before = members_cpu(system)
        done = subprocess.run([program, *workload.arguments, f"--total={workload.requests}", f"--endpoints={endpoints}", *login,
                               f"--clients={CLIENTS}", f"--conns={CONNECTIONS}", f"--cacert={authority.name}",
                               "--insecure-skip-tls-verify"], env={"PATH": os.defpath}, capture_output=True, text=True, timeout=300)
        used = members_cpu(system) - before
    rate = re.search(r"Requests/sec:\s*([\d.]+)", done.stdout)
    assert done.returncode == 0, f"{program}: {done.stderr[-300:]}"
    assert rate and "Error distribution" not in done.stdout, f"{program}: {done.stdout[-300:]}"
    return {"rate": float(rate[1]), "cpu_us": used * 1e6 / workload.requests}


def etcd_client(bench: Any) -> None:
    """The etcd port of three members beside etcd, under etcd's tools/benchmark (needs --etcd-benchmark)."""
    program = bench.options.etcd_benchmark
    if not program:
        bench.table.skip("etcd's benchmark client", "name it with --etcd-benchmark")
        return
    with Lineup(bench, MEMBERS, kind=EtcdPort) as lineup:
        etcd = add_etcd(lineup)
        lineup.fill(KEYS, value=VALUE)
        for name, workload in WORKLOADS.items():
            short = workload._replace(requests=workload.requests // 20)
            lineup.each(functools.partial(run_benchmark, program, short))  # warm-up, which includes each member's password check
            runs, = lineup.in_turns(functools.partial(run_benchmark, program, short if bench.options.quick else workload))
            goals = {etcd: ("ratio", ">=", workload.rate_goal)} if workload.rate_goal else None
            lineup.row(f"{name}, {CLIENTS} clients", "/s", column(runs, "rate"), goals=goals)
            lineup.row(CPU, "us", column(runs, "cpu_us"), goals={etcd: HALF})


def thread_seconds(pid: int) -> dict[str, float]:
    """CPU time by thread ID."""
    seconds = {}
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has exited
            seconds[task.name] = int((task / "schedstat").read_text().split()[0]) / 1e9
    return seconds


def thread_row(bench: Any) -> None:
    def prepare(system: Any) -> None:
        for node in system.nodes:
            node.extra += ["--io-threads", str(IO_THREADS)]

    def busiest_share(system: Any) -> float:
        pid = system.leader().process.pid
        before = thread_seconds(pid)
        generate(system, mode="get", connections=CLIENTS, seconds=bench.options.seconds)
        used = [seconds - before.get(thread, 0) for thread, seconds in thread_seconds(pid).items()]
        return 100 * max(used) / sum(used)
    with Lineup(bench, MEMBERS, prepare, EtcdPort) as lineup:
        lineup.fill(KEYS)
        shares, = lineup.in_turns(busiest_share)
        lineup.row(f"gets, {IO_THREADS} I/O threads: busiest thread's share", "%", shares, ("value", "<=", 40))


def await_events(channel: Channel, keys: list[bytes]) -> None:
    streams = {key: channel.open("Watch/Watch", encode({CREATE_REQUEST: encode({KEY: key, START_REVISION: 2})})) for key in keys}
    for key, stream in streams.items():
        assert channel.receive(stream)[CREATED], "a watch was not created"
        response = channel.receive(stream)
        changed = [decode(decode(event)[EVENT_KV][0])[KEY][0] for event in response[WATCH_EVENTS]]
        assert changed == [key], f"the watch of {key!r} got {response}"


def catch_up_ms(events: int, system: Any) -> float:
    """Each watch has its own stream and key. That key's only event follows all others, so it shows that the watch has caught up."""
    target = system.target(system.leader())
    keys = [b"bench-%d" % (events + 1 + number) for number in range(WATCHES)]
    with contextlib.ExitStack() as stack:
        channels = [stack.enter_context(contextlib.closing(Channel(target))) for _ in range(WATCH_CONNECTIONS)]
        for channel in channels:
            channel.call("KV/Range", {KEY: b"bench-1"})
        before = members_cpu(system)
        with ThreadPoolExecutor(len(channels)) as pool:  # a connection that nobody reads would not acknowledge pings
            list(pool.map(await_events, channels, (keys[first::len(channels)] for first in range(len(channels)))))
        used = members_cpu(system) - before
    return 1000 * used


def catch_up_row(bench: Any) -> None:
    events = EVENTS // 20 if bench.options.quick else EVENTS
    with Lineup(bench, MEMBERS, kind=EtcdPort) as lineup:
        etcd = add_etcd(lineup)
        lineup.fill(events)
        lineup.fill(events + WATCHES, first=events + 1)
        used, = lineup.in_turns(functools.partial(catch_up_ms, events))
        lineup.row(f"CPU for {WATCHES:,} watches, {events:,} events behind", "ms", used, goals={etcd: ("ratio", "<=", 1)})


def page_us(keys: int, system: Any) -> float:
    """Lists as Kubernetes does: each page starts behind the previous one, at the first page's revision, which a put has made a past one."""
    with contextlib.closing(Channel(system.target(system.leader()))) as channel:
        channel.call("KV/Range", {KEY: b"bench-1"})
        before = members_cpu(system)
        for _ in range(PAGES * PAGE // keys):
            start, revision = b"bench-", 0
            for remaining in range(keys, 0, -PAGE):
                page = channel.call("KV/Range", {KEY: start, RANGE_END: b"bench.", LIMIT: PAGE, READ_REVISION: revision})
                assert (len(page[KVS]), page[COUNT]) == (PAGE, [remaining]), f"a page has {len(page[KVS])} keys of {page[COUNT]}"
                start = decode(page[KVS][-1])[KEY][0] + b"\0"
                if not revision:
                    revision = decode(page[HEADER][0])[HEADER_REVISION][0]
                    channel.call("KV/Put", {KEY: b"bench-1"})
        return (members_cpu(system) - before) * 1e6 / PAGES


def page_row(bench: Any) -> None:
    large = LISTED_KEYS // 10 if bench.options.quick else LISTED_KEYS
    small = large // 10
    with contextlib.ExitStack() as stack:
        systems = {}
        for keys in (large, small):
            systems[keys] = EtcdPort(bench.daemon, stack.enter_context(bench.folder()), MEMBERS)
            stack.callback(systems[keys].stop)
            create(systems[keys].start(), keys)
        rounds = [{keys: page_us(keys, system) for keys, system in systems.items()} for _ in range(2 * bench.options.rounds - 1)]
    bench.table.add(f"CPU for a page of {PAGE} keys, of {large:,}", "us", [run[large] for run in rounds], [run[small] for run in rounds],
                    ("ratio", "<=", 1.5), f"{small:,} keys")


def etcd_scale(bench: Any) -> None:
    """The etcd port: its use of four I/O threads, watches that catch up beside etcd, and a page at ten times the keys."""
    thread_row(bench)
    catch_up_row(bench)
    page_row(bench)
