"""Who may do what on the etcd ports: logins, claims, certificates, revocations and the cleartext port."""
import itertools
import socket
import subprocess

import pytest

from cluster_tools import expect
from etcd_tools import DENIED, UNAVAILABLE, Gateway, Grpc, Stream, by_role, encoded, etcd_cluster, etcd_port, patiently, prefix, refusal
from harness import PASSWORD, USER, free_port
from input_tools import contains, equal, replace, status_of
from timing import DEADLINE

NUMBERS = itertools.count()
INVALID_TOKEN = "etcdserver: invalid auth token"
REVOKED = "holdfast: the credentials of this stream have been revoked"


def claims(*rows):
    return [{"Scope": "etcd", "Action": action, "Specific": specific} for action, specific in rows]


def account(cluster, *rows, name=None):
    """A new user, and its client on a member that is not active."""
    name, api = name or f"user{next(NUMBERS)}", cluster.active().client()
    api.call("POST", "roles", {"Name": name, "Claims": claims(*rows)})
    api.call("POST", "users", {"Name": name, "Roles": [name]})
    api.call("PUT", f"users/{name}/password", {"Password": "secret-" + name})
    client = Grpc.of(by_role(cluster)[1], name, "secret-" + name)
    client.name = name
    return client


def denied(client, method, **fields):
    equal(refusal(client.call, method, **fields).text, DENIED)


def openssl(folder, *words):
    subprocess.run(["openssl", *words], cwd=folder, check=True, capture_output=True)


def certificate(folder, name, subject, authority=None, *extensions):
    """Returns the arguments of Grpc.of() that present it."""
    signer = ["-CA", f"{authority}.crt", "-CAkey", f"{authority}.key"] if authority else []
    extensions += (f"basicConstraints=CA:{'FALSE' if authority else 'TRUE'}",)
    openssl(folder, "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", subject,
            "-keyout", f"{name}.key", "-out", f"{name}.crt", *signer, *(word for one in extensions for word in ("-addext", one)))
    return {"user": None, "key": (folder / f"{name}.key").read_bytes(), "certificate": (folder / f"{name}.crt").read_bytes()}


@pytest.fixture(scope="module")
def cluster(module_place):
    certificate(module_place.path, "ca", "/CN=ca")
    return etcd_cluster(module_place, "--etcd-client-ca", str(module_place.path / "ca.crt"))


@pytest.fixture(scope="module")
def admin(cluster):
    return Grpc.of(cluster.active())


def test_login(cluster, admin):
    node = by_role(cluster)[1]
    stranger = Grpc.of(node, None)
    equal(len(stranger.call("MemberList").members), 3)
    for method, fields in (("Range", {"key": b"a"}), ("Put", {"key": b"a"}), ("Status", {}), ("LeaseGrant", {"TTL": 5})):
        equal(refusal(stranger.call, method, **fields).args, (3, "etcdserver: user name is empty"))
    equal(refusal(stranger.watch, key=b"a").text, "etcdserver: user name is empty")
    for name, password in ((USER, "wrong"), ("nobody", PASSWORD)):
        equal(refusal(stranger.call, "Authenticate", name=name, password=password).args,
              (3, "etcdserver: authentication failed, invalid user ID or password"))
    stranger.token = admin.token[:-2] + ("AA" if admin.token[-2] != "A" else "BA")
    equal(refusal(stranger.put, b"a").args, (16, INVALID_TOKEN))
    equal(status_of(node.client(authorization="Bearer " + admin.token), "POST", "profiles", {"Name": "by-etcd-token"}), 403)
    for path in ("/metrics", "/api/v3/info", "/api/v3/system/consensus/peers", f"/api/v3/users/{USER}/token"):
        equal((path, node.client(authorization="Bearer " + admin.token).request("GET", path)[0]), (path, 403))
    stranger.token = node.client().call("GET", f"users/{USER}/token")["Token"]
    stranger.put(b"by-api-token")
    stranger.token = node.client().call("GET", f"users/{USER}/token?scope=kv")["Token"]
    denied(stranger, "Range", key=b"by-api-token")
    forged = node.client().request("POST", "/etcd/forward", b"", {"X-Holdfast-Etcd-Key": ""})
    equal((forged[0], cluster.active().client().request("POST", "/etcd/forward", b"")[0]), (403, 403))


