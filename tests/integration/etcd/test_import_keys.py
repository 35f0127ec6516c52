"""`holdfast etcd import` from Debian's etcd, and how the CLI shows the keyspace."""
import functools
import json
import random
import signal

import pytest

import pair_tools
from cluster_harness import STEADY, Cluster
from cluster_tools import expect, quietly, url_of, wait_member
from harness import free_port, need_program, wait_for
from import_keys_tools import KIB, Target, certificate, encoded, etcd, fill
from input_tools import contains, equal
from timing import DEADLINE

SOURCE_PASSWORD = "pä:ss word"


def etcd_lines(cli, node, *words):
    code, out, error = cli.run(node, "status", *words)
    contains(out, "Findings")
    expect("Error" not in error, f"{code}: {error}")
    return [line for line in out.splitlines() if line.startswith(" etcd ")]


@pytest.fixture(autouse=True, scope="module")
def programs():
    need_program("etcd")


def test_exact_copy(place):
    """Small keys come first, so that the page with the large values exceeds the client's limit."""
    target, dice = Target(place, place.node()), random.Random(1)
    target.node.start()
    with etcd(place) as source:
        source.put({b"\0": b"", b"\0\0": b"\0", b"\xff\xff": b"\xff", b"a\n\"\\": "ä".encode(), b"k" * 1000: b"longest"})
        source.put({b"/many/" + dice.randbytes(8): dice.randbytes(dice.randrange(20)) for _ in range(4500)})
        for number in range(7):
            source.put({b"/size/%d" % number: dice.randbytes(1400 * KIB)})
        for number in range(3):
            source.put({b"/changed": b"%d" % number, b"/deleted": b""})
        source.call("kv/deleterange", key=encoded(b"/deleted"))
        source.put({b"/first": b"1", b"~last": b"2"}, source.grant(600))
        source.put({b"/lock": b""}, source.call("lease/grant", ID=-5, TTL=900)["ID"])
        source.grant(700)
        keys, leases = source.content()
        target.refuses([target.gateway.url], "own etcd port")
        result = target.run("etcd", "import", source.url + "/")
        equal(result, {"Keys": len(keys), "Leases": 3, "ExpiredKeys": 0, "SourceRevision": source.revision(),
                       "Revision": target.gateway.revision()})
        expect(target.gateway.content() == (keys, leases) and result["Revision"] > source.revision(), "the copy differs")
        target.refuses([source.url], "not empty", f"keys: {len(keys)}")
        target.refuses([target.gateway.url], "own etcd port")
    equal(target.run("etcd", "status"), target.status())
    wait_for(lambda: f"{len(keys)} keys, 3 leases" in "".join(etcd_lines(target.cli, target.node)), 10, "the line in status")


def test_failures(place):
    target = Target(place, place.node())
    target.node.start()
    target.refuses([f"http://127.0.0.1:{free_port()}"], "cannot reach")
    for url in ("127.0.0.1:2379", "http://127.0.0.1:99999", "http://127.0.0.1:1,http://127.0.0.1:2", "http://127.0.0.1:1/v3", "http://"):
        target.refuses([url], "client URL of one etcd member")
    expect("secret" not in target.refuses(["http://root:secret@127.0.0.1:1"], "--source-user"), "the password is shown")
    for url in (url_of(target.node), url_of(target.node).replace("https", "http")):
        target.refuses([url, *["--source-ca", target.node.root / "server.crt"] * url.startswith("https")], "does not respond as etcd")
    with etcd(place) as source:
        target.refuses([source.url.replace("http", "https")], "does not respond as etcd")
        fill(source)
        source.put({b"z" * 100_000: b""})
        target.refuses([source.url], '"zzz', "100000 bytes", "Nothing was imported")
        target.wait_empty()
        source.call("kv/deleterange", key=encoded(b"z" * 100_000))

        with target.half_imported(source) as (process, _):
            process.send_signal(signal.SIGINT)
            contains(process.communicate(timeout=DEADLINE)[1], "interrupted\nNothing was imported")
        target.wait_empty()

        with target.half_imported(source) as (process, valve):
            source.put({b"/later": b""})
            source.call("kv/compaction", revision=source.revision())
            valve.release()
            contains(process.communicate(timeout=DEADLINE)[1], "compacted during the import")
            equal(process.returncode, 1)
        equal(target.run("etcd", "import", source.url)["Keys"], 97)
        expect(target.gateway.content() == source.content(), "the repeated import differs")


