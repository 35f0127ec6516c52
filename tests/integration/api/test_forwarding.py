"""Passives forward to the active: plain requests, bodies, long polls, websockets (STA-10, OBS-04, CON-14). Three real daemons."""
import base64
import contextlib
import http.client
import itertools
import json
import re
import socket
import ssl
import threading

import pytest

from cluster_harness import Cluster
from cluster_tools import expect
from forwarding_tools import description, long_poll, metric, passives
from harness import BASIC, client_context, wait_for
from timing import DEADLINE, figure, sized
from websocket_client import WebSocket

# Of the connection alone, and the one header that says that another member answered.
HOP = {"date", "connection", "content-length", "transfer-encoding", "x-holdfast-answered-by"}
EVENTS = sized(40, 200)


@pytest.fixture(scope="module")
def cluster(module_place):
    # The active stays, whatever a busy machine does to its heartbeats.
    return Cluster(module_place, extra=("--election-timeout", "8s")).form()


def test_same_answers(cluster):
    """A client cannot tell from an answer which node it asked."""
    active = cluster.active()
    cluster.put(active, "same", "one")
    etag = active.client().request("GET", "/api/v3/profiles/same")[1]["etag"]
    asked = [("GET", "profiles/same", None, {}), ("HEAD", "profiles/same", None, {}),
             ("GET", "profiles/same", None, {"If-None-Match": etag}), ("GET", "profiles?limit=1", None, {}),
             ("HEAD", "profiles", None, {}), ("GET", "profiles/none", None, {}), ("GET", "no/such/route", None, {}),
             ("PATCH", "profiles/same", b"{", {}), ("POST", "profiles", b"x", {"Content-Type": "text/plain"}),
             ("POST", "profiles", {"Name": "same"}, {}), ("DELETE", "profiles/none", None, {}),
             ("PUT", "profiles/same", {"Name": "same", "Description": "x"}, {"If-Match": '"1"'}),
             ("GET", "prefs", None, {}), ("GET", "profiles/a%2Fb?x=%25y", None, {}), ("PURGE", "profiles", None, {}),
             ("POST", "events", {"Type": "a", "Action": "b", "Key": "c"}, {}),
             ("GET", "profiles/same", None, {"Authorization": ""}),
             ("GET", "profiles/same", None, {"Authorization": "Bearer nonsense"})]
    for method, path, body, headers in asked:
        # HEAD answers have no body to drain; a client of its own each time keeps framing faults apart.
        want = active.client().request(method, "/api/v3/" + path, body, headers)
        for node in passives(cluster):
            client = node.client()
            got = client.request(method, "/api/v3/" + path, body, headers)
            strip = lambda h: {k: v for k, v in h.items() if k not in HOP}
            expect(got[0] == want[0] and got[2] == want[2] and strip(got[1]) == strip(want[1]),
                   f"{method} {path}: {got} is not {want}")
            if method == "HEAD":
                expect(got[1].get("content-length") == want[1].get("content-length"), f"HEAD {path}: {got[1]}")
            expect(client.request("GET", "/api/v3/profiles/same")[0] == 200, f"the connection after {method} {path}")


def test_writes(cluster):
    for node in passives(cluster):
        client, name = node.client(), f"via-{node.address}"
        status, headers, data = client.request("POST", "/api/v3/profiles", {"Name": name, "Description": "1"})
        expect(status == 201 and headers["content-type"] == "application/json", f"{status} {headers}")
        status, headers, _ = client.request("GET", f"/api/v3/profiles/{name}")
        patch = [{"op": "replace", "path": "/Description", "value": "2"}]
        status, _, data = client.request("PATCH", f"/api/v3/profiles/{name}", patch, {"If-Match": headers["etag"]})
        expect(status == 200 and json.loads(data)["Description"] == "2", f"{status} {data}")
        for other in cluster.nodes:
            expect(description(other, name) == "2", "every member shows the acknowledged write at once")
        key = {"Idempotency-Key": f"once-{node.address}"}
        first = client.request("POST", "/api/v3/profiles", {"Name": name + "-once"}, key)
        again = client.request("POST", "/api/v3/profiles", {"Name": name + "-once"}, key)
        expect(first[0] == again[0] == 201 and first[2] == again[2], f"idempotency: {first} {again}")
        expect(first[1].get("x-holdfast-answered-by") == cluster.active().state_file()["ConsensusID"],
               f"who answered: {first[1]}")
        expect(client.request("DELETE", f"/api/v3/profiles/{name}")[0] == 200, "delete")
        expect(description(cluster.active(), name) is None, "deleted on the active")


