"""`ha address`, `ha leave` and `ha dissolve` on a cluster that is written to (C-18, B-16): no write is lost. With --real-address
(root) the address is on a link, by netlink and by a script: it never has two holders.
"""
import contextlib
import copy
import itertools
import pathlib
import shutil
import signal
import tempfile
import threading
import uuid

import pytest

from cluster_harness import STEADY, Cluster, serve
from cluster_tools import Cli, expect, own_id, peer_ids, peers, quietly, wait_member
from harness import USER, Workplace, wait_for
from members_differ import SCRIPT, hand_over
from steady import freeze
from timing import sized
from vip_rig import Rig, VipCluster, Watch, sh


@contextlib.contextmanager
def writing(nodes, last):
    """A client at each node. Every write that was acknowledged is on `last` in the end."""
    written, over = [], threading.Event()

    def work(node):
        client = node.client(timeout=5)
        for number in itertools.count():
            name = f"w-{uuid.uuid4()}-{number}"
            if quietly(lambda: client.call("POST", "profiles", {"Name": name})):
                written.append(name)
            if over.wait(sized(0.2, 0.02)):
                return
    threads = [threading.Thread(target=work, args=(node,)) for node in nodes]
    for thread in threads:
        thread.start()
    try:
        wait_for(lambda: written, 30, "a write")
        yield
        before = len(written)
        wait_for(lambda: len(written) > before, 30, "a write after the change")
    finally:
        over.set()
        for thread in threads:
            thread.join()
    there = {one["Name"] for one in last.client().call("GET", "profiles")}
    expect(there.issuperset(written), f"C-18: {len(set(written) - there)} of {len(written)} writes are lost")


def role_of(node):
    return node.client().call("GET", "system/consensus/health")["Role"]


def wait_address(nodes, address):
    wait_for(lambda: all(node.state_file()["VirtAddr"] == address for node in nodes), 30, f"{address} in each ha-state.json")


@pytest.fixture(scope="module")
def cluster(module_place):
    cluster = Cluster(module_place, extra=STEADY).form()
    for node in cluster.nodes:
        wait_member(cluster, node)
    return cluster


@pytest.fixture(scope="module")
def cli(module_place, holdfast):
    return Cli(holdfast, module_place.path / "home")


def test_address(cli, cluster):
    """C-18: all members must be able to go on with it, and say so."""
    active = cluster.active()
    passive, other = (node for node in cluster.nodes if node is not active)
    expect("bare IP" in cli.refused(passive, "address", "192.0.2.9/24"), "the form")
    expect("an address of its host" in cli.refused(passive, "address", other.address), "a member's own")
    other.kill()
    expect("did not confirm that" in cli.refused(passive, "address", "192.0.2.9"), "a member that is away")
    serve(other.start(timeout=60))
    wait_address(cluster.nodes, cluster.virtual)
    before = {row["ClusterFingerprint"] for row in peers(active)}
    with writing(cluster.nodes, active):
        wait_for(lambda: quietly(lambda: cli.ha(passive, "address", "192.0.2.9")), 30, "the change", step=0.2)
        wait_address(cluster.nodes, "192.0.2.9")
    def certificates():
        return {row["ClusterFingerprint"] for node in cluster.nodes for row in peers(node)}
    wait_for(lambda: len(now := certificates()) == 1 and now != before, 30, "a certificate for the new address")
    shutil.rmtree(cli.home)  # behind a balancer all members show it, so none vouches for it
    cli.home.mkdir()
    for node in cluster.nodes:
        expect(cli.ha(node, "address", "192.0.2.9")["Before"] == "192.0.2.9", "it may be repeated")


