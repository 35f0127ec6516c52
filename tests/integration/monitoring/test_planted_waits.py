"""For each planted fault, the console leads from its first screen to the cause."""
import pytest

from etcd_tools import Gateway, by_role, etcd_options, etcd_port  # first: it may restart the test

import contextlib
import json
import os
import pathlib
import re
import socket
import tempfile
import threading

from cluster_harness import Cluster, serve
from cluster_tools import Cli, post_enroll, quietly, url_of
from console_terminal import Terminal
from console_tools import Stream
from harness import BASIC, PASSWORD, USER, client_context, need_program, wait_for
from pair_tools import options, start_pair
from steady import STEADY_ACTIVE
from vip_rig import Rig, VipCluster

pytestmark = [pytest.mark.heavy, pytest.mark.chaos, pytest.mark.time_limit(450)]

OCTETS = {"Content-Type": "application/octet-stream"}


def name_of(node):
    return node.extra[node.extra.index("--drp-id") + 1]


def with_disk_control(node, sync_delay):
    node.delays = pathlib.Path(f"{node.root}-delays")
    node.delays.mkdir()
    node.wrapper = ("env", f"LD_PRELOAD={sync_delay}", f"SYNC_DELAYS={node.delays}", "ASAN_OPTIONS=verify_asan_link_order=0")
    return node


def delay_syncs(node, ms):
    (node.delays / str(node.root.stat().st_dev)).write_text(str(ms))


def formed(place, sync_delay, *extra):
    cluster = Cluster(place, extra=[*STEADY_ACTIVE, *extra])
    for node in cluster.nodes:
        with_disk_control(node, sync_delay)
    cluster.form().wait_at_rest()
    return cluster, *by_role(cluster)


@contextlib.contextmanager
def repeating(*calls, pause=0.02):
    stop = threading.Event()

    def repeat(call):
        while not stop.wait(pause):
            quietly(call)

    for call in calls:
        threading.Thread(target=repeat, args=(call,), daemon=True).start()
    try:
        yield
    finally:
        stop.set()


def putter(node, key="k", **login):
    client = node.client(**login)
    return lambda: client.request("PUT", f"/api/v3/kv/{key}", b"value")


def chain_to(node, *steps):
    """Waits for a chain whose steps match the patterns, one each."""
    with Stream(node) as stream:
        seen = []

        def found():
            waits, = (line for line in stream.do(Do="why") if line["Kind"] == "waits")
            chains = [[f"{step['Actor']} on {step['Name']}: {step['Text']}" for step in chain["Steps"]] for chain in waits["Chains"]]
            seen.extend(chains)
            return any(len(chain) == len(steps) and all(re.match(*pair) for pair in zip(steps, chain, strict=True)) for chain in chains)

        try:
            wait_for(found, 30, f"the chain {steps}", step=0.2)
        except AssertionError:
            print(json.dumps(seen[-8:], indent=1))
            raise


def console_leads_to(place, node, cause, inside):
    """At 80x24, `9` and at most three more keys show the cause, and Enter inspects its actor. A busy host adds rows of its
    own and may replace the selected one, in which case the operator starts again."""
    def flat(screen):
        return " ".join(screen.split())

    with Terminal(place.path, [place.holdfast, "console"], RS_ENDPOINT=url_of(node)) as terminal:
        terminal.shows("9 waits")

        def appears(pattern):
            with contextlib.suppress(AssertionError):
                return terminal.shows(lambda screen: re.search(pattern, flat(screen)), 2.5)

        def attempt():
            for key in ("9", "Down", "Down", "Down"):
                terminal.press(key)
                if screen := appears("cause " + cause):
                    terminal.press("Enter")
                    if page := appears("purpose .*" + inside):
                        return screen + page
                    break
            print(terminal.text())
            terminal.press("9", "Home", "1")

        print(wait_for(attempt, 60, f"the console to name {cause}"))


def slow_sync(node):
    return rf"log_writer on {name_of(node)}: .{{0,50}}syncing the log"


@pytest.fixture(autouse=True, scope="module")
def programs():
    need_program("tmux")


