"""demo.sh --from runs a tarball's programs without any build tool, and names what is wrong with another file.

    demo_tarball.py DAEMON CLI
"""
import os
import pathlib
import re
import subprocess
import sys
import tarfile
import tempfile

import _paths  # noqa: F401
from input_tools import contains, equal, write_file
from timing import DEADLINE

DEMO = pathlib.Path(__file__).resolve().parents[3] / "tools/demo.sh"

with tempfile.TemporaryDirectory() as scratch:
    folder = pathlib.Path(scratch)
    for tool in ("c++", "g++", "meson", "ninja", "apt-get", "dpkg-query"):
        write_file(folder / "bin" / tool, f"#!/bin/sh\ntouch {folder}/used-{tool}; exit 1\n").chmod(0o755)
    for name, programs in (("my release.tar", sys.argv[1:3]), ("half.tar", sys.argv[2:3])):
        with tarfile.open(folder / name, "w") as archive:
            for program in programs:
                archive.add(program, "holdfast-1/bin/" + os.path.basename(program))
    write_file(folder / "page.tar.gz", "<html>")
    environment = os.environ | {"PATH": f"{folder}/bin:{os.environ['PATH']}", "TMPDIR": scratch}
    for name, status, text in (("my release.tar", 0, "The next write succeeded"), ("half.tar", 2, "lacks bin/holdfastd"),
                               ("page.tar.gz", 2, "cannot be unpacked"), ("absent", 2, "there is no file")):
        done = subprocess.run([DEMO, "--from", name], cwd=folder, env=environment, capture_output=True, text=True, timeout=3 * DEADLINE)
        contains(done.stderr + done.stdout, text)
        equal(done.returncode, status)
        if status == 0:  # it teaches the commands of the manual
            equal(re.findall(r"\bha (init|join|enroll) ", done.stdout), ["init", "join", "join"])
        equal([*folder.glob("used-*"), *folder.glob("holdfast-demo.*")], [])
