"""The audit trail: every way to a change, its outcome, floods, and a log without room."""
import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import re
import signal

import pytest

from cluster_tools import expect, own_id
from etcd_tools import Grpc, by_role, etcd_cluster, refusal
from harness import USER, need_root, wait_for
from host_tools import mounted
from input_tools import RAW, equal
from log_reader_tools import Piped
from pair_tools import become, metric, pair

QUIET = ["--log-format", "json", "--log-level", "error"]
SECRET = "never-in-the-log"
DROPPED = "holdfast_audit_lines_dropped_total"


def lines(node, event="audit", **fields):
    rows = map(json.loads, node.log_text().split("\n")[:-1])
    return [row for row in rows if {"event": event, **fields}.items() <= row.items()]


def logged(node, outcome="done", **fields):
    return wait_for(lambda: lines(node, outcome=outcome, **fields), 10, f"an audit line with {outcome} and {fields}")[-1]


def address_of(client):
    return "{}:{}".format(*client.connection.sock.getsockname())


def client_of(node, user):
    return node.client(authorization="Bearer " + node.client().call("GET", f"users/{user}/token?ttl=1y")["Token"])


def begin_creating(client, user):
    client.connection.request("POST", "/api/v3/users", json.dumps({"Name": user}),
                              {"Authorization": client.authorization, "Content-Type": "application/json"})


def test_event_names():
    """The trail knows the daemon's events by name, so a renamed one would vanish from it."""
    root = pathlib.Path(__file__).resolve().parents[3]
    rules = root / "actors/audit/rules.cpp"
    sources = "".join(path.read_text() for folder in ("actors", "tools/holdfastd") for path in (root / folder).rglob("*.cpp"))
    events = re.findall(r'^    \{"(trust_root_|\w+)\w*", "\w+", "[^"]+"(?:, ("\w+"))?\}', rules.read_text(), re.M)
    expect(len(events) > 20, f"{events}")
    equal([name for name, field in events if not re.search(rf'log_line\("{name}"[^;]*{field}', sources)], [])


def test_accounts(place):
    node = place.node(extra=QUIET).start()
    api = node.client()
    api.call("POST", "profiles", {"Name": "ordinary"})
    pack = {"meta": {"Name": "pack"}, "sections": {"roles": {"packed": {"Name": "packed", "Description": SECRET}}}}
    for method, path, body, action, name in (
            ("POST", "users", {"Name": "eve", "Description": SECRET}, "create", "users/eve"),
            ("PATCH", "users/eve", [{"op": "replace", "path": "/Description", "value": SECRET * 2}], "update", "users/eve"),
            ("PUT", "users/eve/password", {"Password": SECRET}, "create", "passwords/eve"),
            ("POST", "tenants", {"Name": "team"}, "create", "tenants/team"),
            ("PUT", "tenants/team", {"Name": "team", "Users": ["eve"]}, "update", "tenants/team"),
            ("POST", "contents", pack, "create", "roles/packed"),
            ("DELETE", "contents/pack", None, "delete", "roles/packed"),
            ("POST", "profiles/global/params/security/trust-discovery", "true", "update", "profiles/global"),
            ("POST", "prefs", {"baseTokenSecret": SECRET * 2}, "update", "secrets/baseTokenSecret")):
        api.call(method, path, body)
        logged(node, principal=USER, client=address_of(api), action=action, object=name, request=f"{method} {path}")
    machine = api.call("POST", "machines", {"Name": "web1", "Profiles": ["ordinary"]})["Uuid"]
    logged(node, category="grants", principal=USER, object=f"grants/machines/{machine}")
    for _ in range(2):
        api.call("POST", "roles", {"Name": "once"}, {"Idempotency-Key": "same"})
    eve = client_of(node, "eve")
    logged(node, principal=USER, action="issue", request="GET users/eve/token?ttl=1y")
    equal(eve.request("POST", "/api/v3/roles", {"Name": "mine"})[0], 403)
    logged(node, "not-done", principal="eve", status="403", request="POST roles")
    api.call("PATCH", "users/eve", [{"op": "replace", "path": "/Roles", "value": ["superuser"]}])
    logged(node, object="users/eve", fields="Roles", roles="superuser")
    equal([row.get("fields") for row in lines(node, request="PATCH users/eve")], [None, "Roles"])
    api.call("GET", "system/cert")
    logged(node, action="issue", request="GET system/cert")
    api.request("DELETE", f"/api/v3/system/consensus/joinTokens/hfjoin1.{SECRET}?token={SECRET}")
    logged(node, "not-done", request="DELETE system/consensus/joinTokens/...")
    node.process.send_signal(signal.SIGHUP)
    logged(node, principal="node/system", object="certificates/node")
    owner = json.loads((node.root / "owner-token.json").read_text())["Token"]
    node.client(authorization="Bearer " + owner).call("DELETE", "users/eve")
    equal(node.terminate(), 0)
    logged(node, principal="node/owner", action="delete", object="users/eve", roles_revoked="superuser")
    logged(node, principal="node/system", action="create", object=f"users/{USER}")
    equal(len(lines(node, object="roles/once")), 1)
    equal(lines(node, category="writes") + lines(node, "listening"), [])
    equal([secret for secret in (SECRET, owner, eve.authorization[7:]) if secret in node.log_text()], [])