def test_local(cluster):
    active = cluster.active()
    cluster.put(active, "local-read", "here")
    for node in passives(cluster):
        own = node.state_file()["ConsensusID"]
        client = node.client()
        expect(client.call("GET", "system/consensus/id") == own, "STA-01")
        expect("x-holdfast-answered-by" not in client.request("GET", "/api/v3/info")[1], "answered here")
        info = client.call("GET", "info")
        expect(info["address"] == node.address and not info["ha_is_active"], f"info is of this node: {info}")
        expect(client.request("GET", "/health/active")[0] == 503, "health/active")
        expect(client.request("GET", "/health/ready")[0] == 200, "health/ready")
        expect(b"holdfast_http_requests_total" in client.request("GET", "/metrics")[2], "metrics")
        expect(any(own in line["Message"] or "consensus" in line["Message"] for line in client.call("GET", "logs")), "logs")
        wait_for(lambda n=node: cluster.local(n, "local-read") == "here", 5, "the local read")


def test_rights(cluster):
    """The active judges the client's own credential; one made a moment ago works on every member at once."""
    active = cluster.active()
    admin = active.client()
    for number in range(sized(1, 3)):
        name, password = f"fresh-{number}", "not-a-secret-1"
        admin.call("POST", "users", {"Name": name, "Roles": []})
        admin.call("PUT", f"users/{name}/password", {"Password": password})
        basic = "Basic " + base64.b64encode(f"{name}:{password}".encode()).decode()
        for node in passives(cluster):
            mine = node.client(authorization=basic)
            path = ("/api/v3/info", f"/api/v3/users/{name}/token", f"/api/v3/users/{name}")[number % 3]
            status, _, data = mine.request("GET", path)
            expect(status == 200, f"{path} for a user made a moment ago: {status} {data}")
            status, _, data = mine.request("POST", "/api/v3/profiles", {"Name": "forbidden"})
            expect(status == 403 and b"Requires" in data, f"rights: {status} {data}")
            token = json.loads(mine.request("GET", f"/api/v3/users/{name}/token")[2])["Token"]
            status, _, data = node.client(authorization="Bearer " + token).request("GET", f"/api/v3/users/{name}")
            expect(status == 200, f"its token: {status} {data}")
            status, _, data = active.client(authorization="Bearer " + token).request("GET", f"/api/v3/users/{name}")
            expect(status == 200, f"its token, made by a passive, on the active: {status} {data}")
    for node in passives(cluster):
        for path in ("info", "profiles", "system/consensus/id", "system/consensus/peers"):
            expect(node.client(authorization="").request("GET", f"/api/v3/{path}")[0] == 401, f"STA-11 {path}")
            wrong = "Basic " + base64.b64encode(b"rocketskates:wrong").decode()
            # After several wrong passwords the server responds with 429 for a while, without checking the next one.
            statuses = wait_for(lambda: {node.client(authorization=wrong).request("GET", f"/api/v3/{path}")[0]} - {429},
                                10, "the login throttle to end")
            expect(statuses == {403}, f"wrong password for {path}: {statuses}")
        forged = node.client().request("GET", "/api/v3/profiles", headers={"X-Holdfast-Client": "6.6.6.6:1"})
        expect(forged[0] == 200, "a header of members means nothing from a client")
        # A page of this member is its own, whichever member its requests are passed on to.
        for origin, wanted in ((f"https://{node.address}:{node.api_port}", 200), ("https://evil.example", 403)):
            status, _, data = node.client().request("POST", "/api/v3/prefs", {}, {"Origin": origin})
            expect(status == wanted, f"a page of {origin}: {status} {data}")


