#!/usr/bin/env python3
"""Kills every restartable actor of the live tree by the superuser's call, again and again under load: service
goes on, nothing acknowledged is lost, the tree counts the restarts and says why, and only the group of the
killed actor is restarted. A replicated state that fails again and again is revived.

    kill_actors.py DAEMON [--writers N]
"""
import argparse
import json

import _paths  # noqa: F401
from cluster_harness import TRANSPORT
from harness import Workplace, wait_for
from timing import sized
from workload import Writers

# Who is restarted together (architecture §2); every other actor stands for itself.
TOGETHER = [{"consensus", "replay", "log_writer"}]
ROOT = "node"
MOST_RESTARTS = 5  # within 30 s


def rows(client):
    return {row["Name"]: row for row in client.call("GET", "system/actors")}


def group_of(name):
    return next((group for group in TOGETHER if name in group), {name})


def kill(client, victim, crew):
    before = rows(client)
    status, _, body = client.request("POST", f"/api/v3/system/actors/{victim}/kill")
    assert status < 300 or victim == "api", (victim, status, body)
    client.close()

    def restarted():
        try:
            now = rows(client)
        except (AssertionError, *TRANSPORT):
            return None  # the API itself was the victim
        row = now.get(victim)
        return row and row["Restarts"] > before[victim]["Restarts"] and row["State"] == "running" and now

    after = wait_for(restarted, 20, f"{victim} to run again")
    assert after[victim]["LastError"], f"{victim} does not say why it was restarted: {after[victim]}"
    crew.wait_more()
    after = rows(client)
    for name, row in after.items():
        grew = row["Restarts"] > before[name]["Restarts"]
        assert grew == (name in group_of(victim)), f"killing {victim} restarted {name}: {grew}"


def given_up(node):
    """A lone node without a service manager revives its replicated state, and finds what was acknowledged."""
    client = node.start().client()
    client.call("POST", "profiles", {"Name": "kept"})

    def runs_again(restarts):
        status, _, body = client.request("GET", "/api/v3/system/actors/consensus")
        if status == 503:
            return False  # authentication reads the store, which restarts together with consensus
        assert status == 200, (status, body)
        row = json.loads(body)
        return row["State"] == "running" and row["Restarts"] == restarts

    def killed():
        status, _, body = client.request("POST", "/api/v3/system/actors/consensus/kill")
        assert status < 300 or status in (503, 504), (status, body)
        return status != 503  # not done, for the same reason

    for restarts in range(MOST_RESTARTS + 1):
        wait_for(lambda: runs_again(restarts), 10, f"restart {restarts} of consensus")
        assert node.process.poll() is None, f"the process ended after {restarts} restarts"
        wait_for(killed, 10, "the kill to be accepted")
    wait_for(lambda: "event=repair step=revive name=consensus" in node.log_text(), 10, "the revival")
    wait_for(node.ready, 10, "the node to serve")
    assert node.client().call("GET", "profiles/kept")["Name"] == "kept"
    assert node.terminate() == 0, node.log_tail()


def check_tree(tree):
    """What the introspection promises of every actor (architecture §9)."""
    assert ROOT in tree, tree.keys()
    for group in TOGETHER:
        assert group <= tree.keys(), tree.keys()
    for name, row in tree.items():
        missing = {"Name", "Parent", "State", "Mailbox", "Messages", "BusyNs", "Restarts", "LastError"} - row.keys()
        assert not missing, f"{name} does not tell {missing}: {row}"
        assert row["State"] == "running", row
    assert tree["replay"]["Messages"] > 0 and tree["replay"]["BusyNs"] > 0, tree["replay"]


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("daemon")
    parser.add_argument("--writers", type=int, default=3)
    options = parser.parse_args()
    with Workplace(options.daemon) as work:
        node = work.node().start()
        client = node.client()
        crew = Writers([node], options.writers, sized(0.03, 0)).start()
        crew.wait_more(20)
        tree = rows(client)
        check_tree(tree)
        victims = sorted(name for name in tree if name != ROOT)
        assert {"api", "cluster", "links", "consensus", "replay", "log_writer"} <= set(victims), victims
        for victim in victims:
            kill(client, victim, crew)
        status, _, body = client.request("POST", f"/api/v3/system/actors/{ROOT}/kill")
        assert status == 409, (status, body)

        crew.stop()
        assert node.process.poll() is None, "the daemon itself ended"
        crew.expect_stored(node)
        client.close()
        assert node.terminate() == 0, node.log_tail()
        given_up(work.node("given-up"))
        print(f"{len(crew.written)} writes acknowledged, none lost, over {len(victims)} kills of "
              f"{', '.join(victims)}")


if __name__ == "__main__":
    main()
