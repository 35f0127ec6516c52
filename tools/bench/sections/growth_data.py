"""One node with data of every kind, in proportion to its number of machines."""
import base64
import contextlib
import hashlib
import json
import uuid
from typing import Any

from boot_tools import Server, entries, port_option, tar_image
from fleet_tools import for_each_machine, mac_of, uuid_of
from systems import Holdfast, free_port
from websocket_client import WebSocket

from harness import PASSWORD, USER, Client
from sections.boot import TEMPLATES, address_of
from sections.rendering import PACK

PACK_SIZE = 500
JOBS_PER_MACHINE = 2
MACHINES_PER_SUBNET = 250
ETCD_BATCH = 100
WRITABLE_EVERY = 40  # reservations; doctor does not compare those of a content pack with the others


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def hex_address(number: int) -> str:
    return bytes(map(int, address_of(number).split("."))).hex().upper()


def uuid_named(name: str) -> str:
    return str(uuid.UUID(bytes=hashlib.sha256(name.encode()).digest()[:16], version=4))


def machine(number: int) -> dict[str, Any]:
    return {"Uuid": uuid_of(number), "Name": f"m{number:05}", "HardwareAddrs": [mac_of(number)], "Address": address_of(number),
            "BootEnv": "linux", "Profiles": ["site"], "Pool": "small" if number < 10 else "default", "Params": {"rack": number % 20}}


def assignment(number: int) -> dict[str, Any]:
    """A lease or a reservation."""
    return {"Addr": address_of(number), "Token": mac_of(number), "Strategy": "MAC"}


