"""The API CA is replaced while clients keep working, and may be limited to a site's names."""
import json
import shutil
import subprocess

import pytest
from api_ca_tools import OWN, covers, found
from ca_tools import accepts, certificates_in, export, fingerprint, ok, presented, site_certificate
from cluster_harness import STEADY, Cluster
from cluster_tools import Cli
from etcd_tools import Etcdctl, etcd_options
from harness import USER, wait_for
from pair_tools import pair
from timing import DEADLINE

CA = ("system", "certs", "ca")
LOOPBACK = ["127.0.0.1/32", "::1/128", "localhost"]


def ca(cli, node, *options):
    return json.loads(ok(cli, node, *CA, *options))


def refused(cli, node, *words):
    code, _, err = cli.run(node, *words)
    assert code != 0, words
    return err


def replace(cli, node, *options):
    return ca(cli, node, "--use-successor", ca(cli, node, "--prepare-successor", *options)["Successor"])


def fingerprints_in(path):
    return [fingerprint(pem) for pem in certificates_in(path)]


def verifies(trusted, *nodes):
    """At once, unlike covers()."""
    return all(accepts(trusted, node) and accepts(trusted, node, select=OWN) for node in nodes)


def etcdctl_with(place, trusted, node):
    client = Etcdctl(place, node)
    client.words[client.words.index("--cacert") + 1] = trusted
    return client


def cluster_key(node):
    return node.client().call("GET", "system/cert")["Key"]


@pytest.fixture
def cli(place, holdfast):
    return Cli(holdfast, place.path / "home")


def test_overlap(place, holdfast, cli):
    cluster = Cluster(place, 3, extra=STEADY)
    for node in cluster.nodes:
        node.extra += etcd_options()
    one, two, three = cluster.start().nodes
    found(cli, one, two, three)
    cluster.put(one, "before", "kept")
    old, first, key, before = export(cli, one, "old"), ca(cli, one), cluster_key(one), presented(one)
    idle = Cli(holdfast, place.path / "idle")
    ok(idle, two, "info", "get")
    token = one.client().call("GET", f"users/{USER}/token")["Token"]
    assert [ca(cli, one, option) for option in ("--prepare", "--use")] == [first, first]

    prepared = ca(cli, two, "--prepare-successor")
    successor = prepared["Successor"]
    assert prepared == first | {"Successor": successor}
    both = export(cli, three, "both")
    assert fingerprints_in(both) == [first["Fingerprint"], successor]
    assert [ca(cli, one, option) for option in ("--prepare-successor", "--prepare", "--use")] == [prepared] * 3
    assert "another fingerprint" in refused(cli, one, *CA, "--use-successor", first["Fingerprint"])
    assert presented(one) == before and verifies(old, one, two, three) and verifies(both, one, two, three)

    three.kill()
    wait_for(lambda: any(peer["Offline"] for peer in cli.ha(two, "peers")), DEADLINE, "the member to be missed")
    with etcdctl_with(place, both, two).running("watch", "key") as watch:
        writer = etcdctl_with(place, both, one)
        wait_for(lambda: writer.ok("put", "key", "early") and "early" in watch.lines(), DEADLINE, "the watch")
        code, out, err = cli.run(two, *CA, "--use-successor", successor)
        assert code == 0 and err.count("is down") == 1, err
        assert json.loads(out) == {"State": "issuing", "Fingerprint": successor}
        new = export(cli, one, "new")
        assert fingerprints_in(new) == [successor] and verifies(new, one, two) and verifies(both, one, two)
        writer.ok("put", "key", "late")
        wait_for(lambda: "late" in watch.lines(), DEADLINE, "the watch to go on")
    assert not accepts(old, one) and not accepts(old, two, select=OWN)
    assert cluster_key(one) != key, "former members have the key of the new certificate"
    one.client(authorization=f"Bearer {token}").call("GET", "profiles/before")

    ok(idle, two, "profiles", "show", "before")
    pins = "".join(path.read_text() for path in idle.home.rglob("*") if path.is_file() and successor in path.read_text())
    assert pins and first["Fingerprint"] not in pins
    stranger = Cli(holdfast, place.path / "stranger")
    assert "not the one expected" in refused(stranger, one, "--fingerprint", first["Fingerprint"], "info", "get")
    ok(stranger, one, "--fingerprint", f"{first['Fingerprint']},{successor}", "info", "get")

    after = presented(one)
    assert ca(cli, one, "--use-successor", successor)["Fingerprint"] == successor and presented(one) == after
    covers(new, three.start())
    for node in cluster.nodes:
        node.kill()
    two.start(wait=False)
    covers(new, two)
    assert two.log_text().rpartition("event=started")[2].count("api_certificate_renewed") == 0


