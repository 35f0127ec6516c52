"""`ha init`, `ha join`, join tokens and priorities, against daemons named by RS_ENDPOINT.

    quick_setup.py DAEMON CLI CLOCK_SHIFT [TEST...]
"""
import base64
import concurrent.futures
import hashlib
import hmac
import json
import os
import shutil
import sys
import time

import _paths  # noqa: F401
from ca_tools import certificates_in, fingerprint
from cluster_harness import STEADY, Cluster, serve
from cluster_tools import Cli, expect, own_id, peer_ids, select_tests, state_hash
from harness import Workplace, skip_part, wait_for
from host_tools import isolate_mounts, mounted

INIT = ("init", "--load-balancer", "127.255.0.200")  # a token also names this address, so it is on loopback


def init(cli, node):
    return cli.ha(node, *INIT, "--force")["JoinCommand"].split()[-1]  # --force saves the search for a former cluster


def new_token(cli, node, *options):
    code, out, err = cli.run(node, "ha", "join-token", *options)
    expect(code == 0 and out.startswith("hfjoin1.") and len(out.split()) == 1, out + err)
    return out.strip()


def refuses(cli, node, words, *texts):
    before, said = state_hash(node), cli.refused(node, *words)
    expect(all(text in said for text in texts), f"expected {texts}: {said}")
    expect(node.state_file()["ConsensusEnabled"] or state_hash(node) == before, f"the refusal changed the node: {said}")
    return said


def fields(token):
    return base64.urlsafe_b64decode(token.split(".")[2] + "==").decode().split()


def with_fields(token, values):
    text = f"hfjoin1.{token.split('.')[1]}.{base64.urlsafe_b64encode(' '.join(values).encode()).decode().rstrip('=')}."
    return text + hashlib.sha256(text.encode()).hexdigest()[:8]


def repeats(cluster, cli):
    one, two, three = cluster.nodes
    for words, text in [((), "--vip"), (("--vip", "10.0.0.9"), "prefix"), ((*INIT[1:], "--address", "a.test"), "--advertise"),
                        ((*INIT[1:], "--advertise", "10.0.0.256"), "not a DNS name")]:
        refuses(cli, one, ("init", *words), text)
    token = init(cli, one)
    content = os.urandom(2_000_000)
    one.client().call("POST", "files/big", content, {"Content-Type": "application/octet-stream"})
    expect(cli.ha(one, *INIT)["HaID"] == one.state_file()["HaID"], "a repeated init made another cluster")
    refuses(cli, one, ("init", "--load-balancer", "127.255.0.201"), "ha address")
    one.client().call("PUT", "users/rocketskates/password", {"Password": "unknown to the joining hosts"})
    file = cluster.workplace.path / "token"
    file.write_text(f"{token[:70]}\r\n{token[70:]}\r\n", encoding="utf-16")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        results = list(pool.map(lambda node: cli.run(node, "ha", "join", str(file)), (two, three)))
    for node, (code, out, err) in zip((two, three), results, strict=True):
        expect(code == 0 and json.loads(out)["ConsensusAddr"] == cluster.consensus_addr(node), out + err)
        expect(any(path.name == hashlib.sha256(content).hexdigest() for path in node.root.rglob("*")), "it returned before the files came")
        expect(cli.ha(node, "join", token) == json.loads(out), "a repeated join differs")
    refuses(cli, two, ("join", token, "--observer"), "other options")
    refuses(cli, two, ("join", token, "--address", f"{cluster.net}.9"), "ha renumber")
    local = cluster.workplace.node("local").start()
    serve(local)
    report = cli.ha(local, "init", "--load-balancer", "192.0.2.200", "--force")
    expect(report["ConsensusAddr"].startswith("127.0.0.1:") and "Password" not in report, "an unpackaged node left loopback")


def tokens(cluster, cli):
    one, two, three = cluster.nodes
    token, foreign = init(cli, one), init(cli, three)
    short, revoked = new_token(cli, one, "--ttl", "1s"), new_token(cli, one)
    cli.ha(one, "join-token", "--revoke", revoked)
    wait_for(lambda: [row["Id"] for row in cli.ha(one, "join-token", "--list")] == [token.split(".")[1]], 5, "the token to expire")
    secret, *rest = fields(token)
    for bad in (short, revoked, with_fields(token, ["0" * 32, *rest])):
        refuses(cli, two, ("join", bad), "expired or was revoked")
    refuses(cli, two, ("join", with_fields(token, fields(token)[:3] + fields(foreign)[3:4])), "cannot prove")
    expect(token[20:60] not in refuses(cli, two, ("join", token[:-20]), "incomplete"), "an error quotes the token")
    refuses(cli, three, ("join", token), "another cluster")
    refuses(cli, one, ("join-token", "--ttl", "31d"), "30 days")
    for bearer in (token, secret):
        expect(one.client(authorization=f"Bearer {bearer}").request("GET", "/api/v3/profiles")[0] in (401, 403), "it opens the API")
    own = fingerprint(certificates_in(one.root / "server.crt")[0])
    ticket = {"Id": token.split(".")[1], "Nonce": "n" * 16}
    ticket["Proof"] = hmac.new(b"", f"holdfast-ticket|{ticket['Id']}|{ticket['Nonce']}|{own}".encode(), "sha256").hexdigest()
    for route, body, status in [("redeem", ticket, 403), ("enroll/progress", {"Token": revoked}, 403),
                                ("joinTokens", {"Seconds": "60"}, 400), ("priorities", {"Failbak": True}, 400)]:
        got = one.client().request("POST", f"/api/v3/system/consensus/{route}", body)
        expect(got[0] == status, f"{route}: {got}")
    expect(not any(secret.encode() in path.read_bytes() for path in one.wal.iterdir()), "the secret is in the log")
    cli.ha(one, "rotate")
    expect(cli.ha(two, "join", token)["Stage"] == "member", "a routine rotation revoked the token")
    for option in ("--now", "--tokens"):
        new_token(cli, one)
        cli.ha(one, "rotate", option, "--yes")
        wait_for(lambda: cli.ha(one, "join-token", "--list", "--insecure") == [], 5, f"rotate {option} to revoke the tokens")


