#!/usr/bin/env python3
"""Runs an earlier release's own integration tests, taken from git, against the programs of this build.

differences.toml lists the expected differences. Each replaces one passage of a test, so the rest of that test still runs.
Exit status: 1 for any other difference, 77 without the release's commit.
"""
import argparse
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import tomllib

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
RELEASES = ("0.3.0", "0.4.0", "0.5.0")
KINDS = ("correction", "internal", "release", "conflict")
FIELDS = {"releases", "file", "kind", "reason", "old", "new"}


def commit_of(release):
    """Exits with 77 in a clone that lacks it."""
    commit = re.search(rf"{re.escape(release)}\) commit=(\w+)", (HERE / "build.sh").read_text())[1]
    if subprocess.run(["git", "-C", ROOT, "cat-file", "-e", commit], capture_output=True).returncode:
        print(f"skipped: this clone lacks {commit}, release {release}; run git fetch --unshallow")
        sys.exit(77)
    return commit


def read_differences(text):
    entries = tomllib.loads(text).get("difference", [])
    for entry in entries:
        if set(entry) != FIELDS or entry["kind"] not in KINDS or not entry["reason"] or not set() < set(entry["releases"]) <= set(RELEASES):
            sys.exit(f"differences.toml: this entry needs {sorted(FIELDS)}, a kind of {KINDS} and releases of {RELEASES}: {entry}")
    return entries


def apply_difference(source, entry):
    file = source / entry["file"]
    text = file.read_text()
    if (count := text.count(entry["old"])) != 1:
        sys.exit(f"differences.toml: `old` must occur once in {entry['file']}, not {count} times: {entry['old']}")
    file.write_text(text.replace(entry["old"], entry["new"]))


def check_out(release, source):
    """Returns the differences that it has applied."""
    archive = subprocess.check_output(["git", "-C", ROOT, "archive", commit_of(release)])
    subprocess.run(["tar", "-x", "--no-same-permissions", "-C", source], input=archive, check=True)
    entries = [entry for entry in read_differences((HERE / "differences.toml").read_text()) if release in entry["releases"]]
    for entry in entries:
        apply_difference(source, entry)
    return entries


def configure(source, folder):
    """Nothing is compiled: Meson only supplies the release's list of tests. 0.3.0 finds doctest only through a .pc file."""
    (source / "doctest.pc").write_text("Name: doctest\nDescription: header only\nVersion: 2.4\n")
    done = subprocess.run(["meson", "setup", "-Dunsafe_faults=true", folder, source], capture_output=True, text=True,
                          env=os.environ | {"PKG_CONFIG_PATH": str(source), "PATH": f"/usr/bin:{os.environ['PATH']}"})
    if done.returncode:
        sys.exit(f"{done.stdout[-1500:]}\nthe release cannot be configured; run tools/deps.sh soak")


def copy_programs(build, folder):
    """To the paths where the release would have built its own. Returns the names of the tests."""
    def listed(where, what):
        return json.loads((where / f"meson-info/intro-{what}.json").read_text())

    current = {pathlib.Path(name).name: name for target in listed(build, "targets") for name in target["filename"]}
    tests = [test for test in listed(folder, "tests") if "holdfast:integration" in test["suite"] and "holdfast:soak" not in test["suite"]]
    needed = {target for test in tests for target in test["depends"]}
    for path in (pathlib.Path(target["filename"][0]) for target in listed(folder, "targets") if target["id"] in needed):
        if not os.path.exists(current.get(path.name, "")):
            sys.exit(f"{build} lacks {path.name}; run tools/build.sh quick {build}")
        shutil.copy(current[path.name], path)
    return [test["name"] for test in tests]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path, help="a complete build folder")
    parser.add_argument("release", choices=RELEASES)
    parser.add_argument("tests", nargs="*", help="run only the tests whose name contains one of these")
    options = parser.parse_args()
    os.environ.pop("HOLDFAST_SOAK", None)  # the sizes of the release's gate
    os.environ.setdefault("MESON_TESTTHREADS", str(min(3 * os.cpu_count(), 12)))
    log = options.build / f"meson-logs/tests-of-{options.release}.json"
    with tempfile.TemporaryDirectory(prefix="holdfast-release-") as scratch:
        source, folder = pathlib.Path(scratch), pathlib.Path(scratch, "build/test")
        source.chmod(0o755)  # some tests run a program as another user
        for entry in check_out(options.release, source):
            print(f"expected {entry['kind']} in {entry['file']}: {entry['reason']}", flush=True)
        configure(source, folder)
        parts = [part.replace(":", "_") for part in options.tests]  # as Meson does in names
        names = [name for name in copy_programs(options.build, folder) if not parts or any(part in name for part in parts)]
        if not names:
            sys.exit(f"release {options.release} has no such test")
        status = subprocess.run(["meson", "test", "-C", folder, "--no-rebuild", "--suite=integration", *names]).returncode
        shutil.copy(next(folder.glob("meson-logs/testlog*.json")), log)
    print(f"the output of all tests is in {log}", flush=True)
    sys.exit(1 if subprocess.run([sys.executable, ROOT / "tools/test_summary.py", log]).returncode or status else 0)


if __name__ == "__main__":
    main()
