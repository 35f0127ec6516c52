"""`status` and `ha doctor` stay true while an actor is down. Suspension is the fault, because no supervisor repairs it.

Requirements: C-23.
"""
import contextlib
import itertools
import json
import shutil
import signal

import pytest

from cluster_harness import STEADY, Cluster
from cluster_tools import Cli, expect, own_id, peer_ids, quietly
from console_tools import OF_THE_HOST
from harness import wait_for
from steady import freeze
from timing import DEADLINE

pytestmark = pytest.mark.heavy

numbers = itertools.count()


@contextlib.contextmanager
def suspended(actor, nodes):
    clients = [node.client() for node in nodes]
    for client in clients:
        client.call("POST", f"system/actors/{actor}/suspend")
    try:
        yield
    finally:
        for node in nodes:
            node.client().call("POST", f"system/actors/{actor}/resume")


def writes(node):
    return node.client().request("POST", "/api/v3/profiles", {"Name": f"status-{next(numbers)}"})[0] == 201


def wait_status(cli, node, code, *phrases):
    """Waits for that exit code and all phrases, and returns the text without its line breaks and its journal."""
    seen = []

    def holds():
        status, out, _ = cli.run(node, "status")
        seen[:] = status, " ".join(out.partition(" Journal ")[0].split())
        return status == code and all(phrase in seen[1] for phrase in phrases)

    try:
        wait_for(holds, DEADLINE, f"status {code} with {phrases}", step=0.2)
    except AssertionError as error:
        raise AssertionError(f"{error}: {seen}") from error
    expect(code == 2 or ("WRITES UNAVAILABLE" not in seen[1] and "unreachable" not in seen[1]), seen)
    return seen[1]


def doctor(cli, node):
    """The findings about actors and reachability, by rule and ConsensusID."""
    report = json.loads(cli.run(node, "system", "ha", "doctor", "-F", "json")[1])
    ignored = OF_THE_HOST | {"default-password", "no-recovery-key"}
    return {(one["Rule"], one["ConsensusID"]): one["What"] for one in report["Findings"] if one["Rule"] not in ignored}


def wait_well(cluster):
    """Until the faults of the test before have ended, which may move the role once more."""
    def is_well(node):
        health = node.client().call("GET", "system/consensus/health")
        return not any(one.get("Faults") for one in (health, *health["Members"])) and health.get("FailureTolerance", 1) == 1

    wait_for(lambda: all(quietly(lambda n=node: is_well(n)) for node in cluster.nodes), DEADLINE, "earlier faults to end")


def passives(cluster):
    active = cluster.active()
    return [node for node in cluster.nodes if node is not active]


@pytest.fixture(scope="module")
def cluster(module_place):
    return Cluster(module_place, extra=STEADY).form()


@pytest.fixture(scope="module")
def cli(module_place, holdfast):
    return Cli(holdfast, module_place.path / "home")


def test_health_down_everywhere(cluster, cli):
    with suspended("health", cluster.nodes):
        wait_status(cli, passives(cluster)[0], 1, "3/3 up", "failure tolerance 1", "actor health is suspended")
        expect(writes(cluster.active()), "a write failed")
        found = doctor(cli, cluster.active())
        found.pop(("shared-fault", ""), None)  # once the supervisors call it stuck
        expect(set(found) == {("actor-suspended", own_id(node)) for node in cluster.nodes}, found)


def test_consensus_down_on_the_member_that_is_asked(cluster, cli):
    wait_well(cluster)
    down = passives(cluster)[0]
    lost = own_id(down)
    with suspended("consensus", [down]):
        wait_status(cli, down, 1, "3/3 up", "failure tolerance 0", "faulty: consensus")
        wait_for(lambda: set(doctor(cli, down)) == {("actor-suspended", lost)}, DEADLINE, "doctor to name only the actor")


def test_no_majority_of_log_writers(cluster, cli):
    wait_well(cluster)
    active = cluster.active()
    with suspended("log_writer", passives(cluster)):
        wait_status(cli, active, 2, "WRITES UNAVAILABLE", "faulty: log_writer")


def test_api_down(cluster, cli):
    wait_well(cluster)
    active, (down, _) = cluster.active(), passives(cluster)
    lost = own_id(down)
    with suspended("api", [down]):
        wait_status(cli, active, 1, "3/3 up", "cannot serve requests, serve files or administer the cluster; faulty: api")
        wait_for(lambda: set(doctor(cli, active)) == {("duties-lost", lost)}, DEADLINE, "doctor to name the lost duties")
        expect(writes(active), "a write failed")
    with suspended("api", cluster.nodes):
        wait_status(cli, active, 2, "api", "is suspended")
        expect(not writes(active), "a write succeeded")


def test_cluster_down_everywhere(cluster, cli):
    wait_well(cluster)
    active, others = cluster.active(), passives(cluster)
    with contextlib.ExitStack() as stack:
        stack.enter_context(suspended("cluster", others))
        wait_status(cli, others[0], 1, "3/3 up", "actor cluster is suspended")
        # The others must be known as faulty first, or the role would move to one of them.
        wait_status(cli, active, 1, "failure tolerance 0", "faulty: cluster")
        stack.enter_context(suspended("cluster", [active]))
        wait_status(cli, others[0], 1, "3/3 up", "all members have the same fault (cluster)")
        expect(writes(active), "a write failed")
        found = doctor(cli, others[0])
        expect({rule for rule, _ in found} == {"actor-suspended", "shared-fault"}, found)
        expect(active.client().call("GET", "system/vip")["ConsensusID"] == own_id(active), "system/vip")


@pytest.mark.parametrize("position", range(3))
def test_doctor_while_a_member_freezes(cluster, cli, position):
    """doctor visits the members in turn, so some report before they have missed the frozen one."""
    wait_well(cluster)
    frozen = next(node for node in cluster.nodes if own_id(node) == peer_ids(cluster.active())[position])
    frozen_id = own_id(frozen)
    if cluster.active() is frozen:
        frozen.client().call("POST", f"system/consensus/transfer/{own_id(passives(cluster)[0])}")
        wait_for(lambda: cluster.active() is not frozen, 30, "the role to move")
    asked = cluster.active()
    freeze(frozen)
    try:
        found = doctor(cli, asked)
    finally:
        frozen.process.send_signal(signal.SIGCONT)
    expect("one more failure stops all writes" in found["member-away", frozen_id], found)
    expect("link-down" not in {rule for rule, _ in found}, found)


def test_a_wiped_host_is_not_the_member(place, cli):
    """It responds at the member's address, and accepts the same password."""
    cluster = Cluster(place).form()
    asked, wiped = cluster.active(), passives(cluster)[0]
    name = f"server-{cluster.nodes.index(wiped) + 1}"
    wiped.kill()
    shutil.rmtree(wiped.root)
    wiped.start()
    report = json.loads(cli.run(asked, "--insecure", "--no-token", "-F", "json", "ha", "doctor")[1])
    away = [(row["Name"], row["What"]) for row in report["Findings"] if row["Rule"] == "member-away"]
    expect(len(away) == 1 and away[0][0] == name and "is running" not in away[0][1], f"{report['Findings']}")
