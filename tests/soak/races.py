"""Runs tests of every room on a daemon built with ThreadSanitizer, and judges by the sanitizer's reports (tools/races.sh).

    races.py SANITIZED_BUILD PLAIN_BUILD [--swarm MINUTES] [NAME…]

Such a daemon is ten times slower, so a test may miss one of its times. That is told and not judged. A run fails by a report; and the
whole fails when the race that is planted in holdfastd-unsafe is not reported. Daemons have four request loops and a thread for the links,
unless RS_IO_THREADS says otherwise.
"""
import argparse
import os
import pathlib
import subprocess
import sys
import tempfile
import time

TESTS = pathlib.Path(__file__).resolve().parents[1]
LONGEST_RUN = 600
ended_early = []  # names of the runs that did not pass, and so may have covered little


def runs(sanitized, plain):
    """Commands by name."""
    daemon, cli = sanitized / "tools/holdfastd/holdfastd", plain / "tools/holdfast/holdfast"

    def script(name, *arguments):
        return [sys.executable, next(TESTS.glob(f"**/{name}.py")), daemon, *arguments]

    def cases(name, selected=""):
        return [sys.executable, "-m", "pytest", next(TESTS.glob(f"integration/*/test_{name}.py")), "-k", selected,
                f"--build={plain}", f"--holdfastd={daemon}"]

    def scenario(name):
        return [plain / "tools/chaos/holdfast-chaos", "run", "--daemon", daemon, TESTS / f"chaos/{name}.chaos"]
    scripts = {"request_loops": [], "one_object": [], "events": [], "kill_actors": [], "peer_links": [], "files_spread": [], "costly": [],
               "rotation": ["--rotations", "2"], "standby_cluster": [cli], "removal": [cli], "vip_faults": ["--random", "2"],
               "every_actor": ["active", "passive"], "deltas": [cli], "rendering": [cli], "formation": [cli]}
    files = ("cluster", "console_stream", "monitoring", "sealed", "catch_up", "standby_sync", "inspection", "audit", "isolation",
             "boot_isos", "boot_http", "etcdctl", "api_ca", "starter", "passive_reads", "deposed_reads")
    return {"runtime": [sanitized / "tests/unit/runtime/unit_runtime"], "tasks": [sanitized / "tests/unit/runtime/unit_tasks"],
            **{name: script(name, *arguments) for name, arguments in scripts.items()},
            **{name: cases(name) for name in files}, "keys": cases("keys", "many_watchers or watches"),
            # At the soak's size, one of its first tests would use up the time limit.
            "boot_members": ["env", "-u", "HOLDFAST_SOAK", *cases("boot_members")],
            "etcd_members": cases("members", "every_member or watch_spans_a_snapshot or actor_faults_and_stop"),
            "etcd_services": cases("services"), "etcd_large": cases("large_work", "pipelined_writes"),
            "etcd_faults": scenario("etcd-under-faults"), "swarm": scenario("swarm-of-three")}


def reports_of(name, command, **variables):
    """Runs it and returns the files of its reports, which are kept beside its output."""
    folder = pathlib.Path(tempfile.mkdtemp(prefix=f"holdfast-races-{name}-"))
    folder.chmod(0o777)  # a daemon may become another user
    options = f"log_path={folder}/report exitcode=0 die_after_fork=0 suppressions={TESTS}/soak/races.supp"
    began = time.monotonic()
    with open(folder / "output", "w") as output:
        ended = subprocess.run(["timeout", str(LONGEST_RUN), *command], stdout=output, stderr=output,
                               env={"RS_IO_THREADS": "4", **os.environ, "TSAN_OPTIONS": options, **variables})
    reports = sorted(folder.glob("report.*"))
    if ended.returncode != 0 and name != "planted":
        ended_early.append(name)
    how = "passed" if ended.returncode == 0 else f"DID NOT PASS (exit code {ended.returncode})"
    print(f"{name}: {how} after {time.monotonic() - began:.0f} s; {len(reports)} processes report ({folder})", flush=True)
    return reports


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sanitized", type=lambda text: pathlib.Path(text).resolve())
    parser.add_argument("plain", type=lambda text: pathlib.Path(text).resolve())
    parser.add_argument("--swarm", type=float, default=0, metavar="MINUTES")
    parser.add_argument("names", nargs="*")
    options = parser.parse_intermixed_args()
    known = runs(options.sanitized, options.plain)
    if unknown := set(options.names) - set(known):
        parser.error(f"no run {', '.join(unknown)}; there are {', '.join(known)}")

    planted = [sys.executable, TESTS / "integration/api/events.py", options.sanitized / "tools/chaos/holdfastd-unsafe"]
    if not any("tell_changes" in one.read_text() for one in reports_of("planted", planted, HOLDFAST_UNSAFE="shared-changes")):
        sys.exit("the planted race was not found: the sanitizer does not see this build's threads")
    reports = [one for name in options.names or known for one in reports_of(name, known[name])]
    end = time.monotonic() + options.swarm * 60
    while time.monotonic() < end:
        seed = str(int(time.time()))
        reports += reports_of(f"swarm-{seed}", [*known["swarm"], "--seed", seed])
    if reports:
        sys.exit(f"{len(reports)} processes report races; the first:\n{reports[0].read_text()[:6000]}")
    for name in ended_early:  # as tools/soak.sh counts them
        print(f"skipped: the rest of {name}, which did not pass; read its output")
    print("no race is reported, and the planted one was found")


if __name__ == "__main__":
    main()
