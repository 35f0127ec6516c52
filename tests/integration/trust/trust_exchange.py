"""How a member that was away is given the present roots, as somebody sees it who listens, replays, or stands in the path;
and a member that lost its own key (TLS-07, TLS-08).

usage: trust_exchange.py HOLDFASTD HOLDFAST CLOCK_SHIFT.SO
"""
import base64
import hashlib
import http.server
import json
import os
import socketserver
import ssl
import sys
import threading
import time

import _paths  # noqa: F401
from cluster_harness import Cluster
from cluster_tools import Cli, expect, own_id, wait_member
from harness import Client, Workplace, free_port, need_program, wait_for
from peer_links import openssl
from steady import STEADY_ACTIVE
from trust_tools import (Clock, agreed_roots, back_after_start, cluster_id_of, dial, is_spread, numbers_of, raft_id_of,
                         roots_of, serves_all, wait_signs, write_member_key)

PATH = "/api/v3/system/consensus/trust"


def post(client, body):
    status, _, data = client.request("POST", PATH, body)
    return status, data.decode()


class Asker:
    """Speaks as the member whose key it has."""

    def __init__(self, folder, cluster_id, raft_id, key):
        self.folder, self.cluster_id, self.raft_id, self.key = folder, cluster_id, raft_id, key

    def sign(self, text):
        plain, signature = self.folder / "question", self.folder / "signature"
        plain.write_text(text)
        openssl("pkeyutl", "-sign", "-rawin", "-in", str(plain), "-inkey", str(self.key), "-out", str(signature))
        return base64.b64encode(signature.read_bytes()).decode()

    def challenge(self, node):
        status, text = post(node.client(), {"RaftID": self.raft_id})
        expect(status == 200, f"TLS-07: a member is given a challenge: {status} {text}")
        return json.loads(text)

    def question(self, node, given, fingerprint=None):
        """The second message, for the certificate that the node shows or another one."""
        if fingerprint is None:
            with dial(node.address, node.api_port, name="node.holdfast.internal") as link:
                fingerprint = hashlib.sha256(link.getpeercert(True)).hexdigest()
        nonce = os.urandom(16).hex()
        said = self.raft_id, given["RaftID"], given["Challenge"], nonce, fingerprint
        signature = self.sign("|".join(("holdfast trust 1", self.cluster_id, *said)))
        return {"RaftID": self.raft_id, "Challenge": given["Challenge"], "Nonce": nonce, "Signature": signature}


def refused(node, body, what):
    status, text = post(node.client(), body)
    expect(status == 403 and "Roots" not in text, f"TLS-07: {what}: {status} {text[:200]}")


def listener(node, asker, stranger):
    """What was heard on the wire is worth nothing. Returns such a recording."""
    given = asker.challenge(node)
    question = asker.question(node, given)
    status, answer = post(node.client(), question)
    expect(status == 200 and json.loads(answer)["Roots"] == node.state_file()["Roots"], f"the roots are given: {status}")
    refused(node, question, "a recorded question once more")
    time.sleep(1)  # five challenges a second are given
    refused(node, {**question, "Challenge": asker.challenge(node)["Challenge"]}, "a recorded signature for a new challenge")
    refused(node, asker.question(node, asker.challenge(node), "0" * 64), "a question asked through somebody's certificate")
    refused(node, stranger.question(node, asker.challenge(node)), "a question with another key")
    refused(node, {"RaftID": "550e8400-e29b-41d4-a716-446655440000"}, "somebody who is no member")
    expect(post(node.client(), b"[]")[0] == 400, "a body that is not an object")
    time.sleep(1)
    client = node.client()
    wait_for(lambda: 429 in [post(client, question)[0] for _ in range(8)], 5, "questions to be limited")
    print("TLS-07: recorded, redirected and foreign questions are refused", flush=True)
    return given, answer


class Middleman:
    """Answers on a port of its own in the place of a member, under a certificate of its own. `answer` gets each question."""

    def __init__(self, folder, address, answer):
        cert, key = folder / f"{address}.crt", folder / f"{address}.key"
        openssl("req", "-x509", "-newkey", "ed25519", "-nodes", "-keyout", str(key), "-out", str(cert), "-subj",
                "/CN=middle", "-addext", f"subjectAltName=IP:{address}")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(cert, key)
        middle = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(self):
                body = self.rfile.read(int(self.headers["Content-Length"]))
                status, text = answer(json.loads(body)) if self.path == PATH else (503, "{}")
                middle.asked += self.path == PATH
                self.send_response(status)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(text.encode())))
                self.end_headers()
                self.wfile.write(text.encode())

            def do_GET(self):
                self.send_error(503)

            def log_message(self, *_):
                pass
        self.asked = 0
        self.server = socketserver.ThreadingTCPServer((address, free_port(address)), Handler)
        self.server.daemon_threads = True
        self.server.handle_error = lambda *_: None  # who does not like the certificate
        self.server.socket = context.wrap_socket(self.server.socket, server_side=True, do_handshake_on_connect=False)
        self.place = f"{address}:{self.server.server_address[1]}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()


