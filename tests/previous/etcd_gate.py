"""Checks that the etcd keyspace is closed in a cluster with an older log format, and open otherwise."""
import base64
import http.client
import json

from cluster_tools import expect, quietly
from harness import USER, wait_for
from timing import DEADLINE

PORT = 9744  # beside those of stored_set.py
FAILED_PRECONDITION = 9
KEY = base64.b64encode(b"/gate").decode()


def serve_etcd(node):
    if node.address.startswith("127."):
        node.extra += ["--etcd-local", f"{node.address}:{PORT}", "--etcd-local-user", USER]


def gateway(node, method, **fields):
    connection = http.client.HTTPConnection(node.address, PORT, timeout=DEADLINE)
    try:
        connection.request("POST", f"/v3/{method}", json.dumps(fields))
        return json.loads(connection.getresponse().read())
    finally:
        connection.close()


def expect_etcd_gated(node):
    for method in ("kv/put", "kv/range"):
        response = wait_for(lambda m=method: quietly(lambda: gateway(node, m, key=KEY)), 30, "the etcd port")
        expect(response.get("code") == FAILED_PRECONDITION and "ha upgrade --finish" in response["message"], f"{method}: {response}")
    status, _, body = node.client().request("POST", "/api/v3/etcd/import", {"id": "1", "step": "BEGIN"})
    expect(status >= 400, f"an import began: {body!r}")


def expect_etcd_works(node):
    wait_for(lambda: quietly(lambda: gateway(node, "kv/put", key=KEY, value=KEY)["header"]), 30, "an etcd write")
    expect(gateway(node, "kv/range", key=KEY)["kvs"][0]["value"] == KEY, "the etcd key has another value")


def expect_long_keys(node, allowed):
    """Names over 1,000 bytes stand for all that needs log format 5."""
    expect_etcd_works(node)
    response = gateway(node, "kv/put", key=base64.b64encode(b"k" * 2000).decode())
    expect("header" in response if allowed else "until all nodes run 0.5.0" in response.get("message", ""), response)
