#!/usr/bin/env python3
"""Long checks of two nodes with synchronous replication, and the speed targets that need a machine on which nothing else runs.

    pairs.py HOLDFASTD HOLDFAST [CHECK…]

Without names all run, about a quarter of an hour. The figures are printed; a missed target does not fail the run.
"""
import concurrent.futures
import hashlib
import json
import os
import pathlib
import random
import sys
import time

HERE = pathlib.Path(__file__).parent
sys.path[:0] = [str(HERE.parent / "harness"), str(HERE.parent.parent / "tools" / "bench")]
import _paths  # noqa: E402, F401
from cluster_tools import Cli, expect  # noqa: E402
from harness import Workplace, wait_for  # noqa: E402
from pair_links import LinkedPair  # noqa: E402
from pair_tools import (LIMIT, become, follows, has, names_on, pair, switch_under_load, wait_equal_logs, wait_whole,  # noqa: E402
                        write, written)
from standby_backup_tools import restore_moments  # noqa: E402
from standby_cluster import become_a_cluster  # noqa: E402
from standby_fork_tools import cut_and_heal  # noqa: E402
from standby_pair_tools import shows_lag  # noqa: E402
from standby_roles_tools import stays_passive  # noqa: E402
from standby_streams_tools import MOST_LOG, beside_slow, wal_size  # noqa: E402
from standby_sync_tools import silence_standby  # noqa: E402
from table import percentile  # noqa: E402
from timing import figure  # noqa: E402

SWITCHES = 100
CUTS = 10
OBJECTS = 100_000
MOMENTS = 100
LARGE = 1 << 30
# Upper targets, by the name of the figure. Each name ends in its unit.
BOUNDS = {"gap_s": 1.0, "pause_s": 2.2, "two_actives_s": 2.0, "promotion_s": 1.5, "upload_p99_ms": 20, "upload_ratio": 3,
          "consumers_ratio": 1.2, "distant_ratio": 1.2, "refusal_s": 0.5}


def timed(client, name):
    """Milliseconds."""
    status, _, took, _ = write(client, name)
    expect(status == 201, f"the write {name}: {status}")
    return took * 1000


