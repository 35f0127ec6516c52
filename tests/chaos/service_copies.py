"""Injects faults around a `where: active` service, and fails if two copies ever run or a fencing token does not grow. Needs root."""
import argparse
import contextlib
import json
import pathlib
import random
import signal
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "harness"))
import _paths  # noqa: E402, F401
from cluster_tools import expect  # noqa: E402
from harness import wait_for  # noqa: E402
from service_site import send_signal, service_site  # noqa: E402
from timing import SOAK  # noqa: E402
from vip_rig import Journal  # noqa: E402

DAEMON, GUARD, RUNNER, PROGRAM = ("holdfastd",), ("holdfast-guard", "holdfast-keeper"), ("holdfast", "holdfast-fence"), ("python3",)
SIGNALS = {
    "daemon-killed": (DAEMON, signal.SIGKILL),
    "daemon-and-guard-killed": (DAEMON + GUARD, signal.SIGKILL),
    "daemon-stopped": (DAEMON, signal.SIGSTOP),
    "all-but-program-stopped": (DAEMON + GUARD + RUNNER, signal.SIGSTOP),
    "runner-and-fence-killed": (RUNNER, signal.SIGKILL),
    "program-killed": (PROGRAM, signal.SIGKILL),
}
FAULTS = ["switchover", "partition", "no-majority", *SIGNALS]


class Trial:
    def __init__(self, site, ttl):
        self.site, self.starts = site, Journal(site.folder / "starts")
        (site.folder / "copies").mkdir()
        for server in site.servers:
            server.define("counted", where="active", ttl=ttl, stop_timeout="1s",
                          run=["/usr/bin/python3", "-IS", HERE / "counted_copy.py", site.folder, server.k])

    def violations(self):
        starts = self.starts.read()
        return [f"{one['copies']} copies ran: {one}" for one in starts if one["copies"] != 1] + \
               [f"the token did not grow: {a}, {b}" for a, b in zip(starts, starts[1:], strict=False) if b["token"] <= a["token"]]

    def settle(self):
        """Returns the server that runs the program, once all members are healthy."""
        def settled():
            server, last = self.site.holder(), self.starts.read()[-1:]
            return last and server.service("counted").get("Fence") == last[0]["token"] and \
                "failure tolerance 1" in server.run("status").stdout and server.service("counted")["State"] == "running" and server
        return wait_for(settled, 30, "the service to run on the active member", step=0.2)

    def inject(self, fault, server):
        """Returns the seconds until the next copy starts."""
        rig, count = self.site.rig, len(self.starts.read())
        names, number = SIGNALS.get(fault, ((), None))
        victims = server.processes(*names) if names else []
        began = time.monotonic()
        with contextlib.ExitStack() as repairs:
            send_signal(victims, number)
            if number == signal.SIGSTOP:
                repairs.callback(send_signal, victims, signal.SIGCONT)
            if fault in ("switchover", "runner-and-fence-killed"):
                def moved():
                    if rig.holders() == [server.k]:  # a successor that is still unhealthy returns the role
                        server.run("ha transfer")
                    return len(self.starts.read()) > count
                wait_for(moved, 20, "a switchover", step=0.3)
            others = [one for one in self.site.servers if one is not server]
            for one in {"partition": [server], "lock-deleted": [server], "no-majority": others}.get(fault, []):
                rig.cut(one.k)
                repairs.callback(rig.cut, one.k, False)
            if fault == "no-majority":
                wait_for(lambda: not any(one.processes(*PROGRAM) for one in self.site.servers), 10, "the program to stop")
                count = len(self.starts.read())
                repairs.close()
            if fault == "lock-deleted":
                delete = f"kv delete locks/counted --if-rev {self.starts.read()[-1]['token']}"
                wait_for(lambda: len(self.starts.read()) > count or others[0].run(delete).returncode == 0, 20, "the deletion")
            wait_for(lambda: len(self.starts.read()) > count, 20, f"the next copy after {fault}")
        if server.node.process.poll() is not None:
            server.start()
        if server.runners["counted"].process.poll() is not None:
            server.start_runner("counted")
        return self.starts.read()[count]["at"] - began


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("daemon")
    parser.add_argument("cli")
    parser.add_argument("--rounds", type=int, default=1, help="of all faults, in random order")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--planted", action="store_true", help="delete the lock of an isolated holder; the checker must see two copies")
    parser.add_argument("--measure", nargs="+", choices=FAULTS, help="only these faults, with a program that obeys SIGTERM")
    options = parser.parse_args()
    dice = random.Random(options.seed)
    with service_site(options.daemon, options.cli, default_timings=SOAK) as site:
        if not options.measure:
            (site.folder / "ignore-sigterm").touch()
        trial = Trial(site, "5m" if options.planted else "3s")
        if options.planted:
            trial.inject("lock-deleted", trial.settle())
            return expect("2 copies ran" in "".join(trial.violations()), f"the checker missed it: {trial.starts.read()}")
        faults = options.measure or FAULTS
        for fault in (one for _ in range(options.rounds) for one in dice.sample(faults, len(faults))):
            time.sleep(dice.random() / 2 + 2 * bool(options.measure))  # varies the phase of the renewals
            server = trial.settle()
            memory = pathlib.Path(f"/proc/{server.runners['counted'].process.pid}/smaps_rollup").read_text().split()
            sizes = {name: int(memory[memory.index(name + ":") + 1]) / 1000 for name in ("Rss", "Pss")}
            print(json.dumps({"fault": fault, "seconds": trial.inject(fault, server), **sizes}), flush=True)
            expect(not trial.violations(), f"seed {options.seed}, {fault}: {trial.violations()}")
        trial.settle()
        expect(not trial.violations(), trial.violations())
        crashes = sum(one.runners["counted"].log_text().count("exited with status") for one in site.servers)
        expect(crashes <= options.rounds, "a lost lock was counted as a crash of the program")


if __name__ == "__main__":
    main()
