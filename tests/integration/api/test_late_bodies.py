"""Permissions change between the headers of a request and its body. The request is judged by the new ones."""
import base64
import json
import socket

import pytest

from harness import client_context
from input_tools import equal
from timing import DEADLINE

ALL = {"scope": "*", "action": "*", "specific": "*"}
PACKS = {"scope": "contents", "action": "*", "specific": "*"}
PROFILES = {"scope": "profiles", "action": "*", "specific": "*"}
LOGIN = "Basic " + base64.b64encode(b"writer:a password").decode()


def pack(name, **params):
    return {"meta": {"Name": name}, "sections": {"profiles": {name: {"Name": name, "Params": params}}}}


@pytest.fixture
def node(place):
    started = place.node().start()
    admin = started.client()
    admin.call("POST", "roles", {"Name": "writer", "Claims": [ALL]})
    admin.call("POST", "users", {"Name": "writer", "Roles": ["writer"]})
    admin.call("PUT", "users/writer/password", {"Password": "a password"})
    return started


def send_across_change(node, method, path, document, claims):
    """Returns the status. The body is sent once the server has asked for it and the writer's role has these claims."""
    body, admin = json.dumps(document).encode(), node.client()
    admin.call("PUT", "roles/writer", {"Name": "writer", "Claims": [ALL]})
    tls = client_context().wrap_socket(socket.create_connection((node.address, node.api_port), DEADLINE))
    with tls, tls.makefile("rb") as lines:
        tls.sendall((f"{method} /api/v3/{path} HTTP/1.1\r\nHost: x\r\nAuthorization: {LOGIN}\r\nExpect: 100-continue\r\n"
                     f"Content-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n").encode())
        equal((lines.readline(), lines.readline()), (b"HTTP/1.1 100 Continue\r\n", b"\r\n"))
        admin.call("PUT", "roles/writer", {"Name": "writer", "Claims": claims})
        tls.sendall(body)
        return int(lines.readline().split()[1])


def test_writes_that_stay_permitted(node):
    node.client().call("POST", "profiles", {"Name": "old"})
    for method, path, document, status in (
            ("POST", "contents", pack("first"), 201),
            ("PUT", "contents/first", pack("first", changed=True), 200),
            ("POST", "profiles", {"Name": "new"}, 201),
            ("PATCH", "profiles/old", [{"op": "replace", "path": "/Description", "value": "changed"}], 200),
            ("POST", "profiles/old/params", {"one": 1}, 200),
            ("POST", "profiles/old/params/two", 2, 200)):
        equal((path, send_across_change(node, method, path, document, [PACKS, PROFILES])), (path, status))


def test_writes_that_are_no_longer_permitted(node):
    equal(send_across_change(node, "POST", "contents", pack("refused"), [PROFILES]), 403)
    equal(send_across_change(node, "POST", "profiles", {"Name": "refused"}, [PACKS]), 403)
    equal(node.client().request("GET", "/api/v3/profiles/refused")[0], 404)
