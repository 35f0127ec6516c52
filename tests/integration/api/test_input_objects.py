"""Conditions, filters, schemas and limits of objects are applied as they are stated."""
import concurrent.futures
import json
import os
import socket

import pytest

from harness import client_context, is_sanitized, skip_part
from input_tools import RAW, contains, equal, headers_of, replace, status_of, write_file
from pair_tools import options
from recovery_tools import Operator
from websocket_client import WebSocket

pytestmark = pytest.mark.heavy


def test_preconditions(place, holdfast):
    node = place.node().start()
    client = node.client()
    pack = {"meta": {"Name": "pack"}}
    for kind, body in (("profiles", {"Name": "app"}), ("users", {"Name": "u1"}), ("contents", pack)):
        client.call("POST", kind, body)
    for owner, method, path, body in (
            ("profiles/app", "PUT", "{}", {"Description": "a"}), ("profiles/app", "PATCH", "{}", replace("/Description", "b")),
            ("profiles/app", "POST", "{}/params", {"a": 1}), ("profiles/app", "POST", "{}/params/b", 2),
            ("profiles/app", "DELETE", "{}/params/b", None), ("profiles/app", "PATCH", "meta/{}", replace("", {"a": "b"})),
            ("users/u1", "PUT", "{}/password", {"Password": "secret"}), ("users/Name:u1", "DELETE", "{}", None),
            ("contents/pack", "PUT", "{}", pack), ("contents/pack", "DELETE", "{}", None)):
        tag = headers_of(client, "GET", owner)["etag"]
        for stale in ({"If-Match": '"1"'}, {"If-Match": "W/" + tag}, {"If-None-Match": "*"},
                      {"If-Unmodified-Since": "Sun, 06 Nov 1994 08:49:37 GMT"}):
            equal((path, stale, status_of(client, method, path.format(owner), body, stale)), (path, stale, 412))
        client.call(method, path.format(owner), body, {"If-Match": f'"1", {tag}'})
    equal(status_of(client, "DELETE", "profiles/app", None, {"If-Match": ""}), 400)
    current = {"If-Match": headers_of(client, "GET", "profiles/app/params")["etag"]}
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        results = pool.map(lambda n: status_of(node.client(), "POST", "profiles/app/params/owner", n, current), range(8))
    equal(sorted(results), [200] + [412] * 7)
    operator = Operator(place, holdfast)
    stale = json.loads(operator.ok(node, "kv", "put", "key", "a", "--ttl", "1h"))["Revision"] - 1
    for words in (("put", "key", "b"), ("delete", "key")):
        operator.fails(node, "kv", *words, "--if-rev", stale, saying=f"If-Match failed: the key is not at revision {stale}")


def test_filters(place):
    client = place.node().start().client()
    client.call("POST", "params", {"Name": "declared"})
    first = client.call("POST", "machines", {"Name": "m1", "Description": "keep", "HardwareAddrs": ["AA-BB-0C-00-11-22"],
                                             "Meta": {"a/b": "c"}, "Params": {"rack": "12", "id": 2**53 + 1, "up": True}})
    client.call("POST", "machines", {"Name": "m2", "Params": {"rack": 12, "id": 2**53}})
    for query, names in {"rack=12": "m1 m2", "rack=Ne(12)": "", "rack=Lt(x)": "m1", f"id={2**53}": "m2", "up=TRUE": "m1",
                         "Description=Ne(keep)": "m2", "Meta.a/b=c": "m1", "HardwareAddrs=aabb.0c00.1122": "m1", "Nmae=m1": "",
                         "declared=Ne(1)": "m1 m2", "Params.new=Ne(1)": "m1 m2", "reverse=1": "m2 m1",
                         "Secret=" + first["Secret"]: ""}.items():
        equal((query, [one["Name"] for one in client.call("GET", "machines?sort=Name&" + query)]), (query, names.split()))
    for query in ("Nmae=Ne(m1)", "stage=Nin(none)", "rakc=Except(1,2)", "reverse=maybe", "slim=Parms", "decode=None", "force"):
        equal((query, [one["Name"] for one in client.call("GET", "machines?sort=Name&" + query)]), (query, ["m1", "m2"]))
        contains(headers_of(client, "GET", "machines?" + query)["warning"], query.partition("=")[0])
    for query in ("Params.new=Ne(1)", "declared=Ne(1)", "decode=", "move=x"):
        equal((query, headers_of(client, "GET", "machines?" + query).get("warning")), (query, None))
    before = client.call("GET", "machines")
    for move in ("scrap/addMachines", "default/allocateMachines", "default/releaseMachines"):
        for wrong in ("retired=Ne(true)", "retired=Nin(1,2)", "retired=Eq(true)", "stage=Except(a,b)", "token=Eq(x)", "slim=1", {"a": 1}):
            wishes = {"pool/all-machines": True, "pool/filter": ["Name=Ne(m3)", wrong]}
            equal((wrong, status_of(client, "POST", "pools/" + move, wishes)), (wrong, 406 if isinstance(wrong, str) else 400))
    equal(client.call("GET", "machines"), before)
    known = ["Params.retired=Ne(true)", "declared=Ne(1)", "rack=Ne(99)", "limit=1"]
    contains(headers_of(client, "POST", "pools/default/allocateMachines", {"pool/filter": known})["warning"], "limit has no effect")
    client.call("POST", "profiles/global/params/inherited", "1")
    equal(client.call("GET", "machines/Name:m1/params/inherited?aggregate=None"), None)
    contains(headers_of(client, "GET", "machines/Name:m1/params?aggregate=None")["warning"], "aggregate")
    contains(headers_of(client, "POST", "files/f?explode=None", b"data", RAW)["warning"], "explode")
    for kind in ("files", "isos"):
        contains(headers_of(client, "POST", f"{kind}/plain?directory=true", b"", RAW).get("warning", ""), "slash")
        equal(client.call("GET", kind).count("plain"), 1)
    equal(headers_of(client, "POST", "files/folder/?directory=true", b"", RAW).get("warning"), None)
    equal(status_of(client, "DELETE", "files/f?recursive=maybe"), 400)
    contains(headers_of(client, "GET", "machines?aggregate=true")["warning"], "aggregate")
    equal(client.call("POST", "whoami", {"MacAddrs": ["aa:bb:0c:00:11:22"]})["Result"]["Uuid"], first["Uuid"])