def test_a_member_that_cannot_switch_fails_the_command(place, cli):
    one, two = Cluster(place, 2, extra=STEADY).start().nodes
    found(cli, one, two)
    successor = ca(cli, one, "--prepare-successor")["Successor"]
    (two.root / "server.crt.new").mkdir()  # the temporary file cannot be created
    assert "still presents an earlier certificate" in refused(cli, one, *CA, "--use-successor", successor)
    (two.root / "server.crt.new").rmdir()
    ca(cli, one, "--use-successor", successor)
    assert verifies(export(cli, one, "new"), one, two)


def test_limits(place, cli):
    cluster = Cluster(place, 2, extra=STEADY)
    for node in cluster.nodes:
        node.extra += etcd_options()
    one, two = cluster.start().nodes
    found(cli, one, options=("--dns-name", "api.example.test"))
    prepare = (*CA, "--prepare-successor", "--limit")
    for bad in ("*.example.test", ".example.test", "10.0.0.0/33", "10.0.0.300", "https://example.test", "a;b", ""):
        assert "domain or network" in refused(cli, one, *prepare, bad), bad
    assert "api.example.test" in refused(cli, one, *prepare, "ample.test,127.0.0.0/8")
    assert Cluster.virtual in refused(cli, one, *prepare, f"example.test,{one.address}")
    assert "Successor" not in ca(cli, one)

    limits = sorted(["example.test", "127.0.0.0/8", "fd00::/64", *LOOPBACK])
    prepared = ca(cli, one, "--prepare-successor", "--limit", "Example.Test,127.1.2.3/8", "--limit", "fd00::1/64")
    assert prepared["SuccessorLimits"] == limits
    assert "--drop-successor" in refused(cli, one, *CA, "--prepare-successor", "--no-limit")
    ok(cli, one, "system", "certs", "names", "--add", "late.invalid")
    assert "late.invalid" in refused(cli, one, *CA, "--use-successor", prepared["Successor"])
    ok(cli, one, "system", "certs", "names", "--remove", "late.invalid")
    assert ca(cli, one, "--use-successor", prepared["Successor"])["Limits"] == limits

    trusted, early = export(cli, one, "trusted"), export(cli, two, "early")
    cli.ha(two, "join", ok(cli, one, "ha", "join-token").strip())
    covers(trusted, one, two)
    assert accepts(early, two, select=OWN) and accepts(trusted, two, "api.example.test")
    etcdctl_with(place, trusted, two).ok("put", "key", "value")
    assert "may not issue for bank.invalid" in refused(cli, one, "system", "certs", "names", "--add", "bank.invalid")
    ok(cli, one, "system", "certs", "names", "--add", "other.example.test")
    assert accepts(trusted, one, "other.example.test")

    cli.ha(one, "rotate", "--now", "--tokens", "--yes")
    assert ca(cli, one)["Limits"] == limits
    assert replace(cli, one)["Limits"] == limits
    cli.ha(one, "address", "192.0.2.7")
    wait_for(lambda: "may not issue for 192.0.2.7" in cli.run(one, "doctor")[1], DEADLINE, "the finding")
    covers(export(cli, one, "limited"), one, two)
    assert "Limits" not in replace(cli, one, "--no-limit")
    assert accepts(export(cli, one, "free"), one, "192.0.2.7")
    wait_for(lambda: "may not issue" not in cli.run(one, "doctor")[1], DEADLINE, "the finding to end")


def test_clients_enforce_the_limits(place, cli, node):
    """Also for a type of name that the site has given no limit for."""
    ca(cli, node, "--use")
    replace(cli, node, "--limit", "127.0.0.0/8")
    trusted = export(cli, node, "trusted")
    assert verifies(trusted, node)
    log = b"".join(path.read_bytes() for path in sorted(node.wal.iterdir()))  # a standalone node encrypts nothing
    key = place.path / "ca.key"
    key.write_text(json.loads(b'"' + log.rpartition(b'"SuccessorKey":"')[2].partition(b'"')[0] + b'"'))
    for name, valid in {"IP:127.9.9.9": True, "DNS:bank.invalid": False, "IP:192.0.2.1": False, "IP:fd00::1": False}.items():
        leaf = site_certificate(place, "leaf", name, "-CA", trusted, "-CAkey", key, "-addext", "basicConstraints=CA:FALSE")[0]
        done = subprocess.run(["openssl", "verify", "-CAfile", trusted, leaf], capture_output=True, timeout=DEADLINE, check=False)
        assert (done.returncode == 0) == valid, name


