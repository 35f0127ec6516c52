"""Faults between the hosts of a vip_rig.Rig, and the diagnosis that `status` and `doctor` give for them. Needs root."""
import contextlib
import json
import os
import subprocess

import _paths  # noqa: F401
from cluster_tools import url_of
from harness import need_program, wait_for
from timing import DEADLINE
from vip_rig import sh

# Findings that a test cluster has without any fault, or on a busy machine.
UNRELATED = {"default-password", "no-recovery-key", "disk-full", "loop-late"}


@contextlib.contextmanager
def dropping(rig, *rules):
    """Each rule is (sender, receiver, percent). It drops packets on arrival, on both networks, so the sender gets no error."""
    need_program("iptables")
    try:
        for sender, receiver, percent in rules:
            sample = f"-m statistic --mode random --probability {percent / 100}" if percent < 100 else ""
            sh(f"ip netns exec {rig.ns(receiver)} iptables -w -A INPUT -s 10.77.0.1{sender},10.88.0.1{sender} {sample} -j DROP")
        yield
    finally:
        for receiver in {rule[1] for rule in rules}:
            sh(f"ip netns exec {rig.ns(receiver)} iptables -w -F INPUT")


def cut(rig, one, other):
    return dropping(rig, (one, other, 100), (other, one, 100))


def blocked(rig, sender, receiver):
    return dropping(rig, (sender, receiver, 100))


def lossy(rig, receiver, percent=25):
    return dropping(rig, *((sender, receiver, percent) for sender in range(1, rig.count + 1) if sender != receiver))


def run_on(node, holdfast, *words):
    """Runs the CLI on that node's host, where it has the same broken links as the daemon."""
    home = node.root.parent / f"home-{node.k}"
    home.mkdir(exist_ok=True)
    variables = {"HOME": str(home), "PATH": os.environ["PATH"], "RS_ENDPOINT": url_of(node), "COLUMNS": "160"}
    return subprocess.run(["ip", "netns", "exec", node.rig.ns(node.k), holdfast, *words], env=variables, capture_output=True,
                          text=True, timeout=DEADLINE)


def report_of(node, holdfast, command):
    """The JSON of `status` or `doctor`, without notes and unrelated findings."""
    done = run_on(node, holdfast, command, "-F", "json")
    report = json.loads(done.stdout or '{"Findings": []}')
    report["Findings"] = [one for one in report["Findings"] if one["Severity"] != "note" and one["Rule"] not in UNRELATED]
    return report | {"Stderr": done.stderr}


def wait_diagnosis(node, holdfast, command, is_true, seconds=60):
    """Waits until the first finding satisfies `is_true`, and all others follow from it. Returns the report."""
    seen = []

    def holds():
        seen[:] = [report_of(node, holdfast, command)]
        found = seen[0]["Findings"]
        return found and is_true(found[0]) and all(one["Cause"] == found[0]["Rule"] for one in found[1:])

    try:
        wait_for(holds, seconds, f"the true cause in `{command}` on server-{node.k}", step=0.5)
    except AssertionError as error:
        raise AssertionError(f"{error}: {json.dumps(seen[0]['Findings'], indent=1)} {seen[0]['Stderr']}") from None
    return seen[0]


def wait_no_findings(nodes, holdfast):
    for node in nodes:
        wait_for(lambda n=node: (report := report_of(n, holdfast, "status")).get("Active") and not report["Findings"], DEADLINE,
                 f"the findings on server-{node.k} to end", step=0.5)
