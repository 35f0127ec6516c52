"""Runs `status` and every `ha` command in every life cycle state, also after a restart and without the peers, and then takes
each way out of that state.
"""
import concurrent.futures
import json
import pathlib
import re
import shlex
import shutil
import subprocess

import pytest

from cluster_harness import Cluster, serve
from cluster_tools import Cli, expect, own_id, peer_ids, quietly, url_of, wait_member
from harness import PASSWORD, USER, wait_for
from life_cycle_table import COMMANDS, NEVER_WHEN_REMOVED, WAY_OUT, expected
from pair_tools import options, pair, wait_whole
from steady import STEADY_ACTIVE, freeze
from timing import DEADLINE, SOAK

pytestmark = pytest.mark.apart

POSTRM = pathlib.Path(__file__).resolve().parents[3] / "tools/package/debian/holdfastd.postrm"
BALANCER = "127.255.0.200"
INIT = f"ha init --load-balancer {BALANCER} --force"  # --force saves the search for a former cluster


def without_journal(output):
    """The journal at the end of `status` also names findings that have ended."""
    return output.partition("-- Journal --")[0]


class Site:
    """Hosts on which root runs the CLI, and a cluster of one that some of them join."""

    def __init__(self, place, binary, count):
        self.place, self.cli = place, Cli(binary, place.path / "home")
        self.hosts = Cluster(place, count + 1, extra=STEADY_ACTIVE).start()
        self.other, *self.nodes = self.hosts.nodes
        self.ok(self.other, f"{INIT} --name other")
        self.token = self.new_token(self.other)

    def run(self, node, line, typed=""):
        variables = {**self.cli.variables(node), "RS_BASE_ROOT": str(node.root), "COLUMNS": "400"}
        done = subprocess.run([self.cli.binary, *shlex.split(line)], env=variables, input=typed, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=DEADLINE)
        return done.returncode, done.stdout

    def ok(self, node, line, typed=""):
        code, said = self.run(node, line, typed)
        expect(code == 0, f"{node.root.name}: holdfast {line[:60]} exited with {code}: {said}")
        return said

    def refused(self, node, line, text, typed=""):
        code, said = self.run(node, line, typed)
        expect(code == 1 and text in said, f"{node.root.name}: holdfast {line[:60]} should say '{text}': {code} {said}")
        return said

    def new_token(self, node):
        return wait_for(lambda: quietly(lambda: self.ok(node, "ha join-token")), 30, "a join token").strip()

    def shows(self, node, state):
        """As root, because a joining node may have no users yet."""
        return f'"LifeCycle": "{state}"' in self.run(node, "ha state")[1]

    def check(self, node, column):
        """One column of the table. No command in it may change the state."""
        state = column.split()[0]
        wait_for(lambda: self.shows(node, state), 20, f"{node.root.name} to be {state}", step=0.3)
        if column in ("removed", "member alone"):
            rule = "node-removed" if state == "removed" else "no-quorum"
            wait_for(lambda: rule in without_journal(self.run(node, "status")[1]), 20, f"status to report {rule}", step=0.3)
        before = identity(node)
        words = {"ID": own_id(node), "IP": node.address, "URL": url_of(node), "ROOT": node.root, "TOKEN": self.token,
                 "ADDRESS": f"{node.address}:{node.consensus_port}", "LOGIN": f"{USER} {PASSWORD}", "BALANCER": BALANCER}

        def mismatch(command):
            wanted = expected(command, column)
            if wanted is WAY_OUT:
                return None
            code, said = self.run(node, command.format(**words))
            said = without_journal(said)
            forbidden = state == "removed" and re.search(NEVER_WHEN_REMOVED, said)
            return None if re.match(wanted, f"{code} {said}", re.S) and not forbidden else f"{command}: {code} {said[:900]}"

        # Changes conflict with each other. Without a leader nothing changes, but each command may wait for one.
        exclusive = [one for one in COMMANDS if column == "member" or one.startswith(("ha init", "ha join ", "ha enroll"))]
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            others = pool.map(mismatch, [one for one in COMMANDS if one not in exclusive])
            wrong = [one for one in (*map(mismatch, exclusive), *others) if one]
        expect(not wrong, f"in the state '{column}':\n" + "\n".join(wrong))
        expect(self.shows(node, state) and identity(node) == before, f"a command changed a node in the state '{column}'")

    def check_with_restart(self, node, column):
        wait_for(lambda: self.shows(node, column), 20, f"{node.root.name} to be {column}", step=0.3)
        if SOAK:
            self.check(node, column)
        restart(node)
        wait_for(node.ready, 20, "the node to serve")
        self.check(node, column)

    def reset(self, node):
        """Returns the directory with the old data."""
        before = own_id(node)
        node.kill()
        self.refused(node, "ha reset", "nothing was changed", typed="\n")
        self.ok(node, "ha reset", typed="y\n")
        kept = pathlib.Path(re.search(r"data to (\S+)", self.ok(node, "ha reset --yes"))[1])
        node.start()
        serve(node)
        wait_state(node, "fresh")
        expect(own_id(node) != before and node.client().call("GET", "profiles?aggregate=false")[0]["Name"] == "global", "not a new node")
        expect(json.loads((kept / "ha-state.json").read_text())["ConsensusID"] == before, f"{kept} lacks the old settings")
        return kept

    def purges(self, node):
        """Whether the package's purge deletes a copy of the base root. The script is redirected into the workplace."""
        system = self.place.path / "system"
        shutil.rmtree(system, ignore_errors=True)
        base = system / "var/lib/dr-provision"
        shutil.copytree(node.root / "raft", base / "raft")
        shutil.copy(node.root / "ha-state.json", base)
        (system / "var/lib/holdfast").mkdir()
        (system / "var/lib/holdfast/made-base-root").touch()
        script = re.sub(r"(?<=[ =])/(var|etc)/", rf"{system}/\1/", POSTRM.read_text())
        expect(not re.search(r"/(var|etc|usr|run)/", re.sub(rf"{system}\S*", "", script)), "the script names a path of this host")
        subprocess.run(["sh", "-c", script, "postrm", "purge"], check=True, capture_output=True)
        return not base.exists()


