#!/usr/bin/env python3
"""Derives Meson's tests from the files tests/integration/**/test_*.py and their markers (tests/pytest.ini).

    test_discovery.py                        one line for each test: name, suites, timeout and pytest's arguments
    test_discovery.py --run-missing BUILD    runs those that the build folder lacks, because it was configured earlier

The files are parsed, not imported, because a build must be configurable without pytest and the tests' other packages.
"""
import argparse
import ast
import collections
import json
import subprocess
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

FOLDER = Path(__file__).resolve().parents[1] / "tests/integration"
SUITE_MARKERS = ("browser", "chaos", "heavy", "realtime")
TIMEOUT = 150
SKIP = 77

Markers = dict[str, list[ast.expr]]  # the arguments of each, by name


class Test(NamedTuple):
    name: str
    suites: list[str]
    timeout: int
    arguments: list[str]


def markers_in(expressions: Iterable[ast.expr]) -> Markers:
    found: Markers = {}
    for expression in expressions:
        if isinstance(expression, ast.List | ast.Tuple):
            found |= markers_in(expression.elts)
        marker, arguments = (expression.func, expression.args) if isinstance(expression, ast.Call) else (expression, [])
        if isinstance(marker, ast.Attribute) and ast.unparse(marker.value) == "pytest.mark":
            found[marker.attr] = arguments
    return found


def cases_in(file: Path) -> dict[str, Markers]:
    """A file without a test function counts as one case, so that pytest runs it or reports what is wrong with it."""
    try:
        body = ast.parse(file.read_bytes()).body
    except SyntaxError:
        body = []
    common = markers_in(node.value for node in body if isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) == "pytestmark")
    functions = (node for node in body if isinstance(node, ast.FunctionDef) and node.name.startswith("test"))
    return {function.name: common | markers_in(function.decorator_list) for function in functions} or {"": common}


def suite_markers(case: Markers) -> tuple[str, ...]:
    return tuple(marker for marker in SUITE_MARKERS if marker in case)


def time_limit(name: str, case: Markers) -> int:
    match case.get("time_limit", [ast.Constant(TIMEOUT)]):
        case [ast.Constant(value=int(seconds))]:
            return seconds
    sys.exit(f"test_discovery.py: in the test {name}, time_limit needs a literal number of seconds, because the file is not imported")


def test_of(name: str, cases: list[Markers], *arguments: str) -> Test:
    suites = suite_markers(cases[0])
    timeout = max(time_limit(name, case) for case in cases)
    return Test(name, [*(() if "chaos" in suites else ("integration",)), *suites], timeout, list(arguments))


def tests_in(folder: Path, file: Path) -> Iterator[Test]:
    """One for each case that is marked `apart`, and one for each combination of suites among the other cases."""
    name = file.with_name(file.stem.removeprefix("test_")).relative_to(folder).as_posix()
    cases = cases_in(file)
    groups = collections.defaultdict(list)
    for function, case in cases.items():
        if "apart" in case:
            yield test_of(f"{name} {function.removeprefix('test_')}", [case], f"{file}::{function}")
        else:
            groups[suite_markers(case)].append(case)
    varying = [marker for marker in SUITE_MARKERS if len({marker in suites for suites in groups}) > 1]
    for suites, group in groups.items():
        terms = [marker if marker in suites else f"not {marker}" for marker in varying]
        if any("apart" in case for case in cases.values()):
            terms.append("not apart")
        title = name + "".join(f" ({marker})" for marker in varying if marker in suites)
        yield test_of(title, group, str(file), *(("-m", " and ".join(terms)) if terms else ()))


def discover(folder: Path = FOLDER) -> list[Test]:
    return [test for file in sorted(folder.rglob("test_*.py")) for test in tests_in(folder, file)]


def run_missing(build: Path) -> int:
    commands = [test["cmd"] for test in json.loads((build / "meson-info/intro-tests.json").read_text())]
    status = 0
    for test in discover():
        if not any(command[-len(test.arguments):] == test.arguments for command in commands):
            print(f"== {test.name}, which is missing from {build} until tools/build.sh has run", flush=True)
            done = subprocess.run([sys.executable, "-m", "pytest", "--verbose", f"--build={build}", *test.arguments])
            if done.returncode not in (0, SKIP):
                status = 1
    return status


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--run-missing", type=Path, metavar="BUILD")
    if build := parser.parse_args().run_missing:
        return run_missing(build)
    for test in discover():
        print(test.name, ",".join(test.suites), test.timeout, *test.arguments, sep="\t")
    return 0


if __name__ == "__main__":
    sys.exit(main())
