#!/usr/bin/env python3
"""The real drpcli writes objects and transfers ipxe.iso at the virtual IP while partial failures accumulate: the active member's file
disk fails, an actor of its successor uses up its restarts, and all disks become slow. Then the causes are lifted, and the cluster must
recover without a command. Needs root, and is skipped unless HOLDFAST_DRPCLI names a drpcli program. LIBRARY is sync_delay.so.

    HOLDFAST_DRPCLI=PATH real_client_faults.py HOLDFASTD HOLDFAST LIBRARY [--patience 120] [--hold 15]
"""
import argparse
import collections
import itertools
import json
import os
import pathlib
import signal
import subprocess
import sys
import time

sys.path[1:1] = [str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in ("harness", "chaos")]
from cluster_tools import expect, quietly  # noqa: E402
from harness import USER, need_program, need_root, skip  # noqa: E402
from partial_cell import EXPECTED_EXITS, FINDINGS_EXPIRE, Cell, on_each  # noqa: E402
from partial_faults import DeadDisk, FailedActor, SlowDisk  # noqa: E402
from partial_site import Site  # noqa: E402
from timing import DEADLINE, figure  # noqa: E402
from vip_rig import sh  # noqa: E402
from workload import Workload  # noqa: E402

ISO = pathlib.Path("/usr/lib/ipxe/ipxe.iso")
LOOPS = ("objects", "isos")
ROUNDS = 2  # that each loop must begin and complete while the faults of a phase are in effect
PAUSE = 0.5  # s between two rounds, and before a failed command is repeated


class Aborted(Exception):
    pass


class Scripts(Workload):
    """Two loops of drpcli commands. They repeat a failed command, because drpcli retries neither an upload nor a 503."""

    def __init__(self, site, drpcli, timeout):
        super().__init__(len(LOOPS))
        self.drpcli, self.timeout, self.folder = drpcli, timeout, site.place.path
        self.iso = ISO.read_bytes()
        token = site.nodes[0].client().call("GET", f"users/{USER}/token")["Token"]
        # drpcli would take proxies and other endpoints from an inherited environment.
        self.environment = {"HOME": str(self.folder), "RS_ENDPOINT": f"https://{site.rig.vip}:{site.nodes[0].api_port}",
                            "RS_TOKEN": token, "RS_CATALOG": str(self.folder / "no-catalog")}
        self.phase, self.finishing = "setup", False
        self.rounds = {loop: [] for loop in LOOPS}  # (start, end) of each completed round; the index is the round's number
        self.repeats = collections.defaultdict(collections.Counter)  # by phase and verb
        self.last_error, self.violations = {}, []

    def work(self, number):
        loop = LOOPS[number]
        try:
            for count in itertools.count():
                if self.ended.wait(PAUSE) or self.finishing:
                    return
                began = time.monotonic()
                getattr(self, loop)(count)
                self.rounds[loop].append((began, time.monotonic()))
        except Aborted:
            pass
        except Exception as error:
            self.violations.append(f"the {loop} loop ended with {error!r}")

    def insist(self, loop, *words):
        """Returns the output of the first attempt that succeeds."""
        verb = words[1]
        while True:
            began = time.monotonic()
            done = subprocess.run([self.drpcli, *words], env=self.environment, stdin=subprocess.DEVNULL, capture_output=True,
                                  timeout=self.timeout)
            error = " ".join(done.stderr.decode(errors="replace").split())
            with open(self.folder / "drpcli.log", "a") as log:
                log.write(f"{time.strftime('%T')} [{self.phase}] {' '.join(words)}: exit {done.returncode} after "
                          f"{time.monotonic() - began:.1f} s {error}\n")
            # Names are unique, so an earlier attempt without a response has created the object.
            if done.returncode == 0 or (verb == "create" and "already exists" in error):
                return done.stdout
            if "not found" in error.lower():
                self.violations.append(f"an acknowledged item is missing: {error}")
            self.last_error[loop] = error
            self.repeats[self.phase][verb] += 1
            if self.ended.wait(PAUSE):
                raise Aborted

    def objects(self, count):
        self.insist("objects", "profiles", "create", json.dumps({"Name": f"p{count}", "Description": "created"}))
        self.insist("objects", "profiles", "update", f"p{count}", json.dumps({"Description": f"updated {count}"}))

    def image(self, count):
        """Members store equal content once, so a suffix makes each upload after the first need new copies."""
        return self.iso + (str(count).encode() if count else b"")

    def isos(self, count):
        source, name = self.folder / "ipxe.iso", f"ipxe-{count}.iso"
        source.write_bytes(self.image(count))
        self.insist("isos", "isos", "upload", str(source), "as", name)
        if self.insist("isos", "isos", "download", name, "to", "-") != self.image(count):
            self.violations.append(f"drpcli downloaded wrong bytes for {name}")

    def behind(self, since):
        for loop, rounds in self.rounds.items():
            if (count := sum(began > since for began, _ in rounds)) < ROUNDS:
                return f"the {loop} loop completed {count} rounds; its last error: {self.last_error.get(loop)}"
        return None

    def unfinished(self):
        self.finishing = True
        return any(thread.is_alive() for thread in self.threads) and f"a command still fails: {self.last_error}"

    def report(self, since):
        for loop, rounds in self.rounds.items():
            ends = [end for _, end in rounds if end > since]
            gap = max(later - earlier for earlier, later in itertools.pairwise([since, *ends, time.monotonic()]))
            print(f"{self.phase}: {len(ends)} rounds of {loop}, at most {gap:.1f} s apart")
        repeats = self.repeats[self.phase]
        print(f"{self.phase}: {time.monotonic() - since:.0f} s, repeated commands: {dict(repeats)}")
        figure(f"drpcli commands repeated in the phase '{self.phase}'", repeats.total(), unit="commands")

    def missing_on(self, node):
        """The objects and images of completed rounds that this member does not have itself."""
        objects, images = (range(len(self.rounds[loop])) for loop in LOOPS)
        listed = quietly(lambda: node.client(timeout=10).call("GET", "profiles?consistency=local")) or []
        stored = {one["Name"]: one.get("Description") for one in listed}
        tree = node.disks["file-root"].path / "isos"
        return [f"profiles/p{count}" for count in objects if stored.get(f"p{count}") != f"updated {count}"] + \
            [f"isos/ipxe-{count}.iso" for count in images if quietly((tree / f"ipxe-{count}.iso").read_bytes) != self.image(count)]


