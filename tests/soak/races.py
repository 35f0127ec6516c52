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


def runs(sanitized, plain):
    """Commands by name."""
    daemon, cli = sanitized / "tools/holdfastd/holdfastd", plain / "tools/holdfast/holdfast"

    def script(name, *arguments):
        return [sys.executable, next(path for path in TESTS.rglob("*.py") if str(path).replace("/test_", "/").endswith(f"/{name}.py")), daemon, *arguments]

    def scenario(name):
        return [plain / "tools/chaos/holdfast-chaos", "run", "--daemon", daemon, TESTS / f"chaos/{name}.chaos"]
    scripts = {"request_loops": [], "one_object": [], "events": [], "cluster": [], "kill_actors": [], "peer_links": [], "console_stream": [],
               "monitoring": [], "files_spread": [], "sealed": [], "costly": [], "catch_up": [], "rotation": ["--rotations", "2"],
               "standby_sync": [cli], "standby_cluster": [cli], "removal": [cli], "vip_faults": ["--random", "2"],
               "inspection": [cli], "audit": [], "isolation": [cli], "every_actor": ["active", "passive"],
               "deltas": [cli], "rendering": [cli], "boot_isos": [cli], "boot_http": [], "etcdctl": [],
               "formation": [cli], "api_ca": [cli], "starter": [cli],
               "keys": [cli, plain / "tools/chaos/clock_shift.so", "many_watchers", "watches"]}
    return {"runtime": [sanitized / "tests/unit/runtime/unit_runtime"], "tasks": [sanitized / "tests/unit/runtime/unit_tasks"],
            **{name: script(name, *arguments) for name, arguments in scripts.items()},
            # At the soak's size, one of its first tests would use up the time limit.
            "boot_members": ["env", "-u", "HOLDFAST_SOAK", *script("boot_members")],
            "etcd_members": script("etcd/members", cli, "test_every_member", "test_watch_spans_a_snapshot", "test_actor_faults_and_stop"),
            "etcd_services": script("etcd/services", cli), "etcd_large": script("large_work", cli, "test_pipelined_writes"),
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
    print("no race is reported, and the planted one was found")


if __name__ == "__main__":
    main()
