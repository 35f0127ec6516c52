#!/usr/bin/env python3
"""Costly requests of a user with few rights: each is answered, meanwhile the node answers others and logs people in.

    costly.py DAEMON
"""
import base64
import itertools
import json
import string
import sys
import threading
import time
import urllib.parse

import _paths  # noqa: F401
from harness import Workplace
from timing import figure, sized

ATTACKERS = sized(1, 2)
LETTERS = itertools.cycle(string.ascii_lowercase)  # a repeated value would be logged as a small delta
LONGEST = 3.0  # seconds for an honest request; without workers of their own the costly ones took minutes


def basic(name, password):
    return "Basic " + base64.b64encode(f"{name}:{password}".encode()).decode()


def prepare(node):
    """A user with ordinary rights, users who have not logged in yet, and objects worth an attack."""
    admin = node.client()
    admin.call("POST", "roles", {"Name": "some", "Claims": [
        {"scope": "profiles,params,contents", "action": "*", "specific": "*"}]})
    for name in ["low"] + [f"late{n}" for n in range(ATTACKERS * len(list(costly())) + 1)]:
        admin.call("POST", "users", {"Name": name, "Roles": ["some"] if name == "low" else []})
        admin.call("PUT", f"users/{name}/password", {"Password": name + "-word"})
    admin.call("POST", "profiles", {"Name": "big", "Meta": {f"k{n}": "v" for n in range(20000)}})
    admin.call("POST", "profiles", {"Name": "largest"})
    for n in range(3):
        admin.call("POST", "profiles", {"Name": f"long{n}", "Description": "a" * 4096})


def costly():
    """What held the event loop, or the worker for log-ins, for seconds to minutes."""
    chain = {f"c{n}": {"Name": f"c{n}", "Profiles": [f"c{n + 1}"]} for n in range(3000)}
    pattern = urllib.parse.quote("Re(((a|a?){30}){30}b)")
    yield "PATCH", "profiles/big", [{"op": "test", "path": f"/Meta/k{19999 - n}", "value": "v"} for n in range(1000)]
    yield "PATCH", "profiles/big", [{"op": "add", "path": f"/Meta/n{n}", "value": "v"} for n in range(1000)]
    yield "GET", f"profiles?Description={pattern}", None
    yield "POST", "contents", {"meta": {"Name": "chain"}, "sections": {"profiles": chain}}
    yield "POST", "profiles", {"Name": "wide", "Profiles": list(chain)}
    yield "PUT", "profiles/largest", {"Name": "largest", "Description": next(LETTERS) * 7_500_000}


def attack(node, answers):
    client = node.client(authorization=basic("low", "low-word"))
    for method, path, body in costly():
        status, _, data = client.request(method, "/api/v3/" + path, body)
        answers.append((method, path[:40], status, data[:200]))


def main():
    with Workplace(sys.argv[1]) as place:
        node = place.node().start()
        prepare(node)
        answers = []
        attackers = [threading.Thread(target=attack, args=(node, answers)) for _ in range(ATTACKERS)]
        for one in attackers:
            one.start()
        honest = node.client()
        slowest, logins = 0.0, []
        while any(one.is_alive() for one in attackers):
            began = time.monotonic()
            assert honest.request("GET", "/api/v3/profiles/long1")[0] == 200
            slowest = max(slowest, time.monotonic() - began)
            if len(logins) <= len(answers):  # one beside each costly request
                began = time.monotonic()
                name = f"late{len(logins)}"
                fresh = node.client(authorization=basic(name, name + "-word"))
                assert json.loads(fresh.request("GET", f"/api/v3/users/{name}")[2])["Name"] == name
                logins.append(time.monotonic() - began)
            time.sleep(0.02)  # between two questions; decides nothing
        assert len(answers) == len(attackers) * len(list(costly())), answers
        assert all(status < 500 for _, _, status, _ in answers), answers
        figure("longest read beside costly requests", slowest, at_most=LONGEST)
        figure("longest log-in beside costly requests", max(logins), at_most=LONGEST)
        assert node.terminate() == 0
        print(f"{len(answers)} costly requests; others waited {slowest:.2f} s at most, {len(logins)} log-ins {max(logins):.2f} s")


if __name__ == "__main__":
    main()
