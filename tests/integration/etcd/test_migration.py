"""The commands that recreate etcd's accounts (docs/operate/etcd-migration.md), and that lower revisions (docs/upgrade/0.5.0.md)."""
import json
import os
import signal
import subprocess

import pytest

from cluster_harness import STEADY, Cluster
from cluster_tools import expect, quietly, wait_member
from etcd_tools import DENIED, Grpc, Refusal, encoded, etcd_options, patiently, prefix, refusal
from harness import USER, need_program, wait_for
from import_keys_tools import MIB, Target, certificate, etcd, fill
from input_tools import contains, equal
from timing import DEADLINE

ODD = "it's \"$(false)\" `false` \\ !ä;"
EVERYTHING = {"key": b"\0", "range_end": b"\0"}
INEXPRESSIBLE = [{"key": b"star*"}, {"key": b"*"}, {"key": b"x,y"}, prefix(b"x,"), {"key": b" "}, {"key": b"x "}, prefix(b" x"),
                 {"key": b"\xfe\x1b"}, {"key": b"m", "range_end": b"p"}, {"key": b"z", "range_end": b"\0"}]
ROLES = {"app": [("READ", prefix(b"/r/")), ("WRITE", prefix(b"/w/")), ("READWRITE", {"key": b"/one"})],
         ODD: [("READWRITE", prefix(ODD.encode())), ("READ", {"key": b"a*b", "range_end": b"a*b\0"})],
         "superuser": [("READ", EVERYTHING)], "empty": [], "partial": [("READWRITE", keys) for keys in INEXPRESSIBLE],
         "large": [("READ", {"key": b"%d" % number * 15_000}) for number in range(10)]}
USERS = {"root": ["root"], ODD: [ODD, "app"], "system:etcd-client": ["app", "empty"], "reader": ["superuser"], "p": ["partial"],
         USER: ["app"], "10.0.0.1": ["app"], "*.example.com": ["app"]}
CERTIFICATE_ONLY = ["10.0.0.1", "*.example.com"]
PROBES = [*({"key": key} for key in (b"/r/a", b"/r", b"/w/a", b"/one", b"/one2", b"a*b", b"axb", b"x", b"y", b"start", ODD.encode())),
          prefix(b"/r/"), prefix(b"/w/"), prefix(b"/one"), EVERYTHING]


def allowed(client):
    def may(method, **keys):
        try:
            return bool(client.call(method, **keys))
        except Refusal as error:
            equal(error.text, DENIED)
            return False
    return [(keys, may("Range", **keys), may("Put", key=keys["key"]), may("DeleteRange", **keys)) for keys in PROBES]


def add_accounts(source):
    for role, permissions in ROLES.items():
        source.call("auth/role/add", name=role)
        for kind, keys in permissions:
            source.call("auth/role/grant", name=role, perm={"permType": kind, **{name: encoded(key) for name, key in keys.items()}})
    for user, roles in USERS.items():
        source.call("auth/user/add", name=user, password="secret", options={"no_password": user in CERTIFICATE_ONLY})
        for role in roles:
            source.call("auth/user/grant", user=user, role=role)
    source.call("auth/enable")


@pytest.fixture(autouse=True, scope="module")
def programs():
    need_program("etcd")