def test_slow_follower_disk(place, sync_delay):
    _, active, slow, other = formed(place, sync_delay, *etcd_options())
    leader, follower = name_of(active), name_of(slow)
    gateway = Gateway(slow.address, etcd_port(slow))
    token = wait_for(lambda: gateway.request("/v3/auth/authenticate", json.dumps({"name": USER, "password": PASSWORD}))[1].get("token"),
                     30, "a login")
    delay_syncs(slow, 900)
    with repeating(putter(active), pause=0.2):  # the writes do not wait for it yet
        console_leads_to(place, active, slow_sync(slow), r"syncs \d+; last \d+ ms")
    other.kill()
    commit = (f"replay on {leader}: waits for the commit", f"consensus on {leader}: waits for the acknowledgement .* from {follower}",
              f"consensus on {follower}: waits for a sync", slow_sync(slow))
    with repeating(putter(slow)):
        chain_to(slow, f"api on {follower}: PUT kv/.* forwarded request from {leader}", f"api on {leader}: PUT kv/.* from {USER}", *commit)
    gateway = Gateway(slow.address, etcd_port(slow), token=token)
    with repeating(lambda: gateway.request("/v3/kv/put", '{"key": "aw=="}')):
        chain_to(active, f"etcd on {follower}: KV/Put from {USER}", f"etcd on {follower}: forwarder", f"etcd on {leader}: forwarded batch",
                 f"etcd on {leader}: sequencer", *commit)
    chain_to(active, f"consensus on {leader}: waits for the acknowledgement", f"consensus on {name_of(other)}: did not report")


def test_slow_disks_under_an_upload(place, sync_delay):
    _, active, *followers = formed(place, sync_delay)
    for node in followers:
        delay_syncs(node, 1500)
    client = active.client()
    with repeating(lambda: client.request("POST", "/api/v3/files/new.bin", os.urandom(3 << 20), OCTETS)):
        chain_to(active, f"api on {name_of(active)}: POST files/", f"transfer on {name_of(active)}: .*waits for a copy",
                 f"transfer on (?!{name_of(active)}).*waits for the disk of the file root")


def test_slow_disks_of_a_pair(place, sync_delay):
    active = with_disk_control(place.node("a", extra=options(extra=["--drp-id", "first"])), sync_delay)
    standby = with_disk_control(place.node("b", extra=options(active, ["--drp-id", "second"])), sync_delay)
    start_pair(active, standby)
    write = "api on first: PUT kv/", "replay on first: waits for the commit"
    with repeating(putter(active)):
        delay_syncs(standby, 500)
        chain_to(active, *write, "consensus on first: .*standby's copy", "standby on first: .*from second", "consensus on second",
                 slow_sync(standby))
        delay_syncs(standby, 0)
        delay_syncs(active, 500)
        chain_to(standby, *write, "consensus on first: waits for a sync", slow_sync(active))


@pytest.mark.root
def test_hung_address_script(place):
    with Rig() as rig, tempfile.TemporaryDirectory(dir="/run", prefix="holdfast-") as folder:  # the guard refuses /tmp
        script, hang = pathlib.Path(folder) / "address", pathlib.Path(folder) / "hang"
        script.write_text(f"#!/bin/sh\n[ $1 = add ] || exec ip addr del $3 dev $2\n[ -e {hang} ] && sleep 600\nip addr replace $3 dev $2\n")
        script.chmod(0o755)
        cluster = VipCluster(rig, place, extra=STEADY_ACTIVE)
        active = cluster.form(str(script)).settle()
        hang.touch()
        with repeating(lambda: Cli(place.holdfast, place.path / "home").run(active, "ha", "transfer"), pause=1):
            chain_to(active, rf"vip on server-\d: waits for the address script {script} to add {rig.cidr}")
            console_leads_to(place, active, rf"vip on server-\d: .{{0,80}}{script} (to )?add", "not held")


