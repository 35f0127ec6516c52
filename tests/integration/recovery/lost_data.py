"""Members whose data are gone, incomplete or an older copy: none of them serves or votes as if nothing had happened, each
says what to do, and the cluster goes on with one active node.

usage: lost_data.py HOLDFASTD HOLDFAST [TEST…]
"""
import hashlib
import json
import shutil
import signal
import ssl
import subprocess
import sys
import time

import _paths  # noqa: F401
from cluster_harness import STEADY, Cluster
from cluster_tools import Cli, expect, own_id, peer_ids, post_enroll, quietly, tree_hashes, wait_member
from harness import Workplace, wait_for
from timing import DEADLINE, SOAK
from trust_tools import ask_rotation

DAMAGED = 71


def answers_active(node):
    """What a load balancer sees."""
    return quietly(lambda: node.client().request("GET", "/health/active")[0] == 200)


def only_active(cluster, active):
    expect(not any(answers_active(node) for node in cluster.nodes if node is not active), "more than the active says that it is active")
    wait_for(lambda: answers_active(active), 1, "the active to say that it is active")


def passive_of(cluster):
    """Not the founder, whose copy of the first day is needed later."""
    active = cluster.active()
    return next(node for node in cluster.nodes[1:] if node is not active)


def refused(node, *words):
    """A start that ends with 71 and a last line that says these words; the same again, since it founded nothing."""
    for _ in range(2):
        node.start(wait=False)
        expect(node.wait_end(20) == DAMAGED, f"exit code {node.process.returncode}: {node.log_tail(3)}")
        for word in words:
            expect(word in node.log_tail(1), f"'{word}' is missing in: {node.log_tail(1)}")


def test_wiped(cluster, cli):
    """Its log and identity are gone, ha-state.json came back: it founds nothing, and the advice it gives works."""
    active, wiped = cluster.active(), passive_of(cluster)
    name = own_id(wiped)
    wiped.terminate()
    for folder in ("raft", "wal"):
        shutil.rmtree(wiped.root / folder)
    refused(wiped, name, "testers", f"holdfast system ha remove {name}", "enroll")
    only_active(cluster, active)
    cluster.put(active, "while-it-was-out", "x")

    cli.ha(active, "remove", name)
    wiped.root.rename(wiped.root.with_name("out-of-the-way"))
    wiped.start()
    cli.enroll(active, wiped, "ConsensusAddr", cluster.consensus_addr(wiped))
    wait_member(cluster, wiped)
    wait_for(lambda: cluster.local(wiped, "while-it-was-out") == "x", 10, "the data on the member that came back")
    only_active(cluster, cluster.active())


def test_unmounted(cluster, _):
    """An empty base root on a server whose settings want it in a cluster: a balancer is not told that it is active."""
    node = cluster.workplace.node("unmounted", extra=["--ha-enabled", "--ha-id", "testers", "--ha-load-balanced",
                                                      "--ha-address", "192.0.2.200", "--ha-consensus-addr",
                                                      "127.0.0.1:8093"]).start()
    expect(node.client().request("GET", "/health/active")[0] == 503, "a node that awaits its enrolment says that it is active")
    expect("awaits_enrolment" in node.log_text(), "it says why")
    node.terminate()


def test_votes_lost(cluster, _):
    """raft/ alone is gone: the log of the cluster is there, but not this member's votes."""
    victim = passive_of(cluster)
    victim.terminate()
    (victim.root / "raft").rename(victim.root / "raft.away")
    refused(victim, own_id(victim), "raft/", "enroll it again")
    shutil.rmtree(victim.root / "raft")
    (victim.root / "raft.away").rename(victim.root / "raft")
    victim.start()
    wait_member(cluster, victim)


def copy_of(node, name):
    """What a backup of the running member would hold."""
    copy = node.root.with_name(name)
    node.process.send_signal(signal.SIGSTOP)  # so that no file is renamed during the copy
    shutil.copytree(node.root, copy)
    node.process.send_signal(signal.SIGCONT)
    return copy


def restore(node, copy):
    if node.process.poll() is None:
        node.kill()
    shutil.rmtree(node.root)
    shutil.copytree(copy, node.root)


def roll_back(node, copy):
    """A snapshot of the machine: the same files as before, with all that marks them."""
    if node.process.poll() is None:
        node.kill()
    (node.root / "instance.lock").rename(node.root.with_name("lock"))
    shutil.rmtree(node.root)
    shutil.copytree(copy, node.root, ignore=shutil.ignore_patterns("instance.lock"))
    node.root.with_name("lock").rename(node.root / "instance.lock")


