"""Secrets at rest: the log of a cluster, its bases and what members send one another hold no root key, no token and no
signing secret in the clear, whatever was in force at whatever time (C-06).
"""
import base64
import binascii
import threading

import pytest

from catch_up_tools import Load
from cluster_harness import TRANSPORT, Cluster, node_serves
from cluster_tools import expect
from harness import USER, wait_for
from long_absence import stop_all
from secret_search import SIGNING
from steady import STEADY_ACTIVE


class Secrets:
    """Every root key and token that a member ever had in its ha-state.json, and what the test adds."""

    def __init__(self, cluster):
        self.cluster, self.known, self.ended = cluster, set(), threading.Event()
        self.thread = threading.Thread(target=self.watch)
        self.thread.start()

    def look(self):
        for node in self.cluster.nodes:
            try:
                state = node.state_file()
            except (OSError, ValueError):
                continue  # the member has not written it yet
            self.known |= {state["Token"], *(root["Key"] for root in state["Roots"])} - {""}

    def watch(self):
        while not self.ended.wait(0.05):
            self.look()

    def end(self):
        self.ended.set()
        self.thread.join()


def forms(secret):
    """The secret as text, and the bytes that it may be the base64 of."""
    yield secret.encode()
    try:
        raw = base64.b64decode(secret, validate=True)
    except binascii.Error:
        return
    if len(raw) >= 32:
        yield raw[:32]  # of a root key: the half that is secret


def secrets_in(node, secrets):
    """Which file of its log holds which of them."""
    found = []
    for path in node.wal.iterdir():
        try:
            content = path.read_bytes()
        except FileNotFoundError:
            continue  # dropped since
        found += [f"{path.name}: {secret[:6]}…" for secret in set(secrets.known) if any(form in content for form in forms(secret))]
    return found


def found_cluster(cluster, secrets):
    """What a node wrote while it stood alone is known to the test from its log."""
    cluster.start()
    first = cluster.nodes[0]
    signing = {text.decode() for path in first.wal.iterdir() for text in SIGNING.findall(path.read_bytes())}
    expect(len(signing) >= 2, "a node that stands alone has its signing secrets in the clear")
    secrets.known |= signing
    cluster.found(first)
    for node in cluster.nodes[1:]:
        cluster.enroll(node)


@pytest.fixture(scope="module")
def secrets(module_stack, module_place):
    cluster = Cluster(module_place, 3, extra=["--log-limit", "64KiB", "--token-rotation", "5s", *STEADY_ACTIVE])
    secrets = Secrets(cluster)
    module_stack.callback(secrets.end)
    found_cluster(cluster, secrets)
    return secrets


@pytest.fixture(scope="module")
def cluster(secrets):
    return secrets.cluster


@pytest.fixture(scope="module")
def load(cluster):
    return Load(cluster, 20_000)


def test_rotations(cluster, secrets):
    """Roots and tokens are replaced in every way there is."""
    active = cluster.active()
    for order in ({}, {"Now": True}, {"Tokens": True}, {}):
        answer = active.client().call("POST", "system/consensus/rotate", order)
        expect(answer["Phase"] == "steady", f"the rotation {order} is complete: {answer}")
    mine = {"baseTokenSecret": "of-the-test-itself-" + "b" * 13, "systemGrantorSecret": "of-the-test-itself-" + "g" * 13}
    active.client().call("POST", "prefs", mine)
    secrets.known |= set(mine.values())


@pytest.mark.after("test_rotations")
def test_nothing_in_the_log(cluster, secrets, load):
    """No file of any member has one, once the log from before the founding was cut off."""
    load.until_cut(times=3)
    expect(len(secrets.known) >= 8, f"only {len(secrets.known)} secrets are known")
    for node in cluster.nodes:
        try:  # files that are no longer needed go bit by bit
            wait_for(lambda n=node: not secrets_in(n, secrets), 20, "log files with secrets to be dropped", step=0.5)
        except AssertionError:
            raise AssertionError(f"the log of {node.address} holds secrets: {secrets_in(node, secrets)}") from None


@pytest.mark.after("test_rotations")
def test_members_open_them(cluster, secrets):
    """A token of one member is good on all of them, also after all were off."""
    token = cluster.active().client().call("GET", f"users/{USER}/token")["Token"]
    def good(node):
        try:
            return node.client(authorization=f"Bearer {token}").request("GET", "/api/v3/info")[0] == 200
        except TRANSPORT:
            return False
    for node in cluster.nodes:
        wait_for(lambda n=node: good(n), 10, f"{node.address} to take the token")
    stop_all(cluster)
    for node in cluster.nodes:
        node.start(wait=False)
    for node in cluster.nodes:
        wait_for(lambda n=node: n.ready() and node_serves(n), 30, f"{node.address} to serve")
        wait_for(lambda n=node: good(n), 10, f"{node.address} to take the token after its start")
    expect(not any("secrets_locked" in node.log_text() for node in cluster.nodes), "no member lacked the key")