def test_stalled_transfer(place, sync_delay):
    _, active, follower, _ = formed(place, sync_delay)
    stalled = rf"transfer on {name_of(active)}: waits for the client {USER} to send more of \S*large.bin"
    with client_context().wrap_socket(socket.create_connection((active.address, active.api_port))) as upload:
        upload.sendall(f"POST /api/v3/files/large.bin HTTP/1.1\r\nHost: x\r\nAuthorization: {BASIC}\r\n"
                       f"Content-Type: application/octet-stream\r\nContent-Length: {1 << 28}\r\n\r\n".encode() + bytes(4 << 20))
        with repeating(lambda: upload.sendall(bytes(1 << 20)), pause=8):  # before the server gives up
            console_leads_to(place, follower, stalled, rf"\d+ of {1 << 28} bytes from {USER}")
    reader = active.client()
    reader.call("POST", "files/whole.bin", bytes(24 << 20), OCTETS)
    with client_context().wrap_socket(socket.create_connection((active.address, active.api_port))) as download:
        download.sendall(f"GET /api/v3/files/whole.bin HTTP/1.1\r\nHost: x\r\nAuthorization: {BASIC}\r\n\r\n".encode())
        chain_to(follower, f"api on {name_of(active)}: GET files/.* waits for its client")


def test_suspended_actor(place, sync_delay):
    _, active, follower, _ = formed(place, sync_delay)
    admin, client = follower.client(), follower.client()
    cause = rf"transfer on {name_of(follower)}: is suspended, with \d+ queued"
    with repeating(lambda: admin.request("POST", "/api/v3/system/actors/transfer/suspend"),
                   lambda: client.request("GET", "/api/v3/system/consensus/files"), pause=1):
        chain_to(active, f"api on {name_of(follower)}: GET system/consensus/files", cause)
        console_leads_to(place, active, cause, "suspended.*Last known state.* names")


def test_flooding_user(place, sync_delay):
    _, active, follower, _ = formed(place, sync_delay)
    admin = active.client()
    admin.call("POST", "users", {"Name": "importer", "Roles": ["superuser"]})
    login = "Bearer " + admin.call("GET", "users/importer/token")["Token"]
    clients = [active.client(authorization=login) for _ in range(8)]
    floods = [lambda one=one: one.request("GET", "/api/v3/profiles/global") for one in clients]
    with repeating(*floods, pause=0), repeating(putter(active), pause=0.2):
        console_leads_to(place, follower, rf"api on {name_of(active)}: importer sends \d+ requests/s", "UNDER WAY importer")
        with Terminal(place.path, [place.holdfast, "console", "actors"], RS_ENDPOINT=url_of(active)) as terminal:
            terminal.shows(lambda screen: re.search(r"^>server-1 +api ", screen, re.M) and "3/3 up" in screen)
            terminal.press(*["m"] * int(name_of(active)[-1]), "t")
            terminal.shows("from importer")
            terminal.press("/", "!importer put", "Enter")
            terminal.shows(lambda screen: f"PUT kv/{{key*}}  from {USER}" in screen and "from importer" not in screen)
    strangers = [follower.client(authorization="Bearer invalid") for _ in range(8)]
    with repeating(*(lambda one=one: one.request("GET", "/api/v3/profiles") for one in strangers), pause=0):
        chain_to(active, rf"api on {name_of(follower)}: 127\.\S+ sends \d+ requests/s")


def test_waiting_cluster_command(place, sync_delay):
    cluster, active, follower, _ = formed(place, sync_delay)
    cli = Cli(place.holdfast, place.path / "home")
    candidate = with_disk_control(cluster.add_node(), sync_delay)
    serve(candidate.start())
    body = cluster.join_body(candidate, active)
    delay_syncs(candidate, 600_000)  # its admission keeps the turn
    cause = f"cluster on {name_of(active)}: waits for the end of a command: it is busy enrolling server-4"
    with repeating(lambda: post_enroll(candidate, body), lambda: cli.run(follower, "ha", "priority", "server-1", "7")):
        chain_to(active, f"api on {name_of(follower)}: ", f"cluster on {name_of(follower)}: .*relayed command",
                 f"api on {name_of(active)}: ", f"cluster on {name_of(active)}: .*waits for its turn", cause)
        console_leads_to(place, active, cause, "queued command")
