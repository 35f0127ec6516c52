"""Consumers of the log: their rights, and what slow, greedy and gone ones cost the node that hands it out (PRE-03, SYN-15)."""
import base64
import struct

import pytest

from catch_up_tools import generation
from harness import BASIC, wait_for
from standby_streams_tools import BASE, ENTRIES, LIVE, MOST_LOG, PIECE, STREAM, WELCOME, Consumer, beside_slow, wal_size, write
from timing import SOAK, figure, sized
from websocket_client import WebSocket

LOG_LIMIT = 128 << 10


@pytest.fixture(scope="module")
def node(module_place):
    return module_place.node(extra=["--log-limit", f"{LOG_LIMIT >> 10}KiB"]).start()


def test_rights(node):
    """The log is for superusers, and for the right to it once secrets are sealed; that right opens nothing else."""
    client = node.client()
    client.call("POST", "users", {"Name": "low"})
    client.call("PUT", "users/low/password", {"Password": "low word"})
    low = "Basic " + base64.b64encode(b"low:low word").decode()
    assert WebSocket(node, STREAM, authorization=None).status == 401
    assert WebSocket(node, STREAM, authorization=low).status == 403
    token = client.call("GET", "users/rocketskates/token?scope=system&action=backup")["Token"]
    assert WebSocket(node, STREAM, authorization="Bearer " + token).status == 409
    assert node.client(authorization="Bearer " + token).request("POST", "/api/v3/profiles", {"Name": "x"})[0] == 403
    client.call("POST", "profiles", {"Name": "pea"})
    objects = WebSocket(node, STREAM + "?content=objects", authorization=low)
    assert objects.status == 101, objects.status
    assert objects.receive()["Type"] == "begin"
    following = objects.receive()
    assert following["Type"] == "live", f"a user without rights sees {following}"
    whole = WebSocket(node, STREAM + "?content=objects", authorization=BASIC)
    seen = []
    while not seen or seen[-1]["Type"] != "live":
        seen.append(whole.receive())
    assert any((one.get("Prefix"), one.get("Key")) == ("profiles", "pea") for one in seen)


@pytest.mark.after("test_rights")
def test_objects_again(node):
    """B-14: a reader of objects goes on where it was and is told what it has missed, as far as it may see that, while the log reaches
    back. Otherwise, and after a change of rights, it begins anew."""
    def until_live(more="", authorization=BASIC):
        stream, seen = WebSocket(node, f"{STREAM}?content=objects{more}", authorization=authorization), []
        while not seen or seen[-1]["Type"] != "live":
            seen.append(stream.receive())
        stream.close()
        return seen

    def after(told):
        return f"&from={told[-1]['Index']}&cluster={first[0]['Cluster']}&epoch={first[0]['Epoch']}&node={first[0]['Node']}"
    client = node.client()
    client.call("POST", "profiles", {"Name": "doomed"})
    first = until_live()
    assert len(until_live(after(first))) == 1
    client.call("POST", "profiles", {"Name": "missed"})
    client.call("PUT", "profiles/missed", {"Description": "twice"})
    client.call("DELETE", "profiles/doomed")
    gone, changed, live = again = until_live(after(first))
    assert (gone["Type"], gone["Key"], gone["Object"]) == ("change", "doomed", None), gone
    assert (changed["Key"], changed["Object"]["Description"]) == ("missed", "twice"), changed
    assert changed["Index"] == first[-1]["Index"] < changed["Rev"] <= live["Index"], again
    assert len(until_live(after(first), "Basic " + base64.b64encode(b"low:low word").decode())) == 1, "a user without rights"
    for other in ("cluster=", "epoch=", "node="):
        assert until_live(after(first).replace(other, other + "9"))[0]["Type"] == "begin", f"an index of another {other}"
    client.call("POST", "roles", {"Name": "another"})
    anew = until_live(after(again))
    assert anew[0]["Type"] == "begin", anew[0]
    cuts = generation(node)
    wait_for(lambda: write(client, "filler", 40_000) and generation(node) >= cuts + 3, 60, "the log to be cut three times")
    assert until_live(after(anew))[0]["Type"] == "begin"


