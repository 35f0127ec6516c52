"""A cluster that release 0.4.0 founded keeps its certificates until it is switched to the API CA. One of 0.5.0 gets a
successor of its CA only once the upgrade is finished.

    ca_switch.py DAEMON HOLDFAST
"""
import json
import os
import subprocess
import sys

from stored_data import claim, start  # first, because it adds the harness to the path

# isort: split
from ca_tools import accepts, export, fingerprint, ok, presented
from cluster_harness import STEADY
from cluster_tools import Cli, expect, quietly
from harness import wait_for
from stored_set import StoredSet
from timing import DEADLINE

OWN = "node.holdfast.internal"


def unpack(place):
    subprocess.run(["tar", "--no-same-owner", "--warning=no-timestamp", "-xpzf", place.archive, "-C", place.path], check=True)
    place.add_nodes(len(json.loads((place.path / "expected.json").read_text())["ids"]), *STEADY)


def check_successor(place, cli):
    unpack(place)
    first = place.nodes[0]
    start(place)
    wait_for(lambda: quietly(lambda: first.client().call("POST", "profiles", {"Name": "ready"})), DEADLINE, "an active member")
    code, _, err = cli.run(first, "system", "certs", "ca", "--prepare-successor")
    expect(code == 1 and "ha upgrade --finish" in err, err)
    wait_for(lambda: cli.run(first, "ha", "upgrade", "--finish")[0] == 0, DEADLINE, "the new log format")
    successor = json.loads(ok(cli, first, "system", "certs", "ca", "--prepare-successor"))["Successor"]
    ok(cli, first, "system", "certs", "ca", "--use-successor", successor)
    new = export(cli, first, "new")
    expect(all(accepts(new, node, select=OWN) for node in place.nodes), "a member has not switched")


def check_switch(place, cli):
    unpack(place)
    first, second, absent = place.nodes
    stored = json.loads((first.root / "raft/certificate.json").read_text())["Cert"]
    start(place)
    wait_for(lambda: quietly(lambda: first.client().call("POST", "profiles", {"Name": "ready"})), DEADLINE, "an active member")
    code, _, err = cli.run(first, "system", "certs", "ca", "--use")
    expect(code == 1 and "ha upgrade --finish" in err, err)
    wait_for(lambda: cli.run(first, "ha", "upgrade", "--finish")[0] == 0, DEADLINE, "the new log format")
    old = export(cli, first, "old")
    expect(old.read_text() == stored, "the upgrade changed the export")

    ok(cli, second, "system", "certs", "ca", "--prepare")
    both = export(cli, first, "both", "--members")
    address = first.state_file()["VirtAddr"]
    expect(all(presented(node) == stored and accepts(both, node, address) for node in place.nodes), "--prepare changed a certificate")
    absent.terminate()
    wait_for(lambda: cli.run(second, "system", "certs", "ca", "--use")[0] == 0, DEADLINE, "the switch")
    expect(all(accepts(both, node) and accepts(both, node, select=OWN) for node in (first, second)), "a member has not switched")
    expect(not accepts(old, first, address), "the self-signed certificate is still in use")
    absent.start(wait=False)
    wait_for(lambda: accepts(both, absent) and accepts(both, absent, select=OWN), DEADLINE, "the returning member to switch")
    ok(Cli(place.holdfast, place.path / "pinned"), first, "--fingerprint", fingerprint(stored), "info", "get")
    before = presented(first)
    ok(cli, first, "system", "certs", "ca", "--use")
    expect(presented(first) == before, "repeating the command changed the certificate")


if __name__ == "__main__":
    daemon, holdfast = map(os.path.abspath, sys.argv[1:3])
    for name, check in (("0.4.0-cluster", check_switch), ("0.5.0-cluster", check_successor)):
        with claim(name), StoredSet(name, daemon, holdfast, None, 0) as stored_set:
            check(stored_set, Cli(holdfast, stored_set.path / "home"))
