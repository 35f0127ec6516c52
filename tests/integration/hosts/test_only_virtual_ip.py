"""Commands about single members, from a client that reaches only the virtual IP. Needs root."""
import contextlib
import json
import os
import pty
import subprocess
import tarfile
import types

import pytest

from cluster_tools import Cli, expect, own_id, quietly
from harness import Client, Workplace, wait_for
from input_tools import contains, equal, status_of
from steady import STEADY_ACTIVE
from timing import DEADLINE
from vip_rig import Rig, VipCluster, sh

pytestmark = pytest.mark.root


class Site:
    def __init__(self, rig, place, binary):
        self.rig, self.folder = rig, place.path
        self.cluster = VipCluster(rig, place, STEADY_ACTIVE).prioritise().form()
        self.cluster.settle()
        self.front = types.SimpleNamespace(address=rig.vip, api_port=8092)
        self.cli = Cli(binary, place.path / "home")
        for node in self.cluster.nodes:
            sh(f"ip -n {rig.client} route add unreachable {node.address}/32")

    def client(self, **options):
        return Client(self.rig.vip, 8092, **options)

    def run(self, *words):
        return self.cli.run(self.front, *words)

    def ok(self, *words):
        code, out, err = self.run(*words)
        expect(code == 0, f"holdfast {words} exited with {code}: {out} {err}")
        return out

    def holder(self):
        found = wait_for(lambda: quietly(lambda: self.client(timeout=2).call("GET", "system/consensus/id")), 30, "a holder")
        return self.cluster.ids[found]

    def passive(self):
        holder = self.holder()
        return next(node for node in self.cluster.nodes if node is not holder)

    def on_terminal(self, *words, with_errors=False, **variables):
        master, slave = pty.openpty()
        with subprocess.Popen([self.cli.binary, *words], env=self.cli.variables(self.front) | variables, stdin=subprocess.DEVNULL,
                              stdout=slave, stderr=slave if with_errors else subprocess.DEVNULL) as process:
            os.close(slave)
            out = b""
            with contextlib.suppress(OSError):  # EIO: the command has closed the terminal
                while piece := os.read(master, 65536):
                    out += piece
            process.wait(DEADLINE)
        os.close(master)
        return out.decode().replace("\r\n", "\n")


@pytest.fixture(scope="module")
def site(module_stack, holdfastd, holdfast):
    rig = module_stack.enter_context(Rig())
    place = module_stack.enter_context(Workplace(holdfastd))
    return Site(rig, place, holdfast)


def test_diagnostics_reach_every_member(site):
    ids = sorted(site.cluster.ids)
    for options in ((), ("--insecure",), ("--no-token",)):
        members = json.loads(site.run(*options, "ha", "doctor")[1])["Members"]
        equal(sorted((row["ConsensusID"], row["Error"]) for row in members), [(one, "") for one in ids])
        equal([row["Role"] for row in members].count("leader"), 1)
    equal(sorted(row["ConsensusID"] for row in json.loads(site.ok("ha", "verify"))), ids)
    wait_for(lambda: site.run("ha", "upgrade", "--check")[0] == 0, 30, "nothing to block an upgrade")
    site.ok("services")
    site.ok("files", "verify")
    site.ok("files", "wait", "--all", "30s")


def connections_opened(site):
    """By all members, from the kernel's counters."""
    count = 0
    for node in site.cluster.nodes:
        names, values = (line.split() for line in sh(f"ip netns exec {site.rig.ns(node.k)} grep ^Tcp: /proc/net/snmp").splitlines())
        count += int(values[names.index("ActiveOpens")])
    return count


