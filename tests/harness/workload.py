"""Background load for tests."""
import contextlib
import itertools
import ssl
import threading
import time

from cluster_harness import TRANSPORT
from cluster_tools import expect
from harness import wait_for
from timing import sized


def is_open(client):
    """The member is there and ready, as a load balancer looks at it: on a connection that serves nothing else. A member
    of 0.1.0 that begins to stop within an answer closes that connection without having said so."""
    client.close()
    try:
        return client.request("GET", "/health/ready")[0] == 200
    except TRANSPORT:
        return False
    finally:
        client.close()


def connects(client):
    """False when the member listens no more. The kernel resets a connection that arrives just as the listener closes."""
    try:
        client.connect()
    except ConnectionRefusedError:
        return False
    except (ConnectionError, ssl.SSLEOFError):
        if is_open(client):
            raise
        return False
    return True


class Workload:
    """Runs `work(number)` on `count` threads. They must return once `ended` is set, which the end of a `with` block does."""

    def __init__(self, count):
        self.ended = threading.Event()
        self.threads = [threading.Thread(target=self.work, args=(number,), daemon=True) for number in range(count)]

    def start(self):
        for thread in self.threads:
            thread.start()
        return self

    def stop(self):
        self.ended.set()
        for thread in self.threads:
            thread.join()

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.stop()


class Writers(Workload):
    """`count` clients that create profiles, and move to the next node after a failure. With `pinned`, each node has `count`
    clients that stay with it. With `come_and_go`, each request has its own connection, to a node that has just said it is ready."""

    numbers = itertools.count()

    def __init__(self, nodes, count=3, pause=0.005, pinned=False, read_back=False, come_and_go=False):
        self.routes = ([[node] for node in nodes] if pinned else [nodes]) * count
        super().__init__(len(self.routes))
        self.pause, self.read_back, self.come_and_go = pause, read_back, come_and_go
        self.written, self.moments = [], []  # of acknowledged writes
        self.alone = []  # acknowledged with one copy
        self.failures, self.unknown, self.times = [], [], []
        self.done = {id(node): 0 for node in nodes}

    def work(self, number):
        route = itertools.cycle([(node, node.client()) for node in self.routes[number]])
        node, client = next(route)
        while not self.ended.wait(self.pause):
            if self.come_and_go and not is_open(client):
                self.ended.wait(0.02)
                continue
            key, began, written = f"w{next(self.numbers)}", time.monotonic(), False
            try:
                if self.come_and_go and not connects(client):
                    continue
                written = self.write(client, key)
            except TRANSPORT as error:
                self.failures.append((client.address, "transport", key, repr(error)))
            self.times.append(time.monotonic() - began)
            self.done[id(node)] += 1
            if not written:
                node, client = next(route)

    def write(self, client, key):
        status, headers, body = client.request("POST", "/api/v3/profiles", {"Name": key})
        if status != 201:
            (self.unknown if status == 504 else self.failures).append((client.address, "POST", key, status, body[:300]))
            return False
        self.written.append(key)
        self.moments.append(time.monotonic())
        if headers.get("x-holdfast-copies") == "1":
            self.alone.append(key)
        if self.read_back:
            status, _, body = client.request("GET", f"/api/v3/profiles/{key}")
            if status != 200:
                self.failures.append((client.address, "GET", key, status, body[:300]))
        return True

    def wait_more(self, count=10):
        wanted = len(self.written) + count
        wait_for(lambda: len(self.written) >= wanted, 30, "more acknowledged writes")

    def wait_progress(self, each=None, seconds=90):
        """Until every node has got more requests."""
        wanted = {key: count + (each or sized(6, 20)) for key, count in self.done.items()}
        wait_for(lambda: all(self.done[key] >= wanted[key] for key in wanted), seconds, "the load to go on")

    def longest_gap(self, since=0.0):
        """Seconds in which no write was acknowledged."""
        return max(later - earlier for earlier, later in itertools.pairwise(sorted(self.moments)) if later > since)

    def time(self, quantile):
        """Of the requests, in seconds."""
        return sorted(self.times)[int(len(self.times) * quantile)]

    def expect_stored(self, node):
        lost = set(self.written) - {one["Name"] for one in node.client().call("GET", "profiles")}
        expect(self.written and not lost, f"CON-04: {len(lost)} of {len(self.written)} acknowledged writes are lost: {sorted(lost)[:3]}")


@contextlib.contextmanager
def checked_load(cluster, nodes):
    """Writes and reads through each node. Requests may fail, but nothing acknowledged may be lost."""
    with Writers(nodes, 2, sized(0.05, 0), pinned=True, read_back=True) as writers:
        writers.wait_progress()
        yield writers
    writers.expect_stored(cluster.active())


@contextlib.contextmanager
def faultless_load(cluster, pause=0.0, come_and_go=False):
    """Writes through each member. Every request must succeed."""
    with Writers(cluster.alive(), 1, pause, pinned=True, come_and_go=come_and_go) as writers:
        yield writers
        wait_for(lambda: writers.times, 15, "the first response")
    failed = writers.failures + writers.unknown
    expect(not failed, f"{len(failed)} requests failed: {failed[:3]}")
    writers.expect_stored(cluster.active())
