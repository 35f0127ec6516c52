"""What looking inside costs: the recorder that is always on, an open console, and a trace."""
import json
import pathlib
import statistics
import threading
import time

from load import wrk
from systems import Holdfast, resident_mb

from console_tools import PATH
from websocket_client import WebSocket

KEYS, VALUE, CLIENTS = 1000, 64, 64
Z_95 = 1.96


def cpu_ns(pid):
    """Of all its threads; the ticks of /proc/PID/stat are too coarse for a process that idles."""
    return sum(int((task / "schedstat").read_text().split()[0]) for task in pathlib.Path(f"/proc/{pid}/task").iterdir())


def idle_percent(system, seconds):
    before = [cpu_ns(pid) for pid in system.pids()]
    time.sleep(seconds)
    return [(cpu_ns(pid) - was) / seconds / 1e7 for pid, was in zip(system.pids(), before)]


class Reader:
    """A console that sends one command, and reads all that comes."""

    def __init__(self, system, **command):
        self.socket = WebSocket(system.leader(), PATH)
        self.socket.send(json.dumps(command))
        self.ending = False
        self.thread = threading.Thread(target=self.read)

    def read(self):
        while not self.ending:
            try:
                self.socket.receive(0.2)
            except TimeoutError:
                pass

    def __enter__(self):
        self.thread.start()

    def __exit__(self, *_):
        self.ending = True
        self.thread.join()
        self.socket.close()


def in_turns(bench, name, goal, peer, ours, theirs):
    """Puts a second of two kinds of run, in alternating order, with the 95 % interval of the mean of their ratios."""
    rates = {ours: [], theirs: []}
    for number in range(max(bench.options.rounds, 5)):
        for run in (ours, theirs) if number % 2 == 0 else (theirs, ours):
            rates[run].append(run())
    ratios = [one / other for one, other in zip(rates[ours], rates[theirs])]
    spread = Z_95 * statistics.stdev(ratios) / len(ratios) ** 0.5
    bench.table.add(name, "/s", rates[ours], rates[theirs], goal, peer, f"mean ratio {statistics.mean(ratios):.3f} +- {spread:.3f}")


def console(bench):
    """The cost of recorder, marks and findings against a build without them (--baseline), of a console, and of a trace."""
    systems = [Holdfast(bench.daemon, bench.work / "now", 3)]
    if bench.options.baseline:
        systems.append(Holdfast(str(pathlib.Path(bench.options.baseline).resolve()), bench.work / "before", 3))
    ours = systems[0]

    def puts(system=ours):
        return wrk(system, "put", CLIENTS, bench.options.seconds, KEYS, VALUE)["rate"]

    def traced_puts():
        with Reader(ours, Do="trace", Actor="consensus", Count=5000, ForMs=300000):
            return puts()
    try:
        for system in systems:
            system.start()
        time.sleep(2 if bench.options.quick else 15)  # until the allocator has returned what the enrolments freed
        memory = [[resident_mb(pid) for pid in system.pids()] for system in systems]
        bench.table.add("resident memory of an idle member", "MB", *memory, peer="before")
        bench.table.add("CPU of an idle member, no console", "%", *(idle_percent(system, 5) for system in systems), peer="before")
        with Reader(ours, Do="watch", EveryMs=1000):
            time.sleep(1)
            bench.table.add("CPU of an idle member, one console", "%", idle_percent(ours, 5), goal=("worst", "<=", 1))
        for system in systems:
            system.fill(KEYS, VALUE)
        if bench.options.baseline:
            in_turns(bench, "put, 64 clients, recorder and marks on", ("ratio", ">=", 0.99), "before", puts, lambda: puts(systems[1]))
        in_turns(bench, "put, 64 clients, consensus traced", ("ratio", ">=", 0.95), "untraced", traced_puts, puts)
    finally:
        for system in systems:
            system.stop()
