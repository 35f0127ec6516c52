"""An upgrade from a release without a limit on data does not stop the writes of a working site."""
import json
import subprocess

import pytest

from cluster_harness import Cluster
from cluster_tools import Cli, expect, quietly, wait_member
from etcd_tools import Grpc, etcd_options
from harness import wait_for
from host_tools import mounted
from input_tools import contains, equal
from mixed_versions import last_release
from recovery_tools import Operator
from rolling_upgrade_tools import upgrade
from space_tools import MIB, put_key, put_values, small_host, space
from steady import STEADY_ACTIVE
from upgrade_tools import Services


@pytest.fixture
def old(holdfastd):
    return last_release(holdfastd, "0.4.0")


def test_standalone(place, old, holdfast):
    node = place.node(extra=etcd_options())
    node.daemon, node.wrapper = old, small_host(512)
    put_values(Grpc.of(node.start()), 320)
    node.client().call("POST", "profiles", {"Name": "large", "Description": "x" * 4_000_000})
    node.terminate()
    node.daemon = place.daemon
    Grpc.of(node.start()).put(b"new", bytes(100))
    equal(put_key(node.client(), "new", bytes(MIB)), 200)
    node.client().call("POST", "profiles", {"Name": "new"})
    doctor = subprocess.run(Operator(place, holdfast).command(node, "ha", "doctor"), capture_output=True, env={})
    finding = next(one for one in json.loads(doctor.stdout)["Findings"] if one["Rule"] == "space-low")
    equal(finding["Severity"], "warning")
    contains(finding["What"], "raised from 149 MiB")


def old_cluster(place, old, values):
    cluster = Cluster(place, extra=["--supervised", *STEADY_ACTIVE])
    services = Services(cluster)
    services.install(old)
    for node in cluster.nodes:
        node.extra += etcd_options()
        node.wrapper = small_host(320)
    for node in cluster.form().nodes:
        wait_member(cluster, node)
    put_values(Grpc.of(cluster.active()), values)
    services.install(place.daemon)
    return cluster, services


def refusal_of_check(cli, node):
    def refusal():
        _, _, error = cli.run(node, "ha", "upgrade", "--check")
        return "still checking" not in error and "lacks" not in error and error
    return wait_for(refusal, 30, "the check to name an obstacle", step=0.3)


def test_rolling_above_the_default_budget(place, old, holdfast):
    cluster, services = old_cluster(place, old, 190)
    cli, first = Cli(holdfast, place.path / "home"), cluster.nodes[0]
    with services:
        wait_for(lambda: quietly(lambda: cli.ha(first, "upgrade", "--check")), 60, "the check to pass", step=0.3)
        upgrade(cli, first)
        equal(put_key(first.client(), "new", bytes(MIB)), 200)
        expect(space(first)["Limit"] > 100 * MIB, space(first))


def test_check_names_memory(place, old, holdfast):
    cluster, services = old_cluster(place, old, 300)
    cli, first = Cli(holdfast, place.path / "home"), cluster.nodes[0]
    with services:
        contains(refusal_of_check(cli, first), "It has 320 MiB, so writes would stop")
        contains(cli.refused(first, "upgrade"), "writes would stop")
        equal(services.restarted(), [])


@pytest.mark.root
@pytest.mark.usefixtures("own_mounts")
def test_check_names_disk(place, old, holdfast, stack):
    for number in (1, 2, 3):
        stack.enter_context(mounted(place.path / f"n{number}", "size=200m"))
    cluster, services = old_cluster(place, old, 90)
    with services:
        contains(refusal_of_check(Cli(holdfast, place.path / "home"), cluster.nodes[0]), "disk space for its log, so writes would stop")


def test_stops_at_a_small_member_and_resumes(place, old, holdfast):
    """The check passes, because the member has its memory until its restart."""
    cluster, services = old_cluster(place, old, 200)
    cli, first = Cli(holdfast, place.path / "home"), cluster.active()
    passive = [node for node in cluster.nodes if node is not first]
    with services:
        wait_for(lambda: quietly(lambda: cli.ha(first, "upgrade", "--check")), 60, "the check to pass", step=0.3)
        for node in passive:
            node.wrapper = small_host(256)
        contains(cli.refused(first, "upgrade"), "can hold 96 MiB of data")
        equal(put_key(first.client(), "new", bytes(100)), 200)
        for node in passive:
            node.wrapper = small_host(272)  # the data then fits, with an error finding
        services.restarted()[0].terminate()
        wait_for(lambda: quietly(lambda: cli.ha(first, "upgrade", "--check")), 60, "the check to pass again", step=0.3)
        upgrade(cli, first)
        equal(put_key(first.client(), "newer", bytes(100)), 200)
