"""A backup that runs beside the daemon, goes on where it stopped, restores to any moment, and gives no secret away.

Covers B-11 and C-27.
"""
import hashlib
import random

from catch_up_tools import generation
from cluster_harness import Cluster
from cluster_tools import expect, own_id, peer_ids, peers, quietly
from harness import USER, wait_for
from pair_tools import LIMIT, TOKEN, has, names_on, options, shown, wait_whole, written
from secret_search import SIGNING
from secret_search import holds
from standby_backup_tools import FILE, Backup, backup_token, expect_restored, restore_moments
from standby_streams_tools import ENTRIES, LIVE, Consumer
from steady import STEADY_ACTIVE
from timing import sized

CLOSED_TO_BACKUPS = ("GET profiles/streamed", "POST profiles", f"GET users/{USER}", f"GET users/{USER}/token", "GET prefs",
                     "GET system/consensus/introduction", "POST system/passive", "POST system/active",
                     "POST system/consensus/enroll", "POST system/consensus/rotate")


def test_moments(place, holdfast):
    """B-11: a restored node has what the live one had at that index or time; one changed bit anywhere is found."""
    restore_moments(place, holdfast, random.Random(27), changes=150, restores=sized(1, 3), bits=sized(8, 30))


def test_gap_and_age(place, holdfast):
    """B-11: a moment that the server dropped before it was fetched is refused; --keep drops old runs and what only they name."""
    backup = Backup(place, holdfast, place.node("source", extra=["--log-limit", "64KiB"]).start())
    client, old, chance = backup.source.client(), b"o" * len(FILE), random.Random(28)

    def now():
        return client.call("GET", "system/consensus/verify")["StateIndex"], client.call("GET", "profiles")

    def holds_old():
        return any(file.name == hashlib.sha256(old).hexdigest() for file in backup.files())
    for name, content in (("a.img", FILE), ("old.img", old)):
        client.call("POST", f"files/{name}", content, {"Content-Type": "application/octet-stream"})
    early = now()
    backup.fetch()
    client.call("DELETE", "files/old.img")
    client.call("POST", "profiles", {"Name": "later"})
    missed, cuts = now()[0], generation(backup.source)
    wait_for(lambda: client.call("PUT", "profiles/later", {"Description": chance.randbytes(8000).hex()})
             and generation(backup.source) >= cuts + 3, LIMIT, "the log to be cut three times")
    backup.fetch("--keep", "1d")

    def refusal(index):
        code, _, error = backup.cli.run(backup.source, "restore", str(backup.folder), "--to", str(index),
                                        "--base-root", str(place.path / "refused"))
        return error if code == 1 else f"exit code {code}"
    expect("does not have that moment" in (text := refusal(missed)), f"a moment in the gap: {text}")
    expect(holds_old(), "content went that a young run names")
    expect_restored(backup, *early)

    backup.fetch("--keep", "1ms")
    expect("does not go back that far" in (text := refusal(early[0])), f"a moment that was dropped: {text}")
    expect(not holds_old(), "content stays that no run names")
    backup.verify()
    expect_restored(backup, "latest", now()[1])


def status_with(node, token, method="GET", path="profiles"):
    body = {"Name": "any"} if method == "POST" else None
    return node.client(authorization=f"Bearer {token}").request(method, f"/api/v3/{path}", body)[0]


def expect_stream_alone(node, active, token):
    """PRE-03: the token opens the log and nothing else, and who holds it is no node of any kind."""
    members = peer_ids(active)
    consumer = wait_for(lambda: (one := Consumer(node, authorization=f"Bearer {token}")).status == 101 and one, 20,
                        "PRE-03: the stream to open for the token", step=0.1)
    consumer.until(LIVE)
    expect(written(active, "streamed"), "a write beside a consumer that does not acknowledge it")
    wait_for(lambda: b"streamed" in consumer.until(ENTRIES)[0], 20, "the write to come in the stream")
    holder = node.client(authorization=f"Bearer {token}")
    expect(holder.call("GET", "profiles") == [], "PRE-03: it lists profiles")
    state = holder.call("GET", "system/consensus/state")  # which every account may read
    expect(not state["Token"] and not any(root.get("Key") for root in state["Roots"] or ()), "PRE-03: it reads secrets")
    for method, path in map(str.split, CLOSED_TO_BACKUPS):
        status = status_with(node, token, method, path)
        expect(status == 403, f"PRE-03: {method} {path} with the token of a backup: {status}")
    rows = [row for row in shown(node)["Streams"] if row["Purpose"] == "backup"]
    expect(rows and not any(row["Electable"] for row in rows) and peer_ids(active) == members, f"PRE-03: it counts: {rows}")
    consumer.close()


