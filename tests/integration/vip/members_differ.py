"""Members of one cluster that are not alike: links of other names, a script on one of them alone (HST-26, HST-27, CFG-13), and
members in networks of their own behind a load balancer, started with the same options but for what belongs to one node
(PRE-20, CFG-01, CFG-05, CFG-07, CFG-14, CFG-16).

usage: members_differ.py HOLDFASTD
"""
import os
import pathlib
import shutil
import sys
import tempfile

import _paths  # noqa: F401
from cluster_harness import GLOBAL_KEYS
from cluster_tools import expect, own_id, quietly
from harness import Workplace, wait_for
from vip_rig import Rig, VipCluster, enter, sh

LINKS = {1: "c0", 2: "clients", 3: "enp5s0"}
SCRIPT = """#!/bin/sh
echo "$1 $2 $3" >>{folder}/calls
case $1 in
  add) ip addr replace "$3" dev "$2" ;;
  remove) ip addr del "$3" dev "$2" 2>/dev/null || true ;;
esac
"""


def hand_over(cluster, to):
    """The role goes to this node, with the address when there is one to hold."""
    def there():
        named = {node.client().call("GET", "system/consensus/active") for node in cluster.nodes}
        if named == {own_id(to)}:
            return True
        if len(named) == 1 and "" not in named:
            cluster.ids[named.pop()].client().request("POST", f"/api/v3/system/consensus/transfer/{own_id(to)}", {})
        return False
    wait_for(lambda: quietly(there), 40, f"node {to.k} to be active", step=0.2)


def add_other_addresses(rig):
    """Each member gets a second address between members, which its kernel prefers from now on."""
    for k in LINKS:
        sh(f"ip -n {rig.ns(k)} addr add 10.88.0.3{k}/24 dev r0")
        sh(f"ip -n {rig.ns(k)} route replace 10.88.0.0/24 dev r0 src 10.88.0.3{k}")


def check_traffic(cluster):
    """CFG-13: members listen on the consensus address and on no other, and call each other from it."""
    heard = 0
    for node in cluster.nodes:
        own = node.consensus.partition(":")[0]
        rows = [line.split() for line in sh(f"ip netns exec {cluster.rig.ns(node.k)} ss -Htan").splitlines()]
        listens = {local for state, _, _, local, *_ in rows if state == "LISTEN" and local.endswith(":8093")}
        expect(listens == {node.consensus}, f"CFG-13: node {node.k} listens on {listens}")
        calls = {local.rpartition(":")[0] for state, _, _, local, other, *_ in rows
                 if state == "ESTAB" and other.endswith(":8093")}
        expect(calls <= {own}, f"CFG-13: node {node.k} calls members from {calls}")
        heard += len(calls)
    expect(heard > 0, "CFG-13: no call between members was seen")


def links_and_scripts(daemon):
    """HST-26, HST-27: each member puts the address on the link that it calls its own, by its own script or without one."""
    folder = pathlib.Path(tempfile.mkdtemp(dir="/run", prefix="holdfast-test-"))  # others may not write there
    folder.chmod(0o755)
    script, calls = folder / "move-address", folder / "calls"
    script.write_text(SCRIPT.format(folder=folder))
    script.chmod(0o755)
    try:
        with Rig() as rig, Workplace(daemon) as workplace:
            for k, name in LINKS.items():
                if name != "c0":
                    link = f"ip -n {rig.ns(k)} link set"
                    sh(f"{link} c0 down && {link} c0 name {name} && {link} {name} up")
            add_other_addresses(rig)
            cluster = VipCluster(rig, workplace)
            for node in cluster.nodes:
                node.start()
                cluster.enroll(node, str(script) if node.k == 2 else "", VirtInterface=LINKS[node.k])
            for k in (2, 3, 1):
                calls.write_text("")
                hand_over(cluster, cluster.node(k))
                wait_for(lambda: rig.holders() == [k], 20, f"node {k} alone to hold the address")
                held = sh(f"ip -n {rig.ns(k)} -o addr show dev {LINKS[k]}")
                expect(f" {rig.vip}/" in held, f"HST-26: node {k} has the address on another link than {LINKS[k]}: {held}")
                added = {line for line in calls.read_text().splitlines() if line.startswith("add ")}
                wanted = {f"add {LINKS[2]} {rig.cidr}"} if k == 2 else set()
                expect(added == wanted, f"HST-27: with the address on node {k} the script of node 2 heard {added}")
            check_traffic(cluster)
            for node in cluster.nodes:
                state = node.state_file()
                expect(state["VirtInterface"] == LINKS[node.k], f"HST-26: {state}")
                expect(state["VirtInterfaceScript"] == (str(script) if node.k == 2 else ""), f"HST-27: {state}")
    finally:
        shutil.rmtree(folder)


