"""What the costliest requests known do to everybody else. tests/integration/api/costly.py keeps their list."""
import collections
import contextlib
import itertools
import json
import multiprocessing
import operator
import os
import re
import socket
import threading
import time

from generated_load import generate
from lineup import Lineup, column, combined
from systems import TRANSPORT

import costly

KEYS = 1000
HONEST_RATE = 200
STALL_MS = 2  # a bare timer that is later shows that the machine stood still


class Attack:
    """So many connections of one user, each of which sends the next costly request when it is answered."""

    def __init__(self, node, connections):
        self.requests = [(method, "/api/v3/" + path, body and json.dumps(body).encode()) for method, path, body in costly.costly()]
        self.clients = [node.client(authorization=costly.basic("low", "low-word"), timeout=600) for _ in range(connections)]
        self.threads = [threading.Thread(target=self.run, args=pair) for pair in enumerate(self.clients)]
        self.statuses, self.ending = [], threading.Event()
        self.largest_written = []  # moments

    def run(self, number, client):
        for method, path, body in itertools.islice(itertools.cycle(self.requests), number, None):
            if self.ending.is_set():
                break
            largest = path.endswith("/largest")
            if largest:  # the same object again would not be written
                body = body.replace(b"a" * 20, b"%020d" % time.monotonic_ns(), 1)
            try:
                status = client.request(method, path, body)[0]
                self.statuses.append(status)
                if largest and status == 200:
                    self.largest_written.append(time.monotonic())
            except TRANSPORT:
                self.ending.wait(0.1)
        client.close()

    def __enter__(self):
        for client in self.clients:
            client.call("GET", "profiles/long0")  # logs in
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.ending.set()
        for client, thread in zip(self.clients, self.threads):
            while thread.is_alive():
                with contextlib.suppress(AttributeError, OSError):  # it has no connection at the moment
                    socket.socket.shutdown(client.connection.sock, socket.SHUT_RDWR)
                thread.join(0.05)


def metric(node, name):
    """None when this daemon has no such metric."""
    with contextlib.closing(node.client(timeout=30)) as client:
        status, _, text = client.request("GET", "/metrics")
    assert status == 200, f"/metrics answers {status}"
    found = re.search(rf"^{name}(?:{{.*}})? (\S+)$", text.decode(), re.MULTILINE)
    return found and float(found.group(1))


def longest_step(node):
    """Of consensus and replay since the member's start, in ms; with the time for which the kernel put their thread aside."""
    with contextlib.closing(node.client(timeout=30)) as client:
        text = client.request("GET", "/metrics")[2].decode()
    return max(map(float, re.findall(r'^holdfast_actor_longest_seconds{.*"(?:consensus|replay)".*} (\S+)$', text, re.MULTILINE))) * 1000


def term(system):
    return max(metric(node, "holdfast_consensus_term") for node in system.nodes)


class Lateness:
    """Asks a member twice a second how late the timer of its heartbeats was at most; it tells that of the last second or two."""

    def __init__(self, node):
        self.node, self.ms, self.ending = node, {}, threading.Event()  # by the moment of asking
        self.thread = threading.Thread(target=self.run)

    def run(self):
        while not self.ending.wait(0.5):
            with contextlib.suppress(AssertionError, *TRANSPORT):
                self.sample()

    def sample(self):
        late = metric(self.node, "holdfast_loop_late_seconds")
        if late is not None:
            self.ms[time.monotonic()] = late * 1000

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.ending.set()
        self.thread.join()


class Stalls:
    """How long the machine itself stands still: a process on each core, with a real-time priority where that is allowed, only sleeps.

    It wakes seldom, since each wake-up also lets the kernel choose anew among the others."""
    SLEEP = 0.01

    def __init__(self):
        self.longest = {core: multiprocessing.Value("d", 0, lock=False) for core in os.sched_getaffinity(0)}
        self.sleepers = [multiprocessing.Process(target=self.run, args=pair, daemon=True) for pair in self.longest.items()]

    def run(self, core, longest):
        os.sched_setaffinity(0, {core})
        with contextlib.suppress(PermissionError):
            os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(2))
        while True:
            due = time.monotonic() + self.SLEEP
            time.sleep(self.SLEEP)
            longest.value = max(longest.value, time.monotonic() - due)

    def take(self):
        """The longest since the last call, in ms. The true one is up to one sleep longer."""
        ms = max(one.value for one in self.longest.values()) * 1000
        for one in self.longest.values():
            one.value = 0
        return ms

    def __enter__(self):
        for one in self.sleepers:
            one.start()
        return self

    def __exit__(self, *_):
        for one in self.sleepers:
            one.kill()
            one.join()


