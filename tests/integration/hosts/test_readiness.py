"""On a fresh node, the first write works after each sign of readiness: READY=1, /health/ready and GET info."""
import os
import socket

from cluster_tools import expect, quietly
from harness import wait_for
from timing import DEADLINE


def create_machine(client):
    status, _, data = client.request("POST", "/api/v3/machines", {"Name": "first"})
    expect(status == 201, f"the first write: {status} {data}")


def test_after_notification(place):
    node = place.node("notified")
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as listener:
        listener.bind(str(place.path / "notify.sock"))
        listener.settimeout(DEADLINE)
        os.environ["NOTIFY_SOCKET"] = listener.getsockname()
        try:
            node.start(wait=False)
        finally:
            del os.environ["NOTIFY_SOCKET"]
        while b"READY=1" not in listener.recv(4096):
            pass
        expect(node.ready(), "/health/ready disagrees with READY=1")
        create_machine(node.client())


def test_after_info(place):
    node = place.node("polled").start(wait=False)
    client = node.client()
    wait_for(lambda: quietly(lambda: client.request("GET", "/api/v3/info")[0]) == 200, DEADLINE, "GET info", step=0.01)
    create_machine(client)


def test_after_probe(place):
    create_machine(place.node("probed").start().client())
