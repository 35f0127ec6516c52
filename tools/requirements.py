#!/usr/bin/env python3
"""Keeps tests/requirements.md in step with the tree: which test shows a requirement, and which file has its code.

    tools/requirements.py --check    says what is out of date
    tools/requirements.py --write    renews the columns "shown by" and "code"

Both columns come from the ids that stand in tests and sources. The sentences are written by hand and stay as they are.
"""
import argparse
import collections
import os
import pathlib
import re
import sys

DOCUMENT = "tests/requirements.md"
KINDS = (".hpp", ".cpp", ".py", ".sh", ".build", ".chaos")
TESTS = re.compile(r"(^|/)(tests|sim|mutants)/")
# An id, and what may follow it to name more of its family: HST-01..29, CFG-03..CFG-14, STA-02, -03, HST-*.
REFERENCE = re.compile(r"\b(?!UTF)([A-Z]{1,3})-(\*|\d\d\b)((?:\.\.-?(?:[A-Z]{1,3}-)?\d\d\b|,? (?:and )?-\d\d\b)*)")
MORE = re.compile(r"(\.\.)?-?(?:[A-Z]{1,3}-)?(\d\d)")
ROW = re.compile(r"^\| ([A-Z]{1,3}-\d\d) \| (.*?) \|.*\|$")
FUNCTION = re.compile(r"^(?:def|class) (\w+)")
HEAD = re.compile(r'"""|TEST_CASE|^ +"')  # where a test says what it shows
MOST = 2  # files in a column
NOT_THERE = "Not there yet"


def files(root, kinds=KINDS):
    """The texts of the tree that end like this, without what was built."""
    for folder, below, names in os.walk(root):
        below[:] = sorted(name for name in below if not name.startswith((".", "build", "__")))
        for name in sorted(names):
            path = pathlib.Path(folder, name)
            if name.endswith(kinds):
                yield path.relative_to(root).as_posix(), path


def ids_in(line):
    """The requirements that a line names, one list for each place; "HST-*" gives "HST-*"."""
    for match in REFERENCE.finditer(line):
        family, first, rest = match.groups()
        if first == "*":
            yield [f"{family}-*"]
            continue
        numbers = [int(first)]
        for through, last in MORE.findall(rest):
            numbers += range(numbers[-1] + 1, int(last) + 1) if through else [int(last)]
        yield [f"{family}-{number:02}" for number in numbers]


def mentions(root):
    """For each id the places that name it: (distance, path, Python function or ""). Near is a place that names few others,
    and the head of a test rather than a line in it."""
    found = collections.defaultdict(list)
    for name, path in files(root):
        if name in ("tools/requirements.py", "tests/check/references.py"):
            continue
        function = ""
        for line in path.read_text(errors="replace").splitlines():
            begins = FUNCTION.match(line)
            function = begins.group(1) if begins and name.endswith(".py") else function
            groups = list(ids_in(line))
            beside = sum(100 if group[0].endswith("*") else len(group) for group in groups)
            beside += 0 if HEAD.search(line) or not TESTS.search(name) else 3
            for one in (one for group in groups for one in group):
                found[one].append((beside, name, function))
    return found


def places(found, one, tests, family):
    """The files that name an id most closely, best first. `family`: "HST-*" counts too."""
    best = {}
    for beside, name, function in found.get(one, []) + (found.get(one[:-2] + "*", []) if family else []):
        if bool(TESTS.search(name)) == tests:
            seen = best.get(name, (beside, 0, function))
            best[name] = (min(seen[0], beside), seen[1] - 1, function if beside < seen[0] else seen[2])
    order = sorted(best, key=lambda name: (best[name][0], best[name][1], name))
    return [f"`{name}`" + (f" `{best[name][2]}`" if best[name][2] else "") for name in order[:MOST]]


def renewed(text, found):
    """The document with its two columns made anew, and what is wrong with its rows."""
    lines, faults, known = [], [], set()
    for number, line in enumerate(text.splitlines(), 1):
        row = ROW.match(line)
        if row:
            one, sentence = row.groups()
            family = not sentence.endswith(NOT_THERE + ".")
            shown, code = (places(found, one, tests, family) for tests in (True, False))
            if one in known:
                faults.append(f"{DOCUMENT}:{number}: {one} has two rows: keep one")
            if not shown and not code and not re.search(rf"(?i){NOT_THERE}|\bsee |`[^`]+/", sentence):
                faults.append(f"{DOCUMENT}:{number}: nothing names {one}: put the id into the comment of its code, write "
                              f'"See" and another id, or "{NOT_THERE}"')
            known.add(one)
            line = f"| {one} | {sentence} | {'<br>'.join(shown) or '–'} | {'<br>'.join(code) or '–'} |"
        lines.append(line)
    return "\n".join(lines) + "\n", faults


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    what = parser.add_mutually_exclusive_group(required=True)
    what.add_argument("--check", action="store_true")
    what.add_argument("--write", action="store_true")
    parser.add_argument("root", nargs="?", default=pathlib.Path(__file__).resolve().parent.parent, type=pathlib.Path)
    options = parser.parse_args()
    document = options.root / DOCUMENT
    before = document.read_text()
    after, faults = renewed(before, mentions(options.root))
    if options.write:
        document.write_text(after)
    elif after != before:
        old, new = before.splitlines(), after.splitlines()
        rows = [ROW.match(line).group(1) for line, other in zip(new, old) if line != other and ROW.match(line)]
        faults.append(f"{DOCUMENT} is out of date ({', '.join(rows[:8])}): run tools/requirements.py --write")
    print("\n".join(faults) if faults else f"{DOCUMENT} fits the tree")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
