"""The keys of /api/v3/kv and `holdfast kv`."""
import base64
import concurrent.futures
import http.client
import json
import signal
import ssl
import subprocess
import time

import pytest

import pair_tools
from cluster_harness import STEADY, Cluster, serve
from cluster_tools import expect, quietly
from harness import USER, wait_for
from recovery_tools import Operator
from timing import DEADLINE
from trust_tools import Clock
from vip_rig import Journal

MIB = 1 << 20


def change(key, value="", **more):
    return {"Key": key, "Value": base64.b64encode(value.encode()).decode(), **more}


def at(revision):
    return {"If-Match": f'"{revision}"'}


class Keys:
    def __init__(self, node, **options):
        self.client = node.client(**options)

    def expect(self, wanted, method, path, body=None, headers=None):
        status, _, data = self.client.request(method, "/api/v3/kv" + path, body, headers)
        expect(status == wanted, f"{method} kv{path[:80]} {str(body)[:200]}: expected {wanted}, got {status} {data[:300]}")
        if status >= 400:
            self.client.close()
        return data

    def put(self, key, value="", headers=None):
        return json.loads(self.expect(200, "PUT", "/" + key, value, headers))["Revision"]

    def get(self, key):
        return self.expect(200, "GET", "/" + key)

    def page(self, query="", headers=None):
        return json.loads(self.expect(200, "GET", "?" + query, None, headers))

    def names(self, query=""):
        return [one["Key"] for one in self.page(query)["Keys"]]


def test_conditions(place):
    keys = Keys(place.node().start())
    first = keys.put("app/a", bytes(range(256)), {"If-None-Match": "*"})
    expect(keys.get("app/a") == bytes(range(256)), "the bytes changed")
    second = keys.put("app/a", "two", at(first))
    expect(keys.put("app/a", "two") > second > first, "revisions do not grow")
    before = keys.page()["Keys"]
    for method, headers in (("PUT", at(first)), ("DELETE", at(second)), ("PUT", {"If-None-Match": "*"})):
        keys.expect(412, method, "/app/a", "", headers)
    keys.expect(412, "PUT", "/absent", "", at(first))
    keys.expect(404, "DELETE", "/absent")
    changes = [change("app/b", "b"), {"Key": "app/a", "Delete": True}]
    keys.expect(412, "POST", "", {"Conditions": [{"Key": "app/a", "Revision": first}], "Changes": changes})
    for name in ("", "/a", "a/", "a//b", "a/../b", ".", "a\nb", "a\0", "a\\b", "x" * 513):
        keys.expect(422, "POST", "", {"Changes": [*changes, change(name)]})
    for body in ({"Condition": [], "Changes": changes}, {"Conditions": [{"Key": "a"}], "Changes": changes}, {"Changes": changes * 2},
                 {"Changes": [{"Key": "a", "Value": "not base64"}]}, {"Changes": [{"Key": "a"}]}, [], "{"):
        keys.expect(400, "POST", "", body)
    for status, target in ((422, "a/"), (422, "a?ttl=0"), (422, "a?ttl=soon"), (422, "a?ttl="), (400, "a?seal=true"), (400, "a?sealed")):
        keys.expect(status, "PUT", "/" + target, "x")
    keys.expect(413, "PUT", "/app/a", bytes(MIB + 1))
    keys.expect(413, "POST", "", {"Changes": [change("a", "x" * (MIB + 1))]})
    keys.expect(413, "POST", "", {"Changes": [change(f"k{i}") for i in range(1001)]})
    expect(keys.page()["Keys"] == before, "a refused request changed something")
    keys.expect(200, "POST", "", {"Conditions": [{"Key": "app/b", "Revision": 0}], "Changes": changes})
    expect(keys.names() == ["app/b"], keys.names())
    retry = {"If-None-Match": "*", "Idempotency-Key": "once"}
    expect(keys.put("once", "", retry) == keys.put("once", "", retry), "a retry got another revision")


def test_quota(place):
    keys = Keys(place.node().start())
    for number in range(64):
        keys.put(f"large/{number}", bytes(MIB - 100))
    keys.expect(507, "PUT", "/more", "x")
    keys.put("locks/service?ttl=1h", "a full store does not stop locks")
    keys.put("large/0", "smaller")
    keys.put("more", "x")