def test_ranges(cluster, admin):
    client = account(cluster, ("*", "/app/*"), ("get", "/shared"), ("update", "/drop/*"))
    for key in (b"/app/1", b"/app0", b"/shared", b"/drop/1"):
        admin.put(key, b"value")
    for fields in (prefix(b"/app/"), prefix(b"/app/1"), {"key": b"/app/1", "range_end": b"/app0"}, {"key": b"/shared"},
                   {"key": b"/shared", "range_end": b"/shared\0"}):
        equal(client.call("Range", **fields).count, 1)
    for fields in (prefix(b"/app"), {"key": b"/app/", "range_end": b"/app1"}, {"key": b"/app/", "range_end": b"/app0\0"},
                   {"key": b"/app/", "range_end": b"\0"}, {"key": b"/app0"}, {"key": b"*"}, prefix(b"/shared"), {"key": b"/drop/1"}):
        denied(client, "Range", count_only=True, **fields)
        denied(client, "DeleteRange", **fields)
        contains(client.watch(**fields).created.cancel_reason, DENIED)
    client.put(b"/drop/1")
    denied(client, "Put", key=b"/drop/1", prev_kv=True)
    denied(client, "Put", key=b"/shared")
    denied(client, "Compact", revision=1)
    denied(account(cluster, ("delete", "/app/*")), "DeleteRange", key=b"/app/1", prev_kv=True)
    denied(account(cluster, ("get", "*")), "Range", **prefix(b"/app/"))
    equal(admin.get(b"/app/1"), b"value")
    contains(by_role(cluster)[1].log_text(), f'user={client.name} action=list specific="/app*"')
    client = account(cluster, ("*", "/app*"), ("*", "/star**"))
    equal(client.call("Range", **prefix(b"/app")).count, 2)
    client.put(b"/star*1")
    for start in (b"/ap", b"/star"):
        denied(client, "Range", **prefix(start))


def test_transactions(cluster, admin):
    client = account(cluster, ("*", "/txn/*"))
    own, other = {"request_put": {"key": b"/txn/a"}}, {"request_put": {"key": b"/other"}}
    guess = {"key": b"/other", "target": "VALUE", "value": b"guess"}
    for fields in ({"compare": [guess], "success": [own]}, {"success": [own], "failure": [other]},
                   {"compare": [{"key": b"/txn/", "range_end": b"\0"}]},
                   {"success": [own], "failure": [{"request_txn": {"failure": [{"request_range": {"key": b"/other"}}]}}]},
                   {"success": [own, {"request_txn": {"compare": [guess]}}]},
                   {"success": [own], "failure": [{"request_delete_range": prefix(b"/u")}]}):
        denied(client, "Txn", **fields)
    equal(admin.get(b"/txn/a"), None)
    expect(client.call("Txn", compare=[prefix(b"/txn/")], success=[own]).succeeded, "a transaction within the prefix")


def test_leases(cluster):
    owner, other = (account(cluster, ("*", f"/{name}/*")) for name in ("mine", "yours"))
    lease = owner.call("LeaseGrant", TTL=600).ID
    for key in (b"/mine/1", b"/mine/2"):
        owner.put(key, lease=lease)
    denied(other, "LeaseRevoke", ID=lease)
    denied(other, "Put", key=b"/yours/1", lease=lease)
    denied(other, "LeaseTimeToLive", ID=lease, keys=True)
    denied(other, "LeaseLeases")
    equal(refusal(Stream(other, "LeaseKeepAlive").send(ID=lease).receive).text, DENIED)
    denied(account(cluster, ("get,list", "*")), "LeaseGrant", TTL=600)
    equal(Stream(owner, "LeaseKeepAlive").send(ID=lease).receive().TTL, 600)
    owner.call("LeaseRevoke", ID=lease)


