#!/usr/bin/env python3
"""A missed target does not fail the test that reports it, and the bench shows it as missed.

The report replaces only the tables whose sections were measured.
"""
import contextlib
import io
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tools/bench"), str(ROOT / "tests/harness")]

import _paths  # noqa: E402, F401
from report import BLOCK, renewed  # noqa: E402
from sections.targets import add_figures  # noqa: E402
from table import Table  # noqa: E402
from timing import figure  # noqa: E402

with contextlib.redirect_stdout(io.StringIO()) as output:
    for seconds in (0.125, 0.75, 0.125):
        figure("failover", seconds, at_most=0.5)
    print("other output")
    figure("writes {small}", 300, at_least=200, unit="1/s")
table = Table()
add_figures(table, "a test", output.getvalue())
rows = [(row["name"], row["holdfast"]["median"], row["unit"], row["met"]) for row in table.rows]
assert rows == [("failover", 750, "ms", False), ("writes {small}", 300, "1/s", True)], rows

table.begin("failover")
table.add("measured again", "ms", [1], [4])
run = {"rows": table.rows, "command": "bench.py", "version": "holdfastd 9.9.9", "failed": [],
       "machine": dict.fromkeys(("cores", "cpu", "memory_gb", "kernel", "etcd"), "x")}
blocks = BLOCK.finditer((ROOT / "docs/reference/performance.md").read_text())
changed = [text for block in blocks if (text := renewed(block, [run])) != block[0]]
assert len(changed) == 1 and "9.9.9" in changed[0] and "| measured again | ms | 1.00 | etcd: 4.00 | 0.25 |" in changed[0], changed
