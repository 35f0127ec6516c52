#!/usr/bin/env python3
"""Writes the figures of a bench run into docs/reference/performance.md and the README.

    report.py RUN.json… [--omit SECTION,…] [--update] [--document FILE]… [--plot FILE]

What follows a line `<!-- bench: NAME -->`, up to the next empty line, is replaced with that table of layout.py, or for `setup` with the
run's hardware, build, command and peers. Nothing is written if a row is missing. Further runs add or replace whole sections, and each
of their figures is marked. With --update, all given runs are further ones, and the rows of other sections stay as they are.
Only a document with a `setup` gets marks and ranges, because that block explains them.
"""
import argparse
import json
import pathlib
import re
import string
import sys
from typing import Any

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE))
from layout import TABLES, ZEROS, Figure, Row, Table, manual_sections  # noqa: E402
from plot import svg  # noqa: E402

DOCUMENTS = [HERE.parents[1] / "docs/reference/performance.md", HERE.parents[1] / "README.md"]
BLOCK = re.compile(r"^<!-- bench: (\S+) -->\n(?:.+\n)*", re.M)
RANGE = re.compile(r" \[[\d,.]+–[\d,.]+\]")
BRACKETS = "Brackets hold the lowest and the highest sample."
Json = dict[str, Any]


class Unfit(Exception):
    """The runs do not support what the manual would say."""


def number(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.1f}" if value >= 10 else f"{value:.2f}"


def measurement(samples: Json, unit: str = "") -> str:
    """The median, and the range if there are several samples."""
    spread = f" [{number(samples['min'])}–{number(samples['max'])}]" if samples["samples"] > 1 else ""
    return f"{number(samples['median'])}{unit}{spread}"


def ratio(row: Json) -> str:
    ours, theirs = row["holdfast"], row["peer"]
    overlap = ours["min"] <= theirs["max"] and theirs["min"] <= ours["max"]
    return f"{'≈' if overlap else ''}{number(row['ratio'])}×"


def matches(pattern: str, text: str) -> re.Match[str] | None:
    return re.fullmatch(re.escape(pattern).replace(r"\*", "(.*)"), text)


def hardware(run: Json) -> str:
    return "{cores} × {cpu}, {memory_gb} GB, Linux {kernel}".format_map(run["machine"])


def peers(run: Json) -> dict[str, str]:
    return {name: f"{name} {version}" for name, version in run["peers"].items()}


def markdown(head: list[str], rows: list[list[str]]) -> list[str]:
    lines = [f"| {' | '.join(row)} |".replace("|  ", "| ") for row in (head, *rows)]
    return [lines[0], "|---" * len(head) + "|", *lines[1:]] if rows else []


class Report:
    def __init__(self, runs: list[Json], omitted: set[str]) -> None:
        if any(run["quick"] for run in runs):
            raise Unfit("a run with --quick measures nothing")
        self.runs, self.omitted = runs, omitted
        self.source = {row["section"]: run for run in runs for row in run["rows"]}

    def mark(self, run: Json) -> str:
        position = self.runs.index(run)
        return f"<sup>{string.ascii_lowercase[position - 1]}</sup>" if position else ""

    def find(self, figure: Figure) -> list[tuple[Json, str]]:
        """The matching rows, each with the text that the name's `*` stands for."""
        run = self.source.get(figure.section)
        if run is None:
            raise Unfit(f"no run has the section {figure.section}")
        if failures := [why for why in run["failed"] if why.startswith(f"{figure.section}:")]:
            raise Unfit(f"a section failed: {failures[0]}")
        found, parent = [], ""
        for row in (row for row in run["rows"] if row["section"] == figure.section):
            indented = row["name"].startswith(" ")
            parent = parent if indented else row["name"]
            match = matches(figure.name, f"{parent}/{row['name'].strip()}" if indented else parent)
            if match and matches(figure.peer, row["peer_name"]):
                found.append((row, "".join(match.groups())))
        if not found:
            raise Unfit(f"the section {figure.section} has no row '{figure.name}' with the peer '{figure.peer}'")
        return found

    def cell(self, figure: Figure, row: Json) -> str:
        run = self.source[figure.section]
        unit = "" if not figure.with_unit else row["unit"] if row["unit"] == "/s" else " " + row["unit"]
        fields = peers(run) | {"ours": measurement(row["holdfast"], unit)}
        if row["ratio"]:
            fields |= {"theirs": measurement(row["peer"], unit), "ratio": ratio(row)}
        try:
            return f"{figure.text.format_map(fields)}{self.mark(run)}"
        except KeyError as missing:
            raise Unfit(f"{figure.section}: '{row['name']}' lacks the value or version {missing}") from None

    def cells(self, row: Row) -> list[str]:
        label, texts = str(row[0]), []
        for cell in row[1:]:
            if isinstance(cell, Figure):
                (measured, match), *others = self.find(cell)
                if others:
                    raise Unfit(f"the section {cell.section} has several rows '{cell.name}' with the peer '{cell.peer}'")
                label = label.format(match=f"{int(match):,}" if match.isdigit() else match)
                cell = self.cell(cell, measured)
            texts.append(cell)
        return [label, *texts]

    def table(self, table: Table, present: list[str]) -> list[str]:
        """`present`: the lines that the document has now."""
        rows = [self.cells(row) for row in table.rows if not any(isinstance(cell, Figure) and cell.section in self.omitted for cell in row)]
        if table.each and table.each.section not in self.omitted:
            rows += [[match, self.cell(table.each, row)] for row, match in self.find(table.each)]
        head = [text.format(holdfast="Holdfast " + self.runs[0]["version"].split()[1]) for text in table.head]
        return markdown(head, rows)

    def setup(self, present: list[str]) -> list[str]:
        def described(run: Json) -> str:
            machine = f" on {hardware(run)}" if run is first or hardware(run) != hardware(first) else ""
            others = [text for text in peers(run).values() if run is first or text not in peers(first).values()]
            built = f" built with `{run['optimization']}`" if run["optimization"] else ""
            beside = f", beside {', '.join(others)}" if others else ""
            return f"{run['version']}{built}{machine}{beside}: `{run['command']}`."
        first, *further = self.runs
        return [f"{'Unmarked' if further else 'All'} figures come from one run of {described(first)}",
                f"{BRACKETS} A figure without them is a single measurement, or a ratio of medians.",
                *(f"- {self.mark(run)} A separate run of {described(run)}" for run in further)]

    def check_zeros(self) -> None:
        for figure in ZEROS:
            for row, _ in self.find(figure) if figure.section not in self.omitted else []:
                if row["holdfast"]["max"]:
                    raise Unfit(f"{figure.section}: '{row['name']}' is {row['holdfast']['max']:g}, and the page assumes zero")

    def filled(self, document: str) -> str:
        def block(found: re.Match[str]) -> str:
            present = found[0].splitlines()[1:]
            lines = self.setup(present) if found[1] == "setup" else self.table(TABLES[found[1]], present)
            return "".join(f"{line}\n" for line in (f"<!-- bench: {found[1]} -->", *lines))
        self.check_zeros()
        text, blocks = BLOCK.subn(block, document)
        if not blocks:
            raise Unfit("a document has no line '<!-- bench: NAME -->'")
        return text if "<!-- bench: setup -->" in text else RANGE.sub("", re.sub(r"<sup>[a-z]</sup>", "", text))


