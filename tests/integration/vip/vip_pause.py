"""A pause of all processes of a member is reported as a pause, and not as the death of its guard or a lapse of its lease.

usage: vip_pause.py HOLDFASTD
"""
import contextlib
import os
import pathlib
import re
import signal
import sys
import time

import _paths  # noqa: F401
from cluster_tools import expect
from harness import Workplace, wait_for
from steady import freeze
from vip_faults import GATE_TIMING
from vip_rig import Rig, VipCluster

PAUSE = 2.0  # s; longer than the lease


def counters(node):
    status = node.vip_status()
    return {"pauses": status["Counters"].get("Pauses", 0), "lapsed": status["Counters"]["Lapsed"], "deaths": status["Guard"]["Restarts"]}


def reported_pauses(node):
    return [int(ms) / 1000 for ms in re.findall(r"event=host_paused ms=(\d+)", node.log_text())]


def pause(cluster, node, order, delay=0.0):
    """Stops the processes, and resumes them in this order, `delay` apart."""
    guard, keeper = node.guard()
    pids = {"daemon": node.process.pid, "guard": guard, "keeper": keeper}
    before, earlier, began = counters(node), len(reported_pauses(node)), time.monotonic()
    for name in ("keeper", "guard"):
        os.kill(pids[name], signal.SIGSTOP)
    freeze(node)
    # The reported length is the time for which both the daemon and the keeper did not run.
    wait_for(lambda: "T (stopped)" in pathlib.Path(f"/proc/{keeper}/status").read_text(), 5, "the keeper to stop")
    time.sleep(PAUSE)
    for name in order:
        with contextlib.suppress(ProcessLookupError):  # the keeper replaces a guard that stays stopped
            os.kill(pids[name], signal.SIGCONT)
        time.sleep(delay)
    elapsed = time.monotonic() - began
    cluster.settle()
    after = counters(node)
    expect((after["deaths"], after["lapsed"]) == (before["deaths"], before["lapsed"]), f"{order}: {before} became {after}")
    lengths = wait_for(lambda: reported_pauses(node)[earlier:], 5, "the pause in the log")
    expect(counters(node)["pauses"] > before["pauses"], f"{order}: the pause is not counted")
    expect(sum(length >= PAUSE for length in lengths) == 1 and max(lengths) < elapsed + 5, f"{order}: {lengths} for {elapsed} s")
    wait_for(lambda: "were paused for about" in (node.root / "journal/current.jsonl").read_text(), 5, "the pause in the journal")
    print(f"{order}, {delay} s apart: the guard was {'kept' if node.guard()[0] == guard else 'replaced'}", flush=True)


def main():
    with Rig() as rig, Workplace(os.path.abspath(sys.argv[1])) as place:
        cluster = VipCluster(rig, place, GATE_TIMING).prioritise().form()
        pause(cluster, cluster.settle(), ("keeper", "guard", "daemon"))
        pause(cluster, cluster.settle(), ("daemon", "keeper", "guard"), delay=0.1)
        pause(cluster, cluster.settle(), ("guard", "daemon", "keeper"), delay=0.1)
        active = cluster.settle()
        passive = next(node for node in cluster.nodes if node is not active)
        pause(cluster, passive, ("keeper", "guard", "daemon"))
        # A real death is still one, also right after a pause.
        deaths = counters(passive)["deaths"]
        os.kill(passive.guard()[0], signal.SIGKILL)
        wait_for(lambda: counters(passive)["deaths"] == deaths + 1, 5, "the death to be counted")


if __name__ == "__main__":
    main()
