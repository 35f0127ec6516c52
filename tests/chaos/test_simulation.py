"""Tests the simulation itself: runs repeat exactly, each fault has its effect, and planted bugs are found."""
import concurrent.futures
import datetime
import hashlib
import os
import re
import shlex

import pytest

from chaos_runs import SCENARIOS, Run, simulate
from cluster_tools import expect
from harness import SKIP
from timing import figure, sized

pytestmark = pytest.mark.heavy

CLIENTS = "workload clients 2 keys 2 rate 20 put 1 get 1\n"


def digests(run):
    """Of the history and of each file in a wal/, computed here so that a constant fingerprint cannot pass."""
    files = {str(path.relative_to(run.folder)): path.read_bytes() for path in run.folder.glob("n*/wal/*")}
    expect(len(files) > 4, f"too few files in {run.folder}")
    files["history"] = (run.folder / "run.jsonl").read_bytes().split(b'{"kind":"verdict"')[0]  # that names the scenario's file
    return {name: hashlib.sha256(content).hexdigest() for name, content in files.items()}


def slowest_request_ms(run):
    return max(map(int, re.findall(r"done, .* longest (\d+) ms", run.output)))


def statements_of(name):
    return re.sub(r"^scenario .*", "", (SCENARIOS / f"simulated/{name}.chaos").read_text(), flags=re.M)


def test_repeats(holdfast_chaos):
    """The runs compete with each other for the processors, and differ in their surroundings."""
    scenario = re.sub(r"swarm for \S+", sized("swarm for 4s", "swarm for 12s"), statements_of("administration"))

    def run(number):
        return simulate(holdfast_chaos, scenario, env={**os.environ, "TZ": f"UTC+{number % 12}", "PADDING": "x" * 100 * number})

    with concurrent.futures.ThreadPoolExecutor(2 * os.cpu_count()) as pool:
        first, *others = [digests(one.passed()) for one in pool.map(run, range(sized(3, 20)))]
    expect(all(other == first for other in others), f"{sum(other != first for other in others)} runs differ from the first")


def test_replays_a_failure(holdfast_chaos):
    scenario = "cluster disk small 64MiB\n" + CLIENTS + "wait 500ms\nexpect acknowledged at-least 100000\n"
    failed = simulate(holdfast_chaos, scenario, seed=7)
    expect(failed.status == 1, failed.output)
    again = Run(shlex.split(re.search(r"repeat: (.*)", failed.output)[1]), cwd="/")
    expect(again.status == 1 and digests(again) == digests(failed), again.output)
    expect(re.search(r"schedule .*", again.output)[0] in (failed.folder / "summary.txt").read_text(), "the digests are not kept")
    other = simulate(holdfast_chaos, scenario, seed=8)
    expect(all(digests(other)[name] != digests(failed)[name] for name in ("history", "n1/wal/log.0")), "the seed has no effect")


def test_refuses(holdfast_chaos):
    for scenario, reason in [("cluster place namespaces address virtual\n", "virtual IP"),
                             ("cluster place namespaces\nreorder 5% at 1\n", "'reorder'"),
                             ("freeze 1\n", "'freeze'"), ("wait 1s\nrun true\n", "'run' in line 3"), ("client true\n", "'client'")]:
        run = simulate(holdfast_chaos, scenario)
        expect(run.status == SKIP and "cannot be simulated" in run.output and reason in run.output, run.output)


def test_faults_take_effect(holdfast_chaos):
    def run(steps):
        return simulate(holdfast_chaos, f"cluster members 2\n{CLIENTS}patience 10s\nwait 1s\n{steps}").passed()

    expect(slowest_request_ms(run("wait 1s\n")) < 100, "requests are slow without a fault")
    for fault in ("slow-disk all by 300ms", "delay all by 150ms", "repeat 20\nstall all by 300ms\nwait 20ms\nend",
                  "pause all\nwait 400ms\ncontinue all"):
        slowed = run(f"{fault}\nwait 1s\n")
        expect(slowest_request_ms(slowed) >= 250, f"{fault} delays no request:\n{slowed.output}")

    replaced = run("delay all by 50ms\n" * 10 + "wait 1s\n")
    expect(100 <= slowest_request_ms(replaced) < 1000, f"delays add up:\n{replaced.output}")

    broken = run("clock 2 +60min\nfail-disk 2\nwait for down within 20s\n")
    expect("Input/output error" in broken.log(2) and "Input/output error" not in broken.log(1), "the failed sync")
    first, second = (datetime.datetime.fromisoformat(re.findall(r"^time=(\S+)Z", broken.log(member), re.M)[-1]) for member in (1, 2))
    expect(3500 < (second - first).total_seconds() < 3700, f"the clocks show {first} and {second}")


