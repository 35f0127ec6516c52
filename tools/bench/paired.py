"""Differences of one per cent between two kinds of run, on a machine whose speed drifts by ten.

The load of each kind stays connected all the time and is let run for a fraction of a second, in the order A B B A. Such a
group of four slices gives one ratio; a drift that is steady within it cancels.
"""
import math
import pathlib
import signal
import statistics
import subprocess
import time

from systems import BASIC_AUTH, HERE, cpu_seconds

SLICE = 0.1  # seconds
DRAIN = 0.015  # after a slice, for the requests that are under way
WARM_UP = 1.0
BATCHES, T_95 = 10, 2.262  # Student's t for so many batches


class SlicedLoad:
    """A wrk that puts, and is stopped between its slices."""

    def __init__(self, system, connections, keys, value):
        self.system = system
        self.command = ["wrk", "-t1", f"-c{connections}", "-d86400s", "--timeout", "10s", "-s", str(HERE / "wrk_load.lua"),
                        system.url(), "--", str(keys), str(value), BASIC_AUTH]

    def __enter__(self):
        self.process = subprocess.Popen(self.command, stdout=subprocess.PIPE, text=True)
        time.sleep(WARM_UP)
        self.process.send_signal(signal.SIGSTOP)
        return self

    def __exit__(self, kind, *_):
        self.process.send_signal(signal.SIGCONT)
        while self.process.poll() is None:  # wrk ends only when its main thread is the one that gets the signal
            self.process.send_signal(signal.SIGINT)
            time.sleep(0.1)
        out = self.process.communicate()[0]
        if kind is None:
            requests, errors = map(int, out.partition("RESULT")[2].split())
            # A disk that others hold up for half a second makes a node refuse what it was asked in between; more than a few
            # refusals are no throughput any more.
            assert errors * 100 <= requests, f"puts in slices: {errors} of {requests} failed"

    def counters(self):
        """Requests, seconds of the members' CPU, seconds. wrk tells nothing before its end, but writes once a request."""
        io = dict(line.split(": ") for line in pathlib.Path(f"/proc/{self.process.pid}/io").read_text().splitlines())
        return int(io["syscw"]), sum(map(cpu_seconds, self.system.pids())), time.monotonic()

    def slice(self):
        """(requests, seconds of the members' CPU, seconds) of one slice."""
        requests, cpu, began = self.counters()
        self.process.send_signal(signal.SIGCONT)
        time.sleep(SLICE)
        self.process.send_signal(signal.SIGSTOP)
        ended = time.monotonic()
        time.sleep(DRAIN)
        requests_now, cpu_now, _ = self.counters()
        return requests_now - requests, cpu_now - cpu, ended - began


def in_turns(ours, theirs, seconds):
    """For each of the two callables, the sums of its two slices in each group; at least BATCHES groups."""
    groups, end = ([], []), time.monotonic() + seconds
    while len(groups[0]) < BATCHES or time.monotonic() < end:
        outer = len(groups[0]) % 2
        slices = ([], [])
        for side in (outer, 1 - outer, 1 - outer, outer):
            slices[side].append((ours, theirs)[side]())
        for side in (0, 1):
            groups[side].append(tuple(map(sum, zip(*slices[side]))))
    return groups


def batches(groups):
    """The sums of BATCHES runs of neighbouring groups. Neighbours are alike, so they are no independent samples; these are."""
    return [tuple(map(sum, zip(*groups[number * len(groups) // BATCHES:(number + 1) * len(groups) // BATCHES])))
            for number in range(BATCHES)]


def ratio_interval(ours, theirs):
    """(low, middle, high): the geometric mean of the ratios of BATCHES pairs, within its 95 % confidence interval."""
    logs = [math.log(one / other) for one, other in zip(ours, theirs)]
    middle, half = statistics.mean(logs), T_95 * statistics.stdev(logs) / math.sqrt(BATCHES)
    return math.exp(middle - half), math.exp(middle), math.exp(middle + half)


def add_rows(table, name, peer, groups, cost):
    """The rate and the CPU a put of in_turns(). `cost` is the part by which ours may be worse."""
    rates = [[requests / seconds for requests, _, seconds in batches(side)] for side in groups]
    cpu = [[used * 1e6 / requests for requests, used, _ in batches(side)] for side in groups]
    for title, unit, sides, goal in ((name, "/s", rates, ("ratio", ">=", 1 - cost)),
                                     ("  CPU a put, all members", "us", cpu, ("ratio", "<=", 1 + cost))):
        low, middle, high = ratio_interval(*sides)
        note = f"ratio {middle:.3f}, 95 % within {low:.3f} to {high:.3f}, {4 * len(groups[0])} slices"
        table.add(title, unit, *sides, goal, peer, note + ("; the goal lies within" if low < goal[2] < high else ""), middle)