class TwoNetworks(Rig):
    """The third member is behind a router, with a network of its own for clients and one for members."""

    FAR = 3

    def build(self):
        super().build()
        switch, far = f"{self.prefix}-sw", self.ns(self.FAR)
        sh(f"ip netns exec {switch} sysctl -qw net.ipv4.ip_forward=1")
        for link, bridge, near, other in (("c0", "brC", "10.77.0", "10.79.0"), ("r0", "brR", "10.88.0", "10.89.0")):
            sh(f"ip -n {switch} link add {bridge}2 type bridge && ip -n {switch} link set {bridge}2 up")
            sh(f"ip -n {switch} addr add {near}.1/24 dev {bridge} && ip -n {switch} addr add {other}.1/24 dev {bridge}2")
            sh(f"ip -n {switch} link set {link}p{self.FAR} master {bridge}2")
            sh(f"ip -n {far} addr flush dev {link} && ip -n {far} addr add {other}.13/24 dev {link}")
            sh(f"ip -n {far} route add {near}.0/24 via {other}.1")
            for name in [self.ns(k) for k in range(1, self.count + 1) if k != self.FAR] + [self.client] * (link == "c0"):
                sh(f"ip -n {name} route add {other}.0/24 via {near}.1")


def green(cluster):
    """Where a load balancer sends clients: the members whose /health/active says so."""
    return [node for node in cluster.nodes
            if quietly(lambda n=node: n.client(timeout=2, authorization="").request("GET", "/health/active")[0] == 200)]


def two_networks(daemon):
    """PRE-20: wherever the role goes, the balancer finds it, and writes are on every member. CFG-01: one set of options for
    all; --static-ip, --drp-id and --ha-consensus-addr are each node's own. CFG-16: the enrolment adds nothing to them."""
    common = {"RS_HA_ID": "two-sites", "RS_HA_ADDRESS": "10.77.0.200", "RS_HA_LOAD_BALANCED": "true"}
    with TwoNetworks() as rig, Workplace(daemon) as workplace:
        cluster = VipCluster(rig, workplace)
        far = cluster.node(rig.FAR)
        far.address, far.consensus = "10.79.0.13", "10.89.0.13:8093"
        os.environ.update(common)
        try:
            for node in cluster.nodes:
                node.extra += ["--ha-consensus-addr", node.consensus]
                node.start()
        finally:
            for name in common:
                del os.environ[name]
        first = cluster.node(1)
        for node in cluster.nodes:
            body = node.client().call("GET", "system/consensus/state")
            expect((body["HaID"], body["VirtAddr"], body["LoadBalanced"]) == ("two-sites", "10.77.0.200", True), f"CFG-05: {body}")
            if node is not first:
                introduction = first.client().call("GET", "system/consensus/introduction")
                body.update({key: introduction[key] for key in GLOBAL_KEYS})
            node.client().call("POST", "system/consensus/enroll", body)
            wait_for(node.ready, 40, f"node {node.k} to serve after its enrolment")
            cluster.ids[own_id(node)] = node
        for number, node in enumerate((far, cluster.node(2), first)):
            hand_over(cluster, node)
            wait_for(lambda: green(cluster) == [node], 20, f"PRE-20: the balancer to find node {node.k} alone")
            node.client().call("POST", "profiles", {"Name": f"by-{number}"})
            for other in cluster.nodes:
                own = f"/api/v3/profiles/by-{number}?consistency=local"
                wait_for(lambda: other.client().request("GET", own)[0] == 200, 20, f"PRE-20: the write on node {other.k}")
        expect(rig.holders() == [], "CFG-14: a member took the balancer's address")
        first.kill()
        wait_for(lambda: len(green(cluster)) == 1, 30, "PRE-20: the balancer to find the next one")


def another_layer_2(daemon):
    """PRE-12: a member whose link for clients leads to another switch says so, and is never given the address."""
    with Rig() as rig, Workplace(daemon) as workplace:
        cluster = VipCluster(rig, workplace)
        cluster.form()
        first, second, apart = cluster.nodes
        switch = f"{rig.prefix}-sw"

        def trouble():
            enter(rig.ns(apart.k))
            try:
                return apart.vip_status()["Trouble"]
            finally:
                enter(rig.client)

        def move_on(leaver, taker):
            leaver.client().call("POST", "system/consensus/transfer", {})
            wait_for(lambda: rig.holders() == [taker.k], 20, f"the address to go to node {taker.k}")

        hand_over(cluster, first)
        expect(trouble() == "", f"on one switch: {trouble()}")
        sh(f"ip -n {switch} link add apart up type bridge && ip -n {switch} link set c0p{apart.k} master apart")
        first.client().call("POST", f"system/consensus/transfer/{own_id(second)}", {})
        wait_for(lambda: "layer 2" in trouble(), 30, "the member to find that it is apart")
        move_on(second, first)
        move_on(first, second)
        second.kill()
        wait_for(lambda: rig.holders() == [first.k], 30, "the address to go to the member that clients reach")
        expect("event=vip_taken" not in apart.log_text(), "it has held the address")
        sh(f"ip -n {switch} link set c0p{apart.k} master brC")
        wait_for(lambda: trouble() == "", 30, "the member to find the holder again")


def main():
    links_and_scripts(sys.argv[1])
    two_networks(sys.argv[1])
    another_layer_2(sys.argv[1])
    print("members with other links, scripts and networks make one cluster")


if __name__ == "__main__":
    main()
