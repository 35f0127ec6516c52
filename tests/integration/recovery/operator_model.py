"""Seeded sequences of operator actions and faults against real daemons.

    operator_model.py DAEMON HOLDFAST SEED... [--count N] [--jobs N] [--steps N]

Every acknowledged profile, upload and secure param must stay live or be listed as diverged, unless a command announced its loss.
Whatever a backup that exited 0 had to contain must stay restorable. A pair whose nodes can reach each other has one active node.
A seed fixes the choices; their outcomes also depend on timing, so the output lists the actions taken.
"""
import argparse
import concurrent.futures
import json
import random
import shutil
import subprocess
import sys

import _paths  # noqa: F401
from cluster_tools import expect, own_id, quietly
from first_cluster import UNSHARE
from harness import Workplace, need_program, skip, wait_for
from operator_site import Site, bytes_of, present, running
from pair_tools import LIMIT, TOKEN, shown, switch, written
from recovery_tools import is_active, upload, wait_active

WEIGHTS = {
    "standalone": {"form_pair": 5, "form_cluster": 3, "back_up": 2},
    "pair": {"kill": 4, "restart": 3, "partition": 2, "promote_any": 5, "demote": 2, "back_up": 4, "edit_roles": 1, "clone": 1,
             "settle": 1, "restore": 1, "form_cluster": 1},
    "cluster": {"kill": 3, "restart": 2, "partition": 2, "back_up": 5, "leave": 1, "recover": 2, "dissolve": 1, "spoil_state": 1,
                "restore": 1, "grow": 1},
}


