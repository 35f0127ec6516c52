"""Files on three members of one machine, with no limit on their links; and what they cost other writes."""
import concurrent.futures
import os

from file_client import BLOCK, Member, download, sized, upload, upload_many
from file_peers import Nginx, sync_disk
from file_rig import (Writes, add_last_byte, in_tree, largest_size, members, quiet_p99, rest, three_readers, timed_uploads,
                      usual_size)
from generated_load import generate
from systems import resident_mb

NO_LIMIT = "no limit"
CORES_FOR_THREE = 6  # three clients and three members, each with a core


def files(bench):
    """Files on three members: uploads, downloads, small ones, other writes meanwhile; beside nginx."""
    size = usual_size(bench)
    with members(bench, "ours") as ours:
        ours.fill(1000, 64)
        uploads(bench, ours, size)
        small_files(bench, ours)
        downloads(bench, ours, f"{size}-0", size)
        from_three(bench, ours, f"{size}-0", size)
    with members(bench, "beside") as ours:  # new ones: small files are synced half a minute later, which others would feel
        ours.fill(1000, 64)
        other_writes(bench, ours, size)


def uploads(bench, ours, size):
    taken, ends = timed_uploads(ours, size, bench.options.rounds)
    bench.table.add(f"upload of {sized(size)} until safe", "ms", taken)
    add_last_byte(bench, size, NO_LIMIT, ends)
    smaller = (10 if bench.options.quick else 100) * 10**6
    add_last_byte(bench, smaller, NO_LIMIT, timed_uploads(ours, smaller, bench.options.rounds)[1])


def small_files(bench, ours):
    """All different; beside plain puts of objects of that size."""
    count, rates, puts = 2000 if bench.options.quick else 10_000, [], []
    for number in range(bench.options.rounds):
        rates.append(upload_many(Member(ours.leader()), f"small-{number}", count, 4096))
        rest(ours, f"small-{number}/{(count - 1) // 1000}/{count - 1}")
        puts.append(generate(ours, seconds=bench.options.seconds, value=4096)["rate"])
        sync_disk(bench.work)
    shown = f"{count} files of 4 KiB, 64 clients"
    bench.table.add(shown, "/s", rates, puts, ("ratio", ">=", 0.25), peer="puts of objects")


def downloads(bench, ours, name, size):
    """nginx reads a file of its own, and ours where a web server would find it."""
    if not Nginx.installed():
        return
    got, from_tree, theirs = [], [], []
    with Nginx(bench.work / "nginx") as nginx:
        upload(nginx, name, size)
        (nginx.files / "tree").symlink_to(in_tree(ours.leader(), ""))
        sync_disk(bench.work)
        for _ in range(bench.options.rounds):
            got.append(download([Member(ours.leader())], name, size))
            from_tree.append(download([nginx], f"tree/{name}", size))
            theirs.append(download([nginx], name, size))
    got, from_tree, theirs = ([size / 1000 / taken for taken in samples] for samples in (got, from_tree, theirs))
    bench.table.add(f"download of {sized(size)} over HTTPS", "MB/s", got, theirs, ("ratio", ">=", 0.6), peer="nginx")
    bench.table.add("  by nginx, from a member's tree", "MB/s", from_tree, theirs, ("ratio", ">=", 1),
                    peer="nginx, a file of its own", note="the same work on both sides")


def from_three(bench, ours, name, size):
    spread, one = three_readers(ours, name, size, bench.options.rounds)
    cores = os.cpu_count() >= CORES_FOR_THREE
    bench.table.add("three downloads from three members", "MB/s", spread, one, ("ratio", ">=", 2) if cores else "",
                    peer="from one", note="" if cores else f"no goal with fewer than {CORES_FOR_THREE} cores")


def other_writes(bench, ours, size):
    """PRE-05: what writes of objects feel of it."""
    quiet, beside = [], []
    for number in range(bench.options.rounds):
        quiet.append(quiet_p99(ours, bench.options.seconds))
        with Writes(ours) as writes:
            upload(Member(ours.leader()), f"beside-{number}", size)
        assert not writes.failed, f"{writes.failed} puts failed during an upload"
        beside.append(writes.p99())
        rest(ours, f"beside-{number}")
    shown = f"p99 of object puts during an upload of {sized(size)}"
    bench.table.add(shown, "ms", beside, goal=("value", "<=", 20))
    bench.table.add(shown, "ms", beside, quiet, ("ratio", "<=", 3), peer="without it")


def files_large(bench):
    """The largest file, once, and the memory of 16 large uploads at once. Needs room for 48 GiB."""
    size = largest_size(bench)
    with members(bench, "largest") as ours:
        taken, end = upload(Member(ours.leader()), "largest", size)
    bench.table.add(f"upload of {sized(size)}, {NO_LIMIT}", "MB/s", [size / 1000 / taken])
    add_last_byte(bench, size, NO_LIMIT, [end])
    with members(bench, "at-once") as ours:
        memory_of_uploads(bench, ours, size // (10 * BLOCK) * BLOCK)


def memory_of_uploads(bench, ours, size):
    """A member keeps pieces of them, not the bodies: the one that takes them, and those that copy."""
    taker = Member(ours.leader())
    before = peak = [resident_mb(pid) for pid in ours.pids()]
    with concurrent.futures.ThreadPoolExecutor(16) as pool:
        senders = [pool.submit(upload, taker, f"at-once-{number}", size) for number in range(16)]
        while concurrent.futures.wait(senders, timeout=0.05).not_done:
            peak = [max(most, resident_mb(pid)) for most, pid in zip(peak, ours.pids())]
    for sender in senders:
        sender.result()
    bench.table.add(f"memory that 16 uploads of {sized(size)} at once add to a member", "MB",
                    [most - least for most, least in zip(peak, before)], goal=("worst", "<=", 32))
