"""`ha ok-to-stop`, `ha ok-to-destroy`, `ha ready` and their probes, and the commands that share their rules."""
import json
import os
import shutil
import subprocess

import pair_tools
import pytest
from cluster_harness import STEADY, Cluster
from cluster_tools import expect, own_id, peer_ids, quietly, wait_member
from harness import wait_for

NO_ROOM = ("--files-limit", "1M")
CONTENT = os.urandom(3 << 20)


def probe(node, name, about=None):
    """Without credentials."""
    query = f"?node={own_id(about)}" if about else ""
    status, _, body = node.client(authorization="").request("GET", f"/health/{name}{query}")
    expect(status in (200, 503) and list(json.loads(body).values()) == [status == 200], f"{name}: {status} {body}")
    return status == 200


def refusal(cli, node, *words):
    code, out, err = cli.run(node, "ha", *words)
    expect(code == 1, f"ha {words}: {code} {out}{err}")
    return out + err


def permitted(cli, node, *words):
    code, out, err = cli.run(node, "ha", *words, "--wait", "60s")
    expect(code == 0, f"ha {words}: {code} {out}{err}")
    return out


def tolerance(active):
    return active.client().call("GET", "system/consensus/health")["FailureTolerance"]


def upload(node):
    status, _, body = node.client().request("POST", "/api/v3/files/image", CONTENT, {"Content-Type": "application/octet-stream"})
    expect(status == 201, f"{status} {body}")


def restart(node, extra):
    node.kill()
    node.extra = list(extra)
    node.start(wait=False)


def test_a_member_that_has_just_died_is_not_counted_on(cluster, cli):
    active = cluster.active()
    second, third = (node for node in cluster.nodes if node is not active)
    for node in cluster.nodes:
        assert "may be destroyed" in permitted(cli, node, "ok-to-destroy")
        permitted(cli, node, "ready")
        assert probe(node, "ok-to-stop") and probe(node, "ok-to-destroy") and probe(node, "ready")
    assert "holdfast ha peers" in refusal(cli, second, "ok-to-stop", "nobody", "--wait", "10m")

    third.kill()
    assert not probe(second, "ok-to-destroy")
    assert not probe(active, "ok-to-stop")
    verdict = json.loads(cli.run(second, "-F", "json", "ha", "ok-to-stop", own_id(active))[1])
    assert (verdict["ConsensusID"], verdict["OK"]) == (own_id(active), False)
    assert "1 of 3 voting members would respond" in verdict["Reasons"][0] and "does not respond" in verdict["Reasons"][0]
    assert probe(second, "ok-to-destroy", about=third)

    with subprocess.Popen([cli.binary, "ha", "ok-to-stop", "--wait", "100s"], env=cli.variables(second), text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE) as waiting:
        assert "must not be stopped" in waiting.stderr.readline()
        third.start(wait=False)
        assert "may be stopped" in waiting.communicate()[0] and waiting.returncode == 0

    third.kill()
    active.kill()
    assert not probe(second, "ok-to-stop")
    assert "No active member" in refusal(cli, second, "ok-to-stop")


def test_a_new_member_without_the_files(place, cli):
    """The third member has no room for the file until it is restarted without its limit."""
    cluster = Cluster(place, extra=(*STEADY, "--supervised"))
    first, second, third = cluster.nodes
    usual = list(third.extra)
    third.extra = [*usual, *NO_ROOM]
    cluster.start()
    cluster.found(first)
    upload(first)
    cluster.enroll(second)
    cluster.enroll(third)
    wait_member(cluster, third)
    permitted(cli, second, "ready")

    assert not probe(third, "ready") and "is not ready" in refusal(cli, third, "ready")
    wait_for(lambda: "server-3 cannot store new files" in cli.run(first, "ha", "ok-to-stop")[1], 30, "uploads to need the member")
    assert not any(probe(second, "ok-to-stop") for _ in range(3))
    assert "does not hold all files" in refusal(cli, first, "ok-to-destroy")
    assert not probe(second, "ok-to-destroy") and probe(third, "ok-to-destroy")
    assert "Files could be lost" in refusal(cli, first, "remove", own_id(second))

    restart(third, third.extra)
    wait_for(lambda: quietly(lambda: third.client().call("GET", "profiles/global")), 30, "the member to serve")
    wait_for(lambda: "server-3 cannot store new files" in cli.run(third, "ha", "ok-to-stop", "server-1")[1], 30, "it to be back")
    assert not probe(third, "ready")

    restart(third, usual)
    permitted(cli, third, "ready")
    permitted(cli, first, "ok-to-destroy")
    assert not (third.root / "raft/catching-up").exists()


@pytest.mark.heavy
def test_the_only_holder_of_a_file(place, cli):
    """The others lose their copies, and have no room to fetch them again."""
    cluster = Cluster(place, extra=(*STEADY, "--supervised")).form()
    active = cluster.active()
    others = [node for node in cluster.nodes if node is not active]
    upload(active)
    permitted(cli, active, "ok-to-destroy")
    wait_for(lambda: tolerance(active) == 1, 30, "a spare")
    for node in others:
        node.kill()
        subprocess.run(["find", node.root / "tftpboot", "-type", "f", "-size", "+1M", "-delete"], check=True)
        restart(node, [*node.extra, *NO_ROOM])
        wait_for(lambda n=node: quietly(lambda: probe(n, "ready")), 30, "a member that is not new to be ready")
    wait_for(lambda: "No other member would serve all files" in cli.run(active, "ha", "ok-to-stop")[1], 30, "the refusal")
    assert "would serve all files" in refusal(cli, active, "restart", own_id(active))
    assert active.client().call("POST", "system/consensus/failOverSafe") is False
    wait_for(lambda: tolerance(active) == 0, 30, "no spare")


