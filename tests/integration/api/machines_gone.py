"""A site that renews its machines for years: of machines that were made, run and deleted nothing is left an hour later by the
clock of the log (contract 5.1).

usage: machines_gone.py HOLDFASTD CLOCK_SHIFT.SO [MACHINES]
"""
import concurrent.futures
import pathlib
import sys

import _paths  # noqa: F401
from cluster_tools import expect
from harness import Workplace, wait_for
from timing import sized

CLIENTS = 8


def gauges(node):
    """What /metrics tells of objects and of the logs of jobs."""
    status, _, text = node.client().request("GET", "/metrics")
    expect(status == 200, f"/metrics: {status}")
    return {name: float(value) for name, value in (line.rsplit(" ", 1) for line in text.decode().splitlines()
                                                   if line.startswith(("holdfast_objects", "holdfast_job_log_bytes")))}


def live_and_go(node, numbers):
    """Each machine runs a task; some are deleted before it ended, as when a rack is pulled out."""
    client = node.client()
    for number in numbers:
        machine = client.call("POST", "machines", {"Name": f"m{number}", "Tasks": ["work"]})["Uuid"]
        job = client.call("POST", "jobs", {"Machine": machine})["Uuid"]
        status, _, data = client.request("PUT", f"/api/v3/jobs/{job}/log", "x" * 500,
                                         {"Content-Type": "application/octet-stream"})
        expect(status == 204, f"a log: {status} {data[:200]}")
        for state in ("running", "finished")[:number % 3]:
            client.call("PATCH", f"jobs/{job}", [{"op": "replace", "path": "/State", "value": state}])
        client.call("DELETE", f"machines/{machine}")
    client.close()


def main():
    daemon, library, count = sys.argv[1], sys.argv[2], int(sys.argv[3]) if len(sys.argv) > 3 else sized(120, 1200)
    with Workplace(daemon) as workplace:
        clock = pathlib.Path(workplace.path) / "clock-shift"
        clock.write_text("0")
        node = workplace.node("n1")
        node.start(wrapper=("env", f"LD_PRELOAD={library}", f"CLOCK_SHIFT={clock}"))
        node.client().call("POST", "tasks", {"Name": "work"})
        before = gauges(node)
        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
            list(pool.map(lambda first: live_and_go(node, range(first, count, CLIENTS)), range(CLIENTS)))
        jobs = gauges(node)['holdfast_objects{prefix="jobs"}']
        expect(jobs == count, f"{jobs:.0f} of {count} jobs are there: somebody may still want to know why one failed")
        clock.write_text("3600")
        wait_for(lambda: gauges(node) == before, 60, f"nothing to be left of {count} machines", step=0.5)
        print(f"nothing is left of {count} machines an hour later")


if __name__ == "__main__":
    main()