def fill(node, count, size=100):
    """So many profiles, from eight clients."""
    def some(first):
        client = node.client()
        for number in range(first, count, 8):
            client.call("POST", "profiles", {"Name": f"o{number}", "Description": os.urandom(size // 2).hex()})
    with concurrent.futures.ThreadPoolExecutor(8) as clients:
        list(clients.map(some, range(8)))


def to_and_fro(place, _):
    """Planned switches under load, by each way: nothing is lost, and both logs are equal byte for byte."""
    gaps = switch_under_load(place, SWITCHES)
    return {"switches": SWITCHES, **gaps, "gap_s": max(gaps.values())}


def silent(place, binary):
    """The one pause that a standby costs which is stopped, cut off or killed."""
    pauses = silence_standby(place, Cli(binary, place.path / "home"))
    return {**pauses, "pause_s": max(pauses.values())}


def cuts(place, _):
    """From the end of a cut until the older of two actives is off; the cuts end at different moments of its asking."""
    taken = []
    for number in range(CUTS):
        with Workplace(place.daemon) as own:
            linked = LinkedPair(own)
            taken.append(cut_and_heal(linked, *linked.start(), pause=number / CUTS))
            wait_equal_logs(linked.first, linked.second)
    return {"cuts": CUTS, "two_actives_s": max(taken)}


def nobody_active(place, _):
    """Five minutes without an active: the standby stays one, and can be promoted then."""
    active, standby = pair(place)
    active.kill()
    stays_passive(standby, 300)
    become(standby, "active")
    expect(written(standby, "first"), "the promoted node serves")
    return {}


def many_objects(place, _):
    """From the command to the first write of a promoted node that has 100,000 objects."""
    active, other = pair(place)
    fill(active, OBJECTS)
    wait_whole(active, other)
    active.kill()
    began = time.monotonic()
    become(other, "active")
    wait_for(lambda: written(other, "first"), LIMIT, "the first write", step=0.005)
    taken = time.monotonic() - began
    expect(len(names_on(other)) > OBJECTS, "all objects are there")
    return {"objects": OBJECTS, "promotion_s": taken}


def upload(node):
    """Returns the digest of what was sent."""
    digest, block = hashlib.sha256(), os.urandom(1 << 20)

    def body():
        for _ in range(LARGE >> 20):
            digest.update(block)
            yield block
    node.client(timeout=600).call("POST", "files/large.img", body(), {"Content-Length": str(LARGE)})
    return digest.hexdigest()


def large_file(place, _):
    """PRE-05: a file of 1 GiB comes while others write; it is there after a promotion."""
    active, other = pair(place)
    client, beside = active.client(), []
    quiet = percentile([timed(client, f"q{number}") for number in range(2000)], 0.99)
    with concurrent.futures.ThreadPoolExecutor(1) as sender:
        sent = sender.submit(upload, active)
        while not sent.done():
            beside.append(timed(client, f"b{len(beside)}"))
    active.kill()
    become(other, "active")
    with open(other.root / "tftpboot" / "files" / "large.img", "rb") as file:
        expect(hashlib.file_digest(file, "sha256").hexdigest() == sent.result(), "the promoted node has the file as it was sent")
    slowest = percentile(beside, 0.99)
    return {"quiet_p99_ms": quiet, "upload_p99_ms": slowest, "upload_ratio": slowest / quiet}


def slow_consumers(place, _):
    """PRE-03: what 50 consumers that read nothing cost those who write."""
    alone, beside = beside_slow(place.node().start(), rounds=7, writes=2000)
    return {"alone_p99_ms": alone * 1000, "p99_ms": beside * 1000, "consumers_ratio": beside / alone}


def gone_standby(place, _):
    """SYN-15: the log is cut as ever while a standby is gone. A thousand times its limit is written, as in a week under load."""
    active, other = pair(place, extra=["--log-limit", "256KiB"])
    other.kill()
    client, largest = active.client(), 0
    client.call("POST", "profiles", {"Name": "again"})
    for _ in range(4000):
        client.call("PUT", "profiles/again", {"Description": os.urandom(32 << 10).hex()})
        largest = max(largest, wal_size(active))
    expect(largest < MOST_LOG, f"the log grew to {largest >> 20} MiB")
    other.start(wait=False)
    wait_whole(active, other)
    wait_equal_logs(active, other)
    return {"largest_log_mib": largest / (1 << 20)}


def moments(place, binary):
    """B-11: restores to random indexes and times, flipped bits, and the state hashes that the live log has recorded."""
    seed = random.randrange(1 << 32)
    print(f"moments: seed {seed}", flush=True)
    backup = restore_moments(place, binary, random.Random(seed), changes=3000, restores=MOMENTS, bits=1000)
    hashes = backup.verify()
    expect(hashes, "the backup has no state hash to compare")
    return {"restores": 2 * MOMENTS, "state_hashes": hashes}


def to_cluster(place, binary):
    """SYN-18: a pair becomes a cluster of three under load. Nobody is refused for longer than the shortest time-out of an election."""
    return {"refusal_s": become_a_cluster(place, binary, count=3, pause=0.002)}


def distant(place, _):
    """SYN-15: a copy 100 ms away, behind 10 Mbit/s, holds up nobody, shows its lag, and catches up."""
    linked = LinkedPair(place, second_extra=["--ha-observer"], delay=0.05, rate=10_000_000 // 8)
    near, far = linked.first.start(), linked.second
    client, alone, beside = near.client(), [], []
    for turn in range(5):
        alone += [timed(client, f"a{turn}-{number}") for number in range(500)]
        far.start(wait=False)
        wait_for(lambda: follows(far, near), LIMIT, "the distant copy", step=0.1)
        beside += [timed(client, f"b{turn}-{number}") for number in range(500)]
        far.kill()
    far.start(wait=False)
    wait_for(lambda: follows(far, near), LIMIT, "the distant copy", step=0.1)
    fill(near, 2000, 5000)
    timed(client, "last")
    expect(shows_lag(near, far), "the lag is shown")
    began = time.monotonic()
    wait_for(lambda: has(far, "last") and not shows_lag(near, far), LIMIT, "it to catch up", step=0.1)
    alone, beside = percentile(alone, 0.5), percentile(beside, 0.5)
    return {"alone_p50_ms": alone, "p50_ms": beside, "distant_ratio": beside / alone, "catch_up_s": time.monotonic() - began}


CHECKS = (to_and_fro, silent, cuts, many_objects, large_file, slow_consumers, gone_standby, moments, to_cluster, distant, nobody_active)


def main(daemon, binary, *names):
    for check in CHECKS:
        if names and check.__name__ not in names:
            continue
        with Workplace(daemon) as place:
            figures = check(place, binary)
        print(json.dumps({"check": check.__name__, **{key: round(value, 3) for key, value in figures.items()}}), flush=True)
        for key in sorted(figures.keys() & BOUNDS.keys()):
            figure(f"pair: {key}", figures[key], at_most=BOUNDS[key], unit=key.rpartition("_")[2])


if __name__ == "__main__":
    main(*sys.argv[1:])
