"""What looking inside costs: the recorder that is always on, an open console, and a trace."""
import contextlib
import json
import os
import pathlib
import signal
import socket
import statistics
import threading
import time
from unittest import mock

from paired import SlicedLoad, add_rows, in_turns
from systems import Holdfast, cpu_seconds, resident_mb

from console_tools import PATH
from websocket_client import WebSocket

KEYS, VALUE, CLIENTS = 1000, 64, 64


def idle_percent(systems, seconds):
    """For each system, the part of a core that each member uses."""
    before = [[cpu_seconds(pid) for pid in system.pids()] for system in systems]
    time.sleep(seconds)
    return [[(cpu_seconds(pid) - was) / seconds * 100 for pid, was in zip(system.pids(), used)]
            for system, used in zip(systems, before)]


class Reader:
    """A console that sends one command, and reads all that comes. It decodes nothing: it shares the cores with the members."""

    def __init__(self, node, **command):
        self.socket = WebSocket(node, PATH)
        assert self.socket.status == 101, f"the console of {node.address} answers {self.socket.status}"
        self.socket.send(json.dumps(command))
        self.thread = threading.Thread(target=self.read)

    def read(self):
        with contextlib.suppress(OSError):
            while self.socket.connection.recv(1 << 16):
                pass

    def __enter__(self):
        self.thread.start()

    def __exit__(self, *_):
        self.socket.connection.shutdown(socket.SHUT_RDWR)
        self.thread.join()
        self.socket.close()


def idle_rows(bench, systems):
    ours, seconds = systems[0], bench.options.seconds
    time.sleep(2 if bench.options.quick else 15)  # until the allocator has returned what the enrolments freed
    memory = [[resident_mb(pid) for pid in system.pids()] for system in systems]
    bench.table.add("resident memory of an idle member", "MB", *memory, peer="before")
    alone, watched = [], []
    for _ in range(bench.options.rounds):
        alone.append(idle_percent(systems, seconds))
        with Reader(ours.leader(), Do="watch", EveryMs=1000):
            time.sleep(0.5)
            watched.append(idle_percent([ours], seconds))
        time.sleep(2)  # until the members have stopped sampling for it

    def members(rounds, system):
        return [statistics.mean(member) for member in zip(*(each[system] for each in rounds))]
    bench.table.add("CPU of an idle member, no console", "%", *(members(alone, n) for n in range(len(systems))), peer="before")
    added = [one - other for one, other in zip(members(watched, 0), members(alone, 0))]
    bench.table.add("CPU that one console at 1 s adds to a member", "%", added, goal=("worst", "<=", 1),
                    note="each: " + ", ".join(f"{part:.2f}" for part in added))


def recorder(bench):
    """The cost of recorder and marks, on against off in the same processes. Needs a build with -Dunsafe_faults=true."""
    switched = pathlib.Path(bench.daemon).parents[1] / "chaos/holdfastd-unsafe"
    if not switched.exists():
        return print("recorder: left out, for only a build with -Dunsafe_faults=true can switch it off")
    system = Holdfast(str(switched), bench.work / "members", 3)
    try:
        with mock.patch.dict(os.environ, HOLDFAST_UNSAFE="recording-switch"):
            system.start()
        system.fill(KEYS, VALUE)
        with SlicedLoad(system, CLIENTS, KEYS, VALUE) as load:
            def turned(number):
                for pid in system.pids():
                    os.kill(pid, number)
                return load.slice()
            seconds = 0 if bench.options.quick else 10 * bench.options.rounds * bench.options.seconds
            groups = in_turns(lambda: turned(signal.SIGRTMIN + 1), lambda: turned(signal.SIGRTMIN), seconds)
        add_rows(bench.table, "put, 64 clients, recorder and marks on", "off", groups, 0.01)
    finally:
        system.stop()


def console(bench):
    """Memory and CPU of an idle member, also against an earlier build (--baseline); the cost of a console, and of a trace."""
    systems = [Holdfast(bench.daemon, bench.work / "now", 3)]
    if bench.baseline:
        systems.append(Holdfast(bench.baseline, bench.work / "before", 3))
    seconds = 0 if bench.options.quick else 5 * bench.options.rounds * bench.options.seconds
    with contextlib.ExitStack() as stack:
        for system in systems:
            stack.callback(system.stop)
            system.start()
        idle_rows(bench, systems)
        systems[0].fill(KEYS, VALUE)
        active = systems[0].leader()
        with SlicedLoad(systems[0], CLIENTS, KEYS, VALUE) as ours:
            def untraced():
                time.sleep(0.1)  # the handshakes of a console that opens or closes are not what a trace costs
                return ours.slice()

            def traced():
                with Reader(active, Do="trace", Actor="consensus", Count=5000, ForMs=300000):
                    return untraced()
            add_rows(bench.table, "put, 64 clients, consensus traced", "untraced", in_turns(traced, untraced, seconds), 0.05)