def check_etcd(active, passive):
    etcd = Grpc.of(passive)
    logged(passive, principal=USER, action="issue", request="etcd Authenticate")
    etcd.put(b'a\n" principal=root \xff', SECRET.encode())
    line = logged(active, principal=USER, object='etcd/a\n" principal=root \ufffd')
    equal(line["client"], logged(passive, request="etcd Authenticate")["client"])
    etcd.call("Txn", compare=[{"key": b"none", "version": 7}], success=[{"request_put": {"key": b"skipped"}}],
              failure=[{"request_put": {"key": b"taken"}}])
    etcd.call("DeleteRange", key=b"skipped")
    etcd.call("DeleteRange", key=b"a", range_end=b"b")
    etcd.put(b"k" * 1000, lease=etcd.call("LeaseGrant", TTL=60, ID=255).ID)
    for name in ("etcd/taken", "etcd/a to b", "etcd-leases/00000000000000ff", "etcd/" + "k" * 251 + "..."):
        logged(active, object=name)
    refusal(etcd.put, b"refused", lease=1)
    logged(passive, "not-done", object="etcd/refused")
    equal(lines(active, object="etcd/skipped") + lines(active, object="etcd/refused") + lines(passive, object="etcd/taken"), [])


def test_cluster(place):
    cluster = etcd_cluster(place, *QUIET, "--audit-writes")
    active, passive, third = by_role(cluster)
    api = passive.client()
    api.call("POST", "users", {"Name": "eve"})
    api.call("PUT", "kv/one", SECRET, RAW)
    api.call("POST", "kv", {"Changes": [{"Key": "two", "Value": "bWU="}, {"Key": "one", "Delete": True}]})
    api.call("POST", "files/file", SECRET, RAW)
    api.call("DELETE", "files/file")
    for action, name in (("create", "users/eve"), ("create", "kv/two"), ("delete", "kv/one"), ("create", "files/file"),
                         ("delete", "files/file")):
        logged(active, principal=USER, client=address_of(api), action=action, object=name)
        equal(lines(passive, object=name), [])
    check_etcd(active, passive)
    api.call("POST", "system/consensus/joinTokens", {})
    logged(passive, principal=USER, client=address_of(api), request="POST system/consensus/joinTokens")
    member = own_id(third)
    api.call("DELETE", f"system/consensus/node/{member}")
    logged(passive, principal=USER, request=f"DELETE system/consensus/node/{member}")
    for action in ("create", "delete"):
        logged(active, action=action, object=f"members/{member}")
    logged(active, action="activate", object="ca/2")
    equal(re.findall(f"{SECRET}|hfjoin1|hf1", active.log_text() + passive.log_text()), [])

    # The active member dies while it has a forwarded write.
    api.call("POST", "system/actors/log_writer/suspend")
    begin_creating(api, "in-doubt")
    wait_for(lambda: any(b"in-doubt" in path.read_bytes() for path in active.wal.iterdir() if path.is_file()), 10, "the log entry")
    active.kill()
    equal(api.connection.getresponse().status, 504)
    wait_for(lambda: lines(passive, outcome="unknown", principal=USER, object="users/in-doubt")
             or lines(active, outcome="unknown", object="users/in-doubt"), 10, "the line")  # the latter if it stepped down first


def test_names_the_members(place):
    cluster = etcd_cluster(place, *QUIET, "--audit-writes")
    active, passive, third = by_role(cluster)
    entry, other = (node.client().call("GET", "system/consensus/health")["Name"] for node in (passive, third))
    api = passive.client()
    api.call("POST", "users", {"Name": "eve"})
    logged(active, object="users/eve", via=entry)
    Grpc.of(passive).put(b"key")
    logged(active, object="etcd/key", via=entry)
    api.call("POST", "system/consensus/priorities", {"Member": other, "Priority": 200})
    logged(passive, request="POST system/consensus/priorities", object=f"members/{other}", via=entry)
    api.call("POST", "system/consensus/priorities", {"Failback": False})
    logged(passive, request="POST system/consensus/priorities", object="failback/off")


