"""What the tests of the trust between members share: clocks to move, the roots that members hold, clients at work, and
somebody who speaks the members' protocol with certificates of his own making."""
import base64
import os
import re
import socket
import ssl
import struct
import time

from cluster_harness import TRANSPORT
from harness import wait_for
from timing import DEADLINE, figure

DAY = 24 * 3600
CLUSTER_NAME = "cluster.holdfast.internal"  # who asks for it on the API's port wants to meet a member
PKCS8_ED25519 = bytes.fromhex("302e020100300506032b657004220420")  # RFC 8410 §7, then the seed
UUID = rb"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"


class Clock:
    """The time of day of the daemons that are started with `wrapper`; what measures spans goes on as it is."""

    def __init__(self, library, folder, name="clock-shift"):
        self.file = folder / name
        self.wrapper = ("env", f"LD_PRELOAD={library}", f"CLOCK_SHIFT={self.file}")
        self.set(0)

    def set(self, days):
        """So many days after the beginning of the test."""
        self.today = days
        self.go_wrong(0)

    def go_wrong(self, days):
        """So many days ahead of what it should show; 0: right again."""
        fresh = self.file.with_suffix(".new")
        fresh.write_text(str(int((self.today + days) * DAY)))
        os.replace(fresh, self.file)  # nobody reads half of it


def own_clocks(library, folder, nodes):
    """A clock for each node, by node; the nodes are started under them."""
    clocks = {}
    for node in nodes:
        clocks[node] = Clock(library, folder, f"clock-{node.root.name}")
        node.wrapper = clocks[node].wrapper
    return clocks


def roots_of(node):
    return [root["Data"][0] for root in node.state_file()["Roots"]]


def number_of(root):
    """Of a root (base64 DER), whose name is "<cluster id> root <number>"; the first one's may lack it."""
    der = base64.b64decode(root)
    name = re.search(rb"[\x0c\x13](.)" + UUID, der, re.S)  # a text of DER: its type, its length, and so many bytes
    text = der[name.end(1):name.end(1) + name.group(1)[0]]
    return int(text.partition(b" root ")[2] or 1)


def numbers_of(node):
    return [number_of(root) for root in roots_of(node)]


def cluster_id_of(root):
    return re.search(UUID, base64.b64decode(root)).group().decode()


def agreed_roots(cluster, nodes=None):
    """The list that all members have on disk; nothing while they differ."""
    lists = [roots_of(node) for node in nodes or cluster.alive()]
    return lists[0] if all(one == lists[0] for one in lists) else None


def is_spread(cluster, present, after):
    """A root with a number above that one. Members hear of one another's clocks with what is written."""
    cluster.put(present[0], f"somebody-writes-{time.monotonic_ns()}", "x")
    return max(numbers_of(present[0])) > after


def wait_signs(cluster, after, seconds, nodes=None):
    """Until a root with a number above that one signs, for all of the nodes; returns the list. Somebody writes
    meanwhile, so that members hear of one another's clocks."""
    def look():
        cluster.put(cluster.active(), f"somebody-writes-{time.monotonic_ns()}", "x")
        roots = agreed_roots(cluster, nodes)
        numbers = [number_of(root) for root in roots or ()]
        return roots if numbers and after < numbers[0] == max(numbers) else None
    return wait_for(look, seconds, f"a root after {after} to sign", step=0.2)


def ask_rotation(node, timeout=DEADLINE, **order):
    """Now: earlier roots go at once. Tokens: all API tokens end."""
    return node.client(timeout=timeout).call("POST", "system/consensus/rotate", order)


def serves_all(node):
    """It passes a request on to the active, which a member without links cannot."""
    try:
        return node.client(timeout=2).request("GET", "/api/v3/profiles?limit=1")[0] == 200
    except TRANSPORT:
        return False


def stop_all(cluster):
    """In order, all at once."""
    for node in cluster.alive():
        node.process.terminate()
    for node in cluster.nodes:
        node.wait_end(20)


def back_after_start(node, seconds=5.0):
    """Seconds from its start to its service; `seconds` is the target."""
    began = time.monotonic()
    node.start(wait=False)
    wait_for(lambda: serves_all(node), 30, f"{node.address} to be back")
    took = time.monotonic() - began
    figure("trust: member with outdated roots serves after its start", took, at_most=seconds)
    return took


def write_member_key(node, path):
    """The node's own key (raft/member.key: seed and public half in base64) as openssl and Python read it."""
    seed = base64.b64decode((node.root / "raft" / "member.key").read_text())[:32]
    text = base64.encodebytes(PKCS8_ED25519 + seed).decode()
    path.touch(0o600)
    path.write_text(f"-----BEGIN PRIVATE KEY-----\n{text}-----END PRIVATE KEY-----\n")
    return path


def dial(address, port, source=None, credential=None, name=None):
    """TLS, whoever answers. A member that refuses our certificate says so only with the first read."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    if credential:
        context.load_cert_chain(*map(str, credential))
    plain = socket.create_connection((address, port), timeout=DEADLINE, source_address=(source, 0) if source else None)
    return context.wrap_socket(plain, server_hostname=name)


def raft_id_of(cluster, node, source):
    """From the certificate that the node shows to other members."""
    with dial(node.address, cluster.consensus_port, source) as link:
        return re.search(rb"holdfast:node:(" + UUID + rb")", link.getpeercert(True)).group(1).decode()


def frame(kind, body):
    """net/peer/peer_frame.hpp"""
    return struct.pack("<IBBH", len(body), kind, 0, 0) + body


def hello(cluster_id, sender, receiver):
    """net/peer/peer_hello.hpp"""
    names = b"".join(bytes([len(name)]) + name.encode() for name in (cluster_id, sender, receiver))
    return frame(0, b"HFPL" + struct.pack("<HHBB", 2, 1, 1, 0) + names)


def vote_request(cluster_id, sender, receiver, term):
    """subprojects/raft/include/raft/codec.hpp: a vote that is asked for by force, as after a hand-over."""
    def words(text):
        digits = text.replace("-", "")
        return struct.pack("<QQ", int(digits[:16], 16), int(digits[16:], 16))
    head = bytes([1, 1]) + words(cluster_id) + words(sender) + words(receiver) + struct.pack("<Q", term)
    return frame(2, head + struct.pack("<BQQQBQQ", 0, term, 1 << 40, term, 1, term, 1 << 40))


def call_as_member(node, port, source, credential, names, term=None):
    """What a member answers to a hello in the members' protocol: "welcome", or how it refuses. `names`: the cluster's id,
    the caller's and the member's. With a term it is asked for a vote in the same breath."""
    try:
        with dial(node.address, port, source, credential) as link:
            link.sendall(hello(*names) + (vote_request(*names, term) if term else b""))
            answer = b""
            while len(answer) < 15:
                piece = link.recv(4096)
                if not piece:
                    return "closed"
                answer += piece
            welcome = answer[8:12] == b"HFPA" and answer[14] == 0
            return "welcome" if welcome else f"refused: {answer[15:].decode('utf8', 'replace')}"
    except OSError as error:
        return str(error) or repr(error)


def ask_as_member(node, source, credential, path="/api/v3/system/consensus/id", headers=""):
    """The status of a request on the API's port under a member's certificate; 0 when the certificate is refused."""
    try:
        with dial(node.address, node.api_port, source, credential, CLUSTER_NAME) as link:
            link.sendall(f"GET {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n{headers}\r\n".encode())
            answer = link.recv(4096)
            return int(answer.split()[1]) if answer else 0
    except OSError:
        return 0
