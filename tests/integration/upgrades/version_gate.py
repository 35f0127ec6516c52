"""The end of an upgrade from release 0.1.0 (VER-05): refused while a member runs the old version or is down. From then on
no member goes back, and a node of the old version is not taken in.

usage: version_gate.py HOLDFASTD [DAEMON_OF_0.1.0]
"""
import concurrent.futures
import json
import sys

import _paths  # noqa: F401
from cluster_tools import expect, own_id, post_enroll, refused, wait_member
from harness import Workplace, wait_for
from mixed_versions import Mixed, last_release

DAMAGED = 71
FORMAT = 6


def finish(node):
    status, _, data = node.client().request("POST", "/api/v3/system/consensus/finishUpgrade", {})
    return status, data.decode()


def not_yet(node, in_the_way, why):
    status, text = finish(node)
    expect(status == 409 and own_id(in_the_way) in text and why in text, f"{status}: {text}")


def old_newcomers(mixed, old):
    """An observer is in the way as a voter is. Of an enrolment and a finish at the same time, one is refused."""
    cluster = mixed.cluster
    active, newcomer = cluster.active(), cluster.add_node()
    newcomer.daemon = old
    cluster.enroll(newcomer.start(), via=active, Observer=True)
    not_yet(active, newcomer, "runs version")
    remove(cluster, newcomer)

    newcomer = cluster.add_node()
    newcomer.daemon = old
    body = cluster.join_body(newcomer.start(), via=active)
    with concurrent.futures.ThreadPoolExecutor() as beside:
        enrolment = beside.submit(post_enroll, newcomer, body)
        wait_for(lambda: enrolment.done() or "event=join" in newcomer.log_text(), 30, "the enrolment to begin")
        finished = finish(active)[0] == 200
        enrolled = enrolment.result()[0] == 200
    print(f"VER-05: at the same time, finished: {finished}, enrolled: {enrolled}", flush=True)
    expect(not (finished and enrolled), "a node of the old version is in a cluster whose log it cannot read")
    remove(cluster, newcomer)


def remove(cluster, node):
    status = cluster.active(without=(node,)).client().request("DELETE", f"/api/v3/system/consensus/node/{own_id(node)}")[0]
    expect(status in (200, 404), f"the removal: {status}")
    node.kill()


def main():
    new = sys.argv[1]
    old = sys.argv[2] if len(sys.argv) > 2 else last_release(new)
    with Workplace(new) as workplace:
        mixed = Mixed(workplace, old, new)
        cluster = mixed.cluster
        cluster.add_node()
        for node in cluster.nodes:
            node.daemon = old
        cluster.form()
        one, two, three = cluster.nodes
        mixed.change_program(two, new)
        mixed.change_program(three, new)
        not_yet(two, one, "runs version")
        mixed.change_program(one, new)
        mixed.write_everywhere()
        one.terminate()
        not_yet(cluster.active(), one, "cannot be reached")
        mixed.start(one, new)

        old_newcomers(mixed, old)
        for node in (one, two, three):  # each may be asked, and more than once
            status, text = finish(node)
            expect(status == 200 and json.loads(text) == {"Format": FORMAT}, f"{status}: {text}")
        mixed.write_everywhere()

        three.terminate()
        three.daemon = old
        three.start(wait=False)
        expect(three.wait_end(30) == DAMAGED, f"the old version ended with {three.process.returncode}")
        expect(f"format {FORMAT}" in three.log_tail(3), three.log_tail(3))
        mixed.start(three, new)
        mixed.write_everywhere()

        active, four = cluster.active(), cluster.add_node()
        four.daemon = old
        four.start()
        refused(four, cluster.join_body(four, via=active), 422, "reads format 1", "install version")
        four.terminate()
        four.daemon = new
        four.start()
        cluster.enroll(four, via=active)
        wait_member(cluster, four)
    print("version gate: the end of an upgrade")


if __name__ == "__main__":
    main()
