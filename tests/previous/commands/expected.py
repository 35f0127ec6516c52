"""Holds the differences that were found against differences.toml, and what was run against exceptions.toml."""
import pathlib
import re
import tomllib

from earlier_tests import KINDS

HERE = pathlib.Path(__file__).resolve().parent
THIS_BUILD = "this build"
EXCEPTIONS = ("not-run", "never-succeeds")


def matches(pattern, text):
    """`*` stands for any text, and nothing else has a special meaning."""
    return re.fullmatch(".*".join(map(re.escape, pattern.split("*"))), text, re.S) is not None


def read_differences(text):
    entries = tomllib.loads(text).get("difference", [])
    for entry in entries:
        is_complete = entry.keys() == {"between", "kind", "reason", "changes"} and all(entry.values())
        assert is_complete and entry["kind"] in KINDS and all(len(pair) == 2 for pair in entry["between"]), f"invalid entry: {entry}"
    return entries


def read_exceptions(text):
    entries = tomllib.loads(text).get("exception", [])
    for entry in entries:
        is_complete = entry.keys() == {"releases", "kind", "reason", "names"} and all(entry.values())
        assert is_complete and entry["kind"] in EXCEPTIONS, f"invalid entry: {entry}"
    return entries


def listed_differences(old, new, file="differences.toml"):
    return [entry for entry in read_differences((HERE / file).read_text()) if [old, new] in entry["between"]]


def listed_exceptions(release):
    return [entry for entry in read_exceptions((HERE / "exceptions.toml").read_text()) if release in entry["releases"]]


def unexplained(found, entries):
    """The differences that have no entry, and the listed ones that did not occur."""
    patterns = [pattern for entry in entries for pattern in entry["changes"]]
    return ([line for line in found if not any(matches(pattern, line) for pattern in patterns)] +
            [f"listed, but did not occur: {pattern}" for pattern in patterns if not any(matches(pattern, line) for line in found)])


def uncovered(required, recording, entries):
    """The commands and routes that prove nothing, because they were not run or always failed, and the exceptions that are outdated."""
    missing = {(name, chosen): "never-succeeds" if (name, chosen) in recording.tried else "not-run"
               for name, chosen in required - recording.succeeded}
    listed = [(pattern, entry["kind"]) for entry in entries for pattern in entry["names"]]
    found = [f"{kind}: {name}" + (f" -F {chosen}" if chosen else "") for (name, chosen), kind in missing.items()
             if not any(kind == excused and matches(pattern, name) for pattern, excused in listed)]
    for pattern, kind in listed:
        if {missing.get(item) for item in required if matches(pattern, item[0])} != {kind}:
            found.append(f"wrongly listed as {kind}: {pattern}")
    return sorted(found)
