"""Fails each actor and resource of a cluster, and requires every service that the remaining parts could offer. Needs root.

A cell is named PART/FAULT/MEMBERS, such as file-root/dead/active. Patterns such as 'transfer/*' select cells; the default is all.
LIBRARY is sync_delay.so. docs/internals/chaos.md describes the table and the checks.
"""
import argparse
import concurrent.futures
import fnmatch
import json
import os
import pathlib
import signal
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "harness"))
from cluster_tools import expect  # noqa: E402
from harness import need_program, need_root, skip  # noqa: E402
from partial_cell import Cell  # noqa: E402
from partial_site import Site  # noqa: E402
from partial_table import CELLS, COLUMNS, ROWS, Row, offer  # noqa: E402
from timing import DEADLINE, figure, sized  # noqa: E402
from vip_rig import sh  # noqa: E402

KEPT = 3  # exit code of a cell that has a result and keeps its folder
TARGET = 5.0  # s, for the longest outage of a service that the remaining parts could offer


def parse_arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in ("daemon", "cli", "library"):
        parser.add_argument(name, type=os.path.abspath)
    parser.add_argument("patterns", nargs="*", default=["*"])
    parser.add_argument("--jobs", type=int, default=1, help="cells that run at the same time")
    parser.add_argument("--patience", type=float, default=DEADLINE, help="seconds to wait for each condition")
    parser.add_argument("--hold", type=float, default=sized(5, 25), help="seconds that a fault lasts at least")
    parser.add_argument("--keep", action="store_true", help="keep the logs of cells that pass, too")
    parser.add_argument("--list", action="store_true", help="print the cells and the services that each requires")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    return parser.parse_intermixed_args()


def run_inside(options):
    """Runs one cell in this process, and prints its result as a line of JSON."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    sh("mount --make-rshared /")
    with Site(options.daemon, options.cli, options.library) as site:
        site.form()
        cell = Cell(options.patterns[0], site, options.patience, options.hold)
        cell.run()
        outage = max(filter(None, cell.outages), default=None)
        print(json.dumps({"problems": cell.problems, "outage": outage, "recovery": cell.recovery, "holders": cell.holders,
                          "exits": len(site.manager.exits), "folder": str(site.place.path)}), flush=True)
        if cell.problems or options.keep:
            sys.exit(KEPT)


def run_cell(options, name):
    """Gives the cell a new cluster, because flap damping and restart counts would carry over from another."""
    command = ["unshare", "--mount", "--propagation", "private", sys.executable, __file__, options.daemon, options.cli, options.library,
               name, "--inside", f"--patience={options.patience}", f"--hold={options.hold}", *(["--keep"] if options.keep else [])]
    done = subprocess.run(command, capture_output=True, text=True)
    results = [json.loads(line) for line in done.stdout.splitlines() if line.startswith("{")]
    if not results or done.returncode not in (0, KEPT):
        print(f"{name:32} NOT RUN\n{done.stderr}", flush=True)
        return None
    result = results[0]
    lines = [f"{name:32} {'FAILED' if result['problems'] else 'ok':6} {seconds(result['outage']):>8} {seconds(result['recovery']):>8} "
             f"{result['exits']:5}  {' '.join(map(str, result['holders']))}"]
    if done.returncode == KEPT:
        lines += [f"    {text}" for text in (*result["problems"], f"logs: {result['folder']}")]
    print("\n".join(lines), flush=True)
    return result


def seconds(value):
    return "-" if value is None else f"{value:.1f}"


def print_table(results):
    def entry(name):
        if name not in results:
            return ""
        return "NOT RUN" if not results[name] else "FAILED" if results[name]["problems"] else seconds(results[name]["outage"])
    print(f"\n{'longest outage in seconds':26}" + "".join(f"{column:>10}" for column in COLUMNS))
    for part, kind in ROWS:
        entries = [entry(f"{part}/{kind}/{column}") for column in COLUMNS]
        if any(entries):
            print(f"{part + '/' + kind:26}" + "".join(f"{text:>10}" for text in entries))


def print_list(names):
    for (part, kind), row in ROWS.items():
        if not isinstance(row, Row):
            print(f"{part + '/' + kind:32} does not exist: {row}")
            continue
        for column, victims in COLUMNS.items():
            if (name := f"{part}/{kind}/{column}") in names:
                print(f"{name:32} {' '.join(offer(row, victims).services) or '-'}")


def main():
    options = parse_arguments()
    if options.inside:
        return run_inside(options)
    for pattern in options.patterns:
        expect(fnmatch.filter(CELLS, pattern), f"no cell matches {pattern}; see --list")
    names = [name for name in CELLS if any(fnmatch.fnmatch(name, pattern) for pattern in options.patterns)]
    if options.list:
        return print_list(names)
    need_root()
    for program in ("ip", "tc", "iptables", "losetup", "mkfs.ext4", "unshare"):
        need_program(program)
    if not os.path.exists("/dev/loop-control"):
        skip("needs loop devices")
    print(f"{'cell':32} result outage/s   back/s exits  holders", flush=True)
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        results = dict(zip(names, pool.map(lambda name: run_cell(options, name), names), strict=True))
    print_table(results)
    judged = [result for result in results.values() if result]
    failed = sum(bool(result["problems"]) for result in judged)
    if outages := [result["outage"] for result in judged if result["outage"] and not result["problems"]]:
        figure("longest outage under a partial failure", max(outages), at_most=TARGET)
    print(f"{len(names)} cells: {len(judged) - failed} passed, {failed} failed, {len(names) - len(judged)} not run")
    return 1 if failed or len(judged) < len(names) else 0


if __name__ == "__main__":
    sys.exit(main())
