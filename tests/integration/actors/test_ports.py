"""What the API, etcd and boot ports serve in every role, during and after a start, and while another port's actor is down."""
import base64
import concurrent.futures
import json
import os
import signal
import threading

import pytest

from boot_tools import BootClient, boot_port, port_option
from cluster_harness import STEADY, TRANSPORT, Cluster, serve
from cluster_tools import expect, own_id, quietly
from etcd_tools import Gateway, by_role, encoded, etcd_options, etcd_port
from harness import PASSWORD, USER, wait_for
from input_tools import RAW, contains, equal
from pair_tools import options, start_pair

NEW, RETRY, REDIRECT, REFUSED = "new", 503, 307, "refused"
PROBES = ("api local", "api linear", "etcd local", "etcd linear", "etcd watch", "boot", "api deleted", "etcd deleted")
# What each probe gets once the node has started. In every earlier phase, it gets the same or RETRY.
SERVES = (NEW, NEW, NEW, NEW, NEW, NEW, REFUSED, REFUSED)
TABLE = {
    "standalone": SERVES,
    "active": SERVES,
    "passive": SERVES,
    "observer": SERVES,
    "no quorum": (NEW, RETRY, NEW, RETRY, NEW, RETRY, REFUSED, REFUSED),
    "removed": (RETRY,) * 8,
    "pair active": SERVES,
    "pair standby": (NEW, RETRY, NEW, NEW, NEW, REDIRECT, REFUSED, REFUSED),
    "empty standby": (RETRY, RETRY, RETRY, RETRY, RETRY, REDIRECT, RETRY, RETRY),
}
KEY = {"key": encoded(b"key")}


def all_ports():
    return [*etcd_options(), *port_option()]


def gateway(node, token=None):
    return Gateway(node.address, etcd_port(node), token=token)


def etcd_login(node, user=USER):
    body = {"name": user, "password": PASSWORD}
    return wait_for(lambda: gateway(node).request("auth/authenticate", body)[1].get("token"), 20, "an etcd login")


class History:
    """Data whose replay takes a while. Until finish(), the values are old and a further superuser exists."""

    def __init__(self, node):
        self.api = node.client()
        self.api.call("POST", "users", {"Name": "former", "Roles": ["superuser"]})
        self.api.call("PUT", "users/former/password", {"Password": PASSWORD})
        self.tokens = {user: ("Bearer " + self.api.call("GET", f"users/{user}/token")["Token"], etcd_login(node, user))
                       for user in (USER, "former")}
        self.etcd = gateway(node, self.tokens[USER][1])
        self.api.call("POST", "profiles", {"Name": "value"})
        self.write("old")

    def write(self, value):
        self.api.call("PUT", "profiles/value", {"Name": "value", "Description": value})
        self.api.call("POST", "files/value", value.encode(), RAW)
        self.revision = self.etcd.request("kv/put", {**KEY, "value": encoded(value.encode())})[1]["header"]["revision"]

    def finish(self):
        for _ in range(16):
            equal(self.etcd.request("kv/put", {"key": encoded(b"bulk"), "value": encoded(os.urandom(600_000))})[0], 200)
        self.write(NEW)
        self.api.call("DELETE", "users/former")
        return self

    def probe(self, node, name):
        api_token, etcd_token = self.tokens["former" if "deleted" in name else USER]
        if name == "boot":
            status, _, body = BootClient(node.address, boot_port(node)).request("GET", "/files/value")
            return body.decode() if status == 200 else status
        if name.startswith("api"):
            path = "/api/v3/profiles/value" + ("" if "linear" in name else "?consistency=local")
            status, _, body = node.client(authorization=api_token).request("GET", path)
            return json.loads(body)["Description"] if status == 200 else REFUSED if status == 403 else status
        if name == "etcd watch":
            response = gateway(node, etcd_token).open("watch", {"create_request": KEY})
            if response.status != 200:
                return response.status
            return NEW if json.loads(response.readline())["result"]["header"]["revision"] == self.revision else "old"
        status, body = gateway(node, etcd_token).request("kv/range", {**KEY, "serializable": "linear" not in name})
        if status != 200:
            return REFUSED if status == 401 else status
        return base64.b64decode(body["kvs"][0]["value"]).decode() if "kvs" in body else "missing"

    def wait_applied(self, node):
        wait_for(lambda: self.probe(node, "api deleted") == REFUSED, 20, "the deletion to arrive")

    def check_start(self, node, role, start=None):
        """Runs all probes without pause from before the node's start until each has the result of that role."""
        wanted, done = dict(zip(PROBES, TABLE[role], strict=True)), threading.Event()
        seen = {name: [] for name in PROBES}

        def repeat(name):
            while not done.wait(0.005):
                try:
                    seen[name].append(self.probe(node, name))
                except TRANSPORT:
                    pass

        def settled():
            wrong = {name: other for name in PROBES if (other := set(seen[name]) - {wanted[name], RETRY})}
            expect(not wrong, f"{role}: {wrong}")
            return all(wanted[name] in seen[name][before[name]:] for name in PROBES)
        if not start:
            node.kill()
        with concurrent.futures.ThreadPoolExecutor(len(PROBES)) as pool:
            probes = [pool.submit(repeat, name) for name in PROBES]
            try:
                start() if start else node.start(wait=False)
                before = {name: len(seen[name]) for name in PROBES}
                wait_for(settled, 30, f"the responses of the role {role}")
            finally:
                done.set()
                for probe in probes:
                    probe.result()
        settled()


