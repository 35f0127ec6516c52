"""A control group whose processes together get so many cores' worth of CPU, as in a container. Root only."""
import contextlib
import os
import pathlib

ROOT = pathlib.Path("/sys/fs/cgroup")
PERIOD_US = 100_000


@contextlib.contextmanager
def cpu_limit(cores, name):
    """Yields the words before a command that is to run in the group. Its processes must have ended at the end."""
    unified = (ROOT / "cgroup.controllers").exists()
    group = (ROOT if unified else ROOT / "cpu") / f"holdfast-bench-{os.getpid()}-{name}"
    group.mkdir()
    try:
        if unified:
            (group / "cpu.max").write_text(f"{cores * PERIOD_US} {PERIOD_US}")
        else:
            (group / "cpu.cfs_period_us").write_text(str(PERIOD_US))
            (group / "cpu.cfs_quota_us").write_text(str(cores * PERIOD_US))
        yield ["sh", "-c", 'echo $$ > "$0" && exec "$@"', str(group / "cgroup.procs")]
    finally:
        group.rmdir()
