#!/usr/bin/env python3
"""Writes the figures of bench runs into docs/reference/performance.md.

    report.py RUN.json… [--document FILE] [--plot FILE]

The document marks each table with the bench sections it shows. A table is replaced when the runs have all of its
sections, and the others stay as they are. If several runs have a section, the last one counts.
"""
import argparse
import json
import pathlib
import re
import sys

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE))
from plot import svg  # noqa: E402

BLOCK = re.compile(r"<!-- bench: (\S+) -->\n.*?<!-- end -->", re.S)


def number(value):
    return f"{value:,.0f}" if value >= 1000 else f"{value:.1f}" if value >= 10 else f"{value:.2f}"


def cell(side):
    if not side:
        return ""
    text = number(side["median"])
    if side["samples"] > 1:
        text += f" ({number(side['min'])}–{number(side['max'])})"
    return text


def table(rows: list[dict]) -> list[str]:
    lines = ["| Measurement | Unit | Holdfast | Peer | Ratio |", "|---|---|---|---|---|"]
    for row in rows:
        peer = f"{row['peer_name']}: {cell(row['peer'])}" if row["peer"] else ""
        ratio = f"{row['ratio']:.2f}" if row["ratio"] else ""
        shown = row["note"] and not row["note"].startswith("generator:")  # the load generator's own cost is a diagnostic
        note = f" ({row['note'].replace('|', '/')})" if shown else ""
        lines.append(f"| {row['name'].strip()}{note} | {row['unit']} | {cell(row['holdfast'])} | {peer} | {ratio} |")
    return lines


def merged(runs):
    rows = []
    for run in runs:
        fresh = {row["section"] for row in run["rows"]}
        rows = [row for row in rows if row["section"] not in fresh] + run["rows"]
    return rows


def origin(run: dict, sections: str) -> str:
    """Shows the command that repeats only these sections of the run."""
    command = re.sub(r"--only[ =]\S+", f"--only {sections}", run["command"])
    machine = run["machine"]
    hardware = f"{machine['cores']} × {machine['cpu']}, {machine['memory_gb']} GB, Linux {machine['kernel']}"
    return "; ".join(filter(None, (f"`{command}`", run.get("version", "unknown build"), hardware, machine["etcd"]))) + "."


def renewed(block: re.Match[str], runs: list[dict]) -> str:
    sections = block[1].split(",")
    newest = {row["section"]: run for run in runs for row in run["rows"] if row["section"] in sections}
    if missing := set(sections) - set(newest):
        print(f"{block[1]}: kept, because no run has {', '.join(sorted(missing))}")
        return block[0]
    lines = list(dict.fromkeys(origin(run, block[1]) for run in newest.values()))
    for section, run in newest.items():
        lines += [f"Incomplete: {why}." for why in run["failed"] + run.get("skipped", []) if why.startswith(f"{section}:")]
    rows = [row for row in merged(runs) if row["section"] in sections]
    print(f"{block[1]}: {len(rows)} rows")
    return "\n".join([f"<!-- bench: {block[1]} -->", *lines, "", *table(rows), "<!-- end -->"])


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("run", nargs="+", type=pathlib.Path)
    parser.add_argument("--document", type=pathlib.Path, default=HERE.parent.parent / "docs/reference/performance.md")
    parser.add_argument("--plot", type=pathlib.Path, help="also draw the ratios to etcd into this SVG file")
    options = parser.parse_args()
    runs = [json.loads(path.read_text()) for path in options.run]
    text, blocks = BLOCK.subn(lambda block: renewed(block, runs), options.document.read_text())
    if not blocks:
        sys.exit(f"report.py: {options.document} has no table between '<!-- bench: SECTION -->' and '<!-- end -->'")
    options.document.write_text(text)
    if options.plot:
        options.plot.write_text(svg(merged(runs)))


if __name__ == "__main__":
    main()
