"""What the generator and the test of the stored data sets share.

A set is data/RELEASE-MODE.tar.gz. It holds the base roots n1, n2, ... or the folder backup, and expected.json with the
responses of the release that wrote it. All keys and passwords in it were made for this test.
"""
import hashlib
import json
import os
import pathlib
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "harness"))

import _paths  # noqa: E402, F401
import pair_tools
from cluster_tools import expect, url_of
from harness import Workplace
from timing import DEADLINE
from trust_tools import DAY, Clock

DATA = pathlib.Path(__file__).resolve().parent / "data"
# Members store their addresses, so each set has a fixed network. The harness gives no other test these networks or ports.
NETWORKS = {
    "0.1.0-standalone": "127.250.1",
    "0.1.0-cluster": "127.250.2",
    "0.2.0-standalone": "127.250.3",
    "0.2.0-cluster": "127.250.4",
    "0.2.0-pair": "127.250.5",
    "0.2.0-backup": "127.250.6",
    "0.3.0-standalone": "127.250.7",
    "0.3.0-cluster": "127.250.8",
    "0.3.0-pair": "127.250.9",
    "0.3.0-backup": "127.250.10",
    "0.3.0-addresses": "10.250.11",  # one member with virtual IPs, in a network namespace of its own
    "0.4.0-standalone": "127.250.12",
    "0.4.0-cluster": "127.250.13",
    "0.4.0-pair": "127.250.14",
    "0.4.0-backup": "127.250.15",
    "0.5.0-standalone": "127.250.16",
    "0.5.0-cluster": "127.250.17",
    "0.5.0-pair": "127.250.18",
    "0.5.0-backup": "127.250.19",
    "0.6.0-standalone": "127.250.20",
    "0.6.0-cluster": "127.250.21",
    "0.6.0-pair": "127.250.22",
    "0.6.0-backup": "127.250.23",
}
VIRTUAL_IPS = ("10.250.11.200/24", "10.250.12.200/24")
API_PORT, CONSENSUS_PORT = 9742, 9743
# 2020-01-01. The generator sets the clock back to this date, so that the sets are old by any host's clock.
WRITTEN_AT = 1_577_836_800


class StoredSet(Workplace):
    """The folder and processes of one set. With `clock_shift`, their clock starts `days` after WRITTEN_AT."""

    def __init__(self, name, daemon, holdfast, clock_shift, days):
        super().__init__(daemon)
        self.name, self.holdfast, self.wrapper = name, holdfast, ()
        self.release, self.mode = name.split("-")
        self.archive = DATA / f"{name}.tar.gz"
        if clock_shift:
            clock = Clock(clock_shift, self.path)
            clock.set((WRITTEN_AT - time.time()) / DAY + days)
            self.wrapper = clock.wrapper

    def add_nodes(self, count, *options):
        for number in range(1, count + 1):
            extra = ["--drp-id", f"server-{number}", *options]
            if self.mode == "pair":
                extra += pair_tools.options(self.nodes[0] if self.nodes else None)
            address = f"{NETWORKS[self.name]}.{number}"
            node = self.node(f"n{number}", address=address, api_port=API_PORT, consensus_port=CONSENSUS_PORT, extra=extra)
            node.wrapper = self.wrapper

    def cli(self, *words):
        variables = {"HOME": str(self.path), "PATH": os.environ["PATH"], "RS_ENDPOINT": url_of(self.nodes[0])}
        command = [*self.wrapper, self.holdfast, "--insecure", *words]
        done = subprocess.run(command, env=variables, capture_output=True, text=True, timeout=DEADLINE, check=False)
        expect(done.returncode == 0, f"holdfast {words}: {done.stdout}{done.stderr}")
        return done.stdout

    def stop(self):
        for node in self.nodes:
            expect(node.terminate() == 0, f"{node.address} exited with {node.process.returncode}")


def add_interfaces():
    """For the set `addresses`: one link for each virtual IP. Call it only in a new network namespace."""
    commands = ["link add c0 type veth peer name c1", "addr add 10.250.11.1/24 dev c0", "addr add 10.250.12.1/24 dev c1",
                "link set c0 up", "link set c1 up", "link set lo up"]
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


def read(client, path):
    """One response from the node's own store, as expected.json records it."""
    status, headers, body = client.request("GET", f"/api/v3/{path}{'&' if '?' in path else '?'}consistency=local")
    if status != 200:
        return {"status": status}
    if headers["content-type"].startswith("application/json"):
        value = json.loads(body)
        if path.startswith("kv?"):  # the cursor and revision of a list change with every write
            value = value["Keys"]
        return {"json": value}
    return {"size": len(body), "sha256": hashlib.sha256(body).hexdigest()}
