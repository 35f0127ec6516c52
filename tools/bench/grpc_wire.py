"""A minimal gRPC client for rows in which the client's speed does not count. It ignores response headers, so it needs no HPACK decoder."""
import collections
import socket
import struct
from typing import Any

from harness import client_context

DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM, ACK, END_HEADERS = 1, 1, 4
INITIAL_WINDOW_SIZE = 4
WINDOW = 1 << 30
MESSAGE_PREFIX = struct.Struct(">BI")


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def encode(fields: dict[int, int | bytes]) -> bytes:
    """A protobuf message, from its values by field number."""
    return b"".join(varint(number << 3) + varint(value) if isinstance(value, int) else varint(number << 3 | 2) + varint(len(value)) + value
                    for number, value in fields.items())


def decode(message: bytes) -> dict[int, list[Any]]:
    """The values by field number. etcd's messages have only varints and length-delimited fields."""
    fields: dict[int, list[Any]] = collections.defaultdict(list)
    position = 0

    def next_varint() -> int:
        nonlocal position
        byte = message[position]
        position += 1
        return byte if byte < 128 else byte & 127 | next_varint() << 7
    while position < len(message):
        tag, value = next_varint(), next_varint()
        delimited = tag & 7 == 2
        fields[tag >> 3].append(message[position:position + value] if delimited else value)
        position += value if delimited else 0
    return fields


def literal(text: str) -> bytes:
    """An HPACK string without Huffman coding."""
    return (bytes([len(text)]) if len(text) < 127 else b"\x7f" + varint(len(text) - 127)) + text.encode()


class Channel:
    """One TLS connection. It has no flow control, so it may send 64 KiB of messages in all and receive 1 GiB."""

    def __init__(self, target: dict[str, Any], timeout: float = 120) -> None:
        context = client_context()
        context.set_alpn_protocols(["h2"])
        self.socket = context.wrap_socket(socket.create_connection((target["address"], target["port"]), timeout=timeout))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.reader = self.socket.makefile("rb")
        self.target = target
        self.received: dict[int, bytearray] = {}
        self.ended: set[int] = set()
        self.socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.send_frame(SETTINGS, 0, 0, struct.pack(">HI", INITIAL_WINDOW_SIZE, WINDOW))
        self.send_frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", WINDOW))

    def close(self) -> None:
        self.reader.close()
        self.socket.close()

    def send_frame(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        self.socket.sendall(struct.pack(">IBI", len(payload) << 8 | kind, flags, stream) + payload)

    def read_frame(self) -> None:
        head = self.reader.read(9)
        assert len(head) == 9, "the server closed the connection"
        length, kind, flags, stream = struct.unpack(">IBBI", b"\0" + head)
        payload = self.reader.read(length)
        assert kind != GOAWAY, f"the server sent GOAWAY: {payload!r}"
        if kind == DATA:
            self.received[stream] += payload
        elif kind in (SETTINGS, PING) and not flags & ACK:
            self.send_frame(kind, ACK, 0, payload if kind == PING else b"")
        elif kind == RST_STREAM or (kind == HEADERS and flags & END_STREAM):
            self.ended.add(stream)

    def open(self, method: str, message: bytes, flags: int = 0) -> int:
        """Starts a call with its first message, and returns the stream."""
        stream = 2 * len(self.received) + 1
        self.received[stream] = bytearray()
        headers = {":method": "POST", ":scheme": "https", ":path": f"/etcdserverpb.{method}", ":authority": self.target["address"],
                   "content-type": "application/grpc", "te": "trailers", "token": self.target.get("token")}
        block = b"".join(b"\0" + literal(name) + literal(value) for name, value in headers.items() if value)
        self.send_frame(HEADERS, END_HEADERS, stream, block)
        self.send_frame(DATA, flags, stream, MESSAGE_PREFIX.pack(0, len(message)) + message)
        return stream

    def receive(self, stream: int) -> dict[int, list[Any]]:
        data, start = self.received[stream], MESSAGE_PREFIX.size
        while len(data) < start or len(data) < (end := start + MESSAGE_PREFIX.unpack_from(data)[1]):
            assert stream not in self.ended, "a gRPC call ended without a response"
            self.read_frame()
        message = bytes(data[start:end])
        del data[:end]
        return decode(message)

    def call(self, method: str, fields: dict[int, int | bytes]) -> dict[int, list[Any]]:
        return self.receive(self.open(method, encode(fields), END_STREAM))
