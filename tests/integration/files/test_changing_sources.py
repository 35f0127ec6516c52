"""The CLI stores no part of a local file that changes or is still being written."""
import contextlib
import json
import os
import signal
import subprocess
import tempfile

import pytest

from cluster_tools import Cli, expect
from harness import wait_for
from pair_links import Link
from timing import DEADLINE

MIB = 1 << 20
RESUMABLE = 24 * MIB  # more than the socket buffers hold, so that a stalled upload has not read all of it
WHOLE = 8 * MIB  # the largest file that is sent in one request


class Gate(Link):
    """Holds an upload back after its first bytes, until it is opened."""

    def __init__(self, node):
        self.allowed, self.passed = None, 0
        super().__init__(node)

    def hold(self):
        self.allowed, self.passed = 256 << 10, 0

    def open(self):
        self.allowed, self.whole = None, True

    async def hand_over(self, piece, writer):
        self.passed += len(piece)
        self.whole = self.allowed is None or self.passed < self.allowed
        await super().hand_over(piece, writer)


class Site:
    def __init__(self, place, binary):
        self.path, self.node = place.path, place.node(extra=["--listen", "127.0.0.1"]).start()
        self.cli, self.gate = Cli(binary, place.path / "home"), Gate(self.node)

    def stored(self, path):
        status, _, data = self.node.client().request("GET", "/api/v3/" + path)
        expect(status in (200, 404), f"{path}: {status}")
        return data if status == 200 else None

    def run(self, *words, **options):
        return subprocess.run([self.cli.binary, *words], env=self.cli.variables(self.node), capture_output=True, timeout=DEADLINE,
                              **options)

    def interrupted(self, action, *words):
        """(exit code, stderr) of a command during whose transfer `action` runs."""
        self.gate.hold()
        with subprocess.Popen([self.cli.binary, *words], env=self.cli.variables(self.gate), stdout=subprocess.DEVNULL,
                              stderr=subprocess.PIPE, text=True) as command:
            wait_for(lambda: not self.gate.whole or command.poll() is not None, DEADLINE, "the transfer to begin")
            command.send_signal(signal.SIGSTOP)
            action()
            self.gate.open()
            command.send_signal(signal.SIGCONT)
            error = command.communicate(timeout=DEADLINE)[1]
        return command.returncode, error


def grow(path):
    with open(path, "ab") as file:
        file.write(b"more")


def truncate(path):
    os.truncate(path, path.stat().st_size - 1)


def rewrite(path):
    with open(path, "r+b") as file:
        file.write(b"other")


def rewrite_keeping_time(path):
    before = path.stat()
    rewrite(path)
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


def replace(path):
    path.with_suffix(".new").write_bytes(b"other")
    path.with_suffix(".new").rename(path)


@pytest.fixture(scope="module")
def site(module_place, holdfast):
    return Site(module_place, holdfast)


def test_changes(site):
    source = site.path / "source"
    site.node.client().call("POST", "isos/image", b"old", {"Content-Type": "application/octet-stream"})
    for size, change in ((RESUMABLE, grow), (RESUMABLE, truncate), (RESUMABLE, replace), (RESUMABLE, rewrite_keeping_time),
                         (WHOLE, rewrite)):
        source.write_bytes(bytes(size))
        code, error = site.interrupted(lambda change=change: change(source), "isos", "upload", source, "as", "image")
        expect(code == 1 and "it was not stored" in error, f"{change.__name__}: {code} {error}")
        expect(site.stored("isos/image") == b"old", f"{change.__name__}: the name was committed")
    source.write_bytes(bytes(RESUMABLE))
    code, error = site.interrupted(lambda: source.chmod(0o600), "isos", "upload", source, "as", "image")
    expect(code == 0 and site.stored("isos/image") == bytes(RESUMABLE), f"a new mode is no change of the content: {error}")


def test_folders(site):
    folder = site.path / "site"
    folder.mkdir()
    (folder / "a").write_bytes(bytes(MIB))
    site.node.client().call("POST", "files/site/b", b"old", {"Content-Type": "application/octet-stream"})
    code, error = site.interrupted(lambda: (folder / "b").write_bytes(b"new"), "files", "upload", folder, "--delete")
    expect(code == 1 and "site/b changed" in error and site.stored("files/site/b") == b"old", f"{code} {error}")
    expect(site.run("files", "upload", folder).returncode == 0 and site.stored("files/site/b") == b"new", "the repeated command")


@contextlib.contextmanager
def paused_writer(path):
    """Another process has the file open for writing, and last wrote some seconds ago."""
    with open(path, "ab") as file:
        writer = subprocess.Popen(["cat"], stdin=subprocess.PIPE, stdout=file)
    os.utime(path, (path.stat().st_atime, path.stat().st_mtime - 5))
    with writer:
        yield


def test_paused_writers(site):
    folder = site.path / "pack"
    folder.mkdir()
    source = folder / "meta.yaml"
    source.write_text("Name: pack\n")
    document = site.path / "pack.json"
    document.write_text(json.dumps({"meta": {"Name": "pack"}}))
    commands = (("files", "upload", source), ("files", "upload", folder), ("plugin_providers", "upload", source),
                ("contents", "upload", document), ("kv", "put", "key", "--file", source), ("kv", "push", folder, "pack"),
                ("contents", "bundle", site.path / "bundle.yaml"))
    with paused_writer(source), paused_writer(document):
        for words in commands:
            done = site.run(*words, cwd=folder)
            expect(done.returncode == 1 and b"is still being written" in done.stderr, f"{words}: {done}")
            expect(b"--allow-open-files" in done.stderr, done)
    for path in ("files/meta.yaml", "files/pack/meta.yaml", "contents/pack", "kv/key", "kv/pack/meta.yaml"):
        expect(site.stored(path) is None, f"{path} was stored")
    with paused_writer(source), paused_writer(document):
        for words in (*commands[:2], *commands[3:6], ("profiles", "create", source)):
            done = site.run(*words, "--allow-open-files", cwd=folder)
            expect(done.returncode == 0, f"{words}: {done}")
    for path in ("files/meta.yaml", "files/pack/meta.yaml", "kv/key", "kv/pack/meta.yaml"):
        expect(site.stored(path) == source.read_bytes(), f"{path} differs")
    with paused_writer(source):
        os.utime(source, (0, 0))
        done = site.run("files", "upload", source)
        expect(done.returncode == 0 and b"may be incomplete" in done.stderr, f"a file that is only kept open: {done}")


def test_other_sources(site):
    content = os.urandom(600_000)
    with tempfile.NamedTemporaryFile(dir=site.path) as own:
        own.write(content)
        own.flush()
        os.utime(own.name, (0, os.stat(own.name).st_mtime - 5))
        for name, given in (("-", content), ("/dev/stdin", content), (own.name, None)):
            for words, path in ((("files", "upload", name, "as", "other"), "files/other"),
                                (("kv", "put", "other", "--file", name), "kv/other")):
                done = site.run(*words, input=given)
                expect(done.returncode == 0 and site.stored(path) == content, f"{words}: {done.stderr}")
                site.node.client().call("DELETE", path)
    for name, wanted in (("/dev/null", b""), ("/proc/sys/kernel/ostype", b"Linux\n")):
        expect(site.run("files", "upload", name, "as", "other").returncode == 0 and site.stored("files/other") == wanted, name)
