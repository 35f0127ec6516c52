"""Shared by the tests that fill memory and disks."""
import contextlib
import itertools
import os
import pathlib

from cluster_tools import expect
from harness import is_sanitized, skip_part, wait_for
from input_tools import RAW, contains, equal

MIB = 1 << 20


def space(node):
    return node.client().call("GET", "system/consensus/health")["Space"]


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
