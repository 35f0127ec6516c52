"""A client of the log stream, and what slow clients cost a node."""
import os
import statistics
import struct
import time

import _paths  # noqa: F401
from harness import wait_for
from pair_tools import shown
from timing import DEADLINE
from websocket_client import BINARY, CLOSE, PING, WebSocket

STREAM = "/api/v3/system/standby/stream"
WELCOME, BASE, PIECE, ENTRIES, LIVE = 1, 2, 3, 4, 5
HELLO, ACK = 33, 34
BACKUP = 3
SLOW_CONSUMERS = 50
MOST_LOG = 16 << 20  # two generations of it, each with its snapshot; all that is written would be 40 MB


def number(value):
    """As subprojects/util/include/util/wire.hpp has it: seven bits a byte, the lowest first."""
    out = b""
    while value > 0x7F:
        out += bytes([value & 0x7F | 0x80])
        value >>= 7
    return out + bytes([value])


def text(value):
    return number(len(value)) + value.encode()


def epoch():
    return struct.pack("<Q", 0) + text("")


def last_entry(message):
    """The index of the last entry in a message of entries."""
    at = 10 + message[9]  # behind the type and the epoch
    count, shift = 0, 0
    for byte in message[at + 8:]:
        count |= (byte & 0x7F) << shift
        shift += 7
        if byte < 0x80:
            break
    return struct.unpack_from("<Q", message, at)[0] + count - 1


class Consumer(WebSocket):
    """A backup program of a few lines."""

    def __init__(self, node, last=0, chain=0, **options):
        super().__init__(node, STREAM, **options)
        if self.status == 101:
            self.frame(bytes([HELLO, 1]) + text("") + text("") + bytes([BACKUP]) + epoch() + epoch() +
                       struct.pack("<QQIQQQ", last, 0, chain, 0, 0, 0), opcode=BINARY)

    def message(self):
        """The next one, whole; None when the stream has ended."""
        whole = b""
        while True:
            try:
                first, second = self.take(2)
                size = second & 0x7F
                if size > 125:
                    size = struct.unpack(">H" if size == 126 else ">Q", self.take(2 if size == 126 else 8))[0]
                payload = self.take(size)
            except (EOFError, ConnectionError):
                return None
            if first & 0x0F == CLOSE:
                return None
            if first & 0x0F == PING:
                self.frame(payload, opcode=10)
                continue
            whole += payload
            if first & 0x80:
                return whole

    def until(self, kind, seconds=DEADLINE):
        """Reads on to the next message of that kind, and gives the kinds seen with it. Acknowledges entries."""
        seen, deadline = [], time.monotonic() + seconds
        while time.monotonic() < deadline:
            message = self.message()
            assert message is not None, f"the stream ended instead of a message {kind}, after {seen[-5:]}"
            seen.append(message[0])
            if message[0] == ENTRIES:
                self.ack(last_entry(message))
            if message[0] == kind:
                return message, seen
        raise AssertionError(f"no message {kind} came, but {seen[-5:]}")

    def ack(self, last):
        self.frame(bytes([ACK]) + epoch() + struct.pack("<QQQ", last, last, last), opcode=BINARY)


def write(client, name, size=100):
    began = time.monotonic()
    body = {"Name": name, "Description": os.urandom(size // 2).hex()}  # no two alike: the log compresses
    if client.request("PUT", f"/api/v3/profiles/{name}", body)[0] == 404:
        client.call("POST", "profiles", body)
    return time.monotonic() - began


def wal_size(node):
    size = 0
    for one in node.wal.iterdir():
        try:
            size += one.stat().st_blocks * 512
        except FileNotFoundError:  # the log was cut just now
            continue
    return size


def beside_slow(node, rounds, writes):
    """The p99 of writes in seconds, alone and beside 50 consumers that read nothing: of each the median of the rounds."""
    client, alone, beside = node.client(), [], []

    def slowest():
        return statistics.quantiles([write(client, f"q{turn % 10}") for turn in range(writes)], n=100)[98]

    def wait_consumers(count):
        wait_for(lambda: len(shown(node)["Streams"]) == count, 20, f"{count} consumers")

    for _ in range(rounds):
        wait_consumers(0)
        alone.append(slowest())
        consumers = [Consumer(node) for _ in range(SLOW_CONSUMERS)]
        wait_consumers(SLOW_CONSUMERS)
        beside.append(slowest())
        for one in consumers:
            one.close()
    return statistics.median(alone), statistics.median(beside)
