"""Take-over of the virtual IP: the rig of tests/integration three times side by side (Holdfast, keepalived at its
defaults, keepalived tolerating the same stall as Holdfast), each with bridges and namespaces of its own and all three at the same
time: a trial consists of waiting, for keepalived's timers most of all. The worst of a row is the most of its samples."""
import concurrent.futures
import json
import pathlib
import subprocess
import sys

from vrrp_timing import advert_ms, matched_peer

TESTS = pathlib.Path(__file__).resolve().parents[3] / "tests" / "integration" / "vip"

# Holdfast's faults with their goal for the gap, and what comes nearest to them at keepalived.
FAULTS = [("SIGKILL daemon", 300, "SIGKILL"), ("SIGKILL guard", None, None), ("SIGKILL both", None, "SIGKILL"),
          ("SIGSTOP daemon", None, None), ("SIGSTOP guard", None, None), ("SIGSTOP both", None, "SIGSTOP"),
          ("SIGTERM", 100, "SIGTERM"), ("silent cut", 1000, "silent cut"), ("carrier lost", 1000, "carrier lost"),
          ("link set down", 1000, "link set down"), ("address deleted", None, "address deleted"),
          ("interface replaced", None, None)]


class Trials:
    """A rig in a process of its own that runs one trial at a time."""

    def __init__(self, *command):
        self.process = subprocess.Popen([sys.executable, *command], cwd=TESTS, text=True, stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE)
        if not self.answer().get("ready"):
            raise AssertionError(f"{command[0]} is not ready")

    def answer(self):
        line = self.process.stdout.readline()
        if not line:
            raise AssertionError(f"{self.process.args[1]} ended with {self.process.wait()}: its text is above")
        return json.loads(line)

    def run(self, name):
        self.process.stdin.write(name + "\n")
        self.process.stdin.flush()
        return self.answer()

    def stop(self):
        self.process.stdin.close()
        try:
            self.process.wait(60)
        except subprocess.TimeoutExpired:
            self.process.kill()


def go_through(rig, names, trials, done):
    """All trials of one rig. `done` gets the samples as they come: a rig that fails keeps what it has."""
    for name in names:
        done[name] = []
        for _ in range(trials):
            done[name].append(rig.run(name))


def run(bench):
    trials = 2 if bench.options.quick else bench.options.trials
    commands = {"": ["vip_faults.py", bench.daemon, "--serve"],
                "keepalived, defaults": ["vip_keepalived.py", "--serve", "--advert", "1"],
                matched_peer("default"): ["vip_keepalived.py", "--serve", "--advert", str(advert_ms("default") / 1000)]}
    rigs, done = {}, {peer: {} for peer in commands}
    try:
        for peer, command in commands.items():
            rigs[peer] = Trials(*command)
        with concurrent.futures.ThreadPoolExecutor(len(rigs)) as pool:
            asked = {peer: dict.fromkeys(name if not peer else theirs for name, _, theirs in FAULTS if not peer or theirs)
                     for peer in rigs}
            ends = [pool.submit(go_through, rigs[peer], asked[peer], trials, done[peer]) for peer in rigs]
        for name, goal, theirs in FAULTS:
            samples = {peer: done[peer].get(name if not peer else theirs) for peer in rigs}
            if samples[""]:
                add_rows(bench.table, name, goal, {peer: rows for peer, rows in samples.items() if rows})
        for end in ends:
            end.result()
    finally:
        for rig in rigs.values():
            rig.stop()


def add_rows(table, name, goal, done):
    """A row a peer for the gap, one for the time with two holders."""
    single = name != "SIGKILL both"  # two faults at once: the kernel alone is left, for 3 s
    for key, what, bound in [("gap_ms", "until the next write", goal),
                             ("two_holders_ms", "two holders", 0 if single else 3300)]:
        samples = {peer: [one[key] for one in rows] for peer, rows in done.items()}
        met = ("value" if key == "gap_ms" else "worst", "<=", bound) if bound is not None else ""
        for peer in [peer for peer in samples if peer] or [""]:
            # A dead or stopped keepalived leaves the address where it was, and the host goes on answering there.
            stays = peer and key == "gap_ms" and name.startswith(("SIGKILL", "SIGSTOP"))
            table.add(f"{name.replace('silent cut', 'partition')}, {what}", "ms", samples[""], samples[peer] if peer else None,
                      met, peer, "keepalived keeps the old host" if stays else "")
            met = ""  # it is one figure, however often it stands there
