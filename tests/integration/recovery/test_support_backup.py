"""The support archive (C-23) and the backup timer's command (B-11) on three members."""
import concurrent.futures
import json
import re
import tarfile
import time

import pytest

from cluster_harness import Cluster
from cluster_tools import Cli, expect, quietly, wait_member
from harness import PASSWORD, USER, wait_for
from secret_search import holds
from steady import STEADY_ACTIVE, freeze
from timing import DEADLINE, figure

OF_A_MEMBER = {"health.json", "settings.json", "members.json", "info.json", "actors.json", "address.json", "pair.json",
               "interfaces.json", "log.json", "metrics.txt", "journal.jsonl", "slowest-writes.jsonl", "last-messages.jsonl",
               "inspection.json", "waits.jsonl"}


def ring_timers(cli, cluster):
    """As the timer does it, on all members that live at once. Those that made a backup."""
    def ring(node):
        code, out, err = cli.run(node, "backup", "run", f"{node.root}.backup", "--once", "--if-named", "--hooks",
                                 str(cli.home / "backup.d"))
        expect(code == 0, f"{node.address}: {code}: {out}{err}")
        return "everything up to" in out
    nodes = cluster.alive()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return [node for node, acted in zip(nodes, pool.map(ring, nodes)) if acted]


def backup_age(node):
    text = node.client().request("GET", "/metrics")[2].decode()
    return re.search(r"^holdfast_backup_age_seconds \S+$", text, re.M) and \
        "BackupAgeS" in node.client().call("GET", "system/consensus/health")


@pytest.fixture(scope="module")
def cluster(module_place):
    cluster = Cluster(module_place, extra=STEADY_ACTIVE).form()
    for node in cluster.nodes:
        wait_member(cluster, node)
    return cluster


@pytest.fixture(scope="module")
def cli(module_place, holdfast):
    return Cli(holdfast, module_place.path / "home")


def test_backup_timer(cli, cluster):
    """B-11: one passive member acts, and goes on after a fail-over. Its folder restores."""
    hook, heard = cli.home / "backup.d" / "10-note", cli.home / "heard"
    hook.parent.mkdir()
    hook.write_text(f'#!/bin/sh\necho "$1" >>{heard}\n')
    hook.chmod(0o755)
    active = cluster.active()
    expect(not backup_age(active), "no age before the first backup")
    (named,) = ring_timers(cli, cluster)
    expect(named is not active, "a passive member acts")
    wait_for(lambda: all(map(backup_age, cluster.nodes)), 30, "all members to tell its age")
    active.kill()
    cluster.put(cluster.active(60), "after-the-fail-over", "x", timeout=DEADLINE)
    wait_for(lambda: cluster.local(named, "after-the-fail-over"), 30, "the write on that member")
    expect(ring_timers(cli, cluster) == [named], "the same member acts after a fail-over")
    expect(heard.read_text().split() == [f"{named.root}.backup"] * 2, heard.read_text())
    hook.write_text("#!/bin/sh\nexit 3\n")
    code, _, err = cli.run(named, "backup", "run", f"{named.root}.backup", "--once", "--if-named", "--hooks", str(hook.parent))
    expect(code == 1 and "10-note ended with 3" in err, err)
    restored = cluster.workplace.node("restored")
    code, _, err = cli.run(named, "restore", f"{named.root}.backup", "--base-root", str(restored.root))
    expect(code == 0, err)
    expect(cluster.local(restored.start(timeout=60), "after-the-fail-over") == "x", "the folder restores")
    restored.kill()
    wait_member(cluster, active.start(timeout=60))