def test_credentials(place):
    make = functools.partial(certificate, place)
    authority = ("-addext", "basicConstraints=CA:TRUE")
    ca, other, issued = make("ca", *authority)[0], make("other", *authority), ("-CA", "ca.crt", "-CAkey", "ca.key")
    server, client = make("server", *issued, "-addext", "subjectAltName=IP:127.0.0.1"), make("nobody", *issued)
    target, port, password = Target(place, place.node()), free_port(), place.path / "password"
    target.node.start()
    with etcd(place, "--cert-file", server[0], "--key-file", server[1], "--trusted-ca-file", ca, "--client-cert-auth", "--bcrypt-cost", "4",
              tls_port=port) as source:
        source.put({b"/secret": b"value"}, source.grant(600))
        content = source.content()
        source.call("auth/user/add", name="root", password=SOURCE_PASSWORD)
        source.call("auth/role/add", name="root")
        source.call("auth/user/grant", user="root", role="root")
        source.call("auth/enable")
        url = f"https://127.0.0.1:{port}"
        trusting = [url, "--source-ca", ca]
        known = [*trusting, "--source-cert", client[0], "--source-key", client[1]]
        login = [*known, "--source-user", "root", "--source-password-file", password]
        target.refuses([url], "not trusted", "--source-ca")
        target.refuses([url, "--source-ca", other[0], "--insecure"], "not trusted")
        target.refuses([f"https://localhost:{port}", "--source-ca", ca], "hostname mismatch")
        target.refuses([url.replace("https", "http")], "does not respond as etcd")
        target.refuses(trusting, "requires a client certificate")
        target.refuses([*trusting, "--source-cert", other[0], "--source-key", other[1]], "refused the client certificate")
        target.refuses([*trusting, "--source-cert", client[0], "--source-key", other[1]], "does not belong")
        target.refuses(known, "permission denied", "--source-user")
        target.refuses([source.url], "log in with --source-user")
        target.refuses([*known, "--source-user", "root"], "--source-password-file")
        target.refuses(login, str(password))
        expect("guess" not in target.refuses([*known, "--source-user", "root:guess"], "and the password"), "the password is shown")
        password.write_bytes(f"{SOURCE_PASSWORD}\r\n".encode("utf-16"))
        equal(target.run("etcd", "import", *login)["Keys"], 1)
        equal(target.gateway.content(), content)


def test_failover(place):
    """The CLI's member is the active one and dies, the source drops its connection, and a lease ends. Then a backup is restored."""
    cluster = Cluster(place, extra=STEADY)
    targets = [Target(place, node) for node in cluster.nodes]
    for node in cluster.form().nodes:
        wait_member(cluster, node)
    active = cluster.active()
    target = next(one for one in targets if one.node is not active)
    with etcd(place) as source:
        fill(source)
        lease = source.grant(600)
        source.put({b"~ends/1": b"", b"~ends/2": b""}, lease)
        with target.half_imported(source, through=active) as (process, valve):
            active.kill()
            source.call("lease/revoke", ID=lease)
            valve.release(cut=True)
            out, error = process.communicate(timeout=DEADLINE)
        expect(process.returncode == 0 and "the source changed during the import" in error, error)
        equal([json.loads(out)[name] for name in ("Keys", "ExpiredKeys", "Leases")], [96, 2, 0])
        source.put({b"\xff\0\n": b"\xff\0\""})
        target.gateway.put({b"\xff\0\n": b"\xff\0\""})
        expect(target.gateway.content()[0][:-1] == source.content()[0][:-1], "the copy differs")
    restored = Target(place, place.node("restored"))
    for words in (["backup", "run", place.path / "backup", "--once"], ["backup", "verify", place.path / "backup"],
                  ["restore", place.path / "backup", "--to", "latest", "--base-root", restored.node.root], ["trace", "slow"],
                  ["support", place.path / "support.tar.gz"]):
        code, out, error = target.cli.run(cluster.active(), *words)
        expect(code == 0, f"{words}: {out}{error}")
    restored.node.start()
    expect(wait_for(lambda: quietly(restored.gateway.content), 30, "the restored keys") == target.gateway.content(), "the restore differs")

    next(node for node in cluster.alive() if node is not target.node).kill()
    wait_for(lambda: "97 keys" in "".join(etcd_lines(target.cli, target.node)), 10, "the line without a quorum")
    equal(target.run("etcd", "status", "--consistency", "local")["Keys"], 97)