def test_permissions(place):
    node = place.node().start()
    admin = Keys(node)
    for key in ("app/a", "apple", "other/a", "app/secret?sealed=true"):
        admin.put(key, "hidden")
    claims = [{"scope": "kv", "action": "list,get,update,delete", "specific": "app/*"}, {"scope": "roles", "action": "*", "specific": "*"}]
    admin.client.call("POST", "roles", {"Name": "app", "Claims": claims})
    admin.client.call("POST", "users", {"Name": "app", "Roles": ["app"]})
    keys = Keys(node, authorization="Bearer " + admin.client.call("GET", "users/app/token")["Token"])
    keys.put("app/deep/b")
    expect(keys.get("app/a") == b"hidden" and keys.names() == ["app/a", "app/deep/b", "app/secret"], keys.names())
    for key in ("apple", "app", "other/a", "app/secret"):
        for method in ("GET", "PUT", "DELETE"):
            keys.expect(403, method, "/" + key)
    for body in ({"Changes": [change("app/c"), change("other/c")]}, {"Conditions": [{"Key": "other/a", "Revision": 0}]},
                 {"ReplacePrefix": "other/"}, {"ReplacePrefix": "app/"}):
        keys.expect(403, "POST", "", body)
    keys.expect(403, "GET", "?decode=true")
    page = keys.page()
    expect("Value" not in page["Keys"][-1], "a list shows a sealed value")
    admin.expect(200, "DELETE", "/other/a")
    expect(keys.page("after=" + page["Cursor"])["Deleted"] == [], "a watch shows a foreign name")
    for specific, status in (("*", 403), ("ap/*", 403), ("app/deep/*", 201)):
        role = {"Name": "granted", "Claims": [{"scope": "kv", "action": "get", "specific": specific}]}
        expect(keys.client.request("POST", "/api/v3/roles", role)[0] == status, f"granting {specific}")


def test_backups(place, cli):
    node, secret = place.node().start(), b"the private key of a proxy"
    keys, key_file, backup = Keys(node), place.path / "recovery.key", place.path / "backup"
    keys.expect(400, "PUT", "/tls?sealed=", "first")
    keys.put("tls?sealed=true", "first")
    keys.put("tls", secret)  # stays sealed
    keys.put("plain", "visible text")
    token = keys.put("locks/a?ttl=1h")
    cursor = keys.page()["Cursor"]
    restored = place.node("restored")
    for words in (("backup", "key", key_file), ("backup", "run", backup, "--once"),
                  ("restore", backup, "--base-root", restored.root, "--recovery-key", key_file)):
        code, _, error = cli.run(node, *words)
        expect(code == 0, error)
    stored = b"".join(file.read_bytes() for file in place.path.rglob("*") if file.is_file())
    expect(base64.b64encode(b"visible text") in stored, "the search cannot find values")
    expect(secret not in stored and base64.b64encode(secret) not in stored, "a sealed value is on disk in the clear")
    keys = Keys(restored.start())
    expect(keys.names() == ["plain", "tls"] and keys.get("tls") == secret, keys.page())
    expect(keys.page("after=" + cursor)["Reset"] and keys.put("locks/a?ttl=1h") > token, "an old cursor or token is still valid")


@pytest.mark.heavy
@pytest.mark.apart
def test_many_watchers(place):
    """One change wakes more watchers than may wait for a worker, and sealed values are too slow to open on the event loop."""
    node = place.node().start()
    keys = Keys(node)
    token = {"Authorization": "Bearer " + keys.client.call("GET", f"users/{USER}/token")["Token"]}
    cursor = keys.page()["Cursor"]
    watchers = [http.client.HTTPSConnection(node.address, node.api_port, timeout=DEADLINE, context=ssl._create_unverified_context())
                for _ in range(400)]
    for watcher in watchers:
        watcher.request("GET", f"/api/v3/kv?prefix=app/&decode=true&after={cursor}", headers={**token, "Prefer": "wait=300"})
    keys.expect(200, "POST", "", {"Changes": [change(f"app/{number}", Sealed=True) for number in range(20)]})
    for watcher in watchers:
        response = watcher.getresponse()
        body = response.read()
        expect(response.status == 200 and body.count(b'"Value"') == 20, f"a watcher got {response.status} {body[:200]}")