def signing_secrets(node):
    """Of a node that stands alone: its log has them in the clear."""
    found = {text.decode() for path in node.wal.iterdir() for text in SIGNING.findall(path.read_bytes())}
    expect(len(found) >= 2, "the signing secrets were not found")
    return found


def expect_no_secrets(backup, nodes, more):
    """C-27: nothing in the folder opens the nodes that it is of."""
    secrets = dict(more)
    for node in nodes:
        state = node.state_file()
        secrets[state["Token"]] = "the cluster's token"
        secrets[(node.root / "raft" / "member.key").read_text().strip()] = "a member's key"
        secrets |= {root["Key"]: "a root's key" for root in state["Roots"]}
    found = {(what, file.name) for file in backup.files() for secret, what in secrets.items() if holds(file.read_bytes(), secret)}
    expect(not found, f"C-27: the backup holds {sorted(found)}")


def test_of_a_pair(place, holdfast):
    """PRE-03, C-27: with a token for nothing else, at once after the pair was made."""
    first = place.node("first", extra=options()).start()
    signing = signing_secrets(first)
    second = place.node("second", extra=options(first)).start(wait=False)
    wait_whole(first, second)
    token, token_file = backup_token(place, first)
    wait_for(lambda: len(peer_ids(first)) == 2, LIMIT, "both nodes among the peers")
    expect_stream_alone(first, first, token)
    backup = Backup(place, holdfast, first)
    backup.fetch("--token-file", token_file)
    backup.verify()
    expect_no_secrets(backup, (first, second), {TOKEN: "--ha-token", **dict.fromkeys(signing, "a signing secret")})


def follow_failover(cluster, backup, token_file, passive):
    """The backup reads from a passive member; then the active one dies, and then that member."""
    def wait_fetched(name):
        wait_for(lambda: written(cluster.active(), name) or has(cluster.active(), name), LIMIT, f"the write {name}")
        wait_for(lambda: quietly(lambda: any(name.encode() in file.read_bytes() for file in backup.files())), LIMIT,
                 f"the backup to have {name}", step=0.1)
    others = [node for node in cluster.nodes if node is not passive]
    with backup.running(token_file, [passive, *others]) as said:
        wait_for(lambda: "is here" in said(), LIMIT, "the backup to reach the end")
        for name, victim in (("after-the-active", cluster.active()), ("after-the-source", passive)):
            victim.kill()
            wait_fetched(name)
            victim.start()


def expect_stranger(cluster, backup):
    """C-27: a restored node in the place of a member, where the others call it, gets no link and gives no vote."""
    active = cluster.active()
    token, members = active.client().call("GET", f"users/{USER}/token")["Token"], peer_ids(active)
    gone, other = (node for node in cluster.nodes if node is not active)
    gone.kill()
    restored = backup.restore("latest", address=gone.address, api_port=gone.api_port, consensus_port=gone.consensus_port)
    expect({"streamed", "after-the-active", "after-the-source"} <= names_on(restored), "the restored node has everything")
    expect(own_id(restored) not in members and not restored.state_file()["Roots"], "C-27: it is a member")
    own_token = restored.client().call("GET", f"users/{USER}/token")["Token"]
    for node, foreign in ((restored, token), (restored, active.state_file()["Token"]), (active, own_token)):
        expect(status_with(node, foreign) in (401, 403), f"C-27: {node.root.name} takes a token of the other side")
    expect(written(restored, "of-the-copy") and written(active, "of-the-cluster"), "each side writes")
    wait_for(lambda: any(row["ConsensusID"] == own_id(gone) and row["Offline"] for row in peers(active)), 20, "no link")
    other.kill()
    wait_for(lambda: active.client().request("GET", "/health/active")[0] != 200, 20, "C-27: the active to lack a second vote")
    expect(not has(active, "of-the-copy") and not has(restored, "of-the-cluster"), "C-27: a write has crossed")


def test_of_a_cluster(place, holdfast):
    """B-11, PRE-03, C-27: from a passive member, through fail-overs; what is restored from it is a stranger to the cluster."""
    cluster = Cluster(place, extra=STEADY_ACTIVE).start()
    signing = signing_secrets(cluster.nodes[0])
    cluster.found(cluster.nodes[0])
    for node in cluster.nodes[1:]:
        cluster.enroll(node)
    active = cluster.active()
    passive = next(node for node in cluster.nodes if node is not active)
    token, token_file = backup_token(place, active)
    expect_stream_alone(passive, active, token)
    backup = Backup(place, holdfast, passive)
    follow_failover(cluster, backup, token_file, passive)
    backup.fetch("--token-file", token_file)
    backup.verify()
    expect_stranger(cluster, backup)
    expect_no_secrets(backup, cluster.nodes, dict.fromkeys(signing, "a signing secret"))