def test_revocation_reaches_open_streams(cluster, admin):
    api = cluster.active().client()
    client = account(cluster, ("*", "/kept/*"), ("*", "/lost/*"))
    stream = client.watch(**prefix(b"/lost/"))
    kept = stream.create(**prefix(b"/kept/")).watch_id
    api.call("PATCH", f"roles/{client.name}", replace("/Claims", claims(("*", "/kept/*"))))
    admin.put(b"/lost/1")
    admin.put(b"/kept/1")
    cancelled, next_one = stream.receive(), stream.receive()
    equal((cancelled.watch_id, cancelled.canceled, list(cancelled.events)), (stream.created.watch_id, True, []))
    equal((next_one.watch_id, next_one.events[0].kv.key), (kept, b"/kept/1"))
    denied(client, "Put", key=b"/lost/1")
    for revoke in (lambda name: api.call("PUT", f"users/{name}/password", {"Password": "another"}),
                   lambda name: api.call("DELETE", f"users/{name}")):
        client = account(cluster, ("*", "*"))
        watch, renewals = client.watch(key=b"/kept/1"), Stream(client, "LeaseKeepAlive")
        renewals.send(ID=1).receive()
        revoke(client.name)
        admin.put(b"/kept/1")
        equal(refusal(watch.receive).args, (UNAVAILABLE, REVOKED))
        equal((refusal(client.watch, key=b"/kept/1").text, refusal(renewals.send(ID=1).receive).text), (INVALID_TOKEN, INVALID_TOKEN))
    client = Grpc.of(cluster.active(), None)
    client.token = api.call("GET", f"users/{USER}/token?ttl=4")["Token"]
    contains(refusal(client.watch(key=b"quiet").receive).text, "expired")


def test_certificates(cluster):
    folder, node = cluster.workplace.path, by_role(cluster)[1]
    account(cluster, ("*", "/cert/*"), name="holder")
    client = Grpc.of(node, **certificate(folder, "good", "/O=site/CN=holder", "ca"))
    client.put(b"/cert/1")
    denied(client, "Put", key=b"/other")
    certificate(folder, "rogue", "/CN=ca")
    for arguments, reason in ((("/CN=holder", "rogue"), "--etcd-client-ca"), (("/CN=holder",), "self-signed"),
                              (("/CN=holder", "ca", "extendedKeyUsage=serverAuth"), "purpose"), (("/CN=nobody", "ca"), "does not exist"),
                              ((f"/CN=holder/CN={USER}", "ca"), "one common name")):
        presented = certificate(folder, "bad", *arguments)
        contains(refusal(Grpc.of(node, **presented).put, b"/cert/1").text, reason)
    Grpc.of(node, **{**presented, "user": USER}).put(b"/by-password")
    watch = client.watch(key=b"/cert/1")
    node.client().call("DELETE", "users/holder")
    equal(refusal(watch.receive).text, REVOKED)


def test_cleartext(cluster, admin):
    node, port = by_role(cluster)[2], free_port()
    plain = socket.create_connection((node.address, etcd_port(node)), DEADLINE)
    plain.sendall(b"GET /version HTTP/1.1\r\nHost: a\r\n\r\n")
    try:
        expect(b"etcd" not in plain.recv(100), "the TLS port answers in cleartext")
    except ConnectionResetError:
        pass
    account(cluster, ("*", "/local/*"), name="local")
    node.terminate()
    node.extra += ["--etcd-local", f"127.0.0.1:{port}", "--etcd-local-user", "local"]
    node.start()
    client, gateway = Grpc(f"127.0.0.1:{port}"), Gateway("127.0.0.1", port, tls=False)
    patiently(client.put, b"/local/1", b"one")
    denied(client, "Put", key=b"/other")
    equal([list(one.clientURLs) for one in client.call("MemberList").members], [[f"http://127.0.0.1:{port}"]])
    for header in ({"Origin": "http://page.invalid"}, {"Sec-Fetch-Site": "same-origin"}):
        equal(gateway.request("kv/put", {"key": encoded(b"/local/1")}, **header)[0], 403)
    equal(admin.get(b"/local/1"), b"one")


def test_options(cluster):
    place, port = cluster.workplace, str(free_port())
    (place.path / "empty.pem").write_text("no certificate")
    for words, text in ((["--etcd-local", "0.0.0.0:1", "--etcd-local-user", USER], "loopback"),
                        (["--etcd-local", "192.0.2.1:1", "--etcd-local-user", USER], "loopback"),
                        (["--etcd-local", f"127.0.0.1:{port}"], "--etcd-local-user"), (["--etcd-local-user", USER], "--etcd-local"),
                        (["--etcd-client-ca", place.path / "ca.crt"], "needs --etcd-port"), (["--etcd-quota", "1MiB"], "need --etcd-port"),
                        (["--etcd-port", port, "--boot-port", port], "are both"),
                        (["--etcd-port", port, "--etcd-client-ca", place.path / "empty.pem"], "empty.pem"),
                        (["--etcd-port", port, "--etcd-client-ca", place.path / "absent.pem"], "absent.pem")):
        node = place.node(f"refused{next(NUMBERS)}", extra=words).start(wait=False)
        expect(node.wait_end(10) != 0, f"the daemon accepted {words}")
        contains(node.log_text(), text)
