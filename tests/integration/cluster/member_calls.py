"""Who gets onto the links between members, and who may speak for a client: real daemons, certificates made by the
openssl program (TLS-01, -02, -10, -11, -12, -13, LOG-06; loop protection of forwarded requests)."""
import base64
import contextlib
import datetime
import http.client
import json
import re
import socket
import ssl
import subprocess
import sys
import time

import _paths  # noqa: F401
from cluster_harness import STEADY, Cluster
from cluster_tools import expect
from harness import BASIC, Workplace, need_program, wait_for
from timing import DEADLINE, sized
from trust_tools import write_member_key

SERVER_NAME = "cluster.holdfast.internal"


def openssl(*arguments, data=None):
    done = subprocess.run(["openssl", *map(str, arguments)], input=data, capture_output=True, check=False)
    expect(done.returncode == 0, f"openssl {arguments}: {done.stderr.decode()}")
    return done.stdout


class Authority:
    """A root with its key in a folder of its own; signs node certificates as the daemon does, or wrongly."""

    def __init__(self, folder, root=None):
        self.folder = folder
        folder.mkdir()
        self.cert, self.key = folder / "root.pem", folder / "root.key"
        if root is None:
            openssl("req", "-x509", "-newkey", "ed25519", "-nodes", "-keyout", self.key, "-out", self.cert, "-days", 9,
                    "-subj", "/CN=stranger root", "-addext", "keyUsage=critical,keyCertSign,cRLSign")
        else:
            seed = base64.b64decode(root["Key"])[:32]
            pkcs8 = bytes.fromhex("302e020100300506032b657004220420") + seed  # RFC 8410 §7
            self.key.touch(0o600)
            self.key.write_bytes(openssl("pkey", "-inform", "DER", data=pkcs8))
            self.cert.write_bytes(openssl("x509", "-inform", "DER", data=base64.b64decode(root["Data"][0])))
        (folder / "index").touch()
        self.config = folder / "ca.cnf"
        self.count = 0

    def issue(self, node_id, address, start=None, member=None):
        """(certificate, key) as paths. `start` moves the beginning of its day. A known member is believed with its own key
        alone: `member` is the node that has it."""
        self.count += 1
        name = self.folder / f"node-{self.count}"
        key, request, cert = (name.with_suffix(end) for end in (".key", ".csr", ".pem"))
        if member:
            openssl("req", "-new", "-key", write_member_key(member, key), "-out", request, "-subj", f"/CN={node_id}")
        else:
            openssl("req", "-newkey", "ed25519", "-nodes", "-keyout", key, "-out", request, "-subj", f"/CN={node_id}")
        self.config.write_text(
            f"[ca]\ndefault_ca=d\n[d]\ndatabase={self.folder}/index\nnew_certs_dir={self.folder}\n"
            f"rand_serial=yes\ndefault_md=default\npolicy=p\nunique_subject=no\nx509_extensions=e\n[p]\n"
            f"commonName=supplied\n[e]\nbasicConstraints=critical,CA:FALSE\nkeyUsage=critical,digitalSignature\n"
            f"extendedKeyUsage=serverAuth,clientAuth\n"
            f"subjectAltName=IP:{address},URI:holdfast:node:{node_id}\n")
        start = start or datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(minutes=10)
        stamp = lambda at: at.strftime("%Y%m%d%H%M%SZ")
        openssl("ca", "-batch", "-config", self.config, "-cert", self.cert, "-keyfile", self.key, "-in", request,
                "-out", cert, "-notext", "-startdate", stamp(start), "-enddate",
                stamp(start + datetime.timedelta(days=1)))
        return cert, key