def test_visibility(place):
    """Without a port, `status` shows only a keyspace that has keys. A nearly full one is a finding."""
    def restart(options):
        node.terminate()
        node.extra = options
        node.start()

    def findings():
        rows = json.loads(cli.run(node, "doctor", "-F", "json")[1])["Findings"]
        return [(row["Rule"], row["Severity"]) for row in rows if "etcd" in row["What"] + row["Remedy"]]

    node = place.node().start()
    target = Target(place, node)
    cli, admin, serving = target.cli, node.client(), [*node.extra, "--etcd-quota", "4MiB"]
    admin.call("POST", "roles", {"Name": "viewer", "Claims": [{"scope": "system", "action": "list", "specific": "*"}]})
    admin.call("POST", "users", {"Name": "viewer", "Roles": ["viewer"]})
    viewer = ["--token", admin.call("GET", "users/viewer/token")["Token"]]
    equal(etcd_lines(cli, node), [])
    with etcd(place) as source:
        fill(source)
        target.refuses([source.url], "--etcd-port", "Nothing was imported")
        restart(serving)
        target.refuses([source.url], "--etcd-quota", "Nothing was imported")
        target.refuses([source.url, *viewer], "Requires")
        source.call("kv/deleterange", key=encoded(b"/page/055"), range_end="AA==")
        target.run("etcd", "import", source.url)
    equal(etcd_lines(cli, node, *viewer), [])
    wait_for(lambda: findings() == [("etcd-full", "warning")], 30, "the warning", step=0.2)
    target.gateway.call("kv/deleterange", key=encoded(b"/page/001"), range_end="AA==")
    wait_for(lambda: not findings(), 30, "the end of the finding", step=0.2)
    restart([])
    wait_for(lambda: "not served by this member" in "".join(etcd_lines(cli, node)), 10, "the line in status")


def test_diverged(place):
    """The old active node of a pair had only etcd writes of its own."""
    old = place.node("old", extra=pair_tools.options())
    new = place.node("new", extra=pair_tools.options(old))
    target = Target(place, old)
    pair_tools.start_pair(old, new)
    wait_for(lambda: quietly(lambda: target.gateway.put({b"/shared": b""}) is None), 30, "the first write")
    pair_tools.wait_equal_logs(old, new)
    new.terminate()
    target.gateway.put({b"/lost/\xff\n": b"\0\xff", b"/lost/plain": b"value"})
    target.gateway.call("kv/deleterange", key=encoded(b"/shared"))
    old.kill()
    new.start(wait=False)
    wait_for(lambda: quietly(lambda: pair_tools.shown(new)), 30, "the standby to start")
    pair_tools.become(new, "active", force=True)
    old.start(wait=False)
    pair_tools.wait_whole(new, old)
    (listed,) = target.run("ha", "diverged", "--base-root", old.root)
    code, out, error = target.cli.run(new, "ha", "diverged", listed["File"])
    equal([(row["Prefix"], row["Key"], row["Change"]) for row in json.loads(out)],
          [("etcd", "/lost/plain", "written"), ("etcd", "/lost/\\xff\\x0a", "written"), ("etcd", "/shared", "deleted")])
    contains(error, "3 change(s) of etcd keys were lost")
    code, out, error = target.cli.run(new, "ha", "diverged", listed["File"], "--apply")
    expect(code == 0 and all(row["Result"].startswith("lost") for row in json.loads(out)) and "etcd" in error, f"{out}{error}")
