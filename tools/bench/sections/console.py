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
from systems import Holdfast, cpu_seconds

from console_tools import PATH
from websocket_client import WebSocket

KEYS, VALUE, CLIENTS = 1000, 64, 64


def idle_percent(system, seconds):
    """The part of a core that each member uses."""
    before = [cpu_seconds(pid) for pid in system.pids()]
    time.sleep(seconds)
    return [(cpu_seconds(pid) - was) / seconds * 100 for pid, was in zip(system.pids(), before)]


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


def idle_row(bench, ours):
    seconds, alone, watched = bench.options.seconds, [], []
    for _ in range(bench.options.rounds):
        time.sleep(2)  # until the members have stopped sampling for the last console
        alone.append(idle_percent(ours, seconds))
        with Reader(ours.leader(), Do="watch", EveryMs=1000):
            time.sleep(0.5)
            watched.append(idle_percent(ours, seconds))
    added = [statistics.mean(one) - statistics.mean(other) for one, other in zip(zip(*watched), zip(*alone))]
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
    """The cost of a console to an idle member, and of a trace to puts."""
    system = Holdfast(bench.daemon, bench.work, 3)
    seconds = 0 if bench.options.quick else 5 * bench.options.rounds * bench.options.seconds
    with contextlib.ExitStack() as stack:
        stack.callback(system.stop)
        idle_row(bench, system.start())
        system.fill(KEYS, VALUE)
        active = system.leader()
        with SlicedLoad(system, CLIENTS, KEYS, VALUE) as ours:
            def untraced():
                time.sleep(0.1)  # the handshakes of a console that opens or closes are not what a trace costs
                return ours.slice()

            def traced():
                with Reader(active, Do="trace", Actor="consensus", Count=5000, ForMs=300000):
                    return untraced()
            add_rows(bench.table, "put, 64 clients, consensus traced", "untraced", in_turns(traced, untraced, seconds), 0.05)