class Scenario(Cell):
    """Begins as one cell of the table of partial failures, and adds further faults."""

    def __init__(self, site, drpcli, patience, hold):
        super().__init__("file-root/dead/active", site, patience, hold)
        self.clients = Scripts(site, drpcli, patience)
        self.faults = []

    def run(self):
        site = self.site
        expect(self.wait("setup", lambda: self.unhealthy() or self.complaints() or site.activate_first(), DEADLINE), self.problems)
        began = time.monotonic()
        with self.clients:
            self.phase("no fault", lambda: None, 0)
            self.phase("dead file disk", self.fail_file_disk, self.hold)
            self.phase("failed actor", self.exhaust_actor, self.hold)
            self.phase("slow disks", self.slow_all_disks, self.hold)
            self.phase("recovery", self.lift_all, 0)
            self.wait("finish", self.clients.unfinished)
        self.wait("data", self.missing)
        self.wait("status", lambda: self.unhealthy() or self.complaints(), max(self.patience, FINDINGS_EXPIRE))
        print(site.run_cli(site.nodes[0], "status")[1])
        print(f"holders: {site.holders(began)}; none for {site.unheld(began):.1f} s; daemon exits: {site.manager.exits}")
        self.problems += [f"safety: members {who} both held the virtual IP" for _, who in site.watch.overlap()[1]]
        self.problems += [f"client: {text}" for text in sorted(set(self.clients.violations))]
        self.problems += [f"exit: member {k} exited with {code}" for k, code in site.manager.exits if code not in EXPECTED_EXITS]

    def phase(self, name, change, hold):
        self.clients.phase, began = name, time.monotonic()
        change()
        time.sleep(hold)
        # Only later rounds count, so that a cluster that gives up some seconds after the fault does not pass.
        since = time.monotonic()
        self.wait(name, lambda: self.clients.behind(since))
        self.clients.report(began)

    def active(self):
        return self.site.nodes[self.site.holders(time.monotonic())[-1] - 1]

    def inject(self, *faults):
        self.faults += faults
        on_each(lambda fault: fault.inject(), faults)

    def fail_file_disk(self):
        self.first = self.active()
        self.inject(DeadDisk(self.site, self.first, "file-root"))

    def exhaust_actor(self):
        """Without `transfer` on a second member, no majority could store an upload. Without `cluster`, it still can."""
        if self.active() is self.first:
            self.problems.append(f"role: member {self.first.k} kept it without a file disk")
        self.inject(FailedActor(self.site, self.active(), "cluster"))

    def slow_all_disks(self):
        self.inject(*(SlowDisk(self.site, node, part) for node in self.site.nodes for part in node.disks
                      if (node, part) != (self.first, "file-root")))

    def lift_all(self):
        began = time.monotonic()
        for fault in self.faults:
            fault.lift()
        if self.wait("recovery", self.unhealthy):
            figure("all members ready after three partial failures", time.monotonic() - began)

    def complaints(self):
        return next(filter(None, on_each(self.complaint, self.site.nodes)), None)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in ("daemon", "cli", "library"):
        parser.add_argument(name, type=os.path.abspath)
    parser.add_argument("--patience", type=float, default=DEADLINE, help="seconds to wait for each condition and command")
    parser.add_argument("--hold", type=float, default=15, help="seconds that each fault lasts before progress is required")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    drpcli = os.environ.get("HOLDFAST_DRPCLI") or skip("needs the path of drpcli in HOLDFAST_DRPCLI")
    need_root()
    for program in ("ip", "losetup", "mkfs.ext4", "unshare"):
        need_program(program)
    if not os.path.exists("/dev/loop-control"):
        skip("needs loop devices")
    if not ISO.exists():
        skip(f"needs {ISO} from the package ipxe")
    if not options.inside:
        os.execvp("unshare", ["unshare", "--mount", "--propagation", "private", sys.executable, *sys.argv, "--inside"])
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    sh("mount --make-rshared /")
    with Site(options.daemon, options.cli, options.library) as site:
        site.form()
        scenario = Scenario(site, os.path.abspath(drpcli), options.patience, options.hold)
        scenario.run()
        expect(not scenario.problems, "\n".join(scenario.problems))


if __name__ == "__main__":
    main()
