"""Time and peak memory of backup and restore by data size."""
import os
import re
import subprocess
import time
from pathlib import Path
from typing import Any

from systems import Holdfast

MIB = 1 << 20


def cost(command: list[str], home: Path) -> tuple[float, float]:
    """Seconds and peak resident MiB. The peak comes from /proc, because rusage would include this interpreter's memory."""
    began, peak_kib = time.monotonic(), 0
    with subprocess.Popen(command, env={"HOME": str(home)}, stdout=subprocess.DEVNULL) as child:
        while child.poll() is None:
            if found := re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{child.pid}/status").read_text()):
                peak_kib = int(found[1])
            time.sleep(0.01)
    if child.returncode:
        raise subprocess.CalledProcessError(child.returncode, command)
    return time.monotonic() - began, peak_kib / 1024


def costs_at(daemon: str, folder: Path, mib: int) -> dict[str, tuple[float, float]]:
    """The data is two files, so file size grows with it."""
    node = Holdfast.Place(daemon, folder).node("source").start()
    cli = [str(Path(daemon).parents[1] / "holdfast/holdfast"), "-E", f"https://{node.address}:{node.api_port}"]
    try:
        for name in ("a.iso", "b.iso"):
            block = os.urandom(MIB)
            with (folder / name).open("wb") as file:
                file.writelines(block for _ in range(mib // 2))
            cost([*cli, "isos", "upload", str(folder / name), "as", name], folder)
            (folder / name).unlink()
        return {"Backup": cost([*cli, "backup", "run", str(folder / "backup"), "--once"], folder),
                "Restore": cost([*cli, "restore", str(folder / "backup"), "--base-root", str(folder / "restored")], folder)}
    finally:
        node.kill()


def recovery(bench: Any) -> None:
    """Backup and restore of 10 GiB relative to 1 GiB (needs 35 GiB of disk)."""
    unit = 32 if bench.options.quick else 1024
    results = []
    for mib in (unit, 10 * unit):
        with bench.folder() as folder:
            results.append(costs_at(bench.daemon, Path(folder), mib))
    small, large = results
    for name, (seconds, peak) in large.items():
        row, peer = f"{name} of {10 * unit:,} MiB", f"{unit:,} MiB"
        bench.table.add(f"{row}, time", "s", [seconds], [small[name][0]], ("ratio", "<=", 12), peer)
        bench.table.add(f"{row}, peak memory", "MiB", [peak], [small[name][1]], ("ratio", "<=", 1.2), peer)
