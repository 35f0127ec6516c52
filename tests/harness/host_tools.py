"""Shared by the tests that change a host's mounts and network."""
import contextlib
import json
import os
import subprocess

from harness import need_root, wait_for
from vip_rig import LIBC
from websocket_client import WebSocket

CLONE_NEWNS = 0x20000


def isolate_mounts():
    """Call before any thread starts. What is mounted afterwards disappears with this process and its children."""
    need_root()
    if LIBC.unshare(CLONE_NEWNS) != 0:
        raise OSError("cannot make a mount namespace")
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)


@contextlib.contextmanager
def mounted(folder, options="size=256m", source=None):
    """A tmpfs, or a bind mount of `source`."""
    folder.mkdir(parents=True, exist_ok=True)
    subprocess.run(["mount", *(["--bind", source] if source else ["-t", "tmpfs", "-o", options, "tmpfs"]), folder], check=True)
    try:
        yield folder
    finally:
        subprocess.run(["umount", "--lazy", folder], check=True)


def fill(folder):
    """Takes every free byte, as another program would, and returns the file."""
    with (folder / "filler").open("ab", buffering=0) as file, contextlib.suppress(OSError):
        while True:
            file.write(bytes(1 << 20))
    return folder / "filler"


def findings(operator, node):
    """What `ha doctor` reports, as (rule, member name)."""
    done = subprocess.run(operator.command(node, "ha", "doctor"), env={"PATH": os.defpath}, capture_output=True, text=True)
    return {(one["Rule"], one["Name"]) for one in json.loads(done.stdout)["Findings"]} if done.stdout else None


def wait_finding(operator, node, rule, present=True):
    def holds():
        found = findings(operator, node)
        return found is not None and any(one == rule for one, _ in found) == present
    wait_for(holds, 20, f"the finding {rule} to {'begin' if present else 'end'}", step=0.3)


def start_waiting(node, reason):
    """Starts the daemon, which must stay alive and say what it waits for."""
    before = len(node.log_text())
    node.start(wait=False)
    wait_for(lambda: not node.ready() and "start_waiting" in (said := node.log_text()[before:]) and reason in said, 10, reason)


def subscribe(node, pattern, **options):
    stream = WebSocket(node, **options)
    stream.send(f"register {pattern}")
    stream.receive()
    return stream
