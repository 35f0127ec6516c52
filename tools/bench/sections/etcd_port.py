"""Holdfast's etcd port beside etcd: three members each, TLS, and the same gRPC client."""
import json
import pathlib
import statistics
import time
from typing import Any, Self

from lineup import Lineup, column, combined
from sections.peers import CPU, KEYS, add_etcd, best_of_both
from systems import Holdfast, free_port, resident_mb

from harness import Client

MEMBERS = 3
WATCH_CONNECTIONS, WATCH_STREAMS = 100, 10
STORED_KEYS, STORED_VALUE = 100_000, 256
SETTLE_SECONDS = 12  # until a snapshot is written and the allocators have returned free memory
ACCOUNT = {"name": "bench", "password": "bench-password"}


class EtcdPort(Holdfast):  # type: ignore[misc]
    """Its client logs in with an account that has only etcd claims."""

    protocol = "grpc"

    def __init__(self, daemon: str, root: pathlib.Path, count: int) -> None:
        super().__init__(daemon, root, count)
        self.port, self.token = free_port(), ""
        for node in self.nodes:
            node.extra += ["--etcd-port", str(self.port)]

    def start(self) -> Self:
        super().start()
        active, name = self.leader(), ACCOUNT["name"]
        api = active.client()
        api.call("POST", "roles", {"Name": name, "Claims": [{"scope": "etcd", "action": "get,list,update,delete", "specific": "*"}]})
        api.call("POST", "users", {"Name": name, "Roles": [name]})
        api.call("PUT", f"users/{name}/password", {"Password": ACCOUNT["password"]})
        status, _, body = Client(active.address, self.port, authorization="").request("POST", "/v3/auth/authenticate", ACCOUNT)
        assert status == 200, f"Authenticate: {status} {body!r}"
        self.token = json.loads(body)["token"]
        return self

    def target(self, node: Any) -> dict[str, Any]:
        return {"protocol": self.protocol, "address": node.address, "port": self.port, "token": self.token}


def request_rows(lineup: Any, etcd: str) -> None:
    lineup.fill(KEYS)
    for mode, name in (("put", "put"), ("get", "linearizable get")):
        lone, many = lineup.in_turns(lineup.load(mode=mode, connections=1, seconds=lineup.bench.options.seconds / 3),
                                     best_of_both(lineup, mode=mode))
        lineup.load_row(f"{name}, 1 client, p50", "us", lone, "p50_us", goals={etcd: ("ratio", "<=", 0.6)})
        lineup.load_row(f"{name}, 64 clients", "/s", many, "rate")
        lineup.row(CPU, "us", column(many, "cpu_us"), goals={etcd: ("ratio", "<=", 0.33)})


def watch_rows(lineup: Any, etcd: str) -> None:
    runs, = lineup.in_turns(lineup.load(mode="watch", connections=WATCH_CONNECTIONS, streams=WATCH_STREAMS))
    name = f"put until {WATCH_CONNECTIONS * WATCH_STREAMS:,} watchers have it, p50"
    lineup.load_row(name, "us", runs, "p50_us", goals={etcd: ("ratio", "<=", 1)})
    lineup.row("  CPU per put, all members", "us", column(runs, "cpu_us"))


def memory_row(lineup: Any, etcd: str) -> None:
    options = lineup.bench.options
    count = options.objects or (3000 if options.quick else STORED_KEYS)

    def resident() -> Any:
        time.sleep(0 if options.quick else SETTLE_SECONDS)
        return lineup.each(lambda system: [statistics.mean(map(resident_mb, system.pids()))])
    empty = resident()
    lineup.fill(count, value=STORED_VALUE)
    added = combined(lambda after, before: (after - before) * (1 << 20) / count, resident(), empty)
    lineup.row(f"resident memory per key, of {count:,}", "B", added, goals={etcd: ("ratio", "<=", 0.7)})


def etcd_port(bench: Any) -> None:
    """The etcd port of three members beside etcd: puts, gets, delivery to 1,000 watchers, memory per key."""
    with Lineup(bench, MEMBERS, kind=EtcdPort) as lineup:
        etcd = add_etcd(lineup)
        request_rows(lineup, etcd)
        watch_rows(lineup, etcd)
    with Lineup(bench, MEMBERS, kind=EtcdPort) as lineup:  # new clusters, which have no history
        memory_row(lineup, add_etcd(lineup))
