"""Release tickets as the network may play with them (architecture §7): forged ones, those of strangers and of epochs
that are over, one that was really sent and is played back; and a member that no ticket reaches by UDP."""
import base64
import hashlib
import hmac
import os
import random
import signal
import socket
import struct
import time

from cluster_tools import expect
from harness import skip_part, wait_for
from vip_actions import restart
from vip_rig import LIBC, enter, sh

PORT = 8093
LABEL = b"holdfast release ticket 1"


def derive(root_key):
    """HKDF-SHA-256 without salt, one block (RFC 5869)."""
    secret = hmac.digest(bytes(32), root_key, hashlib.sha256)
    return hmac.digest(secret, LABEL + b"\x01", hashlib.sha256)


def ticket(epoch, cluster, holder, root_key):
    """The bytes of actors/vip/release_ticket.hpp."""
    body = b"HFRT\x01" + struct.pack("<Q", epoch)
    for text in (cluster, holder):
        body += bytes([len(text)]) + text.encode()
    return body + hmac.digest(derive(root_key), body, hashlib.sha256)


def parse(data):
    """(epoch, cluster, holder)"""
    epoch, = struct.unpack_from("<Q", data, 5)
    at, texts = 13, []
    for _ in range(2):
        texts.append(data[at + 1:at + 1 + data[at]].decode())
        at += 1 + data[at]
    return epoch, *texts


def in_namespace(namespace, make):
    home = os.open("/proc/self/ns/net", os.O_RDONLY)
    try:
        enter(namespace)
        return make()
    finally:
        LIBC.setns(home, 0x40000000)
        os.close(home)


def send(cluster, source, target, data):
    """A datagram from one node's namespace to another's ConsensusAddr."""
    with in_namespace(cluster.rig.ns(source.k), lambda: socket.socket(socket.AF_INET, socket.SOCK_DGRAM)) as out:
        out.sendto(data, (target.consensus.split(":")[0], PORT))


class Sniffer:
    """Hears the tickets that reach a node's consensus link."""

    def __init__(self, cluster, node):
        self.socket = in_namespace(cluster.rig.ns(node.k), lambda: socket.socket(
            socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(0x0800)))
        self.socket.settimeout(0.2)

    def next(self, seconds):
        def look():
            try:
                data, sender = self.socket.recvfrom(4096)
            except TimeoutError:
                return None
            head = 4 * (data[0] & 15)
            udp = data[9] == 17 and data[head + 2:head + 4] == struct.pack(">H", PORT)
            return data[head + 8:] if udp and sender[2] != socket.PACKET_OUTGOING and data[head + 8:head + 12] == b"HFRT" \
                else None
        return wait_for(look, seconds, "the ticket of the dead holder", step=0)

    def close(self):
        self.socket.close()


def counters(node):
    return node.vip_status()["Counters"]


class Unmoved:
    """Within it nothing may change: holder, epoch, and no other may have the address at any moment. (That a busy
    machine lets the lease lapse for a moment is no ticket's doing.)"""

    def __init__(self, cluster, seconds=1.5):
        self.cluster, self.seconds = cluster, seconds

    def look(self):
        return [(status["Holder"], status["Epoch"]) for status in (node.vip_status() for node in self.cluster.nodes)]

    def __enter__(self):
        self.holder = self.cluster.active(30).k
        self.before, self.began = self.look(), time.monotonic()
        return self

    def __exit__(self, kind, *_):
        if kind:
            return
        time.sleep(self.seconds)  # longer than an election that a ticket had set off
        seen = [who for at, who in self.cluster.watch.changes() if at > self.began and set(who) - {self.holder}]
        expect(self.look() == self.before and not seen,
               f"a ticket that must be refused changed something: {self.before} {self.look()} {seen}")


def check_refused_tickets(cluster):
    """Forged, of another cluster, of a stranger, of the receiver itself, of an epoch that is over."""
    active = cluster.active(30)
    passives = [node for node in cluster.nodes if node is not active]
    root = base64.b64decode(active.state_file()["Roots"][0]["Key"])
    sniffer = Sniffer(cluster, passives[0])
    active.signal(signal.SIGKILL)
    real = sniffer.next(10)
    sniffer.close()
    epoch, name, holder = parse(real)
    expect(ticket(epoch, name, holder, root) == real, "the test makes tickets as the product does")
    restart(active)
    now = cluster.active(30).vip_status()["Epoch"]
    expect(now > epoch, f"the dead holder's epoch {epoch} is over: {now}")
    own = {node.k: raft_id(node) for node in cluster.nodes}
    stranger = "550e8400-e29b-41d4-a716-446655440000"
    bad = [b"HFRT" + bytes(90), random.Random(1).randbytes(400), b"", real[:-1], real[:5] + bytes([real[5] ^ 1]) + real[6:],
           ticket(now, name, holder, bytes(64)), ticket(now, stranger, holder, root),
           ticket(now, name, stranger, root), ticket(epoch - 1, name, holder, root)]
    with Unmoved(cluster):
        for node in cluster.nodes:
            before = counters(node)
            source = next(other for other in cluster.nodes if other is not node)
            mine = [*bad, ticket(now, name, own[node.k], root)]
            for data in mine:
                send(cluster, source, node, data)
            wait_for(lambda: counters(node)["TicketsRefused"] >= before["TicketsRefused"] + len(mine), 5,
                     f"node {node.k} to refuse {len(mine)} tickets: {before} {counters(node)}")
            after = counters(node)
            expect(after["TicketsTaken"] == before["TicketsTaken"], f"a bad ticket was believed: {before} {after}")
    with Unmoved(cluster):  # the real one, played back: known to two, over for the one that was dead
        for node in cluster.nodes:
            before = counters(node)
            source = next(other for other in cluster.nodes if other is not node)
            for _ in range(3):
                send(cluster, source, node, real)
            wait_for(lambda: sum(counters(node)[key] - before[key] for key in ("TicketsRefused", "TicketsRepeated")) >= 3,
                     5, f"node {node.k} to refuse the replayed ticket: {before} {counters(node)}")
            after = counters(node)
            expect(after["TicketsTaken"] == before["TicketsTaken"], f"a replayed ticket was believed: {before} {after}")


def raft_id(node):
    """As the node's log names it."""
    lines = [line for line in node.log_text().splitlines() if "consensus_started" in line]
    return lines[-1].split(" node=")[1].split()[0]


def check_second_path(cluster):
    """No datagram reaches one member; the other that got the ticket passes it on over its link."""
    active = cluster.active(30)
    deaf = next(node for node in cluster.nodes if node is not active)
    rule = f"ip netns exec {cluster.rig.ns(deaf.k)} iptables -{{}} INPUT -p udp --dport {PORT} -j DROP"
    try:
        sh(rule.format("I"))
    except AssertionError as error:
        skip_part(f"a second path for tickets: this kernel filters nothing here: {error}")
        return
    try:
        before = counters(deaf)
        active.signal(signal.SIGKILL)
        wait_for(lambda: counters(deaf)["TicketsTaken"] == before["TicketsTaken"] + 1, 10,
                 "the ticket to come over the link of the other member")
        line = next(line for line in reversed(deaf.log_text().splitlines()) if "event=vip_ticket " in line)
        other = next(node for node in cluster.nodes if node is not active and node is not deaf)
        expect(f"from={raft_id(other)}" in line, f"it came from the other member: {line}")
    finally:
        sh(rule.format("D"))
    restart(active)
    cluster.active(30)
