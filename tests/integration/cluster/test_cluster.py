"""Three and more daemons become a cluster, lose members, take them back (SEL, ENR, REM, CON, STA, WAL-03)."""
import os
import pathlib
import tempfile
import threading
import time

import pytest

from cluster_harness import STEADY, TRANSPORT, Cluster, node_serves
from cluster_tools import expect
from harness import wait_for
from timing import figure, sized


def refusal(node, body, status):
    got, _, data = node.client().request("POST", "/api/v3/system/consensus/enroll", body)
    expect(got == status, f"expected {status}, got {got}: {data[:400]!r}")
    return data.decode()


@pytest.fixture(scope="module")
def cluster(module_place):
    return Cluster(module_place, extra=sized(STEADY, ())).form()


@pytest.fixture(scope="module")
def spare(module_stack, cluster):
    """It has its log on a disk of its own, as `--wal-root` is for."""
    device = os.stat(tempfile.gettempdir()).st_dev
    disk = next((path for path in ("/dev/shm", "/var/tmp") if os.path.isdir(path) and os.stat(path).st_dev != device), None)
    log_folder = module_stack.enter_context(tempfile.TemporaryDirectory(dir=disk))
    spare = cluster.add_node()
    spare.wal = pathlib.Path(log_folder)
    spare.extra += ["--wal-root", log_folder]
    spare.start()
    wait_for(lambda: node_serves(spare), 20, "the spare node to serve")
    yield spare
    spare.kill()  # before its log is removed


def test_formation(cluster):
    ids = [node.state_file()["ConsensusID"] for node in cluster.nodes]
    active = cluster.active()
    for node in cluster.nodes:
        client = node.client()
        peers = client.call("GET", "system/consensus/peers")
        expect(sorted(peer["ConsensusID"] for peer in peers) == sorted(ids), f"STA-04: {peers}")
        expect(client.call("GET", "system/consensus/leader") == active.state_file()["ConsensusID"], "STA-02")
        expect([peer["Passive"] for peer in peers].count(False) == 1, "CON-07")
        state = wait_for(lambda n=node: (lambda s: s if s["ConsensusJoin"] else None)(n.state_file()), 5, "HST-16")
        expect(state["HaID"] == "testers" and state["Roots"] and state["Token"], "CON-08")
        health = client.call("GET", "system/consensus/health")
        expect(health["Actors"] == [], f"a join is shown as a failure of actors: {health['Actors']}")
        expect(health["LogBytes"] > 100, f"LogBytes: {health['LogBytes']}")
    wait_for(lambda: all(node.state_file()["ConsensusJoin"] == active.state_file()["ApiUrl"]
                         for node in cluster.nodes), 5, "D-05: ConsensusJoin of all is the active's URL")
    expect("even" not in str(active.client().call("GET", "system/consensus/fullstate")["Warnings"]), "PRE-14")


class Balancer(threading.Thread):
    """As a load balancer does, it asks every member whether it is the one to send to (VIP-13, architecture §7)."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster, self.ended = cluster, threading.Event()
        self.rounds, self.two = 0, []

    @staticmethod
    def green(node):
        try:
            return node.client(authorization="").request("GET", "/health/active")[0] == 200
        except TRANSPORT:
            return False

    def poll(self):
        """Those that say so. A switch between two questions is no overlap: who said it first is asked again."""
        greens = [node for node in self.cluster.nodes if self.green(node)]
        if len(greens) > 1:
            greens = [node for node in greens[:-1] if self.green(node)] + greens[-1:]
        return greens

    def run(self):
        while not self.ended.is_set():
            greens = self.poll()
            self.rounds += 1
            if len(greens) > 1:
                self.two.append([node.address for node in greens])
            time.sleep(sized(0.05, 0.01))  # between two polls; decides nothing

    def stop(self):
        wait_for(lambda: self.rounds > 20, 10, "VIP-13: twenty rounds of polls")
        self.ended.set()
        self.join()
        expect(not self.two, f"VIP-13: sent to two of them at once: {self.two[:3]}")


def test_replication(cluster):
    active = cluster.active()
    for number in range(20):
        cluster.put(active, f"replicated-{number}", str(number))
    for node in cluster.nodes:
        wait_for(lambda n=node: cluster.local(n, "replicated-19") == "19", 5, f"the write on {node.address}")
    wait_for(lambda: active.client().call("POST", "system/consensus/failOverSafe?waitFor=5s"), 6, "STA-07")


@pytest.mark.after("test_replication")
def test_equal_files(cluster):
    cluster.wait_equal_files(20, "WAL-03")


def test_kill_active(cluster):
    active = cluster.active()
    acknowledged = []
    for number in range(30):
        cluster.put(active, f"before-kill-{number}", str(number))
        acknowledged.append(f"before-kill-{number}")
    began = time.monotonic()
    active.kill()
    others = [node for node in cluster.nodes if node is not active]

    def write():
        for node in others:
            try:
                status, _, data = node.client().request(
                    "POST", "/api/v3/profiles", {"Name": f"after-{time.monotonic_ns()}"})
                if status == 201:
                    return True
            except TRANSPORT:
                pass
        return False
    wait_for(write, 10, "a write after the active was killed", step=0.005)
    took = time.monotonic() - began
    figure("SIGKILL of the active to the next write, three members", took, at_most=2)
    after = cluster.active()
    for key in acknowledged:
        expect(cluster.local(after, key) is not None, f"CON-04: {key} was acknowledged and is lost")
    active.start()
    cluster.active()
    wait_for(lambda: cluster.local(active, acknowledged[-1]) is not None, 10, "the killed node to catch up")


def test_transfer(cluster):
    active = cluster.active()
    began = time.monotonic()
    name = active.client().call("POST", "system/passive")
    took = time.monotonic() - began
    figure("planned hand-over", took, at_most=0.5)
    expect(name and name != active.state_file()["ConsensusID"], f"the role moved: {name}")
    expect(cluster.active() is cluster.node_of(name), "all agree on the new active")


def test_balancer(cluster):
    """VIP-13, PRE-13: one member is green, never two; a balancer that polls once a second finds the next one with its
    first poll after a hand-over or a fail-over."""
    balancer = Balancer(cluster)
    balancer.start()
    active = cluster.active()
    wait_for(lambda: balancer.poll() == [active], 1, "VIP-13: the active one alone")
    for _ in range(3):
        name = cluster.active().client().call("POST", "system/passive")
        wait_for(lambda: balancer.poll() == [cluster.node_of(name)], 1, "VIP-13: the next one, a second after a hand-over")
    active = cluster.active()
    active.kill()

    def writes():
        """As the balancer's clients: to the green one, when there is one."""
        greens = balancer.poll()
        if not greens:
            return None
        status, _, data = greens[0].client().request("POST", "/api/v3/profiles", {"Name": "through-it"})
        expect(status == 201, f"VIP-13: a green one refuses a write: {status} {data[:200]}")
        return greens[0]
    found = wait_for(writes, 10, "VIP-13: a green one after the fail-over")
    expect(found is not active, "VIP-13: another one after the fail-over")
    wait_for(lambda: balancer.poll() == [found], 1, "VIP-13: one alone after the fail-over")
    active.start()
    expect(cluster.active() is found, "VIP-13: and it stays")
    balancer.stop()


