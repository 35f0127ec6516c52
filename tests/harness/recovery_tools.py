"""Shared by the tests of backup, restore and pair recovery: an operator's commands, and the data that must survive."""
import contextlib
import datetime
import hashlib
import itertools
import json
import random
import shutil
import subprocess
import time

from cluster_tools import expect, quietly, url_of
from harness import wait_for
from timing import DEADLINE

LARGE = 200_000  # bytes; too large to travel in the log


class Operator:
    """Runs the CLI. Certificates are not pinned, because these tests replace nodes at their old addresses."""

    def __init__(self, place, binary):
        self.place, self.binary, self.folder = place, binary, place.path / "backup"
        self.numbers = itertools.count()

    def command(self, node, *words):
        return [self.binary, "--insecure", *(["-E", url_of(node)] if node else []), *map(str, words)]

    def run(self, node, *words, typed=""):
        """Returns the exit status and everything that was printed."""
        done = subprocess.run(self.command(node, *words), env={"HOME": str(self.place.path)}, input=typed, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=2 * DEADLINE)
        return done.returncode, done.stdout

    def ok(self, node, *words, typed=""):
        status, output = self.run(node, *words, typed=typed)
        expect(status == 0, f"holdfast {words} exited with {status}: {output}")
        return output

    def fails(self, node, *words, saying):
        status, output = self.run(node, *words)
        expect(status == 1 and saying in output, f"holdfast {words} should fail with '{saying}', but exited with {status}: {output}")
        return output

    def backup(self, node, *words):
        return self.ok(node, "backup", "run", self.folder, "--once", *words)

    def ranges(self):
        return json.loads(self.ok(None, "backup", "list", self.folder))

    def refuses_restore(self, *words, saying):
        root = self.place.path / "refused"
        output = self.fails(None, "restore", self.folder, "--base-root", root, *words, saying=saying)
        expect(not root.exists(), "a failed restore left a base root")
        return output

    @contextlib.contextmanager
    def restored(self, *words):
        """Yields the running node; its `report` is what the restore printed."""
        node = self.place.node(f"restored-{next(self.numbers)}")
        node.report = self.ok(None, "restore", self.folder, "--base-root", node.root, *words)
        yield node.start()
        node.kill()
        self.place.nodes.remove(node)
        shutil.rmtree(node.root)

    def set_secret(self, node, profile):
        """Creates the profile with a secure param whose value is the profile's name."""
        node.client().request("POST", "/api/v3/params", {"Name": "secret", "Secure": True, "Schema": {"type": "string"}})
        node.client().call("POST", "profiles", {"Name": profile})
        self.ok(node, "profiles", "set", profile, "param", "secret", "to", profile)


def has_secret(node, profile):
    status, _, data = node.client().request("GET", f"/api/v3/profiles/{profile}/params/secret?decode=true&consistency=local")
    return status == 200 and json.loads(data) == profile


def content(seed, size=LARGE):
    return random.Random(seed).randbytes(size)


def upload(node, path, data):
    node.client().call("POST", path, data, {"Content-Type": "application/octet-stream"})


def download(node, path, **headers):
    """None unless the server sends it."""
    status, _, data = node.client().request("GET", f"/api/v3/{path}", headers=headers)
    return data if status in (200, 206) else None


def stored_at(folder, data):
    digest = hashlib.sha256(data).hexdigest()
    return folder / digest[:2] / digest


def blob_of(node, data):
    return stored_at(node.root / "tftpboot/.holdfast/blobs", data)


def overwrite(path, data=b"XX", at=0):
    path.chmod(0o644)
    with path.open("r+b") as file:
        file.seek(at)
        file.write(data)


def create_profiles(node, prefix, count):
    client = node.client()
    return {client.call("POST", "profiles", {"Name": f"{prefix}{number}"})["Name"] for number in range(count)}


def is_active(node):
    return quietly(lambda: node.client().request("GET", "/health/active")[0] == 200)


def wait_active(node):
    wait_for(lambda: is_active(node), 30, f"{node.root.name} to be active")
    return node


def now():
    """A restore target between the previous write and the next; log times are whole milliseconds."""
    text = datetime.datetime.now(datetime.UTC).isoformat(timespec="milliseconds")
    time.sleep(0.002)
    return text