def plant_secrets(cluster):
    client = cluster.active().client()
    password, value = "the-password-of-anna", "the-value-of-a-secret-param"
    client.call("POST", "users", {"Name": "anna"})
    client.call("PUT", "users/anna/password", {"Password": password})
    client.call("POST", "profiles", {"Name": "with-secret", "Params": {"secret": value}})
    secrets = [PASSWORD, password, value, client.call("GET", f"users/{USER}/token")["Token"]]
    for node in cluster.nodes:
        node.client(authorization=f"Bearer {secrets[3]}").call("GET", "profiles/with-secret")
        state = node.state_file()
        secrets += [state["Token"], *(root["Key"] for root in state["Roots"]), (node.root / "raft" / "member.key").read_text().strip(),
                    max((node.root / "server.key").read_text().splitlines(), key=len)]
    return secrets


def archive(cli, node, secrets, *words):
    """Its texts by name. None holds a secret."""
    path = cli.home / f"support-{time.monotonic_ns()}.tar.gz"
    began = time.monotonic()
    code, out, err = cli.run(node, "support", str(path), *words)
    expect(code == 0, f"{code}: {out}{err}")
    figure("support archive: time to write", time.monotonic() - began, at_most=30)
    expect(path.stat().st_mode & 0o777 == 0o600, "for its owner alone")
    expect(cli.run(node, "support", str(path), "--local")[0] == 1, "no file is written over")
    with tarfile.open(path) as packed:
        texts = {entry.name.removeprefix("holdfast-support/"): packed.extractfile(entry).read() for entry in packed}
    expect(next(iter(texts)) == "SUMMARY.txt" and texts["SUMMARY.txt"].count(b"\n") <= 10, "ten lines on top")
    for name, text in texts.items():
        expect(not any(holds(text, secret) for secret in secrets), f"C-23: {name} holds a secret")
    return texts


def members_in(texts):
    return {name.split("/")[0] for name in texts if "/" in name}


def test_support(cli, cluster):
    """C-23: of all members, of the last one that answers, and of a base root."""
    secrets = plant_secrets(cluster)
    one, two, three = cluster.nodes
    expect(holds((one.root / "ha-state.json").read_bytes(), secrets[4]), "the search finds what is there")
    texts = archive(cli, one, secrets)
    expect(len(members_in(texts)) == 3, f"{list(texts)}")
    for folder in members_in(texts):
        there = {name.split("/")[1] for name in texts if name.startswith(folder + "/")}
        expect(there == OF_A_MEMBER, f"{there ^ OF_A_MEMBER}: {texts.get(folder + '/missing.txt')}")
        expect(texts[f"{folder}/journal.jsonl"] and texts[f"{folder}/last-messages.jsonl"], "journal and messages")
        expect(json.loads(texts[f"{folder}/health.json"])["Kernel"] and json.loads(texts[f"{folder}/log.json"]), "kernel and log")
    two.kill()
    freeze(three)
    wait_for(lambda: quietly(lambda: one.client().call("GET", "system/consensus/active") == ""), 30, "the quorum to be lost")
    texts = archive(cli, one, secrets)
    expect(len(members_in(texts)) == 1 and not any(name.endswith("missing.txt") for name in texts), f"{list(texts)}")
    expect(b"error: " in texts["SUMMARY.txt"], f"{texts['SUMMARY.txt']}")
    texts = archive(cli, two, secrets, "--local", "--base-root", str(two.root))
    expect(b"is sound" in texts["SUMMARY.txt"] and texts["wal-check.txt"] and b"member.key" in texts["base-root.txt"], f"{texts}")
    expect(json.loads(texts["settings.json"])["HaID"] == "testers", "its settings")
    (two.root / "journal/current.jsonl").unlink()
    (two.root / "journal/current.jsonl").symlink_to(one.root / "ha-state.json")
    texts = archive(cli, two, secrets, "--local", "--base-root", str(two.root))
    expect("journal.jsonl" not in texts, "a link in the base root led to somebody else's file")
    for wrong in (two.root / "mistyped", two.root / "journal"):
        summary = archive(cli, two, secrets, "--local", "--base-root", str(wrong))["SUMMARY.txt"]
        expect(b"check --base-root" in summary and b"corrupt" not in summary, summary)
