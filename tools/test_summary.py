#!/usr/bin/env python3
"""Adds up Meson test logs (testlog.json): what was skipped and what failed, where the time went, and N passed, N failed,
N skipped.

    test_summary.py [--phase NAME=SECONDS]… LOG…

A test that passes may have left a part of itself out: each line "skipped: REASON" of it counts as one more skipped.
Exit 1 when anything failed or when no test ran at all.
"""
import argparse
import json
import re
import sys

PASSED = {"OK", "EXPECTEDFAIL"}
SKIPPED = {"SKIP"}
COSTLIEST = 20
LAST_LINES = 8
LINE_WIDTH = 400
LEFT_OUT = re.compile(r"^skipped: (.+)$", re.M)
CPU = re.compile(r"^cpu seconds: (.+)$", re.M)  # from tests/isolate.sh


def told(test):
    return f"{test.get('stderr') or ''}\n{test.get('stdout') or ''}"


def short_name(test):
    return test["name"].rpartition(" / ")[2].replace("_ ", ": ")


def reason(test):
    """Why a test was skipped: what it says so itself, or the last it said."""
    lines = LEFT_OUT.findall(told(test)) or told(test).split("\n")
    return next((line for line in reversed(lines) if line.strip()), "no reason given")


def failure(test):
    """The name of a failed test and the end of its output, since a CI service may keep only the end of a long log."""
    lines = [f"failed: {test['name']} ({test['result']})"]
    for stream in ("stdout", "stderr"):
        said = [line for line in (test.get(stream) or "").splitlines() if line.strip(" ^~")]  # Python underlines with these
        lines += [f"    {line[:LINE_WIDTH]}" for line in said[-LAST_LINES:]]
    return "\n".join(lines)


def read(paths):
    """The tests of all logs, and a sentence for each log that is not there."""
    tests, missing = [], []
    for path in paths:
        try:
            with open(path) as log:
                tests += map(json.loads, log)
        except OSError as error:
            missing.append(f"failed: {error}")
    return tests, missing


def cpu_seconds(test):
    """Of the test and the processes that it waited for. 0 for one that failed, which does not report them."""
    return float(("0", *CPU.findall(told(test)))[-1])


def table(phases, tests):
    print("seconds")
    for phase in phases:
        name, _, seconds = phase.partition("=")
        print(f"{int(seconds):7}  {name}")
    print(f"    CPU  elapsed  the costliest tests; all used {sum(map(cpu_seconds, tests)):.0f} CPU seconds")
    for test in sorted(tests, key=lambda one: (-cpu_seconds(one), -one.get("duration", 0)))[:COSTLIEST]:
        print(f"{cpu_seconds(test):7.0f}  {test.get('duration', 0):7.0f}  {short_name(test)}")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--phase", action="append", default=[])
    parser.add_argument("logs", nargs="+")
    options = parser.parse_args()
    tests, failures = read(options.logs)
    passed, skipped = 0, []
    for test in tests:
        if test["result"] in PASSED:
            passed += 1
            skipped += [f"skipped in {test['name']}: {part}" for part in LEFT_OUT.findall(told(test))]
        elif test["result"] in SKIPPED:
            skipped.append(f"skipped: {test['name']}: {reason(test)}")
        else:
            failures.append(failure(test))
    if options.phase:
        table(options.phase, tests)
    # The details of a few failures fill the end of a log that a CI service keeps.
    names = [short_name(test) for test in tests if test["result"] not in PASSED | SKIPPED]
    recap = [f"all that failed: {'; '.join(names)}"] if len(names) > 1 else []
    print("\n".join([*skipped, *failures, *recap, f"{passed} passed, {len(failures)} failed, {len(skipped)} skipped"]))
    return 1 if failures or not tests else 0


if __name__ == "__main__":
    sys.exit(main())
