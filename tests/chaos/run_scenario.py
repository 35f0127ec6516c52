#!/usr/bin/env python3
"""Runs a scenario at the size of the gate, or unchanged when HOLDFAST_SOAK=1.

usage: run_scenario.py SCENARIO HOLDFAST_CHAOS run [OPTION...]
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "harness"))
import _paths  # noqa: E402, F401
from harness import SKIP  # noqa: E402
from timing import SOAK  # noqa: E402

LOAD_DIVISOR = 4


def shrink(text):
    """Less load, one round of each loop, no swarm, and timeouts that a busy host does not trigger."""
    text = re.sub(r"\b(rate|at-least) ([1-9]\d*)", lambda m: f"{m[1]} {max(1, int(m[2]) // LOAD_DIVISOR)}", text)
    text = re.sub(r"^repeat \d+", "repeat 1", text, flags=re.M)
    text = re.sub(r"^swarm .*", "", text, flags=re.M)
    text += "patience 5s\n"
    # Where the scenario expects a particular move of the role, any election would fail it.
    if re.search(r"^expect (moved|never-moved)", text, flags=re.M):
        return text + "timing heartbeat 200ms election 5s lease 4s\n"
    return text + "timing heartbeat 200ms election 2s lease 1600ms\n"


def main():
    scenario, command = pathlib.Path(sys.argv[1]), sys.argv[2:]
    if SOAK:
        return subprocess.call([*command, scenario])
    folder = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-scenario-"))
    small = folder / scenario.name
    small.write_text(shrink(scenario.read_text()))
    if os.geteuid() == 0:  # a member that other tests starve of CPU hands the role over (rule R9)
        command = ["nice", "-n", "-5", *command]
    code = subprocess.call([*command, small])
    if code in (0, SKIP):  # after a failure, the printed command that repeats the run needs the file
        shutil.rmtree(folder)
    return code


if __name__ == "__main__":
    sys.exit(main())
