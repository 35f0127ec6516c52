"""Root on a host needs no password in any state, runners guess none, and the total-loss runbook works without one."""
import json
import os
import pathlib
import re
import tarfile

import pytest

from cluster_harness import STEADY, Cluster
from cluster_tools import expect, url_of
from harness import USER, wait_for
from local_access_tools import INIT, Root, basic, status_with
from pair_tools import wait_role
from recovery_tools import Operator
from runbooks_tools import Runbook, expect_data, fill
from timing import DEADLINE

pytestmark = pytest.mark.heavy


@pytest.fixture
def docs():
    return pathlib.Path(__file__).resolve().parents[3] / "docs/recover"


def test_standalone(place, holdfast):
    first = place.path / "first-password"
    first.write_text("forgotten\n")
    node = place.node(extra=["--admin-password-file", str(first), "--tls-cert", "other.crt", "--tls-key", "other.key"]).start()
    root = Root(place, holdfast, node)
    root.start_runner()
    root.wait_service()
    expect("access_denied" not in node.log_text(), "the runner tried a password")
    expect("admin_password_file" not in node.log_text(), "a warning about a password file that was applied")
    root.set_password("second")
    root.ok("files", "upload", first, "as", "uploaded")
    expect(root.ok("files", "download", "uploaded", "to", "-") == "forgotten\n", "the owner's upload")
    modes = [(node.root / name).stat().st_mode & 0o777 for name in ("owner-token.json", "api-url")]
    expect(modes == [0o600, 0o644], modes)

    token = root.owner_token()
    expect(status_with(node, token) == 200 and status_with(node, token[:-1]) == 403, "the token is not checked")
    expect(status_with(node, token, f"users/{USER}/token") == 403, "the owner obtained a user's token")
    root.ok("backup", "run", place.path / "backup", "--once")
    copies = [path.read_bytes() for path in (place.path / "backup").rglob("*") if path.is_file()]
    for name, words in (("all.tgz", ()), ("local.tgz", ("--local", "--base-root", node.root))):
        root.ok("support", place.path / name, *words)
        with tarfile.open(place.path / name) as archive:
            copies += [archive.extractfile(member).read() for member in archive if member.isfile()]
    expect(not any(token.encode() in copy for copy in [*copies, node.log_text().encode()]), "the token was copied")

    (place.path / "empty.token").write_text(" \n")
    expect("no token" in root.run("backup", "run", place.path / "backup", "--token-file", place.path / "empty.token").stderr,
           "an empty token file was accepted")
    # The backup timer may see only the daemon's options.
    timer = root.run("info", "get", RS_BASE_ROOT=str(place.path / "hidden"), RS_API_PORT=str(node.api_port), RS_KEY=f"{USER}:second")
    expect(timer.returncode == 0, timer.stderr)

    root.runner.terminate()
    root.ok("users", "create", "another")
    root.ok("users", "destroy", USER)
    root.ok("users", "create", json.dumps({"Name": USER, "Roles": ["superuser"]}))
    root.set_password("third")
    node.terminate()
    node.start()
    expect(status_with(node, token) == 403, "the token outlived the daemon")
    wait_for(lambda: "admin_password_file_ignored" in node.log_text(), DEADLINE, "the warning about the password file")
    root.set_password("fourth")

    root.start_runner(RS_KEY=f"{USER}:outdated")
    wait_for(lambda: "correct RS_KEY" in root.runner.log_text(), DEADLINE, "the runner to pause its logins")


def test_pair(place, holdfast, pair):
    first, second = pair
    Root(place, holdfast, first).set_password("forgotten")
    second.authorization = first.authorization
    for node in (first, second):
        wait_for(lambda one=node: "2/2 up" in Root(place, holdfast, one).run("status").stdout, 10, "root to see both nodes", step=0.3)
        Root(place, holdfast, node).ok("files", "verify")
    first.kill()
    wait_for(lambda: wait_role(second, "passive")["State"] == "Connecting", DEADLINE, "the standby to notice")
    root = Root(place, holdfast, second)
    root.ok("system", "active")
    root.set_password("regained")


