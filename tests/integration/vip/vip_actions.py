"""What can happen to a node that holds the virtual address, and one trial of it: how long until a client's next
acknowledged write, and how long two nodes held the address."""
import os
import pathlib
import signal
import socket
import struct
import subprocess
import sys
import time

from harness import wait_for
from vip_rig import sh

KERNEL_LIFETIME = 3.0  # promised; valid_lft is 2 s, for the kernel drops an address up to half a second late


# Each takes (cluster, node) and returns what undoes it.

def kill_daemon(_, node):
    node.signal(signal.SIGKILL)
    return lambda: restart(node)


def kill_guard(_, node):
    os.kill(node.guard()[0], signal.SIGKILL)
    return lambda: None


def kill_both(_, node):
    for pid in (*reversed(node.guard()), node.process.pid):
        os.kill(pid, signal.SIGKILL)
    return lambda: restart(node)


def stop_daemon(_, node):
    node.signal(signal.SIGSTOP)
    return lambda: node.signal(signal.SIGCONT)


def stop_guard(_, node):
    os.kill(node.guard()[0], signal.SIGSTOP)
    return lambda: None  # it is replaced


def stop_both(_, node):
    guard = node.guard()[0]
    node.signal(signal.SIGSTOP)
    os.kill(guard, signal.SIGSTOP)
    return lambda: node.signal(signal.SIGCONT)


def terminate(_, node):
    stopped = node.count_stops()
    node.signal(signal.SIGTERM)

    def undo():
        node.finish(stopped)
        node.start()
    return undo


def cut(cluster, node):
    cluster.rig.cut(node.k)
    return lambda: cluster.rig.cut(node.k, on=False)


def lose_carrier(cluster, node):
    cluster.rig.port(node.k, "c0", "down")
    return lambda: cluster.rig.port(node.k, "c0", "up")


def link_down(cluster, node):
    """The kernel takes the node's own IPv6 address off; its network service puts it on again."""
    link = f"ip -n {cluster.rig.ns(node.k)} link set c0"
    sh(f"{link} down")
    return lambda: sh(f"{link} up && ip -n {cluster.rig.ns(node.k)} addr replace fd77::1{node.k}/64 dev c0 nodad")


def delete_address(cluster, node):
    for vip, link in cluster.rig.vips().items():
        sh(f"ip -n {cluster.rig.ns(node.k)} addr del {vip}/{128 if ':' in vip else 32} dev {link}")
    return lambda: None


def replace_interface(cluster, node):
    rig = cluster.rig
    sh(f"ip -n {rig.ns(node.k)} link del c0")
    rig.plug(rig.ns(node.k), node.k, "c0", "brC", f"10.77.0.1{node.k}/24", f"fd77::1{node.k}/64")
    for name in [rig.client, *(rig.ns(k) for k in range(1, rig.count + 1))]:
        sh(f"ip -n {name} neigh flush all")  # nobody announces the node's own address
    return lambda: None


def kill_keeper(_, node):
    """No guard can be made any more: the daemon hands over and asks to be started again."""
    os.kill(node.guard()[1], signal.SIGKILL)
    return lambda: restart(node)


def stop_keeper(_, node):
    keeper = node.guard()[1]
    os.kill(keeper, signal.SIGSTOP)
    return lambda: os.kill(keeper, signal.SIGCONT)


def quit_all(_, node):
    """As `^\\` in a terminal does it, or `pkill`."""
    node.signal(signal.SIGQUIT, guard=True)
    return lambda: restart(node)


def claim_for(rig, seconds, rate=20_000):
    """So many frames a second that claim the address for the client's MAC. How many there were."""
    sent, began = 0, time.monotonic()
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as out:
        out.bind(("c0", 0x0806))
        mac, ip = out.getsockname()[4], socket.inet_aton(rig.vip)
        frame = b"\xff" * 6 + mac + b"\x08\x06" + struct.pack(">HHBBH", 1, 0x0800, 6, 4, 2) + mac + ip + mac + ip
        while (now := time.monotonic() - began) < seconds:
            while sent < rate * now:
                out.send(frame)
                sent += 1
            time.sleep(0.001)
    return sent


