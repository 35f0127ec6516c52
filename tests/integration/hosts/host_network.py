#!/usr/bin/env python3
"""Addresses as operators write them, late networks, and what clients see at the virtual IP. Needs root.

    host_network.py DAEMON HOLDFAST [TEST...]
"""
import pathlib
import subprocess
import sys
import tempfile
import types

import _paths  # noqa: F401
from cluster_tools import expect, own_id, quietly, refused, term_of
from harness import Client, Workplace, wait_for
from host_tools import findings, start_waiting, subscribe, wait_finding
from input_tools import contains, equal, status_of, write_file
from recovery_tools import Operator
from standby_vip import set_up
from steady import STEADY_ACTIVE
from vip_rig import Rig, VipCluster, sh


def front_of(rig):
    return types.SimpleNamespace(address=rig.vip, api_port=8092)


def at_virtual_ip(rig):
    return Client(rig.vip, 8092, timeout=20)


def wait_served_by(rig, node):
    wait_for(lambda: quietly(lambda: at_virtual_ip(rig).call("GET", "system/consensus/id") == own_id(node)), 10, f"node {node.k} to serve")


def executable(path, script):
    write_file(path, f"#!/bin/sh\n{script}\n").chmod(0o755)
    return str(path)


def test_unusable_addresses(rig, place, _):
    cluster = VipCluster(rig, place, STEADY_ACTIVE)
    first, mistyped, _ = cluster.nodes
    sh(f"ip netns exec {rig.ns(1)} sysctl net.ipv4.ip_nonlocal_bind=1")
    sh(f"ip -n {rig.ns(1)} addr add 10.77.7.2/24 dev c0 label c0:1")
    first.start()
    for key, value, reason in (("ConsensusAddr", "0.0.0.0:8093", "unspecified"), ("ConsensusAddr", "10.88.0.99:8093", "not an address"),
                               ("VirtAddr", "10.77.0.255/24", "broadcast"), ("VirtAddr", "10.77.0.255/32", "broadcast"),
                               ("VirtAddr", "10.77.0.0/24", "network"), ("VirtAddr", "10.66.0.1/32", "subnet")):
        refused(first, cluster.body(first, **{key: value}), 422, reason)
    cluster.enroll(first, VirtAddr="10.77.7.50/24", VirtInterface="c0:1")
    wait_for(lambda: "10.77.7.50/" in sh(f"ip -n {rig.ns(1)} addr"), 10, "the virtual IP beside a labelled address")
    equal(status_of(first.client(), "POST", "system/consensus/address", {"VirtAddr": "10.77.0.255/24"}), 422)
    first.client().call("POST", "system/consensus/address", {"VirtAddr": f"{rig.vip}/32"})
    wait_served_by(rig, first)
    for advertised, reason in (("10.77.0.99", "does not respond"), ("127.0.0.1", "no other host")):
        mistyped.address, mistyped.extra = advertised, ["--listen", "0.0.0.0"]
        mistyped.start(wait=False).address = "10.77.0.12"
        wait_for(mistyped.ready, 20, "the node to serve")
        refused(mistyped, cluster.body(mistyped), 422, reason)
        mistyped.kill()


def test_ipv6_and_a_late_address(rig, place, operator):
    rig.vip, rig.cidr = "fd77::200", "FD77:0::0200/128"
    cluster = VipCluster(rig, place, STEADY_ACTIVE)
    for node, spelling in zip(cluster.nodes, ("FD77::11", "fd77:0:0:0:0:0:0:12", "fd77::0013"), strict=True):
        node.consensus = f"[{spelling}]:8093"
        node.extra += ["--listen", node.address]
    active, late = cluster.form().settle(), cluster.node(3)
    wait_served_by(rig, active)
    expect(active.log_text().count("event=link_down") < 3, "links were rebuilt")
    late.terminate()
    sh(f"ip -n {rig.ns(3)} addr del fd77::13/64 dev c0")
    start_waiting(late, "fd77::13")
    sh(f"ip -n {rig.ns(3)} addr add fd77::13/64 dev c0")  # it cannot be bound during duplicate address detection
    wait_for(lambda: "failure tolerance 1" in operator.run(active, "status")[1], 20, "the member to return")
    wait_finding(operator, active, "error-persists", present=False)


