"""Writes that make a log compact, and the generation that it has reached."""
import time

import _paths  # noqa: F401
from cluster_tools import expect
from harness import wait_for
from timing import DEADLINE


def generation(node):
    return max(int(path.name.split(".")[1]) for path in (node.root / "wal").glob("base.*")
               if path.name.split(".")[1].isdigit() and path.name.count(".") == 1)


class Load:
    """Overwrites a few objects over and over, by way of whoever is active."""

    def __init__(self, cluster, size):
        self.cluster, self.size, self.number = cluster, size, 0
        for key in range(4):
            cluster.put(cluster.active(), f"busy-{size}-{key}", "x")

    def write(self, node=None):
        self.number += 1
        filler = "abc"[self.number % 3] * self.size  # differs from the object's last value, or only a small delta would be logged
        client = (node or self.cluster.active()).client()
        client.call("PATCH", f"profiles/busy-{self.size}-{self.number % 4}", [
            {"op": "replace", "path": "/Description", "value": f"{self.number}-" + filler}])

    def until_cut(self, times=1, nodes=None):
        node = self.cluster.active()
        wanted = generation(node) + times
        deadline = time.monotonic() + DEADLINE
        while generation(node) < wanted:
            expect(time.monotonic() < deadline, "WAL-05: the log is not cut")
            self.write(node)
        for one in nodes or self.cluster.alive():
            wait_for(lambda n=one: generation(n) >= wanted, 20, f"WAL-05: base.{wanted} on {one.address}")


def expect_equal(cluster, what):
    cluster.wait_equal_files(30, f"WAL-03 {what}")
