"""An earlier release beside this build (VER-01, VER-05): a mixed cluster, a rolling upgrade and downgrade under load, a mixed pair."""
import os
import re
import subprocess
import time

import pytest

import pair_tools
from chaos_runs import SCENARIOS, run, simulate
from cluster_harness import Cluster
from cluster_tools import Cli, expect, quietly, wait_member
from deltas import MACHINE_BYTES, MACHINES, logged_per_update, stored
from etcd_gate import KEY, expect_etcd_gated, expect_etcd_works, expect_long_keys, gateway, serve_etcd
from fleet_tools import create_fleet
from harness import wait_for
from mixed_versions import Mixed, last_release
from rolling_upgrade_tools import health, upgrade
from steady import LONGEST_ELECTION_TIMEOUT, STEADY_ACTIVE
from upgrade_tools import Clients, Services
from version_gate import DAMAGED

NEWEST_FORMAT = 6
FORMATS = {"0.2.0": 2, "0.3.0": 3, "0.4.0": 4, "0.5.0": 5}  # the newest log format of each release


def release_of(old):
    return old.rpartition("-")[2]  # build.sh names it holdfastd-RELEASE


def reported_version(program):
    """Release 0.2.0 reports itself as 0.1.0."""
    return subprocess.check_output([program, "--version"], text=True).split()[1]


def file_reaches_all(through, nodes):
    name, content = f"files/through-{through.root.name}", os.urandom(300_000)
    through.client().call("POST", name, content, {"Content-Type": "application/octet-stream"})
    for node in nodes:
        copy = node.root / "tftpboot" / name
        wait_for(copy.exists, 30, f"{name} on {node.root.name}")
        expect(copy.read_bytes() == content, f"{copy} differs")


def form_for_switchovers(cluster):
    """A member does not vote for one election timeout after its start, and nothing shows when that is over."""
    for node in cluster.form().nodes:
        wait_member(cluster, node)
    time.sleep(LONGEST_ELECTION_TIMEOUT)


def finish_upgrade(cli, node):
    finished = wait_for(lambda: quietly(lambda: cli.ha(node, "upgrade", "--finish")), 30, "the finish")
    expect(finished == {"Format": NEWEST_FORMAT}, f"another format: {finished}")


def releases(oldest_format=0, newest_format=NEWEST_FORMAT):
    return [release for release, number in FORMATS.items() if oldest_format <= number <= newest_format]


@pytest.fixture
def old(request, holdfastd):
    """The daemon of a release. -k 0.5.0 selects one."""
    return last_release(holdfastd, request.param)


@pytest.mark.parametrize("old", ["0.1.0", *releases()], indirect=True)
def test_mixed_cluster(holdfast_chaos, old):
    """With each version active in turn: files, snapshots, failover, enrolment and removal."""
    statements = (SCENARIOS / "mixed-releases.chaos").read_text()
    if release_of(old) == "0.1.0":  # it stores no files
        statements = re.sub(r"^files .*", "", statements, flags=re.M)
    mixed = run(holdfast_chaos, statements, "--report-times", "--previous", old).passed()
    expect(all("snapshot_receiving" in mixed.log(member) for member in (1, 2)), "a member has needed no snapshot")


@pytest.mark.parametrize("old", ["0.5.0"], indirect=True)
def test_rehearsal(holdfast_chaos, old):
    run(holdfast_chaos, SCENARIOS / "upgrade-rehearsal.chaos", "--report-times", "--previous", old).passed()


@pytest.mark.parametrize("old", ["0.5.0"], indirect=True)
@pytest.mark.parametrize("scenario, check", [("reports-after-a-cut", "no-false-blame"), ("reports-under-packet-loss", "no-silence"),
                                             ("a-rolling-replacement", "true-permission"), ("a-small-member", "true-permission")])
def test_untrue_reports_are_found(holdfast_chaos, old, scenario, check):
    output = simulate(holdfast_chaos, SCENARIOS / f"{scenario}.chaos", 1, "--daemon", old).output
    expect(f"BAD  {check}" in output, output)