def test_old_copy(cluster, _):
    """A member restored from a backup lacks what it acknowledged since: without the others it elects nobody."""
    without_later_writes(cluster, "backup", restore, "base_root_copied")


def test_rolled_back(cluster, _):
    """The same for a machine that was rolled back: the others know of a later start."""
    without_later_writes(cluster, "snapshot", roll_back, "machine_rolled_back")


def test_rolled_back_within_a_life(cluster, _):
    """To a snapshot of the start that the others know of: the leader knows what this member acknowledged since, and
    helps it up, so that it is a member again that counts."""
    cluster.wait_at_rest()
    active = cluster.active()
    restored, third = [node for node in cluster.nodes if node is not active]
    snapshot = copy_of(restored, "same-life")
    for number in range(10):
        cluster.put(active, f"acknowledged-{number}", "x")
    wait_for(lambda: cluster.local(restored, "acknowledged-9") == "x", 10, "the writes on all members")
    roll_back(restored, snapshot)
    restored.start(wait=False)
    wait_for(lambda: "machine_rolled_back" in restored.log_text(), 20, "the member to notice")
    wait_for(lambda: quietly(lambda: cluster.local(restored, "acknowledged-9") == "x"), 20, "what it had acknowledged")
    third.kill()
    cluster.put(active, "with-the-restored-one", "x")
    third.start()
    wait_member(cluster, third)


def noted_starts(node, of):
    members = json.loads((node.root / "raft/members.json").read_text())
    return next(member["Starts"] for member in members if member["ConsensusAddr"].startswith(of.address + ":"))


def without_later_writes(cluster, name, go_back, word):
    cluster.wait_at_rest()
    active = cluster.active()
    restored, behind = [node for node in cluster.nodes if node is not active]
    restored.terminate()
    backup = copy_of(restored, name)
    known, noted = max(cluster.commit_indices()), noted_starts(behind, restored)
    restored.start()
    wait_member(cluster, restored)
    wait_for(lambda: min(cluster.commit_indices()) > known, 20, "the cluster to hear of this start")
    wait_for(lambda: noted_starts(behind, restored) > noted, 5, "the other member to have noted it")
    cluster.wait_at_rest()
    behind.kill()
    for number in range(10):
        cluster.put(active, f"since-the-{name}-{number}", "x")
    active.kill()
    go_back(restored, backup)
    restored.start(wait=False)
    behind.start(wait=False)
    wait_for(lambda: word in restored.log_text(), 20, "the member to notice")
    wait_for(lambda: "copy_waits" in restored.log_text(), 40, "the restored member to say what it waits for")
    expect(not any(answers_active(node) for node in cluster.nodes), "the restored member voted")
    active.start(wait=False)
    cluster.active(seconds=30)
    for node in cluster.nodes:
        wait_for(lambda n=node: quietly(lambda: cluster.local(n, f"since-the-{name}-9") == "x"), 30, "every acknowledged write")
        wait_member(cluster, node)


def test_founder(cluster, cli):
    """A copy from the time when the founder was alone: it must not take itself for the whole cluster. Its roots are older
    than the cluster's, so it is enrolled once more, and stays the member it was."""
    founder = cluster.nodes[0]
    for node in cluster.nodes:
        cluster.put(cluster.active(), f"later-{node.address}", "x")
    ask_rotation(cluster.active(), Now=True)
    restore(founder, founder.root.with_name("first-day"))
    cluster.active(without=(founder,))
    founder.start(wait=False)
    wait_for(lambda: "copy_waits" in founder.log_text().split("base_root_copied")[-1], 20, "it to say what it waits for")
    time.sleep(12)  # longer than a copy waits for a leader
    expect(not answers_active(founder), "it led a cluster of its own")
    own = own_id(founder)
    cli = Cli(cli.binary, cli.home.with_name("home-of-that-day"))  # else it misses the cluster's certificate
    cli.enroll(cluster.active(without=(founder,)), founder, "ConsensusAddr", cluster.consensus_addr(founder))
    wait_member(cluster, founder)
    expect(own_id(founder) == own, "it is the member it was")
    for node in cluster.nodes:
        wait_for(lambda n=node: cluster.local(founder, f"later-{n.address}") == "x", 20, "it to have what came later")
    expect("now=leader" not in founder.log_text().split("base_root_copied")[-1].split("copy_votes_again")[0],
           "it led a cluster of its own")
    only_active(cluster, cluster.active())


