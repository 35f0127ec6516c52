"""Writes to a pair whose standby has stopped responding."""
import signal

import _paths  # noqa: F401
from cluster_tools import expect, own_id
from harness import wait_for
from pair_links import LinkedPair
from pair_tools import Events, findings, metric, wait_whole, write
from steady import freeze
from timing import DEADLINE, figure

FAST = 0.5           # of a write that waits for nobody, on a busy machine
LATER_WRITES = int(DEADLINE)  # if each waited 2 s for the standby, together they would miss the deadline


def expect_whole(active, standby):
    """What `info` and the metrics of a pair in sync show."""
    peer = own_id(standby)
    rows = active.client().call("GET", "info")["ha_passive_state"]
    expect([(row["id"], row["state"], row["electable"]) for row in rows] == [(peer, "In-Sync", True)] and rows[0]["address"],
           f"info of the active: {rows}")
    info = standby.client().call("GET", "info")
    expect((info["ha_status"], info["ha_is_active"], info["ha_active_id"]) == ("In-Sync", False, own_id(active)),
           f"info of the standby: {info}")
    expect(metric(active, "holdfast_standby_alone") == 0, "the metric says that writes rest on two disks")
    expect(metric(active, "holdfast_standby_state", peer=peer, state="In-Sync") == 1, "the metric of the standby's state")
    expect(metric(active, "holdfast_streams", purpose="standby") == 1, "the metric of the streams")
    wait_for(lambda: metric(active, "holdfast_standby_ack_seconds_count"), 5, "acknowledgements to be counted")


def expect_alone(cli, active, way):
    info = active.client().call("GET", "info")
    states = [row["state"] for row in info["ha_passive_state"]]
    expect(states and "In-Sync" not in states, f"{way}: info shows {states}")
    expect(info["errors"], f"{way}: info names what is wrong")
    expect(metric(active, "holdfast_standby_alone") == 1, f"{way}: the metric says that writes rest on one disk")
    if way == "killed":  # doctor would wait for a node that is silent
        told = findings(cli, active)
        expect("error: no standby is in sync" in told and ("has been disconnected" in told or "has not connected" in told),
               f"doctor: {told}")


def write_alone(client, way):
    """Returns the one pause."""
    status, alone, pause, _ = write(client, f"{way}-first")
    expect(status == 201 and alone, f"{way}: the write that waited says that it rests on one disk")
    times = []
    for count in range(LATER_WRITES):
        status, alone, took, _ = write(client, f"{way}-{count}")
        times.append(took)
        expect(status == 201 and alone, f"{way}: a later write: {status}")
        expect(sum(times) < DEADLINE, f"{way}: later writes still wait for the standby")
    figure(f"pair: slowest write after a {way} standby is dropped", max(times), at_most=FAST)
    return pause


def silence_standby(place, cli):
    """The standby is stopped, cut off and killed, and comes back each time. Returns the writers' pause by way."""
    linked = LinkedPair(place)
    active, standby = linked.start()
    ways = {"stopped": (lambda: freeze(standby), lambda: standby.process.send_signal(signal.SIGCONT)),
            "cut": (linked.cut, linked.heal), "killed": (standby.kill, lambda: standby.start(wait=False))}
    client, pauses = active.client(), {}
    with Events(active) as events:
        for way, (silence, revive) in ways.items():
            expect(write(client, f"{way}-before")[:2] == (201, False), "two copies while the standby is in sync")
            expect_whole(active, standby)
            silence()
            pauses[way] = write_alone(client, way)
            events.wait("lost", standby)
            events.wait("alone", active)
            expect_alone(cli, active, way)
            revive()
            events.wait("in_sync", standby)
            wait_whole(active, standby)
    expect("event=standby_lost" in active.log_text(), "the log tells of the loss")
    return pauses