def test_schemas(place):
    client = place.node().start().client()
    formats = [("ipv4", "10.0.0.1", "10.0.0.999"), ("ipv6", "::1", "10.0.0.1"), ("hostname", "a-1.example", "-a"),
               ("email", "a.b@example.org", "a@"), ("uri", "https://example.org/a%20b", "example.org"), ("regex", "a+", "("),
               ("date", "2024-02-29", "2023-02-29"), ("time", "23:59:00Z", "24:00:00"), ("json-pointer", "/a~1b", "a")]
    for number, (schema, good, bad) in enumerate([
            *(({"format": name}, good, bad) for name, good, bad in formats),
            ({"const": 1}, 1.0, 2), ({"contains": {"const": 1}}, [2, 1], [2]), ({"exclusiveMinimum": 1}, 2, 1),
            ({"exclusiveMaximum": 1}, 0, 1), ({"propertyNames": {"maxLength": 1}}, {"a": 1}, {"ab": 1}),
            ({"if": {"minimum": 5}, "then": {"const": 7}, "else": False}, 7, 1), ({"multipleOf": 2**30}, 2**31, 2**30 + 1),
            ({"multipleOf": 0.01}, 19.99, 1e-12), ({"type": "array", "items": {"$ref": "#"}}, [[], [[]]], [[[1]]]),
            ({"pattern": r"^[\pL\pN_-]{3,20}$"}, "Größe", "a b"), ({"pattern": "^(?<n>a)[(?<x]$"}, "a<", "aP")]):
        name = f"p{number}"
        equal(headers_of(client, "POST", "params", {"Name": name, "Schema": schema}).get("warning"), None)
        client.call("POST", f"profiles/global/params/{name}", json.dumps(good))
        equal((schema, status_of(client, "POST", f"profiles/global/params/{name}", json.dumps(bad))), (schema, 422))
        equal(status_of(client, "POST", "profiles", {"Name": name, "Params": {name: bad}}), 422)
    for schema in ({"minimum": "5"}, {"required": True}, {"unevaluatedProperties": False}, {"if": {"$ref": "#"}}):
        equal(status_of(client, "POST", "params", {"Name": "bad", "Schema": schema}), 422)
    for word, schema in (("maxLenght", {"items": {"maxLenght": 1}}), ("cidr", {"format": "cidr"})):
        contains(headers_of(client, "POST", "params", {"Name": word, "Schema": schema})["warning"], word)