def dial(node, port, source, credential=None, highest=None):
    """A TLS connection from that source address; raises OSError when either side refuses the handshake."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    if highest:
        context.maximum_version = highest
    if credential:
        context.load_cert_chain(*map(str, credential))
    raw = socket.create_connection((node.address, port), timeout=DEADLINE, source_address=(source, 0))
    return context.wrap_socket(raw, server_hostname=SERVER_NAME)


def accepted(node, port, source, credential=None, highest=None):
    """Whether the node took the certificate and waited for a hello. Each call needs a source address of its own, because the
    log has one line a minute for each."""
    with contextlib.suppress(OSError), dial(node, port, source, credential, highest) as link:
        link.recv(1)
    line = wait_for(lambda: re.search(rf"peer_refused.*{re.escape(source)}:.*\n", node.log_text()), 5, "the reason in the log")
    return "no hello in time" in line[0]


def node_id_of(cluster, node):
    """From the certificate it shows on the consensus address."""
    with dial(node, cluster.consensus_port, f"{cluster.net}.99") as link:
        return openssl("x509", "-inform", "DER", "-noout", "-text", data=link.getpeercert(True)).decode()


def test_shown_certificate(cluster):
    """TLS-10: short-lived, signed by a listed root, with the IP of ConsensusAddr."""
    for node in cluster.nodes:
        text = node_id_of(cluster, node)
        expect(f"IP Address:{node.address}" in text and "ED25519" in text, f"TLS-10: {text}")
        when = [datetime.datetime.strptime(found, "%b %d %H:%M:%S %Y GMT")
                for found in re.findall(r"Not (?:Before|After) ?: (.*)", text)]
        expect(when[1] - when[0] <= datetime.timedelta(days=1), f"TLS-10: valid for {when[1] - when[0]}")
    expect(all(node.state_file()["Roots"] == cluster.nodes[0].state_file()["Roots"] for node in cluster.nodes),
           "TLS-02: one set of roots")


def test_who_gets_in(cluster, ours, stranger):
    port, far = cluster.consensus_port, f"{cluster.net}.98"
    node = cluster.nodes[0]
    name = "550e8400-e29b-41d4-a716-446655440000"
    good = ours.issue(name, far)
    expect(accepted(node, port, far, good), "TLS-02: a certificate from a listed root is taken")
    bare, old, foreign = (f"{cluster.net}.{number}" for number in (92, 93, 94))
    expect(not accepted(node, port, bare), "TLS-01: without a certificate")
    expect(not accepted(node, port, old, ours.issue(name, old), ssl.TLSVersion.TLSv1_2), "TLS-01: with TLS 1.2")
    expect(not accepted(node, port, foreign, stranger.issue(name, foreign)), "TLS-02: from another root")
    expect(not accepted(node, port, f"{cluster.net}.97", good), "TLS-10: from another address than its own")
    for days, number in ((2, 96), (-3, 95)):
        source = f"{cluster.net}.{number}"
        start = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days=days)
        expect(not accepted(node, port, source, ours.issue(name, source, start)), f"TLS-12: {days} days off")
        wait_for(lambda s=source: re.search(rf"peer_refused.*{re.escape(s)}.*clock", node.log_text()), 5,
                 f"TLS-12: the log to name the clocks for {source}")
    with socket.create_connection((node.address, port), timeout=DEADLINE) as plain:
        plain.sendall(b"hello, this is no TLS\r\n\r\n" * 10)
        plain.settimeout(DEADLINE)
        try:
            while plain.recv(4096):
                pass
        except ConnectionResetError:
            pass  # closed with our bytes unread


def as_member(node, port, source, credential, method, path, headers=(), body=None):
    link = dial(node, port, source, credential)
    connection = http.client.HTTPConnection(node.address, port)
    connection.sock = link
    connection.request(method, path, body=body,
                       headers={"Authorization": BASIC, "Content-Type": "application/json", **dict(headers)})
    answer = connection.getresponse()
    data = answer.read()
    connection.close()
    return answer.status, {k.lower(): v for k, v in answer.getheaders()}, data


def test_no_circles(cluster, ours):
    """What a member passed on is answered or refused, never passed on again; only members may pass on."""
    active = cluster.active()
    sender, passive = [node for node in cluster.nodes if node is not active]
    sender_id = raft_id_of(cluster, sender)
    credential = ours.issue(sender_id, sender.address, member=sender)
    ask = lambda node, use=credential, **more: as_member(
        node, cluster.api_port, sender.address, use, "GET", "/api/v3/profiles", **more)
    status, headers, data = ask(passive)
    expect(status == 503 and "x-holdfast-not-done" in headers and "retry-after" in headers, f"{status} {headers}")
    expect(active.state_file()["ConsensusID"].encode() in data, f"it says who is active: {data}")
    expect(ask(active)[0] == 200, "the active answers a member")
    expect(ask(active, headers={"Authorization": ""})[0] == 401, "nothing is granted for coming from a member")
    unknown = ours.issue("550e8400-e29b-41d4-a716-446655440000", sender.address)
    expect(ask(active, unknown)[0] == 403, "TLS-11: a certificate of no present member")
    wrong = base64.b64encode(b"rocketskates:wrong").decode()
    ask(active, headers={"Authorization": "Basic " + wrong, "X-Holdfast-Client": "198.51.100.7:1"})
    wait_for(lambda: "peer=198.51.100.7:1" in active.log_text(), 5, "the log to name the client, not the member")


def raft_id_of(cluster, node):
    return re.search(r"Subject: CN ?= ?(\S+)", node_id_of(cluster, node)).group(1)


def test_deep_nesting(cluster, ours):
    """Whoever holds the cluster token or a member's key sends JSON that is nested without end: every member lives."""
    sender = cluster.nodes[2]
    credential = ours.issue(raft_id_of(cluster, sender), sender.address, member=sender)
    bearer = {"Authorization": "Bearer " + sender.state_file()["Token"]}
    for depth in (400_000, 30_000):
        nest = '{"a":' + "[" * depth + "]" * depth + "}"
        candidate = f'{{"Phase":"check","Record":{nest}}}'
        told = f'{{"Verb":"record","Record":{nest}}}'
        for node in cluster.nodes:
            status, _, _ = node.client().request("POST", "/api/v3/system/consensus/members", candidate, bearer)
            expect(status in (400, 413), f"{depth} levels with the token: {status}")
            status, _, _ = as_member(node, cluster.api_port, sender.address, credential, "POST",
                                     "/api/v3/system/consensus/member", body=told)
            expect(status in (400, 413), f"{depth} levels from a member: {status}")
            expect(node.process.poll() is None, f"{depth} levels ended {node.address}")