def test_slow_disks(holdfast_chaos):
    """A simulated sync takes exactly its delay, whereas a real one adds its own time to the 60 ms."""
    compacting = simulate(holdfast_chaos, statements_of("../a-slow-disk-compacts").replace("by 60ms", "by 75ms")).passed()
    expect(compacting.log(1).count("event=snapshot_written") >= 8, "too few compactions")
    slow = simulate(holdfast_chaos,
                    "set clients 2 rate 2\npatience 60s\nwait 2s\nslow-disk all by 4s\nwait for settled within 90s\n").passed()
    expect(slowest_request_ms(slow) > 5000, slow.output)


def test_liveness_keeps_faults(holdfast_chaos):
    """Member 1 stays isolated. The phase does not repair actors, so a suspended one makes it fail."""
    run = simulate(holdfast_chaos, "isolate all\nisolate 1\nliveness within 10s\n").passed()
    expect("members 2,3 serve every port" in run.output and "skip no-500, really-done: no 'admin'" in run.output, run.output)
    expect("now=leader term=3" in run.log(2) + run.log(3), "the isolated member kept the role")
    for actor in ("boot", "etcd"):
        run = simulate(holdfast_chaos, f"cluster members 1\nactor suspend {actor} at 1\nliveness within 1s\n")
        expect(run.status == 1 and "BAD  liveness" in run.output and f"{actor} port" in run.output, run.output)
        expect(f'"Actor":"{actor}"' in (run.folder / "inspection-end-1.json").read_text(), "the failed run kept no inspection")


def test_finds_planted_bugs(holdfast_chaos):
    """In the log, the replay of reads and the file transfer. The scenario is not made for any of them."""
    general = statements_of("faults")
    for bug, checker in [("skip-fsync", "no-lost-write"), ("stale-read", "linearizable"), ("skip-file-sync", "whole-files")]:
        scenario = re.sub(r"^cluster .*", rf"\g<0> unsafe {bug}", general, flags=re.M) + f"expect violation of {checker}\n"
        seed = next((seed for seed in range(1, 201) if simulate(holdfast_chaos, scenario, seed).status == 0), None)
        expect(seed, f"200 seeds do not reveal {bug}")
        figure(f"seeds until {bug} is found", seed, at_most=200, unit="seeds")


def test_checks_reads_of_passive_members(holdfast_chaos):
    """Nothing fails here, so only a passive member that skips its read round can give a stale value."""
    for kind in ("", "kv "):
        scenario = f"workload {kind}clients 8 keys 1 rate 2000 put 40 get 60\nwait 1s\n"
        simulate(holdfast_chaos, "cluster members 3\n" + scenario).passed()
        simulate(holdfast_chaos, f"cluster members 3 unsafe stale-read\n{scenario}expect violation of linearizable\n").passed()


def test_etcd_across_snapshots(holdfast_chaos):
    run = simulate(holdfast_chaos, SCENARIOS / "simulated/etcd-snapshots.chaos").passed()
    installs = sum(run.log(member).count("event=snapshot_receiving") for member in (1, 2, 3))
    expect(installs >= 2, f"only {installs} snapshots were sent")


def test_finds_planted_etcd_bugs(holdfast_chaos):
    """Each scenario names the checker that must fail."""
    for name in ("a-stale-etcd-read", "an-early-expiry", "a-lost-event"):
        runs = (simulate(holdfast_chaos, SCENARIOS / f"must-fail-{name}.chaos", seed) for seed in range(1, 6))
        expect(any(run.status == 0 for run in runs), f"5 seeds do not reveal {name}")
