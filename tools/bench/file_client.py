"""The client of the rows about files: content that nobody has yet, large bodies over one connection, many small files."""
import array
import hashlib
import http.client
import os
import pathlib
import socket
import subprocess
import time

from systems import BASIC_AUTH  # isort: skip; it puts the harness on the path
from harness import client_context

HERE = pathlib.Path(__file__).resolve().parent
BLOCK = 1 << 20
GIB = 1 << 30
PAGE = 4096


def sized(size):
    """For the name of a row."""
    return f"{size // GIB} GiB" if size % GIB == 0 else f"{size // BLOCK} MiB" if size % BLOCK == 0 else f"{size // 10**6} MB"


def since(began):
    """Milliseconds."""
    return (time.monotonic() - began) * 1000


class Content:
    """Random bytes that cost little: one random block, with the block's number in each of its pages. No two pages are
    equal, so nobody gains by compressing it or by finding pieces that he has already."""

    def __init__(self, size):
        self.size, self.block = size, bytearray(os.urandom(BLOCK))

    def pieces(self, begin=0, end=None):
        """Each is valid until the next one is asked for."""
        end = self.size if end is None else end
        view = memoryview(self.block)
        while begin < end:
            number, at = divmod(begin, BLOCK)
            view.cast("Q")[::PAGE // 8] = array.array("Q", [number]) * (BLOCK // PAGE)
            piece = view[at:min(BLOCK, at + end - begin)]
            yield piece
            begin += len(piece)

    def digest(self):
        found = hashlib.sha256()
        for piece in self.pieces():
            found.update(piece)
        return found.hexdigest()


class Transfer:
    """One new connection to a server, which is whatever has an address, a port and says whether it speaks TLS."""

    def __init__(self, server, buffered=None):
        """`buffered`: bytes that this host keeps at most when the other side takes no more. Sent is what left it."""
        self.socket = socket.create_connection((server.address, server.port), timeout=600)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if buffered:
            self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, buffered)
        if server.tls:
            self.socket = client_context().wrap_socket(self.socket)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def begin(self, method, path, length, headers=None):
        fields = {"Host": "bench", "Authorization": BASIC_AUTH, "Content-Type": "application/octet-stream",
                  "Content-Length": length, **(headers or {})}
        head = f"{method} {path} HTTP/1.1\r\n" + "".join(f"{name}: {value}\r\n" for name, value in fields.items())
        self.socket.sendall(head.encode() + b"\r\n")

    def write(self, pieces):
        for piece in pieces:
            self.socket.sendall(piece)

    def break_off(self):
        """Also ends a write that waits in another thread. Below TLS, whose state that thread is using."""
        socket.socket.shutdown(self.socket, socket.SHUT_RDWR)

    def answer(self):
        """The headers of an answer that must be a success."""
        with self.socket.makefile("rb") as lines:
            status = lines.readline()
            assert status.partition(b" ")[2].startswith(b"2"), f"the server answered {status!r}"
            return http.client.parse_headers(lines)


class Member:
    """A daemon as a server of files."""

    tls, method, folder = True, "POST", "/api/v3/files/"

    def __init__(self, node):
        self.address, self.port = node.address, node.api_port


def upload(server, name, size, buffered=None):
    """Milliseconds until the answer: from the first byte on, and from the last."""
    content = Content(size)
    with Transfer(server, buffered) as transfer:
        began = time.monotonic()
        transfer.begin(server.method, server.folder + name, size)
        transfer.write(content.pieces())
        last = time.monotonic()
        transfer.answer()
        return since(began), since(last)


def download(servers, name, size):
    """Milliseconds until one client for each of the servers has the file. Python would be slower than they are."""
    began = time.monotonic()
    clients = [subprocess.Popen(["curl", "--silent", "--insecure", "--http1.1", "--noproxy", "*", "--output", os.devnull,
                                 "--write-out", "%{http_code} %{size_download}", "--header", f"Authorization: {BASIC_AUTH}",
                                 f"https://{server.address}:{server.port}{server.folder}{name}"],
                                stdout=subprocess.PIPE, text=True) for server in servers]
    told = [client.communicate()[0] for client in clients]
    assert set(told) == {f"200 {size}"}, f"status and bytes of {name}: {told}"
    return since(began)


def upload_many(server, folder, count, size, clients=64):
    """Files a second. Each has a name and a content of its own: <folder>/<number // 1000>/<number>, from 0 on."""
    url = f"{'https' if server.tls else 'http'}://{server.address}:{server.port}"
    out = subprocess.run(["wrk", "-t1", f"-c{clients}", f"-d{60 + count // 200}s", "--timeout", "60s", "-s",
                          str(HERE / "wrk_files.lua"), url, "--", server.folder + folder, str(count), str(size), BASIC_AUTH,
                          server.method], capture_output=True, text=True).stdout
    result = [line.split()[1:] for line in out.splitlines() if line.startswith("RESULT")]
    assert result, f"{count} files were not taken: {out[-300:]}"
    seconds, refused = map(float, result[0])
    assert refused == 0, f"{refused:.0f} of {count} files were refused"
    return count / seconds
