#!/usr/bin/env python3
"""A pair becomes a cluster of three while somebody writes: no write is lost or rests on one disk, and no log is copied.

    standby_cluster.py DAEMON HOLDFAST

Covers SYN-17 and SYN-18.
"""
import sys

import _paths  # noqa: F401
from cluster_tools import Cli, expect, quietly, wait_member
from harness import Workplace, wait_for
from pair_tools import LIMIT, Writers, follows, names_on, options, switch, wait_whole
from steady import STEADY_ACTIVE
from timing import figure, sized

LONGEST_REFUSAL = 5  # seconds, on a busy machine. The soak allows one election.
LEADS = "event=role now=leader "


def enroll(cli, via, node):
    return cli.enroll(via, node, "ConsensusAddr", f"{node.address}:{node.consensus_port}")


def become_a_cluster(place, holdfast, count=1, pause=0.01, extra=()):
    """Under so many writers. Returns the longest time in which nothing was written, in seconds."""
    cli = Cli(holdfast, place.path / "home")
    first = place.node("first", extra=options(extra=["--drp-id", "first", *extra])).start()
    second = place.node("second", extra=options(first, ["--drp-id", "second", *extra])).start(wait=False)
    distant = place.node("distant", extra=options(first, ["--drp-id", "distant", *extra])).start(wait=False)
    third = place.node("third", extra=["--drp-id", "third", *extra]).start()
    for node in (second, distant):
        wait_whole(first, node)

    with Writers([first], count=count, pause=pause) as writers:
        writers.wait_more()
        before = sum(node.log_text().count(LEADS) for node in (first, second, third))
        expect(enroll(cli, first, first)["HaID"] == "pair", "SEL-05: the pair's name is the cluster's")
        wait_for(lambda: follows(distant, first), LIMIT, "SYN-17: a standby follows the active of a cluster")
        enroll(cli, first, second)
        wait_member(None, second)
        expect(not writers.alone, f"SYN-18: writes with fewer copies than before: {writers.alone[:3]}")
        expect(not list((second.root / "backup").glob("*/wal*")), "SYN-18: the standby's log was copied, not kept")
        enroll(cli, first, third)
        wait_member(None, third)
        writers.wait_more()

    elections = sum(node.log_text().count(LEADS) for node in (first, second, third)) - before
    expect(elections <= 1, f"SYN-18: {elections} elections")
    for node in (second, third, distant):
        wait_for(lambda node=node: quietly(lambda: set(writers.written) <= names_on(node)), LIMIT,
                 f"SYN-18: every acknowledged write to be on {node.root.name}")
    status, answer = switch(distant, "active")
    expect(status == 409, f"SYN-17: a standby is promoted beside a living cluster: {status} {answer}")
    code, _, error = cli.run(second, "backup", "run", str(place.path / "backup"), "--once")
    expect(code == 0, f"the first backup from the former standby failed: {error}")
    return writers.longest_gap()


def main():
    with Workplace(sys.argv[1]) as place:
        # A standby that is merely slow must not cause a write with one copy.
        gap = become_a_cluster(place, sys.argv[2], pause=sized(0.03, 0.01), extra=[*STEADY_ACTIVE, "--ha-sync-wait", "60s"])
    figure("pair: longest gap between writes while it becomes a cluster", gap, at_most=LONGEST_REFUSAL)


if __name__ == "__main__":
    main()
