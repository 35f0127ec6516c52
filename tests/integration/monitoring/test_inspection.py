"""`holdfast actors inspect`, `trace` and `why` on a cluster that serves all ports."""
import contextlib
import json
import re

import pytest

from cluster_harness import Cluster
from cluster_tools import Cli, expect, quietly
from console_tools import Stream, check_line
from harness import PASSWORD, USER, free_port, wait_for
from input_tools import contains, equal
from steady import STEADY_ACTIVE
from websocket_client import WebSocket


def printed(cli, node, *words):
    code, out, error = cli.run(node, "actors", *words)
    expect(code == 0, f"{words}: {error}")
    return out


def inspected(cli, node, *words):
    return check_line(json.loads(printed(cli, node, "inspect", *words, "-F", "json")))


def state_of(report):
    return {fact["Name"]: fact["Value"] for fact in report["State"]}


@pytest.fixture(scope="module")
def cluster(module_place):
    members = Cluster(module_place, extra=[*STEADY_ACTIVE, "--etcd-port", str(free_port()), "--boot-port", str(free_port())]).form()
    members.wait_at_rest()
    return members


@pytest.fixture(scope="module")
def cli(module_place, holdfast):
    return Cli(holdfast, module_place.path / "home")


def test_every_actor_describes_itself(cluster, cli):
    active = cluster.active()
    with Stream(active) as stream:
        reports = [line for line in stream.do(Do="inspect") if line["Kind"] == "inspection"]
    for number, node in enumerate(cluster.nodes, 1):
        equal({one["Actor"] for one in reports if one["Name"] == f"server-{number}"},
              {row["Name"] for row in node.client().call("GET", "system/actors")})
    expect({"etcd", "boot"} < {one["Actor"] for one in reports}, "the optional actors do not run")
    for one in reports:
        expect(one["Purpose"] and one["State"], f"incomplete: {one}")
        expect(one["Actor"] != "consensus" or (one["WaitingTimes"] and one["HandlingTimes"]), f"no histograms: {one}")
        expect(not {"request", "task"} & {task["Name"] for task in one["Tasks"]}, f"a task has no name: {one['Tasks']}")
    equal(len([name for name in state_of(inspected(cli, active, "consensus")) if name.startswith("follower server-")]), 2)
    wait_for(lambda: "next rotation" in state_of(inspected(cli, active, "rotation")), 10, "the next rotation")
    text = printed(cli, cluster.nodes[0], "inspect", "peer:server-3", "--on", "server-2")
    expect(re.search(r"peer:server-3 on server-2.*log connection +up", text, re.S), text)
    contains(printed(cli, active, "inspect", "replay"), "HANDLING")
    wait_for(lambda: "Nothing has been waiting" in printed(cli, active, "why"), 30, "an idle cluster to have no waits")


def test_a_stuck_actor_shows_its_queue(cluster, cli):
    active = cluster.active()
    node = next(one for one in cluster.nodes if one is not active)
    for actor, message in (("rotation", ("tick", "rotation")), ("api", ("changes", "replay")), ("replay", ("apply", "consensus"))):
        def queued(actor=actor, message=message):
            report = inspected(cli, node, actor)
            return report, sum(row["Queued"] for row in report["Messages"] if (row["Type"], row["From"]) == message)

        printed(cli, node, "suspend", actor)
        cluster.put(active, f"while-{actor}", "")
        wait_for(lambda: (seen := queued())[1] > 0 and seen[0]["StateAgeMs"] > 300 and seen[0]["State"], 20, f"the queue of {actor}")
        contains(printed(cli, node, "inspect", actor), "Last known state")
        printed(cli, node, "resume", actor)
        wait_for(lambda: queued()[1] == 0, 20, f"the queue of {actor} to empty")


def test_tasks_are_bounded_and_hold_no_secret(cluster, cli):
    active = cluster.active()
    admin, tokens = active.client(), []
    admin.request("PUT", "/api/v3/kv/app/password", b"stored-value")
    with contextlib.ExitStack() as sockets:
        for number in range(40):
            admin.call("POST", "users", {"Name": f"user{number}", "Roles": ["superuser"]})
            tokens.append(admin.call("GET", f"users/user{number}/token")["Token"])
        for token in tokens + tokens[-1:] * 4:
            sockets.callback(WebSocket(active, f"/api/v3/ws?token={token}", authorization=None).close)
        report = inspected(cli, active, "api")
        everything = json.dumps(admin.call("GET", "system/actors/inspection"))
    expect(report["TaskCount"] >= 44 and len(report["Tasks"]) == 32 and len(report["Users"]) <= 8, report)
    equal([(task["Name"], task["Count"], task["Blocked"]) for task in report["Tasks"] if task["From"] == "user39"], [("GET ws", 5, False)])
    for secret in ("stored-value", PASSWORD, active.state_file()["Token"][:40], *(token[:40] for token in tokens)):
        expect(secret not in everything, "an inspection shows a secret")


def test_a_filter_finds_one_request_among_many(cluster, cli):
    active = cluster.active()
    admin = active.client()
    with Stream(active) as stream:
        only = {"Do": "trace", "Members": [stream.hello["Node"]], "ForMs": 300_000}
        stream.do(Actor="api", Filter="post !callback", **only)
        stream.do(Actor="replay", Filter="write", **only)
        admin.call("POST", "params", {"Name": "rare"})
        for _ in range(200):
            admin.call("GET", "profiles/global")
        stream.until(lambda: stream.of_kind("message", Task="POST params", From="", Sender=USER, Awaited="replay"), "the request")
        stream.until(lambda: stream.of_kind("message", Actor="replay", Word="write", From="api"), "its message")
        expect(all("POST" in line["Task"] for line in stream.of_kind("message", Actor="api")), "the filter let others pass")
        stream.do(Actor="api", Filter="fast path", **only)
        wait_for(lambda: [admin.call("GET", "profiles/global") for _ in range(20)] and stream.do(Do="stop", Of=99) is not None
                 and stream.of_kind("message", Awaited="the fast path", Sender=USER), 20, "requests on the fast path")
    contains(printed(cli, active, "trace", "rotation", "--filter", "consensus", "--for", "1s"), "for consensus")


def test_refusals(cluster, cli):
    active = cluster.active()
    admin = active.client()
    admin.call("POST", "roles", {"Name": "viewer", "Claims": [{"scope": "system", "action": "list", "specific": "*"}]})
    admin.call("POST", "users", {"Name": "viewer", "Roles": ["viewer"]})
    token = admin.call("GET", "users/viewer/token")["Token"]
    equal(active.client(authorization="Bearer " + token).request("GET", "/api/v3/system/actors/inspection")[0], 403)
    gone = next(one for one in cluster.nodes if one is not active)
    name = f"server-{cluster.nodes.index(gone) + 1}"
    gone.kill()
    for words, text in ((["inspect", "absent"], "there is no actor absent"), (["inspect", ""], "must not be empty"),
                        (["inspect", "api", "--on", "absent"], "no member has the name"), (["trace", "api", "--for", "1h"], "to 5m"),
                        (["trace", "api", "--filter", "x" * 201], "200 bytes"),
                        (["inspect", "api", "--on", name], f"{name} does not respond"),
                        (["inspect", "api", "-T", token], "only a superuser"), (["why", "-T", token], "only a superuser")):
        code, out, error = cli.run(active, "actors", *words)
        expect(code == 1 and not out and text in error, f"{words[:2]}: {code} {out} {error}")
    wait_for(lambda: quietly(lambda: f"a connection to {name}" in printed(cli, active, "why")), 20, "the lost member to be named")