def in_the_path(cluster, away, members, recording, folder):
    """TLS-07: one that passes everything on is refused by the member that is asked; one that answers from a recording, by
    the one that asks."""
    relayed, replayed = members
    given, answer = recording
    through = Client(relayed.address, relayed.api_port)
    relay = Middleman(folder, f"{cluster.net}.151", lambda body: post(through, body))
    replay = Middleman(folder, f"{cluster.net}.152",
                       lambda body: (200, answer if "Challenge" in body else json.dumps(given)))
    places = folder / "dial-map"
    places.write_text("".join(f"{node.address}:{node.api_port} {middle.place}\n"
                              for node, middle in ((relayed, relay), (replayed, replay))))
    held = numbers_of(away)
    plain = list(away.extra)
    away.extra += ["--dial-map", str(places)]
    away.start(wait=False)
    wait_for(lambda: "The signature is not that of member" in away.log_text(), 20, "the member that is asked to refuse")
    wait_for(lambda: "was not signed by that member" in away.log_text(), 20, "the one that asks to refuse")
    expect(relay.asked >= 2 and replay.asked >= 2, "both were asked")
    expect(numbers_of(away) == held and not serves_all(away), "it took nothing from either")
    away.terminate()
    away.extra = plain
    print("TLS-07: nobody in the path gives or gets roots", flush=True)


def lost_key(cli, cluster, node):
    """TLS-08: without its key a member is refused, and told the command that brings it back; its log and its id stay."""
    node.terminate()
    (node.root / "raft" / "member.key").unlink()
    identity, marks = own_id(node), {one: len(one.log_text()) for one in cluster.nodes}
    logs = {path.name for path in node.wal.iterdir()}
    active = cluster.active()
    node.start(wait=False)
    told = lambda: any("holdfast system ha enroll" in one.log_text()[mark:] for one, mark in marks.items())
    wait_for(told, 15, "the command to be named")
    expect(not serves_all(node), "it is refused")
    cli.enroll(active, node)
    wait_member(cluster, node)
    wait_for(lambda: serves_all(node), 10, "it to be back")
    expect(own_id(node) == identity, "its id is the same")
    expect(logs <= {path.name for path in node.wal.iterdir()}, "its log was kept")
    print("TLS-08: back with a new key and the same log", flush=True)


def main():
    need_program("openssl")
    daemon, binary, library = sys.argv[1:]
    with Workplace(daemon) as workplace:
        folder = workplace.path
        clock = Clock(library, folder)
        cluster = Cluster(workplace, extra=STEADY_ACTIVE)
        for node in cluster.nodes:
            node.wrapper = clock.wrapper
        cluster.form()
        away = next(node for node in cluster.nodes if node is not cluster.active())
        members = [node for node in cluster.nodes if node is not away]
        cluster_id, raft_id = cluster_id_of(roots_of(away)[0]), raft_id_of(cluster, away, f"{cluster.net}.100")
        asker = Asker(folder, cluster_id, raft_id, write_member_key(away, folder / "away.key"))
        stranger = Asker(folder, cluster_id, raft_id, folder / "stranger.key")
        openssl("genpkey", "-algorithm", "ed25519", "-out", str(stranger.key))
        away.terminate()
        signs = numbers_of(members[0])[0]
        clock.set(31)
        wait_for(lambda: is_spread(cluster, members, signs), 20, "a root to be spread", step=0.2)
        clock.set(33)  # the one that is away is waited for, for a day
        wait_signs(cluster, signs, 20, members)

        recording = listener(members[1], asker, stranger)
        in_the_path(cluster, away, members, recording, folder)
        took = back_after_start(away)
        wait_for(lambda: agreed_roots(cluster), 5, "it to hold the present roots")
        print(f"TLS-07: back {took:.1f} s after its start", flush=True)
        lost_key(Cli(binary, folder / "home"), cluster, away)
        print("trust_exchange: done")


if __name__ == "__main__":
    main()
