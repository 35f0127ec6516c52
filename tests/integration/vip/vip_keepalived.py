"""Debian's keepalived in the same rig as vip_faults.py --measure, for comparison: how long the same client gets no
write acknowledged through the address after a fault, and how long two nodes have it. write_responder.py acknowledges them.

    vip_keepalived.py [--trials N] [--advert SECONDS] [--json FILE]
    vip_keepalived.py --serve [--advert SECONDS]     trials as the bench asks for them: a fault's name a line, JSON back

A trial begins once the node with the highest priority has held the address alone for a while and the client writes to it.
It ends two seconds after a node has taken the address; what lasts longer counts as so long.
"""
import argparse
import collections
import json
import os
import pathlib
import signal
import statistics
import subprocess
import sys
import tempfile
import time

import _paths  # noqa: F401
from harness import need_program, wait_for
from vip_rig import Rig, Watch, Writer, serve_trials, sh

RESPONDER = pathlib.Path(__file__).resolve().with_name("write_responder.py")
HELD, SETTLE = 0.5, 1.0  # s before a trial; together as long as in vip_faults.py
OBSERVED = 2.0  # s after the takeover
GOLDEN_RATIO = (5 ** 0.5 - 1) / 2  # the fractional parts of its multiples are spread evenly, however few there are


def config(rig, k, advert):
    return f"""global_defs {{ router_id n{k}
 vrrp_version 3 }}
vrrp_instance V {{ state BACKUP
 interface c0
 virtual_router_id 51
 priority {100 + k}
 advert_int {advert}
 virtual_ipaddress {{ {rig.vip}/32 dev c0 }} }}
"""


class Node:
    def __init__(self, rig, k, folder, advert, tls_files):
        self.rig, self.k = rig, k
        self.conf = pathlib.Path(folder) / f"k{k}.conf"
        self.conf.write_text(config(rig, k, advert))
        # Prints keepalived's warnings, and fails on a setting that it would ignore.
        subprocess.run(["ip", "netns", "exec", rig.ns(k), "keepalived", "--config-test", "-f", self.conf], stdout=sys.stderr, check=True)
        self.responder = subprocess.Popen(["ip", "netns", "exec", rig.ns(k), sys.executable, RESPONDER, *tls_files])
        self.process = None
        self.start()

    def start(self):
        # -n stays in the foreground; a process group of its own, so that all of it can be signalled.
        pids = [f"--{name}={self.conf}.{name}" for name in ("pid", "vrrp_pid")]
        self.process = subprocess.Popen(
            ["ip", "netns", "exec", self.rig.ns(self.k), "keepalived", "-n", "--vrrp", "-f", str(self.conf), *pids],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True)

    def processes(self):
        found = []
        for pid in sh(f"ip netns pids {self.rig.ns(self.k)}").split():
            try:
                if pathlib.Path(f"/proc/{pid}/comm").read_text().startswith("keepalived"):
                    found.append(int(pid))
            except OSError:
                pass
        return found

    def signal(self, number):
        for pid in self.processes():
            try:
                os.kill(pid, number)
            except ProcessLookupError:
                pass

    def kill(self):
        """A VRRP process that outlives its parent for a moment would hand the address over in order."""
        self.signal(signal.SIGSTOP)
        self.signal(signal.SIGKILL)

    def restart(self):
        """From whatever state the fault left it in; the address it may have left behind goes, too."""
        self.signal(signal.SIGCONT)
        self.signal(signal.SIGKILL)
        self.process.wait()
        wait_for(lambda: not self.processes(), 10, f"keepalived on node {self.k} to end")
        # keepalived does not start while a pid file names an existing process, even a zombie.
        for name in ("pid", "vrrp_pid"):
            pathlib.Path(f"{self.conf}.{name}").unlink(missing_ok=True)
        sh(f"ip -n {self.rig.ns(self.k)} addr del {self.rig.vip}/32 dev c0", check=False)
        self.start()


def create_certificate(folder):
    """Returns the paths of the certificate and its key."""
    need_program("openssl")
    certificate, key = folder / "responder.crt", folder / "responder.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=responder",
                    "-out", certificate, "-keyout", key], capture_output=True, check=True)
    return certificate, key


