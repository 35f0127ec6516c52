"""Clients keep one exported file, and a site's own certificates stay in use."""
import base64
import json
import re
import shutil
import subprocess

from api_ca_tools import OWN, covers, found
from ca_tools import accepts, certificates_in, export, fingerprint, ok, presented, site_certificate
from cluster_harness import STEADY, Cluster
from cluster_tools import Cli, expect, own_id
from etcd_tools import etcd_options, etcd_port
from harness import wait_for
from pair_tools import pair
from timing import DEADLINE


def restore(cli, place, node, *options):
    """Replaces the node's data with the backup. Returns what the command printed."""
    node.kill()
    shutil.rmtree(node.root)
    return ok(cli, node, "restore", place.path / "backup", "--base-root", node.root, *options)


def back_up(cli, place, node):
    ok(cli, node, "backup", "key", place.path / "recovery.key")
    ok(cli, node, "backup", "run", place.path / "backup", "--once")
    return "--recovery-key", place.path / "recovery.key"


def test_one_file(place, holdfast):
    cli, pinned = Cli(holdfast, place.path / "home"), Cli(holdfast, place.path / "pinned")
    cluster = Cluster(place, 3, extra=STEADY)
    for node in cluster.nodes:
        node.extra += etcd_options()
    one, two, three = cluster.start().nodes
    early = [export(cli, node, f"early-{node.address}") for node in (one, two)]
    report = found(cli, one)
    trusted = export(cli, one, "trusted")
    expect(len(certificates_in(trusted)) == 1, "the export is more than the CA")
    ok(pinned, one, "info", "get")
    cli.ha(two, "join", report["JoinCommand"].split()[-1])
    cli.ha(three, "join", "--observer", report["JoinCommand"].split()[-1])
    ok(cli, two, "system", "certs", "names", "--add", "api.example.test")
    covers(trusted, one, two, three)
    expect(accepts(trusted, one, "api.example.test") and not accepts(trusted, one, "other.example.test"), "the added name")
    expect(accepts(trusted, three, port=etcd_port(three)), "the etcd port")
    expect(all(accepts(file, node, select=OWN) for file, node in zip(early, (one, two), strict=True)), "a file from before the cluster")
    expect(not accepts(early[0], two, select=OWN), "one node's file verifies another")
    ok(Cli(holdfast, place.path / "stranger"), three, "--fingerprint", report["Fingerprint"], "info", "get")
    cli.ha(one, "rotate", "--now")
    expect(export(cli, two, "again").read_text() == trusted.read_text(), "a rotation of the members' CA changed the export")

    cli.ha(one, "remove", own_id(three))
    wait_for(lambda: not accepts(trusted, three, select=OWN), DEADLINE, "the removed node to give up the CA's certificate")
    key = back_up(cli, place, one)
    for node in (one, two, three):
        node.kill()
    two.start(wait=False)
    covers(trusted, two)
    two.kill()
    subprocess.run([holdfast, "ha", "recover", "--base-root", two.root], input=report["HaID"] + "\n", text=True, capture_output=True,
                   env=cli.variables(two), timeout=DEADLINE, check=True)
    covers(trusted, two.start())
    expect(export(cli, two, "recovered").read_text() == trusted.read_text(), "ha recover changed the CA")
    two.kill()

    expect("clients need a new file" in ok(cli, one, "restore", place.path / "backup", "--base-root", place.path / "none", "--dry-run"),
           "the loss of the CA is not reported")
    expect("warning" not in restore(cli, place, one, *key), "the restore warns")
    covers(trusted, one.start())
    expect(accepts(trusted, one, "api.example.test"), "the restored node lacks the added name")
    ok(pinned, one, "info", "get")
    shutil.rmtree(two.root)
    found(cli, one)
    Cli(holdfast, place.path / "new").ha(two.start(), "join", ok(cli, one, "ha", "join-token").strip())
    covers(trusted, one, two)
    expect(export(cli, one, "restored").read_text() == trusted.read_text(), "the restored cluster has another CA")