@pytest.mark.parametrize("old", ["0.5.0"], indirect=True)
def test_links_of_an_older_member(place, old, cli):
    cluster = Cluster(place, extra=STEADY_ACTIVE)
    cluster.nodes[0].daemon = old  # it cannot join a cluster that a newer release has founded
    asked = cluster.form().nodes[1]

    def unknown_links():
        rows = re.findall(r"^ server-\d  .*", cli.run(asked, "console", "links", "--once")[1], re.M)
        return [row.count("up, loss unknown") for row in rows if "%" in row or "unknown" in row]

    wait_for(lambda: unknown_links() == [2, 0, 0], 30, "measured links, except from the older member", step=0.5)
    expect("link-" not in cli.run(asked, "doctor")[1], "a link of the older member is blamed")


@pytest.mark.parametrize("old", releases(), indirect=True)
def test_rolling(place, old, holdfast):
    """Each member restarts once in each direction, no request fails, and the history is linearizable."""
    cluster = Cluster(place, extra=["--supervised", *STEADY_ACTIVE])
    services, cli = Services(cluster), Cli(holdfast, place.path / "home")
    services.install(old)
    for node in cluster.form().nodes:
        wait_member(cluster, node)
    first, release = cluster.nodes[0], release_of(old)
    with services, Clients(cluster, 64, pause=0.5) as clients:
        wait_for(lambda: all(clients.writes.values()) or clients.failures, 60, "every client to write")
        for program, step in ((place.daemon, f"from {release}"), (old, f"into {release}")):
            services.install(program)
            rows = wait_for(lambda: quietly(lambda: cli.ha(first, "upgrade", "--check")), 60, "the check to pass", step=0.2)
            expect(not any("by hand" in row["Step"] for row in rows), f"{release} was mistaken for 0.1.0: {rows}")
            report, order = upgrade(cli, first), services.restarted()
            expect(report.count(step) == 3, report)
            expect(program == old or ("--finish" in report) == (FORMATS[release] < NEWEST_FORMAT), report)
            expect(len(order) == len(set(order)) == 3, f"restarts: {[node.address for node in order]}")
            expect(all(health(node)["Version"] == reported_version(program) for node in cluster.nodes), "a member kept its version")


@pytest.mark.parametrize("old", releases(newest_format=2), indirect=True)
def test_format_gate(place, old, holdfast):
    """What 0.2.0 cannot handle is refused until the upgrade is finished."""
    cluster, cli = Cluster(place, extra=STEADY_ACTIVE), Cli(holdfast, place.path / "home")
    for node in cluster.nodes:
        node.daemon = old
    cluster.form()
    first = cluster.nodes[0]
    commands = [("join-token", "--list"), ("priority", "server-2", "200"), ("renumber", f"{first.address}={cluster.net}.9")]
    for node in cluster.nodes:
        node.terminate()
        node.daemon = place.daemon
        wait_member(cluster, node.start())
        cluster.wait_at_rest()
        for words in [*commands, ("address", "--add", "10.0.0.9/24")]:
            expect("--finish" in cli.refused(first, *words), f"{words} does not wait for the format gate")
        code, _, error = cli.run(first, "kv", "put", "a", "b")  # an older active has no such route
        expect(code == 1 and ("--finish" in error or cluster.active().daemon == old), f"keys do not wait for the format gate: {error}")
    create_fleet(cluster.active(), 300)
    expect(first.client().request("DELETE", "/api/v3/isos/linux.iso")[0] == 413, "dependants were deferred while 0.2.0 may return")
    finish_upgrade(cli, first)
    cluster.wait_at_rest()
    for words in commands:
        cli.ha(first, *words)
    wait_for(lambda: cli.run(cluster.nodes[1], "kv", "put", "a", "b")[0] == 0, 20, "keys to work")
    cluster.nodes[1].client().call("DELETE", "isos/linux.iso")