def test_in_real_time(node):
    consumer = Consumer(node)
    welcome, _ = consumer.until(WELCOME)
    assert welcome[1] == 1
    message, seen = consumer.until(LIVE)
    last = struct.unpack("<Q", message[1:9])[0]
    assert BASE in seen or ENTRIES in seen, seen
    consumer.ack(last)
    write(node.client(), "told")
    wait_for(lambda: b"told" in consumer.until(ENTRIES)[0], 5, "the write to come in the stream")  # a state hash may precede it
    consumer.close()


@pytest.mark.only_if(SOAK)
def test_many_slow(node):
    """With room for a busy machine. The goal is a fifth more: tests/soak/pairs.py measures it."""
    alone, beside = beside_slow(node, rounds=3, writes=150)
    print(f"p99 of writes: {alone * 1e3:.1f} ms alone, {beside * 1e3:.1f} ms beside slow consumers", flush=True)
    figure("log streams: p99 of writes beside 50 stalled consumers", beside, at_most=3 * alone + 0.01)


def test_gone_for_long(node):
    """The log does not grow for a consumer that has stopped reading; when it comes back it gets a base."""
    consumer = Consumer(node)
    message, _ = consumer.until(LIVE)
    last = struct.unpack("<Q", message[1:9])[0]
    client = node.client()
    writes = sized(500, 1000)
    for turn in range(writes):
        write(client, f"p{turn % 10}", 40_000)
    size = wait_for(lambda: wal_size(node) < MOST_LOG and wal_size(node), 10, "the log to be cut")
    print(f"the log has {size >> 10} KiB after {writes} writes of 40 KB", flush=True)
    consumer.close()
    _, seen = Consumer(node, last=last, chain=1).until(LIVE)
    assert BASE in seen and PIECE in seen, seen


@pytest.mark.after("test_rights")
def test_slow_reader_loses_rights(node):
    """PRE-03: changes wait for a reader that is behind. He gets none of those that were written after his right was taken."""
    client = node.client()
    client.call("POST", "roles", {"Name": "looker", "Claims": [{"Scope": "profiles", "Action": "list,get", "Specific": "*"}]})
    client.call("PUT", "users/low", {**client.call("GET", "users/low"), "Roles": ["looker"]})
    stream = WebSocket(node, STREAM + "?content=objects", authorization="Basic " + base64.b64encode(b"low:low word").decode())
    while stream.receive()["Type"] != "live":
        pass
    for count in range(200):  # more than the sockets hold, less than may wait
        client.call("POST", "profiles", {"Name": f"ballast-{count}", "Description": "b" * 60_000})
    client.call("PUT", "users/low", {**client.call("GET", "users/low"), "Roles": []})
    client.call("POST", "profiles", {"Name": "secret"})
    seen = [told.get("Key") for told in iter(stream.receive, None)]
    assert "ballast-0" in seen and "secret" not in seen, seen


@pytest.mark.after("test_rights")
def test_others_lose_rights(node):
    """Leases and agents change the permissions of machines all the time, which must not make a reader copy everything again."""
    client = node.client()
    path = "machines/" + client.call("POST", "machines", {"Name": "moves", "Profiles": ["pea"]})["Uuid"]
    node.client(authorization="Bearer " + client.call("GET", path + "/token")["Token"]).call("GET", path)
    stream = WebSocket(node, STREAM + "?content=objects", authorization=BASIC)
    while stream.receive()["Type"] != "live":
        pass
    for field, value in (("Address", "10.0.0.7"), ("Profiles", []), ("Secret", "other")):
        client.call("PATCH", path, [{"op": "replace", "path": "/" + field, "value": value}])
    client.call("POST", "profiles", {"Name": "afterwards"})
    assert "afterwards" in (told.get("Key") for told in iter(stream.receive, None))
    stream.close()
