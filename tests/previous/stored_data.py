"""Opens the data that earlier releases wrote (see generate.py) and compares it with what those releases returned.

The programs run on the host's clock, by which the stored certificates, roots and tokens have expired. With CLOCK_SHIFT.SO the
standalone sets run on the day they were written, so that their tokens are checked too. A clock set back costs too much CPU for all sets.
"""
import argparse
import ctypes
import json
import os
import pathlib
import socket
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "harness"))

import _paths  # noqa: E402, F401
from cluster_harness import STEADY
from cluster_tools import expect, own_id, peer_ids, quietly
from etcd_gate import expect_etcd_gated, expect_etcd_works, serve_etcd
from harness import USER, skip_part, wait_for
from pair_tools import become, has, wait_whole
from stored_etcd import read_etcd
from stored_format_5 import read_api_ca
from stored_format_6 import check_orders
from stored_set import NETWORKS, VIRTUAL_IPS, StoredSet, add_interfaces, read
from timing import DEADLINE

TOKEN_DAYS = 365
CLONE_NEWNET = 0x40000000


def differences(old, new, where):
    """A later release may add fields to an object, but no params."""
    if isinstance(old, dict) and isinstance(new, dict) and old.keys() <= new.keys() and not where.endswith("/Params"):
        for key in old:
            yield from differences(old[key], new[key], f"{where}/{key}")
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for index, pair in enumerate(zip(old, new, strict=True)):
            yield from differences(*pair, f"{where}/{index}")
    elif old != new:
        yield f"{where}: was {old!r:.400}, is {new!r:.400}"


def compare(node, expected):
    client = node.client()
    found = [line for path, old in expected["responses"].items() for line in differences(old, read(client, path), path)]
    if "etcd" in expected:
        found += differences(expected["etcd"], read_etcd(node, expected["etcd"]["keys"]), "etcd")
    expect(not found, f"{node.address} differs:\n" + "\n".join(found))
    if expected["token"]:
        holder = node.client(authorization=f"Bearer {expected['token']}")
        expect("json" in read(holder, "profiles/snapshot"), f"{node.address} refuses the stored token")


def check_password(node, login):
    user = node.client(authorization=login)
    expect("json" in read(user, "profiles/snapshot"), f"{node.address} refuses a stored password")
    expect(read(user, "tasks/snapshot") == {"status": 403}, f"{node.address} grants more than the stored role")


def write_and_compare(nodes, expected):
    """A node that has applied the new write has applied everything before it."""
    profiles = expected["responses"]["profiles"]["json"]
    name = f"written-{len(profiles):02}"  # sorts last

    def write():
        return nodes[0].client().call("POST", "profiles", {"Name": name}, {"Idempotency-Key": name})

    profiles.append(wait_for(lambda: quietly(write), 30, "an active node to accept a write", step=0.1))
    for node in nodes:
        wait_for(lambda n=node: has(n, name), 30, f"the new write on {node.address}", step=0.1)
        compare(node, expected)


def start(place):
    for node in place.nodes:
        node.start(wait=False)
    wait_for(lambda: [node.ready() for node in place.nodes][0], 30, "the first node to serve", step=0.2)  # raises if any exits
    first = place.nodes[0].client()
    token = wait_for(lambda: quietly(lambda: first.call("GET", f"users/{USER}/token?ttl=1d")), 30, "a token", step=0.2)["Token"]
    for node in place.nodes:
        node.authorization = f"Bearer {token}"  # saves a password hash on each node after each start
    if place.mode == "pair":
        wait_whole(*place.nodes)


def drop_past_revisions(expected):
    """A restore and a pair's unplanned failover compact the etcd keyspace."""
    if "etcd" in expected:
        expected["etcd"]["keys"] = {"0": expected["etcd"]["keys"]["0"]}


def restore(place, expected):
    place.add_nodes(1)
    serve_etcd(place.nodes[0])
    folder, node = place.path / "backup", place.nodes[0]
    report = place.cli("backup", "verify", folder)
    expect("sound" in report, report)
    key = () if "param-secret" in expected else ("--recovery-key", place.path / "recovery.key")
    place.cli("restore", folder, "--to", "latest", "--base-root", node.root, *key)
    start(place)
    if not key:
        node.client().call("PUT", "system/param-secret", json.dumps(expected["param-secret"]))
    expect(own_id(node) not in expected["ids"], "the restored node has the identity of a member")
    expected["token"] = None  # a restored node has new secrets
    drop_past_revisions(expected)
    for path, response in expected["responses"].items():  # and no keys with a lifetime
        if path.endswith("/expiring"):
            expected["responses"][path] = {"status": 404}
        elif path.startswith("kv?"):
            response["json"] = [row for row in response["json"] if not row.get("TtlMs")]