class Update(Report):
    """Replaces the rows of the measured sections in a document whose own run is no longer at hand."""

    def __init__(self, runs: list[Json], page: str) -> None:
        super().__init__(runs, set())
        self.omitted = manual_sections() - set(self.source)
        self.marks_in_use = len(re.findall(r"^- <sup>", page, re.M))

    def mark(self, run: Json) -> str:
        return f"<sup>{string.ascii_lowercase[self.marks_in_use + self.runs.index(run)]}</sup>"

    def table(self, table: Table, present: list[str]) -> list[str]:
        if not present:  # a new table
            return super().table(table, present)
        if table.each:
            return present if table.each.section in self.omitted else super().table(table, present)
        old_head, _, *old_rows = ([cell.strip() for cell in line.split("|")[1:-1]] for line in present)

        def updated(row: Row) -> list[str]:
            if not any(isinstance(cell, Figure) and cell.section in self.omitted for cell in row):
                return self.cells(row)
            for old in old_rows:
                if matches(str(row[0]).format(match="*"), old[0]):
                    return old
            raise Unfit(f"neither a run nor the document has the row '{row[0]}'")
        same_release = all(old_head[1].endswith(" " + run["version"].split()[1]) for run in self.runs)
        head = [text.format(holdfast=old_head[1] if same_release else "Holdfast") for text in table.head]
        return markdown(head, [updated(row) for row in table.rows])

    def setup(self, present: list[str]) -> list[str]:
        def described(run: Json) -> str:
            used = " ".join(row["peer_name"] for row in run["rows"]).lower()
            others = [text for name, text in peers(run).items() if name.lower() in used]
            beside = f", beside {', '.join(others)}" if others else ""
            return f"{run['version']} built with `{run['optimization']}` on {hardware(run)}{beside}: `{run['command']}`."
        legend = [] if any(BRACKETS in line for line in present) else [BRACKETS]
        return [present[0].replace("All figures", "Unmarked figures"), *legend, *present[1:],
                *(f"- {self.mark(run)} A separate run of {described(run)}" for run in self.runs)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("run", nargs="+", type=pathlib.Path)
    parser.add_argument("--omit", default="", metavar="SECTION,…", help="leave out the rows of these sections")
    parser.add_argument("--update", action="store_true", help="keep the rows of the sections that no given run has")
    parser.add_argument("--document", type=pathlib.Path, action="append", help="write this file instead of the manual's")
    parser.add_argument("--plot", type=pathlib.Path, help="also draw the ratios to etcd into this SVG file")
    options = parser.parse_args()
    try:
        runs = [json.loads(path.read_text()) for path in options.run]
        page = (options.document or DOCUMENTS)[0].read_text()
        report = Update(runs, page) if options.update else Report(runs, set(options.omit.split(",")))
        texts = {path: report.filled(path.read_text()) for path in options.document or DOCUMENTS}
    except Unfit as why:
        sys.exit(f"report.py: {why}")
    for path, text in texts.items():
        path.write_text(text)
    if options.plot:
        options.plot.write_text(svg([row for run in report.runs for row in run["rows"] if report.source[row["section"]] is run]))


if __name__ == "__main__":
    main()