@pytest.mark.parametrize("old", releases(oldest_format=3), indirect=True)
def test_format_3_features(place, old, holdfast):
    """Keys and priorities work through a member of either version, whichever is active."""
    mixed, cli = Mixed(place, old, place.daemon, extra=STEADY_ACTIVE), Cli(holdfast, place.path / "home")
    cluster = mixed.cluster
    cluster.nodes[0].daemon = old
    form_for_switchovers(cluster)
    for number, (active, passive) in enumerate((cluster.nodes, reversed(cluster.nodes))):
        mixed.give_role(active)
        key, priority = f"kv/key-{number}", 150 + number
        passive.client().call("PUT", f"{key}?sealed=true&ttl=1h", b"value", {"Content-Type": "application/octet-stream"})
        cli.ha(passive, "priority", "server-1", str(priority))
        for node in cluster.nodes:
            status, _, value = node.client().request("GET", f"/api/v3/{key}")
            expect((status, value) == (200, b"value"), f"{key} through {node.address}: {status} {value!r}")
            wait_for(lambda n=node, p=priority: p in [row["Priority"] for row in cli.ha(n, "priority")], 20, "the new priority")
    cluster.wait_equal_files(20, "keys and priorities")


@pytest.mark.parametrize("old", releases(newest_format=3), indirect=True)
def test_etcd_gate(place, old, holdfast):
    """etcd is refused beside an older member, which can return until the upgrade is finished, and not afterwards."""
    mixed, cli = Mixed(place, old, place.daemon, extra=STEADY_ACTIVE), Cli(holdfast, place.path / "home")
    cluster = mixed.cluster
    older, newer = cluster.nodes
    older.daemon = old
    serve_etcd(newer)
    third = cluster.add_node()
    form_for_switchovers(cluster)
    for active in (older, newer):
        mixed.give_role(active)
        expect_etcd_gated(newer)
        for node in (older, newer):
            # The members' samples may be from the moment of the switchover.
            out = wait_for(lambda n=node: (done := cli.run(n, "status"))[0] < 2 and "3/3 up" in done[1] and done[1], 10, "the status")
            expect(node is newer or " etcd " not in out, out)
    expect("runs version" in cli.refused(third, "upgrade", "--finish"), "the older member does not hold up the finish")
    for daemon in (place.daemon, old, place.daemon):
        mixed.change_program(older, daemon)
        expect_etcd_gated(newer)
    finish_upgrade(cli, third)
    mixed.give_role(newer)
    expect_etcd_works(newer)
    older.terminate()
    older.daemon = old
    expect(older.start(wait=False).wait_end(30) == DAMAGED and f"format {NEWEST_FORMAT}" in older.log_tail(3), older.log_tail(3))


def has_long_keys(old):
    return FORMATS[release_of(old)] >= 5


@pytest.mark.parametrize("old", releases(oldest_format=4), indirect=True)
def test_etcd_in_a_mixed_cluster(place, old, holdfast):
    """Writes and locks pass in both directions. Beside a release without long keys, those wait for the end of the upgrade."""
    mixed = Mixed(place, old, place.daemon, extra=STEADY_ACTIVE)
    older, newer = mixed.cluster.nodes
    older.daemon = old
    for node in (older, newer, mixed.cluster.add_node()):
        serve_etcd(node)
    form_for_switchovers(mixed.cluster)
    expect_etcd_works(newer)
    expect("key" in gateway(newer, "lock/lock", name=KEY), "no lock through an older active member")
    mixed.give_role(newer)
    expect_etcd_works(older)
    expect_long_keys(newer, allowed=has_long_keys(old))
    mixed.change_program(older, place.daemon)
    finish_upgrade(Cli(holdfast, place.path / "home"), newer)
    expect_long_keys(newer, allowed=True)


@pytest.mark.parametrize("old", releases(oldest_format=4), indirect=True)
def test_etcd_in_a_mixed_pair(place, old):
    active = place.node("new", extra=pair_tools.options())
    standby = place.node("old", extra=pair_tools.options(active))
    standby.daemon = old
    serve_etcd(active)
    pair_tools.start_pair(active, standby)
    expect_long_keys(active, allowed=has_long_keys(old))
    standby.terminate()
    standby.daemon = place.daemon
    standby.start(wait=False)
    pair_tools.wait_whole(active, standby)
    expect_long_keys(active, allowed=True)


