"""Two servers and a person: Holdfast's synchronous pair beside PostgreSQL's."""
import contextlib
import time

from generated_load import generate
from load import Probe
from standby_peers import POSTGRES, HoldfastPair, PostgresPair

KEYS, VALUE = 1000, 64
LARGE = 8192
PAUSE_LIMIT = 6.0
WITH_TLS = "postgresql with TLS"


def standby(bench):
    """A synchronous pair: commits, switch-over, promotion, first copy, a standby that hangs; beside PostgreSQL."""
    if not (POSTGRES / "pg_basebackup").exists():
        print("skipped: PostgreSQL 15 is missing; run tools/deps.sh bench")
        return
    if not replicates(bench):
        print("skipped: this version has no synchronous replication")
        return
    commits(bench)
    trials = 2 if bench.options.quick else 5
    compare(bench, "planned switchover, time without a write", switch_gap, trials, ("ratio", "<=", 0.5))
    compare(bench, "promotion after a kill, command to first write", promotion, trials, ("ratio", "<=", 1.0))
    first_copy(bench)
    pauses = []
    for number in range(trials):
        with pair(bench, f"hang-{number}") as (ours, _):
            pauses.append(1000 * pause_of_writers(ours))
    bench.table.add("writers' pause when the standby hangs", "ms", pauses, goal=("worst", "<=", 2200),
                    note="PostgreSQL waits until somebody changes its configuration")


def replicates(bench):
    system = HoldfastPair(bench.daemon, bench.work / "trial")
    try:
        system.start()
        return True
    except AssertionError as error:
        if "no synchronous replication" in str(error):
            return False
        raise
    finally:
        system.stop()


@contextlib.contextmanager
def pair(bench, name, objects=KEYS, size=VALUE, copied=True):
    """Both systems, with the same data."""
    ours, theirs = HoldfastPair(bench.daemon, bench.work / name), PostgresPair()
    try:
        for system in (ours, theirs):
            system.start()
            system.fill(objects, size)
            if copied:
                system.copy()
        yield ours, theirs
    finally:
        ours.stop()
        theirs.stop()


@contextlib.contextmanager
def postgres_with_tls(objects=KEYS, size=VALUE):
    """Holdfast cannot do without TLS. These rows show what that costs the peer; the goals are set against it without."""
    system = PostgresPair(tls=True)
    try:
        system.start().fill(objects, size)
        yield system
    finally:
        system.stop()


def commits(bench):
    """Neither side's clock runs while its clients connect."""
    with pair(bench, "commits") as (ours, theirs), postgres_with_tls() as secure:
        secure.copy()
        for name, clients, field, unit, goal in [("commit, 1 client, p50", 1, "p50_us", "us", ("ratio", "<=", 1.0)),
                                                 ("commits, 64 clients", 64, "rate", "/s", ("ratio", ">=", 1.5))]:
            mine, other, with_tls = [], [], []
            for _ in range(bench.options.rounds):
                mine.append(generate(ours, connections=clients, seconds=bench.options.seconds, keys=KEYS, value=VALUE,
                                     authorization=ours.leader().authorization)[field])
                other.append(theirs.load(clients, bench.options.seconds, KEYS, VALUE)[field])
                with_tls.append(secure.load(clients, bench.options.seconds, KEYS, VALUE)[field])
            bench.table.add(name, unit, mine, other, peer=theirs.name)
            bench.table.add(name, unit, mine, with_tls, goal, peer=WITH_TLS)


def compare(bench, name, trial, trials, goal):
    got = ([], [])
    for number in range(trials):
        with pair(bench, f"{trial.__name__}-{number}") as both:
            for samples, system in zip(got, both):
                samples.append(1000 * trial(system))
    bench.table.add(name, "ms", *got, goal, peer=PostgresPair.name)


def switch_gap(system):
    probe = Probe(system.writer, system.nodes)
    try:
        probe.first_after(time.monotonic())
        began = time.monotonic()
        system.switch()
        changed = time.monotonic()
        return probe.longest_gap(began, changed + probe.first_after(changed))
    finally:
        probe.stop()


def promotion(system):
    system.kill_active()
    probe = Probe(system.writer, system.nodes[1:])
    try:
        began = time.monotonic()
        system.promote()
        return probe.first_after(began)
    finally:
        probe.stop()


def first_copy(bench):
    """From an empty standby to one that is waited for."""
    megabytes = 32 if bench.options.quick else 1024
    with pair(bench, "copy", megabytes * (1 << 20) // LARGE, LARGE, copied=False) as both:
        taken = [system.copy() for system in both]
    bench.table.add(f"first copy of {megabytes} MB", "s", taken[:1], taken[1:], peer=PostgresPair.name)
    with postgres_with_tls(megabytes * (1 << 20) // LARGE, LARGE) as secure:
        bench.table.add(f"first copy of {megabytes} MB", "s", taken[:1], [secure.copy()], peer=WITH_TLS)


def pause_of_writers(system):
    """One writer that waits patiently, so that nothing but the answer ends its pause."""
    put = system.writer(system.nodes[0], PAUSE_LIMIT)
    assert put("pause", "before")
    system.hang_standby()
    longest, end = 0.0, time.monotonic() + PAUSE_LIMIT
    while time.monotonic() < end:
        began = time.monotonic()
        assert put("pause", f"{began}")
        longest = max(longest, time.monotonic() - began)
    put.close()
    return longest
