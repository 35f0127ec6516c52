"""Machines with a synthetic hardware inventory, for tests and the bench."""
import concurrent.futures
import hashlib
import json
import time
import uuid

from cluster_harness import TRANSPORT
from timing import DEADLINE

PACK = {"meta": {"Name": "os"}, "sections": {
    "bootenvs": {"linux": {"Name": "linux", "Kernel": "vmlinuz", "OS": {"Name": "linux", "IsoFile": "linux.iso"}}},
    "tasks": {"report": {"Name": "report"}},
    "stages": {"install": {"Name": "install", "BootEnv": "linux", "Tasks": ["report"]}},
    "workflows": {"deploy": {"Name": "deploy", "Stages": ["install"]}}}}
INVENTORY = {"Devices": [{"Slot": slot, "Vendor": "Example", "Model": f"device {slot}", "Online": True,
                          "Serial": hashlib.sha256(bytes([slot])).hexdigest()[:32]} for slot in range(255)]}  # 29 KB


def uuid_of(number):
    return str(uuid.UUID(bytes=hashlib.sha256(str(number).encode()).digest()[:16], version=4))


def mac_of(number):
    return "02:00:" + number.to_bytes(4, "big").hex(":")


def machine(number):
    return {"Uuid": uuid_of(number), "Name": f"m{number:05}", "Workflow": "deploy", "HardwareAddrs": [mac_of(number)],
            "Params": {"inventory": INVENTORY, "rack": number % 20}}


def upload_iso(client):
    client.call("POST", "isos/linux.iso", b"an image", {"Content-Type": "application/octet-stream"})


class FailoverClient:
    """Repeats a request on the next member until its outcome is known. An idempotency key makes that safe."""

    def __init__(self, nodes):
        self.clients = [node.client() for node in nodes]

    def request(self, method, path, body=None, headers=None):
        headers = {**({} if method == "GET" else {"Idempotency-Key": str(uuid.uuid4())}), **(headers or {})}
        deadline = time.monotonic() + 3 * DEADLINE
        while True:
            try:
                status, _, data = self.clients[0].request(method, "/api/v3/" + path, body, headers)
            except TRANSPORT as error:
                status, data = 504, str(error).encode()
            if status < 400:
                return data
            assert status in (503, 504) and time.monotonic() < deadline, f"{method} {path}: {status} {data[:400]!r}"
            self.clients.append(self.clients.pop(0))
            time.sleep(0.02)

    def call(self, *arguments):
        return json.loads(self.request(*arguments) or "null")


def for_each_machine(nodes, count, work, connections=8):
    """Calls work(client, number) for every machine."""
    def lane(first):
        client = FailoverClient(nodes)
        for number in range(first, count, connections):
            work(client, number)
    with concurrent.futures.ThreadPoolExecutor(connections) as pool:
        list(pool.map(lane, range(connections)))


def create_fleet(node, count):
    upload_iso(node.client())
    node.client().call("POST", "contents", PACK)
    for_each_machine([node], count, lambda client, number: client.request("POST", "machines", machine(number)))


def count_of(client, query):
    status, headers, _ = client.request("HEAD", "/api/v3/" + query)
    assert status == 200, f"HEAD {query}: {status}"
    return int(headers["x-drp-list-filter-count"])
