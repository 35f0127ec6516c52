"""A removed member turns hostile: with everything that it kept (root keys, its own key, the token) it makes certificates in
the names of others and of nobody, calls on the members' port and on the API's, asks for votes at a term far ahead, and
offers its token. A member that has applied the removal gives it nothing (REM-07, TLS-11, TOK-04). A member that was
off meanwhile comes back by itself (TLS-07).

usage: removed_member.py HOLDFASTD
"""
import base64
import hmac
import itertools
import os
import sys
import time

import _paths  # noqa: F401
from cluster_harness import Cluster
from cluster_tools import expect, own_id, peer_ids, term_of
from harness import Workplace, need_program, wait_for
from peer_links import Authority
from steady import STEADY_ACTIVE
from timing import figure
from trust_tools import (agreed_roots, ask_as_member, back_after_start, call_as_member, cluster_id_of, numbers_of,
                         raft_id_of, wait_signs, write_member_key)

STRANGER = "550e8400-e29b-41d4-a716-446655440000"
AT_ONCE = 0.1  # s after the answer to the removal
FAR_AHEAD = 1 << 40  # a term


class Attacker:
    """Forges its certificates beforehand: each has a source address of its own, for which it is made."""

    def __init__(self, folder, cluster, node):
        sources = (f"{cluster.net}.{number}" for number in itertools.count(100))
        state = node.state_file()
        self.cluster, self.token, root = cluster, state["Token"], state["Roots"][0]
        self.cluster_id = cluster_id_of(root["Data"][0])
        self.raft_ids = {one: raft_id_of(cluster, one, next(sources)) for one in cluster.alive()}
        living = next(one for one in cluster.alive() if one is not node)
        authority, own_key = Authority(folder, "kept", root), write_member_key(node, folder / "own.key")
        self.names = {"itself": (self.raft_ids[node], own_key), "a living member": (self.raft_ids[living], None),
                      "nobody": (STRANGER, None)}
        self.shown = {}
        for number, (name, (raft_id, key)) in enumerate(self.names.items()):
            source = next(sources)
            self.shown[name] = source, authority.issue(f"forged-{number}", raft_id, source, own_key=key)

    def call(self, node, name, term=None):
        source, credential = self.shown[name]
        names = self.cluster_id, self.names[name][0], self.raft_ids[node]
        return call_as_member(node, self.cluster.consensus_port, source, credential, names, term)

    def ask(self, node, name):
        return ask_as_member(node, *self.shown[name])

    def offer_ticket(self, node):
        """One that it took while it was a member, for roots and token of now."""
        given, nonce = self.ticket, os.urandom(16).hex()
        text = f"holdfast-ticket|{given['Id']}|{nonce}|{given['Fingerprint']}".encode()
        proof = hmac.new(given["Secret"].encode(), text, "sha256").hexdigest()
        return node.client().request("POST", "/api/v3/system/consensus/redeem",
                                               {"Id": given["Id"], "Nonce": nonce, "Proof": proof})[0]

    def offer_token(self, node):
        """As an API token, and to have a node of its own admitted."""
        client = node.client(authorization=f"Bearer {self.token}")
        return [client.request("GET", "/api/v3/profiles")[0],
                client.request("POST", "/api/v3/system/consensus/members", {"Phase": "check", "Record": {}})[0]]

    def attack(self, nodes):
        """Everything against each node; says what was not refused."""
        taken = []
        for node in nodes:
            for name in self.names:
                if self.call(node, name, FAR_AHEAD) == "welcome":
                    taken.append(f"{node.address} on the members' port, in the name of {name}")
                status = self.ask(node, name)
                if status:
                    taken.append(f"{node.address} on the API's port, in the name of {name}: {status}")
            if (statuses := self.offer_token(node)) != [403, 401]:  # as each of the two refuses whom it does not know
                taken.append(f"{node.address}, the token: {statuses}")
        return taken