class Sequence(Site):
    def run(self, seed, steps):
        for step in range(steps):
            self.chance = random.Random(f"{seed}/{step}")  # so that one outcome does not shift all later choices
            weights = WEIGHTS[self.mode]
            (action,) = self.chance.choices(list(weights), list(weights.values()))
            print(f"\n{self.mode}: {action}", end="", flush=True)
            getattr(self, action)()
            self.write()
        self.settle()
        self.check_backups()

    def pick(self, nodes):
        node = self.chance.choice(nodes) if nodes else None
        print("", node.root.name if node else "-", end="", flush=True)
        return node

    def write(self):
        """At every node that claims to be active, as a load balancer would."""
        for node in filter(is_active, self.up()):
            kind = self.chance.choice(("profile", "small", "large", "secure"))
            item = f"{kind}-{next(self.numbers)}"
            if quietly(lambda n=node, k=kind, i=item: self.store(n, k, i)):
                self.acknowledged.add(item)
                print(f"; {item} at {node.root.name}", end="", flush=True)

    def store(self, node, kind, item):
        if kind == "profile":
            return written(node, item)
        if kind == "secure":
            self.operator.set_secret(node, item)
        else:
            upload(node, f"files/{item}", bytes_of(item))
        return True

    def kill(self):
        if node := self.pick(self.up()):
            node.kill()

    def restart(self):
        node = self.pick([node for node in self.nodes if not running(node)] or self.nodes)
        node.terminate()
        self.start(node)

    def partition(self):
        self.isolate([] if self.isolated else self.nodes if self.mode == "pair" else [self.pick(self.nodes)])

    def promote_any(self):
        if node := self.pick([node for node in self.nodes if not running(node) or not is_active(node)]):
            if not running(node):
                self.start(node)
            if not self.promote(node, False):
                self.promote(node, True)

    def demote(self):
        if node := self.pick(list(filter(is_active, self.up()))):
            switch(node, "passive", force=self.chance.random() < 0.5)

    def back_up(self):
        if node := self.pick(self.up() + self.removed):
            print(":", self.backup(node).strip().splitlines()[-1][:100], end="")

    def edit_roles(self):
        self.settle()
        chosen, whole = self.pick(self.nodes), self.chance.random() < 0.5
        for node in self.nodes:
            wait_for(lambda n=node: n.state_file()["Passive"] != is_active(n), LIMIT, "the file to show the role")
        for node in self.nodes:
            node.terminate()
            state = {**(node.state_file() if whole else {}), "Passive": node is not chosen}
            (node.root / "ha-state.json").write_text(json.dumps(state, separators=(",", ":")))
        self.start(chosen)
        expect(chosen.state_file()["Roots"], "an edit of ha-state.json destroyed the keys")
        expect(self.settle() is chosen, "an edit of ha-state.json was undone")

    def spoil_state(self):
        node = self.pick(self.nodes)
        node.kill()
        (node.root / "ha-state.json").write_text(self.chance.choice(("", '{"Passive":false}', "{")))
        expect(node.start(wait=False).wait_end(20) != 0, "a member started without its keys")
        self.operator.ok(None, "ha", "repair-state", "--base-root", node.root)

    def copy_of(self, node):
        copy = self.new_node()
        node.terminate()
        shutil.copytree(node.root, copy.root)
        return copy

    def pair_options(self, node, first, passive):
        node.extra = [*node.plain, "--ha-enabled", "--ha-id", "site", "--ha-address", "192.0.2.9", "--ha-load-balanced", "--ha-token",
                      TOKEN, "--ha-join", f"https://{first.ip}:{first.api_port}", f"--ha-passive={json.dumps(passive)}"]

    def clone(self):
        """The copy of either node replaces the standby."""
        self.settle()
        copy = self.copy_of(self.pick(self.nodes))
        active = self.settle()
        self.pair_options(copy, active, False)
        self.start(copy)
        expect(own_id(copy) not in map(own_id, self.nodes), "a clone runs under the identity of its original")
        (standby,) = set(self.nodes) - {active}
        old = own_id(standby)
        self.destroy([standby])
        self.until_done(active, "ha", "remove", old)
        self.nodes = [active, copy]
        self.settle()

    def form_pair(self):
        (first,), way = self.nodes, self.chance.choice(("fresh", "fresh", "fresh", "cloned", "wrong flag"))
        print("", way, end="")
        second = self.copy_of(first) if way == "cloned" else self.new_node()
        first.terminate()
        self.pair_options(first, first, False)
        self.pair_options(second, first, way != "wrong flag")
        self.start(first)
        wait_active(first)
        self.start(second)
        expect(shown(second).get("Role") != "active", "a new node became a second active node")
        self.mode, self.nodes = "pair", [first, second]
        self.settle()

    def form_cluster(self):
        first = self.settle()
        self.enroll(first, first, "HaID", "site", "LoadBalanced", "true", "VirtAddr", "192.0.2.9")
        for node in self.nodes:
            node.extra = node.plain
            if node is not first:
                self.enroll(first, node)
        self.mode = "cluster"
        self.grow()

    def grow(self):
        active = self.settle()
        while len(self.nodes) < 3:
            self.nodes.append(self.new_node().start())
            self.enroll(active, self.nodes[-1])
        self.settle()

    def leave(self):
        self.settle()
        if len(self.nodes) > 1:
            node = self.pick(self.nodes)
            self.until_done(node, "ha", "leave")
            self.nodes.remove(node)
            self.removed.append(node)

    def dissolve(self):
        while len(self.nodes) > 1:
            self.leave()
        self.until_done(self.settle(), "ha", "dissolve")
        self.destroy(self.removed)
        self.mode, self.removed = "standalone", []

    def recover(self):
        survivor = self.pick(self.nodes)
        survivor.kill()
        self.destroy([node for node in self.nodes + self.removed if node is not survivor])
        self.nodes, self.removed = [survivor], []
        self.isolate([])
        prompt = self.operator.ok(None, "ha", "recover", "--base-root", survivor.root, typed="site\n")
        self.start(survivor)
        named = set(wait_active(survivor).client().call("GET", "files"))
        for item in [item for item in named if f"files/{item} " in prompt]:
            survivor.client().call("DELETE", f"files/{item}")
            named.remove(item)
        kept = present(survivor, self.acknowledged)
        lost = (self.everywhere | (named & self.acknowledged)) - kept
        expect(not lost, f"ha recover did not announce the loss of {sorted(lost)}")
        self.acknowledged = kept

    def restore(self):
        """Total loss just after a backup."""
        self.settle()
        output = self.backup(self.pick(self.nodes))
        expect(self.folders[-1].complete, f"the backup of a healthy node failed: {output}")
        self.destroy(self.nodes + self.removed)
        self.mode, self.nodes, self.removed = "standalone", [self.new_node()], []
        self.operator.ok(None, "restore", self.folders[-1].path, "--base-root", self.nodes[0].root, *self.key)
        self.new_folder()
        self.settle()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("daemon")
    parser.add_argument("holdfast")
    parser.add_argument("seeds", type=int, nargs="+")
    parser.add_argument("--count", type=int, default=1, help="consecutive seeds to run from each SEED")
    parser.add_argument("--jobs", type=int, default=1)
    parser.add_argument("--steps", type=int, default=9)
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    given = parser.parse_args()
    if given.inside:
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        with Workplace(given.daemon) as place:
            Sequence(place, given.holdfast).run(given.seeds[0], given.steps)
        return
    need_program("ip")
    if subprocess.run([*UNSHARE, "true"]).returncode:
        skip("needs root or user namespaces")

    def passes(seed):
        command = [*UNSHARE, sys.executable, __file__, given.daemon, given.holdfast, str(seed), "--steps", str(given.steps), "--inside"]
        done = subprocess.run(command, capture_output=True, text=True)
        verdict = f"FAILED: {done.stderr.strip().splitlines()[-1]}" if done.returncode else "passed"
        print(f"{done.stderr}seed {seed} {verdict}{done.stdout}\n", flush=True)
        return done.returncode == 0
    seeds = [seed + offset for seed in given.seeds for offset in range(given.count)]
    with concurrent.futures.ThreadPoolExecutor(given.jobs) as pool:
        failed = [seed for seed, passed in zip(seeds, pool.map(passes, seeds), strict=True) if not passed]
    expect(not failed, f"{len(failed)} of {len(seeds)} sequences failed: {failed}")


if __name__ == "__main__":
    main()
