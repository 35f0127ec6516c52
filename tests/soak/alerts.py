#!/usr/bin/env python3
"""A real Prometheus watches clusters with the alert rules of tools/package/monitoring. Needs root.

    alerts.py rules HOLDFAST_CHAOS [SCENARIO…]   each scenario of a rule R1 to R12 fires the alert of its rule, and no other; 7 minutes
    alerts.py load HOLDFASTD MINUTES             plain load fires none

Requirements: C-22, C-23.
"""
import base64
import concurrent.futures
import contextlib
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "harness"))
import _paths  # noqa: E402, F401
from alert_rules import Prometheus, targets_of  # noqa: E402
from cluster_harness import Cluster  # noqa: E402
from cluster_tools import expect, quietly  # noqa: E402
from harness import USER, Client, Workplace, need_program, need_root, wait_for  # noqa: E402
from upgrade_tools import Clients  # noqa: E402
from vip_rig import enter_file  # noqa: E402

AT_ONCE = 3
LASTING_FINDINGS = {"R11": "member-unhealthy", "R12": "health-check-fails"}  # these faults outlast the move of the role
WATCHED_FOR = 60  # seconds after the scenario's last step


def processes_naming(folder):
    """The words of each command line that names the folder, by process id."""
    found = {}
    for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            if str(folder) in (line := path.read_text()):
                found[int(path.parent.name)] = line.split("\0")
    return found


def members_in(folder):
    """(address, port) of the daemons of a run."""
    return sorted({(words[words.index("--static-ip") + 1], int(words[words.index("--api-port") + 1]))
                   for words in processes_naming(folder).values() if "--static-ip" in words})


def watch_scenario(chaos, scenario):
    """The scenario waits for Prometheus before its first step, and goes on after its last. The calling thread stays in the
    runner's network."""
    text = scenario.read_text()
    wanted = {("HoldfastRoleMoved", re.search(r"^expect moved by (\w+)", text, re.M)[1])}
    wanted |= {("HoldfastFinding", LASTING_FINDINGS[rule]) for _, rule in wanted if rule in LASTING_FINDINGS}
    with tempfile.TemporaryDirectory(prefix="holdfast-alerts-") as name:
        folder = pathlib.Path(name)
        text = text.replace("wait for new-active within", "wait")  # R10 comes at an index, and so maybe during the first wait
        text = re.sub(r"^cut .*^liveness .*?\n", "", text, flags=re.M | re.S)  # R14 ends with faults that stay, and would fire too
        (folder / "watched.chaos").write_text(re.sub(r"^wait 1500ms", "wait 20s", text, count=1, flags=re.M) + f"wait {WATCHED_FOR}s\n")
        with subprocess.Popen([chaos, "run", "--report-times", "--follow", "--keep", folder, folder / "watched.chaos"],
                              text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as runner:
            expect(any("is formed" in line for line in runner.stdout), f"{scenario.name}: no cluster was formed")
            members = members_in(folder)
            enter_file(f"/proc/{pathlib.Path(f'/proc/{runner.pid}/task/{runner.pid}/children').read_text().split()[0]}/ns/net")
            with Prometheus(folder, Client(*members[0]), [f"{address}:{port}" for address, port in members]) as prometheus:
                wait_for(lambda: quietly(lambda: prometheus.has_data("sum(up) == 3")), 18, "three targets", step=0.5)
                said = []
                for line in runner.stdout:
                    said.append(line)
                    if "the load is off" in line:
                        break
                fired = prometheus.fired("1h")
            said.append(runner.stdout.read())
    print(f"{scenario.stem}: {sorted(fired)}", flush=True)
    expect(runner.returncode == 0, "".join(said))
    expect(fired == wanted, f"{scenario.name} fired {fired}, and not {wanted} alone")


def watch_rules(chaos, *chosen):
    def in_a_thread_of_its_own(scenario):
        with concurrent.futures.ThreadPoolExecutor(1) as one:
            return one.submit(watch_scenario, os.path.abspath(chaos), scenario).exception()
    scenarios = [*map(pathlib.Path, chosen)] or sorted((HERE.parent / "chaos").glob("rule-*.chaos"))
    with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
        failures = [str(failure) for failure in pool.map(in_a_thread_of_its_own, scenarios) if failure]
    expect(not failures, "\n".join(failures))


def watch_load(daemon, minutes):
    with Workplace(daemon) as place:
        cluster = Cluster(place).form()
        cluster.active().client().call("PUT", f"users/{USER}/password", {"Password": "no finding"})
        for node in cluster.nodes:
            node.authorization = "Basic " + base64.b64encode(f"{USER}:no finding".encode()).decode()
        with Prometheus(place.path, cluster.active().client(), targets_of(cluster)) as prometheus:
            wait_for(lambda: quietly(lambda: prometheus.has_data("sum(up) == 3")), 60, "three targets", step=0.5)
            with Clients(cluster, 8, pause=0.2) as clients:
                time.sleep(float(minutes) * 60)
                fired = prometheus.fired("1y")
        print(f"{len(clients.waits())} writes in {minutes} minutes fired {len(fired)} alerts")
        expect(not fired, f"plain load fired {fired}")


if __name__ == "__main__":
    need_root()
    need_program("prometheus")
    {"rules": watch_rules, "load": watch_load}[sys.argv[1]](*sys.argv[2:])
