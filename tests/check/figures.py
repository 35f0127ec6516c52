#!/usr/bin/env python3
"""A missed target does not fail the test that reports it, and the bench shows it as missed.

The report fills every table of the manual, marks the figures of a second run, and refuses a run that does not support the page.
Each cell has its own figure and range, a lost comparison keeps its row, and the page has the settings of every peer.
"""
import contextlib
import io
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tools/bench"), str(ROOT / "tests/harness")]

import _paths  # noqa: E402, F401
from layout import TABLES, ZEROS, figures, manual_sections  # noqa: E402
from peer_programs import VERSION_COMMANDS  # noqa: E402
from peer_warnings import check_warnings, warnings_in  # noqa: E402
from report import BLOCK, DOCUMENTS, Json, Report, Unfit, Update  # noqa: E402
from sections import REMOVED, SECTIONS  # noqa: E402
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


def run_of(sections: set[str], ours: float = 1, without: str = "", zero: float = 0, factors: tuple[float, ...] = (1,)) -> Json:
    """Has every row that the layout selects from these sections, with a sample for each factor."""
    made = Table()
    wanted = {(one.section, one.name, one.peer): zero if one in ZEROS else ours for one in figures() + ZEROS if one.section in sections}
    with contextlib.redirect_stdout(io.StringIO()):
        for (section, pattern, peer), value in wanted.items():
            made.section = section
            name, _, indented = pattern.replace("*", "3").partition("/CPU")
            if indented:
                made.add(name, "ms", [value])  # its parent, without the peer that other figures select
            if name != without:
                samples = ([median * factor for factor in factors] for median in (value, 4))
                made.add("  CPU" + indented if indented else name, "ms", *samples, peer=peer.replace("*", "3"))
    return {"rows": made.rows, "command": "bench.py", "version": "holdfastd 9.9.9", "optimization": "-O2", "failed": [], "quick": False,
            "peers": dict.fromkeys(VERSION_COMMANDS, "8.8"), "machine": dict.fromkeys(("cores", "cpu", "memory_gb", "kernel"), "some")}


def refusal(*runs: Json) -> str:
    try:
        Report(list(runs), set()).filled(page)
    except Unfit as why:
        return str(why)
    return ""


def table_rows(document: str) -> list[list[str]]:
    """The cells of the generated tables, without their heads."""
    lines = [line for block in BLOCK.finditer(document) if block[1] != "setup" for line in block[0].splitlines()[3:]]
    return [[cell.strip() for cell in line.split("|")[1:-1]] for line in lines]


page, readme = (path.read_text() for path in DOCUMENTS)
shown = manual_sections()
assert shown <= set(SECTIONS), shown - set(SECTIONS)
assert set(REMOVED.values()) <= set(SECTIONS) - set(REMOVED) == set(SECTIONS), "a removed section exists, or points to none"
assert sorted(BLOCK.findall(page)) == sorted(["setup", *TABLES]), "a table has no place on the page, or two"
in_tables = figures()
for cell in (cell for row in TABLES["headline"].rows for cell in row if not isinstance(cell, str)):
    in_tables.remove(cell)  # a headline repeats a figure
values = [(one.section, one.name, one.peer if side == "theirs" else side) for one in in_tables for side in ("ours", "theirs")
          if f"{{{side}}}" in one.text]
assert len(values) == len(set(values)), "a figure stands twice"

report = Report([run_of(shown)], set())
filled = report.filled(page)
assert "| Lock hand-off | 1.00 ms | etcd 8.8: 4.00 ms | 0.25× |" in filled and "<sup>" not in filled, filled
assert report.filled(filled) == filled and BLOCK.sub("", filled) == BLOCK.sub("", page), "the text around the tables has changed"
mixed = Report([run_of(shown), run_of({"kv"}, ours=2)], set()).filled(page)
assert "| Lock hand-off | 2.00 ms<sup>a</sup> |" in mixed and "| Failover after `kill -9` | 1.00 ms |" in mixed, mixed
updated = Update([run_of({"kv"}, ours=2)], filled).filled(filled)
assert re.findall(r"^\|.*", updated, re.M) == re.findall(r"^\|.*", mixed, re.M) and "- <sup>a</sup> A separate run" in updated, updated
without_table = Report([run_of(shown - {"etcd-client"})], {"etcd-client"}).filled(page)
for section, appears in (("kv", False), ("etcd-client", True)):
    assert ("| Puts of 16 KiB |" in Update([run_of({section})], without_table).filled(without_table)) == appears, section
assert "Lock hand-off |" not in Report([run_of(shown - {"kv"})], {"kv"}).filled(page)

sampled = run_of(shown, ours=8, factors=(0.75, 1, 1.25))
ranged = Report([sampled], set()).filled(page)
assert "| Lock hand-off | 8.00 ms [6.00–10.0] | etcd 8.8: 4.00 ms [3.00–5.00] | 2.00× |" in ranged, ranged
assert "| Puts of 16 KiB | 8.00 [6.00–10.0] (2.00×) |" in ranged and ranged.count("Brackets") == 1, ranged
for label, *cells in table_rows(ranged):
    assert all(re.fullmatch(r"|unbounded|[\d.]+×|.*\d \S* ?\[[\d.]+–[\d.]+\].*", cell) for cell in cells), f"{label} lacks a range: {cells}"
assert [row[0] for row in table_rows(ranged)] == [row[0] for row in table_rows(filled)], "the rows depend on who wins"
assert "| Lock hand-off | 8.00 ms | etcd 8.8: 4.00 ms | 2.00× |" in Report([sampled], set()).filled(readme), "the README has only medians"
partly = Update([run_of({"kv", "redis"}, factors=(0.75, 1, 1.25))], page).filled(page)
assert "| Lock hand-off | 1.00 ms [0.75–1.25]<sup>" in partly and partly.count("Brackets") == updated.count("Brackets") == 1, partly
assert "| Measurement | Holdfast | Peer |" in partly, "figures of two releases stand under the name of one"
for label, *cells in table_rows(page) + table_rows(readme):
    assert all(re.search(r"^$|^unbounded$|\d", cell) for cell in cells), f"{label} refers to a figure instead of giving it: {cells}"
settings = page.partition("## Peer settings")[2].partition("\n## ")[0]
assert not (unnamed := [name for name in VERSION_COMMANDS if name not in settings]), f"the page lacks the settings of {unnamed}"

assert "no run has the section kv" in refusal(run_of(shown - {"kv"}))
assert "no row 'lock hand-off" in refusal(run_of(shown, without="lock hand-off to one waiter"))
assert "assumes zero" in refusal(run_of(shown, zero=1))
assert "--quick" in refusal(run_of(shown) | {"quick": True})
assert "fleet: lost" in refusal(run_of(shown) | {"failed": ["fleet: lost"]})
assert "version 'etcd'" in refusal(run_of(shown) | {"peers": {}})

log = '{"level":"info","msg":"ready"}\n{"level":"warn","msg":"One port. This is not recommended for production."}\n1:M # WARNING memory'
assert warnings_in(log) == ["One port. This is not recommended for production.", "1:M # WARNING memory"], warnings_in(log)
try:
    check_warnings("etcd", log)
except AssertionError as why:
    assert "etcd warns: One port" in str(why), why
else:
    sys.exit("a peer with unfit settings would be measured")
