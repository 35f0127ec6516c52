"""Passives forward while the active hands over, stops, dies, hangs or is missing (CON-02, CON-04, CON-10, LOG-01, LOG-06)."""
import os
import re
import signal
import statistics
import threading
import time

import pytest

from cluster_harness import STEADY, Cluster
from cluster_tools import expect
from forwarding_tools import description, long_poll, passives, successor
from harness import wait_for
from timing import DEADLINE, figure, sized
from websocket_client import WebSocket
from workload import checked_load

pytestmark = pytest.mark.heavy


@pytest.fixture(scope="module")
def cluster(module_place):
    return Cluster(module_place, extra=sized(STEADY, ())).form()


def test_hand_over(cluster):
    with checked_load(cluster, cluster.nodes) as load:
        for _ in range(sized(2, 5)):
            active = cluster.active()
            direct, passed_on = WebSocket(active), WebSocket(passives(cluster)[0])
            for one in (direct, passed_on):
                one.send("register profiles.*.nobody-writes-this")
                one.event()
            name = active.client().call("POST", "system/passive")
            expect(cluster.active() is cluster.node_of(name), "the role moved")
            code = direct.closed()
            expect(code == 1012, f"a websocket of a node that is active no more: {code}")
            passed_on.send("deregister profiles.*.nobody-writes-this")
            expect(passed_on.event()["Action"] == "deregister", "a websocket of a passive outlives the change of the active")
            passed_on.close()
            load.wait_progress()
    expect(not load.failures and not load.unknown, f"a hand-over cost: {load.failures[:3]} {load.unknown[:3]}")
    print(f"  hand-overs under load: {sum(load.done.values())} rounds on all three nodes, none failed")


def test_follower_dies(cluster):
    for _ in range(sized(1, 2)):
        victim = passives(cluster)[0]
        others = [node for node in cluster.nodes if node is not victim]
        with checked_load(cluster, others) as load:
            victim.kill()
            load.wait_progress(sized(10, 50))
            victim.start()
            cluster.active()
            load.wait_progress(sized(10, 50))
        expect(not load.failures and not load.unknown, f"a follower cost: {load.failures[:3]} {load.unknown[:3]}")
    print(f"  a follower killed and back: {sum(load.done.values())} rounds on the other two, none failed")


def test_active_stops(cluster):
    """SIGTERM: it hands over first."""
    active = cluster.active()
    with checked_load(cluster, passives(cluster)) as load:
        expect(active.terminate() == 0, "a clean end")
        load.wait_progress(sized(10, 50))
    expect(not load.failures and not load.unknown, f"a stop cost: {load.failures[:3]} {load.unknown[:3]}")
    active.start()
    cluster.active()


def test_a_dead_active(cluster):
    quiet_while_down(cluster, active_dies(cluster))


def active_dies(cluster):
    """SIGKILL: reads go on, a write is done, not done, or said to be of unknown outcome."""
    active = cluster.active()
    lines = {node: node.log_text().count("Error during replication") for node in passives(cluster)}
    watcher = WebSocket(passives(cluster)[0])
    watcher.send("register profiles.*.*")
    watcher.event()
    cluster.put(active, "polled-on", "2")
    etag = active.client().request("GET", "/api/v3/profiles/polled-on")[1]["etag"]
    polled = []
    poller = threading.Thread(target=lambda n=passives(cluster)[1]: polled.append(long_poll(n, "polled-on", etag, 600)))
    poller.start()
    with checked_load(cluster, passives(cluster)) as load:
        active.kill()
        load.wait_progress(sized(10, 50))
    expect(not load.failures, f"failures other than unknown outcomes: {load.failures[:3]}")
    expect(len(load.unknown) <= 4, f"at most one write a client was under way: {load.unknown}")
    for *_, data in load.unknown:
        expect(b"not known" in data and b"Read before writing again" in data, f"504 says what to do: {data}")
    watcher.send("deregister profiles.*.*")
    wait_for(lambda: watcher.event()["Action"] == "deregister", 60, "a websocket of a passive to outlive the active", step=0)
    cluster.active().client().call("PUT", "profiles/polled-on", {"Name": "polled-on", "Description": "3"})
    poller.join(DEADLINE)
    expect(polled and polled[0][0] == 200 and b'"3"' in polled[0][1], f"the poll moved to the next active: {polled}")
    for node, before in lines.items():
        if node is cluster.active():
            continue
        text = node.log_text()
        wanted = (rf"warning.*Error during replication: read tcp {re.escape(node.address)}:\d+->"
                  rf"{re.escape(cluster.virtual)}:{cluster.api_port}: i/o timeout")
        expect(len(re.findall("Error during replication", text)) > before and re.search(wanted, text, re.I),
               f"LOG-01 on {node.address}")
        expect("expected during a failover" in text, "LOG-01: the line after it")
    print(f"  SIGKILL of the active under load: {sum(load.done.values())} rounds, {len(load.unknown)} of unknown outcome")
    return active


