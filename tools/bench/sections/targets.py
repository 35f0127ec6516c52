"""Collects the latency and throughput figures that tests report without asserting them (tests/harness/timing.py)."""
import json
import os
import re
import subprocess
from collections import defaultdict
from pathlib import Path
from typing import Any


def add_figures(table: Any, test: str, output: str) -> None:
    """Adds one row per figure of a test. Every sample of a figure must meet its target, so the row shows the worst."""
    samples = defaultdict(list)
    for text in re.findall(r"figure: (\{.*?\})(?=figure: |$)", output, re.M):  # threads may print onto one line
        figure = json.loads(text)
        samples[figure["name"], figure["unit"], figure["at_most"], figure["at_least"]].append(figure["value"])
    for (name, unit, at_most, at_least), values in samples.items():
        scale, unit = (1000, "ms") if unit == "s" else (1, unit)  # the table prints one decimal place
        values = [value * scale for value in values]
        if at_most is not None:
            table.add(name, unit, [max(values)], goal=("value", "<=", at_most * scale), note=test)
        if at_least is not None:
            table.add(name, unit, [min(values)], goal=("value", ">=", at_least * scale), note=test)
        if at_most is None and at_least is None:
            table.add(name, unit, values, note=test)


def targets(bench: Any) -> None:
    """The speed targets of the tests, run one at a time at full size (over an hour; --quick: unit tests only)."""
    build = Path(bench.options.build)
    if not (build / "build.ninja").exists():
        bench.table.skip("targets", "this section needs a build folder, not a daemon")
        return
    selection = ["--suite", "unit"] if bench.options.quick else ["--no-suite", "check"]
    log = build / "meson-logs/targets.json"
    log.unlink(missing_ok=True)
    result = subprocess.run(
        ["meson", "test", "-C", str(build), "--quiet", "--logbase=targets", "--num-processes=1", "--timeout-multiplier=20", *selection],
        env={**os.environ, "HOLDFAST_SOAK": "1", "HOLDFAST_TEST_DISK": "1", "TMPDIR": str(bench.work.parents[1])})
    for line in log.read_text().splitlines() if log.exists() else []:
        test = json.loads(line)
        add_figures(bench.table, test["name"].rpartition(" / ")[2], test.get("stdout", ""))
    result.check_returncode()
