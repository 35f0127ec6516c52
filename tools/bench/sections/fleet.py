"""Fleets of machines with 29 KB of params each, on three members."""
import itertools
import time
from typing import Any

from fleet_queries import QUERIES, holdfast_ms, load_postgres, postgres_ms
from fleet_tools import count_of, create_fleet, for_each_machine, uuid_of
from standby_peers import PostgresPair
from systems import Holdfast, resident_mb, wait_for

CONCURRENT_AGENTS = 32
LOG_LINE = b"the task has made progress\n"


def compare_queries(bench: Any, system: Any, count: int) -> dict[str, list[float]]:
    """Returns the CPU times by query."""
    postgres, cpu = PostgresPair(tls=True), {}
    try:
        server = postgres.start().nodes[0]
        load_postgres(server, system.leader().client().call("GET", "machines?params=rack"))
        postgres.copy()
        for query in QUERIES:
            runs = [(*holdfast_ms(system, query), postgres_ms(server, query)) for _ in range(bench.options.rounds)]
            ours, cpu[query.name], theirs = ([run[column] for run in runs] for column in range(3))
            bench.table.add(f"{count:,}: {query.name}", "ms", ours, theirs, ("ratio", "<=", query.goal), "PostgreSQL")
    finally:
        postgres.stop()
    return cpu


def measure_memory(bench: Any, system: Any, count: int) -> None:
    size = len(system.leader().client().request("GET", f"/api/v3/machines/{uuid_of(0)}")[2])
    bench.table.add(f"{count:,}: resident memory of a member", "MiB", list(map(resident_mb, system.pids())), [count * size / 2**20],
                    ("ratio", "<=", 1.3), "its JSON")


def run_agents(bench: Any, system: Any, count: int) -> None:
    """Each machine's agent polls, runs one job and appends to its log. The active member is killed half-way."""
    active = system.leader()
    jobs, finished = {}, []

    def agent(client: Any, number: int) -> None:
        if number == count // 2:
            active.kill()
        own = f"machines/{uuid_of(number)}"
        token = {"Authorization": "Bearer " + client.call("GET", f"{own}/token")["Token"]}
        client.request("GET", own, None, token)
        job = jobs[number] = "jobs/" + client.call("POST", "jobs", {"Machine": uuid_of(number)}, token)["Uuid"]
        client.request("PATCH", job, [{"op": "replace", "path": "/State", "value": "running"}], token)
        client.request("PUT", f"{job}/log", LOG_LINE, {**token, "Content-Type": "application/octet-stream"})
        client.request("PATCH", job, [{"op": "replace", "path": "/State", "value": "finished"}], token)
        finished.append(time.monotonic())

    def check_log(client: Any, number: int) -> None:
        assert client.request("GET", f"{jobs[number]}/log").count(LOG_LINE) == 1, f"{jobs[number]}: an append is lost or repeated"

    began = time.monotonic()
    for_each_machine(sorted(system.nodes, key=lambda node: node is not active), count, agent, CONCURRENT_AGENTS)
    for_each_machine([system.leader()], count, check_log)
    for query in ("jobs", "jobs?State=finished", "machines?WorkflowComplete=true"):
        assert count_of(system.leader().client(), query) == count, f"{query}: not one for each machine"
    bench.table.add(f"{count:,}: agents' jobs through a failover", "/s", [count / (max(finished) - began)])
    bench.table.add(f"{count:,}: longest time without a finished job", "ms",
                    [1000 * max(after - before for before, after in itertools.pairwise(sorted(finished)))])


def delete_iso(bench: Any, system: Any, count: int) -> None:
    client = system.leader().client()

    def revision() -> str:
        return str(client.request("GET", f"/api/v3/machines/{last}")[1].get("etag", before))

    last = max(map(uuid_of, range(count)))
    before = client.request("GET", f"/api/v3/machines/{last}")[1]["etag"]
    began = time.monotonic()
    client.call("DELETE", "isos/linux.iso")
    bench.table.add(f"{count:,}: deleting the ISO that all use", "ms", [1000 * (time.monotonic() - began)])
    wait_for(lambda: revision() != before, 600, "the last machine to be rewritten", step=0.1)
    bench.table.add(f"{count:,}: until the last machine's event", "s", [time.monotonic() - began])


def fleet(bench: Any) -> None:
    """Queries beside PostgreSQL, memory, and agents through a failover, with 2,000 and 20,000 machines."""
    small, large = (1000, 2000) if bench.options.quick else (2000, 20000)
    cpu = {}
    for count in (small, large):
        with bench.folder() as folder:
            system = Holdfast(bench.daemon, folder, 3)
            try:
                create_fleet(system.start().leader(), count)
                cpu[count] = compare_queries(bench, system, count)
                measure_memory(bench, system, count)
                run_agents(bench, system, count)
                delete_iso(bench, system, count)
            finally:
                system.stop()
    for name, times in cpu[large].items():
        bench.table.add(f"{large:,}: CPU for {name}", "ms", times, cpu[small][name], ("ratio", "<=", 1.5), f"{small:,} machines")