def restart_store(node):
    client = node.client()
    client.call("POST", "system/actors/replay/kill")
    wait_for(lambda: quietly(lambda: client.call("GET", "system/actors/replay")["Restarts"]) and node.ready(), 20, "the store")


def test_standalone(place):
    node = place.node(extra=all_ports()).start()
    history = History(node).finish()
    history.check_start(node, "standalone")
    history.check_start(node, "standalone", lambda: restart_store(node))


@pytest.mark.heavy
def test_cluster(place):
    cluster = Cluster(place, extra=[*STEADY, *all_ports()]).form()
    active, passive, absent = by_role(cluster)
    observer = cluster.add_node().start()
    cluster.enroll(observer, Observer=True)
    history = History(active)
    wait_for(lambda: history.probe(absent, "etcd deleted") == "old", 20, "the account to arrive")
    absent.terminate()
    history.finish()
    for node, role in ((absent, "passive"), (passive, "passive"), (observer, "observer"), (active, "active")):
        history.check_start(node, role)
    history.check_start(observer, "observer", lambda: restart_store(observer))
    cluster.active().client().call("DELETE", f"system/consensus/node/{own_id(observer)}")
    wait_for(lambda: history.probe(observer, "api local") == RETRY, 20, "the removal to arrive")
    observer.terminate()
    history.check_start(observer, "removed")


@pytest.mark.heavy
def test_without_quorum(place):
    cluster = Cluster(place, 2, extra=[*STEADY, *all_ports()]).form()
    active, passive = by_role(cluster)
    history = History(active).finish()
    history.wait_applied(passive)
    passive.client().call("GET", "system/consensus/verify")  # returns behind the log writer's pending work
    active.kill()
    history.check_start(passive, "no quorum")


@pytest.mark.heavy
def test_slow_catch_up(place):
    """The member hears the leader, but gets no entries for longer than it would wait for a quorum."""
    cluster = Cluster(place, extra=[*STEADY, *all_ports()]).form()
    active, other, late = by_role(cluster)
    history = History(active)
    wait_for(lambda: history.probe(late, "etcd deleted") == "old", 20, "the account to arrive")
    late.terminate()
    history.finish()
    for node in (active, other):
        node.process.send_signal(signal.SIGSTOP)
    serve(late.start(wait=False))
    late.client().call("POST", "system/actors/log_writer/suspend?force=true")
    for node in (active, other):
        node.process.send_signal(signal.SIGCONT)
    wait_for(lambda: history.probe(late, "api local") == RETRY, 20, "the member to learn that it is behind")
    equal(history.probe(late, "etcd deleted"), RETRY)
    equal(late.client().request("GET", "/api/v3/info")[0], 200)
    history.check_start(late, "passive")


@pytest.mark.heavy
def test_pair(place):
    first = place.node("first", extra=options(extra=all_ports()))
    first, second = start_pair(first, place.node("second", extra=options(first, all_ports())))
    history = History(first)
    second.terminate()
    history.finish()
    for node, role in ((second, "pair standby"), (second, "pair standby"), (first, "pair active")):
        history.check_start(node, role)
    first.kill()
    empty = place.node("empty", extra=options(first, all_ports()))
    history.check_start(empty, "empty standby", lambda: empty.start(wait=False))


def test_suspended_actors(place):
    node = place.node(extra=all_ports()).start()
    history, admin = History(node), node.client()
    for actor in ("api", "etcd", "boot"):
        history.write(NEW)
        admin.call("POST", f"system/actors/{actor}/suspend")
        for name in PROBES[:6]:
            equal((actor, name, history.probe(node, name)), (actor, name, RETRY if name.startswith(actor) else NEW))
        if actor == "etcd":
            contains(admin.request("GET", "/metrics")[2], b"holdfast_etcd_keys 1")
            equal(admin.request("POST", "/api/v3/etcd/import", {})[0], 503)
        else:
            equal(history.etcd.request("kv/put", KEY)[0], 200)
        admin.call("POST", f"system/actors/{actor}/resume")
        wait_for(lambda: all(history.probe(node, name) != RETRY for name in ("api local", "etcd watch", "boot")), 10, "the actor")


def test_logins_are_messages(place):
    node = place.node(extra=all_ports()).start()
    admin = node.client()
    etcd_login(node)
    admin.call("POST", "system/actors/api/suspend")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        login = pool.submit(etcd_login, node)
        expect(not concurrent.futures.wait([login], 0.5).done, "a suspended actor checked a password")
        admin.call("POST", "system/actors/api/resume")
        equal(gateway(node, login.result()).request("kv/put", KEY)[0], 200)
