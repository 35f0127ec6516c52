#!/usr/bin/env python3
"""Chooses the tests that a change can break and that take minutes in all: tools/test.sh --changed.

    changed_tests.py [--run] BUILD_FOLDER [BASE]       --run builds and runs them

- All checks that need no program, except lint.
- Unit tests, fuzz replays and the tests of the libraries whose programs are built from a changed file, or include one.
- Tests whose own script, helper or scenario has changed.
- Of the tests with real daemons, which every change of the daemon reaches: those that test_areas.py names for the folder.
  A folder that it does not know is an error.

What else the change reaches is named as left out; the whole suite runs it. BASE: see test.sh.
"""
import argparse
import collections
import pathlib
import re
import subprocess
import sys
import time

from test_areas import areas_of, is_in_area
from test_targets import COMPANIONS, introspect

DAEMONS = {"integration", "chaos"}  # suites of real daemons
MOST_BY_HELPER = 4  # tests that one changed helper of theirs brings in
INCLUDE = re.compile(r'^\s*#\s*include\s*[<"]([^>"]+)[>"]', re.M)
IMPORT = re.compile(r"^\s*(?:from|import) (\w+)", re.M)

Test = collections.namedtuple("Test", "name suites files scripts programs")


def belongs_to(test, path):
    """A test that needs a browser must be named, not only lie in the area."""
    areas = [area for area in areas_of(path) or [] if "browser" not in test.suites or area.endswith(".py")]
    return any(is_in_area(script, area) for script, steps in test.scripts.items() if steps == 0 for area in areas)


def choose(changed, tests):
    """{name: why} of the tests to run, and the names that the change reaches but that are left out."""
    chosen, left_out, helped = {}, [], collections.Counter()
    for test in tests:
        built = sorted(test.files & changed)
        own = sorted(test.scripts.keys() & changed, key=lambda path: test.scripts[path])
        tabled = next((path for path in sorted(changed) if belongs_to(test, path)), None)
        if "check" in test.suites and not test.files:
            chosen[test.name] = "checks run always"
        elif own and (test.scripts[own[0]] == 0 or helped[own[0]] < MOST_BY_HELPER):
            helped[own[0]] += test.scripts[own[0]] > 0
            chosen[test.name] = own[0]
        elif built and not test.suites & DAEMONS:
            chosen[test.name] = built[0]
        elif tabled:
            chosen[test.name] = tabled
        elif built or own:
            left_out.append(test.name)
    return chosen, left_out


class Tree:
    """What the sources, scripts and programs of a build are made of."""

    def __init__(self, root, build):
        self.root, self.build = root, build
        self.places = [root, *(path for path in root.glob("subprojects/*/include"))]
        self.near, self.parts = {}, {}

    def name(self, path):
        return pathlib.Path(path).relative_to(self.root).as_posix()

    def own(self, path):
        return self.root in path.parents and self.build not in path.parents

    def includes(self, source):
        """The files of the tree that this one includes."""
        if source not in self.near:
            text = source.read_text(errors="replace")
            found = ((place / word).resolve() for word in INCLUDE.findall(text) for place in (source.parent, *self.places))
            self.near[source] = {path for path in found if path.is_file() and self.root in path.parents}
        return self.near[source]

    def closure(self, files, step):
        """{file: how many steps away} for all that is reached."""
        far = dict.fromkeys(files, 0)
        line = collections.deque(files)
        while line:
            file = line.popleft()
            for other in step(file) - far.keys():
                far[other] = far[file] + 1
                line.append(other)
        return far

    def made_of(self, program):
        """Names of all files behind a program: sources of its libraries too, what they include, and the build files."""
        if program not in self.parts:
            said = subprocess.run(["ninja", "-C", str(self.build), "-t", "inputs", program], check=True, capture_output=True,
                                  text=True).stdout.splitlines()
            inputs = {(self.build / line).resolve() for line in said if not line.startswith("ninja: ")}
            # Among them are files that Meson wrote, each of which includes several sources.
            sources = [path for path in inputs if path.is_file() and path.suffix not in (".a", ".o", ".so", ".gch", "")]
            files = {path for path in self.closure(sources, self.includes) if self.own(path)}
            folders = {folder for path in files if path.suffix == ".cpp" for folder in path.parents if self.own(folder)}
            build_files = {folder / "meson.build" for folder in (self.root, *folders)}
            self.parts[program] = {self.name(path) for path in files | build_files}
        return self.parts[program]

    def imports(self, script):
        if script.suffix != ".py":
            return set()
        folders = (script.parent, self.root / "tests/harness", *self.root.glob("tests/integration/*/"))
        found = (folder / f"{word}.py" for word in IMPORT.findall(script.read_text()) for folder in folders)
        fixtures = {self.root / "tests/conftest.py"} if script.name.startswith("test_") and self.root / "tests" in script.parents else set()
        return {path.resolve() for path in found if path.is_file()} | fixtures


