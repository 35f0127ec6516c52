"""Rotations of the trust roots while members die or are away: whoever is active next completes them, a member that was off
for months comes back by itself, and no settings file is ever torn (TLS-04, TLS-07, HST-06).

usage: rotation_faults.py HOLDFASTD CLOCK_SHIFT.SO [--long] [--for SECONDS] [--seed N]
"""
import argparse
import random
import threading
import time

import _paths  # noqa: F401
from cluster_harness import TRANSPORT, Cluster
from cluster_tools import expect
from harness import Workplace, wait_for
from steady import STEADY_ACTIVE
from timing import figure, sized
from trust_tools import (Clock, agreed_roots, ask_rotation, back_after_start, is_spread, number_of, numbers_of,
                         serves_all, wait_signs)

QUICK = ("--root-rotation", "5s", "--root-life", "15s", "--certificate-life", "10s", "--token-rotation", "5s")
PHASES = ("spread", "sign", "steady")  # what the list of roots says when the active dies
COMPLETE = 2.0  # s: so long has a new active to complete what it finds
ABSENT = 2.5  # s after a root was spread: so long absent members are waited for, half a rotation


def until(end, trials):
    """Begins no further one after that time, but always the first."""
    for number, trial in enumerate(trials):
        if number > 0 and time.monotonic() > end:
            return
        yield trial


def phase_of(node):
    numbers = numbers_of(node)
    return "spread" if max(numbers) > numbers[0] else "steady"


def wait_phase(cluster, node, phase):
    """Until its file says that a rotation has come so far. `sign`: the very moment in which the new root signs."""
    if phase == "steady":
        wait_for(lambda: phase_of(node) == "steady" and agreed_roots(cluster), 15, "a rotation to be complete")
        return
    wait_for(lambda: phase_of(node) == "spread", 15, "a root to be spread", step=sized(0.01, 0.001))
    if phase == "sign":
        wait_for(lambda: phase_of(node) == "steady", 15, "it to sign", step=sized(0.01, 0.001))


def active_dies(cluster, rounds):
    """TLS-04: killed in each phase. No number is given twice."""
    by_number, worst, done, newest = {}, 0.0, 0, 0

    def note():
        for node in cluster.nodes:
            for root in node.state_file()["Roots"]:
                number = number_of(root["Data"][0])
                expect(by_number.setdefault(number, root) == root, f"two roots have the number {number}")
    for number in rounds:
        phase = PHASES[number % len(PHASES)]
        active = cluster.active()
        watched = next(node for node in cluster.nodes if node is not active)
        wait_phase(cluster, watched, phase)
        active.kill()
        patient = time.monotonic() + (ABSENT if phase == "spread" else 0)
        newest = max(numbers_of(watched))
        successor = cluster.active(without=(active,))
        began = max(time.monotonic(), patient)
        wait_for(lambda: numbers_of(successor)[0] >= newest and agreed_roots(cluster), 15,
                 f"the next active to complete a rotation cut short in phase {phase}")
        took = max(0.0, time.monotonic() - began)
        worst = max(worst, took)
        note()
        active.start(wait=False)
        wait_for(lambda: serves_all(active), 10, "the member that was killed to be back")
        note()
        done += 1
    wait_signs(cluster, newest, 15)  # what is due next comes in its time
    print(f"TLS-04: the active killed in {done} rotations; the next one completed each within {worst:.2f} s", flush=True)
    figure("trust: interrupted rotation completed by the next active member", worst, at_most=COMPLETE)


def killed_at_random(cluster, rounds, dice):
    """HST-06: ha-state.json is whole at every moment, and the node always comes back."""
    ended = threading.Event()

    def keep_rotating():
        while not ended.wait(0.05):
            for node in cluster.nodes:
                try:
                    ask_rotation(node, timeout=5)
                    break
                except (*TRANSPORT, AssertionError):
                    pass
    rotating = threading.Thread(target=keep_rotating)
    rotating.start()
    first, done = numbers_of(cluster.nodes[0])[0], 0
    try:
        for _ in rounds:
            node = dice.choice(cluster.nodes)
            time.sleep(dice.uniform(0, 0.5))
            node.kill()
            state = node.state_file()  # a torn file is no JSON
            expect(state["Roots"] and all(root["Key"] and root["Data"] for root in state["Roots"]), "its roots are whole")
            node.start()
            done += 1
    finally:
        ended.set()
        rotating.join()
    for node in cluster.nodes:
        wait_for(lambda n=node: serves_all(n), 15, f"{node.address} to be back")
    print(f"HST-06: {done} times SIGKILL over {numbers_of(cluster.nodes[0])[0] - first} rotations: each file was whole",
          flush=True)


def live_on(cluster, clock, days, present):
    """The present members go on for so many days, and replace their root each month. One that is away is waited for."""
    begin = clock.today
    for month in [*range(31, days, 31), days]:
        signs = numbers_of(present[0])[0]
        clock.set(begin + month)
        if month % 31 == 0 and month + 2 <= days:
            wait_for(lambda s=signs: is_spread(cluster, present, s), 20, "a root to be spread", step=0.2)
            clock.set(begin + month + 2)
            wait_signs(cluster, signs, 20, present)


def away_for(cluster, clock, days):
    """TLS-07: back in service after its start, no hand on it."""
    active = cluster.active()
    away = next(node for node in cluster.nodes if node is not active)
    away.terminate()
    held = numbers_of(away)
    live_on(cluster, clock, days, cluster.alive())
    took = back_after_start(away)
    wait_for(lambda: agreed_roots(cluster), 5, "all members to hold the same roots")
    print(f"TLS-07: {days} days away with the roots {held}: back after {took:.1f} s with {numbers_of(away)}", flush=True)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("daemon")
    parser.add_argument("library")
    parser.add_argument("--long", action="store_true", help="50 rotations cut short, 1,000 kills, and four absences")
    parser.add_argument("--for", dest="seconds", type=float, default=7200)
    parser.add_argument("--seed", type=int, default=14)
    given = parser.parse_args()
    begin = time.monotonic()
    with Workplace(given.daemon) as workplace:
        clock = Clock(given.library, workplace.path)
        cluster = Cluster(workplace, extra=STEADY_ACTIVE)
        for node in cluster.nodes:
            node.wrapper = clock.wrapper
        cluster.form()
        for days in until(begin + given.seconds / 3, (40, 70, 100, 400) if given.long else (100,)):
            away_for(cluster, clock, days)
    with Workplace(given.daemon) as workplace:
        cluster = Cluster(workplace, extra=QUICK if given.long else [*QUICK, *STEADY_ACTIVE]).form()
        active_dies(cluster, until(begin + given.seconds * 2 / 3, range(50 if given.long else 1)))
        killed_at_random(cluster, until(begin + given.seconds, range(1000 if given.long else sized(3, 6))), random.Random(given.seed))
    print("rotation_faults: done")


if __name__ == "__main__":
    main()