def test_interrupted_write(place):
    """The api actor restarts while its write waits for the disk, and the write then takes effect."""
    node = place.node(extra=QUIET).start()
    api, writer = node.client(), node.client()
    writer.call("POST", "users?force=true", {"Name": "first"})  # with a query, the connection stays off the fast path
    api.call("POST", "system/actors/log_writer/suspend")
    before = metric(node, "holdfast_consensus_last_index")
    begin_creating(writer, "eve")
    wait_for(lambda: metric(node, "holdfast_consensus_last_index") > before, 10, "the proposal")
    api.call("POST", "system/actors/api/kill")
    equal(writer.connection.getresponse().status, 504)
    logged(node, "unknown", principal=USER, object="users/eve")
    wait_for(lambda: api.request("POST", "/api/v3/system/actors/log_writer/resume")[0] < 300, 10, "the new api actor")
    wait_for(lambda: api.request("GET", "/api/v3/users/eve")[0] == 200, 10, "the user")


def test_killed(place):
    node, created = place.node(extra=QUIET).start(), []

    def create(client, prefix):
        with contextlib.suppress(OSError, http.client.HTTPException):
            for number in range(500):
                created.append("users/" + client.call("POST", "users", {"Name": f"{prefix}-{number}"})["Name"])
                if len(created) >= 300:
                    node.process.kill()

    threads = pathlib.Path(f"/proc/{node.process.pid}/task")
    for thread in threads.iterdir():  # a line that is left to the audit thread is now likely to be late
        os.sched_setaffinity(int(thread.name), {min(os.sched_getaffinity(0))})
        if (thread / "comm").read_text() == "audit\n":
            os.sched_setscheduler(int(thread.name), os.SCHED_IDLE, os.sched_param(0))
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        list(pool.map(lambda number: create(node.client(), f"u{number}"), range(16)))
    node.wait_end(10)
    equal(set(created) - {row.get("object") for row in lines(node, outcome="done")}, set())


def test_pair(place):
    first, second = pair(place, extra=QUIET)
    logged(first, action="create", object=f"standbys/{own_id(second)}")
    become(first, "passive")
    logged(first, principal=USER, request="POST system/passive")
    second.process.send_signal(signal.SIGUSR1)
    logged(second, object="pair-role/active")


def test_floods(place):
    node = place.node(extra=[*QUIET, "--audit-writes", "--audit-rate", "1"]).start()
    api = node.client()
    sent = {"writes": 100, "failures": 300, "tokens": 1000}
    for category, request in (("writes", ("PUT", "/api/v3/kv/key")), ("failures", ("DELETE", "/api/v3/users/none")),
                              ("tokens", ("GET", f"/api/v3/users/{USER}/token"))):
        for number in range(sent[category]):
            api.request(*request, str(number) if category == "writes" else None)
    api.call("POST", "users", {"Name": "eve"})
    logged(node, object="users/eve")
    wait_for(lambda: all(lines(node, "audit_lines_dropped", category=name) for name in sent), 20, "reports without a further line")
    api.call("PUT", "kv/key", "reported at the exit")
    sent["writes"] += 1
    dropped = {name: metric(node, DROPPED, category=name) for name in sent}
    equal(node.terminate(), 0)
    for name, count in sent.items():
        equal(sum(int(row["lines"]) for row in lines(node, "audit_lines_dropped", category=name)), dropped[name])
        equal(len(lines(node, category=name)) + dropped[name], count)


def test_stalled_reader(place):
    piped = Piped(place, "stalled")
    wait_for(lambda: piped.log(200) or piped.lost() > 0, 120, "the log's own buffer to overflow")
    piped.client.call("POST", "users", {"Name": "eve"})
    piped.client.request("DELETE", "/api/v3/users/x%22%20time=0%20event=forged")
    wait_for(lambda: "object=users/eve outcome=done" in piped.read() and "forged" in piped.text, 10, "the lines")
    expect(r'request="DELETE users/x\" time=0 event=forged"' in piped.text, piped.text[-500:])


@pytest.mark.root
def test_full_disk(place):
    need_root()
    with mounted(place.path / "logs", "size=1m") as folder:
        (folder / "filler").write_bytes(bytes(880 << 10))
        node = place.node(extra=[*QUIET, "--audit-writes"])
        node.log_path = folder / "log"
        api = node.start().client()
        for batch in range(9):
            api.call("POST", "kv", {"Changes": [{"Key": f"{batch}/{number}", "Value": ""} for number in range(100)]})
        wait_for(lambda: len(lines(node, category="writes")) > 100, 10, "the lines that fit")
        api.call("POST", "users", {"Name": "eve"})
        logged(node, object="users/eve")
        client_of(node, "eve")
        logged(node, action="issue")
        disk = os.statvfs(folder)
        expect(disk.f_bavail > disk.f_blocks // 20, f"{disk}")
        (folder / "filler").unlink()
        wait_for(lambda: len(lines(node, category="writes")) == 900, 10, "the lines that waited")
        (folder / "filler").write_bytes(bytes(os.statvfs(folder).f_bavail * disk.f_frsize - (80 << 10)))
        api.call("POST", "kv", {"Changes": [{"Key": f"last/{number}", "Value": ""} for number in range(7)]})
        equal(node.terminate(), 0)
        equal([row["lines"] for row in lines(node, "audit_lines_dropped")], ["7"])
