"""What the backup timer costs a write (B-11)."""
import itertools
import pathlib
import shutil
import subprocess
import time

from systems import Holdfast
from table import percentile

from cluster_tools import url_of

OBJECTS, SIZE = 20_000, 1000
WRITES_A_ROUND, PAUSE = 1500, 0.002
AS_THE_UNIT = ["nice", "-n", "10", "ionice", "-c", "2", "-n", "7"]


def timed_put(put, numbers):
    time.sleep(PAUSE)
    began = time.monotonic()
    assert put("bench-1", str(next(numbers))), "a write failed"
    return (time.monotonic() - began) * 1000


def backup(bench):
    """The p99 of writes while a passive member makes a backup, against that in quiet."""
    system = Holdfast(bench.daemon, bench.work / "members", 3)
    cli, folder = pathlib.Path(bench.daemon).parents[1] / "holdfast/holdfast", bench.work / "backup"
    try:
        system.start()
        system.fill(OBJECTS // (20 if bench.options.quick else 1), SIZE)
        put, numbers = system.writer(system.leader(), 10), itertools.count()
        passive = next(node for node in system.nodes if node is not system.leader())
        lasted = {True: [], False: []}

        def beside_runs(anew):
            """Only writes during a run count, so runs follow one another until there are enough."""
            waits = []
            while len(waits) < WRITES_A_ROUND:
                if anew:
                    shutil.rmtree(folder, ignore_errors=True)
                began = time.monotonic()
                with subprocess.Popen([*AS_THE_UNIT, cli, "backup", "run", folder, "--once"], stdout=subprocess.DEVNULL,
                                      env={"HOME": str(bench.work), "RS_ENDPOINT": url_of(passive)}) as run:
                    while run.poll() is None:
                        waits.append(timed_put(put, numbers))
                assert run.returncode == 0, "the backup failed"
                lasted[anew].append(time.monotonic() - began)
            return waits
        quiet, first, later = [], [], []
        for _ in range(max(bench.options.rounds, 5)):
            quiet.append(percentile([timed_put(put, numbers) for _ in range(WRITES_A_ROUND)], 0.99))
            first.append(percentile(beside_runs(anew=True), 0.99))
            later.append(percentile(beside_runs(anew=False), 0.99))
        bench.table.add("p99 of writes during the first backup", "ms", first, quiet, ("ratio", "<=", 1.2), "quiet")
        bench.table.add("p99 of writes during a later one", "ms", later, quiet, ("ratio", "<=", 1.2), "quiet")
        bench.table.add("a first backup takes", "s", lasted[True])
        bench.table.add("a later one takes", "s", lasted[False])
    finally:
        system.stop()
