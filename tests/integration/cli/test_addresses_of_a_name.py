"""Clients reach a server through a name whose first address is dead. Needs root, for its own /etc/hosts."""
import socket
import subprocess

import pytest

from cluster_harness import Cluster
from harness import PASSWORD, USER
from timing import DEADLINE

pytestmark = pytest.mark.root

NAME, DEAD = "api.test", "127.0.0.1"  # the resolver lists this address first


@pytest.fixture
def server(own_mounts, stack, place):
    node, = Cluster(place, count=1).nodes
    node.extra += ["--listen", node.address]
    node.start()
    hosts = place.path / "hosts"
    hosts.write_text(f"{DEAD} localhost {NAME}\n{node.address} {NAME}\n")
    subprocess.run(["mount", "--bind", hosts, "/etc/hosts"], check=True)
    stack.callback(subprocess.run, ["umount", "/etc/hosts"], check=True)
    assert [one[4][0] for one in socket.getaddrinfo(NAME, 1, type=socket.SOCK_STREAM)] == [DEAD, node.address]
    return node


def drop_packets(stack, port):
    """Linux drops a SYN while the queue of a listener is full."""
    stack.enter_context(socket.create_server((DEAD, port), backlog=0))
    stack.enter_context(socket.create_connection((DEAD, port)))


def hang(stack, port):
    stack.enter_context(socket.create_server((DEAD, port)))


def run(place, holdfast, *words):
    variables = {"HOME": str(place.path), "RS_KEY": f"{USER}:{PASSWORD}"}
    done = subprocess.run([holdfast, "--insecure", *map(str, words)], env=variables, capture_output=True, text=True, timeout=DEADLINE)
    assert done.returncode == 0, done


@pytest.mark.parametrize("fault", [drop_packets, hang])
def test_cli(server, stack, place, holdfast, fault):
    fault(stack, server.api_port)
    run(place, holdfast, "-E", f"https://{NAME}:{server.api_port}", "profiles", "create", "p1")
    assert server.client().call("GET", "profiles/p1")


def test_backup(server, stack, place, holdfast):
    drop_packets(stack, server.api_port)
    run(place, holdfast, "backup", "run", place.path / "backup", "--once", "--from", f"https://{NAME}:{server.api_port}")
