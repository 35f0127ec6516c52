"""The daemons of one sequence of operator_model.py, and the model of what they must keep.

Runs in a private network namespace. Nodes reach each other at 127.0.1.N, which a partition blackholes; the test reaches them at
127.0.0.1.
"""
import dataclasses
import itertools
import json
import pathlib
import shutil
import subprocess

from cluster_tools import expect, own_id, quietly, wait_member
from harness import wait_for
from pair_tools import LIMIT, follows, names_on, shown, switch, synced
from recovery_tools import LARGE, Operator, content, download, has_secret, is_active
from steady import STEADY_ACTIVE


@dataclasses.dataclass
class Folder:
    path: pathlib.Path
    ever: set = dataclasses.field(default_factory=set)    # must be restorable from some branch
    latest: set = dataclasses.field(default_factory=set)  # must be in a plain restore
    complete: bool = False                                # the last backup exited 0


def bytes_of(item):
    return content(item, LARGE if item.startswith("large") else 300)


def present(node, items):
    """Those that the node serves with the right value."""
    profiles = names_on(node)

    def has(item):
        if item.startswith(("small", "large")):
            return download(node, f"files/{item}?consistency=local") == bytes_of(item)
        return item in profiles and (item.startswith("profile") or has_secret(node, item))
    return set(filter(has, items))


def running(node):
    return node.process is not None and node.process.poll() is None


