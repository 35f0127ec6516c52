"""The queries of the fleet section, for Holdfast and for PostgreSQL."""
import json
import re
import statistics
import time
from typing import Any, NamedTuple

from fleet_tools import INVENTORY, mac_of
from systems import cpu_seconds

REPEATS = 100


class Query(NamedTuple):
    name: str
    path: str
    sql: str
    body: dict[str, Any] | None = None
    goal: float = 1  # times PostgreSQL's latency


QUERIES = [
    Query("page of 100 by name", "machines?sort=Name&offset=500&limit=100",
          "SELECT doc, params FROM machines ORDER BY doc->>'Name' OFFSET 500 LIMIT 100"),
    Query("slim page of 100 by name", "machines?slim=Params&sort=Name&offset=500&limit=100",
          "SELECT doc FROM machines ORDER BY doc->>'Name' OFFSET 500 LIMIT 100"),
    Query("slim page of 100, field filter", "machines?slim=Params&Runnable=true&limit=100",
          "SELECT doc FROM machines WHERE doc->>'Runnable' = 'true' ORDER BY id LIMIT 100"),
    Query("slim page of 100, param filter", "machines?slim=Params&rack=7&limit=100",
          "SELECT doc FROM machines WHERE params->>'rack' = '7' ORDER BY id::text LIMIT 100",  # the cast selects the index
          goal=1.5),
    Query("whoami", "whoami", f"SELECT id FROM machines WHERE doc->'HardwareAddrs' ? '{mac_of(77)}'", {"MacAddrs": [mac_of(77)]}),
    Query("allocate one", "pools/default/allocateMachines",
          "UPDATE machines SET doc = doc || jsonb_build_object('PoolStatus', 'InUse', 'PoolAllocated', true) WHERE id = "
          "(SELECT id FROM machines WHERE doc->>'Pool' = 'default' AND doc->>'PoolStatus' = 'Free' ORDER BY id LIMIT 1 "
          "FOR UPDATE SKIP LOCKED) RETURNING id", {}),
]
INDEXES = ["((doc->>'Name'))", "((doc->>'Runnable'), id)", "((params->>'rack'), (id::text))", "USING gin ((doc->'HardwareAddrs'))",
           "((doc->>'Pool'), (doc->>'PoolStatus'), id)"]


def load_postgres(server: Any, machines: list[dict[str, Any]]) -> None:
    """Params get a column of their own, so that PostgreSQL does not read them unless a query does."""
    rows = "\n".join(map(json.dumps, machines))
    script = f"""CREATE TEMP TABLE given (doc jsonb); COPY given FROM STDIN;\n{rows}\n\\.
        CREATE TABLE machines (id uuid PRIMARY KEY, doc jsonb, params jsonb);
        INSERT INTO machines
          SELECT (doc->>'Uuid')::uuid, doc - 'Params', doc->'Params' || '{json.dumps({"inventory": INVENTORY})}' FROM given;
        {"".join(f"CREATE INDEX ON machines {index};" for index in INDEXES)}
        VACUUM ANALYZE; CHECKPOINT;"""
    server.run("psql", *server.where(), "-q", "-v", "ON_ERROR_STOP=1", "postgres", input=script)


def postgres_ms(server: Any, query: Query) -> float:
    assert server.query(query.sql), f"PostgreSQL returned no row for {query.name}"
    output = server.run("pgbench", *server.where(), "-n", "-t", str(REPEATS), "-f", "-", "postgres", input=query.sql + ";")
    return float(re.findall(r"latency average = ([\d.]+)", output)[0])


def holdfast_ms(system: Any, query: Query) -> tuple[float, float]:
    """The mean latency, and the CPU time of all members for one request."""
    client = system.leader().client()

    def ask() -> float:
        began = time.perf_counter()
        status, _, data = client.request("GET" if query.body is None else "POST", "/api/v3/" + query.path, query.body)
        taken = time.perf_counter() - began
        assert status == 200 and b'"Uuid"' in data, f"{query.name}: {status} {data[:200]!r}"
        return taken

    ask()
    before = sum(map(cpu_seconds, system.pids()))
    latency = statistics.mean(ask() for _ in range(REPEATS))
    return 1000 * latency, 1000 * (sum(map(cpu_seconds, system.pids())) - before) / REPEATS
