"""A listener that fails leaves the others working, costs its duty, and recovers by itself. Needs root.

    listeners.py DAEMON CLI
"""
import json
import socket
import sys

import _paths  # noqa: F401
from boot_tools import BootClient
from cluster_harness import STEADY
from cluster_tools import Cli, expect, quietly
from harness import Client, Workplace, need_program, wait_for
from pair_tools import by_commands, wait_whole
from standby_vip import drop_in
from vip_rig import Rig, VipCluster, enter, sh

API, BOOT, ETCD = 8092, 8090, 2379
IP_FREEBIND = 15


def occupy(rig, node, address, port):
    """The socket of another program on that member."""
    enter(rig.ns(node.k))
    other = socket.socket()
    enter(rig.client)
    other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    other.setsockopt(socket.IPPROTO_IP, IP_FREEBIND, 1)
    other.bind((address, port))
    other.listen()
    return other


def wait_serving(address, *ports):
    def serves(port):
        client = (BootClient if port == BOOT else Client)(address, port, timeout=2)
        return client.request("GET", {API: "/health/ready", BOOT: "/holdfast.ipxe", ETCD: "/health"}[port])[0] == 200
    wait_for(lambda: quietly(lambda: all(map(serves, ports))), 30, f"ports {ports} of {address}")


def wait_finding(cli, node, text, present=True):
    def found():
        report = cli.run(node, "ha", "doctor")[1]
        return report and present == any(one["Rule"] == "listener-failed" and text in one["What"]
                                         for one in json.loads(report)["Findings"])
    wait_for(found, 30, f"a finding on {text} to be {'present' if present else 'gone'}", step=0.5)


def busy_virtual_port(rig, cluster, cli):
    """While all members have the fault, the other ports work. Then the role goes to the first member without it."""
    others = {node: occupy(rig, node, rig.vip, BOOT) for node in cluster.nodes}
    cluster.form()
    wait_serving(rig.vip, API, ETCD)
    active = cluster.active()
    wait_finding(cli, active, f"{rig.vip}:{BOOT}")
    repaired = next(node for node in reversed(cluster.nodes) if node is not active)
    others[repaired].close()
    wait_for(lambda: rig.holders() == [repaired.k], 30, "the role to move to the repaired member")
    wait_serving(rig.vip, API, ETCD, BOOT)
    for other in others.values():
        other.close()
    wait_finding(cli, repaired, "", present=False)


def busy_ports_at_a_restart(rig, cluster, cli):
    node = next(one for one in cluster.nodes if one is not cluster.active())
    for address, port, working in ((node.address, ETCD, (API, BOOT)), (rig.vip, API, (API, BOOT, ETCD))):
        node.terminate()
        with occupy(rig, node, address, port):
            node.start()
            wait_serving(node.address, *working)
            wait_finding(cli, node, f"{address}:{port}")
            bound = sh(f"ip netns exec {rig.ns(node.k)} ss -Hltn")
            expect(f"{rig.vip}:{BOOT}" in str(bound), bound)
        wait_serving(node.address, API, BOOT, ETCD)
        wait_finding(cli, node, "", present=False)


def blocked_port(rig, cluster, cli):
    active = cluster.active()
    sh(f"ip netns exec {rig.ns(active.k)} iptables -A INPUT -p tcp -d {rig.vip} --dport {ETCD} -j DROP")
    wait_for(lambda: rig.holders() not in ([], [active.k]), 30, "the role to leave the blocked member")
    wait_serving(rig.vip, API, BOOT, ETCD)
    wait_finding(cli, active, "--etcd-port")


def busy_port_on_a_standby(rig, place, cli):
    first, second = VipCluster(rig, place).nodes
    second.extra += ["--listen", second.address]
    first.start(drop_in(rig, False))
    with occupy(rig, second, rig.vip, API):
        second.start(drop_in(rig, True))
        wait_whole(first, second)
        wait_finding(cli, first, f"{rig.vip}:{API}")
    wait_finding(cli, first, "", present=False)
    by_commands(first, second)
    wait_serving(rig.vip, API)


def main(daemon, holdfast):
    need_program("iptables")
    with Workplace(daemon) as place, Rig(3) as rig:
        cluster = VipCluster(rig, place, [*STEADY, "--boot-port", str(BOOT), "--etcd-port", str(ETCD)])
        for node in cluster.nodes:
            node.extra += ["--listen", node.address]
        for case in (busy_virtual_port, busy_ports_at_a_restart, blocked_port):
            case(rig, cluster, Cli(holdfast, place.path / "home"))
    with Workplace(daemon) as place, Rig(2) as rig:
        busy_port_on_a_standby(rig, place, Cli(holdfast, place.path / "home"))


if __name__ == "__main__":
    main(*sys.argv[1:])
