"""The systems of one section, measured in turns, and their rows.

This build must get through a section. Any other system may be missing or give up: its rows then say why.
"""
import contextlib
import pathlib
import statistics
import subprocess

from generated_load import create, generate, program
from systems import TRANSPORT, Holdfast

OURS, BEFORE = "holdfast", "baseline"
FAILURES = (AssertionError, EOFError, subprocess.SubprocessError, *TRANSPORT)


class Lineup(contextlib.ExitStack):
    """Starts this build and the one of --baseline, each after prepare(system); ends all that it started."""

    def __init__(self, bench, members=1, prepare=None, kind=Holdfast):
        super().__init__()
        self.bench, self.members, self.prepare, self.kind = bench, members, prepare, kind
        self.systems, self.absent = {}, {}  # by label: the system; why it takes no part

    def __enter__(self):
        program()
        try:
            for label, daemon in ((OURS, self.bench.daemon), (BEFORE, self.bench.baseline)):
                if daemon:
                    self.add(label, lambda folder: self.kind(daemon, folder, self.members), self.prepare)
        except BaseException:
            self.close()
            raise
        return self

    @contextlib.contextmanager
    def attempt(self, label):
        try:
            yield
        except FAILURES as error:
            if label == OURS:
                raise
            self.remove(label)
            self.absent[label] = " ".join(str(error).split())[:200] or type(error).__name__

    def add(self, label, make, prepare=None):
        """make(folder) gives a system that is not started yet."""
        with self.attempt(label):
            system = self.systems[label] = make(pathlib.Path(self.enter_context(self.bench.folder())))
            self.callback(system.stop)
            if prepare:
                prepare(system)
            system.start()

    def remove(self, label):
        """It takes no part in further rows."""
        self.absent.pop(label, None)
        if label in self.systems:
            self.systems.pop(label).stop()

    def against_baseline(self, release, ratio):
        """The goal for a cost that was to fall to `ratio` times that of `release`. Against later ones it must not rise."""
        return "ratio", "<=", ratio if self.bench.peers.get(BEFORE) == release else 1.05

    def each(self, work, backwards=False):
        """{label: work(system)}"""
        results = {}
        for label, system in list(self.systems.items())[::-1 if backwards else 1]:
            with self.attempt(label):
                results[label] = work(system)
        return results

    def fill(self, last, **settings):
        self.each(lambda system: create(system, last, **settings))

    def in_turns(self, *works):
        """For each work(system), {label: its results of all rounds}. Every other round goes backwards."""
        results = [{} for _ in works]
        for number in range(self.bench.options.rounds):
            backwards = number % 2 == 1
            for work, into in list(zip(works, results))[::-1 if backwards else 1]:
                for label, result in self.each(work, backwards).items():
                    into.setdefault(label, []).append(result)
        return results

    def load(self, **settings):
        """A work for in_turns(): one run of the generator."""
        return lambda system: generate(system, **{"seconds": self.bench.options.seconds, **settings})

    def row(self, name, unit, samples, goal="", note="", goals=None):
        """One row for each other system. `samples` and `goals` go by label, `goal` stands in the first row; `note` may be
        a function of the two labels."""
        if OURS not in samples:
            self.bench.table.skip(name, "this build does not tell")
            return
        others = [label for label in {**self.systems, **self.absent} if label != OURS]
        for other in others or [None]:
            own_goal = (goals or {}).get(other, "")
            if own_goal and goal:  # a row has one goal
                self.bench.table.add(name, unit, samples[OURS], goal=goal)
            told = note(OURS, other) if callable(note) else note
            if other and other not in samples:
                told = "; ".join(filter(None, [told, f"no {other}: {self.absent.get(other, 'it does not tell')}"]))
            self.bench.table.add(name, unit, samples[OURS], samples.get(other), own_goal or goal, other, told)
            goal = ""

    def load_row(self, name, unit, runs, field, goal="", goals=None):
        """A row of runs of the generator, which says what these cost the generator, and what was refused."""
        def note(*labels):
            sides = [runs[label] for label in labels if label in runs]
            told = "generator: " + " | ".join(f"{median(side, 'generator_us'):.0f} us a request, "
                                              f"{median(side, 'generator_cores'):.2f} cores" for side in sides)
            refused = [sum(sum(run["refused"].values()) for run in side) for side in sides]
            return told + ("; refused: " + " | ".join(map(str, refused)) if any(refused) else "")
        self.row(name, unit, column(runs, field), goal, note, goals)


def median(runs, field):
    return statistics.median(run[field] for run in runs)


def column(runs, field):
    """{label: [that field of each run]}"""
    return {label: [run[field] for run in side] for label, side in runs.items()}


def combined(how, one, other):
    """{label: [how(a, b) of the samples of the same round]}"""
    return {label: list(map(how, one[label], other[label])) for label in one if label in other}
