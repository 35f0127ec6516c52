#!/usr/bin/env python3
"""Chooses the tests that a change can break and that take minutes in all: tools/test.sh --changed.

    changed_tests.py [--run] BUILD_FOLDER [BASE]       --run builds and runs them

- All checks that need no program.
- Unit tests, fuzz replays and the tests of the libraries whose programs are built from a changed file, or include one.
- Tests whose own script, helper or scenario has changed.
- Of the tests with real daemons, which every change of the daemon reaches: those that TABLE names for the folder.

What else the change reaches is named as left out; the whole suite runs it. BASE: see test.sh.
"""
import argparse
import collections
import fnmatch
import pathlib
import re
import subprocess
import sys
import time

from test_targets import introspect

DAEMONS = {"integration", "chaos"}  # suites of real daemons
MOST_BY_HELPER = 4  # tests that one changed helper of theirs brings in
INCLUDE = re.compile(r'^\s*#\s*include\s*[<"]([^>"]+)[>"]', re.M)
IMPORT = re.compile(r"^\s*(?:from|import) (\w+)", re.M)

# Folder: patterns of the names of tests with real daemons. The longest folder that fits counts.
TABLE = {
    "actors/": ["cluster_ formation*"],
    "actors/api/": ["the CLI against a daemon", "cluster_ status"],
    "actors/api/access/": ["bad input", "the CLI against a daemon"],
    "actors/api/rebar/content/": ["content packs*"],
    "actors/api/events/": ["events and the websocket", "clients_ members*"],
    "actors/api/forward/": ["cluster_ forwarding*", "cluster_ calls*"],
    "actors/api/web/": ["the web page*"],
    "actors/api/rebar/jobs/": ["cluster_ the log of a job*", "machines that come*", "clients_ task lists*"],
    "actors/api/rebar/machines/": ["clients_ task lists*"],
    "actors/api/rebar/render/": ["clients_ templates", "clients_ tokens and secrets*"],
    "actors/api/rebar/tokens/": ["clients_ tokens and secrets*"],
    "actors/api/objects/": ["the CLI against a daemon", "clients_ objects*"],
    "actors/cluster/": ["enrolment_*", "members whose data*", "cluster_ formation*"],
    "actors/consensus/": ["failovers of five*", "roles_ majorities*", "compaction*"],
    "actors/node/": ["start-up*", "every actor killed*"],
    "actors/peer/": ["peer links_*", "cluster_ calls*"],
    "actors/replay/": ["disk full*", "EIO*", "compaction*", "power cuts of one*"],
    "actors/vip/": ["vip_ the script form", "vip_ the guard, its keeper*", "vip_ leases*"],
    "messages/": ["cluster_ formation*", "data stored by *"],
    "net/": ["peer links_*", "cluster_ status"],
    "net/http/": ["events and the websocket", "bad input"],
    "actors/runtime/": ["every actor killed*", "cluster_ formation*"],
    "subprojects/raft/": ["failovers of five*", "cluster_ formation*"],
    "subprojects/wal/": ["disk full*", "EIO*", "power cuts of one*"],
    "subprojects/gotemplate/": ["clients_ templates"],
    "subprojects/pmap/": ["compaction*"],
    "subprojects/util/": ["input*"],
    "subprojects/store/": ["compaction*", "data stored by *"],
    "subprojects/crypto/": ["peer links_*", "secrets at rest"],
    "subprojects/nodefiles/": ["start-up*", "joins cut short*"],
    "subprojects/findings/": ["console_ every remedy*"],
    "tools/chaos/": ["every chaos scenario*", "chaos an-active-hangs*", "simulation_ *"],
    "tools/holdfast/": ["the CLI against a daemon", "the ha verbs*", "content packs*"],
    "tools/holdfastd/": ["start-up*"],
}

Test = collections.namedtuple("Test", "name suites files scripts programs")


def by_table(path):
    """The patterns of the longest folder that the path is in."""
    return TABLE.get(max((folder for folder in TABLE if path.startswith(folder)), key=len, default=None), [])


def choose(changed, tests):
    """{name: why} of the tests to run, and the names that the change reaches but that are left out."""
    chosen, left_out, helped = {}, [], collections.Counter()
    for test in tests:
        built = sorted(test.files & changed)
        own = sorted(test.scripts.keys() & changed, key=lambda path: test.scripts[path])
        tabled = next((path for path in built if any(fnmatch.fnmatchcase(test.name, one) for one in by_table(path))), None)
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
        return {path.resolve() for path in found if path.is_file()}


def read_tests(tree):
    programs = {target["id"]: target["filename"] for target in introspect(tree.build, "--targets")}
    for test in introspect(tree.build, "--tests"):
        built = [pathlib.Path(name).relative_to(tree.build).as_posix() for one in test["depends"] for name in programs[one]]
        words = {(tree.build / word).resolve() for word in test["cmd"]}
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
    subprocess.run(["ninja", "-C", str(options.build), "build.ninja"], check=True, stdout=subprocess.DEVNULL)  # as it is now
    tree = Tree(pathlib.Path(__file__).resolve().parent.parent, options.build.resolve())
    tests = [test for test in read_tests(tree) if "soak" not in test.suites]
    chosen, left_out = choose(changed, tests)
    print(f"== {len(changed)} changed files ({since}), {len(chosen)} of {len(tests)} tests:")
    for name, why in chosen.items():
        print(f"  {name}  <- {why}")
    print(f"== left out, though the change reaches them: {'; '.join(left_out) or 'none'}", flush=True)
    return run(tree.build, tests, chosen) if options.run else 0


if __name__ == "__main__":
    sys.exit(main())