def test_records(cluster, ours):
    """A member writes its own record alone, and no program's name comes to a node from another one."""
    active = cluster.active()
    sender, victim = [node for node in cluster.nodes if node is not active]
    sender_id = raft_id_of(cluster, sender)
    credential = ours.issue(sender_id, sender.address, member=sender)

    seed_and_public = base64.b64decode((sender.root / "raft" / "member.key").read_text())
    public_key = base64.b64encode(seed_and_public[32:]).decode()  # a record with another one is not the sender's

    def tell(of, **more):
        record = {"ConsensusID": of, "RaftID": sender_id, "ConsensusAddr": cluster.consensus_addr(victim),
                  "ApiUrl": f"https://{victim.address}:{victim.api_port}", "VirtInterface": "lo",
                  "VirtInterfaceScript": "/tmp/of-another", "PublicKey": public_key, **more}
        return as_member(active, cluster.api_port, sender.address, credential, "POST",
                         "/api/v3/system/consensus/member", body=json.dumps({"Verb": "record", "Record": record}))

    before = victim.state_file()
    for of in (before["ConsensusID"], "550e8400-e29b-41d4-a716-446655440000"):
        status, _, data = tell(of)
        expect(status == 403 and of.encode() in data, f"the record of {of}: {status} {data}")
    own = sender.state_file()
    status, _, data = tell(own["ConsensusID"], ConsensusAddr=own["ConsensusAddr"], ApiUrl=own["ApiUrl"])
    expect(status == 200, f"its own record: {status} {data}")
    # Its next look corrects what was said in its name, and takes nothing of it over.
    wait_for(lambda: all(peer["VirtInterfaceScript"] == "" for peer in active.client().call(
        "GET", "system/consensus/peers")), 10, "the sender's record to be as its own settings say")
    for node, state in ((sender, own), (victim, before)):
        now = node.state_file()
        expect(now["VirtInterfaceScript"] == "" and now["VirtInterface"] == state["VirtInterface"],
               f"{node.address} took a script over: {now['VirtInterfaceScript']}")


def test_state_file(cluster):
    """HST-05: what could not be written to ha-state.json is written as soon as that works."""
    active = cluster.active()
    blocked = active.root / ".ha-state.json.new"
    blocked.mkdir()
    heir = next(node for node in cluster.nodes if node is not active)
    heir.client().call("POST", "system/active", {})
    expect(cluster.active() is heir, "the role moved")
    wait_for(lambda: "ha_state_not_kept" in active.log_text(), 10, "the log to say that the file cannot be written")
    expect(not active.state_file()["Passive"], "the file is the old one")
    blocked.rmdir()
    wait_for(lambda: active.state_file()["Passive"], 5, "the file to follow")


def test_quiet(cluster):
    """LOG-06: dialling a dead peer over and over is one line a minute."""
    active = cluster.active()
    dead = next(node for node in cluster.nodes if node is not active)
    dead.kill()
    marks = {node: len(re.findall("peer_dial_failed", node.log_text())) for node in cluster.alive()}
    for number in range(sized(20, 300)):
        cluster.put(active, f"quiet-{number}", "x")
        time.sleep(sized(0.1, 0))  # leaves time for many dials
    wait_for(lambda: any(peer["Offline"] for peer in active.client().call("GET", "system/consensus/peers")), 10,
             "the dead peer to be marked")
    for node, before in marks.items():
        lines = len(re.findall("peer_dial_failed", node.log_text())) - before
        expect(lines <= 4, f"LOG-06: {lines} lines about one dead peer on {node.address}")
    dead.start()
    cluster.active()


def main():
    need_program("openssl")
    with Workplace(sys.argv[1]) as workplace:
        cluster = Cluster(workplace, extra=STEADY)
        elsewhere = workplace.path / "fast" / "log"
        cluster.nodes[2].extra += ["--wal-root", str(elsewhere)]
        cluster.start()
        expect(cluster.nodes[0].state_file()["Roots"] == [], "TLS-13: no root while alone")
        cluster.found(cluster.nodes[0])
        roots = cluster.nodes[0].state_file()["Roots"]
        expect(len(roots) == 1, "TLS-13: enrolling in place makes the first root")
        for node in cluster.nodes[1:]:
            cluster.enroll(node)
        kept = [*cluster.nodes[2].root.glob("backup/*/wal/log.*"), *elsewhere.glob("backup-*/log.*")]
        expect(kept, "ENR-04: the old log is kept, on its own file system")
        ours = Authority(workplace.path / "ours", roots[0])
        stranger = Authority(workplace.path / "stranger")
        test_shown_certificate(cluster)
        test_who_gets_in(cluster, ours, stranger)
        test_no_circles(cluster, ours)
        test_deep_nesting(cluster, ours)
        test_records(cluster, ours)
        test_state_file(cluster)
        test_quiet(cluster)
        print("peer links: certificates, refusals, no circles, a quiet log")


if __name__ == "__main__":
    main()
