"""What the backup timer costs a write (B-11)."""
import contextlib
import itertools
import os
import pathlib
import shutil
import subprocess
import tempfile
import time

from systems import Holdfast
from table import percentile

from cluster_tools import url_of

OBJECTS, SIZE = 20_000, 1000
WRITES_A_ROUND, PAUSE = 1500, 0.002
AS_THE_UNIT = ["nice", "-n", "10", "ionice", "-c", "2", "-n", "7"]
SPIN = ["timeout", "--preserve-status", "0.2", "sh", "-c", "trap 'exit 0' TERM; while :; do :; done"]


class Writer:
    """One client that writes at a steady pace, and times each write."""

    def __init__(self, system):
        self.put, self.numbers = system.writer(system.leader(), 10), itertools.count()

    def timed(self):
        time.sleep(PAUSE)
        began = time.monotonic()
        assert self.put("bench-1", str(next(self.numbers))), "a write failed"
        return (time.monotonic() - began) * 1000

    def quiet(self):
        return percentile([self.timed() for _ in range(WRITES_A_ROUND)], 0.99)

    def beside(self, command, env, lasted, before=lambda: None):
        """Only writes during a run count, so runs follow one another until there are enough."""
        waits = []
        while len(waits) < WRITES_A_ROUND:
            before()
            began = time.monotonic()
            with subprocess.Popen(command, stdout=subprocess.DEVNULL, env=env) as run:
                while run.poll() is None:
                    waits.append(self.timed())
            assert run.returncode == 0, f"{command} failed"
            lasted.append(time.monotonic() - began)
        return percentile(waits, 0.99)


@contextlib.contextmanager
def on_a_core_of_its_own(system, passive):
    """Gives the words that start a program on that core. The other members and this client get the other cores."""
    cores = os.sched_getaffinity(0)
    own = max(cores)
    others = cores - {own}
    for node in system.nodes:
        given = ",".join(map(str, [own] if node is passive else others))
        subprocess.run(["taskset", "-apc", given, str(node.process.pid)], stdout=subprocess.DEVNULL, check=True)
    os.sched_setaffinity(0, others)
    try:
        yield ["taskset", "-c", str(own)]
    finally:
        os.sched_setaffinity(0, cores)


def add_rows(bench, where, writer, passive, folder, pinned=()):
    cli = pathlib.Path(bench.daemon).parents[1] / "holdfast/holdfast"
    env = {"HOME": str(bench.work), "RS_ENDPOINT": url_of(passive)}
    run = [*pinned, *AS_THE_UNIT, cli, "backup", "run", folder, "--once"]
    quiet, spun, first, later, first_lasted, later_lasted = ([] for _ in range(6))
    for _ in range(1 if bench.options.quick else max(bench.options.rounds, 5)):
        quiet.append(writer.quiet())
        first.append(writer.beside(run, env, first_lasted, lambda: shutil.rmtree(folder, ignore_errors=True)))
        later.append(writer.beside(run, env, later_lasted))
        spun.append(writer.beside([*pinned, *AS_THE_UNIT, *SPIN], env, []))
    bench.table.add(f"{where}: p99 of writes during the first backup", "ms", first, quiet, ("ratio", "<=", 1.2), "quiet")
    bench.table.add("  during a later one", "ms", later, quiet, ("ratio", "<=", 1.2), "quiet")
    bench.table.add("  beside a loop that does nothing, in the backup's place", "ms", spun, quiet, peer="quiet")
    bench.table.add("  a first backup takes", "s", first_lasted)
    bench.table.add("  a later one takes", "s", later_lasted)


def backup(bench):
    """The p99 of writes while a passive member makes a backup, against that in quiet.

    First all share the cores and the disk. Then the member and its backup have a core, and the backup a RAM disk: on three hosts
    they take neither CPU nor disk from the other members.
    """
    system = Holdfast(bench.daemon, bench.work / "members", 3)
    try:
        system.start()
        system.fill(OBJECTS // (20 if bench.options.quick else 1), SIZE)
        writer = Writer(system)
        passive = next(node for node in system.nodes if node is not system.leader())
        add_rows(bench, "one host", writer, passive, bench.work / "backup")
        if len(os.sched_getaffinity(0)) > 1:
            with on_a_core_of_its_own(system, passive) as pinned, tempfile.TemporaryDirectory(dir="/dev/shm") as apart:
                add_rows(bench, "core and disk apart", writer, passive, f"{apart}/backup", pinned)
    finally:
        system.stop()