def test_switchover_at_the_virtual_ip(rig, place, operator):
    cluster, front = VipCluster(rig, place, STEADY_ACTIVE).prioritise().form(), front_of(rig)
    active, printed = cluster.settle(), place.path / "events"
    with printed.open("w") as out:
        watcher = subprocess.Popen(operator.command(front, "events", "watch", "test.*.*"), env={}, stdout=out, stderr=out)

    def wait_watching(key):
        event = {"Type": "test", "Action": "post", "Key": key}
        wait_for(lambda: quietly(lambda: at_virtual_ip(rig).call("POST", "events", event)) is not False and key in printed.read_text(),
                 10, f"the watcher to print {key}")

    wait_watching("first")
    for move in (lambda: at_virtual_ip(rig).call("POST", "system/passive"), lambda: operator.ok(front, "ha", "transfer")):
        term, stream = term_of(active), subscribe(front, "profiles.*.*")
        response = move()
        equal(stream.receive(10), None)
        active = next(node for node in cluster.nodes if own_id(node) in response)
        wait_served_by(rig, active)
        equal(term_of(active), term + 1)
        wait_watching(f"term-{term}")
    equal(status_of(at_virtual_ip(rig), "POST", "system/consensus/leave", {}), 409)
    rig.cut(active.k)
    wait_watching("after-the-cut")
    equal(status_of(at_virtual_ip(rig), "POST", f"system/consensus/transfer/{own_id(active)}", {}), 409)
    watcher.kill()
    watcher.wait()
    contains(printed.read_text(), "reconnected")


def test_pair_at_the_virtual_ip(rig, place, operator):
    folder = tempfile.TemporaryDirectory(dir="/run", prefix="holdfast-test-")  # the guard refuses a script below /tmp
    # The script leaves a process behind that still writes to its output.
    script = executable(pathlib.Path(folder.name) / "address", f"""[ $1 = add ] || exec ip addr del $3 dev $2
ip addr replace $3 dev $2; (sleep 1; echo running && touch {place.path}/survived; sleep 60) &""")
    active, standby = set_up(rig, place, [f"RS_HA_INTERFACE_SCRIPT={script}"])
    wait_for((place.path / "survived").exists, 5, "the script's background process")
    expect(active.vip_status()["Holding"], "the script counts as failed")
    stream = subscribe(front_of(rig), "profiles.*.*")
    at_virtual_ip(rig).call("POST", "system/passive")
    equal(stream.receive(10), None)
    standby.client().call("POST", "system/active")
    wait_served_by(rig, standby)


def test_health_moves_the_role(rig, place, operator):
    cluster = VipCluster(rig, place, STEADY_ACTIVE).prioritise()
    for node in cluster.nodes:
        node.sick = place.path / f"sick-{node.k}"
        node.extra += ["--health-check", executable(place.path / f"check-{node.k}", f"test ! -e {node.sick}")]
    active = cluster.form().settle()
    for _ in range(4):
        active.sick.touch()
        wait_for(lambda former=active: rig.holders() not in ([], [former.k]), 10, "the role to move")
        contains(findings(operator, active), ("health-check-fails", f"server-{active.k}"))
        active.sick.unlink()
        active = cluster.active()
    sh(f"ip netns exec {rig.ns(active.k)} iptables -A INPUT -d {rig.vip} -j DROP")
    wait_for(lambda: rig.holders() not in ([], [active.k]), 15, "the role to leave a blocked virtual IP")
    contains(findings(operator, active), ("api-unreachable", f"server-{active.k}"))


def test_mtu_black_hole(rig, place, operator):
    cluster = VipCluster(rig, place, STEADY_ACTIVE).prioritise().form()
    active = cluster.settle()
    sh(f"ip netns exec {rig.ns(3)} iptables -A INPUT -i r0 -m length --length 1400: -j DROP")
    active.client().call("POST", "profiles", {"Name": "large", "Description": "x" * 20_000})
    wait_for(lambda: ("member-stalled", "server-3") in (findings(operator, active) or ()), 10, "the finding")
    contains(operator.run(active, "status")[1], "failure tolerance 0")
    wait_for(lambda: "MTU" in operator.run(active, "status")[1], 20, "the hint in status")
    equal(active.client().call("POST", "system/consensus/failOverSafe"), False)
    sh(f"ip netns exec {rig.ns(3)} iptables -F")
    wait_for(lambda: "failure tolerance 1" in operator.run(active, "status")[1], 20, "the member to catch up")


def main():
    for name in sys.argv[3:] or [name for name in globals() if name.startswith("test_")]:
        with Rig() as rig, Workplace(sys.argv[1]) as place:
            globals()[name](rig, place, Operator(place, sys.argv[2]))


if __name__ == "__main__":
    main()
