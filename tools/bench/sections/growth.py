"""Whether the CPU time of a request follows its job, or grows with everything else that is stored."""
import contextlib
import json
import re
import statistics
import string
import time
from typing import Any

from fleet_tools import mac_of, uuid_of
from systems import cpu_seconds, wait_for
from websocket_client import WebSocket

from sections.boot import address_of
from sections.growth_data import Site, encoded, uuid_named
from sections.growth_requests import FAMILIES, Request

GOAL = ("ratio", "<=", 1.5)
REPEATS, HEAVY_REPEATS = 20, 3
MOST_ROUNDS = 10  # the numbers of all rounds must fit into a byte of an address

Variables = dict[str, str]
Samples = tuple[list[float], list[float]]  # of the usual and of the large node


def variables_of(number: int) -> Variables:
    stored = number % 100
    return {"n": str(number), "machine": uuid_of(stored), "mac": mac_of(stored), "address": address_of(stored),
            "new": uuid_named(f"new {number}"), "key": encoded(f"new/{number}")}


def send(site: Site, request: Request, variables: Variables) -> bytes:
    method, path = string.Template(request.line).substitute(variables).split(" ", 1)
    raw = isinstance(request.body, bytes)
    text = request.body.decode() if raw else request.body if isinstance(request.body, str | None) else json.dumps(request.body)
    body = text and string.Template(text).substitute(variables)
    if method == "STREAM":
        with contextlib.closing(WebSocket(site.node)) as stream:
            stream.send(path)
            return json.dumps(stream.event()).encode()
    if method == "WATCH":
        client, response = site.watch_etcd([json.loads(body or "{}")])
        with contextlib.closing(client):
            lines: bytes = response.readline() + response.readline()
            assert b'"events"' in lines, f"the watch has no event: {lines!r}"
            return lines
    headers = {"Content-Type": "application/octet-stream"} if raw else {}
    if request.token:
        headers["Authorization"] = "Bearer " + variables[request.token]
    if path.startswith("kv/locks/") and method != "PUT":
        headers["If-Match"] = f'"{variables["revision"]}"'
    other_ports = {"BOOT": (site.boot, "GET", "/"), "ETCD": (site.etcd, "POST", "/v3/")}
    client, method, root = other_ports.get(method, (site.api, method, "/api/v3/"))
    status, _, data = client.request(method, path if path.startswith("/") else root + path, body, headers)
    assert status < 300, f"{method} {path}: {status} {data[:300]!r}"
    return bytes(data)


def microseconds(sites: list[Site], request: Request, numbered: list[list[Variables]]) -> list[float]:
    """The median CPU time of each daemon for one request, or for one item of its result.

    The nodes take turns, so that other load affects both alike. Work that follows a response counts toward the next request.
    """
    read = [cpu_seconds(site.node.process.pid) for site in sites]
    costs: list[list[float]] = [[] for _ in sites]
    for of_sites in numbered[:HEAVY_REPEATS if request.heavy else None]:
        for side, (site, variables) in enumerate(zip(sites, of_sites, strict=True)):
            data = send(site, request, variables)
            before, read[side] = read[side], cpu_seconds(site.node.process.pid)
            costs[side].append(1e6 * (read[side] - before) / (request.items(data) if request.items else 1))
            if request.keep:
                name, take = request.keep
                variables[name] = str(take(json.loads(data)))
    return [statistics.median(side) for side in costs]


def idle_microseconds(sites: list[Site], seconds: float) -> list[float]:
    """CPU time per second."""
    before, began = [cpu_seconds(site.node.process.pid) for site in sites], time.monotonic()
    time.sleep(seconds)
    elapsed = time.monotonic() - began
    return [1e6 * (cpu_seconds(site.node.process.pid) - used) / elapsed for site, used in zip(sites, before, strict=True)]


def validation_microseconds(site: Site) -> float:
    """Doctor reads all pages of the report, which checks every object."""
    before, start = cpu_seconds(site.node.process.pid), ""
    while start := site.api.call("GET", "system/validation?from=" + start)["Next"]:
        pass
    return float(1e6 * (cpu_seconds(site.node.process.pid) - before) / site.size)


def name_of(request: Request) -> str:
    line = re.sub(r"\$(\w+)", lambda name: name[1].upper(), request.line)
    return ", ".join(filter(None, (line, request.note, "per item" if request.items else "")))


def measure(sites: list[Site], rounds: int, repeats: int) -> dict[str, dict[str, Samples]]:
    """By family and request. A further first round warms up."""
    found: dict[str, dict[str, Samples]] = {family: {} for family in FAMILIES}
    for turn in range(1 + rounds):
        numbered = [[variables_of(1 + turn * repeats + number) for _ in sites] for number in range(repeats)]
        for family, requests in FAMILIES.items():
            for site in sites:  # the daemon may have closed an idle connection
                for client in (site.api, site.boot, site.etcd):
                    client.connect()
            for request in requests:
                for side, used in enumerate(microseconds(sites, request, numbered)):
                    if turn:
                        found[family].setdefault(name_of(request), ([], []))[side].append(used)
    usual, grown = ([validation_microseconds(site)] for site in sites)
    found["doctor"]["GET system/validation, per machine"] = usual, grown
    return found


def ratio_of(samples: Samples) -> float:
    return statistics.median(samples[1]) / statistics.median(samples[0])


def data_growth(bench: Any) -> None:
    """CPU per request of every route family, with 2,000 and 20,000 machines and all other data in proportion."""
    quick = bench.options.quick
    small, large = (400, 800) if quick else (2000, 20000)
    with contextlib.ExitStack() as stack:
        sites = [Site(stack, bench, size) for size in (small, large)]
        for site in sites:
            site.server.fetch("linux/vmlinuz")  # builds the index of boot paths
        wait_for(lambda: max(idle_microseconds(sites, 1)) < 100_000, 120, "the nodes to finish their background work")
        idle = [idle_microseconds(sites, 0.5 if quick else 5) for _ in range(bench.options.rounds)]
        for site in sites:
            site.subscribe()
        found = measure(sites, min(bench.options.rounds, MOST_ROUNDS), 2 if quick else REPEATS)
    found["idle"] = {"per second": ([one[0] for one in idle], [one[1] for one in idle])}
    for requests in found.values():
        for name, samples in requests.items():
            medians = " ".join(f"{statistics.median(side):>10.1f}" for side in samples)
            print(f"  {name:<72} {medians} us {ratio_of(samples):6.2f} x")
    for family, requests in found.items():
        name, (usual, grown) = max(requests.items(), key=lambda one: ratio_of(one[1]))
        bench.table.add(f"{large:,}: {family}", "us", grown, usual, GOAL, f"{small:,} machines", note=name)
