"""How the cost of a request grows: with fewer keys and more objects."""
import json
import operator
import time

from generated_load import create, generate
from lineup import Lineup, column, combined
from systems import resident_mb
from tls_peers import GrpcEtcd

KEYS = 1000
DESCRIPTION, OBJECT = 210, 410  # bytes: a profile with such a description and six digits in its name has so much JSON
CONFLICT = 409


def conflicts(runs):
    return {label: [run["refused"].get(CONFLICT, 0) for run in side] for label, side in runs.items()}


def hot_key(bench):
    """64 clients that write 1, 8 and 1,000 keys: successful puts, and how many are refused with 409."""
    with Lineup(bench) as lineup:
        lineup.fill(KEYS)
        counts = (KEYS, 8, 1)
        runs = lineup.in_turns(*(lineup.load(keys=keys, tolerated=[CONFLICT]) for keys in counts))
        for keys, run in zip(counts, runs):
            lineup.load_row(f"put, 64 clients, {keys} key(s)", "/s", run, "rate")
            lineup.row("  answered 409, in a run", "", conflicts(run), ("worst", "<=", 0))
            lineup.row("  CPU a request", "us", column(run, "cpu_us"))
        lineup.row(f"rate of one key over that of {KEYS}", "%",
                   combined(lambda one, many: 100 * one / many, column(runs[-1], "rate"), column(runs[0], "rate")),
                   ("value", ">=", 70))


def settled_mb(bench, lineup):
    time.sleep(0 if bench.options.quick else 12)  # until a snapshot is written and the allocator has returned what is free
    return lineup.each(lambda system: [resident_mb(system.pids()[0])])


def check_lists(system):
    """A list that is fast because it is wrong must not pass."""
    client = system.leader().client(timeout=60)
    for query, count in (("Name=bench-7", 1), ("limit=100", 100)):
        found = client.call("GET", f"profiles?{query}")
        assert len(found) == count, f"?{query} gives {len(found)} objects: {json.dumps(found)[:100]}"
    size = len(client.request("GET", "/api/v3/profiles/bench-7")[2]) + 5
    assert size == OBJECT, f"the objects have {size} bytes, not {OBJECT}"
    client.close()


def lookup_rows(lineup, count, judged):
    lineup.each(check_lists)
    seconds = lineup.bench.options.seconds / 6
    get, by_name, page = lineup.in_turns(*(lineup.load(mode="get", connections=1, keys=count, query=query, seconds=seconds)
                                           for query in ("", "Name={}", "limit=100")))
    lineup.row("  GET, p50", "us", column(get, "p50_us"))
    lineup.row("  ?Name=x, p50", "us", column(by_name, "p50_us"))
    lineup.row("  ?Name=x over GET", "x", combined(operator.truediv, column(by_name, "p50_us"), column(get, "p50_us")),
               ("value", "<=", 2) if judged else "")
    lineup.row("  a page of 100, p50", "us", column(page, "p50_us"))


def put_rows(many, few, count, judged):
    """Beside daemons that stay at 1,000 objects, since the machine's speed drifts while the others are filled."""
    twin = {system: few.systems[label] for label, system in many.systems.items() if label in few.systems}
    seconds = many.bench.options.seconds / 3
    large, small = many.in_turns(many.load(keys=count, value=DESCRIPTION, seconds=seconds),
                                 lambda system: generate(twin[system], value=DESCRIPTION, seconds=seconds))
    many.row("  CPU a put, 64 clients", "us", column(large, "cpu_us"))
    many.row(f"  over that with {KEYS} objects", "%",
             combined(lambda one, other: 100 * one / other, column(large, "cpu_us"), column(small, "cpu_us")),
             ("value", "<=", 110) if judged else "")


def sizes_of(bench):
    most = bench.options.objects or (3000 if bench.options.quick else 1_000_000)
    return [count for count in (10_000, 100_000, 1_000_000) if count < most] + [most]


def objects(bench):
    """With 10,000, 100,000 and 1,000,000 objects (--objects): memory, CPU a put, ?Name=x and a page of 100."""
    sizes = sizes_of(bench)
    with Lineup(bench) as many, Lineup(bench) as few:
        few.fill(KEYS, value=DESCRIPTION)
        for held, count in zip([0] + sizes, sizes):
            many.fill(count, first=held + 1, value=DESCRIPTION)
            many.row(f"{count} objects: resident", "MB", settled_mb(bench, many))
            put_rows(many, few, count, count == sizes[-1])
            lookup_rows(many, count, count == sizes[-1])


def objects_etcd(bench):
    """By how much memory grows with 1,000,000 objects (--objects), beside etcd with values of the same size."""
    count, etcd = sizes_of(bench)[-1], GrpcEtcd.label()
    with Lineup(bench) as lineup:
        lineup.add(etcd, GrpcEtcd)
        empty = lineup.each(lambda system: [resident_mb(system.pids()[0])])
        lineup.each(lambda system: create(system, count, value=OBJECT if system.name == "etcd" else DESCRIPTION))
        added = combined(lambda full, none: (full - none) * (1 << 20) / count, settled_mb(bench, lineup), empty)
        lineup.row(f"resident memory per object, of {count}", "B", added)