def test_a_successor_is_dropped_or_revoked(place, cli, node):
    assert "certs ca --use" in refused(cli, node, *CA, "--prepare-successor")
    found(cli, node)
    first = ca(cli, node)
    assert "No successor" in refused(cli, node, *CA, "--use-successor", first["Fingerprint"])
    dropped = ca(cli, node, "--prepare-successor")["Successor"]
    assert [ca(cli, node, "--drop-successor") for _ in range(2)] == [first, first]
    leaked = ca(cli, node, "--prepare-successor")["Successor"]
    assert "another fingerprint" in refused(cli, node, *CA, "--use-successor", dropped)
    both = export(cli, node, "both")
    code, _, err = cli.run(node, "ha", "rotate", "--now", "--tokens", "--yes")
    assert code == 0 and "successor of the API CA is discarded" in err, err
    assert "No successor" in refused(cli, node, *CA, "--use-successor", leaked)
    assert not accepts(both, node) and len(certificates_in(export(cli, node, "third"))) == 1


def test_routes_refuse_bad_requests(place, cli, node):
    ca(cli, node, "--use")
    owner = node.client()
    for body in ([], {"Limit": ["example.test"]}, {"Limits": "example.test"}):
        assert owner.request("PUT", "/api/v3/system/cert/ca/successor", body)[0] == 400, body
    for limits in ([7], [f"{k}.example.test" for k in range(33)]):
        assert owner.request("PUT", "/api/v3/system/cert/ca/successor", {"Limits": limits})[0] == 422, limits
    assert owner.request("POST", "/api/v3/system/cert/ca/switch", {})[0] == 400
    owner.call("POST", "users", {"Name": "plain"})
    plain = node.client(authorization="Bearer " + owner.call("GET", "users/plain/token")["Token"])
    for method, path in (("PUT", "successor"), ("DELETE", "successor"), ("POST", "switch")):
        assert plain.request(method, f"/api/v3/system/cert/ca/{path}", {})[0] == 403, path
    assert "Successor" not in ca(cli, node)


def test_a_backup_from_the_overlap(place, cli, node):
    found(cli, node)
    key = place.path / "recovery.key"
    ok(cli, node, "backup", "key", key)
    ok(cli, node, "backup", "run", place.path / "backup", "--once")
    prepared = ca(cli, node, "--prepare-successor", "--limit", "127.0.0.0/8")
    both = export(cli, node, "both")

    def back_up_and_restore():
        ok(cli, node, "backup", "run", place.path / "backup", "--once")
        assert not any(b"PRIVATE KEY" in path.read_bytes() for path in (place.path / "backup/keys").iterdir())
        node.kill()
        shutil.rmtree(node.root)
        ok(cli, node, "restore", place.path / "backup", "--base-root", node.root, "--recovery-key", key)
        shutil.rmtree(place.path / "backup")
        covers(both, node.start())
        found(cli, node)

    back_up_and_restore()
    assert ca(cli, node) == prepared
    switched = ca(cli, node, "--use-successor", prepared["Successor"])
    back_up_and_restore()
    assert ca(cli, node) == switched and verifies(export(cli, node, "new"), node)


def test_pair(place, cli):
    nodes = pair(place)
    wait_for(lambda: len(nodes[0].client().call("GET", "system/consensus/peers")) == 2, DEADLINE, "both nodes to be listed")
    ca(cli, nodes[0], "--use")
    old = export(cli, nodes[0], "old")
    assert "192.0.2.9" in refused(cli, nodes[0], *CA, "--prepare-successor", "--limit", "127.0.0.0/8")
    replace(cli, nodes[0], "--limit", "127.0.0.0/8,192.0.2.0/24")
    new = export(cli, nodes[0], "new")
    assert all(accepts(new, node, name) and not accepts(old, node, name) for node in nodes for name in (None, "192.0.2.9"))
    nodes[0].client().call("POST", "profiles", {"Name": "after"})
