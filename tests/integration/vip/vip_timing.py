"""One member goes by a longer lease than the others, as in the middle of a rolling change of --lease, holds the virtual
address and is cut off from the members (VIP-03): nobody takes the address, and nobody else answers 200 on
/health/active, before that lease is over. Not even when the others were restarted meanwhile.

usage: vip_timing.py HOLDFASTD
"""
import sys
import time

import _paths  # noqa: F401
from cluster_tools import expect, own_id, quietly
from harness import Workplace, wait_for
from timing import sized
from vip_rig import Rig, VipCluster, Watch, sh

LEASE = sized(7.0, 4.0)  # longer than the others need to restart and elect


def answers_active(node):
    return quietly(lambda: node.client(timeout=2).request("GET", "/health/active")[0] == 200)


def main():
    with Rig() as rig, Workplace(sys.argv[1]) as workplace:
        cluster = VipCluster(rig, workplace, sized(["--election-timeout", "1500ms", "--lease", "1200ms"], []))
        cluster.prioritise().form()
        patient, *others = cluster.nodes
        patient.terminate()
        patient.extra = ["--drp-id", "server-1", "--lease", f"{LEASE:.0f}s", "--election-timeout", "8s"]
        patient.start()
        active = cluster.active()
        if active is not patient:
            wait_for(lambda: quietly(lambda: active.client().call(
                "POST", f"system/consensus/transfer/{own_id(patient)}") or True), 20, "the role to be handed over")
        wait_for(lambda: cluster.active() is patient, 20, "the patient member to hold the address")
        wait_for(lambda: patient.vip_status()["LeaseLeftMs"] > 1000 * (LEASE - 1), 20, "the others to grant the long lease")
        watch = Watch(rig, workplace.path / "holders")
        sh(f"ip -n {rig.prefix}-sw link set r0p1 nomaster")
        cut = time.monotonic()
        for node in others:
            node.kill()
            node.start(wait=False)
        both = []
        while time.monotonic() < cut + LEASE + 1.5:
            seen = [node.k for node in cluster.nodes if answers_active(node)]
            # The answers are not simultaneous: two overlap only if the first is still active after the last.
            if len(seen) > 1 and answers_active(cluster.node(seen[0])):
                both.append((round(time.monotonic() - cut, 2), seen))
            time.sleep(sized(0.2, 0.05))
        expect(not both, f"two members answered 200 on /health/active (seconds after the cut, who): {both}")
        wait_for(lambda: any(k in rig.holders() for k in (2, 3)), 10, "a successor to hold the address")
        watch.stop()
        overlap, moments = watch.overlap()
        expect(overlap == 0, f"two members held the address for {overlap:.2f} s: {moments}")
    print("one lease at a time, though members disagree on its length")


main()