def faults(rig):
    """What is done, and what undoes it."""
    link = lambda node, state: sh(f"ip -n {rig.ns(node.k)} link set c0 {state}")
    return {
        "SIGKILL": (Node.kill, Node.restart),
        "SIGSTOP": (lambda n: n.signal(signal.SIGSTOP), lambda n: n.signal(signal.SIGCONT)),
        "SIGTERM": (lambda n: os.kill(n.process.pid, signal.SIGTERM), Node.restart),
        "silent cut": (lambda n: rig.cut(n.k), lambda n: rig.cut(n.k, on=False)),
        "carrier lost": (lambda n: rig.port(n.k, "c0", "down"), lambda n: rig.port(n.k, "c0", "up")),
        "link set down": (lambda n: link(n, "down"), lambda n: link(n, "up")),
        "address deleted": (lambda n: sh(f"ip -n {rig.ns(n.k)} addr del {rig.vip}/32 dev c0"), Node.restart),
    }


class Trials:
    def __init__(self, rig, folder, advert):
        self.rig, self.advert = rig, advert
        tls_files = create_certificate(folder)
        self.nodes = [Node(rig, k, folder, advert, tls_files) for k in range(1, rig.count + 1)]
        self.master = self.nodes[-1]  # it has the highest priority, and takes the address back after each fault
        self.watch = Watch(rig, folder / "holders.jsonl")
        self.writer = Writer(rig, folder / "writes.jsonl")
        self.writer.pause()
        self.faults = faults(rig)
        self.counts = collections.Counter()

    def settled(self, since):
        changes = self.watch.changes()
        return changes and changes[-1][1] == [self.master.k] and time.monotonic() - max(since, changes[-1][0]) >= HELD

    def taken_over(self, since):
        """After its address was deleted, the master may be the one that takes it."""
        return any(at > since and holders for at, holders in self.watch.changes())

    def run(self, name):
        do, undo = self.faults[name]
        began = time.monotonic()
        self.writer.resume()
        try:
            wait_for(lambda: self.settled(began), 60, f"one settled holder before {name}", step=0.01)
            # After two masters have met, the remaining one may send no ARP announcement.
            sh(f"ip -n {self.rig.client} neigh flush all")
            time.sleep(SETTLE)
            self.writer.wait_after(time.monotonic(), 20)
            # The takeover comes a fixed time after the last advert, so the faults must be spread over the advert interval.
            an_advert_at, phase = self.watch.changes()[-1][0], 0.5 + self.counts[name] * GOLDEN_RATIO
            time.sleep((an_advert_at + phase * self.advert - time.monotonic()) % self.advert)
            self.counts[name] += 1
            moment = time.monotonic()
            do(self.master)
            wait_for(lambda: self.taken_over(moment), 20, f"a takeover after {name}", step=0.01)
            time.sleep(OBSERVED)
            overlap, _ = self.watch.overlap(since=moment)
            self.writer.wait_after(time.monotonic(), 30)
            gap = self.writer.longest_gap(moment)
            undo(self.master)
        finally:
            self.writer.pause()
        return {"gap_ms": 1000 * gap, "two_holders_ms": 1000 * overlap}

    def stop(self):
        self.writer.stop()
        self.watch.stop()
        for node in self.nodes:
            node.signal(signal.SIGKILL)
            node.responder.kill()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--trials", type=int, default=20)
    parser.add_argument("--advert", type=float, default=1.0)
    parser.add_argument("--serve", action="store_true")
    parser.add_argument("--json")
    args = parser.parse_args()
    need_program("keepalived")
    rows = {}
    with Rig(3) as rig, tempfile.TemporaryDirectory() as folder:
        trials = Trials(rig, pathlib.Path(folder), args.advert)
        try:
            if args.serve:
                serve_trials(trials.run)
                return
            for name in trials.faults:
                done = [trials.run(name) for _ in range(args.trials)]
                gaps, overlaps = [one["gap_ms"] for one in done], [one["two_holders_ms"] for one in done]
                rows[name] = {"gap_ms_median": statistics.median(gaps), "gap_ms_worst": max(gaps),
                              "two_holders_ms_worst": max(overlaps)}
                print(f"keepalived, adverts {args.advert} s, {name:16} median {statistics.median(gaps):6.0f} ms  "
                      f"worst {max(gaps):6.0f} ms  two holders at worst {max(overlaps):6.0f} ms "
                      f"(watched for {OBSERVED:.1f} s)", flush=True)
        finally:
            trials.stop()
    if args.json:
        pathlib.Path(args.json).write_text(json.dumps(rows, indent=2) + "\n")


if __name__ == "__main__":
    main()
