"""A cluster that was off for a hundred days, and for ten years, finds itself again and replaces its root, no hand on it; so
does one whose disks the last release wrote (TLS-08, TLS-09).

usage: long_absence.py HOLDFASTD CLOCK_SHIFT.SO [DAEMON_OF_THE_LAST_RELEASE]
"""
import sys
import time

import _paths  # noqa: F401
from cluster_harness import STEADY, Cluster
from cluster_tools import expect
from harness import Workplace, wait_for
from mixed_versions import last_release
from timing import SOAK, sized
from trust_tools import Clock, number_of, roots_of, serves_all, stop_all, wait_signs


def starts_again(cluster, clock, days):
    """TLS-09: an active node within 10 s, writes, and calls between members over the API port; within 10 s more a new
    root signs."""
    signed = number_of(roots_of(cluster.nodes[0])[0])
    clock.set(days)
    began = time.monotonic()
    for node in cluster.nodes:
        node.start(wait=False)
    active = cluster.active(seconds=10)
    elected = time.monotonic()
    cluster.put(active, f"after-{days}-days", "x")
    root = number_of(wait_signs(cluster, signed, 10)[0])
    print(f"TLS-09: {days} days off: active after {elected - began:.1f} s, root {root} signs "
          f"{time.monotonic() - elected:.1f} s later", flush=True)
    for node in cluster.nodes:
        wait_for(lambda n=node: serves_all(n), 10, f"{node.address} to forward to the active")
        cluster.put(node, f"through-{node.address}-after-{days}-days", "x")
        expect(node.client().call("GET", "profiles/before")["Name"] == "before", "what was written before is there")


def one_stays_away(cluster):
    """TLS-08: a member that comes back to a cluster that has run on."""
    active = cluster.active()
    away = next(node for node in cluster.nodes if node is not active)
    away.terminate()
    away.start(wait=False)
    wait_for(lambda: serves_all(away), 15, "the member to be back")
    cluster.put(active, "to-the-one-that-was-away", "x")
    wait_for(lambda: cluster.local(away, "to-the-one-that-was-away") == "x", 5, "it to hear of a write")


def takes_another(cluster, clock):
    """The cluster grows as before."""
    active, newcomer = cluster.active(), cluster.add_node()
    newcomer.wrapper = clock.wrapper
    newcomer.start()
    cluster.enroll(newcomer, via=active)
    wait_for(lambda: cluster.local(newcomer, "before") == "x", 10, "the newcomer to have the data")


def story(daemon, founder, library, absences):
    with Workplace(daemon) as workplace:
        clock = Clock(library, workplace.path)
        cluster = Cluster(workplace, extra=sized(STEADY, ()))
        for node in cluster.nodes:
            node.wrapper, node.daemon = clock.wrapper, founder
        cluster.form()
        cluster.put(cluster.active(), "before", "x")
        for days in absences:
            stop_all(cluster)
            for node in cluster.nodes:
                node.daemon = daemon
            starts_again(cluster, clock, days)
        one_stays_away(cluster)
        takes_another(cluster, clock)


def main():
    daemon, library = sys.argv[1:3]
    story(daemon, daemon, library, sized((3650,), (100, 3650)))
    if not SOAK and len(sys.argv) <= 3:  # the last release needs a build of its own
        return
    try:
        founder = sys.argv[3] if len(sys.argv) > 3 else last_release(daemon)
    except SystemExit:  # it has said why
        founder = None
    if founder:
        story(daemon, founder, library, (100,))
    print("long_absence: done")


if __name__ == "__main__":
    main()
