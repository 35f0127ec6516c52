"""Holdfast beside its peers by their own protocols, all over TLS and under the same generator."""
from generated_load import generate
from lineup import BEFORE, Lineup, column
from tls_peers import GrpcEtcd, Nats, Redis

KEYS = 1000


def add_etcd(lineup):
    """Returns the label."""
    label = GrpcEtcd.label()
    lineup.add(label, lambda folder: GrpcEtcd(folder, lineup.members))
    return label


def best_of_both(lineup, **settings):
    """etcd's own client sends all calls over one connection, its benchmark over many: gRPC gets the better of the two."""
    seconds = lineup.bench.options.seconds

    def work(system):
        if system.protocol != "grpc":
            return generate(system, seconds=seconds, **settings)
        return max((generate(system, seconds=seconds / 2, connections=count, streams=64 // count, **settings) for count in (1, 64)),
                   key=lambda run: run["rate"])
    return work


def compare(lineup, modes, lone_goals=None, goal="", goals=None):
    lineup.fill(KEYS)
    for mode in modes:
        name, judged = {"put": "put", "get": "linearizable get"}[mode], mode == "put"
        lone, many = lineup.in_turns(lineup.load(mode=mode, connections=1, seconds=lineup.bench.options.seconds / 3),
                                     best_of_both(lineup, mode=mode))
        lineup.load_row(f"{name}, 1 client, p50, {lineup.members} member(s)", "us", lone, "p50_us", goals=judged and lone_goals)
        lineup.load_row(f"{name}, 64 clients, {lineup.members} member(s)", "/s", many, "rate", goal if judged else "", judged and goals)
        lineup.row("  CPU per request, all members", "us", column(many, "cpu_us"))


def grpc(bench):
    """One member beside etcd over gRPC: puts and linearizable gets of 1 and 64 clients."""
    with Lineup(bench) as lineup:
        etcd = add_etcd(lineup)
        compare(lineup, ("put", "get"), {BEFORE: ("ratio", "<=", 1.05), etcd: ("ratio", "<=", 0.5)},
                goals={etcd: ("ratio", ">=", 2)})


def grpc_three(bench):
    """The same with three members."""
    with Lineup(bench, 3) as lineup:
        etcd = add_etcd(lineup)
        compare(lineup, ("put", "get"), {etcd: ("ratio", "<=", 0.5)}, goals={etcd: ("ratio", ">=", 4)})


def nats(bench):
    """Puts of three members beside NATS JetStream with three replicas, which does not sync before it answers."""
    with Lineup(bench, 3) as lineup:
        lineup.add(Nats.label(), Nats)
        compare(lineup, ("put",))


def redis(bench):
    """Puts of one member beside Redis with appendfsync always."""
    with Lineup(bench) as lineup:
        lineup.add(Redis.label(), Redis)
        compare(lineup, ("put",))
