"""The clients of partial_failures.py: one for each service. They are both the load and the probes."""
import contextlib
import itertools
import json
import socket
import time

from boot_tools import BootClient
from cluster_harness import TRANSPORT
from cluster_tools import own_id, quietly
from fleet_tools import uuid_of
from gateway_client import GatewayClient, token_from
from harness import wait_for
from partial_site import BOOT_PORT, ETCD_PORT
from partial_table import SERVICES, Offer
from recovery_tools import content
from vip_rig import Journal
from workload import Workload

FILE_SIZE = 70_000  # bytes; too large to travel in the log
TIMEOUT = 2.0  # s; it grows while a service fails, because the host may be busy
FIRST = "first"  # the object and the file that every member has before the fault
MAC = "52:54:00:00:00:01"  # of the machine whose boot file is fetched
BINARY = {"Content-Type": "application/octet-stream"}
INTERVAL = {"read": 0.5, "write": 0.25, "download": 0.5, "upload": 0.75, "admin": 0.75, "boot": 0.5, "etcd": 0.5}  # s between requests


class Refused(Exception):
    pass


def call(client, method, path, body=None, headers=None):
    status, _, data = client.request(method, f"/api/v3/{path}", body, headers)
    if status >= 300:
        raise Refused(status, f"{method} {path}: {data[:200].decode(errors='replace')}")
    return data


class Clients(Workload):
    def __init__(self, site):
        super().__init__(len(SERVICES) + 1)
        self.site = site
        self.offer = Offer()
        self.timeout = TIMEOUT
        token = wait_for(lambda: quietly(lambda: token_from(site.client(site.rig.vip))), 20, "a token")
        own_ports = {"boot": BootClient(site.rig.vip, BOOT_PORT), "etcd": GatewayClient(site.rig.vip, ETCD_PORT, authorization=token)}
        self.clients = [own_ports.get(service) or site.client(site.rig.vip) for service in SERVICES]
        self.attempts = {service: [] for service in SERVICES}  # (end, error text or None)
        self.objects, self.files = [FIRST], [FIRST]  # acknowledged
        self.etcd_key = None  # the last acknowledged one
        self.violations = []
        self.last_member = own_id(site.nodes[-1])
        client = site.client(site.rig.vip)
        for request in ((f"/api/v3/files/{FIRST}", content(FIRST, FILE_SIZE), BINARY), ("/api/v3/profiles", {"Name": FIRST}),
                        ("/api/v3/machines", {"Name": FIRST, "Uuid": uuid_of(1), "HardwareAddrs": [MAC]})):
            wait_for(lambda one=request: quietly(lambda: client.request("POST", *one)[0] in (201, 409)), 20, request[0])

    def work(self, number):
        if number < len(SERVICES):
            self.probe(SERVICES[number], self.clients[number])
        else:
            self.follow_holder()

    def probe(self, service, client):
        vip, own_addresses = self.site.rig.vip, itertools.cycle(node.address for node in self.site.nodes)
        served = time.monotonic()
        for count in itertools.count():
            if self.ended.wait(INTERVAL[service]):
                return
            extra = min((time.monotonic() - served) / 5, 3)
            try:
                if self.offer.at_vip != (client.address == vip) or not (client.connection and client.connection.sock):
                    client.address, client.timeout = vip if self.offer.at_vip else next(own_addresses), 1 + extra
                    client.connect()
                client.connection.sock.settimeout(self.timeout + extra)
                getattr(self, service)(client, count)
                served = time.monotonic()
                self.attempts[service].append((served, None))
            except (Refused, *TRANSPORT) as error:
                client.close()
                self.attempts[service].append((time.monotonic(), f"{client.address}: {error!r}"))

    def follow_holder(self):
        """Aborts connections when the virtual IP moves. Otherwise an outage would measure the client's timeout."""
        journal = Journal(self.site.watch.path)
        known = len(journal.read())
        while not self.ended.wait(0.1):
            if len(journal.read()) > known:
                known = len(journal.rows)
                for client in self.clients:
                    with contextlib.suppress(OSError, AttributeError, TypeError):  # its thread may just have closed it
                        socket.socket.shutdown(client.connection.sock, socket.SHUT_RDWR)

    def fetch(self, client, path):
        try:
            return call(client, "GET", path)
        except Refused as refusal:
            if refusal.args[0] == 404:
                self.violations.append(f"{path} was acknowledged, but {client.address} returned 404")
            raise

    def read(self, client, _):
        self.fetch(client, f"profiles/{self.objects[-1]}")

    def write(self, client, count):
        call(client, "POST", "profiles", {"Name": f"w{count}"})
        self.objects.append(f"w{count}")

    def download(self, client, _):
        if self.fetch(client, f"files/{FIRST}") != content(FIRST, FILE_SIZE):
            self.violations.append("a download returned wrong bytes")

    def upload(self, client, count):
        call(client, "POST", f"files/u{count}", content(f"u{count}", FILE_SIZE), BINARY)
        self.files.append(f"u{count}")

    def admin(self, client, count):
        """Needs `cluster`, `rotation` and `standby`. The last member stays the least preferred."""
        call(client, "POST", "system/consensus/priorities", {"Member": self.last_member, "Priority": 50 + count % 2})
        call(client, "GET", "system/consensus/roots")
        call(client, "GET", "system/standby")

    def boot(self, client, _):
        status, _, data = client.request("GET", f"/{MAC}.ipxe")
        if status == 404:
            self.violations.append(f"the machine was acknowledged, but {client.address} has no boot file for it")
        if status != 200:
            raise Refused(status, f"boot file: {data[:200].decode(errors='replace')}")

    def etcd(self, client, count):
        if self.etcd_key:
            status, found = client.get(self.etcd_key)
            if status != 200:
                raise Refused(status, f"etcd read: {found}")
            if not found.get("kvs"):
                self.violations.append(f"the etcd key {self.etcd_key} was acknowledged, but {client.address} does not have it")
        status, response = client.put(f"e{count}")
        if status != 200:
            raise Refused(status, f"etcd put: {response}")
        self.etcd_key = f"e{count}"

    def errors(self, service, since):
        """Of each attempt that ended after that moment; None stands for a success."""
        return [error for at, error in self.attempts[service] if at > since]

    def unsteady(self, service, since, seconds):
        """Why the service has not worked without a failure for so many seconds, or None."""
        attempts = [(at, error) for at, error in self.attempts[service] if at > since]
        streak = [at for at, _ in itertools.takewhile(lambda attempt: not attempt[1], reversed(attempts))]
        if streak and streak[0] - streak[-1] >= seconds and time.monotonic() - streak[0] < self.timeout + 1:
            return None
        return next((error for _, error in reversed(attempts) if error), "no response")

    def longest_outage(self, services, since):
        """Seconds without a success of one of these services, including the pause between two requests."""
        moments = ([since, *(at for at, error in self.attempts[service] if at > since and not error), time.monotonic()]
                   for service in services)
        return max((later - earlier for one in moments for earlier, later in itertools.pairwise(one)), default=None)

    def missing_on(self, node):
        """The acknowledged objects and files that this member does not have itself."""
        objects, files = list(self.objects), list(self.files)
        listed = quietly(lambda: node.client(timeout=10).request("GET", "/api/v3/profiles?consistency=local"))
        stored = {one["Name"] for one in json.loads(listed[2])} if listed and listed[0] == 200 else set()
        tree = node.disks["file-root"].path / "files"
        return [name for name in objects if name not in stored] + \
            [f"files/{name}" for name in files if quietly((tree / name).read_bytes) != content(name, FILE_SIZE)]
