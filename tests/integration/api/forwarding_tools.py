"""What the tests of forwarding share: websockets, long polls, and a load that counts every failure (CON-04)."""
import json
import re
import time

from harness import wait_for
from timing import DEADLINE


def passives(cluster):
    active = cluster.active()
    return [node for node in cluster.nodes if node is not active and node in cluster.alive()]


def successor(cluster, old):
    """The next active, while `old` is silent."""
    def look():
        found = cluster.active(without=(old,))
        return found if found is not old else None
    return wait_for(look, 20, "another node to become active")


def description(node, key, query=""):
    status, _, data = node.client().request("GET", f"/api/v3/profiles/{key}{query}")
    return json.loads(data)["Description"] if status == 200 else None


def metric(node, name):
    text = node.client().request("GET", "/metrics")[2].decode()
    return float(re.search(rf"^{name} (\S+)$", text, re.M).group(1))


def long_poll(node, key, etag, seconds, timeout=DEADLINE):
    began = time.monotonic()
    status, headers, data = node.client(timeout=timeout).request(
        "GET", f"/api/v3/profiles/{key}", headers={"If-None-Match": etag, "Prefer": f"wait={seconds}"})
    return status, data, time.monotonic() - began
