#!/usr/bin/env python3
"""Compares Holdfast with etcd on this machine, in one run, alternating A and B.

    bench.py BUILD_FOLDER [--only NAME,…] [--quick] [--rounds N] [--seconds N] [--trials N] [--json FILE]

All systems run on this machine, with their data on the same file system. The generator in generator/ drives each by its
own protocol over TLS. Prints a table of medians, ratios and spread; report.py writes the JSON of `--only manual` into
docs/reference/performance.md. Needs: tools/deps.sh bench.

Sections:
"""
import argparse
import atexit
import json
import os
import pathlib
import platform
import re
import resource
import shutil
import subprocess
import sys
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE))
os.environ["HOLDFAST_SOAK"] = "1"  # the test harness then polls at full rate and keeps the default timeouts
from layout import manual_sections  # noqa: E402
from lineup import FAILURES  # noqa: E402
from peer_programs import VERSION_COMMANDS, optimization, peer_versions, use_etcd  # noqa: E402
from sections import REMOVED, SECTIONS  # noqa: E402
from systems import etcd_separates_ports  # noqa: E402
from table import Table  # noqa: E402


class Bench:
    """What a section works with."""

    def __init__(self, options, work):
        self.options, self.work = options, work
        build = pathlib.Path(options.build).resolve()
        self.daemon = str(build if build.is_file() else build / "tools/holdfastd/holdfastd")
        self.baseline = options.baseline and str(pathlib.Path(options.baseline).resolve())
        self.peers = peer_versions(self.baseline)
        self.table = Table()

    def folder(self):
        """A new one, which is removed when its `with` ends."""
        return tempfile.TemporaryDirectory(dir=self.work)

    def run(self, name):
        self.table.begin(name)
        began = time.monotonic()
        folder = self.work
        self.work = folder / name
        self.work.mkdir()
        try:
            SECTIONS[name](self)
        finally:
            shutil.rmtree(self.work, ignore_errors=True)  # a full disk would be a result of its own
            self.work = folder
        print(f"({name}: {time.monotonic() - began:.0f} s)", flush=True)


def machine():
    """The class of this machine, for whoever compares figures."""
    model = next((line.split(":", 1)[1].strip() for line in pathlib.Path("/proc/cpuinfo").read_text().splitlines()
                  if line.startswith("model name")), platform.machine())
    memory = int(pathlib.Path("/proc/meminfo").read_text().split()[1]) / (1 << 20)
    return {"cpu": model, "cores": os.cpu_count(), "memory_gb": round(memory), "kernel": platform.release(),
            "load_before": os.getloadavg()[0]}


