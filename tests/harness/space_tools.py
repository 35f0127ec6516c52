"""Shared by the tests that fill memory and disks."""
import base64
import contextlib
import itertools
import json
import os
import pathlib
import socket
import subprocess

from cluster_tools import expect
from harness import client_context, is_sanitized, need_program, skip, skip_part, wait_for
from input_tools import RAW, contains, equal
from timing import DEADLINE

MIB = 1 << 20


def space(node):
    return health(node)["Space"]


def put_key(client, name, value):
    return client.request("PUT", f"/api/v3/kv/{name}", value, RAW)[0]


def create_until_refused(client, size, kind="profiles", stem="fill"):
    """Returns the names of the objects that were created."""
    names = []
    for number in itertools.count():
        name = f"{stem}-{size}-{number}"
        status, _, body = client.request("POST", f"/api/v3/{kind}", {"Name": name, "Description": "x" * size})
        if status != 201:
            break
        names.append(name)
        assert number * size < 600 * MIB, "nothing is refused"
    equal(status, 507)
    contains(body, b"holdfast status")
    return names


def peak_memory(node):
    lines = pathlib.Path(f"/proc/{node.process.pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) << 10 for line in lines if line.startswith("VmHWM"))


@contextlib.contextmanager
def peak_grows_less(node, limit):
    """Asserts that the block raises the node's peak memory by less than `limit` bytes."""
    before = peak_memory(node)
    yield
    if is_sanitized(node.daemon):
        skip_part("a sanitizer keeps freed memory, so the peak is not the daemon's")
    else:
        expect(peak_memory(node) - before < limit, f"memory grew from {before} to {peak_memory(node)} bytes")


@contextlib.contextmanager
def memory_limit(node, size):
    """Runs the node in a cgroup of its own, and kills it at the end. Raises OSError where the host allows none."""
    root = pathlib.Path("/sys/fs/cgroup")
    unified = (root / "cgroup.controllers").exists()
    group = (root if unified else root / "memory") / f"holdfast-test-{os.getpid()}-{node.root.name}"
    group.mkdir()
    try:
        (group / ("memory.max" if unified else "memory.limit_in_bytes")).write_text(str(size))
        node.wrapper = ["sh", "-c", 'echo $$ > "$0" && exec "$@"', str(group / "cgroup.procs")]
        yield
    finally:
        if node.process:
            node.kill()
        wait_for(lambda: not (group / "cgroup.procs").read_text(), 20, "the guard to end")
        group.rmdir()


@contextlib.contextmanager
def real_disk(folder, kind, mib):
    """Mounts a new file system of that kind and size. Nothing is reserved for root, so that it fills as for the daemon's user."""
    need_program(f"mkfs.{kind}")
    image = folder.with_name(f"{folder.name}.image")
    folder.mkdir(parents=True, exist_ok=True)
    with image.open("wb") as file:
        file.truncate(mib * MIB)
    options = {"ext4": ["-m", "0", "-T", "default", "-J", "size=4", "-N", "8192"], "btrfs": ["--mixed"]}[kind]
    subprocess.run([f"mkfs.{kind}", "-q", *options, image], check=True, capture_output=True)
    if subprocess.run(["mount", "-o", "loop", image, folder], capture_output=True).returncode != 0:
        skip(f"cannot mount {kind} on a loop device")
    try:
        yield folder
    finally:
        subprocess.run(["umount", "--lazy", folder], check=True)


def small_host(mib):
    """Words before a daemon, which then takes its memory for that much. Unlike memory_limit(), nothing enforces it."""
    return ["prlimit", f"--data={3 * mib * MIB}"]


def system_container(place, mib):
    """Words before a daemon, which then sees that much memory in /proc/meminfo, as under lxcfs."""
    shown = place.path / "meminfo"
    shown.write_text(f"MemTotal:       {mib * 1024} kB\nMemFree:          4000 kB\n")
    return ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /proc/meminfo && exec "$@"', str(shown)]


def health(node):
    return node.client().call("GET", "system/consensus/health")


def is_too_small(node):
    return any(fault["Part"] == "capacity" for fault in health(node)["Faults"])


def put_values(client, count, name=b"big/", size=500_000):
    for number in range(count):
        client.put(name + b"%04d" % number, os.urandom(size))


class SlowReader:
    """A request whose response is read only on demand."""

    def __init__(self, address, port, request):
        plain = socket.socket()
        plain.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16_384)
        plain.settimeout(DEADLINE)
        plain.connect((address, port))
        self.socket = client_context().wrap_socket(plain)
        self.socket.sendall(request)
        self.tail, self.ended = b"", False
        self.head = self.read(1)

    @classmethod
    def of_range(cls, node, port, token, first, end):
        body = json.dumps({"key": base64.b64encode(first).decode(), "range_end": base64.b64encode(end).decode()})
        head = f"POST /v3/kv/range HTTP/1.1\r\nHost: x\r\nConnection: close\r\nAuthorization: {token}\r\nContent-Length: {len(body)}"
        return cls(node.address, port, f"{head}\r\n\r\n{body}".encode())

    def read(self, count):
        """Takes at least that many bytes, unless the connection ends. Returns the last of all that it has taken."""
        while count > 0 and not self.ended:
            try:
                piece = self.socket.recv(16_384)
            except OSError:
                piece = b""
            self.tail, self.ended = (self.tail + piece)[-1000:], not piece
            count -= len(piece)
        return self.tail
