"""A running `holdfast backup`, and restores to earlier moments."""
import collections
import contextlib
import datetime
import re
import shutil
import subprocess
import time

import _paths  # noqa: F401
from cluster_tools import Cli, expect, url_of
from harness import USER

FILE = b"x" * 100_000
Moment = collections.namedtuple("Moment", "index time profiles state_hash")


class Backup:
    """A folder, and the commands that work on it."""

    def __init__(self, place, holdfast, source):
        self.place, self.source = place, source
        self.cli, self.folder = Cli(holdfast, place.path / "home"), place.path / "backup"
        self.reached = None

    def run(self, *words):
        code, out, error = self.cli.run(self.source, *map(str, words))
        expect(code == 0, f"holdfast {words}: {out} {error}")
        return out

    def fetch(self, *words):
        """One run that ends when everything is there."""
        self.run("backup", "run", self.folder, "--once", *words)

    def verify(self):
        """Returns how many of the state hashes that the live log has recorded it found equal."""
        return int(re.search(r"sound: .* (\d+) state hashes equal", self.run("backup", "verify", self.folder))[1])

    def restore(self, target, **where):
        """Keeps the index that it reached, and the hash of the state there."""
        said = self.run("restore", self.folder, "--to", target, "--base-root", self.place.path / "restored")
        self.reached = int(re.search(r"index (\d+),", said)[1]), re.search(r"state hash (\w{32})", said)[1]
        return self.place.node("restored", **where).start()

    def files(self):
        return sorted(path for path in self.folder.rglob("*") if path.is_file() and path.stat().st_size)

    @contextlib.contextmanager
    def running(self, token_file, sources):
        """Without an end of its own. Yields a function that gives what it has said."""
        said = self.place.path / "backup.log"
        words = [word for node in sources for word in ("--from", url_of(node))]
        with said.open("w") as out:
            process = subprocess.Popen([self.cli.binary, "backup", "run", self.folder, "--token-file", token_file, *words],
                                       env={"HOME": str(self.cli.home)}, stdout=out, stderr=out)
        try:
            yield said.read_text
        finally:
            process.kill()
            process.wait()


def change_something(client, chance, there):
    name = f"p{chance.randrange(20)}"
    body = {"Name": name, "Description": chance.randbytes(500).hex()}
    if name not in {one["Name"] for one in there}:
        client.call("POST", "profiles", body)
    elif chance.random() < 0.3:
        client.call("DELETE", f"profiles/{name}")
    else:
        client.call("PUT", f"profiles/{name}", body)


def live_through(backup, chance, changes):
    """Profiles come, change and go, and now and then the backup goes on. Returns what the node had after each change."""
    client, moments, profiles = backup.source.client(), [], []
    for number in range(changes):
        if number % 20 == 0:
            backup.fetch()
        change_something(client, chance, profiles)
        state, profiles = client.call("GET", "system/consensus/verify"), client.call("GET", "profiles")
        now = datetime.datetime.now(datetime.UTC).isoformat(timespec="milliseconds")
        moments.append(Moment(state["StateIndex"], now, profiles, state["StateHash"]))
        time.sleep(0.002)  # the log's times are milliseconds: the next change has a later one
    backup.fetch()
    return moments


def expect_restored(backup, target, profiles):
    node = backup.restore(target)
    expect(node.client().call("GET", "profiles") == profiles, f"B-11: restored to {target}, it has other profiles than then")
    status, _, data = node.client().request("GET", "/api/v3/files/a.img")
    expect(status == 200 and data == FILE, f"restored to {target}, the file: {status} {data[:300]!r}")
    node.kill()
    shutil.rmtree(node.root)


def expect_moment(backup, target, moment):
    """A time also reaches the marks that follow its last write: they change the first half of the hash, which is of the entries."""
    expect_restored(backup, target, moment.profiles)
    index, state_hash = backup.reached
    begin = 0 if index == moment.index else 16
    expect(state_hash[begin:] == moment.state_hash[begin:] and (index == moment.index or target != moment.index),
           f"B-11: restored to {target}: {state_hash} at {index}; the live node had {moment.state_hash} at {moment.index}")


def find_flipped_bits(backup, chance, count):
    """In each file in turn: the record, bases, logs and content."""
    files = backup.files()
    for number in range(max(count, len(files))):
        file = files[number % len(files)]
        whole = file.read_bytes()
        changed, bit = bytearray(whole), chance.randrange(len(whole) * 8)
        changed[bit // 8] ^= 1 << bit % 8
        file.write_bytes(changed)
        code, out, _ = backup.cli.run(backup.source, "backup", "verify", str(backup.folder))
        expect(code == 1, f"bit {bit % 8} of byte {bit // 8} of {len(whole)} in {file} was changed, and not found: {out}")
        file.write_bytes(whole)


def restore_moments(place, holdfast, chance, changes, restores, bits):
    """So many restores by index and as many by time, from a log that was cut meanwhile. Returns the backup."""
    backup = Backup(place, holdfast, place.node("source", extra=["--log-limit", "64KiB"]).start())
    backup.source.client().call("POST", "files/a.img", FILE, {"Content-Type": "application/octet-stream"})
    moments = live_through(backup, chance, changes)
    backup.verify()
    find_flipped_bits(backup, chance, bits)
    expect_restored(backup, "latest", moments[-1].profiles)
    for moment in chance.sample(moments, restores):
        expect_moment(backup, moment.index, moment)
    for moment in chance.sample(moments, restores):
        expect_moment(backup, moment.time, moment)
    return backup


def backup_token(place, active):
    """The token, and a file that holds it."""
    token = active.client().call("GET", f"users/{USER}/token?ttl=1y&scope=system&action=backup")["Token"]
    (place.path / "token").write_text(token + "\n")
    return token, place.path / "token"