def parse():
    listed = "\n".join(f"  {name:<18} {run.__doc__.strip().splitlines()[0]}" for name, run in SECTIONS.items())
    parser = argparse.ArgumentParser(description=__doc__ + listed,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", help="a build folder, or a daemon")
    parser.add_argument("--only", default=",".join(SECTIONS), help="sections, separated by commas; or manual, for those that the manual shows")
    parser.add_argument("--quick", action="store_true", help="fewer and smaller; shows that everything runs")
    parser.add_argument("--rounds", type=int, help="samples of each row, except with --trials (3)")
    parser.add_argument("--seconds", type=int, help="length of one load run (3)")
    parser.add_argument("--trials", type=int, default=20, help="failover trials a kind and system")
    parser.add_argument("--baseline", metavar="HOLDFASTD", help="an earlier daemon, for the sections from kv to job-cost")
    parser.add_argument("--etcd", metavar="PROGRAM", help="the etcd of all sections, instead of the installed one")
    parser.add_argument("--etcd-benchmark", metavar="PROGRAM", type=os.path.abspath, help="etcd's tools/benchmark, for etcd-client")
    parser.add_argument("--objects", type=int, help="the most objects of objects and objects-etcd (1,000,000), and keys of etcd-port")
    parser.add_argument("--harm-seconds", type=int, help="length of the attack of harm (20)")
    parser.add_argument("--json", help="write the rows to this file")
    options = parser.parse_args()
    options.rounds = options.rounds or (1 if options.quick else 3)
    options.seconds = options.seconds or (1 if options.quick else 3)
    options.manual = options.only == "manual"
    if options.manual:
        options.only = ",".join(name for name in SECTIONS if name in manual_sections())
    for option, path in (("--etcd", options.etcd), ("--etcd-benchmark", options.etcd_benchmark)):
        if path and not (os.path.isfile(path) and os.access(path, os.X_OK)):
            parser.error(f"{option}: {path} is not the path of a program")
    if removed := [f"{name} (closest: {REMOVED[name]})" for name in options.only.split(",") if name in REMOVED]:
        parser.error(f"removed section {', '.join(removed)}")
    unknown = set(options.only.split(",")) - set(SECTIONS)
    if unknown:
        parser.error(f"unknown section {', '.join(sorted(unknown))}; there are {', '.join(SECTIONS)}")
    return options


def check_needs(options, peers):
    """Before the first section, because the run for the manual is long and of no use with a gap."""
    if options.manual and not options.quick:
        missing = [name for name in VERSION_COMMANDS if name not in peers] + ["root"] * (os.geteuid() != 0)
        missing += [] if options.etcd_benchmark else ["--etcd-benchmark"]
        if missing:
            sys.exit(f"bench.py: --only manual needs {', '.join(missing)}; see docs/internals/benchmarks.md")
    if "etcd" in peers and not etcd_separates_ports():
        text = f"bench.py: etcd {peers['etcd']} lacks --listen-client-http-urls, so its figures are too low; name a current one with --etcd"
        if options.manual and not options.quick:
            sys.exit(text)
        print(text, file=sys.stderr)
    chosen = set(options.only.split(","))
    needed = ["keepalived"] if chosen & {"vip", "presets"} else []
    # The other sections need no peer, or say what is missing.
    needed += ["etcd", "etcdctl"] if chosen & {"failover", "kv"} else []
    needed += ["wrk"] if chosen & {"console", "recorder"} else []
    for program in needed:
        if shutil.which(program) is None:
            sys.exit(f"bench.py: {program} is missing; run tools/deps.sh bench")


def main():
    options = parse()
    descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))  # for 10,000 watchers
    work = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-bench-", dir=os.environ.get("HOLDFAST_BENCH_DIR")))
    atexit.register(shutil.rmtree, work, ignore_errors=True)
    if options.etcd:
        use_etcd(options.etcd, work / "programs")
    bench, failed = Bench(options, work), []
    check_needs(options, bench.peers)
    size = f"HOLDFAST_BENCH_GIB={gib} " if (gib := os.environ.get("HOLDFAST_BENCH_GIB")) else ""
    arguments = re.sub(r"--(etcd|etcd-benchmark|baseline)[ =]\S+", lambda found: f"--{found[1]} {found[1].upper()}",
                       re.sub(r" ?--json[ =]\S+", "", " ".join(sys.argv[2:])))  # the manual shows the command
    run = {"machine": machine(), "began": time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime()),
           "command": (size + "tools/bench/bench.py BUILD " + arguments).strip(),
           "peers": bench.peers, "quick": options.quick, "optimization": optimization(pathlib.Path(options.build)),
           "version": subprocess.check_output([bench.daemon, "--version"], text=True).strip(),
           "rows": bench.table.rows, "skipped": bench.table.skipped, "failed": failed}
    began = time.monotonic()
    for name in options.only.split(","):
        try:
            bench.run(name)
        except FAILURES as error:
            failed.append(f"{name}: {error}")
            print(f"{name} FAILED: {error}", flush=True)
        run["minutes"] = round((time.monotonic() - began) / 60, 1)
        if options.json:  # after each section: a run that is cut short keeps what it has
            pathlib.Path(options.json).write_text(json.dumps(run, indent=2))
    missed, parent = [], ""
    for row in bench.table.rows:
        indented = row["name"].startswith(" ")
        parent = parent if indented else f"{row['section']}: {row['name']}"
        if row["met"] is False:
            missed.append(f"{parent}/{row['name'].strip()}" if indented else parent)
    print(f"\n{sum(row['met'] is True for row in bench.table.rows)} goals met, {len(missed)} missed"
          + "".join(f"\n  {name}" for name in missed))
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
