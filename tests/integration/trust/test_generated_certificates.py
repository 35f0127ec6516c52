"""Generated API certificates follow names, addresses and the clock, as curl sees them. Supplied ones never change."""
import base64
import json
import os
import pty
import shutil
import subprocess

import pytest

from cluster_harness import STEADY, Cluster
from cluster_tools import Cli, expect, url_of
from harness import need_program, wait_for
from pair_tools import pair
from timing import DEADLINE

YEAR = 365 * 86400


def ok(cli, node, *words):
    code, out, err = cli.run(node, *words)
    expect(code == 0, f"holdfast {words}: {err}")
    return out


def export(cli, node, *options):
    path = cli.home / "trusted.crt"
    path.write_text(ok(cli, node, "system", "certs", "export", *options))
    expect("PRIVATE" not in path.read_text(), "the key was exported")
    return path


def verifies(trusted, node, name=None):
    """Whether curl accepts the node under that name. It connects to the node whatever the name."""
    done = subprocess.run(["curl", "-sS", "--noproxy", "*", "--cacert", trusted, "--connect-to", f"::{node.address}:{node.api_port}",
                           f"https://{name or node.address}/health/ready"], capture_output=True, text=True, timeout=DEADLINE, check=False)
    expect(done.returncode in (0, 60), done.stderr)
    return done.returncode == 0


def shifted(place, library, seconds):
    (place.path / "shift").write_text(str(seconds))
    return "env", f"LD_PRELOAD={os.path.abspath(library)}", f"CLOCK_SHIFT={place.path / 'shift'}"


@pytest.fixture(autouse=True, scope="module")
def programs():
    need_program("curl")


def test_node(place, holdfast, clock_shift):
    cli, pinned = Cli(holdfast, place.path / "home"), Cli(holdfast, place.path / "pinned")
    node = place.node().start(wrapper=shifted(place, clock_shift, 3 * YEAR))
    expect(verifies(export(cli, node), node), "a certificate made under a clock that is ahead is not valid")
    ok(pinned, node, "info", "get")
    (place.path / "shift").write_text("0")

    ok(cli, node, "system", "certs", "names", "--add", "API.example.test.,192.0.2.7")
    expect(all(verifies(export(cli, node), node, name) for name in ("api.example.test", "192.0.2.7", None)), "a name is missing")
    ok(cli, node, "system", "certs", "names", "--remove", "192.0.2.7")
    expect(not verifies(export(cli, node), node, "192.0.2.7"), "a removed name is still valid")
    ok(pinned, node, "info", "get")  # it has missed a certificate
    for body, status in (({"Add": ["a..b"]}, 422), ({"Add": ["a,DNS:b"]}, 422), ({"Add": [1]}, 422), ({"Add": "a"}, 400),
                         ({"Names": []}, 400), ({"Add": [f"n{k}.test" for k in range(32)]}, 422)):
        expect(node.client().request("POST", "/api/v3/system/cert/names", body)[0] == status, body)

    before = (node.root / "server.crt").read_text()
    node.terminate()
    node.start()
    ok(cli, node, "system", "certs", "names", "--add", "api.example.test")
    expect((node.root / "server.crt").read_text() == before, "a restart changed the certificate")
    node.terminate()
    node.address = "127.0.0.77"
    node.start(wrapper=shifted(place, clock_shift, 0))
    wait_for(lambda: verifies(node.root / "server.crt", node), DEADLINE, "the certificate to follow the address")
    expect(verifies(node.root / "server.crt", node, "api.example.test"), "the renewal lost an added name")
    before = (node.root / "server.crt").read_text()
    (place.path / "shift").write_text(str(14 * YEAR))
    wait_for(lambda: (node.root / "server.crt").read_text() != before, DEADLINE, "the renewal of an expired certificate")


def test_impostor(place, holdfast):
    """Another key is refused, even if its holder lists the pinned certificate as one of its own."""
    cli, node = Cli(holdfast, place.path / "home"), place.node().start()
    ok(cli, node, "info", "get")
    genuine = (node.root / "server.crt").read_text()
    node.terminate()
    shutil.rmtree(node.root)
    node.start().terminate()
    (node.root / "generated-certificates.json").write_text(json.dumps([genuine, (node.root / "server.crt").read_text()]))
    code, _, err = cli.run(node.start(), "info", "get")
    expect(code == 1 and "different certificate" in err, err)


def test_supplied(place, holdfast, clock_shift):
    cli, node = Cli(holdfast, place.path / "home"), place.node()
    node.root.mkdir()
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "1", "-subj",
                    "/O=Holdfast/CN=mine", "-keyout", node.root / "server.key", "-out", node.root / "server.crt"],
                   check=True, capture_output=True, timeout=DEADLINE)
    supplied = (node.root / "server.crt").read_text()
    node.start(wrapper=shifted(place, clock_shift, YEAR))
    code, _, err = cli.run(node, "system", "certs", "names", "--add", "api.example.test")
    expect(code == 1 and "supplied" in err, err)
    key = base64.b64decode(json.loads(ok(cli, node, "system", "certs", "get"))["Key"])
    expect(key == (node.root / "server.key").read_bytes(), "a pipe does not get the key")
    reader, terminal = pty.openpty()
    subprocess.run([holdfast, "-N", "system", "certs", "get"], env=cli.variables(node), stdout=terminal, check=True, timeout=DEADLINE)
    os.close(terminal)
    expect(list(json.loads(os.read(reader, 65536))) == ["Cert"], "a terminal gets the key")
    os.close(reader)
    node.terminate()
    expect((node.root / "server.crt").read_text() == supplied, "the supplied certificate was replaced")


def test_cluster(place, holdfast):
    cli = Cli(holdfast, place.path / "home")
    one, two = Cluster(place, 2, extra=STEADY).start().nodes
    init = ("init", "--load-balancer", "127.255.0.200", "--force")
    expect("not a DNS name" in cli.refused(one, *init, "--dns-name", "https://api") and not one.state_file()["Enabled"], "a bad name")
    report = cli.ha(one, *init, "--dns-name", "api.example.test")
    cli.ha(two, "join", report["JoinCommand"].split()[-1])
    stranger = Cli(holdfast, place.path / "stranger")
    trusted = export(stranger, two, "--fingerprint", report["Fingerprint"])
    expect(all(verifies(trusted, node, name) for node in (one, two) for name in ("api.example.test", "127.255.0.200")), url_of(two))
    expect(not verifies(trusted, one, "other.example.test"), "curl accepts any name")
    ok(cli, two, "system", "certs", "names", "--add", "other.example.test")
    expect(verifies(export(cli, one), one, "other.example.test"), "a name that was added later is missing")
    expect(export(cli, one, "--members").read_text().count("BEGIN") == 3, "a member is missing")


def test_pair(place, holdfast):
    nodes = pair(place)
    wait_for(lambda: len(nodes[0].client().call("GET", "system/consensus/peers")) == 2, 10, "both nodes to be listed")
    trusted = export(Cli(holdfast, place.path / "home"), nodes[0])
    expect(all(verifies(trusted, node, name) for node in nodes for name in (None, "192.0.2.9")), "a node of the pair is not trusted")
