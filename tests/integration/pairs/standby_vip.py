#!/usr/bin/env python3
"""A pair set up by the variables of a drop-in file serves on its virtual address, and takes it along.

    standby_vip.py DAEMON

Needs root: the two nodes and their client have namespaces of their own. Covers PRE-02, SYN-01, SYN-02, SYN-03, VIP-07,
CFG-12 and D-04.
"""
import pathlib
import sys
import tempfile
import time
import types

import _paths  # noqa: F401
from cluster_tools import expect, quietly
from console_tools import Stream
from harness import Client, Workplace, wait_for
from pair_tools import LIMIT, PLANNED, TOKEN, Writers, become, has, names_on, shown, wait_whole
from timing import figure, sized
from vip_faults import SCRIPT
from vip_rig import Rig, VipNode, Watch, sh

FILE = b"x" * 100_000
MOST_GAP = 5  # seconds without the address in a planned switch, on a busy machine


def drop_in(rig, passive):
    """What `systemctl edit holdfastd` gets on each of the nodes."""
    return ["env", "RS_HA_ENABLED=true", "RS_HA_ID=site-a", f"RS_HA_ADDRESS={rig.cidr}", "RS_HA_INTERFACE=c0",
            f"RS_HA_TOKEN={TOKEN}", f"RS_HA_PASSIVE={str(passive).lower()}"]


def at_address(rig, method="GET", path="/api/v3/info", body=None):
    return Client(rig.vip, 8092, timeout=3).request(method, path, body)[0]


def serves(rig, node, name):
    """Whoever holds the address takes writes there."""
    return rig.holders() == [node.k] and at_address(rig, "POST", "/api/v3/profiles", {"Name": name}) in (201, 409)


def set_up(rig, place, more=()):
    """SYN-01 to -03: the first as usual, then with the variables; the other one with the same and `passive`."""
    first, second = (VipNode(rig, k, place.daemon, place.path / f"n{k}") for k in (1, 2))
    place.nodes.extend((first, second))
    first.start()
    first.client().call("POST", "profiles", {"Name": "from before"})
    first.client().call("POST", "files/before.img", FILE, {"Content-Type": "application/octet-stream"})
    expect(first.terminate() == 0, "a clean end")
    first.start(wrapper=[*drop_in(rig, False), *more], wait=False)
    wait_for(lambda: quietly(lambda: serves(rig, first, "first")), LIMIT, "SYN-02: the first node to serve on the address")
    second.start(wrapper=[*drop_in(rig, True), *more], wait=False)
    wait_whole(first, second)  # it finds the active at the address
    expect(wait_for(rig.holders, 5, "a holder of the address") == [1], "a standby does not take the address")
    wait_for(lambda: has(second, "from%20before"), 20, "SYN-05: the data of the first node")
    copy = second.root / "tftpboot/files/before.img"
    wait_for(lambda: copy.exists() and copy.read_bytes() == FILE, 20, "SYN-05: the file of the first node")
    expect([node.state_file()["Passive"] for node in (first, second)] == [False, True], "SYN-04: who is passive")
    return first, second


def beside_a_holder(rig, active, other):
    """VIP-07: a promoted node leaves the address alone while another host answers for it, and says which."""
    # A node that has just rejoined opens its stream once more, and briefly refuses a promotion.
    active.client().call("POST", "profiles", {"Name": "settled"})
    wait_for(lambda: has(other, "settled"), 20, "the standby to have the write")
    wait_whole(active, other)
    active.kill()
    wait_for(lambda: not rig.holders(), 20, "the dead node's address to go")
    sh(f"ip -n {rig.client} addr add {rig.vip}/32 dev c0")
    become(other, "active")
    mac = sh(f"ip -n {rig.client} -br link show c0").split()[2]
    wait_for(lambda: f"still held by {mac}" in str(shown(other)), 20, "the promoted node to name the holder")
    expect(not rig.holders(), "VIP-07: the address is on two hosts")
    sh(f"ip -n {rig.client} addr del {rig.vip}/32 dev c0")
    wait_for(lambda: quietly(lambda: serves(rig, other, "free")), 20, "the promoted node to take the address once it is free")


def planned_under_load(rig, watch, active, other):
    """VIP-07: clients that know the address alone write through a switch by each way, and lose nothing. Returns the roles then."""
    by_address = types.SimpleNamespace(client=lambda: Client(rig.vip, 8092, timeout=sized(2, 0.5)))
    with Writers([by_address], pause=sized(0.03, 0.005)) as writers:
        for way in PLANNED:
            writers.wait_more()
            began = time.monotonic()
            taken = active.log_text().count("event=vip_taken")
            way(active, other)
            wait_for(lambda: quietly(lambda: serves(rig, other, way.__name__)), 20, f"VIP-07: the address to move {way.__name__}")
            figure(f"pair: virtual address unheld in a switch {way.__name__.replace('_', ' ')}", watch.unheld(began), at_most=MOST_GAP)
            wait_whole(other, active)
            expect(active.log_text().count("event=vip_taken") == taken, "the demoted node took the address again after its release")
            expect(shown(other)["State"] == "Up", f"the active node's state: {shown(other)}")
            active, other = other, active
        writers.wait_more()
    expect(set(writers.written) <= names_on(active), "a write to the address was acknowledged and is lost")
    return active, other


def active_since_ms(node):
    with Stream(node) as stream:
        stream.do(Do="watch", Kinds=["node"], EveryMs=250)
        return stream.until(lambda: stream.of_kind("node", Active=True), "a sample of the active node")[-1]["ActiveSinceMs"]


def after_a_kill(rig, active, other):
    active.kill()
    killed_ms = time.time() * 1000
    become(other, "active")
    wait_for(lambda: active_since_ms(other) >= killed_ms, 20, "the time in the role to count from the promotion")
    wait_for(lambda: quietly(lambda: serves(rig, other, "killed")), 20, "VIP-07: the address to move after a kill")
    active.start(wrapper=drop_in(rig, False), wait=False)
    wait_whole(other, active)
    return other, active


def by_script(rig, place):
    """CFG-12: RS_HA_INTERFACE_SCRIPT moves the address of a pair."""
    with tempfile.TemporaryDirectory(dir="/run", prefix="holdfast-test-") as folder:  # others could write to the workplace
        script = pathlib.Path(folder, "move-address")
        script.parent.chmod(0o755)
        script.write_text(SCRIPT.format(folder=place.path))
        script.chmod(0o755)
        active, other = set_up(rig, place, [f"RS_HA_INTERFACE_SCRIPT={script}"])
        PLANNED[0](active, other)
        wait_for(lambda: quietly(lambda: serves(rig, other, "moved")), 20, "CFG-12: the script to move the address")
        made = (place.path / "calls").read_text().splitlines()
        wanted = [f"{node.k} 3 {word} c0 {rig.cidr}" for node, word in ((active, "add"), (active, "remove"), (other, "add"))]
        later = iter(made)
        expect(all(one in later for one in wanted), f"CFG-12: the script was called so: {made}")
        for node in (active, other):
            node.terminate()


def main():
    with Rig(2) as rig, Workplace(sys.argv[1]) as place:
        active, other = set_up(rig, place)
        watch = Watch(rig, place.path / "holders")
        active, other = after_a_kill(rig, *planned_under_load(rig, watch, active, other))
        beside_a_holder(rig, active, other)
        watch.stop()
        overlap, moments = watch.overlap()
        expect(overlap == 0, f"both nodes held the address for {overlap:.3f} s: {moments}")
    with Rig(2) as rig, Workplace(sys.argv[1]) as place:
        by_script(rig, place)


if __name__ == "__main__":
    main()
