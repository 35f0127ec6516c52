"""Keys and locks beside etcd, and service takeover beside Pacemaker."""
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import time
from typing import Any

from lineup import BEFORE, Lineup, column
from sections.peers import CPU, HALF, KEYS, add_etcd, best_of_both, use_keys
from tls_peers import BareServer

ROOT = pathlib.Path(__file__).resolve().parents[3]
REQUESTS = {"put": "key put", "get": "linearizable key get"}
PASSIVE_GOALS = {"put": 0.8, "get": 0.9}  # times etcd's CPU per request through a follower


def cli_of(bench: Any) -> str:
    return str(pathlib.Path(bench.daemon).resolve().parents[1] / "holdfast/holdfast")


def hand_off_ms(system: Any, cli: str) -> float:
    """From the end of one command to the start of the one that waits for its lock; the median of seven."""
    if system.name == "etcd":
        client = [shutil.which("etcdctl") or "etcdctl", "--endpoints", f"https://127.0.0.1:{system.leader().port}",
                  "--cacert", system.certificate]
    else:
        client = [cli, "--insecure", "-E", system.url()]

    def contender() -> Any:
        return subprocess.Popen([*client, "lock", "bench", "--", "sh", "-c", "echo; sleep 0.5; echo"], env={"PATH": os.defpath},
                                stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)

    def next_line(process: Any) -> float:
        assert process.stdout.readline(), f"{client[0]} did not run the command"
        return time.monotonic()

    holder, gaps = contender(), []
    next_line(holder)
    for _ in range(7):
        waiter = contender()
        ended = next_line(holder)
        gaps.append(next_line(waiter) - ended)
        holder.communicate()
        holder = waiter
    holder.communicate()
    return 1000 * statistics.median(gaps)


def kv(bench: Any) -> None:
    """Keys of three members beside etcd over gRPC and a bare TLS server, also through a passive member; lock hand-off."""
    with Lineup(bench, 3, prepare=use_keys) as lineup:
        etcd = add_etcd(lineup)
        lineup.add(BareServer.name, BareServer)
        lineup.fill(KEYS)
        for mode, name in REQUESTS.items():
            runs, = lineup.in_turns(best_of_both(lineup, mode=mode))
            lineup.load_row(f"{name}, 64 clients", "/s", runs, "rate")
            goals = {etcd: HALF, BEFORE: lineup.against_baseline("0.5.0", 0.85) if mode == "get" else ""}
            lineup.row(CPU, "us", column(runs, "cpu_us"), goals=goals)
        lineup.remove(BareServer.name)
        for mode, name in REQUESTS.items():
            lineup.each(lineup.load(mode=mode, passive=True, seconds=1))  # that member connects to the active one on demand
            runs, = lineup.in_turns(best_of_both(lineup, mode=mode, passive=True))
            lineup.load_row(f"{name}, passive member, 64 clients", "/s", runs, "rate")
            lineup.row(CPU, "us", column(runs, "cpu_us"), goals={etcd: ("ratio", "<=", PASSIVE_GOALS[mode])})
            lineup.row(f"{CPU}, 64 connections each", "us", column(runs, "cpu_us_of_64"))
        gaps, = lineup.in_turns(lambda system: hand_off_ms(system, cli_of(bench)))
        lineup.row("lock hand-off to one waiter", "ms", gaps, goals={etcd: ("ratio", "<=", 1)})


def services(bench: Any) -> None:
    """Takeover of a fenced service beside Pacemaker, and the memory of a runner (needs root)."""
    if os.geteuid() != 0:
        bench.table.skip("service takeover", "network namespaces need root")
        return
    rounds = str(bench.options.rounds)
    output = subprocess.check_output([sys.executable, ROOT / "tests/chaos/service_copies.py", bench.daemon, cli_of(bench),
                                      "--rounds", rounds, "--measure", "daemon-killed", "partition"], text=True)
    trials = [json.loads(line) for line in output.splitlines() if line.startswith("{")]
    peer = json.loads(subprocess.check_output([sys.executable, ROOT / "tools/bench/pacemaker.py", rounds]).splitlines()[-1])
    killed, cut = ([one["seconds"] for one in trials if one["fault"] == fault] for fault in ("daemon-killed", "partition"))
    bench.table.add("service takeover after SIGKILL of the daemon", "s", killed, None, ("value", "<=", 0.5))
    bench.table.add("service takeover after a partition", "s", cut, peer, ("ratio", "<=", 0.4), "Pacemaker")
    bench.table.add("runner, resident memory (RSS)", "MB", [one["Rss"] for one in trials], None, ("value", "<=", 15))
    bench.table.add("runner, proportional share (PSS)", "MB", [one["Pss"] for one in trials])
