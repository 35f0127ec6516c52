"""A large tree gets to another host: beside rsync and Syncthing.

Everybody has the same tree on the first host, by hard links, and has read it before the time begins. The links have no
limit. Root alone.
"""
import contextlib
import os
import shutil
import time

from file_client import Content, since, sized
from file_peers import Rsync, Syncthing, sync_disk
from file_rig import in_tree, is_root, largest_size, members, own_files
from netns import Hosts
from systems import wait_for

PATIENCE = 1800
USUAL_FILE = (10 << 30) // 20_000


class Tree:
    """Files of about half a MiB, all different, a thousand in a directory."""

    def __init__(self, bench):
        self.root, self.size = bench.work / "source", largest_size(bench)
        self.names = [f"many/{number // 1000}/{number}" for number in range(self.size // USUAL_FILE)]
        self.shown = f"{sized(self.size)} in {len(self.names)} files"
        content = Content(self.size)
        for number, name in enumerate(self.names):
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            with open(self.root / name, "wb") as file:
                file.writelines(content.pieces(number * USUAL_FILE, (number + 1) * USUAL_FILE))
        sync_disk(self.root)

    def link_into(self, folder):
        shutil.copytree(self.root / "many", folder / "many", copy_function=os.link)

    def give_to(self, node):
        self.link_into(in_tree(node, ""))

        def named():
            node.client(timeout=PATIENCE).call("POST", "system/consensus/files", {"Verb": "adopt", "Path": "files/many"})
            return own_files(node)["Names"] == len(self.names)
        wait_for(named, PATIENCE, "all files to have their names", step=1)
        sync_disk(self.root)

    def wait_at(self, node):
        """Until it holds all content, which is synced then, and shows it in its tree."""
        client = node.client(timeout=60)  # kept: a handshake for each look would compete with the copy

        def whole():
            row = own_files(node, client)
            held = row["Names"] == len(self.names) and not row["Missing"]
            return held and all(in_tree(node, name).exists() for name in self.names)
        wait_for(whole, PATIENCE, "the other host to have all files", step=0.1)


@contextlib.contextmanager
def rsync_with_copy(bench, hosts, tree):
    """The daemon and the milliseconds of its first copy."""
    with Rsync(bench.work / "rsync", hosts, 2) as rsync:
        began = time.monotonic()
        rsync.take(tree.root, hosts.inside(1))
        yield rsync, since(began)


def new_member(bench, hosts, tree):
    """Milliseconds from its enrolment on."""
    with members(bench, "growing", 2, hosts, started=False) as ours:
        first, later = ours.cluster.start().nodes
        tree.give_to(first)
        ours.cluster.found(first)
        began = time.monotonic()
        ours.cluster.enroll(later)
        tree.wait_at(later)
        return since(began)


def new_device(bench, hosts, tree):
    """Milliseconds from the start of the second Syncthing on."""
    with Syncthing(bench.work / "sender", hosts, 1) as sender, Syncthing(bench.work / "receiver", hosts, 2) as receiver:
        tree.link_into(sender.root / "files")
        sender.share(sender.root / "files", "sendonly", receiver)
        wait_for(lambda: sender.has(len(tree.names)), PATIENCE, "Syncthing to have read its folder", step=0.5)
        sync_disk(bench.work)
        began = time.monotonic()
        receiver.share(receiver.root / "files", "receiveonly", sender)
        wait_for(lambda: receiver.has(len(tree.names)), PATIENCE, "Syncthing to have all files", step=0.25)
        sync_disk(bench.work)
        return since(began)


def files_join(bench):
    """A new member gets 10 GiB in 20,000 files, once; beside rsync and Syncthing."""
    if not is_root() or not Rsync.installed():
        return
    tree = Tree(bench)
    with Hosts(2) as hosts:
        taken = [new_member(bench, hosts, tree) / 1000]
        sync_disk(bench.work)
        shown = f"a new member has {tree.shown}"
        with rsync_with_copy(bench, hosts, tree) as (_, theirs):
            bench.table.add(shown, "s", taken, [theirs / 1000], peer="rsync, synced")
        if Syncthing.installed():
            bench.table.add(shown, "s", taken, [new_device(bench, hosts, tree) / 1000], ("ratio", "<=", 1), peer="Syncthing")