def under_attack(system, whole, seconds):
    first_term, active = term(system), system.leader()
    time.sleep(2)  # until the lateness of the preparations is forgotten
    puts, stood, times = [], [], [time.monotonic()]
    with Stalls() as stalls, Lateness(active) as late, Attack(active, 16) as attack:
        while times[-1] - times[0] < whole:
            puts.append(generate(system, rate=HONEST_RATE, connections=16, seconds=seconds))
            stood.append(stalls.take())
            times.append(time.monotonic())
        late.sample()
    assert attack.statuses or len(puts) == 1, "no costly request was answered"
    answered = ", ".join(f"{count} with {status}" for status, count in sorted(collections.Counter(attack.statuses).items()))
    answered += f"; the largest object was written {len(attack.largest_written)} times" * bool(answered)
    spans = list(zip(times, times[1:]))
    stalled = [span for span, ms in zip(spans, stood) if ms > STALL_MS]
    calm_late = [ms for moment, ms in late.ms.items() if not any(began < moment < ended + 2 for began, ended in stalled)]
    # Whatever is written behind an entry of megabytes waits until a majority has that. Its answer takes up to a second more.
    calm_puts = [run for run, (began, ended) in zip(puts, spans)
                 if (began, ended) not in stalled and not any(began < moment < ended + 1 for moment in attack.largest_written)]
    return {"puts": puts, "calm puts": calm_puts, "late": list(late.ms.values()), "calm late": calm_late, "stood": stood,
            "terms": [term(system) - first_term], "steps": [longest_step(active)], "answered": answered or "none"}


def harm(bench):
    """16 connections send the costliest requests to three members (--harm-seconds): elections, late heartbeats, honest puts."""
    seconds = 1 if bench.options.quick else 5
    whole = bench.options.harm_seconds or (1 if bench.options.quick else 20)
    with Lineup(bench, 3) as lineup:
        lineup.fill(KEYS)
        lineup.each(lambda system: costly.prepare(system.leader()))
        quiet, = lineup.in_turns(lineup.load(rate=HONEST_RATE, connections=16, seconds=1))
        got = lineup.each(lambda system: under_attack(system, whole, seconds))

        def part(name):
            return {label: side[name] for label, side in got.items() if side[name]}
        lineup.row(f"elections in {whole} s of costly requests", "", part("terms"), ("worst", "<=", 0),
                   lambda *labels: "answered: " + " | ".join(got[label]["answered"] for label in labels if label in got))
        lineup.row("  the active's heartbeats are late by", "ms", part("late"), ("worst", "<=", 20))
        if calm := part("calm late"):
            lineup.row("  the same where the machine did not stand still", "ms", calm)
        lineup.row("  the longest step of its core", "ms", part("steps"), ("worst", "<=", 5))
        lineup.load_row(f"  {HONEST_RATE} honest puts a second, p99 of {seconds} s", "us", part("puts"), "p99_us",
                        ("worst", "<=", 20_000))
        if calm := part("calm puts"):
            lineup.load_row("  the same without such stalls and the largest object", "us", calm, "p99_us")
        lineup.row("  the same without costly requests", "us", column(quiet, "p99_us"))
        lineup.row(f"  a bare timer on the same cores is late by, worst of {seconds} s", "ms", part("stood"))


def harm_light(bench):
    """By how much 64 costly requests of one user delay the gets of another."""
    with Lineup(bench) as lineup:
        lineup.fill(KEYS)
        lineup.each(lambda system: costly.prepare(system.leader()))
        gets = lineup.load(mode="get", rate=HONEST_RATE, connections=16)
        quiet, = lineup.in_turns(gets)

        def attacked(system):
            with Attack(system.leader(), 64):
                return [gets(system) for _ in range(bench.options.rounds)]
        busy = lineup.each(attacked)
        for part in ("p50", "p99"):
            lineup.row(f"get beside 64 costly requests, {part} above quiet", "us",
                       combined(operator.sub, column(busy, f"{part}_us"), column(quiet, f"{part}_us")), ("value", "<=", 2000))