def test_refusals(cluster, spare):
    before = (spare.root / "ha-state.json").read_bytes()
    active = cluster.active(without=(spare,))
    peers = active.client().call("GET", "system/consensus/peers")
    good = cluster.join_body(spare, active)
    for change, status, text in [
            ({"ConsensusAddr": "203.0.113.7:8093"}, 422, "not an address of this host"),
            ({"ConsensusAddr": "nonsense"}, 422, "ConsensusAddr"),
            ({"ConsensusAddr": f"{spare.address}:0"}, 422, "ConsensusAddr"),
            ({"HaID": "another"}, 422, "HaID"),
            ({"VirtAddr": "192.0.2.77"}, 422, "VirtAddr"),
            ({"LoadBalanced": False, "VirtInterface": "lo"}, 422, "LoadBalanced"),
            ({"VirtInterface": "lo"}, 422, "VirtInterface"),
            ({"Token": "wrong"}, 401, "token"),
            ({"Roots": []}, 422, "Roots"),
            ({"Observer": "yes"}, 400, "Observer"),
            ({"ConsensusID": "550e8400-e29b-41d4-a716-446655440000"}, 422, "ConsensusID"),
    ]:
        answer = refusal(spare, {**good, **change}, status)
        expect(text.lower() in answer.lower(), f"{change}: {answer}")
    taken = refusal(cluster.nodes[1], {**good, "ConsensusID": cluster.nodes[1].state_file()["ConsensusID"]}, 422)
    expect("already" in taken, taken)
    expect((spare.root / "ha-state.json").read_bytes() == before, "SEL-07: a refused enrolment changed the state")
    after = active.client().call("GET", "system/consensus/peers")
    expect(len(after) == len(peers), "ENR-10: the cluster changed")


@pytest.mark.after("test_replication")
def test_late_joiner(cluster, spare):
    own = spare.state_file()["ConsensusID"]
    spare.client().call("POST", "profiles", {"Name": "only-here"})
    cluster.enroll(spare, cluster.active(without=(spare,)))
    expect(spare.state_file()["ConsensusID"] == own, "HST-15")
    wait_for(lambda: cluster.local(spare, "replicated-19") == "19", 10, "the newcomer to hold the data")
    expect(cluster.local(spare, "only-here") is None, "ENR-04: the old data are still served")
    expect(list((spare.root / "backup").iterdir()), "ENR-04: no backup")
    warning = str(cluster.active().client().call("GET", "system/consensus/fullstate")["Warnings"])
    expect("even number" in warning, f"C-13: {warning}")


@pytest.mark.after("test_late_joiner")
def test_remove(cluster, spare):
    active = cluster.active(without=(spare,))
    own = spare.state_file()["ConsensusID"]
    status, _, data = active.client().request(
        "DELETE", f"/api/v3/system/consensus/node/{active.state_file()['ConsensusID']}")
    expect(status == 409, f"REM-04: {status} {data!r}")
    status, _, data = active.client().request("DELETE", "/api/v3/system/consensus/node/server-2")
    expect(status == 404 and b"ConsensusID" in data, f"REM-02: {status} {data!r}")
    status, _, data = active.client().request(
        "DELETE", "/api/v3/system/consensus/node/550e8400-e29b-41d4-a716-446655440000")
    expect(status == 404 and b"peers" in data, f"REM-08: {status} {data!r}")
    active.client().call("DELETE", f"system/consensus/node/{own}")
    peers = active.client().call("GET", "system/consensus/peers")
    expect(own not in [peer["ConsensusID"] for peer in peers], "REM-01")
    cluster.enroll(spare, active)
    expect(spare.state_file()["ConsensusID"] == own, "HST-15 after REM-09")
    peers = active.client().call("GET", "system/consensus/peers")
    expect(own in [peer["ConsensusID"] for peer in peers], "REM-09")


@pytest.mark.after("test_remove")
def test_equal_files_after_a_return(cluster):
    test_equal_files(cluster)
