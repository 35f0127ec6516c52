"""What the sections about files share: members that are cleared away afterwards, and a client that writes objects meanwhile."""
import contextlib
import os
import shutil
import threading
import time

from file_client import BLOCK, GIB, Member, download, since, sized, upload
from file_peers import sync_disk
from systems import TRANSPORT, Holdfast, wait_for
from table import percentile


def usual_size(bench):
    return 64 * BLOCK if bench.options.quick else GIB


def largest_size(bench):
    """HOLDFAST_BENCH_GIB makes it smaller than 10 GiB, for a small disk or little time: three copies must fit."""
    return 256 * BLOCK if bench.options.quick else int(os.environ.get("HOLDFAST_BENCH_GIB", 10)) * GIB


def is_root():
    """Says so if not."""
    if os.geteuid() != 0:
        print("skipped: hosts with links between them need root")
    return os.geteuid() == 0


@contextlib.contextmanager
def members(bench, name, count=3, hosts=None, started=True):
    """Their folders go with them: deleted files keep their room for minutes, and the next row needs it."""
    ours = Holdfast(bench.daemon, bench.work / name, 0 if hosts else count)
    if hosts:
        ours.cluster.net = hosts.net
        for number in range(1, count + 1):
            hosts.house(ours.cluster.add_node(), number)
    try:
        yield ours.start() if started else ours
    finally:
        ours.stop()
        shutil.rmtree(ours.place.path)


def own_files(node, client=None):
    rows = (client or node.client(timeout=60)).call("GET", "system/consensus/files")["Members"]
    return next(row for row in rows if row["Self"])


def in_tree(node, name):
    return node.root / "tftpboot/files" / name


def rest(ours, name):
    """Until the last member has that file too and the disk has nothing to do: whoever is measured next begins alone."""
    wait_for(lambda: all(in_tree(node, name).exists() for node in ours.nodes), 600, f"all members to have {name}", step=0.02)
    sync_disk(ours.place.path)


def timed_uploads(ours, size, rounds, between=lambda name: None):
    """Through each member in turn, the active one first; `between` measures the peers. Two lists of milliseconds until the
    answer: from the first byte on, and from the last."""
    nodes, taken = sorted(ours.nodes, key=lambda node, active=ours.leader(): node is not active), []
    for number in range(rounds):
        name = f"{size}-{number}"
        taken.append(upload(Member(nodes[number % len(nodes)]), name, size))
        rest(ours, name)
        between(name)
    return [whole for whole, _ in taken], [end for _, end in taken]


def three_readers(ours, name, size, rounds):
    """Two lists of MB/s that three clients get together: each from another member, and all from one."""
    spread, one = [], []
    for _ in range(rounds):
        for rates, nodes in ((spread, ours.nodes), (one, [ours.leader()] * 3)):
            rates.append(3 * size / 1000 / download([Member(node) for node in nodes], name, size))
    return spread, one


def add_last_byte(bench, size, link, ends):
    bench.table.add(f"last byte of {sized(size)} to the response, {link}", "ms", ends, goal=("worst", "<=", 1000))


class Writes:
    """One client that puts an object after the other; notes how long each took, and how many failed."""

    def __init__(self, system):
        self.put, self.taken, self.failed, self.running = system.writer(system.leader(), 30), [], 0, True
        self.thread = threading.Thread(target=self.work)

    def work(self):
        while self.running:
            began = time.monotonic()
            try:
                self.failed += not self.put("bench-1", f"write at {began}")
            except TRANSPORT:
                self.failed += 1
            self.taken.append(since(began))
            time.sleep(0.002)  # it shall feel what the machine is busy with, and not be that itself

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.running = False
        self.thread.join()
        self.put.close()

    def p99(self):
        return percentile(self.taken, 0.99)


def quiet_p99(ours, seconds):
    with Writes(ours) as writes:
        time.sleep(seconds)
    return writes.p99()