def test_command_line(place, cli):
    node, folder = place.node().start(), place.path / "conf"

    def kv(*words, status=0):
        code, out, error = cli.run(node, "kv", *words)
        expect(code == status, f"{words}: {code} {error}")
        return error if status else out
    for value in ("[a, b]", "", "two\nlines", "é", "list", "--flag", '"quoted"'):
        kv("put", "--", "a b/100%?#+", value)
        expect(kv("get", "a b/100%?#+") == value, f"{value!r} was changed")
    revision = json.loads(kv("put", "lb/old", "x", "--if-absent"))["Revision"]
    expect(int(kv("get", "lb/old", "--revision")) == revision, "another revision")
    for options in (["--if-absent"], ["--if-rev", "1"], ["--if-rev", ""], ["--ttl", ""]):
        kv("put", "lb/old", "y", *options, status=1)
    (folder / "tls").mkdir(parents=True)
    expect("no files" in kv("push", folder, "lb/", status=1), "an empty directory was pushed")
    (folder / "tls/site.pem").write_text("-----BEGIN PRIVATE KEY-----")
    (folder / "main").write_bytes(bytes(MIB + 1))
    expect("main" in kv("push", folder, "lb/", status=1) and kv("get", "lb/old") == "x", "a refused command changed something")
    (folder / "main").write_bytes(b"\xff\r\n")
    kv("push", f"{folder}/", "lb")
    listed = [(one["Key"], one["Sealed"], one.get("Base64")) for one in json.loads(kv("list", "lb/"))]
    expect(listed == [("lb/main", False, "/w0K"), ("lb/tls/site.pem", True, None)], listed)
    expect("no service" in kv("push", folder, "lb", "--wait", status=1), "nothing uses the prefix")
    for batch in range(3):
        kv("txn", json.dumps({"Changes": [change(f"many/{batch}/{i}") for i in range(800)]}))
    expect(len(json.loads(kv("list", "many/"))) == 2400, "a page is missing")


def test_old_cursors(place):
    node = place.node().start()
    keys = Keys(node)
    keys.put("watched/gone")
    cursor = keys.page()["Cursor"]
    keys.expect(200, "DELETE", "/watched/gone")
    for batch in range(12):
        keys.expect(200, "POST", "", {"ReplacePrefix": "churn/", "Changes": [change(f"churn/{batch}/{i}") for i in range(1000)]})

    def reset():
        page = keys.page(f"prefix=watched/&after={cursor}")
        expect(page["Reset"] or page["Deleted"] == ["watched/gone"], "a deletion was missed")
        return page["Reset"]
    wait_for(reset, 30, "the compaction of tombstones", step=0.5)
    keys.expect(400, "GET", "?after=yesterday")
    revision, history = keys.page()["Cursor"].split("-", 1)
    expect(not keys.page(f"after={revision}-0")["Reset"], "the cursor of release 0.3.0 was not resumed")
    ahead = f"{int(revision) + 1000}-{history}"
    expect(keys.page(f"after={ahead}")["Reset"], "a cursor ahead of the newest state was resumed")
    page = keys.page(f"after={ahead}&consistency=local")
    expect((page["Reset"], page["Keys"], page["Cursor"]) == (False, [], ahead), "a lagging member would set its watcher back")


def expect_reset_after_loss(keys, cursor):
    """The lost revisions are used again, so only the cursor's history tells that it is invalid."""
    while wait_for(lambda: quietly(lambda: keys.put("new")), 30, "a write") <= int(cursor.split("-")[0]):
        pass
    page = keys.page(f"after={cursor}")
    expect(page["Reset"] and [one["Key"] for one in page["Keys"]] == ["kept", "new"], f"the watcher keeps a lost key: {page}")


@pytest.mark.heavy
def test_cursors_in_a_pair(place):
    first, second = pair_tools.pair(place)
    Keys(first).put("kept")
    shared = Keys(first).page()["Cursor"]
    pair_tools.by_commands(first, second)
    pair_tools.wait_whole(second, first)
    expect(not Keys(second).page(f"after={shared}")["Reset"], "a switchover reset a watcher")
    first.kill()
    Keys(second).put("lost")
    lost = Keys(second).page()["Cursor"]
    second.kill()
    first.start(wait=False)
    pair_tools.wait_role(first, "passive")
    pair_tools.become(first, "active", force=True)
    expect_reset_after_loss(Keys(first), lost)
    expect(not Keys(first).page(f"after={shared}")["Reset"], "a cursor from before the lost writes was reset")