def test_key(place, holdfast):
    """The key is not stored or shown in clear text, and the CA authenticates no client."""
    cli, node = Cli(holdfast, place.path / "home"), place.node().start()
    found(cli, node)
    trusted = export(cli, node, "trusted")
    key = back_up(cli, place, node)
    shown = "".join(json.dumps(node.client().call("GET", f"system/{path}"))
                    for path in ("cert/public", "consensus/state", "consensus/fullstate", "backup/position"))
    shown += base64.b64decode(node.client().call("GET", "system/cert")["Key"]).decode()
    stored = b"".join(path.read_bytes() for root in (node.root, place.path / "backup") for path in root.rglob("*") if path.is_file())
    restore(cli, place, node, *key)
    log = b"".join(path.read_bytes() for path in node.wal.iterdir())  # a standalone node encrypts nothing
    secret = json.loads(re.search(rb'"Key":("-----BEGIN PRIVATE[^"]*")', log)[1])
    line = secret.splitlines()[2]
    expect(line not in shown + node.log_text() and line.encode() not in stored, "the CA's key is readable")

    (place.path / "ca.key").write_text(secret)
    client = site_certificate(place, "client", "DNS:client", "-CA", trusted, "-CAkey", place.path / "ca.key",
                              "-addext", "extendedKeyUsage=clientAuth,serverAuth", "-addext", "basicConstraints=CA:FALSE")[0]
    verdicts = [subprocess.run(["openssl", "verify", "-purpose", purpose, "-CAfile", trusted, client], capture_output=True,
                               timeout=DEADLINE, check=False).returncode == 0 for purpose in ("sslserver", "sslclient")]
    expect(verdicts == [True, False], f"the CA is not limited to servers: {verdicts}")


def test_compromise(place, holdfast):
    cli = Cli(holdfast, place.path / "home")
    one, two, three = Cluster(place, 3, extra=STEADY).start().nodes
    found(cli, one, two, three)
    leaked = export(cli, one, "leaked")
    key = back_up(cli, place, one)
    point = re.match(r"index (\d+)", ok(cli, one, "restore", place.path / "backup", "--base-root", place.path / "none", "--dry-run"))[1]
    ok(cli, one, "system", "certs", "set", *site_certificate(place, "site", "DNS:api.example.test"))
    code, _, err = cli.run(one, "ha", "remove", "--hostile", own_id(three))
    expect(code == 0 and "API CA is replaced" in err and "installed cluster certificate" in err, err)
    second = export(cli, one, "second")
    covers(second, one, two)
    expect(not accepts(leaked, one) and not accepts(leaked, two, select=OWN), "the leaked CA is still in use")
    code, _, err = cli.run(one, "ha", "rotate", "--now", "--tokens", "--yes")
    expect(code == 0 and "API CA is replaced" in err and "installed" not in err, err)
    third = export(cli, one, "third")
    covers(third, one, two)
    expect(not accepts(second, one), "ha rotate --tokens kept the CA")

    cli.ha(one, "remove", own_id(two))
    cli.ha(one, "dissolve")
    covers(third, one)
    found(cli, one)
    ok(cli, one, "backup", "run", place.path / "backup", "--once")
    restore(cli, place, one, *key, "--to", point)
    for name in ("server.crt", "server.key"):
        (one.root / name).unlink(missing_ok=True)
    covers(third, one.start())


def test_supplied_behind_balancer(place, holdfast):
    cli = Cli(holdfast, place.path / "home")
    one, two = (cluster := Cluster(place, 2, extra=STEADY)).nodes
    cert, key = site_certificate(place, "site", f"IP:{one.address}")
    one.extra += ["--tls-cert", str(cert), "--tls-key", str(key)]
    supplied = cert.read_text()
    cluster.start()
    report = found(cli, one, two, options=("--dns-name", "api.example.test"))
    expect(presented(one) == supplied and report["Fingerprint"] == fingerprint(supplied), "ha init replaced the certificate")
    trusted = export(cli, one, "trusted")
    covers(trusted, two)
    expect(accepts(trusted, one) and accepts(trusted, two, "api.example.test"), "the export lacks a member")
    code, out, _ = cli.run(one, "ha", "doctor")
    expect(code in (0, 1) and "certificate-ends" not in out, f"a new six-day certificate is reported: {out}")
    for node in (one, two):
        node.kill()
    one.start(wait=False)
    wait_for(lambda: accepts(trusted, one), DEADLINE, "the supplied certificate after a restart")
    two.start()
    cluster.active()
    installed = site_certificate(place, "installed", "DNS:api.example.test")
    ok(cli, one, "system", "certs", "set", *installed)
    wait_for(lambda: presented(one) == presented(two) == installed[0].read_text(), DEADLINE, "the installed certificate")
    expect(cert.read_text() == supplied, "the operator's file was changed")