def test_pair_becomes_cluster(place, holdfast, pair):
    """The founding replaces the token that root has logged in with."""
    first, second = pair
    root = Root(place, holdfast, first)
    root.set_password("forgotten")
    wait_for(lambda: json.loads((first.root / "ha-state.json").read_text())["Roots"], DEADLINE, "the pair's own token")
    report = json.loads(root.ok("ha", "init", "--load-balancer", "192.0.2.9", "--dns-name", "api.example.test"))
    Root(place, holdfast, second).ok("ha", "join", report["JoinCommand"].split()[-1], "--yes")
    for words in (("users", "token", USER), ("system", "signurl", "files/any")):
        refusal = root.run(*words).stderr
        expect("even for root" in refusal and "lost password" not in refusal, refusal)


def form(place, holdfast, count):
    nodes = Cluster(place, count, extra=STEADY).start().nodes
    roots = [Root(place, holdfast, node) for node in nodes]
    token = json.loads(roots[0].ok("ha", "init", *INIT))["JoinCommand"].split()[-1]
    for root in roots[1:]:
        root.set_password("of this node")
        root.ok("ha", "join", token)
    return roots


def test_cluster(place, holdfast):
    first, second = form(place, holdfast, 2)
    first.set_password("forgotten")
    second.set_password("set on a passive member")
    expect(status_with(first.node, second.owner_token()) == 403, "another member accepts the owner's token")
    second.ok("ha", "leave", "--force")
    second.ok("ha", "state")
    expect(status_with(second.node, second.owner_token(), f"users/{USER}/token") == 403, "a removed node issued a token")
    expect(second.run("profiles", "create", "intruder").returncode == 1, "a removed node wrote to the cluster")
    refusal = second.run("lock", "job", "--nonblock", "--", "true").stderr
    expect("was removed from the cluster" in refusal, refusal)
    first.ok("ha", "dissolve", "--force")
    first.set_password("after the cluster")
    expect("intruder" not in first.ok("profiles", "list"), "the removed node's write arrived")


def test_hostile_removal(place, holdfast):
    """Each removal revokes root's token before the command has revoked those of the users."""
    active, passive, *others = form(place, holdfast, 4)
    active.set_password("forgotten")
    for root, removed in zip((passive, active), others, strict=True):
        token = active.node.client().call("GET", f"users/{USER}/token")["Token"]
        root.ok("ha", "remove", json.loads(removed.ok("ha", "id")), "--hostile", "--force")
        expect(status_with(active.node, token) == 403, "a user's token outlived the removal")


class TotalLoss(Runbook):
    def run_line(self, host, line, typed=""):
        if "holdfast-run@" in line:
            return 0, ""  # the runner stays, because it must do no harm if an operator forgets it
        if line == "systemctl stop holdfastd" and host.process.poll() is not None:
            return 0, ""
        return super().run_line(host, line, typed)


def test_total_loss(place, holdfast, docs):
    roots = first, second, third = form(place, holdfast, 3)
    operator = Operator(place, holdfast)
    fill(operator, first.node)
    first.ok("system", "certs", "names", "--add", "api.example.test")
    first.set_password(os.urandom(12).hex())
    first.start_runner()
    first.wait_service()
    first.ok("backup", "key", place.path / "recovery.key")
    first.ok("backup", "run", operator.folder, "--once")

    values = {"BACKUP": operator.folder, "--vip 10.0.0.9/24": " ".join(INIT), "password rocketskates": "password rocketskates -"}
    book = TotalLoss(place, holdfast, docs / "total-loss.md", values)
    book.run(first.node)
    book.run(*(root.node for root in roots))
    wait_for(lambda: first.service().get("State") != "running", DEADLINE, "the service to stop")
    for _ in range(3):
        book.run(first.node, typed="regained")
    book.values["TOKEN"] = re.search(r"hfjoin1[^\s\"]+", book.run(first.node))[0]
    book.run(second.node, third.node)
    book.run(*(root.node for root in roots))
    first.wait_service()
    book.check(first.node)
    third.node.authorization = basic("regained")
    expect_data(third.node)
    expect("api.example.test" in third.ok("system", "certs", "names"), f"{url_of(third.node)} lost the certificate's name")
