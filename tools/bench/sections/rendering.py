"""The cost of rendering a job's actions, by fleet size."""
import contextlib
import statistics
import time
from collections.abc import Callable
from typing import Any

from fleet_tools import for_each_machine, mac_of, uuid_of
from systems import Holdfast, cpu_seconds

JOBS = 50
REQUESTS = 500
PREAMBLE = """#!/bin/sh
export RS_ENDPOINT={{.ApiURL}} RS_TOKEN={{.GenerateInfiniteToken}} RS_UUID={{.Machine.UUID}}
"""
SCRIPT = """{{template "preamble" .}}
hostname {{.Machine.ShortName}}.{{.Param "domain"}} # rack {{.Param "rack"}}
{{range .Param "packages"}}install {{. | squote}}
{{end}}{{if .ParamExists "proxy"}}export http_proxy={{.Param "proxy"}}{{end}}
"""
PACK = {"meta": {"Name": "rendering"}, "sections": {
    "params": {"domain": {"Name": "domain", "Schema": {"type": "string", "default": "example.com"}}},
    "profiles": {"site": {"Name": "site", "Params": {"packages": [f"package-{number}" for number in range(100)]}}},
    "templates": {"preamble": {"ID": "preamble", "Contents": PREAMBLE}},
    "tasks": {"configure": {"Name": "configure", "Templates": [{"Name": "script", "Contents": SCRIPT}]}}}}


def machine(number: int) -> dict[str, Any]:
    return {"Uuid": uuid_of(number), "Name": f"m{number:05}", "HardwareAddrs": [mac_of(number)], "Profiles": ["site"],
            "Tasks": ["configure"], "Runnable": True, "Params": {"rack": number % 20}}


def prepare(system: Any, count: int) -> Callable[[], tuple[float, float]]:
    """Creates the fleet. The result measures a request's mean latency and the daemon's CPU time for it, in microseconds."""
    node = system.start().leader()
    client = node.client()
    client.call("POST", "contents", PACK)
    for_each_machine([node], count, lambda lane, number: lane.request("POST", "machines", machine(number)))
    client.close()
    jobs = []
    for number in range(0, count, count // JOBS):
        token = {"Authorization": "Bearer " + client.call("GET", f"machines/{uuid_of(number)}/token")["Token"]}
        jobs.append((number, client.call("POST", "jobs", {"Machine": uuid_of(number)}, token)["Uuid"], token))

    def ask(number: int, job: str, token: dict[str, str]) -> float:
        began = time.perf_counter()
        status, _, data = client.request("GET", f"/api/v3/jobs/{job}/actions", None, token)
        taken = time.perf_counter() - began
        assert status == 200 and f"hostname m{number:05}.example.com".encode() in data, f"job {job}: {status}, or not rendered"
        return taken

    def measure() -> tuple[float, float]:
        client.connect()  # the daemon may have closed an idle connection
        before = cpu_seconds(node.process.pid)
        latency = statistics.mean(ask(*jobs[request % len(jobs)]) for request in range(REQUESTS))
        return 1e6 * latency, 1e6 * (cpu_seconds(node.process.pid) - before) / REQUESTS
    return measure


def rendering(bench: Any) -> None:
    """A job's rendered actions, with 2,000 and 20,000 machines."""
    small, large = (1000, 2000) if bench.options.quick else (2000, 20000)
    with contextlib.ExitStack() as stack:
        fleets = []
        for count in (small, large):
            system = Holdfast(bench.daemon, stack.enter_context(bench.folder()))
            stack.callback(system.stop)
            fleets.append(prepare(system, count))
        rounds = [[measure() for measure in fleets] for _ in range(1 + bench.options.rounds)][1:]  # the first warms up
    for column, (name, goal) in enumerate((("latency of", ""), ("CPU for", ("ratio", "<=", 1.2)))):
        theirs, ours = ([run[fleet][column] for run in rounds] for fleet in range(2))
        bench.table.add(f"{large:,}: {name} a job's actions", "us", ours, theirs, goal, f"{small:,} machines")
