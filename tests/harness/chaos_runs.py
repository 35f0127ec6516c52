"""Runs holdfast-chaos for the tests of the tool itself."""
import json
import pathlib
import subprocess
import tempfile

from cluster_tools import expect
from harness import SKIP, skip

SCENARIOS = pathlib.Path(__file__).resolve().parents[1] / "chaos"
STEADY = "timing heartbeat 200ms election 2s lease 1600ms\n"


class Run:
    """One run of the tool, and the folder that it kept."""

    def __init__(self, command, **options):
        keep = pathlib.Path(tempfile.mkdtemp())
        done = subprocess.run([*command, "--keep-all", "--keep", keep], capture_output=True, text=True, **options)
        if done.returncode == SKIP and ("the simulation cannot" in done.stderr or "needs a network namespace" in done.stderr):
            skip(done.stderr)
        self.status, self.output = done.returncode, done.stdout + done.stderr
        self.folder = next(keep.iterdir(), None)

    def passed(self):
        expect(self.status == 0, self.output)
        return self

    def log(self, member):
        return (self.folder / f"n{member}.log").read_text()

    def rows(self, kind):
        return [row for row in map(json.loads, (self.folder / "run.jsonl").read_text().splitlines()) if row["kind"] == kind]


def scenario_file(statements, folder=None):
    file = pathlib.Path(folder or tempfile.mkdtemp()) / "it's a test.chaos"
    file.write_text('scenario "test"\n' + statements)
    return file


def run(tool, scenario, *words, **options):
    """`scenario` is a file, or the statements of one."""
    return Run([tool, "run", *words, scenario_file(scenario) if isinstance(scenario, str) else scenario], **options)


def simulate(tool, scenario, seed=1, *words, **options):
    return run(tool, scenario, "--simulate", "--seed", str(seed), *words, **options)
