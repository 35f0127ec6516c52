"""Starts real holdfastd processes on loopback addresses and talks to them; standard library alone.

Every wait is for a condition with a deadline. A test that cannot run here exits 77 with the reason, which
Meson counts as skipped.
"""
import base64
import collections.abc
import http.client
import itertools
import json
import os
import pathlib
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import time

from timing import DEADLINE, figure, sized

USER = "rocketskates"
PASSWORD = "r0cketsk8ts"
BASIC = "Basic " + base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
SKIP = 77
signal.signal(signal.SIGQUIT, signal.SIG_DFL)  # a shell ignores it in what it runs in the background; daemons inherit it


def skip(reason):
    if pytest := sys.modules.get("pytest"):
        pytest.skip(reason, allow_module_level=True)
    print(f"skipped: {reason}", file=sys.stderr)
    sys.exit(SKIP)


def is_skip(error):
    """Whether `skip` has raised it."""
    pytest = sys.modules.get("pytest")
    return error.code == SKIP if isinstance(error, SystemExit) else bool(pytest) and isinstance(error, pytest.skip.Exception)


def skip_part(reason):
    """The test goes on without this part of it; the summary counts it as skipped."""
    print(f"skipped: {reason}", file=sys.stderr, flush=True)


def is_sanitized(program):
    code = pathlib.Path(program).read_bytes()
    return b"__asan_init" in code or b"__tsan_init" in code


def claim_place(places=200):
    """A number that no other running test has, and the socket that says so: the kernel frees it when this process ends."""
    for offset in range(places):
        number = (os.getpid() + offset) % places
        claim = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        try:
            claim.bind(f"\0holdfast-test-{number}")
            return number, claim
        except OSError:
            claim.close()
    raise RuntimeError(f"{places} tests run already")


PLACE, place_claim = claim_place()  # ports and loopback addresses come from it
candidates = itertools.count(10000 + PLACE * 100)


def free_port(address="127.0.0.1"):
    """From below the ports that outgoing connections get: none of those may take it before the node listens."""
    for port in candidates:
        with socket.socket() as probe:
            try:
                probe.bind((address, port))
            except OSError:
                continue
            return port


def wait_for(condition, seconds, what, step=None):
    """Polls until the condition holds and returns its value; fails naming what was waited for.

    `seconds` is what an idle machine should need at most. A longer wait is reported as a figure, and fails only at DEADLINE.
    Without `step` the gate polls less often as the wait grows, because most polls cost a TLS handshake."""
    began = time.monotonic()
    limit = max(seconds, DEADLINE)
    while True:
        value = condition()
        waited = time.monotonic() - began
        if value:
            if waited > seconds:
                figure(f"wait for {what}", waited, at_most=seconds)
            return value
        if waited > limit:
            raise AssertionError(f"waited {limit} s in vain for {what}")
        time.sleep(sized(min(0.01 + waited / 5, 0.2), 0.01) if step is None else step)


def client_context():
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


class Client:
    """One kept connection. A transport error raises OSError or http.client.HTTPException: outcome unknown."""

    def __init__(self, address, port, timeout=DEADLINE, authorization=BASIC, context=None):
        self.address, self.port, self.timeout = address, port, timeout
        self.authorization = authorization
        self.context = context or client_context()
        self.connection = None

    def close(self):
        if self.connection:
            self.connection.close()
            self.connection = None

    def connect(self):
        """Replaces the kept connection. When this raises, no request was sent."""
        self.close()
        self.connection = http.client.HTTPSConnection(self.address, self.port, timeout=self.timeout, context=self.context)
        try:
            self.connection.connect()
        except BaseException:
            self.close()
            raise

    def request(self, method, path, body=None, headers=None):
        if self.connection is None:
            self.connect()
        send = {"Authorization": self.authorization, "Content-Type": "application/json"}
        send.update(headers or {})
        in_chunks = isinstance(body, collections.abc.Iterator)
        if body is not None and not in_chunks and not isinstance(body, (bytes, str)):
            body = json.dumps(body)
        try:
            self.connection.request(method, path, body=body, headers=send)
            answer = self.connection.getresponse()
            data = answer.read()
        except BaseException:
            self.close()
            raise
        return answer.status, dict((k.lower(), v) for k, v in answer.getheaders()), data

    def call(self, method, path, body=None, headers=None):
        """The decoded answer of a request that must succeed."""
        status, _, data = self.request(method, "/api/v3/" + path, body, headers)
        if status >= 400:
            raise AssertionError(f"{method} {path}: {status} {data[:800]!r}")
        return json.loads(data) if data else None