@pytest.mark.heavy
def test_cursors_after_recovery(place, cli, cluster):
    active = cluster.active()
    survivor = next(node for node in cluster.nodes if node is not active)
    Keys(active).put("kept")
    cluster.wait_at_rest()
    survivor.terminate()
    Keys(active).put("lost")
    lost = Keys(active).page()["Cursor"]
    for node in cluster.alive():
        node.kill()
    Operator(place, cli.binary).ok(None, "ha", "recover", "--base-root", survivor.root, typed="testers\n")
    expect_reset_after_loss(Keys(survivor.start()), lost)


@pytest.mark.apart
def test_watches(place, cli, cluster):
    active = cluster.active()
    keys = Keys(next(node for node in cluster.nodes if node is not active))
    keys.put("app/a")
    keys.put("app/unchanged")
    query = "prefix=app/&after=" + keys.page()["Cursor"]
    watcher = place.node("watcher")
    with watcher.log_path.open("w") as out:
        watcher.process = subprocess.Popen([cli.binary, "kv", "watch", "app/"], env=cli.variables(active), stdout=out)
    lines = Journal(watcher.log_path)
    wait_for(lines.read, 10, "the first line of the watch")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        polls = [pool.submit(Keys(node).page, query, {"Prefer": "wait=5m"}) for node in cluster.nodes]
        keys.put("elsewhere")
        expect(not concurrent.futures.wait(polls, 0.5).done, "a watch returned without a change")
        keys.expect(200, "DELETE", "/app/a")
        expect(all(poll.result()["Deleted"] == ["app/a"] for poll in polls), "a watch missed the deletion")
    active.kill()
    wait_for(lambda: quietly(lambda: keys.put("app/b", "new")), 10, "a write after the failover")
    page = keys.page(query)
    expect((page["Reset"], page["Deleted"], keys.names(query)) == (False, ["app/a"], ["app/b"]), page)
    wait_for(lambda: any(one["Value"] == "new" for one in lines.read()[-1]["Keys"]), 10, "the CLI to resume")
    expect([name for line in lines.read() for name in line["Deleted"]] == ["app/a"], lines.read())


@pytest.mark.apart
def test_lifetimes(place, cli, clock_shift):
    clock, cluster, ttl = Clock(clock_shift, place.path), Cluster(place, extra=STEADY), 3
    for node in cluster.nodes:
        node.wrapper = clock.wrapper
    keys = Keys(cluster.form().active())
    held = keys.put("held?ttl=1h")
    for method, headers in (("PUT", {}), ("DELETE", {}), ("DELETE", {"If-Match": "*"})):
        keys.expect(428, method, "/held", "", headers)
    keys.expect(412, "POST", "/held?renew", "", at(held - 1))
    keys.expect(204, "POST", "/held?revoke")
    keys.expect(412, "POST", "/held?renew", "", at(held))
    keys.expect(409, "DELETE", "/held")
    keys.put("permanent", "", at(keys.put("permanent?ttl=20s")))
    faults = {"ahead": lambda _: clock.set(1), "back": lambda _: clock.set(0), "kill": lambda node: node.kill(),
              "pause": lambda node: node.process.send_signal(signal.SIGSTOP),
              "actor": lambda node: cli.run(node, "actors", "kill", "api", "--force")}
    for name, fault in faults.items():
        active = cluster.active()
        keys = Keys(next(node for node in cluster.nodes if node is not active))

        def renewed(keys=keys, name=name):
            revision = keys.put(f"{name}?ttl={ttl}s")
            time.sleep(1)  # a renewal that is lost then shortens the lifetime by this much
            sent = time.monotonic()
            keys.expect(204, "POST", f"/{name}?renew", "", at(revision))
            return sent
        sent = wait_for(lambda: quietly(renewed), 10, "a renewal")
        fault(active)
        wait_for(lambda k=keys, n=name: k.client.request("GET", f"/api/v3/kv/{n}")[0] == 404, 20, f"the key to expire ({name})")
        expect(time.monotonic() - sent >= ttl, f"{name}: expired {time.monotonic() - sent:.2f} s after its renewal")
        active.process.send_signal(signal.SIGCONT)
        serve(active.start() if name == "kill" else active)
    expect(Keys(cluster.active()).names() == ["held", "permanent"], "a key expired early")
