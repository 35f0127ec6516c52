#!/usr/bin/env python3
"""The active of a pair is killed under load and its standby promoted: no write that was acknowledged with two copies is lost,
and nobody saw one that is (SYN-16).

    standby_kills.py DAEMON [--kills N] [--seed N]
"""
import argparse
import concurrent.futures
import itertools
import random
import time
import traceback

import _paths  # noqa: F401
from cluster_harness import TRANSPORT
from cluster_tools import expect, quietly
from harness import USER, Workplace, wait_for
from pair_tools import LIMIT, become, names_on, pair, synced, wait_role, wait_whole, write
from timing import sized
from workload import Workload

KILLS_OF_A_PAIR = 25  # then a new one: all its profiles are listed after each kill
PAIRS_AT_ONCE = 4     # most of a round is waiting for the killed node to follow
LATEST_KILL = 0.15    # seconds after a write on two disks
PAUSE = sized(0.005, 0)  # seconds between a client's requests


class Traffic(Workload):
    """Writers, and a reader who asks for what they are just writing, until the node is gone."""

    def __init__(self, node, prefix, writers=4):
        self.node, self.safe, self.seen = node, set(), set()
        self.newest = [f"{prefix}-{number}-0" for number in range(writers)]
        self.prefix = prefix
        super().__init__(writers + 1)
        self.start()

    def work(self, number):
        return self.write(self.prefix, number) if number < len(self.newest) else self.read()

    def write(self, prefix, number):
        client = self.node.client()
        try:
            for count in itertools.count():
                name = self.newest[number] = f"{prefix}-{number}-{count}"
                status, alone, _, _ = write(client, name)
                if status == 201 and not alone:
                    self.safe.add(name)
                time.sleep(PAUSE)
        except TRANSPORT:
            pass

    def read(self):
        client = self.node.client()
        try:
            for query, number in itertools.cycle(itertools.product(("", "?consistency=local"), range(len(self.newest)))):
                name = self.newest[number]
                if client.request("GET", f"/api/v3/profiles/{name}{query}")[0] == 200:
                    self.seen.add(name)
                time.sleep(PAUSE)
        except TRANSPORT:
            pass

    def wait_safe(self):
        """Until a write that begins after now is on two disks, and with it all before it: a writer has one under way at most."""
        wanted = len(self.safe) + len(self.newest) + 1
        wait_for(lambda: len(self.safe) >= wanted and self.seen, LIMIT, "writes on two disks, and one that is seen", step=0.002)


def active_alone(active, standby, traffic, moment):
    traffic.wait_safe()
    time.sleep(moment)
    active.kill()
    become(standby, "active")


def standby_before(active, standby, traffic, moment):
    """The standby was killed and has come back."""
    traffic.wait_safe()
    standby.kill()
    standby.start(wait=False)
    wait_whole(active, standby)
    active_alone(active, standby, traffic, moment)


def both_at_once(active, standby, traffic, moment):
    """After its start the standby cannot know that it was in sync."""
    traffic.wait_safe()
    time.sleep(moment)
    standby.process.kill()
    active.kill()
    standby.wait_end(LIMIT)
    standby.start(wait=False)
    wait_role(standby, "passive")
    become(standby, "active", force=True)


WAYS = (active_alone, standby_before, active_alone, both_at_once, *[active_alone] * 6)


def kill_in_turns(place, numbers, chance):
    """Returns how many writes were acknowledged with two copies, and how many were seen."""
    # The checks assume that the active node does not drop a standby that is merely slow.
    active, standby = pair(place, extra=sized(["--ha-sync-wait", "60s"], []))
    token = active.client().call("GET", f"users/{USER}/token")["Token"]
    active.authorization = standby.authorization = f"Bearer {token}"  # a password is hashed anew after each start
    safe, seen = set(), set()
    for number in numbers:
        traffic, way = Traffic(active, f"round{number}"), WAYS[number % len(WAYS)]
        way(active, standby, traffic, chance.uniform(0, LATEST_KILL))
        traffic.stop()
        active.start(wait=False)
        active, standby = standby, active
        safe, seen = safe | traffic.safe, seen | traffic.seen
        there = wait_for(lambda: quietly(lambda: names_on(active)), LIMIT, "the promoted node to serve")
        expect(safe <= there, f"lost in round {number}, {way.__name__}: {sorted(safe - there)[:5]}")
        expect(seen <= there, f"seen, then lost in round {number}, {way.__name__}: {sorted(seen - there)[:5]}")
        wait_for(lambda: synced(active), LIMIT, "the killed node to follow")  # the active's word must be enough
    return len(safe), len(seen)


def kill_a_pair(given, first):
    numbers = range(first, min(first + KILLS_OF_A_PAIR, given.kills))
    with Workplace(given.daemon) as place:
        safe, seen = kill_in_turns(place, numbers, random.Random(given.seed + first))
    print(f"kills {first + 1} to {numbers.stop}: none lost of {safe} writes on two disks and {seen} seen ones", flush=True)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("daemon")
    parser.add_argument("--kills", type=int, default=4)
    parser.add_argument("--seed", type=int, default=16)
    given = parser.parse_args()
    with concurrent.futures.ThreadPoolExecutor(PAIRS_AT_ONCE) as pairs:
        runs = [pairs.submit(kill_a_pair, given, first) for first in range(0, given.kills, KILLS_OF_A_PAIR)]
        concurrent.futures.wait(runs, return_when=concurrent.futures.FIRST_EXCEPTION)
        pairs.shutdown(cancel_futures=True)
    failures = [run.exception() for run in runs if not run.cancelled() and run.exception()]
    for failure in failures:  # each: a wait in vain of one pair must not hide a loss of another
        traceback.print_exception(failure)
    expect(not failures, f"{len(failures)} pairs failed")


if __name__ == "__main__":
    main()