def test_websockets(cluster):
    active = cluster.active()
    for node in passives(cluster):
        sockets_of_active = lambda count: wait_for(
            lambda: metric(active, "holdfast_http_websockets") == count, 20,
            f"{count} websockets on the active")
        sockets_of_active(0)
        watcher = WebSocket(node)
        expect(watcher.status == 101, f"upgrade: {watcher.status}")
        watcher.send("register profiles.*.*")
        name = f"watched-{node.address}"
        expect(watcher.event()["Action"] == "register", "the registration is acknowledged")
        cluster.put(active, name, "x")
        got = watcher.event()
        expect(got["Type"] == "profiles" and got["Key"] == name, f"event: {got}")
        writer = node.client()
        for number in range(EVENTS):
            writer.call("POST", "profiles", {"Name": f"{name}-many-{number}", "Description": "x" * 2000})
        seen = set()
        while len(seen) < EVENTS:
            key = watcher.event()["Key"]
            if "-many-" in key:
                seen.add(key)
        sockets_of_active(1)
        watcher.frame(b"\x0f\xa1", 8)  # the client closes with 4001
        expect(watcher.closed() == 4001, "the close frame is answered")
        sockets_of_active(0)
        watcher.close()

        wrong = WebSocket(node)
        wrong.send("nonsense")
        expect(wrong.closed() == 1000, "the active's close code reaches the client")
        wrong.close()
        refused = WebSocket(node, authorization="Bearer wrong")
        expect(refused.status == 403, f"a websocket the active declines: {refused.status}")
        refused.close()

        gone = WebSocket(node)
        gone.send("register profiles.*.*")
        gone.event()
        sockets_of_active(1)
        gone.close()
        sockets_of_active(0)


@contextlib.contextmanager
def another_request(node):
    """Ends once a request that is not one of these looks has reached the node."""
    name = "holdfast_http_requests_total"
    looks = itertools.count(metric(node, name) + 1)
    yield
    wait_for(lambda: metric(node, name) > next(looks), 10, f"a request to reach {node.address}")


def test_unread_events(cluster):
    """Streams that nobody reads cost a passive a part of an event each, however large it is."""
    active, node = cluster.active(), passives(cluster)[0]
    watchers = [WebSocket(node) for _ in range(sized(5, 35))]
    for watcher in watchers:
        watcher.send("register profiles.*.unread")
        expect(watcher.event()["Action"] == "register", "the registration is acknowledged")
    with open(f"/proc/{node.process.pid}/clear_refs", "w") as refs:
        refs.write("5")  # the peak begins anew
    before, size = peak_kib(node), 3 << 20
    cluster.put(active, "unread", "x" * size)
    got = 0
    while got < size:
        frame = watchers[-1].next_frame()
        expect(frame and frame[1] is not None and frame[0] in (0, 1, 9), f"the stream ended: {frame}")
        got += len(frame[1])
    grown = peak_kib(node) - before
    figure(f"memory growth of a passive with {len(watchers)} unread events of 3 MiB", grown, at_most=50 * 1024, unit="KiB")
    for watcher in watchers:
        watcher.close()


