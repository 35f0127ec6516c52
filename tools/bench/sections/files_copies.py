"""A large tree gets to another host, and later one change in it: beside rsync and Syncthing.

Everybody has the same tree on the first host, by hard links, and has read it before the time begins. The links have no
limit; hosts are there so that the bytes between them can be counted. Root alone.
"""
import contextlib
import os
import shutil
import time

from file_client import Content, Member, since, sized, upload
from file_peers import Rsync, Syncthing, sync_disk
from file_rig import in_tree, is_root, largest_size, members, own_files
from netns import Hosts
from standby_peers import HoldfastPair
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


@contextlib.contextmanager
def pair_with_copy(bench, hosts, tree):
    """A synchronous pair on two hosts, both with the tree."""
    pair = HoldfastPair(bench.daemon, bench.work / "pair")
    active, standby = pair.nodes
    standby.extra = [word.replace(active.address, hosts.address(1)) for word in standby.extra]
    for number, node in enumerate(pair.nodes, 1):
        node.address = hosts.address(number)
        hosts.house(node, number)
    try:
        pair.start()
        tree.give_to(active)
        standby.start(wait=False)
        wait_for(lambda: pair.in_sync() and all(in_tree(standby, name).exists() for name in tree.names), PATIENCE,
                 "the standby to have all files", step=0.5)
        sync_disk(bench.work)
        yield active, standby
    finally:
        pair.stop()
        shutil.rmtree(bench.work / "pair")


def cost(hosts, change, *given):
    """Milliseconds that it takes, and kilobytes to and from the second host."""
    before, began = hosts.carried(2), time.monotonic()
    change(*given)
    return since(began), (hosts.carried(2) - before) / 1000


def change_in_pair(active, standby, name):
    before = in_tree(standby, name).stat().st_ino
    upload(Member(active), name, USUAL_FILE)

    def replaced():
        with contextlib.suppress(FileNotFoundError):
            return in_tree(standby, name).stat().st_ino != before
    wait_for(replaced, 60, "the standby to show the new content", step=0.002)


def change_by_rsync(hosts, rsync, tree, name):
    (tree.root / name).unlink()
    (tree.root / name).write_bytes(os.urandom(USUAL_FILE))
    rsync.take(tree.root, hosts.inside(1), "--checksum")


def files_standby(bench):
    """One file of 20,000 changes: seconds and bytes until a synchronous standby has it; beside `rsync -c`."""
    if not is_root() or not Rsync.installed():
        return
    tree = Tree(bench)
    with Hosts(2) as hosts:
        with pair_with_copy(bench, hosts, tree) as (active, standby):
            got = [cost(hosts, change_in_pair, active, standby, name) for name in tree.names[:bench.options.rounds]]
            for name in tree.names[:bench.options.rounds]:
                assert in_tree(standby, name).read_bytes() == in_tree(active, name).read_bytes()
        with rsync_with_copy(bench, hosts, tree) as (rsync, _):
            theirs = cost(hosts, change_by_rsync, hosts, rsync, tree, tree.names[0])
    note = f"the file has {USUAL_FILE // 1000} KB; rsync reads both trees, for it trusts no clock either"
    bench.table.add(f"one change in {tree.shown} until the standby has it", "ms", [taken for taken, _ in got],
                    [theirs[0]], ("ratio", "<=", 1), peer="rsync -c")
    bench.table.add("  bytes between the hosts", "KB", [carried for _, carried in got], [theirs[1]], ("ratio", "<=", 1),
                    peer="rsync -c", note=note)
