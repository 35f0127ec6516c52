"""What a flooding user costs a quiet one, on the API port and on the etcd port."""
import concurrent.futures
import json
import time
from typing import Any

from generated_load import generate
from lineup import Lineup, column, combined
from sections.etcd_port import EtcdPort
from systems import b64

from harness import Client

QUIET = {"name": "quiet", "password": "quiet-password"}
QUIET_RATE = 200  # requests a second
FLOOD_CLIENTS = 256
LEAD_SECONDS = 1.0  # for the flood's handshakes
KEYS = 1000


def add_quiet_user(system: Any) -> None:
    node, name = system.leader(), QUIET["name"]
    node.client().call("POST", "users", {"Name": name, "Roles": ["superuser"]})
    node.client().call("PUT", f"users/{name}/password", {"Password": QUIET["password"]})
    status, _, body = Client(node.address, system.port, authorization="").request("POST", "/v3/auth/authenticate", QUIET)
    assert status == 200, f"Authenticate: {status} {body!r}"
    system.quiet = {"token": json.loads(body)["token"], "authorization": "Basic " + b64(f"{name}:{QUIET['password']}")}


def port_rows(lineup: Any, port: str, mode: str) -> None:
    seconds = lineup.bench.options.seconds
    many = {"connections": FLOOD_CLIENTS} if port == "API" else {"connections": 4, "streams": FLOOD_CLIENTS // 4}

    def run(system: Any, **settings: Any) -> Any:
        native = {"protocol": "kv", "port": system.leader().api_port} if port == "API" else {}
        return generate(system, keys=KEYS, **native, **settings)

    def alone(system: Any) -> Any:
        return run(system, mode=mode, connections=8, rate=QUIET_RATE, seconds=seconds, **system.quiet)

    def beside_flood(system: Any) -> Any:
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            flood = pool.submit(run, system, mode=mode, seconds=seconds + 2 * LEAD_SECONDS, **many)
            time.sleep(LEAD_SECONDS)
            return alone(system) | {"flood": flood.result()["rate"]}

    lineup.each(lambda system: run(system, mode="create"))
    idle, loaded = lineup.in_turns(alone, beside_flood)
    ratios = combined(lambda after, before: after / before, column(loaded, "p99_us"), column(idle, "p99_us"))
    lineup.row(f"{port} {mode}: p99 beside a flood / idle p99", "x", ratios, ("value", "<=", 5))
    lineup.row(f"  {port} {mode}: idle p99", "us", column(idle, "p99_us"))
    lineup.row(f"  {port} {mode}: p99 beside the flood", "us", column(loaded, "p99_us"))
    lineup.row(f"  {port} {mode}: the flood", "/s", column(loaded, "flood"))


def fairness(bench: Any) -> None:
    """A quiet user's p99 for keys, alone and beside another user's 256 clients, on the API and etcd ports of one node."""
    with Lineup(bench, kind=EtcdPort) as lineup:
        lineup.each(add_quiet_user)
        for port in ("API", "etcd"):
            for mode in ("put", "get"):
                port_rows(lineup, port, mode)