def test_restored_cluster_certificate(place, holdfast):
    cli, node = Cli(holdfast, place.path / "home"), place.node().start()
    found(cli, node)
    trusted = export(cli, node, "trusted")
    cert, key = site_certificate(place, "site", "DNS:api.example.test")
    ok(cli, node, "system", "certs", "set", cert, key)
    restore(cli, place, node, *back_up(cli, place, node))
    expect(presented(node.start()) == cert.read_text(), "the standalone node lacks the installed certificate")
    found(cli, node)
    for _ in ("founded", "restarted"):
        expect(presented(node) == cert.read_text(), "the cluster lacks the installed certificate")
        expect(accepts(trusted, node, select=OWN), "the node's own certificate is not the CA's")
        ok(cli, node, "system", "certs", "set", node.root / "server.crt", node.root / "server.key")  # as for release 0.4.0
        node.terminate()
        node.start()
    own = site_certificate(place, "own", f"IP:{node.address}")
    node.terminate()
    for path, name in zip(own, ("server.crt", "server.key"), strict=True):
        shutil.copy(path, node.root / name)
    expect(accepts(own[0], node.start(), select=OWN), "the operator's new files are ignored")


def test_pair(place, holdfast):
    cli, nodes = Cli(holdfast, place.path / "home"), pair(place)
    wait_for(lambda: len(nodes[0].client().call("GET", "system/consensus/peers")) == 2, DEADLINE, "both nodes to be listed")
    before = presented(nodes[0])
    expect(json.loads(ok(cli, nodes[0], "system", "certs", "ca"))["State"] == "none", "a pair has a CA unasked")
    for body in ({}, {"State": "none"}, []):
        expect(nodes[0].client().request("PUT", "/api/v3/system/cert/ca", body)[0] == 400, body)
    prepared = json.loads(ok(cli, nodes[0], "system", "certs", "ca", "--prepare"))
    trusted = export(cli, nodes[0], "trusted")
    expect(presented(nodes[0]) == before and prepared["State"] == "prepared", "--prepare changed a certificate")
    covers(trusted, *nodes)
    for option in ("--use", "--use", "--prepare"):
        expect(json.loads(ok(cli, nodes[0], "system", "certs", "ca", option)) == prepared | {"State": "issuing"}, option)
    alone = export(cli, nodes[0], "alone")
    expect([fingerprint(pem) for pem in certificates_in(alone)] == [prepared["Fingerprint"]], "the export is more than the CA")
    expect(all(accepts(file, node, name) for file in (trusted, alone) for node in nodes for name in (None, "192.0.2.9")), "the switch")


def test_legacy_founder(place, holdfast):
    """A node without a CA of its own, as release 0.4.0 leaves it, cannot keep its clients' file valid under the API CA."""
    cli, node = Cli(holdfast, place.path / "home"), place.node().start()
    node.terminate()
    (node.root / "node-ca.crt").unlink()
    early = export(cli, node.start(), "early")
    found(cli, node)
    expect(presented(node, OWN) == early.read_text(), "the founder's certificate was replaced")
    trusted = export(cli, node, "trusted")
    covers(trusted, node)
    ok(cli, node, "system", "certs", "ca", "--use")
    expect(accepts(trusted, node, select=OWN) and not accepts(early, node, select=OWN), "the switch kept the certificate")
