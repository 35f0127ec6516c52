"""Debian's etcd as the source of an import, and a node as its target."""
import base64
import contextlib
import http.client
import json
import os
import random
import select
import socket
import subprocess
import threading

import _paths  # noqa: F401
from cluster_tools import Cli, expect, quietly
from harness import USER, free_port, wait_for
from input_tools import contains, equal
from timing import DEADLINE

KIB, MIB = 1 << 10, 1 << 20


def encoded(data):
    return base64.b64encode(data).decode()


class Gateway:
    """The JSON gateway of etcd or Holdfast, in cleartext."""

    def __init__(self, address, port):
        self.address, self.port, self.url = address, port, f"http://{address}:{port}"

    def call(self, path, **fields):
        with contextlib.closing(http.client.HTTPConnection(self.address, self.port, timeout=DEADLINE)) as connection:
            connection.request("POST", "/v3/" + path, json.dumps(fields))
            response = connection.getresponse()
            body = response.read()
        expect(response.status == 200, f"{path}: {body[:300]!r}")
        return json.loads(body)

    def put(self, pairs, lease=0):
        puts = [{"request_put": {"key": encoded(key), "value": encoded(value), "lease": lease}} for key, value in pairs.items()]
        for first in range(0, len(puts), 128):
            self.call("kv/txn", success=puts[first:first + 128])

    def grant(self, ttl):
        return self.call("lease/grant", TTL=ttl)["ID"]

    def revision(self):
        return int(self.call("kv/range", key="AA==")["header"]["revision"])

    def content(self):
        """All keys with their metadata, and the granted TTL of each lease."""
        keys, start = [], "AA=="
        while page := self.call("kv/range", key=start, range_end="AA==", limit=1500).get("kvs"):
            keys += page
            start = encoded(base64.b64decode(page[-1]["key"]) + b"\0")
        leases = [one["ID"] for one in self.call("lease/leases").get("leases", [])]
        return keys, {lease: self.call("lease/timetolive", ID=lease)["grantedTTL"] for lease in leases}


@contextlib.contextmanager
def etcd(place, *options, tls_port=None):
    source = Gateway("127.0.0.1", free_port())
    peer, urls = f"http://127.0.0.1:{free_port()}", source.url + (f",https://127.0.0.1:{tls_port}" if tls_port else "")
    with open(place.path / "etcd.log", "ab") as log:
        process = subprocess.Popen(["etcd", "--data-dir", place.path / "etcd", "--listen-client-urls", urls,
                                    "--advertise-client-urls", urls, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                                    "--initial-cluster", f"default={peer}", "--heartbeat-interval", "20", "--election-timeout", "200",
                                    *options],
                                   stdout=log, stderr=log, env={**os.environ, "ETCD_UNSUPPORTED_ARCH": "arm64"})
    try:
        wait_for(lambda: quietly(source.revision), 30, "etcd to start")
        yield source
    finally:
        process.kill()
        process.wait()


class Valve:
    """Forwards connections to the source, and holds back its responses after `budget` bytes until `release`."""

    def __init__(self, source, budget):
        self.source, self.budget = source, budget
        self.reached, self.released, self.connections = threading.Event(), threading.Event(), []
        self.listener = socket.create_server(("127.0.0.1", free_port()))
        self.url = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            client = self.listener.accept()[0]
            self.connections.append(client)
            with client, socket.create_connection((self.source.address, self.source.port)) as server, contextlib.suppress(OSError):
                while data := (side := select.select([client, server], [], [])[0][0]).recv(64 * KIB):
                    self.budget -= len(data)
                    if self.budget < 0:
                        self.reached.set()
                        self.released.wait()
                    (server if side is client else client).sendall(data)

    def release(self, cut=False):
        if cut:
            self.connections[-1].shutdown(socket.SHUT_RDWR)
        self.released.set()


class Target:
    def __init__(self, place, node):
        self.node, self.cli = node, Cli(place.holdfast, place.path / "home")
        self.gateway = Gateway(node.address, free_port(node.address))
        node.extra += ["--etcd-local", f"{node.address}:{self.gateway.port}", "--etcd-local-user", USER]

    def run(self, *words, code=0):
        status, out, error = self.cli.run(self.node, *words)
        expect(status == code, f"holdfast {words} exited with {status}: {out}{error}")
        return error if code else json.loads(out)

    def status(self):
        return self.node.client().call("GET", "etcd")

    def refuses(self, words, *parts):
        error = self.run("etcd", "import", *words, code=1)
        for part in parts:
            contains(error, part)
        return error

    def wait_empty(self):
        wait_for(lambda: not self.status()["Importing"], 10, "the partial copy to be discarded")
        equal(self.gateway.content(), ([], {}))

    @contextlib.contextmanager
    def half_imported(self, source, *options, through=None, budget=3 * MIB):
        """Yields (process, valve) when some keys have arrived and the rest is held back."""
        valve = Valve(source, budget)
        # A preexec_fn would make Python use fork(), whose handler in gRPC 1.51 can wait for ever while a stream is open.
        command = ["env", "--default-signal=INT", self.cli.binary, "etcd", "import", valve.url, *options]
        with subprocess.Popen(command, env=self.cli.variables(through or self.node), text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE) as process:
            try:
                wait_for(lambda: valve.reached.is_set() or process.poll() is not None, 30, "half of the keys")
                expect(process.poll() is None, process.poll() is not None and process.stderr.read())
                status = self.status()
                expect(status["Importing"] and status["Keys"] > 0, status)
                yield process, valve
            finally:
                process.kill()


def fill(source):
    """Several pages, of 6 MiB in all."""
    for number in range(96):
        source.put({b"/page/%03d" % number: random.Random(number).randbytes(64 * KIB)})


def certificate(place, name, *options):
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}",
                    "-keyout", f"{name}.key", "-out", f"{name}.crt", *options], cwd=place.path, check=True, capture_output=True)
    return place.path / f"{name}.crt", place.path / f"{name}.key"