def test_long_polls(cluster):
    active = cluster.active()
    node = passives(cluster)[0]
    cluster.put(active, "polled", "1")
    etag = active.client().request("GET", "/api/v3/profiles/polled")[1]["etag"]
    status, _, took = long_poll(node, "polled", etag, 1)
    expect(status == 304 and took >= 0.9, f"nothing changed: {status} after {took}")

    result = []
    waiter = threading.Thread(target=lambda: result.append(long_poll(node, "polled", etag, 600)))
    with another_request(active):
        waiter.start()
    body = {"Name": "polled", "Description": "2"}
    active.client().call("PUT", "profiles/polled", body)
    waiter.join(DEADLINE)
    expect(result and result[0][0] == 200 and b'"2"' in result[0][1], f"the change: {result}")

    # Who leaves the passive frees the active too.
    etag = active.client().request("GET", "/api/v3/profiles/polled")[1]["etag"]
    before = metric(active, "holdfast_http_open")
    raw = socket.create_connection((node.address, node.api_port))
    tls = client_context().wrap_socket(raw)
    # Until all pooled connections are in use a new one shows that the poll is there.
    polls = []
    tls.sendall((f"GET /api/v3/profiles/polled HTTP/1.1\r\nHost: x\r\nAuthorization: {BASIC}\r\n"
                 f"If-None-Match: {etag}\r\nPrefer: wait=600\r\n\r\n").encode())
    for _ in range(8):
        more = client_context().wrap_socket(socket.create_connection((node.address, node.api_port)))
        more.sendall((f"GET /api/v3/profiles/polled HTTP/1.1\r\nHost: x\r\nAuthorization: {BASIC}\r\n"
                      f"If-None-Match: {etag}\r\nPrefer: wait=600\r\n\r\n").encode())
        polls.append(more)
    wait_for(lambda: metric(active, "holdfast_http_open") > before, 5, "the polls to reach the active")
    for one in [tls, *polls]:
        one.close()
    wait_for(lambda: metric(active, "holdfast_http_open") <= before, 10, "the active to be let go")


def peak_kib(node):
    text = open(f"/proc/{node.process.pid}/status").read()
    return int(re.search(r"VmHWM:\s+(\d+)", text).group(1))


def send_big(node, size, chunked=False):
    connection = http.client.HTTPSConnection(node.address, node.api_port, timeout=DEADLINE, context=client_context())
    headers = {"Authorization": BASIC, "Content-Type": "application/json"}
    piece = b" " * 65536

    def pieces():
        for _ in range(size // len(piece)):
            yield piece
    if chunked:
        headers["Transfer-Encoding"] = "chunked"
    else:
        headers["Content-Length"] = str(size // len(piece) * len(piece))
    try:
        connection.request("POST", "/api/v3/profiles", body=pieces(), headers=headers, encode_chunked=chunked)
    except (BrokenPipeError, ConnectionResetError, ssl.SSLEOFError):
        pass  # refused before all was sent; the answer is there
    answer = connection.getresponse()
    data = answer.read()
    connection.close()
    return answer.status, data


def test_bodies(cluster):
    active = cluster.active()
    node = passives(cluster)[0]
    for chunked in (False, True):
        want = send_big(active, 50 << 20, chunked)
        before = peak_kib(node)
        got = send_big(node, 50 << 20, chunked)
        grown = peak_kib(node) - before
        expect(got[0] == want[0] == 413, f"50 MB, chunked {chunked}: {got} here, {want} on the active")
        figure(f"memory growth of a passive for a {'chunked ' * chunked}body of 50 MB", grown, at_most=20 * 1024, unit="KiB")
        print(f"  50 MB body (chunked: {chunked}): refused alike, the passive's peak grew by {grown} KiB")
    big = "x" * (3 << 20)
    status, _, data = node.client().request("POST", "/api/v3/profiles", {"Name": "big", "Description": big})
    expect(status == 201, f"3 MB: {status} {data[:200]}")
    status, _, data = passives(cluster)[1].client().request("GET", "/api/v3/profiles/big")
    expect(status == 200 and json.loads(data)["Description"] == big, "3 MB come back whole")
    node.client().call("DELETE", "profiles/big")

    # A client that leaves in the middle of its body leaves nothing behind, and the active is let go.
    before = metric(active, "holdfast_http_open")
    tls = client_context().wrap_socket(socket.create_connection((node.address, node.api_port)))
    with another_request(active):
        tls.sendall((f"POST /api/v3/profiles HTTP/1.1\r\nHost: x\r\nAuthorization: {BASIC}\r\n"
                     "Content-Type: application/json\r\nContent-Length: 9000000\r\n\r\n"
                     '{"Name":"half","Description":"' + "y" * 500000).encode())
    tls.close()
    wait_for(lambda: metric(active, "holdfast_http_open") <= before, 5, "the active to be let go")
    expect(description(active, "half") is None, "half a body was taken for a whole one")
