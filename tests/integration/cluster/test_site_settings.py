"""Options that are set after the first start, settings that must agree, names, and a drain through restarts."""
import json
import re

from cluster_harness import Cluster
from cluster_tools import Cli, expect, own_id, quietly
from harness import wait_for
from pair_tools import options, start_pair, wait_whole
from steady import STEADY_ACTIVE
from trust_tools import Clock

USAGE = 64


def restart(node, extra=None):
    node.kill()
    node.extra = node.extra if extra is None else extra
    node.start(wait=False)


def health(node):
    """The first report after a start."""
    def started():
        report = node.client().call("GET", "system/consensus/health")
        return report["Role"] in ("follower", "leader") and report
    return wait_for(lambda: quietly(started), 30, f"{node.root.name} to start")


def findings(cli, node, rule):
    out = cli.run(node, "ha", "doctor", "-F", "json")[1]
    return [one["What"] for one in json.loads(out or "{}").get("Findings", []) if one["Rule"] == rule]


def test_late_options(place):
    node = place.node().start()
    before = node.state_file()
    address = f"{node.address}:{node.consensus_port}"
    for number, wrong in enumerate((["--ha-address", "192.0.2.9"], ["--ha-consensus-addr", "192.0.2.1:8093"],
                                    ["--ha-address", "192.0.2.9/24", "--ha-load-balanced"])):
        restart(node, [*wrong, "--ha-enabled=false"])
        health(node)
        expect(node.log_text().count("HA is off") == number + 1 and node.state_file() == before, f"{wrong}: {node.log_tail(9)}")
        for uses_them in (["--ha-enabled"], ["--ha-join-token-file", place.path / "token"]):
            restart(node, [*wrong, *uses_them])
            expect(node.wait_end(20) == USAGE and node.state_file() == before, f"{wrong}: {node.log_tail(3)}")
    restart(node, ["--ha-observer", "--ha-id", "site", "--ha-consensus-addr", address, "--ha-load-balanced", "--ha-address", "192.0.2.9"])
    health(node)
    wanted = {"Observer": True, "HaID": "site", "ConsensusAddr": address, "LoadBalanced": True, "VirtAddr": "192.0.2.9",
              "ConsensusID": before["ConsensusID"], "Enabled": False}
    expect(wanted.items() <= node.state_file().items(), node.state_file())
    restart(node, ["--ha-observer=false"])
    health(node)
    expect({**wanted, "Observer": False}.items() <= node.state_file().items(), node.state_file())
    expect("has no effect" not in node.log_text(), "an option that applied was reported as ignored")


def test_node_ids(place):
    """The nodes share this host's MAC addresses and name."""
    def id_of(node):
        return wait_for(lambda: quietly(lambda: node.client().call("GET", "info")), 20, "info")["id"]
    cluster = Cluster(place, 3, STEADY_ACTIVE)
    first, second, third = cluster.nodes
    first.extra = second.extra = list(STEADY_ACTIVE)
    cluster.start().found(first)
    cluster.enroll(second)
    ids = [id_of(first), id_of(second)]
    restart(second)
    expect(ids[0] != ids[1] == id_of(second), f"{ids}")
    cli = Cli(place.holdfast, place.path / "home")
    shared = wait_for(lambda: findings(cli, first, "name-shared"), 20, "the finding about the shared name")
    expect(own_id(first) in shared[0] and own_id(second) in shared[0], shared)

    (third.root / "raft/node-id").unlink()  # as an earlier release left it
    restart(third, [])
    expect(id_of(third) == re.sub("-?[0-9a-f]{8}$", "", ids[0]), "an existing node's id is not its MAC address")
    restart(third, ["--drp-id", ids[1]])
    health(third)
    status, _, text = third.client().request("POST", "/api/v3/system/consensus/enroll", cluster.join_body(third))
    expect(status == 422 and b"--drp-id" in text and b"ha remove" not in text, f"{status} {text}")


def test_drain_lasts(place, clock_shift):
    cli = Cli(place.holdfast, place.path / "home")
    cluster = Cluster(place, 3, STEADY_ACTIVE)
    first, second, _ = cluster.nodes
    clock = Clock(clock_shift, place.path)
    second.wrapper = clock.wrapper
    cluster.form()

    def drain(seconds):
        second.client().call("POST", "system/drain", {"Seconds": seconds})

    def drained_after_restart(days=0):
        second.kill()
        clock.go_wrong(days)
        second.start(wait=False)
        return health(second)["Draining"]

    drain(600)
    expect(drained_after_restart(), "a restart ended the drain")
    wait_for(lambda: "drained" in cli.run(first, "ha", "transfer", "server-2")[2], 20, "the switchover to be refused")
    expect(cluster.active() is first, "the drained member became active")
    drain(0)
    expect(not drained_after_restart(), "a restart revived a cancelled drain")
    for flags, lasts in (([], True), (["--through-restarts"], True), (["--until-restart"], False)):
        code, _, error = wait_for(lambda f=flags: (done := cli.run(first, "ha", "drain", "server-2", *f))[0] == 0 and done, 20, "the drain")
        expect(("--until-restart" in error) == (not flags) and health(second)["Draining"], f"{flags}: {code} {error}")
        expect(drained_after_restart() == lasts, f"{flags}: the drain after a restart")
    drain(600)
    expect(drained_after_restart(days=-0.02), "a clock that went back ended the drain")
    expect(re.findall(r"event=drain_resumed seconds=(\d+)", second.log_text())[-1] == "600", "the drain grew")
    expect(not drained_after_restart(days=-0.01), "each start renews the drain")
    expect(not drained_after_restart(days=-0.02), "a clock that went back revived an expired drain")
    (second.root / "raft/drain.json").write_text('{"UntilMs": 9')
    expect(not drained_after_restart() and "drain.json is corrupt" in second.log_text(), "a corrupt file")


def test_pair_settings(place):
    cli = Cli(place.holdfast, place.path / "home")
    first = place.node("first", extra=options(extra=["--drp-id", "one"]))
    second = place.node("second", extra=options(first, ["--drp-id", "two"]))
    start_pair(first, second)
    for node in (first, second):
        wait_for(lambda n=node: sorted(peer["Name"] for peer in cli.ha(n, "peers")) == ["one", "two"], 10, "both names")
        code, out, error = cli.run(node, "ha", "upgrade", "--finish", "-F", "json")
        expect(code == 0 and json.loads(out) == {"Format": 2} and "nothing to finish" in error, f"{code} {out} {error}")
    expect(not findings(cli, first, "settings-mixed"), "equal settings are reported")
    restart(second, [*second.extra, "--ha-sync", "strict", "--tls-min-version", "1.3"])
    wait_whole(first, second)
    mixed = findings(cli, first, "settings-mixed")
    expect(mixed == ["--ha-sync is bounded on one but strict on two; --tls-min-version is 1.2 on one but 1.3 on two"], mixed)