class Node:
    """One daemon with a base root of its own."""

    def __init__(self, daemon, root, address="127.0.0.1", api_port=None, consensus_port=None, extra=()):
        self.daemon, self.root, self.address = daemon, pathlib.Path(root), address
        self.api_port = api_port or free_port(address)
        self.consensus_port = consensus_port or free_port(address)
        self.wal = self.root / "wal"
        self.extra = list(extra)
        self.authorization = BASIC
        self.wrapper = ()  # words before the daemon's, at every start that names no others
        self.process = None
        self.log_path = self.root.parent / (self.root.name + ".log")

    def start(self, wrapper=None, wait=True, timeout=20.0):
        self.root.mkdir(parents=True, exist_ok=True)
        self.log = open(self.log_path, "ab")
        command = [*(self.wrapper if wrapper is None else wrapper), self.daemon, "--base-root", str(self.root),
                   "--static-ip", self.address, "--api-port", str(self.api_port), "--consensus-port",
                   str(self.consensus_port), *self.extra]
        self.process = subprocess.Popen(command, stdout=self.log, stderr=self.log)
        self.log.close()
        if wait:
            wait_for(self.ready, timeout, f"node {self.address}:{self.api_port} to serve")
        return self

    def ready(self):
        if self.process.poll() is not None:
            raise AssertionError(f"the daemon ended with {self.process.returncode}:\n{self.log_tail()}")
        try:
            status, _, _ = Client(self.address, self.api_port, timeout=2.0).request("GET", "/health/ready")
            return status == 200
        except (OSError, http.client.HTTPException):
            return False

    def log_text(self):
        return self.log_path.read_text(errors="replace") if self.log_path.exists() else ""

    def log_tail(self, lines=30):
        return "\n".join(self.log_text().splitlines()[-lines:])

    def kill(self):
        self.process.kill()
        self.process.wait()

    def terminate(self, timeout=DEADLINE):
        self.process.send_signal(signal.SIGTERM)
        return self.process.wait(timeout)

    def wait_end(self, timeout):
        return self.process.wait(max(timeout, DEADLINE))

    def client(self, **options):
        return Client(self.address, self.api_port, **{"authorization": self.authorization, **options})

    def unread(self):
        """How many connections from here to the API hold bytes that the daemon has not read yet."""
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
            probe.connect((self.address, self.api_port))
            here = probe.getsockname()[0]
        there, here = (f"{struct.unpack('=I', socket.inet_aton(ip))[0]:08X}:" for ip in (self.address, here))
        established = "01"
        rows = []
        for table in ("tcp", "tcp6"):  # a daemon that listens on all addresses has its IPv4 connections in the second
            rows += pathlib.Path(f"/proc/{self.process.pid}/net/{table}").read_text().splitlines()[1:]
        return sum(local.endswith(f"{there}{self.api_port:04X}") and here in remote and state == established
                   and int(queues.split(":")[1], 16) > 0
                   for _, local, remote, state, queues, *_ in map(str.split, rows))

    def state_file(self):
        return json.loads((self.root / "ha-state.json").read_text())


class Workplace:
    """A temporary folder and the nodes in it; kept, and named, when the test fails."""

    def __init__(self, daemon, holdfast=None):
        self.daemon, self.holdfast = daemon, holdfast
        self.path = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-test-"))
        self.nodes = []

    def node(self, name="n1", **options):
        node = Node(self.daemon, self.path / name, **options)
        self.nodes.append(node)
        return node

    def __enter__(self):
        return self

    def __exit__(self, kind, error, trace):
        exited = {node: node.process.returncode for node in self.nodes if node.process and node.process.poll() is not None}
        for node in self.nodes:
            if node.process and node.process.poll() is None:
                node.process.send_signal(signal.SIGCONT)
                node.kill()
        if kind is None or is_skip(error) or (kind is SystemExit and error.code == 0):
            shutil.rmtree(self.path, ignore_errors=True)
        else:
            print(f"kept for inspection: {self.path}", file=sys.stderr)
            for node in self.nodes:
                print(f"--- {node.log_path}\n{node.log_tail()}", file=sys.stderr)
            for node, status in exited.items():  # a crash leaves nothing in the log
                print(f"{node.log_path}: the daemon had exited with status {status}", file=sys.stderr)


def need_root():
    if os.geteuid() != 0:
        skip("needs root")


def need_program(name):
    if shutil.which(name) is None:
        skip(f"needs the program {name}")