def claims(cluster, _):
    """A loop in the network, or one hostile host."""
    pid = os.fork()
    if pid == 0:
        try:
            claim_for(cluster.rig, 3)
        finally:
            os._exit(0)
    return lambda: os.waitpid(pid, 0)


def network_lock(*_):
    """Somebody else holds the kernel's lock for two seconds: the reset of a card, a container host that cleans up."""
    holder = subprocess.Popen([sys.executable, pathlib.Path(__file__).with_name("network_lock.py"), "2"],
                              stdout=subprocess.PIPE, text=True)
    word = holder.stdout.readline().strip()
    if word != "held":
        raise AssertionError(f"the network lock: {word}")
    return holder.wait


def refuse_addresses(cluster, node):
    """The kernel takes the address off and puts none on (IPv6)."""
    ns, k = cluster.rig.ns(node.k), node.k
    switch = f"ip netns exec {ns} sysctl -qw net.ipv6.conf.c0.disable_ipv6="
    sh(switch + "1")
    return lambda: sh(f"{switch}0 && ip -n {ns} addr add fd77::1{k}/64 dev c0 nodad")


FAULTS = {
    "SIGKILL daemon": kill_daemon, "SIGKILL guard": kill_guard, "SIGKILL both": kill_both,
    "SIGSTOP daemon": stop_daemon, "SIGSTOP guard": stop_guard, "SIGSTOP both": stop_both,
    "SIGTERM": terminate, "silent cut": cut, "carrier lost": lose_carrier, "link set down": link_down,
    "address deleted": delete_address, "interface replaced": replace_interface,
}
# Of the guard, its keeper, and what the two depend on.
GUARD_FAULTS = {
    "SIGKILL keeper": kill_keeper, "SIGSTOP keeper": stop_keeper, "SIGQUIT all": quit_all,
    "20,000 claims/s": claims, "network lock held": network_lock,
}
IPV6_FAULTS = {"addresses refused": refuse_addresses}
ALL_FAULTS = {**FAULTS, **GUARD_FAULTS, **IPV6_FAULTS}
KEEPS_ROLE = {"SIGSTOP keeper", "20,000 claims/s", "network lock held"}  # nothing is wrong with the holder
TWO_FAULTS = {"SIGKILL both"}  # nobody is left but the kernel
STAYS = {"SIGKILL guard", "SIGSTOP guard", "address deleted", "interface replaced", *KEEPS_ROLE}  # may keep its role


def restart(node):
    node.wait_end(10)
    wait_for(lambda: node.guard() == (None, None), 10, "the guard of the killed daemon to end")
    node.start()


def all_ready(cluster):
    for node in cluster.nodes:
        wait_for(node.ready, 30, f"node {node.k} to serve")


def trial(cluster, watch, writer, name):
    """One fault on the active node; (gap, time with two holders) in seconds."""
    node = cluster.active(40)
    writer.wait_after(time.monotonic(), 20)
    epoch, moment = node.vip_status()["Epoch"], time.monotonic()
    undo = ALL_FAULTS[name](cluster, node)
    cluster.fault_at = moment
    # The first acknowledgement may still be one of before: what counts is the longest silence that follows.
    time.sleep(1.2)  # as long as any of them takes to show itself
    if name not in STAYS:
        def moved():
            holders = watch.changes()[-1][1]
            return holders and node.k not in holders
        wait_for(moved, 20, f"the address to be with another node alone after {name}")
    writer.wait_after(time.monotonic(), 30)
    gap = writer.longest_gap(moment)
    undo()
    all_ready(cluster)
    after = cluster.active(40)
    if name in KEEPS_ROLE and (after is not node or after.vip_status()["Epoch"] != epoch):
        raise AssertionError(f"{name}: the role moved from node {node.k}, which was well, to node {after.k}")
    overlap, moments = watch.overlap(since=moment)
    return gap, overlap, moments, node