@pytest.mark.heavy
def test_observers_cannot_take_over(place, cli):
    cluster = Cluster(place, extra=(*STEADY, "--supervised")).start()
    first, *observers = cluster.nodes
    cluster.found(first)
    for node in observers:
        cluster.enroll(node, Observer=True)
        permitted(cli, node, "ready")
    permitted(cli, observers[0], "ok-to-destroy")
    assert "is an observer" in refusal(cli, first, "ok-to-stop")
    assert "is an observer" in refusal(cli, first, "restart", own_id(first))
    cli.ha(first, "remove", own_id(observers[0]))
    wait_for(lambda: quietly(lambda: probe(observers[0], "ok-to-destroy")), 30, "a removed node to be dispensable")


def test_a_standalone_node_and_one_that_waits_to_join(node, place, cli):
    assert probe(node, "ready") and not probe(node, "ok-to-stop")
    assert "not a member of a cluster" in refusal(cli, node, "ok-to-destroy")
    # A script may wait for the node before it writes the token.
    waiting = place.node("waiting", extra=("--ha-join-token-file", str(place.path / "token"))).start()
    (place.path / "token").write_text("a token that does not work\n")
    wait_for(lambda: not probe(waiting, "ready"), 30, "a node with a token to be unready")


@pytest.mark.parametrize("strict", [False, True])
def test_a_pair(place, cli, strict):
    active, standby = pair_tools.pair(place, extra=("--ha-sync", "strict") if strict else ())
    for node in (active, standby):
        wait_for(lambda n=node: len(peer_ids(n)) == 2, 30, "each node to know the other")
        assert "does not fail over by itself" in refusal(cli, node, "ok-to-stop", own_id(active))
    if strict:
        assert "--ha-sync strict" in refusal(cli, active, "ok-to-stop", own_id(standby))
        assert not probe(standby, "ok-to-stop")
        return
    permitted(cli, standby, "ok-to-destroy")
    assert probe(standby, "ok-to-stop")
    active.kill()
    assert not probe(standby, "ok-to-stop") and not probe(standby, "ok-to-destroy")


def test_a_standby_with_diverged_writes(place, cli):
    """The active node does not know of them, and is the one that the virtual IP leads to."""
    old, new = pair_tools.pair(place)
    new.kill()
    expect(pair_tools.written(old, "only-here"), "the active node does not go on alone")
    old.kill()
    new.start(wait=False)
    pair_tools.wait_role(new, "passive")
    pair_tools.become(new, "active", force=True)
    old.start(wait=False)
    pair_tools.wait_whole(new, old)
    permitted(cli, new, "ok-to-stop", own_id(old))
    for node in (new, old):
        assert "ha diverged" in refusal(cli, node, "ok-to-destroy", own_id(old))
        assert not probe(node, "ok-to-destroy", about=old)
    for root, is_wrong in ((old.root, False), (new.root, False), (place.path / "mistyped", True), (old.root / "wal", True)):
        code, _, err = cli.run(old, "ha", "diverged", "--base-root", str(root))
        assert (code, "nothing was examined" in err) == (0, is_wrong), err
    shutil.rmtree(old.root / "diverged")
    for node in (new, old):
        permitted(cli, node, "ok-to-destroy", own_id(old))

    new.kill()
    wait_for(lambda: b"does not reach an active node" in old.client().request("POST", "/api/v3/profiles", {"Name": "x"})[2], 30,
             "the refusal to say that the active node is gone")


def test_an_observer_of_a_pair(place, cli):
    active, standby = pair_tools.pair(place)
    observer = place.node("observer", extra=pair_tools.options(active, ["--ha-observer"])).start(wait=False)
    wait_for(lambda: pair_tools.follows(observer, active), 30, "the observer to follow")
    for node in (active, observer):
        wait_for(lambda n=node: own_id(observer) in peer_ids(n), 30, "the observer to be known")
        permitted(cli, node, "ok-to-destroy", own_id(observer))

    active.kill()
    standby.kill()
    for command in ("status", "doctor"):
        text = wait_for(lambda c=command: "standby-no-active" in (out := cli.run(observer, c, "-F", "json")[1]) and out, 60, "the finding")
        assert "promote a standby" in text and "system active" not in text, text


def test_ready_waits_for_the_certificate_of_a_new_host(place, cli):
    cluster = Cluster(place, count=2, extra=STEADY).start()
    founder, new = cluster.nodes
    cluster.found(founder)
    trust = place.path / "cluster.crt"
    trust.write_text(cli.run(founder, "system", "certs", "export")[1])
    with subprocess.Popen([cli.binary, "ha", "ready", "--wait", "120s"], env=cli.variables(new) | {"RS_CA": str(trust)},
                          stderr=subprocess.PIPE, text=True) as waiting:
        first_line = waiting.stderr.readline()
        assert first_line.startswith("waiting:") and "do not verify" in first_line, first_line
        cluster.enroll(new)
        errors = waiting.stderr.read()
        assert waiting.wait() == 0, errors
