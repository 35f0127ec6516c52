"""What the tests of forwarding share: websockets, long polls, and a load that counts every failure (CON-04)."""
import base64
import itertools
import json
import os
import re
import socket
import threading
import time

from cluster_harness import TRANSPORT
from cluster_tools import expect
from harness import BASIC, client_context, wait_for
from timing import DEADLINE, sized


def passives(cluster):
    active = cluster.active()
    return [node for node in cluster.nodes if node is not active and node in cluster.alive()]


def successor(cluster, old):
    """The next active, while `old` is silent."""
    def look():
        found = cluster.active(without=(old,))
        return found if found is not old else None
    return wait_for(look, 20, "another node to become active")


def description(node, key, query=""):
    status, _, data = node.client().request("GET", f"/api/v3/profiles/{key}{query}")
    return json.loads(data)["Description"] if status == 200 else None


class WebSocket:
    """RFC 6455 as far as this test needs it."""

    def __init__(self, node, path="/api/v3/ws", authorization=BASIC):
        raw = socket.create_connection((node.address, node.api_port), timeout=DEADLINE)
        self.socket = client_context().wrap_socket(raw)
        key = base64.b64encode(os.urandom(16)).decode()
        self.socket.sendall((f"GET {path} HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                             f"Sec-WebSocket-Key: {key}\r\nSec-WebSocket-Version: 13\r\n"
                             f"Authorization: {authorization}\r\n\r\n").encode())
        self.buffer = b""
        while b"\r\n\r\n" not in self.buffer:
            piece = self.socket.recv(4096)
            expect(piece, "the connection closed before the upgrade was answered")
            self.buffer += piece
        head, self.buffer = self.buffer.split(b"\r\n\r\n", 1)
        self.status = int(head.split()[1])

    def read(self, size):
        while len(self.buffer) < size:
            piece = self.socket.recv(65536)
            if not piece:
                return None
            self.buffer += piece
        out, self.buffer = self.buffer[:size], self.buffer[size:]
        return out

    def frame(self):
        """(opcode, payload), or None when the connection ended."""
        head = self.read(2)
        if not head:
            return None
        size = head[1] & 127
        if size == 126:
            size = int.from_bytes(self.read(2), "big")
        elif size == 127:
            size = int.from_bytes(self.read(8), "big")
        return head[0] & 15, self.read(size)

    def send(self, payload, opcode=1):
        if isinstance(payload, str):
            payload = payload.encode()
        size = bytes([128 | len(payload)]) if len(payload) < 126 else b"\xfe" + len(payload).to_bytes(2, "big")
        self.socket.sendall(bytes([128 | opcode]) + size + b"\0\0\0\0" + payload)

    def event(self):
        while True:
            got = self.frame()
            expect(got is not None and got[0] != 8, f"the websocket ended: {got}")
            if got[0] == 1:
                return json.loads(got[1])
            if got[0] == 9:
                self.send(got[1], 10)

    def closed(self):
        """The close code, once it comes; 0 when the connection just ended."""
        while True:
            got = self.frame()
            if got is None:
                return 0
            if got[0] == 8:
                return int.from_bytes(got[1][:2], "big") if len(got[1]) >= 2 else 1005


def metric(node, name):
    text = node.client().request("GET", "/metrics")[2].decode()
    return float(re.search(rf"^{name} (\S+)$", text, re.M).group(1))


def long_poll(node, key, etag, seconds, timeout=DEADLINE):
    began = time.monotonic()
    status, headers, data = node.client(timeout=timeout).request(
        "GET", f"/api/v3/profiles/{key}", headers={"If-None-Match": etag, "Prefer": f"wait={seconds}"})
    return status, data, time.monotonic() - began


class Load:
    """Clients that write and read through one node each until they are stopped; every failure is kept."""

    numbers = itertools.count(1)

    def __init__(self, cluster, nodes, clients=2):
        self.number = next(Load.numbers)
        self.cluster, self.stopping = cluster, threading.Event()
        self.acknowledged, self.failures, self.unknown = [], [], []
        self.done = {id(node): 0 for node in nodes}
        self.threads = [threading.Thread(target=self.run, args=(node, n)) for node in nodes for n in range(clients)]

    def run(self, node, number):
        client = node.client()
        count = 0
        while not self.stopping.wait(sized(0.05, 0)):
            key = f"load-{node.address}-{number}-{self.number}-{count}"
            count += 1
            try:
                status, headers, data = client.request("POST", "/api/v3/profiles", {"Name": key})
                if status == 201:
                    self.acknowledged.append(key)
                    status, _, data = client.request("GET", f"/api/v3/profiles/{key}")
                    if status != 200:
                        self.failures.append((node.address, "GET", key, status, data[:300]))
                elif status == 504:
                    self.unknown.append((node.address, key, data[:300]))
                else:
                    self.failures.append((node.address, "POST", key, status, data[:300]))
            except TRANSPORT as error:
                self.failures.append((node.address, "transport", key, repr(error)))
            self.done[id(node)] += 1

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        self.wait_progress()
        return self

    def wait_progress(self, each=sized(6, 20), seconds=90):
        """Until every node served some more: the load is really running through what just happened."""
        marks = dict(self.done)
        wait_for(lambda: all(self.done[k] >= marks[k] + each for k in marks), seconds, "the load to go on")

    def __exit__(self, kind, error, trace):
        self.stopping.set()
        for thread in self.threads:
            thread.join(DEADLINE)
        if kind is None:
            reader = self.cluster.active().client()
            for key in self.acknowledged:
                status, _, _ = reader.request("GET", f"/api/v3/profiles/{key}")
                expect(status == 200, f"CON-04: {key} was acknowledged and is lost")