def checks(cluster, cli):
    one, two, three = cluster.nodes
    token = init(cli, one)
    two.client().call("POST", "profiles/global/params/site", '"mine"')
    refuses(cli, two, ("join", token), "server-2 holds data (profiles)", "--yes")
    two.client().call("POST", "files/note", b"mine", {"Content-Type": "application/octet-stream"})
    refuses(cli, two, ("join", token), "(files, profiles)")
    cli.ha(two, "join", token, "--yes")
    expect(any((two.root / "backup").iterdir()), "the old data is gone")
    shift = cluster.workplace.path / "shift"
    shift.write_text("-600")
    three.kill()
    serve(three.start(wrapper=("env", f"LD_PRELOAD={os.path.abspath(sys.argv[3])}", f"CLOCK_SHIFT={shift}")))
    refuses(cli, three, ("join", token), "clock of server-3", "behind", "NTP")
    three.kill()
    if os.geteuid() != 0:
        return skip_part("a small disk needs root")
    with mounted(three.root / "tftpboot", "size=100m"):
        serve(three.start())
        refuses(cli, three, ("join", token), "server-3 has", "disk space", "tftpboot")
        three.kill()


def replaces(cluster, cli):
    one, two, three = cluster.nodes
    other = init(cli, one)
    for node in (two, three):
        cli.ha(node, "join", other)
    token = new_token(cli, two)
    refuses(cli, three, ("join", token, "--replace", "server-2"), "replaced nobody")
    spare = cluster.add_node().start()
    serve(spare)
    refuses(cli, spare, ("join", token, "--replace", "server-2"), "is running")
    refuses(cli, spare, ("join", token, "--replace", "server-9"), "No member")
    one.kill()
    cluster.active(without=(spare,))
    refuses(cli, spare, ("join", token, "--replace", "server-1", "--interface", "lo"), "LoadBalanced")
    expect(own_id(one) in peer_ids(two), "a refused join removed the member")
    for _ in range(2):
        cli.ha(spare, "join", token, "--replace", "server-1")
    expect(peer_ids(spare) == sorted(map(own_id, (two, three, spare))), peer_ids(spare))
    expect([row["Id"] for row in cli.ha(two, "join-token", "--list")] == [token.split(".")[1]], f"{other[:16]} outlived the removal")
    shutil.rmtree(one.root)
    one.extra += ["--ha-join-token-file", str(cluster.workplace.path / "missing")]
    serve(one.start())
    refuses(cli, one, (*INIT, "--force", "--insecure"), "RS_HA_JOIN_TOKEN_FILE")


def priorities(cluster, cli):
    token = init(cli, cluster.nodes[0])
    for node in cluster.nodes[1:]:
        cli.ha(node, "join", token)
    expect(cli.ha(cluster.nodes[1], "failback") is False, "failback is on by default")
    refuses(cli, cluster.nodes[1], ("priority", "server-1", "256"), "1 to 255")
    for number, pick in enumerate((min, max)):  # so that the election's own order cannot decide both
        active = cluster.active()
        preferred = pick((node for node in cluster.nodes if node is not active), key=cluster.nodes.index)
        cli.ha(preferred, "priority", own_id(preferred), str(150 + number))
        cluster.wait_at_rest()
        time.sleep(4.5)  # a member can take over once its links are older than the longest election timeout
        expect(cluster.active() is active, "the role moved without failback")
        active.kill()
        expect(cluster.active() is preferred, f"failover {number} ignored the priority")
        serve(active.start())
    cli.ha(preferred, "priority", own_id(active), "255")
    time.sleep(15)  # longer than a failback takes
    expect(cluster.active() is preferred, "the role returned without failback")
    cli.ha(active, "failback", "on")
    wait_for(lambda: cluster.active() is active, 20, "the failback", step=0.5)


def main():
    if os.geteuid() == 0:
        isolate_mounts()
    for test in select_tests([repeats, tokens, checks, replaces, priorities], sys.argv[4:]):
        with Workplace(sys.argv[1]) as place:
            test(Cluster(place, extra=STEADY).start(), Cli(sys.argv[2], place.path / "home"))


if __name__ == "__main__":
    main()