def takes_no_name(attacker, active, living, removed):
    """The cluster's token is no way to a living member's name."""
    key = base64.b64decode((removed.root / "raft" / "member.key").read_text())[32:]
    record = {"ConsensusID": own_id(living), "RaftID": attacker.raft_ids[living], "PublicKey": base64.b64encode(key).decode()}
    status, _, data = active.client(authorization=f"Bearer {attacker.token}").request(
        "POST", "/api/v3/system/consensus/members", {"Phase": "renew", "Record": record})
    expect(status == 409, f"TLS-11: a member's key was replaced by another: {status} {data[:200]}")


def before_removal(attacker, node):
    """The attacker speaks the members' protocol well enough to be one, so that its refusals later mean something."""
    wait_for(lambda: attacker.token == node.state_file()["Token"], 5, "it to hold the present token")
    expect(attacker.call(node, "itself") == "welcome", "a member is let in")
    expect(attacker.ask(node, "itself") != 0, "and heard on the API's port")
    expect(attacker.offer_token(node)[0] == 200, "the token is good")
    expect(attacker.call(node, "a living member") != "welcome", "TLS-11: a member is its key, whoever has a root's")


def main():
    need_program("openssl")
    with Workplace(sys.argv[1]) as workplace:
        cluster = Cluster(workplace, 5, extra=STEADY_ACTIVE).form()
        active = cluster.active()
        away, removed, *_ = [node for node in cluster.nodes if node is not active]
        wait_for(lambda: removed.state_file()["Token"].startswith("hf1."), 15, "the cluster's token to be an API token")
        attacker = Attacker(workplace.path, cluster, removed)
        attacker.ticket = active.client().call("POST", "system/consensus/ticket", {})
        away.terminate()
        living = [node for node in cluster.alive() if node is not removed]
        before_removal(attacker, living[-1])
        takes_no_name(attacker, active, living[-1], removed)

        term, signs = term_of(active), numbers_of(active)[0]
        hostile = active.client(authorization=f"Bearer {attacker.token}")
        hostile.request("GET", "/health/live")  # connects
        active.client().call("DELETE", f"system/consensus/node/{own_id(removed)}")
        answered = time.monotonic()
        status = hostile.request("POST", "/api/v3/system/consensus/members", {"Phase": "check", "Record": {}})[0]
        expect(status == 401, f"REM-07: the member that has just answered the removal takes the old token: {status}")
        removed.process.kill()
        cluster.put(active, "after-the-removal", "x")  # a member that has applied this has applied all before it
        wait_for(lambda: all(cluster.local(node, "after-the-removal") and own_id(removed) not in peer_ids(node) for node in living),
                 5, "all members to apply the removal")
        figure("removal: applied on all members after the answer", time.monotonic() - answered, at_most=AT_ONCE)
        taken = attacker.attack(living)
        expect(not taken, f"REM-07, TLS-11, TOK-04: {taken}")

        roots = wait_signs(cluster, signs, 30, living)  # those that are away are waited for 10 s
        status = attacker.offer_ticket(active)
        expect(status == 403, f"REM-07: a ticket of before the removal is taken: {status}")
        expect(not (taken := attacker.attack(living)), f"REM-07 under the new root: {taken}")
        expect([term_of(node) for node in living] == [term] * len(living), "REM-07: nobody's term changed")
        expect(cluster.active() is active and own_id(removed) not in peer_ids(active), "REM-07")

        took = back_after_start(away)
        wait_for(lambda: agreed_roots(cluster, [*living, away]) == roots, 5, "TLS-07: it to hold the present roots")
        print(f"TLS-07: a member that was off while another was removed was back after {took:.1f} s", flush=True)
        wait_for(lambda: own_id(removed) not in peer_ids(away), 5, "REM-07: it to have heard of the removal")
        expect(not (taken := attacker.attack([away])), f"REM-07 at the one that was away: {taken}")
        print("removed_member: done")


if __name__ == "__main__":
    main()