def holds_virtual_ips():
    listed = subprocess.check_output(["ip", "-o", "addr"], text=True)
    return all(f" {cidr.partition('/')[0]}/32 " in listed for cidr in VIRTUAL_IPS)


def enter_new_network():
    """For good. False if this process may not."""
    if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        return False
    add_interfaces()
    return True


def check(place, token_valid):
    subprocess.run(["tar", "--no-same-owner", "--warning=no-timestamp", "-xpzf", place.archive, "-C", place.path], check=True)
    expected = json.loads((place.path / "expected.json").read_text())
    if not token_valid:
        expected["token"] = None
    if place.mode == "backup":
        restore(place, expected)
    else:
        place.add_nodes(len(expected["ids"]), *(STEADY if place.mode == "cluster" else ()))
        for node in place.nodes:
            serve_etcd(node)
        start(place)
        expect([own_id(node) for node in place.nodes] == expected["ids"], "a node changed its identity")
    write_and_compare(place.nodes, expected)
    for node in place.nodes:
        check_password(node, expected["logins"][0])
    if place.mode == "cluster":
        expect(all(peer_ids(node) == sorted(expected["ids"]) for node in place.nodes), "the membership changed")
    if "api-ca" in expected:
        expect(read_api_ca(place) == expected["api-ca"], "clients would need another CA file")
    if place.mode == "cluster" and "etcd" not in expected:
        expect_etcd_gated(place.nodes[-1])
        client = place.nodes[0].client()
        wait_for(lambda: quietly(lambda: client.call("POST", "system/consensus/finishUpgrade", {})), 30, "the new log format", step=0.2)
    if place.mode == "addresses":
        wait_for(holds_virtual_ips, 30, "both virtual IPs", step=0.2)
    else:
        expect_etcd_works(place.nodes[-1])
    place.stop()
    start(place)
    write_and_compare(place.nodes, expected)
    check_password(place.nodes[-1], expected["logins"][1])
    if place.mode == "pair":
        active, standby = place.nodes
        wait_whole(active, standby)
        active.kill()
        become(standby, "active")
        drop_past_revisions(expected)
        write_and_compare([standby], expected)
    check_orders(place.nodes[-1].client(), expected)
    # A member that cannot read its own log sets it aside and copies another member's, which would hide the failure.
    set_aside = [path for pattern in ("**/*.damaged-*", "*/diverged/*", "*/tftpboot/.holdfast/bad/*") for path in place.path.glob(pattern)]
    expect(not set_aside, f"stored data was set aside: {set_aside}")


def claim(name):
    """Waits until no other run uses the addresses of this set. Closing the socket releases them."""
    lock = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    wait_for(lambda: quietly(lambda: lock.bind(f"\0holdfast-stored-{name}") is None), DEADLINE, f"the addresses of {name}", step=0.2)
    return lock


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("holdfastd", type=os.path.abspath)
    parser.add_argument("holdfast", type=os.path.abspath)
    parser.add_argument("clock_shift", type=os.path.abspath, nargs="?", metavar="CLOCK_SHIFT.SO")
    parser.add_argument("--days", type=float, help="run all sets at this age, under CLOCK_SHIFT.SO")
    parser.add_argument("--only", default="", metavar="PREFIX", help="the sets whose names begin so, such as 0.2.0 or 0.2.0-pair")
    given = parser.parse_args()
    names = [name for name in NETWORKS if name.startswith(given.only)]
    expect(names, f"no set begins with {given.only}; choose from {list(NETWORKS)}")
    for name in names:
        if name.endswith("addresses") and not enter_new_network():
            skip_part(f"{name} needs root")
            continue
        shift = given.clock_shift if given.days is not None or name.endswith("standalone") else None
        days = given.days or 0.01
        with claim(name), StoredSet(name, given.holdfastd, given.holdfast, shift, days) as place:
            check(place, token_valid=shift and days < TOKEN_DAYS)
        print(f"{name}: passed", flush=True)


if __name__ == "__main__":
    main()
