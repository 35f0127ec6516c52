#!/usr/bin/env python3
"""Shows that a cluster that runs for years does not grow: three members under mixed load at a fixed rate, a fourth that is
enrolled and removed again and again, planned hand-overs, a member that is killed and restarted. Fails when a line still
rises in its last third, when memory does not come back at rest, and when `doctor` finds something afterwards; names what.
Memory and disk are judged finely in ten minutes or more, coarsely below.

    slope_check.py HOLDFASTD [HOLDFAST] [--minutes N] [--coarse] [--csv FILE]
"""
import argparse
import csv
import json
import os
import pathlib
import re
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).parent.parent / "harness"))
import _paths  # noqa: E402, F401
import samplers  # noqa: E402
from cluster_harness import STEADY, Cluster  # noqa: E402
from cluster_tools import Cli, own_id, quietly, wait_member  # noqa: E402
from harness import Workplace, skip, wait_for  # noqa: E402
from load import Load, fill_answers  # noqa: E402
from slopes import Bound, above_reference, level, rise, still_rising  # noqa: E402
from timing import DEADLINE, figure  # noqa: E402

LOG_LIMIT_MIB = 2
LOG_SPARE = 4.0  # MB; log files grow in steps, and while a cut is decided
ANSWERS = 16_384  # remembered at most
PATIENCE = 90.0  # s for a step of the cluster on a busy machine
CYCLE = 60.0  # s between two hand-overs at most
TEN_MINUTES = 600.0
FEWEST_MINUTES, USUAL_MINUTES, FINE_MINUTES = 1.0, 3.0, 10.0
UUID = re.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")

# What a line may rise by in a third of the run. One member more or less is a folder in backup/ while it joins, some threads,
# and 8 samples in /metrics.
DISK = Bound(2.0, 0.1)
LATENCY = {"write p50 in ms": Bound(20, 1.0), "read p50 in ms": Bound(20, 1.0),
           "write p99 in ms": Bound(300, 1.0), "read p99 in ms": Bound(300, 1.0)}
BOUNDS = {samplers.MEMORY: Bound(4.0, 0.1), samplers.DESCRIPTORS: Bound(8),
          samplers.SOCKETS: Bound(8), samplers.THREADS: Bound(3.5), samplers.SNAPSHOT: Bound(1.0, 0.1),
          samplers.BACKUPS: Bound(1.5), samplers.METRICS: Bound(9), samplers.OBJECTS: Bound(100),
          "wal/ in MB": Bound(4.0, 0.2),
          "holdfast_store_nodes": Bound(2000, 0.1), "holdfast_store_nodes_waiting": Bound(5000, 0.5),
          "holdfast_store_answers": Bound(500, 0.1), "holdfast_store_answers_bytes": Bound(1e6, 0.1),
          "holdfast_job_log_bytes": Bound(1.2e6, 0.1), "holdfast_backup_bytes": Bound(2e6, 0.1),
          "holdfast_http_open": Bound(8), "holdfast_http_websockets": Bound(4)}
SPEED = {samplers.CPU: Bound(5.0, 0.5), **LATENCY}  # depends on the host, so it is reported and not judged
# In a few minutes on a busy machine: only what is counted, and memory that runs away.
COARSE = {samplers.MEMORY: Bound(32.0, 0.5), samplers.DESCRIPTORS: Bound(50), samplers.SOCKETS: Bound(50),
          samplers.THREADS: Bound(4), samplers.BACKUPS: Bound(1.5), samplers.METRICS: Bound(9)}
