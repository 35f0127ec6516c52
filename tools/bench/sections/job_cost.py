"""What a job costs three members, by the size of its machine."""
import contextlib
import json
import re
import time
from typing import Any

from fleet_tools import INVENTORY, PACK, count_of, for_each_machine, machine, upload_iso, uuid_of
from lineup import BEFORE, OURS, column
from systems import Holdfast, cpu_seconds, wait_for
from wire import Connection, Conversation, converse, request

AGENTS = 32
TASKS = [f"task-{number}" for number in range(5)]
CONTENT = {**PACK, "sections": {**PACK["sections"], "tasks": {name: {"Name": name} for name in TASKS},
                                "stages": {"install": {"Name": "install", "BootEnv": "linux", "Tasks": TASKS}}}}
LOG_LINE = b"the task has made progress\n"
JOB_UUID = re.compile(rb'"Uuid":"([^"]+)"')
RUNNING, FINISHED = (json.dumps([{"op": "replace", "path": "/State", "value": state}]).encode() for state in ("running", "finished"))


def agents(tokens: list[tuple[str, str]]) -> Conversation:
    """Runs the workflows of these machines, one after another."""
    def ask(message: bytes, expected: int) -> Any:
        status, body = yield message
        assert status == expected, f"{message.splitlines()[0]!r}: {status} {body[:200]!r}"
        return body

    for uuid, token in tokens:
        poll = request("GET", f"machines/{uuid}", token)
        next_job = request("POST", "jobs", token, json.dumps({"Machine": uuid}).encode())
        for _ in TASKS:
            yield from ask(poll, 200)
            job = "jobs/" + JOB_UUID.findall((yield from ask(next_job, 201)))[0].decode()
            yield from ask(request("PATCH", job, token, RUNNING), 200)
            yield from ask(request("PUT", f"{job}/log", token, LOG_LINE, "Content-Type: application/octet-stream"), 204)
            yield from ask(request("PATCH", job, token, FINISHED), 200)


def log_bytes(node: Any) -> int:
    """A log file ends in preallocated zeros, and no record does."""
    files = list(node.wal.glob("log.*"))
    assert len(files) == 1, "the log was compacted, so its size no longer tells what was written"
    with files[0].open("rb") as file:
        start = int(file.seek(max(0, files[0].stat().st_size - (8 << 20))))
        return start + len(file.read().rstrip(b"\0"))


def start(stack: contextlib.ExitStack, bench: Any, daemon: str) -> Any:
    system = Holdfast(daemon, stack.enter_context(bench.folder()), 3)
    stack.callback(system.stop)
    for node in system.nodes:
        node.extra += ["--log-limit", "1GiB"]
    client = system.start().leader().client()
    upload_iso(client)
    client.call("POST", "contents", CONTENT)
    return system


def measure(system: Any, count: int, params: dict[str, Any]) -> dict[str, float]:
    node, tokens = system.leader(), {}

    def create(client: Any, number: int) -> None:
        uuid = uuid_of(number)
        client.request("POST", "machines", {**machine(number), "Params": params})
        tokens[uuid] = client.call("GET", f"machines/{uuid}/token")["Token"]

    def totals() -> tuple[int, float]:
        wait_for(lambda: len(set(map(log_bytes, system.nodes))) == 1, 60, "the members to have the same log")
        return log_bytes(node), sum(map(cpu_seconds, system.pids()))

    for_each_machine([node], count, create)
    with contextlib.ExitStack() as stack:
        lanes = [(stack.enter_context(contextlib.closing(Connection(node))), agents(list(tokens.items())[lane::AGENTS]))
                 for lane in range(AGENTS)]
        before = totals()
        began, own_cpu = time.monotonic(), time.process_time()
        converse(lanes)
        seconds, own_cpu = time.monotonic() - began, time.process_time() - own_cpu
        written, cpu = (after - earlier for after, earlier in zip(totals(), before, strict=True))
    assert count_of(node.client(), "machines?WorkflowComplete=true") == count, "a workflow is not complete"
    jobs = count * len(TASKS)
    return {"rate": jobs / seconds, "bytes": written / jobs, "cpu": 1000 * cpu / jobs, "cores": own_cpu / seconds}


def job_cost(bench: Any) -> None:
    """Agents' jobs per second, and log bytes and CPU per job, with and without 29 KB of params."""
    count = 96 if bench.options.quick else 960
    daemons = {label: daemon for label, daemon in ((OURS, bench.daemon), (BEFORE, bench.baseline)) if daemon}
    for size, params in (("29 KB", {"inventory": INVENTORY, "rack": 1}), ("small", {"rack": 1})):
        runs: dict[str, list[dict[str, float]]] = {label: [] for label in daemons}
        for number in range(bench.options.rounds):
            for label in list(daemons)[::-1 if number % 2 else 1]:
                with contextlib.ExitStack() as stack:
                    runs[label].append(measure(start(stack, bench, daemons[label]), count, params))
        note = "generator: " + " | ".join(f"{max(cores):.2f} cores" for cores in column(runs, "cores").values())
        for name, unit, field in (("jobs", "/s", "rate"), ("log per job", "bytes", "bytes"), ("CPU per job", "ms", "cpu")):
            samples = column(runs, field)
            bench.table.add(f"{size} machines: {name}", unit, samples[OURS], samples.get(BEFORE), peer=BEFORE, note=note)
            note = ""
