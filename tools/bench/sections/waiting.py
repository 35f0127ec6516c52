"""Thousands of agents that wait: in long polls, and on streams of events."""
import contextlib
import operator
import resource
import select
import time

from generated_load import generate
from lineup import Lineup, column, combined
from systems import resident_mb
from table import percentile

from websocket_client import WebSocket

KEYS = 1000
COMMON = "bench-1"
PONG = 10


def open_polls(system, count, stack):
    """Each waits for a change of an object of its own, beyond the first KEYS. Returns an epoll of their sockets."""
    node, answered = system.leader(), stack.enter_context(select.epoll())
    for number in range(KEYS + 1, KEYS + count + 1):
        client, path = node.client(timeout=30), f"/api/v3/profiles/bench-{number}"
        stack.callback(client.close)
        status, fields, _ = client.request("GET", path)
        assert status == 200, f"long poll {number - KEYS} is answered {status}"
        client.connection.request("GET", path, headers={"Authorization": client.authorization, "Prefer": "wait=600",
                                                        "If-None-Match": fields["etag"]})
        answered.register(client.connection.sock, select.EPOLLIN)
    return answered


def polls(bench):
    """What 4,000 waiting long polls add to a put of another key."""
    count = 100 if bench.options.quick else 4000
    with Lineup(bench) as polled, Lineup(bench) as free:
        for lineup in (polled, free):
            lineup.fill(KEYS + count)
        twin = {system: free.systems[label] for label, system in polled.systems.items() if label in free.systems}
        empty = polled.each(lambda system: [resident_mb(system.pids()[0])])
        answered = {}
        polled.each(lambda system: answered.update({system: open_polls(system, count, polled)}))
        full = polled.each(lambda system: [resident_mb(system.pids()[0])])
        beside, alone = polled.in_turns(polled.load(connections=1),
                                        lambda system: generate(twin[system], connections=1, seconds=bench.options.seconds))

        def still_waiting(system):
            assert not answered[system].poll(0), "long polls have ended although their objects did not change"
        polled.each(still_waiting)
        polled.row(f"put, 1 client, beside {count} long polls, p50", "us", column(beside, "p50_us"))
        polled.row("  above the same without them", "us",
                   combined(operator.sub, column(beside, "p50_us"), column(alone, "p50_us")))
        polled.row("  CPU a put, above the same without them", "us",
                   combined(operator.sub, column(beside, "cpu_us"), column(alone, "cpu_us")))
        polled.row("  resident memory a long poll", "KB", combined(lambda now, was: (now - was) * 1024 / count, full, empty))


class Watchers:
    """Watcher n hears of bench-n and of COMMON. The clock stops when their sockets have something to read; what that is, is
    decrypted and checked afterwards, since Python would take longer for it than the server does."""

    def __init__(self, system, stack):
        self.node, self.stack, self.sockets, self.writes = system.leader(), stack, {}, 0
        self.client, self.spoke_at = self.node.client(timeout=30), time.monotonic()
        self.arrivals = stack.enter_context(select.epoll())
        stack.callback(self.client.close)

    def grow(self, count):
        for number in range(len(self.sockets) + 2, count + 2):
            self.keep_alive()
            watcher = WebSocket(self.node)
            self.stack.callback(watcher.close)
            assert watcher.status == 101, f"watcher {number - 1} is answered {watcher.status}"
            watcher.send(f"register profiles.update.bench-{number},{COMMON}")
            assert (watcher.receive() or {}).get("Action") == "register", f"watcher {number - 1} is not registered"
            self.sockets[f"bench-{number}"] = watcher
            self.arrivals.register(watcher.connection, select.EPOLLIN | select.EPOLLET)

    def keep_alive(self):
        """The server pings who is silent for 45 s, and a ping would pass for an event."""
        if time.monotonic() - self.spoke_at > 20:
            self.spoke_at = time.monotonic()
            for watcher in self.sockets.values():
                watcher.frame(b"", PONG)
            time.sleep(0.5)  # until the server has read them

    def heard_after_ms(self, key):
        """From the moment a put of that key is sent until all who watch it have the event."""
        hearers = list(self.sockets.values()) if key == COMMON else [self.sockets[key]]
        waiting = {watcher.connection.fileno() for watcher in hearers}
        self.writes += 1
        self.keep_alive()
        self.client.call("GET", f"profiles/{key}")  # connects
        assert not self.arrivals.poll(0), "a watcher was sent something that no write of its keys explains"
        began = time.monotonic()
        self.client.connection.request("PUT", f"/api/v3/profiles/{key}", f'{{"Name":"{key}","Description":"{self.writes}"}}',
                                       {"Authorization": self.client.authorization, "Content-Type": "application/json"})
        while waiting:
            assert time.monotonic() - began < 30, f"{len(waiting)} watchers have not heard of a write within 30 s"
            waiting.difference_update(fd for fd, _ in self.arrivals.poll(1))
            if len(waiting) > 100:
                time.sleep(0.0005)  # else the server would have to wake this process for each of them
        taken = (time.monotonic() - began) * 1000
        self.client.connection.getresponse().read()
        for watcher in hearers:
            event = watcher.receive()
            assert event and event["Object"]["Description"] == str(self.writes), f"a watcher heard {event}"
        return taken

    def one_by_one(self):
        return [self.heard_after_ms(key) for key in list(self.sockets)[::max(1, len(self.sockets) // 50)]]


def hear(system, count, rounds):
    """One system after the other: the watchers of two would need more file descriptors than a process may have."""
    with contextlib.ExitStack() as stack:
        empty = resident_mb(system.pids()[0])
        crowd = Watchers(system, stack)
        crowd.grow(count)
        own, common = [], []
        for _ in range(rounds):
            own += crowd.one_by_one()
            common.append(crowd.heard_after_ms(COMMON))
        return {"own": own, "own_p99": [percentile(own, 0.99)], "common": common,
                "memory": [(resident_mb(system.pids()[0]) - empty) * 1024 / count]}


def watchers(bench):
    """1,000 and 10,000 watchers: until one hears of its key, until all hear of a common one, and their memory."""
    fitting = resource.getrlimit(resource.RLIMIT_NOFILE)[1] * 3 // 8  # of the daemon's half for clients, below where it makes room
    if fitting < 10_000:
        bench.table.skip("10000 watchers", "a process may not open enough files here")
    counts = (100,) if bench.options.quick else (1000, min(10_000, fitting))
    for count in counts:
        with Lineup(bench) as lineup:
            lineup.fill(count + 1)
            heard = lineup.each(lambda system: hear(system, count, bench.options.rounds))
            for field, name, unit in (("own", f"{count} watchers: until one hears of its key", "ms"),
                                      ("own_p99", "  the same, p99", "ms"),
                                      ("common", "  until all hear of a common key", "ms"),
                                      ("memory", "  resident memory a watcher", "KB")):
                lineup.row(name, unit, {label: side[field] for label, side in heard.items()})
