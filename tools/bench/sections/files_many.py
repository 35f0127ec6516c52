"""What 100,000 names cost three members: memory, the time of a start, and the time without service after a kill."""
import threading
import time

from file_client import BLOCK, GIB, Content, Member, Transfer, since, upload_many
from file_rig import in_tree, members, own_files, rest
from load import Probe
from sections.failover import one_trial, trial_kill
from systems import resident_mb, wait_for

SMALL = 64  # bytes a file: it is the names that count here


def files_many(bench):
    """100,000 names on three members: memory, a start, and a kill of the active during an upload."""
    count = 2000 if bench.options.quick else 100_000
    with members(bench, "names") as ours, members(bench, "bare") as bare:
        for system in (ours, bare):
            system.fill(Probe.THREADS_A_NODE, 8, prefix="probe-")
        empty = [resident_mb(pid) for pid in ours.pids()]
        upload_many(Member(ours.leader()), "many", count, SMALL)
        settle(ours, count)
        add_memory(bench, f"memory of {count} names, a member that took them", ours, empty)
        starts(bench, ours, count)
        add_memory(bench, "  after its start", ours, empty)
        kills(bench, ours, bare, count)


def settle(ours, count):
    """Until each member has them as synced files, and their bodies are no longer needed in the store."""
    def settled(node):
        row = own_files(node)
        return row["Names"] == count and not row["Missing"] and not any((node.root / "tftpboot/.holdfast/young").iterdir())
    wait_for(lambda: all(settled(node) for node in ours.nodes), 300, "all members to have synced all files", step=0.5)
    wait_for(lambda: len(set(ours.cluster.commit_indices())) == 1, 60, "all members at the same index", step=0.3)
    rest(ours, f"many/{(count - 1) // 1000}/{count - 1}")


def add_memory(bench, name, ours, empty):
    bench.table.add(name, "MB", [resident_mb(pid) - before for pid, before in zip(ours.pids(), empty)], goal=("worst", "<=", 45))


def starts(bench, ours, count):
    """Each member in turn. It has compared its tree with the names when it has mended a hole in every directory."""
    serving, compared = [], []
    for node in ours.nodes:
        node.terminate()
        ours.leader()
        holes = [in_tree(node, f"many/{number // 1000}/{number}") for number in range(0, count, 1000)]
        for hole in holes:
            hole.unlink()
        began = time.monotonic()
        node.start(wait=False)
        wait_for(lambda n=node: n.ready() and ours.serves(n), 60, "the member to serve")
        serving.append(since(began))
        wait_for(lambda h=holes: all(hole.exists() for hole in h), 120, "the tree to be mended")
        compared.append(since(began) - serving[-1])
    bench.table.add(f"start with {count} names until it serves", "ms", serving, goal=("value", "<=", 2000))
    bench.table.add("  from then until its tree is compared with them", "ms", compared, goal=("value", "<=", 5000))


def trial_kill_in_upload(system, probe, active):
    """The upload goes through a member that lives on, as fast as it is taken, and is broken off afterwards."""
    under_way, over = threading.Event(), threading.Event()

    def send(transfer):
        try:
            for number, piece in enumerate(Content(GIB).pieces()):
                transfer.write([piece])
                if number * BLOCK >= 32 << 20:
                    under_way.set()
        except OSError:
            if not over.is_set():
                raise
    with Transfer(Member(next(node for node in system.nodes if node is not active))) as transfer:
        transfer.begin("POST", Member.folder + "never-whole", GIB)
        sender = threading.Thread(target=send, args=(transfer,))
        sender.start()
        try:
            assert under_way.wait(60), "the upload does not move"
            return trial_kill(system, probe, active)
        finally:
            over.set()
            transfer.break_off()
            sender.join()


def kills(bench, ours, bare, count):
    got, without = [], []
    for _ in range(3 if bench.options.quick else bench.options.trials // 2):
        for samples, system, trial in ((got, ours, trial_kill_in_upload), (without, bare, trial_kill)):
            samples.append(1000 * one_trial(system, trial))
            wait_for(lambda s=system: all(s.serves(node) for node in s.nodes), 60, "the killed member to be back", step=0.05)
    bench.table.add(f"SIGKILL of the active to the next write, {count} names and an upload", "ms", got, without,
                    ("ratio", "<=", 1.2), peer="without files")
