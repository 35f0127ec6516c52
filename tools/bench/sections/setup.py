"""The time that it takes to form a cluster."""
import os
import pathlib
import subprocess
import sys
from typing import Any

from sections.vip_rig import TESTS


def setup(bench: Any) -> None:
    """From three freshly started nodes to a write at the virtual IP (needs root)."""
    if os.geteuid() != 0:
        print("skipped: network namespaces need root")
        return
    cli = pathlib.Path(bench.daemon).resolve().parents[1] / "holdfast/holdfast"
    command = [sys.executable, TESTS / "site_setup.py", bench.daemon, cli, "--measure"]
    seconds = [float(subprocess.check_output(command)) for _ in range(1 if bench.options.quick else 5)]
    bench.table.add("ha init, two ha join and a write at the virtual IP", "s", seconds, None, ("value", "<=", 15))