def packed_objects(size: int) -> list[tuple[str, str, dict[str, Any]]]:
    """Kind, key and object. Content packs store them much sooner than one request each would."""
    def named(kind: str, count: int, fields: Any, key: str = "Name") -> list[tuple[str, str, dict[str, Any]]]:
        return [(kind, f"{kind}-{n}", {key: f"{kind}-{n}", **fields(n)}) for n in range(max(count, 1))]

    def network(n: int) -> dict[str, Any]:
        return {"Subnet": address_of(n * MACHINES_PER_SUBNET)[:-1] + "0/24", "OnlyReservations": True}

    jobs = [{"Uuid": uuid_named(f"job {n}"), "Machine": uuid_of(n % size), "State": "finished", "Task": "configure",
             "EndTime": "2026-01-01T00:00:00Z"} for n in range(JOBS_PER_MACHINE * size)]
    return [
        *named("templates", size // 10, lambda n: {"Contents": "{{.Machine.Name}}"}, "ID"),
        *named("tasks", size // 10, lambda n: {"Templates": [{"Name": "script", "ID": f"templates-{n}"}]}),
        *named("stages", size // 20, lambda n: {"Tasks": [f"tasks-{n}"]}),
        *named("workflows", size // 50, lambda n: {"Stages": [f"stages-{n}"]}),
        *named("bootenvs", size // 100, lambda n: {"OS": {"Name": f"os-{n}"}}),
        *named("params", size // 5, lambda n: {"Schema": {"type": "integer", "default": n}}),
        *named("profiles", size // 5, lambda n: {"Params": {f"params-{n}": n}}),
        *named("roles", size // 50, lambda n: {"Claims": [{"scope": "machines", "action": "get,list", "specific": "*"}]}),
        *named("users", size // 20, lambda n: {"Roles": ["roles-0"]}),
        *named("tenants", size // 200, lambda n: {"Users": [f"users-{n + 2}"], "Members": {"machines": list(map(uuid_of, range(20)))}}),
        *named("subnets", size // MACHINES_PER_SUBNET, network),
        *[("jobs", job["Uuid"], job) for job in jobs],
        *[(kind, hex_address(n), assignment(n))
          for kind in ("leases", "reservations") for n in range(size) if kind == "leases" or n % WRITABLE_EVERY]]


class Site:
    """A standalone node, and a client for each of its ports."""

    def __init__(self, stack: contextlib.ExitStack, bench: Any, size: int) -> None:
        system = Holdfast(bench.daemon, stack.enter_context(bench.folder()))
        stack.callback(system.stop)
        self.stack, self.size, self.node, self.etcd_port = stack, size, system.nodes[0], free_port()
        self.node.extra += [*port_option(), "--etcd-port", str(self.etcd_port)]
        self.server = Server(system.start().leader())
        self.api, self.boot, self.etcd = self.server.api, self.server.client(), Client(self.node.address, self.etcd_port, authorization="")
        self.log_in_to_etcd()
        self.fill_objects()
        self.fill_files_and_keys()
        self.fill_etcd()

    def log_in_to_etcd(self) -> None:
        self.etcd.close()
        self.etcd.authorization = ""
        self.etcd.authorization = self.call_etcd("auth/authenticate", {"name": USER, "password": PASSWORD})["token"]

    def call_etcd(self, path: str, body: dict[str, Any]) -> Any:
        status, _, data = self.etcd.request("POST", "/v3/" + path, body)
        assert status == 200, f"etcd's {path}: {status} {data[:300]!r}"
        return json.loads(data)

    def fill_objects(self) -> None:
        self.api.call("POST", "contents", PACK)
        for number in range(0, self.size, WRITABLE_EVERY):
            self.api.call("POST", "reservations", assignment(number))
        objects = packed_objects(self.size)
        for first in range(0, len(objects), PACK_SIZE):
            sections: dict[str, dict[str, Any]] = {}
            for kind, key, body in objects[first:first + PACK_SIZE]:
                sections.setdefault(kind, {})[key] = body
            self.api.call("POST", "contents", {"meta": {"Name": f"pack-{first}"}, "sections": sections})
        self.server.upload("isos/linux.tar", tar_image({"vmlinuz": b"kernel", "initrd": b"initrd"}))
        self.api.call("POST", "bootenvs", {"Name": "linux", "OS": {"Name": "linux", "IsoFile": "linux.tar"}, "Kernel": "vmlinuz",
                                           "Initrds": ["initrd"], "Templates": entries(TEMPLATES)})
        for_each_machine([self.node], self.size, lambda lane, number: lane.request("POST", "machines", machine(number)))

    def fill_files_and_keys(self) -> None:
        files = {f"{n // 50}/{n}": f"file {n}".encode() for n in range(self.size // 4)}
        self.server.upload("files/site/all.tar?explode=true", tar_image(files))
        for first in range(0, self.size, 100):
            changes = [{"Key": f"app/{n // 10}/{n}", "Value": encoded("value")} for n in range(first, first + 100)]
            changes += [{"Key": f"locks/{n}", "Value": encoded("holder"), "Ttl": "1h"} for n in range(first, first + 10)]
            changes += [{"Key": f"gone/{n}", "Value": ""} for n in range(first, first + 10)]
            self.api.call("POST", "kv", {"Changes": changes})
            self.api.call("POST", "kv", {"Changes": [{"Key": f"gone/{n}", "Delete": True} for n in range(first, first + 10)]})

    def fill_etcd(self) -> None:
        self.log_in_to_etcd()
        for version in ("first", "second"):
            for first in range(0, self.size, ETCD_BATCH):
                self.call_etcd("kv/txn", {"success": [{"request_put": {"key": encoded(f"app/{n:06}"), "value": encoded(version)}}
                                                      for n in range(first, first + ETCD_BATCH)]})
        for lease in range(1, self.size // 20):
            self.call_etcd("lease/grant", {"ID": lease, "TTL": 3600})
            self.call_etcd("kv/put", {"key": encoded(f"leased/{lease}"), "lease": lease})

    def watch_etcd(self, requests: list[dict[str, Any]]) -> tuple[Any, Any]:
        """A connection of its own, and the response in which the watches report."""
        client = Client(self.node.address, self.etcd_port)
        client.connect()
        client.connection.request("POST", "/v3/watch", "\n".join(json.dumps({"create_request": one}) for one in requests),
                                  {"Authorization": self.etcd.authorization})
        return client, client.connection.getresponse()

    def subscribe(self) -> None:
        """Event streams and etcd watches, for objects and keys that no request of the section changes."""
        self.log_in_to_etcd()
        for number in range(self.size // 40):
            stream = self.stack.enter_context(contextlib.closing(WebSocket(self.node)))
            stream.send(f"register machines.*.{uuid_named(f'absent {number}')}")
            stream.event()
        for first in range(0, self.size // 2, 50):
            client, response = self.watch_etcd([{"key": encoded(f"absent/{n}")} for n in range(first, first + 50)])
            self.stack.callback(client.close)
            assert all(json.loads(response.readline())["result"]["created"] for _ in range(50)), "an etcd watch was refused"