class Site:
    def __init__(self, place, holdfast):
        self.place, self.operator, self.numbers = place, Operator(place, holdfast), itertools.count(1)
        self.mode, self.nodes, self.removed, self.isolated = "standalone", [self.new_node().start()], [], []
        self.acknowledged = set()  # without the losses that a command announced
        self.everywhere = set()    # on every node at the last settle
        self.announced = False     # a promotion since then warned of a loss
        self.folders = []
        self.new_folder()
        key = place.path / "recovery.key"
        # Release 0.2.0 has neither recovery keys nor branches, and runs the same sequences without them.
        self.key = ["--recovery-key", key] if self.operator.run(self.nodes[0], "backup", "key", key)[0] == 0 else []

    def new_node(self):
        number = len(self.place.nodes) + 1
        node = self.place.node(f"n{number}")
        node.ip = f"127.0.1.{number}"
        node.plain = ["--static-ip", node.ip, "--listen", "0.0.0.0", "--drp-id", f"n{number}", "--ha-sync-wait", "1s", *STEADY_ACTIVE]
        node.extra = node.plain
        return node

    def new_folder(self):
        self.folders.append(Folder(self.place.path / f"backup-{len(self.folders)}"))

    def up(self):
        return list(filter(running, self.nodes))

    def destroy(self, nodes):
        for node in nodes:
            node.kill()
            shutil.rmtree(node.root)

    def isolate(self, nodes):
        for verb, group in (("del", self.isolated), ("add", nodes)):
            for node in group:
                subprocess.run(["ip", "route", verb, "blackhole", node.ip, "table", "local"], check=True)
        self.isolated = list(nodes)

    def start(self, node):
        if self.mode == "cluster" and node in self.isolated:  # it could not bind its address
            self.isolate([])
        node.start(wait=False)
        wait_for(lambda: shown(node) or expect(running(node), "a daemon did not start"), LIMIT, f"{node.root.name} to respond")

    def promote(self, node, force):
        status, answer = switch(node, "active", force)
        self.announced |= status == 200 and bool(answer["Warnings"])
        return status == 200

    def settled_pair(self):
        roles = [shown(node).get("Role") for node in self.nodes]
        if set(roles) <= {"passive", "yielded"}:
            any(self.promote(node, force) for force in (False, True) for node in self.nodes)
        for active, standby in (self.nodes, self.nodes[::-1]):
            if roles.count("active") == 1 and follows(standby, active) and synced(active) and is_active(active):
                return active
        return None

    def settled_cluster(self):
        active = next(filter(is_active, self.nodes), None)
        if not active:
            return None
        active.client().call("GET", "profiles?limit=1")
        index = active.client().call("GET", "system/consensus/verify")["StateIndex"]
        rows = active.client().call("GET", "system/consensus/peers")
        return all(not row["Offline"] and row["LastArtifactCommitHandled"] >= index for row in rows) and active

    def settle(self):
        """Ends all faults, checks the live data, and returns the one active node."""
        self.isolate([])
        for node in self.nodes:
            if not running(node):
                self.start(node)
        settled = self.settled_pair if self.mode == "pair" else self.settled_cluster
        active = wait_for(lambda: quietly(settled), LIMIT, "one active node that the others follow", step=0.4)
        expect(len(set(map(own_id, self.nodes))) == len(self.nodes), "two nodes share an identity")
        missing = self.acknowledged - present(active, self.acknowledged)
        if missing:
            self.reapply(active, missing)
            return self.settle()
        self.announced, self.everywhere = False, set(self.acknowledged)
        return active

    def reapply(self, active, missing):
        expect(self.announced, f"lost without a warning: {sorted(missing)}")
        files = sorted((file for node in self.nodes for file in node.root.glob("diverged/*.jsonl")), key=lambda file: file.name)
        listed = {json.loads(line).get("Key") for file in files for line in file.read_text().splitlines()}
        unlisted = missing - listed  # the active node may still be fetching their content from the standby
        wait_for(lambda: present(active, unlisted) == unlisted, LIMIT, f"{sorted(unlisted)} to be live or listed as diverged", step=0.5)
        for file in files:
            self.operator.ok(active, "ha", "diverged", file, "--apply")
            file.rename(file.with_suffix(".applied"))
        missing -= present(active, missing)
        expect(not missing, f"--apply did not bring back {sorted(missing)}")

    def enroll(self, via, node, *settings):
        words = ("ha", "enroll", f"https://{node.ip}:{node.api_port}", "rocketskates", "r0cketsk8ts", "ConsensusAddr",
                 f"{node.ip}:{node.consensus_port}", *settings)
        self.until_done(via, *words)
        wait_member(None, node)

    def until_done(self, node, *words):
        """Repeats a command for as long as it asks the operator to."""
        def done():
            nonlocal node
            status, output = self.operator.run(node, *words)
            if "enroll there" in output:  # the active role has moved
                node = next(filter(is_active, (one for one in self.nodes if one.ip + ":" in output)), node)
                return False
            expect(status == 0 or any(hint in output for hint in ("again", "repeat", "wait")), f"holdfast {words}: {output}")
            return status == 0
        wait_for(done, LIMIT, f"holdfast {words}", step=1)

    def backup(self, node):
        folder = self.folders[-1]
        # After an announced loss each node of a pair has its own history.
        wanted = quietly(lambda: present(node, self.acknowledged)) if self.announced else set(self.acknowledged)
        status, output = self.operator.run(node, "backup", "run", folder.path, "--once")
        if "holds the backup of another cluster" in output:
            self.new_folder()
            return self.backup(node)
        folder.complete = status == 0
        if folder.complete:
            folder.latest = (wanted or set()) & (quietly(lambda: present(node, wanted or ())) or set()) if self.announced else wanted
            folder.ever |= folder.latest
        return output

    def restorable(self, items, *words):
        with self.operator.restored(*self.key, *words) as node:
            return present(node, items)

    def check_backups(self):
        for folder in self.folders:
            if not folder.ever:
                continue
            self.operator.folder = folder.path
            partial = ["--partial"] if self.key and not folder.complete else []
            found = self.restorable(folder.ever, *partial)
            if folder.complete:
                self.operator.ok(None, "backup", "verify", folder.path)
                expect(folder.latest <= found, f"backup and restore exited 0 without {sorted(folder.latest - found)}")
            for row in self.operator.ranges() if self.key else ():
                if row["Restorable"] and not folder.ever <= found:
                    found |= self.restorable(folder.ever, "--branch", row["Branch"], "--to", row["To"])
            expect(folder.ever <= found, f"no longer restorable: {sorted(folder.ever - found)}")