def read_tests(tree):
    programs = {target["id"]: target["filename"] for target in introspect(tree.build, "--targets")}
    for test in introspect(tree.build, "--tests"):
        built = [pathlib.Path(name).relative_to(tree.build).as_posix() for one in test["depends"] for name in programs[one]]
        words = {(tree.build / word.partition("::")[0]).resolve() for word in test["cmd"]}  # pytest's FILE::CASE
        scripts = [path for path in words if path.is_file() and tree.own(path)]
        files = set().union(*map(tree.made_of, built))
        yield Test(test["name"], {suite.split(":")[-1] for one in test["suite"] for suite in one.split("+")}, files,
                   {tree.name(path): steps for path, steps in tree.closure(scripts, tree.imports).items()}, built)


def git(*words):
    return subprocess.run(["git", *words], check=True, capture_output=True, text=True).stdout.splitlines()


def changed_files(base):
    """What differs from the base, and its name for people."""
    fresh = git("ls-files", "--others", "--exclude-standard")
    if not base and (local := git("diff", "--name-only", "--no-renames", "HEAD") + fresh):
        return set(local), "what is not committed"
    base = git("merge-base", base or "origin/main", "HEAD")[0]
    return {*git("diff", "--name-only", "--no-renames", base), *fresh}, f"since {base[:10]}"


def run(build, tests, chosen):
    """Exit status of building and running them."""
    targets = sorted({program for test in tests if test.name in chosen for program in test.programs})
    if any(test.suites & DAEMONS for test in tests if test.name in chosen):
        targets += COMPANIONS
    began = time.monotonic()
    if targets and subprocess.run(["ninja", "-C", str(build), *targets]).returncode:
        return 1
    built = time.monotonic()
    subprocess.run(["meson", "test", "-C", str(build), "--no-rebuild", "--print-errorlogs", *chosen])
    phases = [f"--phase=build={built - began:.0f}", f"--phase=tests={time.monotonic() - built:.0f}"]
    summary = pathlib.Path(__file__).with_name("test_summary.py")
    return subprocess.run([sys.executable, str(summary), *phases, str(build / "meson-logs/testlog.json")]).returncode


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--run", action="store_true")
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("base", nargs="?")
    options = parser.parse_args()
    changed, since = changed_files(options.base)
    if unmapped := {str(file.parent) for file in map(pathlib.Path, changed) if file.exists() and areas_of(str(file)) is None}:
        sys.exit(f"changed_tests.py: no tests are known for {', '.join(sorted(unmapped))}; add a row to tools/test_areas.py")
    subprocess.run(["ninja", "-C", str(options.build), "build.ninja"], check=True, stdout=subprocess.DEVNULL)  # as it is now
    tree = Tree(pathlib.Path(__file__).resolve().parent.parent, options.build.resolve())
    tests = [test for test in read_tests(tree) if not test.suites & {"soak", "lint"}]
    chosen, left_out = choose(changed, tests)
    print(f"== {len(changed)} changed files ({since}), {len(chosen)} of {len(tests)} tests:")
    for name, why in chosen.items():
        print(f"  {name}  <- {why}")
    print(f"== left out, though the change reaches them: {'; '.join(left_out) or 'none'}", flush=True)
    return run(tree.build, tests, chosen) if options.run else 0


if __name__ == "__main__":
    sys.exit(main())