def state_of(node):
    return quietly(lambda: node.client().call("GET", "system/consensus/state?lifecycle=true")["LifeCycle"])


def wait_state(node, state):
    wait_for(lambda: state_of(node) == state, 20, f"{node.root.name} to be {state}")


def identity(node):
    settings = node.state_file()
    return [settings[key] for key in ("ConsensusID", "ConsensusAddr", "ConsensusEnabled", "HaID", "VirtAddr")]


def restart(node):
    node.kill()
    node.start(wait=False)


def holds(folder, text):
    return any(text.encode() in path.read_bytes() for path in folder.rglob("*") if path.is_file())


@pytest.mark.heavy
def test_alone(place, holdfast):
    site = Site(place, holdfast, 1)
    node, = site.nodes
    listed = set(re.findall(r"^  (\w[\w-]*) ", site.ok(node, "help --all ha").split("Subcommands:")[1].split("Examples:")[0], re.M))
    expect(listed == {one.split()[1] for one in COMMANDS if one.startswith("ha ")}, f"the table must have each of {sorted(listed)}")
    site.check_with_restart(node, "fresh")
    node.client().call("PUT", "kv/only-a-key", "its value")
    site.check_with_restart(node, "standalone")

    site.ok(node, f"backup run {place.path}/backup --once")
    kept = site.reset(node)
    expect(holds(kept, "only-a-key") and node.client().request("GET", "/api/v3/kv/only-a-key")[0] == 404, "the data did not move")
    site.ok(node, f"ha join {site.token}")
    wait_state(node, "member")
    expect(holds(kept, "only-a-key"), "the join deleted the data that the reset had set aside")

    restored = site.hosts.add_node()
    site.ok(restored, f"restore {place.path}/backup --base-root {restored.root}")
    site.check_with_restart(restored.start(), "restored")
    site.ok(restored, INIT)
    wait_state(restored, "member")
    site.ok(restored, "ha dissolve")
    wait_state(restored, "standalone")
    wait_for(lambda: not (restored.root / "raft/restored").exists(), 5, "the record of the restore to go")