def quiet_while_down(cluster, dead):
    """LOG-06: a dead peer and a load through the passives make no flood."""
    before = {node: node.log_text().count("\n") for node in cluster.alive()}
    with checked_load(cluster, cluster.alive()) as load:
        began = time.monotonic()
        wait_for(lambda: time.monotonic() - began > 5, 10, "five seconds")
    for node, lines in before.items():
        grown = node.log_text().count("\n") - lines
        took = time.monotonic() - began
        expect(grown <= 3 * took, f"LOG-06: {grown} lines in {took:.0f} s on {node.address}:\n{node.log_tail(grown)}")
        print(f"  {node.address}: {grown} log lines in 5 s with a peer down, {sum(load.done.values())} rounds")
    expect(not load.failures, f"{load.failures[:3]}")
    dead.start()
    cluster.active()


def test_paused_active(cluster):
    """CON-02: a former active that was paused answers nothing of its own."""
    for number in range(sized(1, 3)):
        old = cluster.active()
        cluster.put(old, f"paused-{number}", "old")
        os.kill(old.process.pid, signal.SIGSTOP)
        new = successor(cluster, old)
        new.client().call("PUT", f"profiles/paused-{number}", {"Name": f"paused-{number}", "Description": "new"})
        answers, threads = [], []

        def ask():
            answers.append(description(old, f"paused-{number}"))
        for _ in range(4):  # these wait in the paused process's own queues
            threads.append(threading.Thread(target=ask))
            threads[-1].start()
        wait_for(lambda: old.unread() >= len(threads), 5, "the questions to wait at the paused one")
        os.kill(old.process.pid, signal.SIGCONT)
        for thread in threads:
            thread.join(DEADLINE)
        expect(len(answers) == 4 and all(answer == "new" for answer in answers), f"CON-02: {answers}")
        expect(cluster.put(old, f"after-{number}", "x")["Name"] == f"after-{number}", "and it forwards")
        cluster.active()


def test_silent_active(cluster):
    """An active that stops without closing anything: nobody waits for it longer than for its successor."""
    old = cluster.active()
    others = passives(cluster)
    with checked_load(cluster, others) as load:
        os.kill(old.process.pid, signal.SIGSTOP)
        load.wait_progress(sized(10, 50))
        os.kill(old.process.pid, signal.SIGCONT)
    expect(not load.failures and len(load.unknown) <= 4, f"{load.failures[:3]} {load.unknown}")
    cluster.active()


def test_no_active(cluster):
    """Without a majority: 503 with the reason and Retry-After, and everything that needs nobody still answers."""
    survivor = passives(cluster)[0]
    dead = [node for node in cluster.nodes if node is not survivor]
    for node in dead:
        node.kill()
    wait_for(lambda: survivor.client().call("GET", "system/consensus/active") == "", 10, "CON-10")
    for method, path, body in (("GET", "profiles", None), ("POST", "profiles", {"Name": "nobody"})):
        began = time.monotonic()
        status, headers, data = survivor.client().request(method, "/api/v3/" + path, body)
        took = time.monotonic() - began
        expect(status == 503 and headers.get("retry-after") and b"no leader" in data, f"{status} {headers} {data}")
        figure(f"refusal of a {method} without a majority", took, at_most=sized(10, 4))
    token = survivor.client().call("GET", "users/rocketskates/token")["Token"]
    by_token = survivor.client(authorization="Bearer " + token)
    expect(by_token.call("GET", "system/consensus/id") == survivor.state_file()["ConsensusID"], "login without quorum")
    expect(by_token.request("GET", "/api/v3/profiles?consistency=local")[0] == 200, "a local read")
    for node in dead:
        node.start(wait=False)
    cluster.active()
    expect(survivor.client().call("POST", "profiles", {"Name": "somebody"})["Name"] == "somebody", "and back")


def median_ms(work, count):
    times = []
    for number in range(count):
        began = time.monotonic()
        work(number)
        times.append((time.monotonic() - began) * 1000)
    return statistics.median(times)


def test_measure_latency(cluster, count=sized(10, 200)):
    active, passive = cluster.active(), passives(cluster)[0]
    cluster.put(active, "measured", "x")
    result = {}
    for name, node in (("active", active), ("passive", passive)):
        client = node.client()
        result[name] = (
            median_ms(lambda n: client.call("POST", "profiles", {"Name": f"m-{name}-{n}"}), count),
            median_ms(lambda n: client.call("GET", "profiles/measured"), count))
    put, get = (result["passive"][i] - result["active"][i] for i in (0, 1))
    print(f"p50 of one client on the active: put {result['active'][0]:.2f} ms, get {result['active'][1]:.2f} ms; by way "
          f"of a passive: put {result['passive'][0]:.2f} ms, get {result['passive'][1]:.2f} ms; "
          f"added: put {put:.2f} ms, get {get:.2f} ms")
