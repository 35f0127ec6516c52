"""demo.sh --from runs a tarball's programs without any build tool, and names what is wrong with another file.
The demo shows an actor's restart, and the commands that it offers at its end work as printed.

    demo_tarball.py DAEMON CLI
"""
import contextlib
import json
import os
import pathlib
import re
import shlex
import signal
import socket
import subprocess
import sys
import tarfile
import tempfile

import _paths  # noqa: F401
from input_tools import contains, equal, write_file
from timing import DEADLINE

DEMO = pathlib.Path(__file__).resolve().parents[3] / "tools/demo.sh"
DAEMON, CLI = map(os.path.abspath, sys.argv[1:3])
ADDRESSES = ("127.0.0.11", "127.0.0.12", "127.0.0.13")


class Caller:
    """A user's shell, in a folder whose path needs quoting. Its RS_ variables and .drpclirc are meant for another cluster."""

    def __init__(self, scratch):
        self.folder = pathlib.Path(scratch) / "it's a $folder"
        for tool in ("c++", "g++", "meson", "ninja", "apt-get", "dpkg-query", "holdfast"):
            write_file(self.folder / "bin" / tool, f"#!/bin/sh\ntouch {shlex.quote(f'{self.folder}/used-{tool}')}; exit 1\n").chmod(0o755)
        write_file(self.folder / "home/.drpclirc", "RS_ENDPOINT=https://127.0.0.14:8092\n")
        (self.folder / "checkout").symlink_to(DEMO.parents[1])
        self.environment = os.environ | {"PATH": f"{self.folder}/bin:{os.environ['PATH']}", "HOME": str(self.folder / "home"),
                                         "TMPDIR": str(self.folder), "RS_TOKEN": "of another cluster", "RS_FINGERPRINT": "ab" * 32}
        self.environment.pop("HOLDFAST_DEMO_BUILD", None)

    def pack(self, name, *programs):
        with tarfile.open(self.folder / name, "w", dereference=True) as archive:
            for program in programs:
                archive.add(program, "holdfast-1/bin/" + os.path.basename(program))

    def run(self, commands, status=0):
        """Returns standard output and standard error."""
        done = subprocess.run(["bash", "-ec", commands], cwd=self.folder, env=self.environment, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=3 * DEADLINE)
        assert done.returncode == status, f"exit code {done.returncode} instead of {status}:\n{commands}\n{done.stdout}"
        return done.stdout

    def check_nothing_left(self):
        equal([path for pattern in ("used-*", "holdfast-demo.*", "home/.cache") for path in self.folder.glob(pattern)], [])
        for address in ADDRESSES:
            with socket.socket() as probe:
                assert probe.connect_ex((address, 8092)), f"a node still listens on {address}"


def offered_commands(output):
    """The indented lines below the last heading."""
    return re.findall(r"^  (\S.*)", output.rpartition("\033[1m")[2], re.M)


def check_shown(output):
    contains(output, "The next write succeeded")
    equal(re.findall(r"\bha (init|join|enroll) ", output), ["init", "join", "join"])  # it teaches the commands of the manual
    equal(re.findall(r"^(\S+) +\| running \| ([1-9]\d*)$", output, re.M), [("api", "1")])
    equal(re.findall(r".*(?:warning|default password).*", output, re.I), [])


def check_kept_cluster(caller, output):
    source, *uses, stop = offered_commands(output)
    restarts = {}
    for address in ADDRESSES:
        actors = json.loads(caller.run(f"{source}\nholdfast -E https://{address}:8092 actors -F json"))
        restarts[address] = next(actor["Restarts"] for actor in actors if actor["Name"] == "api")
    equal(sorted(restarts.values()), [0, 0, 1])
    used = caller.run("\n".join([source, *uses]))
    contains(used, "3/3 up")
    contains(used, "killed actor api")
    caller.run(stop)


def check_endings(caller, command):
    output = caller.run(command)
    check_shown(output)
    caller.check_nothing_left()
    again, = offered_commands(output)
    output = caller.run(again)
    pids = re.search(r"as processes (\d+) (\d+) (\d+)", output).groups()
    try:
        check_shown(output)
        check_kept_cluster(caller, output)
        caller.check_nothing_left()
    except BaseException:
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(pid), signal.SIGKILL)
        raise


def check_build_folder(caller):
    build = caller.folder / "my build"
    for program in (DAEMON, CLI):
        name = os.path.basename(program)
        (build / "tools" / name).mkdir(parents=True)
        (build / "tools" / name / name).symlink_to(program)
    check_endings(caller, f"HOLDFAST_DEMO_BUILD={shlex.quote(str(build))} checkout/tools/demo.sh")


def check_failures(caller):
    caller.pack("half.tar", CLI)
    write_file(caller.folder / "page.tar.gz", "<html>")
    ignores_kill = write_file(caller.folder / "mock/holdfast", f'#!/bin/sh\n[ "$1 $2" = "actors kill" ] || exec {shlex.quote(CLI)} "$@"\n')
    ignores_kill.chmod(0o755)
    caller.pack("no-restart.tar", DAEMON, ignores_kill)
    for name, status, text in (("half.tar", 2, "lacks bin/holdfastd"), ("page.tar.gz", 2, "cannot be unpacked"),
                               ("absent", 2, "there is no file"), ("no-restart.tar", 1, "the actor api was not restarted")):
        contains(caller.run(f"checkout/tools/demo.sh --from {name} --keep", status), text)
        caller.check_nothing_left()


def main():
    with tempfile.TemporaryDirectory() as scratch:
        caller = Caller(scratch)
        caller.pack("my release.tar", DAEMON, CLI)
        check_endings(caller, "checkout/tools/demo.sh --from 'my release.tar'")
        check_build_folder(caller)
        check_failures(caller)


if __name__ == "__main__":
    main()