SINCE_TEN_MINUTES = {samplers.MEMORY: Bound(6.0, 0.2)}
# What a member may hold at rest beyond one that was just restarted with the same data.
API_WORKERS = 2 * max(os.cpu_count() // 2, 2)  # the threads of work_pool's two priorities start with their first work, and stay
AT_REST = {samplers.MEMORY: Bound(6.0, 0.5), samplers.DESCRIPTORS: Bound(15), samplers.THREADS: Bound(API_WORKERS)}
COARSE_AT_REST = AT_REST | {samplers.MEMORY: Bound(24.0, 1.0)}


class Changes:
    """What an operator does to a cluster, and what happens to it: once round in each cycle."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.restarted = cluster.nodes[2]
        self.newcomer = cluster.add_node().start(timeout=PATIENCE)
        cluster.nodes.remove(self.newcomer)
        self.rounds = 0

    def hand_over(self, *leaving):
        """At least once, and until the role is with none of those."""
        def moved():
            active = self.cluster.active(PATIENCE)
            active.client().call("POST", "system/passive")
            return self.cluster.active(PATIENCE) not in leaving
        wait_for(lambda: quietly(moved), PATIENCE, "a planned hand-over", step=0.5)

    def enrol(self):
        def enrolled():
            self.cluster.enroll(self.newcomer, via=self.cluster.active(PATIENCE))
            return True
        wait_for(lambda: quietly(enrolled), PATIENCE, "an enrolment", step=0.5)
        wait_member(self.cluster, self.newcomer, PATIENCE)
        self.cluster.nodes.append(self.newcomer)

    def remove(self):
        if self.cluster.active(PATIENCE) is self.newcomer:
            self.hand_over(self.newcomer)
        own = own_id(self.newcomer)
        self.cluster.nodes.remove(self.newcomer)

        def removed():
            active = self.cluster.active(PATIENCE)
            return active.client().request("DELETE", f"/api/v3/system/consensus/node/{own}")[0] in (200, 404)
        wait_for(lambda: quietly(removed), PATIENCE, "a removal", step=0.5)

    def kill(self):
        if self.cluster.active(PATIENCE) is self.restarted:
            self.hand_over(self.restarted)
        self.restarted.kill()
        self.restarted.start(timeout=PATIENCE)
        wait_member(self.cluster, self.restarted, PATIENCE)

    def go_on(self, until, cycle):
        while self.rounds == 0 or time.monotonic() + cycle / 2 < until:
            due = time.monotonic() + cycle
            for step in (self.enrol, self.hand_over, self.remove, self.kill):
                step()
            self.rounds += 1
            time.sleep(max(0.0, min(due, until) - time.monotonic()))  # the rate is fixed


def doctor_findings(cli, node):
    """Without what it says of the machine's speed, and alike for all members."""
    code, out, err = cli.run(node, "system", "ha", "doctor")
    if not out:
        return {("error", f"doctor ended with {code}: {err}")}
    return {(found["Severity"], UUID.sub("…", found["What"])) for found in json.loads(out)["Findings"]
            if "slowest sync" not in found["What"]}


def new_findings(cli, cluster, before):
    """Sentences about what doctor still says at the deadline, and did not say of the fresh cluster."""
    deadline = time.monotonic() + DEADLINE
    while (new := doctor_findings(cli, cluster.nodes[0]) - before) and time.monotonic() < deadline:
        time.sleep(1.0)
    return [f"doctor finds on a healthy cluster: {severity}: {what}" for severity, what in sorted(new)]


def at_rest(cluster, bounds, seconds):
    """Sentences about members that hold more than the last one, which is restarted first: each at its best within these
    seconds."""
    fresh = cluster.nodes[-1]
    fresh.kill()
    fresh.start(timeout=PATIENCE)
    least = {}
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        for number, node in enumerate(cluster.nodes):
            for quantity, value in samplers.held_by(node.process.pid).items():
                least[number, quantity] = min(value, least.get((number, quantity), value))
        time.sleep(1.0)
    found = []
    for (number, quantity), value in sorted(least.items()):
        equal = least[len(cluster.nodes) - 1, quantity]
        if quantity in bounds and value > equal + bounds[quantity].of(equal):
            found.append(f"member {number}: {quantity} does not come back: {value:.4g} within {seconds:.0f} s of rest, "
                         f"{equal:.4g} in a member that was just restarted")
    print("at rest:", "; ".join(f"member {number} {value:.1f} MB" for (number, quantity), value in sorted(least.items())
                                if quantity == samplers.MEMORY), flush=True)
    return found


def log_too_long(lines, members):
    """Two snapshots and the log behind the older one are kept, which is cut at its limit or at four times the snapshot; a
    third snapshot may be on its way."""
    found = []
    for name in members:
        snapshot = max(value for _, value in lines[name, samplers.SNAPSHOT])
        longest = max(value for _, value in lines[name, "wal/ in MB"])
        allowed = 2 * max(LOG_LIMIT_MIB, 4 * snapshot) + 3 * snapshot + LOG_SPARE
        if longest > allowed:
            found.append(f"{name}: wal/ had {longest:.4g} MB with a snapshot of {snapshot:.4g}, where {allowed:.4g} is "
                         "allowed")
    return found


def write_csv(path, lines):
    with open(path, "w", newline="") as file:
        writer = csv.writer(file)
        writer.writerow(("process", "quantity", "second", "value"))
        for (process, quantity), line in sorted(lines.items()):
            writer.writerows((process, quantity, f"{second:.1f}", f"{value:.6g}") for second, value in line)


def under_load(cluster, options, end):
    """Samples while the cluster is used and changed; the members by name; the second at which that ended."""
    changes = Changes(cluster)
    if not options.coarse:
        fill_answers(cluster.nodes, ANSWERS, 3 * PATIENCE)
    members = {f"member {number}": node for number, node in enumerate(cluster.nodes)}
    sampler = samplers.Sampler(members | {"member 3": changes.newcomer}, 1.0 if options.coarse else 2.0)
    probe = samplers.Probe(sampler, "member 0", cluster.nodes[0])
    sampler.start()
    probe.start()
    with Load(cluster.nodes[:]) as load:
        changes.go_on(end, min(CYCLE, max(0.0, end - time.monotonic()) / 12))
        judged_until = sampler.now()
        sampler.done.set()
        for worker in load.workers:
            wait_for(lambda: worker.answers["done"], PATIENCE, f"a successful request of the load {type(worker).__name__}")
    probe.stop()
    sampler.stop()
    changes.newcomer.kill()
    print(f"{changes.rounds} rounds of enrolment, hand-over, removal and kill; answers {load.answers()}", flush=True)
    return sampler.lines, members, judged_until


def report_speed(lines, end):
    for (process, quantity), line in sorted(lines.items()):
        if quantity in SPEED and (gained := rise(line, 0.0, end)) is not None:
            allowed = SPEED[quantity].of(level(line, end / 2, end / 3) or 0.0)
            figure(f"{process}: rise of {quantity}", gained, at_most=allowed, unit="ms" if quantity in LATENCY else "%")


def judge(lines, members, end, coarse):
    if coarse:
        return still_rising(lines, COARSE, 0.0, end)
    folders = {quantity: DISK for _, quantity in lines if quantity.endswith("/ in MB")}
    reference = TEN_MINUTES if end > 2 * TEN_MINUTES else end / 3
    return (still_rising(lines, folders | BOUNDS, 0.0, end) + log_too_long(lines, members) +
            above_reference(lines, SINCE_TEN_MINUTES, reference, 0.0, end))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("daemon")
    parser.add_argument("cli", nargs="?", help="without it, doctor is not asked")
    parser.add_argument("--minutes", type=float, default=USUAL_MINUTES, help="of the whole run, at least 1")
    parser.add_argument("--coarse", action="store_true", help="judge only what a busy machine does not change")
    parser.add_argument("--csv", help="all samples go there; else they are kept with the members' folders after a failure")
    options = parser.parse_args()
    if options.minutes < FEWEST_MINUTES:
        parser.error(f"--minutes must be at least {FEWEST_MINUTES:.0f}")
    options.coarse |= options.minutes < FINE_MINUTES
    if not pathlib.Path("/proc/self/smaps_rollup").exists():
        skip("needs /proc/PID/smaps_rollup")
    rest = min(25.0, options.minutes * 10) if options.coarse else 60.0
    end = time.monotonic() + options.minutes * 60 - rest - 10
    with Workplace(options.daemon) as workplace:
        cluster = Cluster(workplace, 3, extra=[*STEADY, "--log-limit", f"{LOG_LIMIT_MIB}MiB"]).form()
        cli = Cli(options.cli, workplace.path / "home") if options.cli else None
        before = doctor_findings(cli, cluster.nodes[0]) if cli else set()
        lines, members, judged_until = under_load(cluster, options, end)
        write_csv(options.csv or workplace.path / "samples.csv", lines)
        if not options.coarse:
            report_speed(lines, judged_until)
        found = judge(lines, members, judged_until, options.coarse)
        found += at_rest(cluster, COARSE_AT_REST if options.coarse else AT_REST, rest)
        found += new_findings(cli, cluster, before) if cli else []
        for sentence in found:
            print("found:", sentence, flush=True)
        print(f"slope check of {options.minutes:.0f} minutes: {len(lines)} lines, {len(found)} findings", flush=True)
        if found:
            sys.exit(1)  # from within, so that the members' folders and the samples are kept


if __name__ == "__main__":
    main()