def test_accounts(place):
    def shell(script):
        variables = {**target.cli.variables(node), "PATH": os.path.dirname(place.holdfast)}
        subprocess.run(["/bin/sh", "-e"], input=script.encode(), env=variables, check=True, stdout=subprocess.DEVNULL, timeout=DEADLINE)

    def holder(name):
        public, key = certificate(place, name, "-CA", "ca.crt", "-CAkey", "ca.key")
        return Grpc.of(node, None, key=key.read_bytes(), certificate=public.read_bytes())

    node = place.node(extra=etcd_options("--etcd-client-ca", certificate(place, "ca", "-addext", "basicConstraints=CA:TRUE")[0]))
    target, admin = Target(place, node), node.start().client()
    admin.call("POST", "roles", {"Name": "etcd-app", "Claims": [{"scope": "*", "action": "*", "specific": "*"}]})
    with etcd(place, "--bcrypt-cost", "4") as source:
        add_accounts(source)
        as_root, as_reader = ([source.url, "--source-user", f"{user}:secret"] for user in ("root", "reader"))
        code, out, error = target.cli.run(node, "etcd", "import", *as_reader)
        expect(code == 0 and "may not list accounts" in error and "Accounts" not in json.loads(out), out + error)
        target.refuses([*as_reader, "--accounts-only"], "--source-user root")
        code, out, error = target.cli.run(node, "etcd", "import", *as_root, "-F", "json")
        listed = json.loads(out)["Accounts"]
        equal((set(listed["Users"]), set(listed["Roles"])), (set(USERS), {*ROLES, "root"}))
        equal([line.split('"')[1] for line in listed["Warnings"]], ["partial"] * len(INEXPRESSIBLE) + [USER])
        equal([line for line in error.splitlines() if not line.startswith("holdfast: ")], listed["Commands"] + listed["PasswordCommands"])
        equal(target.run("etcd", "import", *as_root, "--accounts-only"), listed)
        shell("\n".join(listed["Commands"]))
        equal(target.run("etcd", "import", *as_root, "--accounts-only")["Commands"], [])
        rights, before = {}, Grpc(f"127.0.0.1:{source.port}")
        for user, command in zip([user for user in listed["Users"] if user != USER], listed["PasswordCommands"], strict=True):
            if user not in CERTIFICATE_ONLY:
                shell(command + " new-secret")
                before.token = before.call("Authenticate", name=user, password="secret").token
                rights[user] = allowed(before)
                equal(allowed(Grpc.of(node, user, "new-secret")), rights[user])
    for name in [*CERTIFICATE_ONLY, "system:etcd-client"]:
        equal(allowed(holder(name)), rights["system:etcd-client"])
    for name in ("etcd--system_3aetcd-client", "etcd--10.0.0.1", "a.example.com"):
        contains(refusal(holder(name).get, b"/one").text, "does not exist")
    contains(refusal(Grpc.of(node, None).call, "Authenticate", name="10.0.0.1", password="").text, "authentication failed")
    equal(admin.call("GET", f"users/{USER}")["Roles"], ["superuser"])
    equal([claim["scope"] for claim in admin.call("GET", "roles/etcd-root")["Claims"]], ["etcd"])


def ranked(content):
    keys, leases = content
    fields = ("create_revision", "mod_revision")
    order = sorted({int(key[field]) for key in keys for field in fields})
    return [{**key, **{field: order.index(int(key[field])) for field in fields}} for key in keys], leases


def test_lower_revisions(place):
    """The first attempt is interrupted, and the active member dies during the second. Each reads the 6 MiB twice."""
    cluster = Cluster(place, extra=STEADY)
    targets, spare = [Target(place, node) for node in cluster.nodes], Target(place, place.node("spare"))
    spare.node.start()
    for node in cluster.form().nodes:
        wait_member(cluster, node)
    active = cluster.active()
    target = next(one for one in targets if one.node is not active)
    keys, client = target.gateway, Grpc(f"{target.node.address}:{target.gateway.port}")
    patiently(client.header)
    active.client().call("POST", "profiles", {"Name": "other-data"})
    early = [{"key": encoded(key), "create_revision": 5, "mod_revision": 9, "version": 2} for key in (b"early", b"changed")]
    for step in ({"step": "BEGIN"}, {"step": "ADD", "kvs": early}, {"step": "FINISH", "revision": 1798775455145001}):
        active.client().call("POST", "etcd/import", {"id": 1, **step})
    fill(keys)
    keys.put({b"changed": b"\xff", b"/lock": b""}, keys.grant(600))
    keys.grant(700)
    content, header, watch = keys.content(), client.header(), client.watch(key=b"quiet")

    spare.run("etcd", "import", keys.url)
    target.refuses([spare.gateway.url, "--renumber"], "not empty")
    equal(active.client().request("POST", "/api/v3/etcd/import", {"id": 2, "step": "BEGIN", "revision": -1})[0], 409)
    client.call("DeleteRange", **EVERYTHING)
    for lease in content[1]:
        keys.call("lease/revoke", ID=lease)
    with target.half_imported(spare.gateway, "--renumber", budget=10 * MIB) as (process, _):
        process.send_signal(signal.SIGINT)
        contains(process.communicate(timeout=DEADLINE)[1], "Nothing was imported")
    target.wait_empty()
    expect(watch.receive().canceled, "the watch goes on")
    with target.half_imported(spare.gateway, "--renumber", budget=10 * MIB) as (process, valve):
        active.kill()
        valve.release()
        error = process.communicate(timeout=DEADLINE)[1]
        expect(process.returncode == 0, error)

    lowered, now = keys.content(), client.header()
    expect(ranked(lowered) == ranked(content) and lowered[0][-1] == content[0][-1], "the keys differ")
    expect(max(int(key["mod_revision"]) for key in lowered[0]) < now.revision < 10**14 and now.cluster_id != header.cluster_id, now)
    watch = client.watch(**EVERYTHING, start_revision=now.revision + 1)
    equal(client.put(b"changed"), watch.events(1)[0].kv.mod_revision)
    active.start()
    restarted = next(one for one in targets if one.node is active).gateway
    expect(wait_for(lambda: quietly(restarted.content), 30, "the restarted member") == keys.content(), "its keys differ")
    equal(target.run("profiles", "show", "other-data")["Name"], "other-data")
