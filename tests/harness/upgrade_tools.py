"""What the test of rolling upgrades needs: a stand-in for the package and the service manager, and clients whose history is judged."""
import bisect
import http.client
import itertools
import json
import os
import shutil
import ssl
import threading
import time
import uuid

from cluster_harness import TRANSPORT
from cluster_tools import expect
from harness import USER, client_context
from timing import DEADLINE
from workload import Workload

RESTART = 77  # the daemon's exit code


class Services:
    """Each node is started by a name of its own, behind which `install` puts another file. A thread starts a node again when it
    has ended, unless it is in `held`. Use as a context manager around a cluster that has formed."""

    def __init__(self, cluster):
        self.cluster, self.folder = cluster, cluster.workplace.path
        first = os.path.abspath(cluster.workplace.daemon)
        self.programs = itertools.cycle([shutil.copy(first, self.folder / "next-holdfastd"), first])
        self.held, self.ends, self.over = set(), [], threading.Event()
        self.thread = threading.Thread(target=self.supervise)
        for node in cluster.nodes:
            node.daemon = f"{node.root}.holdfastd"
            self.install(first, [node])

    def install(self, program=None, nodes=None):
        program = program or next(self.programs)
        for node in nodes or self.cluster.nodes:
            os.symlink(program, f"{node.daemon}.new")
            os.replace(f"{node.daemon}.new", node.daemon)
        return program

    def pretend(self, script):
        """A program to install that does nothing but this."""
        path = self.folder / f"program-{time.monotonic_ns()}"
        path.write_text(f"#!/bin/sh\n{script}\n")
        path.chmod(0o755)
        return path

    def supervise(self):
        noted = set()
        while not self.over.wait(0.01):
            for node in self.cluster.nodes:
                if node.process.poll() is None:
                    continue
                if node.process not in noted:
                    noted.add(node.process)
                    others = [other for other in self.cluster.nodes if other is not node and other.process.poll() is not None]
                    self.ends.append((node, node.process.returncode, others))
                if node not in self.held:
                    node.start(wait=False)

    def restarted(self):
        """The nodes that ended since the last call, in order. Each was asked to, and ended while the others ran."""
        ends, self.ends = self.ends, []
        expect(all(code == RESTART and not others for _, code, others in ends),
               f"{[(node.address, code, len(others)) for node, code, others in ends]}")
        return [node for node, _, _ in ends]

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.over.set()
        self.thread.join()


def contradiction(writes, reads):
    """Of a register that one client writes 1, 2, 3 … into, one after the other. `writes`: (began, ended) of each; `reads`:
    (began, ended, value). Nothing when the history is linearizable."""
    begins, ends = [row[0] for row in writes], [row[1] for row in writes]
    by_end = sorted(reads, key=lambda row: row[1])
    read_ends, seen = [row[1] for row in by_end], [0, *itertools.accumulate((row[2] for row in by_end), max)]
    for began, ended, value in reads:
        least = max(bisect.bisect_left(ends, began), seen[bisect.bisect_left(read_ends, began)])
        if not least <= value <= bisect.bisect_right(begins, ended):
            return f"a read from {began:.3f} to {ended:.3f} found {value}, when {least} was written or read already"
    return None


class Clients(Workload):
    """Each counts up an object of its own and reads its neighbour's, over a kept connection. As behind a load balancer, a new
    connection goes to a member that is ready. As HTTP libraries do it, a request is sent again when a kept connection turns
    out to be closed. Use as a context manager; its end judges."""

    def __init__(self, cluster, count, pause):
        assert contradiction([(0, 1), (2, 5)], [(1.5, 1.6, 1), (3, 3.5, 2), (3.2, 4, 1)]) is None
        assert contradiction([(0, 1)], [(2, 3, 0)]) and contradiction([(0, 9)], [(1, 2, 1), (3, 4, 0)])
        self.cluster, self.pause = cluster, pause
        self.context = client_context()  # one for all: making it takes longer than a handshake
        first = cluster.active().client()
        self.token = "Bearer " + first.call("GET", f"users/{USER}/token?ttl=1y")["Token"]
        self.names = [f"counter-{uuid.uuid4()}" for _ in range(count)]
        for name in self.names:
            first.call("POST", "profiles", {"Name": name, "Description": "0"})
        self.writes, self.reads = {name: [] for name in self.names}, {name: [] for name in self.names}
        self.failures, self.repeats = [], []
        super().__init__(count)

    def connect(self, members):
        deadline = time.monotonic() + DEADLINE
        while time.monotonic() < deadline:
            client = next(members).client(authorization=self.token, context=self.context)
            try:
                if client.request("GET", "/health/ready")[0] == 200 and client.connection.sock:
                    return client
            except TRANSPORT:
                time.sleep(0.005)
        raise AssertionError("no member is ready")

    def work(self, number):
        own, other = self.names[number], self.names[number - 1]
        members, client = itertools.islice(itertools.cycle(self.cluster.nodes), number, None), None

        def call(*request):
            nonlocal client
            began = time.monotonic()
            if not client or not client.connection or not client.connection.sock:
                client = self.connect(members)
            try:
                answer = client.call(*request)
            except (http.client.RemoteDisconnected, ConnectionError, ssl.SSLEOFError):
                self.repeats.append(request)
                client = self.connect(members)
                answer = client.call(*request)
            return began, time.monotonic(), answer
        try:
            self.ended.wait(self.pause * number / len(self.names))
            for value in itertools.count(1):
                self.writes[own].append(call("PUT", f"profiles/{own}", json.dumps({"Name": own, "Description": str(value)}))[:2])
                began, ended, found = call("GET", f"profiles/{other}")
                self.reads[other].append((began, ended, int(found["Description"])))
                if self.ended.wait(self.pause):
                    break
        except (*TRANSPORT, AssertionError) as error:
            self.failures.append(repr(error))

    def waits(self, since=0):
        """Seconds, of each write that ended after that moment."""
        return [ended - began for rows in self.writes.values() for began, ended in rows if ended > since]

    def __exit__(self, kind, *_):
        self.stop()
        if kind is not None:
            return
        expect(not self.failures, f"{len(self.failures)} requests failed: {self.failures[:3]}")
        last = self.cluster.active().client()
        for name in self.names:
            now = time.monotonic()
            self.reads[name].append((now, now, int(last.call("GET", f"profiles/{name}")["Description"])))
            wrong = contradiction(self.writes[name], self.reads[name])
            expect(not wrong, f"{name}: {wrong}")
