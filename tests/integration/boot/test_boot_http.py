"""The boot port as an HTTP server: ranges, HEAD, what is not reachable, and its limits."""
import concurrent.futures
import contextlib
import os
import random
import select
import socket
import time

import pytest

from boot_tools import key_of, sha256, start_server, tar_image
from cluster_tools import expect
from harness import BASIC, wait_for
from input_tools import contains, equal
from recovery_tools import blob_of, content
from timing import DEADLINE, figure, sized

LARGE = content("large", (9 << 20) + 12_345)  # several chunks and a partial one
HIDDEN = b"must not be served"


def expect_ranges(server, path, data):
    """Uses one connection, so that a response with a wrong length breaks the next one."""
    client, size = server.client(), len(data)
    status, whole, body = client.request("GET", "/" + path)
    equal((path, status, sha256(body), whole["accept-ranges"]), (path, 200, sha256(data), "bytes"))
    status, headers, _ = client.request("HEAD", "/" + path)
    equal((status, headers["content-length"], headers["content-type"]), (200, str(size), whole["content-type"]))
    for asked, first, last in (("0-0", 0, 0), ("1-", 1, size - 1), ("-3", size - 3, size - 1), (f"-{size + 1}", 0, size - 1),
                               (f"{size - 1}-{size * 2}", size - 1, size - 1), (f"{size // 3}-{size // 2}", size // 3, size // 2)):
        status, headers, body = client.request("GET", "/" + path, headers={"Range": "bytes=" + asked})
        equal((path, status, headers.get("content-range"), sha256(body)),
              (path, 206, f"bytes {first}-{last}/{size}", sha256(data[first:last + 1])))
    status, headers, _ = client.request("HEAD", "/" + path, headers={"Range": "bytes=0-0"})
    equal((status, headers["content-length"]), (200, str(size)))  # RFC 9110 defines ranges only for GET
    status, headers, _ = client.request("GET", "/" + path, headers={"Range": f"bytes={size}-"})
    equal((path, status, headers.get("content-range")), (path, 416, f"bytes */{size}"))
    status, _, body = client.request("GET", "/" + path, headers={"Range": "bytes=2-", "If-Range": '"another version"'})
    equal((path, status, sha256(body)), (path, 200, sha256(data)))


@pytest.fixture(scope="module")
def server(module_place):
    return start_server(module_place)


def test_ranges_and_head(server):
    expect_ranges(server, server.machine_file("{{range until 3000}}{{.}} {{end}}")[1], "".join(f"{n} " for n in range(3000)).encode())
    for path, data in (("files/tiny", b"0123456789"), ("files/a/b/medium", content(1, 70_000)), ("isos/large.iso", LARGE)):
        server.upload(path, data)
        expect_ranges(server, path, data)
    server.upload("files/empty", b"")
    client = server.client()
    for method in ("GET", "HEAD"):
        status, headers, _ = client.request(method, "/files/empty")
        equal((status, headers["content-length"]), (200, "0"))
    equal([client.request(method, "/absent")[0] for method in ("HEAD", "GET")], [404, 404])


def test_replaced_and_deleted_files(server):
    for data in (b"small", content(2, 200_000), content(3, 200_000)):
        server.upload("files/replaced", data)
        equal(sha256(server.fetch("files/replaced")), sha256(data))
    server.call("DELETE", "files/replaced")
    server.refuses("files/replaced", 404)


def test_a_download_keeps_its_version(server):
    server.upload("files/kernel", LARGE)
    client = server.client()
    client.connect()
    client.connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
    client.connection.request("GET", "/files/kernel")
    response = client.connection.getresponse()
    server.upload("files/kernel", b"replaced")
    equal(server.fetch("files/kernel"), b"replaced")
    equal(sha256(response.read()), sha256(LARGE))


def test_concurrent_readers(server):
    """Some readers leave half-way, which must not disturb the others."""
    server.upload("files/initrd", LARGE)

    def read(seed):
        choice, client = random.Random(seed), server.client()
        for _ in range(sized(4, 100)):
            first = max(choice.randrange(9) * (1 << 20) + choice.choice((-1, 0, 1, choice.randrange(1 << 20))), 0)
            last = min(first + choice.choice((0, 4095, 1 << 20, choice.randrange(3 << 20))), len(LARGE) - 1)
            status, _, body = client.request("GET", "/files/initrd", headers={"Range": f"bytes={first}-{last}"})
            expect(status == 206 and body == LARGE[first:last + 1], f"reader {seed} got {status} or wrong bytes for {first}-{last}")
        client.connection.request("GET", "/files/initrd")
        wanted = LARGE if seed % 4 == 0 else LARGE[:100_000]
        expect(client.connection.getresponse().read(len(wanted)) == wanted, f"reader {seed} got wrong bytes")
        client.close()
    with concurrent.futures.ThreadPoolExecutor(32) as pool:
        list(pool.map(read, range(32)))


def exchange(server, request, half_close=False):
    """Sends raw bytes and reads until the server closes."""
    response = b""
    with socket.create_connection((server.node.address, server.client().port), DEADLINE) as connection:
        connection.sendall(request)
        if half_close:
            connection.shutdown(socket.SHUT_WR)
        with contextlib.suppress(ConnectionResetError):
            while part := connection.recv(1 << 20):
                response += part
    return response


def test_simple_clients(server):
    """BusyBox wget closes its sending side after the request."""
    server.upload("files/initrd", LARGE)
    slow = server.machine_file("{{range until 100000}}{{end}}slow")[1]  # continues on a worker
    for path, data in ((server.machine_file("quick")[1], b"quick"), (slow, b"slow"), ("files/initrd", LARGE)):
        for ending, half_close in (("1.1\r\nHost: x\r\nConnection: close", True), ("1.1\r\nHost: x", True), ("1.0", False)):
            head, _, body = exchange(server, f"GET /{path} HTTP/{ending}\r\n\r\n".encode(), half_close).partition(b"\r\n\r\n")
            equal((path, ending, head.split()[1:2], sha256(body)), (path, ending, [b"200"], sha256(data)))
    began = time.monotonic()
    contains(exchange(server, b"GET /absent HTTP/1.0\r\n\r\n"), b" 404 ")
    figure("until the boot port closes a connection after its last response", time.monotonic() - began, at_most=0.5)
    pipelined = exchange(server, f"GET /{slow} HTTP/1.1\r\nHost: x\r\n\r\n".encode() * 3, half_close=True)
    equal(pipelined.count(b"\r\n\r\nslow"), 3)
    for request in (b"\x16\x03\x01\x00\x05hello\r\n\r\n", b"GET /" + b"x" * 70_000 + b" HTTP/1.0\r\n\r\n", b"GET /files/ini"):
        expect(b" 200 " not in exchange(server, request, half_close=True), request[:20])
    equal(server.text(slow), "slow")


def test_nothing_else_is_reachable(server):
    image = tar_image({"kernel": b"kernel"})
    server.upload("isos/os.tar", image)
    server.bootenv(OS={"Name": "os", "IsoFile": "os.tar"}, Kernel="kernel")
    equal(server.fetch("os/kernel"), b"kernel")
    server.upload("files/folder/file", b"public")
    server.upload("plugin_providers/provider", HIDDEN)
    server.call("POST", "tasks", {"Name": "task"})
    machine = server.machine_file("public", Tasks=["task"])[0]
    job = server.call("POST", "jobs", {"Machine": machine["Uuid"]})["Uuid"]
    server.api.call("PUT", f"jobs/{job}/log", HIDDEN, {"Content-Type": "application/octet-stream"})
    (server.node.root / "tftpboot/stray").write_bytes(HIDDEN)
    unpacked = f".holdfast-unpacked/{sha256(image)}/kernel"
    blob = blob_of(server.node, image).relative_to(server.node.root / "tftpboot")
    paths = ["", "ui/", "api/v3/info", "api/v3/files/folder/file", "health/ready", "metrics", "swagger.json", "stray", "ha-state.json",
             "files", "files/", "files/folder", "files/folder/", "isos", "isos/", "os", "os/", "machines", key_of(machine),
             "plugin_providers/provider", "plugins/provider", f"jobs/{job}/log", f"job-logs/{job}", "files/folder/file%00",
             str(blob), f"files/../{blob}", "isos/" + unpacked, "isos//" + unpacked, "isos/./" + unpacked, "isos/%2E" + unpacked[1:],
             "isos/x/../" + unpacked, "files/../isos/" + unpacked, f"os/../{unpacked}", f"os/../{sha256(image)}/kernel", "files/%"]
    paths += [f"{root}/{up * count}{name}" for root in ("files", "os") for up in ("../", "%2e%2e/", "..%2f", "%252e%252e/", "..%5c")
              for count, name in ((1, "stray"), (2, "ha-state.json"))]
    for path in paths:
        status, headers, data = server.request(path, headers={"Authorization": BASIC})
        expect(status in (400, 404) and "text/plain" in headers["content-type"], f"GET /{path}: {status} {headers} {data[:200]!r}")
    for method in ("POST", "PUT", "PATCH", "DELETE", "OPTIONS"):
        for path in ("/files/folder/file", "/api/v3/profiles"):
            status, headers, _ = server.client().request(method, path, b"{}", {"Authorization": BASIC})
            equal((method, status, headers.get("allow")), (method, 405, "GET, HEAD"))
    equal(server.fetch("files/folder/file"), b"public")


def test_runaway_templates(server):
    _, good = server.machine_file("good")
    endless = "{{range until 100000}}{{range until 100000}}{{end}}{{end}}"
    for text in (endless, '{{range until 100}}{{repeat 100000 "x"}}{{end}}', '{{define "a"}}{{template "a"}}{{end}}{{template "a"}}'):
        server.refuses(server.machine_file(text)[1], 422)
    env = server.bootenv({endless + "path": "never", "{{.Machine.Path}}/file": "still served"})
    machines = [server.machine(env) for _ in range(3)]
    equal(server.text(good), "good")
    for machine in machines:
        equal(server.text(key_of(machine) + "/file"), "still served")
        server.call("DELETE", key_of(machine))


def test_connection_limit(server):
    """The limit applies to each address, and takes nothing from other addresses or from the API."""
    limit = server.call("GET", "info")["limits"]["strangers-an-address"]["value"]
    _, path = server.machine_file("served")
    other = server.client(source="127.0.0.3")
    other.connect()
    with contextlib.ExitStack() as stack:
        connections = select.poll()
        for _ in range(limit + 20):
            connections.register(stack.enter_context(socket.create_connection((other.address, other.port), DEADLINE, ("127.0.0.2", 0))),
                                 select.POLLIN)
        wait_for(lambda: len(connections.poll(0)) >= 20, 8, "connections beyond the limit to be closed")
        equal(other.request("GET", "/" + path)[::2], (200, b"served"))
        equal(len(connections.poll(0)), 20)
        equal(server.client(source="127.0.0.2").request("GET", "/" + path)[::2], (200, b"served"))
        contains(server.node.client().call("GET", "info"), "version")


def test_many_downloads_from_one_address(server):
    """As behind a balancer. Small receive buffers keep all of them running until the last has begun."""
    size = 8 << 20
    server.upload("files/shared-address", bytes(size))
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(socket.socket()) for _ in range(300)]
        for one in connections:
            one.settimeout(DEADLINE)
            one.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 17)
            one.connect((server.node.address, server.client().port))
            one.sendall(b"GET /files/shared-address HTTP/1.0\r\n\r\n")
        for one in connections:
            equal(one.recv(12, socket.MSG_PEEK)[9:], b"200")
        for one in (*connections[:10], *connections[-10:]):
            with one.makefile("rb") as response:
                equal(len(response.read().partition(b"\r\n\r\n")[2]), size)


def test_corrupt_content_is_not_served(server):
    data = content("corrupt", 3 << 20)
    server.upload("files/corrupt", data)
    blob = blob_of(server.node, data)
    blob.chmod(0o644)
    with blob.open("r+b") as file:
        os.pwrite(file.fileno(), b"XX", 2 << 20)
    response = exchange(server, b"GET /files/corrupt HTTP/1.0\r\n\r\n")
    head, _, body = response.partition(b"\r\n\r\n")
    expect(b" 200 " not in head or data.startswith(body), "the response has corrupt bytes")
