#!/usr/bin/env python3
"""64 clients write one object at once (architecture §5). Nobody is refused for having met the others, and nothing is lost: with
PUT, PATCH and params, with an object so large that workers plan it, and in a cluster whose active role moves meanwhile.

    one_object.py DAEMON
"""
import collections
import concurrent.futures
import json
import signal
import sys

import _paths  # noqa: F401
from cluster_harness import TRANSPORT, Cluster
from harness import BASIC, Workplace, wait_for
from steady import STEADY_ACTIVE, freeze
from timing import sized

CLIENTS = 64
HOT = "profiles/hot"


def connected(nodes):
    clients = [nodes[number % len(nodes)].client() for number in range(CLIENTS)]
    for client in clients:
        client.call("GET", HOT)
    return clients


def at_once(node, clients, request_of):
    """Status and body of one request a client. The node stands still until all are sent, so they meet on any machine."""
    freeze(node)
    try:
        for number, client in enumerate(clients):
            method, path, body = request_of(number)
            client.connection.request(method, "/api/v3/" + path, json.dumps(body),
                                      {"Authorization": BASIC, "Content-Type": "application/json"})
    finally:
        node.process.send_signal(signal.SIGCONT)
    answers = [client.connection.getresponse() for client in clients]
    return [(answer.status, json.loads(answer.read())) for answer in answers]


def statuses(answers):
    return dict(collections.Counter(status for status, _ in answers))


def adding(value):
    return [{"op": "add", "path": "/Params/list/-", "value": value}]


def all_add(node, clients, what):
    before = clients[0].call("GET", HOT + "/params/list")
    answers = at_once(node, clients, lambda number: ("PATCH", HOT, adding(number)))
    assert statuses(answers) == {200: len(clients)}, (what, statuses(answers))
    last = clients[0].call("GET", HOT + "/params/list")
    assert sorted(last[len(before):]) == list(range(len(clients))), (what, last)
    for number, (_, body) in enumerate(answers):
        shown = body["Params"]["list"]
        assert shown[-1] == number and shown == last[:len(shown)], f"{what}: an answer shows what never was: {shown}"


def one_node(place):
    node = place.node("alone")
    node.start()
    node.client().call("POST", "profiles", {"Name": "hot"})
    clients = connected([node])

    answers = at_once(node, clients, lambda number: ("PUT", HOT, {"Description": str(number), "Params": {"list": []}}))
    assert statuses(answers) == {200: CLIENTS}, ("PUT", statuses(answers))
    all_add(node, clients, "PATCH")

    answers = at_once(node, clients, lambda number: ("POST", f"{HOT}/params/p{number}", number))
    assert statuses(answers) == {200: CLIENTS}, ("params", statuses(answers))
    params = clients[0].call("GET", HOT + "/params")
    assert [params.get(f"p{number}") for number in range(CLIENTS)] == list(range(CLIENTS)), params

    # A counter: of all who read the same value exactly one raises it, and the others are told why not.
    for value in range(3):
        raise_it = [{"op": "test", "path": "/Params/p0", "value": value}, {"op": "replace", "path": "/Params/p0", "value": value + 1}]
        answers = at_once(node, clients, lambda _, steps=raise_it: ("PATCH", HOT, steps))
        assert statuses(answers) == {200: 1, 409: CLIENTS - 1}, ("counter", statuses(answers))
        assert all("Test op failed" in body["Messages"][0] for status, body in answers if status == 409), answers
        assert clients[0].call("GET", HOT + "/params/p0") == value + 1

    clients[0].call("POST", HOT + "/params/ballast", list(range(20_000)))
    all_add(node, clients[:sized(8, CLIENTS)], "a large object")  # the daemon refuses a write that has waited for 30 s


def add_until_done(client, value):
    """As a client does that is told to try again, or does not know the outcome."""
    def done():
        try:
            status, _, data = client.request("PATCH", "/api/v3/" + HOT, adding(value), {"Idempotency-Key": f"add-{value}"})
        except TRANSPORT:
            return False
        assert status in (200, 503, 504), (status, data[:300])
        return status == 200
    wait_for(done, 60, f"{value} to be added", step=sized(0.2, 0.01))


def while_the_role_moves(place):
    cluster = Cluster(place, extra=STEADY_ACTIVE).form()
    first = cluster.active()
    first.client().call("POST", "profiles", {"Name": "hot", "Params": {"list": []}})
    heir = next(node for node in cluster.nodes if node is not first)
    each = sized(4, 6)

    def write(number, client):
        for count in range(each):
            if (number, count) == (0, each // 2):
                first.client().request("POST", f"/api/v3/system/consensus/transfer/{heir.state_file()['ConsensusID']}")
            add_until_done(client, number * each + count)
    clients = connected(cluster.nodes)
    with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(write, range(CLIENTS), clients))
    last = cluster.active().client().call("GET", HOT + "/params/list")
    assert sorted(last) == list(range(CLIENTS * each)), last


def main():
    for part in (one_node, while_the_role_moves):
        with Workplace(sys.argv[1]) as place:
            part(place)
    print("ok")


if __name__ == "__main__":
    main()
