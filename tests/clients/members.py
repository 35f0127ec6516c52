#!/usr/bin/env python3
"""What existing clients expect of the members of a cluster: three real nodes. Each case has the number of its requirement.

    members.py HOLDFASTD HOLDFAST
"""
import sys
import urllib.parse

from asking import Asker, cases_in, finish, run_cases, same

from cluster_harness import STEADY, Cluster
from cluster_tools import Cli, wait_member
from harness import Workplace, wait_for
from timing import DEADLINE
from websocket_client import WebSocket


def alone_32_nobody_to_hand_over_to(cluster, cli):
    """API-32."""
    Asker(cluster.active()).refused(409, "there is no other member that could become active", "POST", "system/passive")


def test_31_hostname(cluster, cli):
    """API-31."""
    for node in cluster.nodes:
        name = Asker(node).get("system/consensus/state").get("ServerHostname")
        same((bool(name), name), (True, Asker(node).get("info")["server_hostname"]))


def passives(cluster):
    return [node for node in cluster.alive() if node is not cluster.active()]


def test_38_signed_link(cluster, cli):
    """API-38: one file, on every member, as long as its maker may have it."""
    api = Asker(cluster.active())
    for name in ("a b", "other"):
        api.post("files/" + urllib.parse.quote(name), name.encode())
    code, out, _ = cli.run(api.node, "system", "signurl", "files/a b")
    same(code, 0)
    link = out.strip().removeprefix(f"https://{api.node.address}:{api.node.api_port}")
    signature = link.split("=")[1]
    for node in cluster.nodes:
        stranger = node.client(authorization="")
        same(stranger.request("GET", link)[::2], (200, b"a b"))
    stranger = api.node.client(authorization="")
    for path in ("files/other", "info"):
        same(stranger.request("GET", f"/api/v3/{path}?signature={signature}")[0], 403)
    same(stranger.request("DELETE", link)[0], 401)
    Asker(api.node, authorization="Bearer " + signature).refused(403, "Invalid token", "GET", "files/a%20b")
    same(stranger.request("GET", api.get("system/signurl/files/other?ttl=0")["Path"])[0], 403)
    giver = api.user("giver", ("files", "get", "/other"))
    giver.refused(403, "Requires: files get", "GET", "system/signurl/files/a%20b")
    link = giver.get("system/signurl/files/other")["Path"]
    same(stranger.request("GET", link)[0], 200)
    api.change("users/giver", Roles=[])
    same(stranger.request("GET", link)[0], 403)


def test_33_watch_outlives_the_active(cluster, cli):
    """API-33: each change once and in order, on the member that takes over and on the other. The last case: it kills."""
    active = cluster.active()
    watchers = [WebSocket(node) for node in passives(cluster)]
    for watcher in watchers:
        watcher.send("register profiles,mine.*.*")
        watcher.receive()

    def heard(wanted):
        for watcher in watchers:
            same((watcher.receive(DEADLINE) or {}).get("Key"), wanted)

    Asker(active).post("events", {"Type": "mine", "Action": "says", "Key": "posted"})
    heard("posted")
    Asker(active).make("profiles", "before")
    heard("before")
    active.kill()
    api = Asker(cluster.active())
    api.make("profiles", "after", "later")
    heard("after")
    heard("later")
    websockets = lambda: b"\nholdfast_http_websockets 2\n" in api.client.request("GET", "/metrics")[2]
    wait_for(websockets, 20, "the other member to listen to the new active one")
    api.post("events", {"Type": "mine", "Action": "says", "Key": "posted again"})
    heard("posted again")
    same(WebSocket(api.node, "/api/v3/system/consensus/events").status, 403)  # for members alone
    # Without a majority a member cannot know what it misses, and says so.
    api.node.kill()
    same([watcher.receive(DEADLINE) for watcher in watchers], [None, None])


if __name__ == "__main__":
    with Workplace(sys.argv[1]) as place:
        three, command = Cluster(place, extra=STEADY).start(), Cli(sys.argv[2], place.path / "home")
        three.found(three.nodes[0])
        others, three.nodes = three.nodes[1:], three.nodes[:1]
        failed = run_cases(cases_in(globals(), "alone_"), three, command)
        for member in others:
            three.nodes.append(member)
            three.enroll(member)
            wait_member(three, member)
        finish(failed + run_cases(cases_in(globals(), "test_"), three, command))