@pytest.mark.parametrize("old", releases(newest_format=3), indirect=True)
def test_large_objects(place, old, holdfast):
    """An older member follows the updates of a large machine, because deltas wait for the end of the upgrade."""
    mixed, cli = Mixed(place, old, place.daemon, extra=STEADY_ACTIVE), Cli(holdfast, place.path / "home")
    cluster = mixed.cluster
    older, newer = cluster.nodes
    older.daemon = old
    cluster.add_node()
    form_for_switchovers(cluster)
    mixed.give_role(newer)
    create_fleet(newer, len(MACHINES))
    expect(logged_per_update(newer, "mixed") > MACHINE_BYTES, "deltas were logged beside an older member")
    cluster.wait_at_rest()
    expect(stored(older) == stored(newer), "the older member has other machines")
    mixed.change_program(older, place.daemon)
    finish_upgrade(cli, newer)
    expect(logged_per_update(cluster.active(), "upgraded") < MACHINE_BYTES / 20, "no deltas after the upgrade")


@pytest.mark.parametrize("old", releases(oldest_format=4), indirect=True)
def test_grants(place, old, holdfast):
    """What an administrator assigns or approves holds whichever release is active, and tokens stay valid."""
    mixed, cli = Mixed(place, old, place.daemon, extra=STEADY_ACTIVE), Cli(holdfast, place.path / "home")
    older, newer = mixed.cluster.nodes
    older.daemon = old
    mixed.cluster.add_node()
    form_for_switchovers(mixed.cluster)
    api = newer.client()
    api.call("POST", "tasks", {"Name": "all", "ExtraClaims": [{"scope": "*", "action": "*", "specific": "*"}]})
    machines = []
    for assigning, approving in ((older, newer), (newer, older)):
        mixed.give_role(assigning)
        for by in ("administrator", "machine", "approved"):
            key = api.call("POST", "machines", {"Name": f"m{len(machines)}", "Secret": "chosen"})["Uuid"]
            agent = newer.client(authorization="Bearer " + api.call("GET", f"machines/{key}/token")["Token"])
            (api if by == "administrator" else agent).call("PATCH", "machines/" + key, [{"op": "add", "path": "/Tasks/-", "value": "all"}])
            machines.append((key, agent, by))
        mixed.give_role(approving)
        expect(cli.run(approving, "machines", "meta", "remove", key, "key", "unapproved-assignments")[0] == 0, "the approval failed")
    mixed.change_program(older, place.daemon)
    finish_upgrade(cli, newer)
    for key, agent, by in machines:
        agent.close()
        expect(("Token" in agent.call("POST", "jobs", {"Machine": key})) == (by != "machine"), f"{key}, assigned by: {by}")


@pytest.mark.parametrize("old", releases(), indirect=True)
def test_mixed_pair(place, old):
    """Each version follows the other, and takes over from it both in a switchover and after a crash."""
    strict = ["--ha-sync", "strict"]  # so no acknowledged write may be lost, however slow the standby is
    active = place.node("old", extra=pair_tools.options())
    standby = place.node("new", extra=pair_tools.options(active))
    active.daemon = old
    pair_tools.start_pair(active, standby)
    for node in (active, standby):
        node.terminate()
        node.extra += strict
        node.start(wait=False)
        pair_tools.wait_whole(active, standby)
    with pair_tools.Writers([active, standby], pause=0.02) as writers:
        for crash in (False, False, True, True):
            if crash:
                active.kill()
                pair_tools.become(standby, "active")
                active.start(wait=False)
            else:
                file_reaches_all(active, [active, standby])
                pair_tools.by_commands(active, standby)
            active, standby = standby, active
            pair_tools.wait_whole(active, standby)
            writers.wait_more()
    lost = set(writers.written) - pair_tools.names_on(active)
    expect(not lost, f"acknowledged writes were lost: {sorted(lost)[:5]}")
    pair_tools.wait_equal_logs(active, standby)