def test_support_has_each_members_own_data(site):
    before = connections_opened(site)
    site.ok("support", str(site.folder / "bundle.tar.gz"))
    opened, traced = connections_opened(site) - before, 0
    with tarfile.open(site.folder / "bundle.tar.gz") as archive:
        parts = {one.name: archive.extractfile(one).read().decode() for one in archive if one.isfile()}
    equal({name: text for name, text in parts.items() if name.endswith("missing.txt")}, {})
    for node in site.cluster.nodes:
        own = {name.rpartition("/")[2]: text for name, text in parts.items() if f"-server-{node.k}/" in name}
        equal(json.loads(own["health.json"])["ConsensusID"], own_id(node))
        contains(own["interfaces.json"], f"10.88.0.1{node.k}/")
        contains(own["metrics.txt"], "holdfast_")
        equal({json.loads(line)["Node"] for line in own["journal.jsonl"].splitlines()}, {own_id(node)})
        actors = sorted(row["Name"] for row in json.loads(own["actors.json"]) if not row["Name"].startswith("peer:"))
        equal(sorted(row["Actor"] for row in map(json.loads, own["last-messages.jsonl"].splitlines()) if row["Kind"] == "traced"), actors)
        traced += len(actors)
    # Each console stream connects to both other members. On a slow host, a stream for each actor uses up the time limit.
    expect(opened < 2 * traced, f"{opened} connections for {traced} actors")


def test_the_relay_adds_no_permission(site):
    admin, member = site.client(), own_id(site.passive())
    admin.call("POST", "users", {"Name": "plain"})
    token = admin.call("GET", "users/plain/token")["Token"]
    plain = site.client(authorization="Bearer " + token)
    wait_for(lambda: quietly(lambda: plain.call("GET", f"system/consensus/id?member={member}") == member), 20, "the user to arrive")
    for method, path in (("GET", "system/consensus/health"), ("GET", "logs"), ("GET", "system/crashes"),
                         ("POST", "system/consensus/leave")):
        equal(status_of(plain, method, f"{path}?member={member}"), 403)
    equal(status_of(site.client(authorization=""), "GET", f"system/standby?member={member}"), 401)
    equal(status_of(admin, "POST", f"system/consensus/member?member={member}", {}), 400)
    equal(status_of(admin, "GET", "system/consensus/id?member=10.77.0.12"), 404)


def test_drain_acts_on_the_named_member(site):
    for node in (site.passive(), site.holder()):
        equal(json.loads(site.ok("ha", "drain", f"server-{node.k}"))["ConsensusID"], own_id(node))
        wait_for(lambda drained=node: site.rig.holders() not in ([], [drained.k]), 30, "another member to hold the address")
        equal(json.loads(site.ok("ha", "drain", f"server-{node.k}", "--for", "0"))["Seconds"], 0)


def test_doctor_names_only_the_dead_member(site):
    dead = site.passive()
    dead.kill()
    code, out, _ = site.run("doctor")
    equal((code, [row["ConsensusID"] for row in json.loads(out)["Members"] if row["Error"]]), (1, [own_id(dead)]))
    for words in (("doctor",), ("ha", "doctor")):
        text = site.on_terminal(*words)
        expect(text.startswith("Name ") and f"\nerror: member-away (server-{dead.k})\n" in text and "\n  Remedy: " in text, text)
        contains(site.on_terminal(*words, with_errors=True), "for JSON, give -F json")
    for text in (site.on_terminal("ha", "doctor", "-F", "json"), site.on_terminal("doctor", RS_FORMAT="json")):
        equal(len(json.loads(text)["Members"]), 3)
    contains(site.run("drain")[2], "Did you mean 'ha drain'?")
    dead.start(wait=False)
    wait_for(lambda: site.run("doctor")[0] == 0, 60, "the member to return", step=0.3)


def test_the_holder_leaves(site):
    holder = site.holder()
    wait_for(lambda: site.client().call("POST", "system/consensus/failOverSafe?waitFor=1s"), 30, "all members to catch up")
    site.ok("ha", "leave", f"server-{holder.k}")
    wait_for(lambda: {row["ConsensusID"] for row in json.loads(site.ok("ha", "peers"))} == set(site.cluster.ids) - {own_id(holder)}, 30,
             "the other two to remain")