def test_provisioning(place):
    client = place.node().start().client()
    client.call("POST", "profiles/global/params/pw", '"secret"')
    client.call("POST", "params", {"Name": "pw", "Secure": True})
    equal(set(client.call("GET", "profiles/global/params/pw")), {"Key", "Nonce", "Payload"})
    equal(client.call("GET", "profiles/global/params/pw?decode=1"), "secret")

    for name, needs in (("aa", []), ("bb", ["aa"]), ("cc", ["bb", "aa"])):
        client.call("POST", "tasks", {"Name": name, "Prerequisites": needs})
    client.call("POST", "bootenvs", {"Name": "other"})
    machine = client.call("POST", "machines", {"Name": "m1", "Tasks": ["bootenv:local", "cc", "bootenv:other", "bb"]})
    equal(machine["Tasks"], ["bootenv:local", "aa", "bb", "cc", "bootenv:other", "aa", "bb"])
    for _ in range(6):
        if job := client.call("POST", "jobs", {"Machine": machine["Uuid"]}):
            client.call("PATCH", "jobs/" + job["Uuid"], replace("/State", "finished"))
        else:
            client.call("PATCH", "machines/Name:m1", replace("/Runnable", True))
    equal(client.call("GET", "machines/Name:m1")["CurrentTask"], 7)
    equal([status_of(client, "PATCH", "machines/Name:m1", replace("/CurrentTask", to)) for to in (2, 5, 0)], [422, 200, 200])

    subnet = client.call("POST", "subnets", {"Name": "lan", "Subnet": "10.0.0.0/23", "OnlyReservations": True})
    equal(subnet["Options"], [{"Code": 1, "Value": "255.255.254.0"}, {"Code": 28, "Value": "10.0.1.255"}])
    client.call("POST", "reservations", {"Addr": "10.0.0.5", "Token": "t"})
    contains(headers_of(client, "POST", "reservations", {"Addr": "10.0.0.6", "Token": "t", "Scoped": True})["warning"], "10.0.0.5")


def test_limits(place, holdfast):
    node, operator = place.node().start(), Operator(place, holdfast)
    client = node.client()
    for count, status in ((10_001, 413), (10_000, 201)):
        params = {f"p{n}": {"Name": f"p{n}"} for n in range(count)}
        equal(status_of(client, "POST", "contents", {"meta": {"Name": "big"}, "sections": {"params": params}}), status)
    large, key = {"Name": "large", "Description": "x" * 8_000_000}, {"Idempotency-Key": "once"}
    equal(client.call("POST", "profiles", large, key), client.call("POST", "profiles", large, key))
    for change in ({"Description": "y" * 8_000_000}, {"Description": ""},
                   *({"Params": {f"k{n}": count for n in range(count)}} for count in (999, 1000, 1500))):
        operator.ok(node, "profiles", "update", "large", write_file(place.path / "change.json", json.dumps(change)))
        stored = client.call("GET", "profiles/large")
        equal(stored | change, stored)
    client.call("POST", "tasks", {"Name": "t1"})
    job = client.call("POST", "jobs", {"Machine": client.call("POST", "machines", {"Name": "m1", "Tasks": ["t1"]})["Uuid"]})["Uuid"]
    operator.ok(node, "jobs", "log", job, "-", typed="z" * 2_500_000)
    client.call("PUT", f"jobs/{job}/log", b"--b\r\nContent-Disposition: form-data; name=file\r\n\r\nend\r\n--b--",
                {"Content-Type": "multipart/form-data; boundary=b"})
    equal(operator.ok(node, "jobs", "log", job).partition("\n")[2], "z" * 2_500_000 + "end")


def test_out_of_memory(place):
    if is_sanitized(place.daemon):
        return skip_part("a sanitizer's shadow memory does not fit into RLIMIT_DATA")
    cores = ",".join(map(str, sorted(os.sched_getaffinity(0))[:2]))  # thread stacks count against the limit
    client = place.node().start(wrapper=["taskset", "-c", cores, "prlimit", "--data=682000000"]).client()
    for number in range(3):
        status, _, body = client.request("POST", "/api/v3/profiles/global/params/zeros", "[" + "0," * 3_900_000 + "0]")
        equal((status, b"memory" in body), (413, True))
        client.call("POST", "profiles", {"Name": f"after{number}", "Description": "x" * 1_000_000})
    return None


def test_protocol(place):
    node = place.node(extra=["private-id" if word == "pair" else word for word in options()]).start()
    refusal = node.client(authorization="").request("POST", "/api/v3/system/standby/contact", {})[2]
    equal((b"HaID" in refusal, b"private-id" in refusal), (True, False))
    client = node.client()
    equal(status_of(client, "GET", "ws"), 400)
    equal(client.request("DELETE", "/api/v3/info")[1].get("allow"), "GET, HEAD")
    equal([status_of(client, "POST", "events", {"Type": name}) for name in ("alerts", "cluster", "machines")], [204, 204, 422])
    client.call("GET", "info", None, {"X-Log-Token": ("a\u009b" + "é" * 100).encode()})
    contains("".join(line["Message"] for line in client.call("GET", "logs")), "a\\xc2\\x9bé")
    with client_context().wrap_socket(socket.create_connection((node.address, node.api_port))) as raw:
        raw.sendall(b"\r\nGET /health/ready HTTP/1.1\r\nHost: x\r\n\r\n")
        contains(raw.recv(100), b"200")
    stream, restart = WebSocket(node), (1012).to_bytes(2, "big")
    stream.frame(restart, opcode=8)
    equal(stream.take(4), b"\x88\x02" + restart)
