"""An HTTPS client that costs little CPU: many kept connections on one thread, with unparsed bodies."""
import re
import selectors
import socket
from collections.abc import Generator, Iterable
from typing import Any

from harness import client_context

TIMEOUT = 120
Response = tuple[int, bytes]
Conversation = Generator[bytes, Response]  # yields a request and is resumed with its response


def request(method: str, path: str, token: str, body: bytes = b"", headers: str = "Content-Type: application/json") -> bytes:
    return (f"{method} /api/v3/{path} HTTP/1.1\r\nHost: bench\r\nAuthorization: Bearer {token}\r\n{headers}\r\n"
            f"Content-Length: {len(body)}\r\n\r\n").encode() + body


class Connection:
    def __init__(self, node: Any) -> None:
        plain = socket.create_connection((node.address, node.api_port), TIMEOUT)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket = client_context().wrap_socket(plain)
        self.reader = self.socket.makefile("rb", 1 << 16)

    def close(self) -> None:
        self.reader.close()
        self.socket.close()

    def response(self) -> Response:
        head = b""
        while (line := self.reader.readline()) != b"\r\n":
            if not line:
                raise EOFError("the daemon closed a connection")
            head += line.lower()
        status, length = int(head[9:12]), re.search(rb"\ncontent-length: *(\d+)", head)
        if b"\ntransfer-encoding: chunked" not in head:
            return status, self.reader.read(int(length[1])) if length else b""
        chunks = []
        while size := int(self.reader.readline(), 16):
            chunks.append(self.reader.read(size + 2)[:-2])
        self.reader.readline()
        return status, b"".join(chunks)


def converse(pairs: Iterable[tuple[Connection, Conversation]]) -> None:
    """Runs the conversations concurrently until all have ended."""
    with selectors.DefaultSelector() as selector:
        for connection, conversation in pairs:
            connection.socket.sendall(next(conversation))
            selector.register(connection.socket, selectors.EVENT_READ, (connection, conversation))
        while selector.get_map():
            ready = selector.select(TIMEOUT)
            assert ready, f"no response within {TIMEOUT} s"
            for key, _ in ready:
                connection, conversation = key.data
                try:
                    connection.socket.sendall(conversation.send(connection.response()))
                except StopIteration:
                    selector.unregister(connection.socket)