@pytest.mark.heavy
def test_paired(place, holdfast):
    site = Site(place, holdfast, 1)
    first, second = pair(place)
    site.check(first, "paired")
    site.check(second, "paired standby")

    keys, = site.nodes
    keys.client().call("PUT", "kv/only-a-key", "its value")
    keys.kill()
    keys.extra = [word for word in options(first) if word != "--ha-passive"]
    keys.start(wait=False)
    wait_for(lambda: "data of its own" in keys.log_text() or "standby_instead" in keys.log_text(), 20, "its decision")
    expect("standby_instead" not in keys.log_text(), "a node that holds only keys became a standby")

    restart(first)
    wait_whole(first, second)
    first.kill()
    restart(second)
    site.check(second, "paired standby alone")
    second.extra = []
    site.reset(second)


def stop_while_joining(site, founder, node):
    """Leaves both stopped, with the node in the middle of its join."""
    intent = node.root / "raft/join.json"
    for _ in range(5):
        token = site.new_token(founder)
        with subprocess.Popen([site.cli.binary, "ha", "join", token, "--yes"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                              env={**site.cli.variables(node), "RS_BASE_ROOT": str(node.root)}) as join:
            wait_for(lambda join=join: intent.exists() or join.poll() is not None, 30, "the join to begin", step=0.001)
            freeze(founder)
            wait_for(lambda: quietly(lambda: json.loads(intent.read_text())["Phase"] == "waiting") or not intent.exists(), 20, "the move")
            node.kill()
            join.kill()
        founder.kill()
        if intent.exists():
            return
        founder.start(wait=False)  # this test was too slow: begin again
        node.start(wait=False)
        wait_for(lambda: quietly(lambda: site.ok(node, "ha leave")), 30, "it to leave")
        site.reset(node)
        node.client().call("PUT", "kv/before-the-join", "its value")
    raise AssertionError("the join finished too soon every time")


@pytest.mark.heavy
def test_joining(place, holdfast):
    site = Site(place, holdfast, 2)
    founder, node = site.nodes
    site.ok(founder, f"{INIT} --name ours")
    node.client().call("PUT", "kv/before-the-join", "its value")
    stop_while_joining(site, founder, node)
    site.refused(node, "ha recover", "Nothing was changed", typed="ours\n")
    node.start(wait=False)
    site.check(node, "joining")
    expect("BEGIN" not in site.refused(node, "system certs export", "repeat the command"), "an export without the cluster's CA")
    expect(holds(site.reset(node), "before-the-join"), "the reset lost the data from before the join")


def form(site):
    first, second = site.nodes
    site.ok(first, f"{INIT} --name ours")
    site.ok(second, f"ha join {site.new_token(first)}")
    first.client().call("PUT", "kv/of-the-cluster", "its value")
    return first, second


def test_member(place, holdfast):
    site = Site(place, holdfast, 2)
    first, second = form(site)
    site.check(second, "member")
    second.kill()
    expect(not site.purges(second), "the package purges a member")
    site.refused(second, "ha recover", f"other members are running: {url_of(first)}")
    second.start()
    wait_member(site.hosts, second)
    if SOAK:
        site.check(second, "member")

    first.kill()
    restart(second)
    site.check(second, "member alone")
    second.kill()
    site.ok(second, "ha recover", typed="ours\n")
    second.start()
    serve(second)
    site.refused(first, "ha recover", "second cluster", typed="ours\n")
    wait_for(lambda: quietly(lambda: site.ok(second, "ha dissolve")), 20, "the recovered member to dissolve its cluster")
    wait_state(second, "standalone")

    successor = site.hosts.add_node()
    successor.address = BALANCER
    serve(successor.start())
    site.refused(first, "ha recover", f"a cluster is serving at https://{BALANCER}", typed="ours\n")
    successor.kill()
    expect(holds(site.reset(first), "of-the-cluster"), "the reset lost the member's data")


def serves_nothing(node):
    for path in ("kv/of-the-cluster?consistency=local", "users?consistency=local", "profiles", "files/any"):
        status, _, text = node.client().request("GET", f"/api/v3/{path}")
        expect(status == 503 and b"was removed" in text, f"a removed node responded to {path} with {status} {text[:200]}")
    expect(node.client().request("GET", "/health/active")[0] == 503, "a removed node is active")


def test_killed_at_once(place, holdfast):
    """Nodes that are killed as soon as a join returns have their users and data at a start without a leader."""
    site = Site(place, holdfast, 2)
    first, second = site.nodes
    site.ok(first, f"{INIT} --name ours")
    token = site.new_token(first)
    first.client().call("PUT", "kv/before-the-join", "its value")
    site.ok(second, f"ha join {token}")
    second.kill()
    first.kill()
    for node in (second, first):
        node.start(wait=False)
        wait_for(lambda one=node: quietly(lambda: one.client().request("GET", "/api/v3/kv/before-the-join?consistency=local")[0] == 200),
                 20, f"{node.root.name} to serve its data without a leader")
        node.kill()


@pytest.mark.heavy
def test_removed(place, holdfast):
    site = Site(place, holdfast, 2)
    first, second = form(site)
    site.ok(second, "ha leave")
    second.kill()  # the record precedes the response
    first.kill()
    expect(site.purges(second), "the package keeps the data of a removed node")
    site.refused(second, "ha recover", "second cluster", typed="ours\n")
    mark = len(second.log_text())
    second.start(wait=False)
    expect(wait_for(lambda: state_of(second), 20, "its state") == "removed", "it forgot its removal")
    serves_nothing(second)
    site.check(second, "removed")
    site.ok(second, "actors kill consensus --force")
    wait_for(lambda: second.log_text()[mark:].count("consensus_started") == 2, 20, "consensus to restart")
    wait_for(lambda: second.log_text()[mark:].count("now=removed") == 2, 20, "consensus to know of the removal")
    serves_nothing(second)
    expect("candidate" not in second.log_text()[mark:], "it campaigns")

    site.ok(second, f"ha join {site.token} --yes")
    wait_state(second, "member")
    expect(own_id(second) in peer_ids(site.other) and not site.purges(second), "it is not a member of the other cluster")
    site.ok(site.other, f"ha remove {own_id(second)}")
    wait_state(second, "removed")
    site.reset(second)
    site.ok(second, INIT)
    expect(second.client().request("GET", "/api/v3/kv/of-the-cluster")[0] == 404, "its new cluster has the former one's data")


@pytest.mark.heavy
def test_removed_while_down(place, holdfast):
    site = Site(place, holdfast, 3)
    first, second, third = site.nodes
    site.ok(first, f"{INIT} --name ours")
    for node in (second, third):
        site.ok(node, f"ha join {site.new_token(first)}")
    first.client().call("PUT", "kv/of-the-cluster", "its value")
    wait_for(lambda: quietly(lambda: third.client().request("GET", "/api/v3/kv/of-the-cluster?consistency=local")[0] == 200), 10, "the key")
    wait_for(lambda: quietly(lambda: len(json.loads((third.root / "raft/members.json").read_text())) == 2), 10, "it to note its peers")
    third.kill()
    site.ok(first, f"ha remove {own_id(third)}")
    site.refused(third, "ha recover", "second cluster", typed="ours\n")

    record = third.root / "raft/removed.json"
    third.start(wait=False)
    wait_for(record.exists, 20, "a peer to tell it")
    serves_nothing(third)

    # A false or corrupt record does not take a member out of its cluster.
    second.kill()
    (second.root / "raft/removed.json").write_text("corrupt")
    second.start(wait=False)
    wait_state(second, "member")
    wait_member(site.hosts, second)
    wait_for(lambda: not (second.root / "raft/removed.json").exists(), 10, "the false record to go")

    first.kill()
    second.kill()
    restart(third)
    site.check(third, "removed")
    serves_nothing(third)
    third.kill()
    expect("WARNING: this node was removed" in site.ok(third, "ha recover --force", typed="ours\n"), "no warning")
    third.start()
    wait_state(third, "member")
    wait_for(lambda: quietly(lambda: third.client().request("GET", "/api/v3/kv/of-the-cluster")[0] == 200), 20, "it to serve its data")
