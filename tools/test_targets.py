#!/usr/bin/env python3
"""Prints the build targets behind the tests of some suites, so that a sanitizer build makes nothing else.

    test_targets.py BUILD_FOLDER SUITE…
    test_targets.py BUILD_FOLDER --without SUITE…      those behind all other tests
"""
import json
import pathlib
import subprocess
import sys

# Tests with real daemons find these beside the programs that they are given.
COMPANIONS = ["tools/holdfast/holdfast", "tools/chaos/clock_shift.so", "tools/chaos/simulation.so"]


def introspect(root, what):
    return json.loads(subprocess.run(["meson", "introspect", str(root), what], check=True, capture_output=True,
                                     text=True).stdout)



def targets_without(root: pathlib.Path, suites: set[str]) -> set[str]:
    files = {target["id"]: target["filename"][0] for target in introspect(root, "--targets")}
    tests = [test for test in introspect(root, "--tests") if not {suite.split(":")[-1] for suite in test["suite"]} & suites]
    return {str(pathlib.Path(files[target]).relative_to(root)) for test in tests for target in test["depends"]} | {*COMPANIONS}


def main(folder, suites):
    root = pathlib.Path(folder).resolve()
    if suites[0] == "--without":
        return print("\n".join(sorted(targets_without(root, set(suites[1:])))))
    files = {target["id"]: target["filename"][0] for target in introspect(root, "--targets")}
    tests = [test for test in introspect(root, "--tests") if {suite.split(":")[-1] for suite in test["suite"]} & set(suites)]
    print("\n".join(sorted({str(pathlib.Path(files[target]).relative_to(root)) for test in tests for target in test["depends"]})))


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2:])