def test_all_copied(cluster, _):
    """A cluster that was moved or restored as a whole starts, with the most that one of them had."""
    cluster.put(cluster.active(), "before-the-move", "x")
    cluster.wait_at_rest()
    for node in cluster.nodes:
        node.terminate()
    for node in cluster.nodes:
        restore(node, copy_of(node, node.root.name + "-moved"))
        node.start(wait=False)
    active = cluster.active(seconds=60)
    expect(cluster.local(active, "before-the-move") == "x", "the data moved with it")
    for node in cluster.nodes:
        expect("base_root_copied" in node.log_text(), "it was taken for a copy")
        wait_member(cluster, node)


def test_recover(cluster, cli):
    """A majority is lost for good: the member that is left goes on alone with all it has, and the lost are strangers."""
    cluster.put(cluster.active(), "held-by-all", "x")
    cluster.wait_at_rest()
    survivor, *lost = cluster.nodes
    for node in cluster.nodes:
        node.kill()

    def recover(typed):
        return subprocess.run([cli.binary, "ha", "recover", "--base-root", survivor.root], input=typed, text=True,
                              capture_output=True, timeout=DEADLINE)
    before = tree_hashes(survivor.root)
    asked = recover("another\n")
    expect(asked.returncode == 1 and "nothing was changed" in asked.stderr, f"{asked}")
    expect(own_id(survivor) in asked.stdout and "up to index" in asked.stdout, f"{asked}")
    after = tree_hashes(survivor.root)
    expect({name for name in after if after[name] != before.get(name)} <= {"instance.lock"}, "it only looked")
    done = recover("testers\n")
    expect(done.returncode == 0, f"{done}")
    survivor.start()
    wait_for(lambda: answers_active(survivor), 20, "the survivor to be active")
    expect(cluster.local(survivor, "held-by-all") == "x", "the data are there")
    cluster.put(survivor, "alone", "x")
    wait_for(lambda: len(peer_ids(survivor)) == 1, 20, "the lost members to be forgotten")

    lost[0].start(wait=False)
    wait_for(lambda: quietly(lambda: role_of(lost[0])), 20, "the lost member to run")
    expect(peer_ids(survivor) == [own_id(survivor)] and not answers_active(lost[0]), "a lost member is back")
    lost[0].kill()
    shutil.rmtree(lost[0].root)
    lost[0].start()
    # That of the emptied one is new: the CLI must be told of it.
    shown = [ssl.PEM_cert_to_DER_cert(ssl.get_server_certificate((node.address, node.api_port)))
             for node in (survivor, lost[0])]
    cli.enroll(survivor, lost[0], "ConsensusAddr", cluster.consensus_addr(lost[0]), "--fingerprint",
               ",".join(hashlib.sha256(der).hexdigest() for der in shown))
    wait_for(lambda: cluster.local(lost[0], "alone") == "x", 20, "the member that was enrolled anew")


def role_of(node):
    return node.client().call("GET", "system/consensus/health")["Role"]


def test_unconfirmed(cluster, _):
    """Enrolled once more while nobody can confirm that it is a member: not answered as if it were one."""
    active, asked = cluster.active(), passive_of(cluster)
    body = cluster.join_body(asked, active)
    others = [node for node in cluster.nodes if node is not asked]
    for node in others:
        node.kill()
    wait_for(lambda: post_enroll(asked, body)[0] == 503, 20, "a refusal")
    status, text = post_enroll(asked, body)
    expect(status == 503 and "no other member confirms it" in text, f"{status}: {text}")
    for node in others:
        node.start(wait=False)
    cluster.active(seconds=30)
    status, text = post_enroll(asked, body)
    expect(status == 200, f"the same once it is confirmed: {status}: {text}")


def main():
    with Workplace(sys.argv[1]) as workplace:
        cluster = Cluster(workplace, 3, extra=STEADY).start()
        founder, *others = cluster.nodes
        cluster.found(founder)
        founder.terminate()
        copy_of(founder, "first-day")
        founder.start()
        for node in others:
            cluster.enroll(node)
        cli = Cli(sys.argv[2], workplace.path / "home")
        for test in (test_unmounted, test_wiped, test_unconfirmed, test_votes_lost, test_founder,
                     test_old_copy, test_rolled_back, test_rolled_back_within_a_life, test_all_copied, test_recover):
            if len(sys.argv) > 3 and test.__name__ not in sys.argv[3:]:
                continue
            if test is test_rolled_back and not SOAK and len(sys.argv) <= 3:  # the next test rolls a machine back too
                continue
            test(cluster, cli)
            print(test.__name__, flush=True)


if __name__ == "__main__":
    main()