def test_leave_and_dissolve(cli, cluster):
    """C-18: the active one leaves, then another; the last stands alone with all data, and with its users' tokens."""
    first = cluster.active()
    second, last = (node for node in cluster.nodes if node is not first)
    token = "Bearer " + first.client().call("GET", f"users/{USER}/token")["Token"]
    expect("not the last member" in cli.refused(last, "dissolve"), "three members")
    status, _, text = second.client().request("POST", f"/api/v3/system/active?member={own_id(last)}", {})
    expect(status == 400 and cluster.active() is first, f"a member acted in the place of the one that was named: {status} {text}")
    with writing(cluster.nodes, last):
        for node in (first, second):
            wait_for(lambda n=node: quietly(lambda: cli.ha(n, "leave")), 60, f"{node.address} to leave", step=0.2)
            wait_for(lambda n=node: role_of(n) == "removed", 30, "it to know")
            status, _, text = node.client().request("GET", "/api/v3/profiles/global?consistency=local")
            expect(status == 503 and b"was removed" in text, f"REM-07: accounts that it knew long ago read its copy: {status}")
        wait_for(lambda: peer_ids(last) == [own_id(last)], 30, "one member")
        expect("ha dissolve" in cli.refused(last, "leave"), "the last one cannot leave")
        status, _, text = first.client().request("POST", "/api/v3/system/consensus/dissolve", {})
        expect(status == 409 and b"was removed" in text, f"nor one that left dissolve anything: {status} {text}")
        freeze(last)  # the removals started a CA rotation, and both files must be from the same moment of it
        as_member = {path: path.read_bytes() for path in last.root.rglob("ha-state*")}
        last.process.send_signal(signal.SIGCONT)
        cli.ha(last, "dissolve")

    def stands_alone():
        wait_for(lambda: not last.state_file()["ConsensusEnabled"], 30, "ha-state.json to follow")
        state = last.state_file()
        expect(not (state["Roots"] or state["Token"] or state["VirtAddr"] or state["Enabled"]), f"{state}")
        wait_for(lambda: last.client().request("GET", "/health/active")[0] == 200, 30, "it to be active")
        expect(last.client(authorization=token).call("GET", "profiles"), "a token from before")
    stands_alone()
    for files in ({}, as_member):  # the second as after a crash between the transaction and the file
        last.kill()
        for path, content in files.items():
            path.write_bytes(content)
        last.start(timeout=60)
        stands_alone()
    cluster.found(last, HaID="second")
    cluster.enroll(first, via=last)
    wait_member(cluster, first)
    for node in (last, first):  # each replays the first cluster, its end, and the second
        node.kill()
        node.start(timeout=60)
    for node in (last, first):
        wait_for(lambda n=node: quietly(lambda: n.client(authorization=token).call("GET", "profiles")), 30, "the second cluster")
        wait_for(lambda n=node: n.state_file()["HaID"] == "second", 30, "its name")


@pytest.mark.root
@pytest.mark.apart
def test_real_address(holdfastd, holdfast):
    """C-18, B-16: node 2 carries it by a script. The holder takes the old one off before it puts the new one on."""
    folder = pathlib.Path(tempfile.mkdtemp(dir="/run", prefix="holdfast-test-"))  # others may not write there
    folder.chmod(0o755)
    script = folder / "move-address"
    script.write_text(SCRIPT.format(folder=folder))
    script.chmod(0o755)
    with contextlib.ExitStack() as stack:
        stack.callback(shutil.rmtree, folder)
        rig = stack.enter_context(Rig())
        workplace = stack.enter_context(Workplace(holdfastd))
        cluster, cli = VipCluster(rig, workplace), Cli(holdfast, workplace.path / "home")
        for node in cluster.nodes:
            cluster.enroll(node.start(), str(script) if node.k == 2 else "")
        one, two, three = cluster.nodes
        rigs, watches = {}, {}
        for vip in (rig.vip, "10.77.0.201", "10.77.0.202"):
            rigs[vip] = copy.copy(rig)
            rigs[vip].vip = vip
            watches[vip] = Watch(rigs[vip], workplace.path / f"holders-{vip}")
            stack.callback(watches[vip].stop)
        error = cli.refused(one, "address", "10.99.0.9/24")
        expect(all(f"server-{k} cannot hold the address" in error for k in (1, 2, 3)), error)
        expect("server-3 cannot hold the address" in cli.refused(one, "address", f"{three.address}/24"), "a member's own")
        sh(f"ip -n {rig.client} addr add 10.77.0.250/24 dev c0")
        expect("is in use" in cli.refused(one, "address", "10.77.0.250/24"), "another host's")

        def holds(vip, *nodes):
            wait_for(lambda: all(one.holders() == ([node.k for node in nodes] if name == vip else []) for name, one in rigs.items()),
                     30, f"{vip} alone, on {[node.k for node in nodes]}")
        with writing(cluster.nodes, three):
            for (old, new), holder in zip(itertools.pairwise(rigs), (one, two)):
                hand_over(cluster, holder)
                holds(old, holder)
                cli.ha(three, "address", f"{new}/24")
                holds(new, holder)
                wait_for(lambda w=watches[new]: w.changes()[-1][1], 10, "the sample")
                wait_for(lambda w=watches[old]: not w.changes()[-1][1], 10, "the sample")
                apart = watches[new].changes()[-1][0] - watches[old].changes()[-1][0]
                print(f"C-18: node {holder.k} put {new} on {apart * 1000:.0f} ms after it took {old} off", flush=True)
            for node in (two, one):
                wait_for(lambda n=node: quietly(lambda: cli.ha(n, "leave")), 60, f"node {node.k} to leave", step=0.2)
            holds(new, three)
            cli.ha(three, "dissolve")
            holds(new)
        for vip, watch in watches.items():
            expect(not watch.overlap()[1], f"C-18: {vip} had two holders: {watch.overlap()}")
