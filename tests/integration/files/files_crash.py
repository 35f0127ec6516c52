#!/usr/bin/env python3
"""The active member dies by SIGKILL at random moments of uploads. Every upload that was acknowledged is served whole by all
members afterwards; every other path has what it had before, or nothing, or the whole new content.

    files_crash.py DAEMON [--kills N] [--for SECONDS] [--seed N]

2 kills in the gate and 20 in the soak, or as many as the time allows (tools/soak.sh). Power cuts are enumerated call by call in
tests/unit/transfer/blob_crash_test.cpp.
"""
import argparse
import hashlib
import os
import random
import threading
import time

import _paths  # noqa: F401
from cluster_harness import STEADY, TRANSPORT, Cluster, serve
from harness import Workplace, wait_for
from timing import DEADLINE, sized

OCTETS = {"Content-Type": "application/octet-stream"}
SIZES = (0, 900, 60_000, 70_000, 1 << 20, 9 << 20)
PATHS = 6  # of each writer: most uploads replace a file


def digest_of(content):
    return hashlib.sha256(content).hexdigest()


class Uploader(threading.Thread):
    """Uploads one file after the other through its member. `may_hold`: path → digests that may be there now."""

    def __init__(self, node, prefix, stop, may_hold, rng):
        super().__init__(daemon=True)
        self.node, self.prefix, self.stop, self.may_hold, self.rng = node, prefix, stop, may_hold, rng
        self.acknowledged, self.refused = 0, []

    def run(self):
        client = self.node.client()
        while not self.stop.wait(sized(0.05, 0)):
            path = f"{self.prefix}/{self.rng.randrange(PATHS)}"
            content = os.urandom(self.rng.choice(SIZES))
            new, before = digest_of(content), self.may_hold.get(path, {None})
            self.may_hold[path] = before | {new}
            try:
                status, _, _ = client.request("POST", "/api/v3/files/" + path, content, OCTETS)
            except TRANSPORT:
                time.sleep(0.05)  # the member is down: do not fill a core with attempts
                continue
            if status == 201:
                self.may_hold[path] = {new}
                self.acknowledged += 1
            elif status < 500:
                self.refused.append((path, status))


def check_served(nodes, may_hold):
    for node in nodes:
        client = node.client()
        for path, allowed in may_hold.items():
            status, headers, data = client.request("GET", "/api/v3/files/" + path)
            found = digest_of(data) if status == 200 else None
            assert status in (200, 404), (node.address, path, status, data[:200])
            assert found in allowed, f"{node.address}: {path} has {found}, which nobody acknowledged; allowed: {allowed}"
            assert found is None or headers["etag"] == f'"SHA256:{found}"', headers


def no_leftovers(nodes):
    """Nothing is half there once everybody rests: parts of broken uploads go after their time, links at once."""
    def clean():
        return not any(list((node.root / "tftpboot/.holdfast/tmp").iterdir()) for node in nodes)
    wait_for(clean, 20, "no links on their way", step=0.2)


def kill_once(cluster, state, rng):
    stop = threading.Event()
    crew = [Uploader(node, f"w{number}", stop, state[number], random.Random(rng.random()))
            for number, node in enumerate(cluster.nodes)]
    for uploader in crew:
        uploader.start()
    wait_for(lambda: sum(uploader.acknowledged for uploader in crew) > 1, 20, "the first uploads")
    time.sleep(rng.uniform(0.05, 0.8))  # the moment of the kill, not a wait for anything
    active = cluster.active()
    active.kill()
    cluster.active(without=(active,))
    time.sleep(rng.uniform(0, 0.3))
    stop.set()
    for uploader in crew:
        uploader.join(DEADLINE)
        assert not uploader.is_alive(), "an upload hangs"
        assert not uploader.refused, uploader.refused
    active.start()
    serve(active)
    return sum(uploader.acknowledged for uploader in crew)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("daemon")
    parser.add_argument("--kills", type=int, default=sized(2, 20))
    parser.add_argument("--for", type=float, dest="seconds")
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    rng = random.Random(options.seed)
    with Workplace(options.daemon) as workplace:
        cluster = Cluster(workplace, extra=sized(STEADY, ())).form()
        status, _, data = cluster.active().client().request("POST", "/api/v3/files/trial", b"trial", OCTETS)
        assert status == 201, (status, data[:300])
        state = [{} for _ in cluster.nodes]
        until = time.monotonic() + (options.seconds or 0)
        kills = acknowledged = 0
        while kills < options.kills if options.seconds is None else time.monotonic() < until:
            acknowledged += kill_once(cluster, state, rng)
            kills += 1
            cluster.active()
            for may_hold in state:
                check_served([rng.choice(cluster.nodes)], may_hold)
        for may_hold in state:
            check_served(cluster.nodes, may_hold)
        no_leftovers(cluster.nodes)
        print(f"{kills} kills, {acknowledged} uploads acknowledged")
        assert acknowledged > kills, "too few uploads to prove anything"


if __name__ == "__main__":
    main()
