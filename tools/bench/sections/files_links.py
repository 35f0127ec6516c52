"""Files on members with links of a given rate between them: namespaces and token buckets, so root alone."""
import contextlib
import threading
import time

from file_client import BLOCK, Member, since, sized, upload
from file_peers import Nginx, PlainStream, Rsync, sync_disk
from file_rig import Writes, add_last_byte, is_root, members, quiet_p99, three_readers, timed_uploads, usual_size
from netns import Hosts

GIGABIT = "1 Gbit/s"


def files_links(bench):
    """Files on links of 1 Gbit/s: uploads beside a plain TLS stream and nginx with rsync; downloads from one and three."""
    if not is_root():
        return
    with gigabit_hosts() as hosts, members(bench, "ours", hosts=hosts) as ours:
        until_safe(bench, hosts, ours)
        size = (10 if bench.options.quick else 100) * 10**6
        add_last_byte(bench, size, GIGABIT, timed_uploads(ours, size, bench.options.rounds)[1])
        from_three(bench, ours, f"{size}-0", size)


@contextlib.contextmanager
def gigabit_hosts():
    """The client's link has that rate too, and a member that passes bytes on to two others has one link for both."""
    with Hosts(3) as hosts:
        hosts.limit_ports("1gbit")
        yield hosts


def put_then_rsync(nginx, rsync, name, size):
    """Milliseconds until two hosts have it synced. The first one syncs while rsync sends."""
    began = time.monotonic()
    upload(nginx, name, size)
    syncing = threading.Thread(target=sync_disk, args=(nginx.root,))
    syncing.start()
    rsync.take(nginx.files, nginx.inside, "--whole-file")
    syncing.join()
    taken = since(began)
    assert (rsync.files / name).stat().st_size == size
    for peer in (nginx, rsync):
        (peer.files / name).unlink()
    return taken


def until_safe(bench, hosts, ours):
    size, plain, glued = usual_size(bench), [], []
    with contextlib.ExitStack() as running:
        stream = running.enter_context(PlainStream(bench.work / "stream", hosts, 1))
        pair = Nginx.installed() and Rsync.installed() and [running.enter_context(kind(bench.work / kind.__name__, hosts, number))
                                                           for number, kind in ((1, Nginx), (2, Rsync))]

        def peers(name):
            plain.append(upload(stream, name, size)[0])
            if pair:
                glued.append(put_then_rsync(*pair, name, size))
            sync_disk(bench.work)
        taken, ends = timed_uploads(ours, size, bench.options.rounds, peers)
    shown = f"upload of {sized(size)} until durable, {GIGABIT}"
    bench.table.add(shown, "ms", taken, plain, ("ratio", "<=", 1.1), peer="one TLS stream to a synced file")
    if glued:
        bench.table.add(shown, "ms", taken, glued, peer="nginx, then rsync to one other host")
    add_last_byte(bench, size, GIGABIT, ends)


def from_three(bench, ours, name, size):
    """Each member gives out its own copy over its own link."""
    spread, one = three_readers(ours, name, size, bench.options.rounds)
    bench.table.add(f"three downloads from three members, {GIGABIT}", "MB/s", spread, one, ("ratio", ">=", 2), peer="from one")


def terms(ours):
    return max(node.client().call("GET", "system/consensus/health")["Term"] for node in ours.nodes)


def files_narrow(bench):
    """500 MB to members that send one another 10 Mbit/s: other writes go on (PRE-05). Long, but it needs hardly any CPU."""
    if not is_root():
        return
    size = (10 if bench.options.quick else 500) * 10**6
    # Names and addresses of its own, so that it can run beside other sections.
    with Hosts(3, "narrow", "10.213.78") as hosts, members(bench, "ours", hosts=hosts) as ours:
        ours.fill(10, 64)
        hosts.limit_between("10mbit")
        quiet, before = quiet_p99(ours, bench.options.seconds * 2), terms(ours)
        with Writes(ours) as writes:
            taken, end = upload(Member(ours.leader()), "narrow", size, buffered=BLOCK // 16)
        elections = terms(ours) - before
    bench.table.add(f"p99 of object puts during {sized(size)}, 10 Mbit/s", "ms", [writes.p99()], [quiet],
                    ("value", "<=", round(quiet + 40, 1)), peer="without an upload")
    bench.table.add("  puts that failed", "", [writes.failed], goal=("value", "<=", 0), note=f"of {len(writes.taken)}")
    bench.table.add("  elections", "", [elections], goal=("value", "<=", 0))
    bench.table.add("  rate of the upload", "Mb/s", [size * 8 / 1000 / taken])
    add_last_byte(bench, size, "10 Mbit/s", [end])


def large_entries(bench):
    """Objects of 7.5 MiB to members that send one another 100 Mbit/s: heartbeats do not wait behind them."""
    if not is_root():
        return
    size, taken, failed = 7680 * 1024, [], 0
    with Hosts(3, "large", "10.213.79") as hosts, members(bench, "ours", hosts=hosts) as ours:
        ours.fill(1, 64)
        hosts.limit_between("100mbit")
        follower = next(node for node in ours.nodes if node is not ours.leader())
        before, carried = terms(ours), hosts.carried(follower.host)
        for number in range(bench.options.rounds):
            with contextlib.closing(ours.writer(ours.leader(), 30)) as put:
                began = time.monotonic()
                failed += not put("bench-1", "ab"[number % 2] * size)  # no delta is smaller
                taken.append(since(began))
        ours.cluster.wait_at_rest(60)
        elections, carried = terms(ours) - before, hosts.carried(follower.host) - carried
    bench.table.add("put of 7.5 MiB, 100 Mbit/s", "ms", taken)
    bench.table.add("  puts that failed", "", [failed], goal=("value", "<=", 0), note=f"of {len(taken)}")
    bench.table.add("  elections", "", [elections], goal=("value", "<=", 0))
    bench.table.add("  bytes to a follower, a byte put", "", [carried / size / len(taken)], goal=("value", "<=", 1.5))
