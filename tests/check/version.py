#!/usr/bin/env python3
"""--version names the version in meson.build and the commit that was built; the changelog starts with that version.

    version.py ROOT VERSION PROGRAM...
"""
import os
import pathlib
import re
import subprocess
import sys

root, version = pathlib.Path(sys.argv[1]), sys.argv[2]
head = subprocess.run(["git", "-C", root, "rev-parse", "--short=8", "HEAD"], capture_output=True, text=True).stdout.strip()
commit = os.environ.get("HOLDFAST_COMMIT") or (head if head and (root / ".git").exists() else "unknown")
for program in map(pathlib.Path, sys.argv[3:]):
    line = subprocess.check_output([program, "--version"], text=True)
    assert line in (f"{program.name} {version} ({commit}{mark})\n" for mark in ("", "-dirty")), f"{line!r} at commit {commit}"
newest = re.search(r"^## (\d\S*)", (root / "CHANGELOG.md").read_text(), re.M)[1]
assert newest == version, f"CHANGELOG.md starts with {newest}, but meson.build says {version}"
