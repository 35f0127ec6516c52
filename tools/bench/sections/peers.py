"""Holdfast beside its peers by their own protocols, all over TLS and under the same generator."""
from generated_load import generate
from lineup import Lineup, column
from tls_peers import GrpcEtcd, Nats, Redis

KEYS = 1000
CPU = "  CPU per request, all members"
HALF = ("ratio", "<=", 0.5)


def add_etcd(lineup):
    """Returns the label."""
    label = GrpcEtcd.label()
    lineup.add(label, lambda folder: GrpcEtcd(folder, lineup.members))
    return label


def use_keys(system):
    """Prepares Holdfast for a load of native keys instead of objects."""
    system.protocol = "kv"


def best_of_both(lineup, **settings):
    """etcd's own client sends all calls over one connection, its benchmark over many: gRPC gets the higher rate and the
    lower CPU time of the two. "cpu_us_of_64" is always that of 64 connections."""
    def work(system):
        counts = (1, 64) if system.protocol == "grpc" else (64,)
        runs = [generate(system, seconds=lineup.bench.options.seconds / len(counts), connections=count, streams=64 // count, **settings)
                for count in counts]
        return max(runs, key=lambda run: run["rate"]) | {"cpu_us": min(run["cpu_us"] for run in runs), "cpu_us_of_64": runs[-1]["cpu_us"]}
    return work


def compare(lineup, modes, put_goals=None):
    """`put_goals` hold for the latency and for the CPU time."""
    lineup.fill(KEYS)
    for mode in modes:
        name, goals = {"put": ("put", put_goals), "get": ("linearizable get", None)}[mode]
        lone, many = lineup.in_turns(lineup.load(mode=mode, connections=1, seconds=lineup.bench.options.seconds / 3),
                                     best_of_both(lineup, mode=mode))
        lineup.load_row(f"{name}, 1 client, p50, {lineup.members} member(s)", "us", lone, "p50_us", goals=goals)
        lineup.load_row(f"{name}, 64 clients, {lineup.members} member(s)", "/s", many, "rate")
        lineup.row(CPU, "us", column(many, "cpu_us"), goals=goals)


def grpc_three(bench):
    """Objects of three members beside etcd over gRPC: puts and linearizable gets of 1 and 64 clients."""
    with Lineup(bench, 3) as lineup:
        compare(lineup, ("put", "get"), {add_etcd(lineup): HALF})


def nats(bench):
    """Puts of three members beside NATS JetStream with three replicas, which does not sync before it answers."""
    with Lineup(bench, 3) as lineup:
        lineup.add(Nats.label(), Nats)
        compare(lineup, ("put",))


def redis(bench):
    """Key puts of one member beside Redis with appendfsync always."""
    with Lineup(bench, prepare=use_keys) as lineup:
        lineup.add(Redis.label(), Redis)
        compare(lineup, ("put",))
