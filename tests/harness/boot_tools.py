"""A client of the boot port, and the bootenvs, machines and images that its tests need."""
import hashlib
import http.client
import io
import itertools
import pathlib
import subprocess
import tarfile
import tempfile

from cluster_harness import STEADY, Cluster
from cluster_tools import expect
from fleet_tools import mac_of
from harness import Client, free_port, wait_for
from input_tools import RAW, contains, equal, replace
from timing import DEADLINE

NUMBERS = itertools.count(1)
MACHINE_FILE = "{{.Machine.Path}}/file"


class BootClient(Client):
    """One kept connection in plain HTTP. It follows no redirect."""

    def __init__(self, address, port, timeout=DEADLINE, source=None):
        super().__init__(address, port, timeout, context=object())
        self.source = source and (source, 0)

    def connect(self):
        self.close()
        self.connection = http.client.HTTPConnection(self.address, self.port, self.timeout, self.source)
        self.connection.connect()

    def request(self, method, path, body=None, headers=None):
        if self.connection is None:
            self.connect()
        try:
            self.connection.request(method, path, body, headers or {})
            response = self.connection.getresponse()
            return response.status, {name.lower(): value for name, value in response.getheaders()}, response.read()
        except BaseException:
            self.close()
            raise


def port_option(port=None):
    return ["--boot-port", str(port or free_port())]


def boot_port(node):
    return int(node.extra[node.extra.index("--boot-port") + 1])


class Server:
    """The API and the boot port of one node. Paths have no leading slash."""

    def __init__(self, node):
        self.node, self.api = node, node.client()
        self.call = self.api.call
        self.url = f"http://{node.address}:{boot_port(node)}"

    def client(self, **options):
        return BootClient(self.node.address, boot_port(self.node), **options)

    def request(self, path, method="GET", headers=None):
        """Uses a new connection, because the server closes idle ones."""
        client = self.client()
        try:
            return client.request(method, "/" + path, headers=headers)
        finally:
            client.close()

    def status(self, path):
        return self.request(path)[0]

    def fetch(self, path):
        status, _, data = self.request(path)
        expect(status == 200, f"GET /{path} at {self.url}: {status} {data[:400]!r}")
        return data

    def text(self, path):
        return self.fetch(path).decode()

    def refuses(self, path, status, *parts):
        """Returns the error, which is plain text and has all those parts."""
        got, headers, data = self.request(path)
        expect(got == status, f"GET /{path}: {got} {data[:400]!r}, expected {status}")
        contains(headers["content-type"], "text/plain")
        for part in parts:
            contains(data.decode(), part)
        return data.decode()

    def change(self, path, **fields):
        return self.call("PATCH", path, [step for name, value in fields.items() for step in replace("/" + name, value)])

    def upload(self, path, data):
        self.call("POST", path, data, RAW)

    def bootenv(self, templates=None, name=None, **fields):
        """`templates` maps each Path to its Contents, or to other fields of the entry. Returns the name."""
        name = name or f"env{next(NUMBERS)}"
        self.call("POST", "bootenvs", {"Name": name, "OS": {"Name": name}, "Templates": entries(templates or {}), **fields})
        return name

    def machine(self, bootenv, **fields):
        number = next(NUMBERS)
        return self.call("POST", "machines", {"Name": f"m{number}", "HardwareAddrs": [mac_of(number)], "BootEnv": bootenv, **fields})

    def machine_file(self, contents, **fields):
        """Returns a new machine and the path of its only boot file."""
        machine = self.machine(self.bootenv({MACHINE_FILE: contents}), **fields)
        return machine, key_of(machine) + "/file"

    def serve_unknown(self, templates, **fields):
        name = self.bootenv(templates, OnlyUnknown=True, **fields)
        self.call("POST", "prefs", {"unknownBootEnv": name})
        return name

    def with_token(self, token):
        return self.node.client(authorization="Bearer " + token)

    def errors(self, path):
        """Why the object is unavailable; empty if it is available."""
        found = self.call("GET", path)
        equal(found["Available"], not found["Errors"])
        return "\n".join(found["Errors"] or [])

    def wait_available(self, path):
        wait_for(lambda: not self.errors(path), 20, f"{path} to be available")

    def wait_unavailable(self, path, reason):
        wait_for(lambda: reason in self.errors(path), 20, f"{path} to be unavailable because of {reason}")


def start_server(place, name="n1", extra=()):
    return Server(place.node(name, extra=[*port_option(), *extra]).start())


def boot_cluster(place, count=3):
    return Cluster(place, count, extra=[*STEADY, *port_option()]).form()


def key_of(machine):
    return "machines/" + machine["Uuid"]


def entries(templates):
    return [{"Name": f"entry{number}", "Path": path, **({"Contents": body} if isinstance(body, str) else body)}
            for number, (path, body) in enumerate(templates.items())]


def sha256(data):
    return hashlib.sha256(data).hexdigest()


def tar_image(files):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            archive.addfile(entry, io.BytesIO(data))
    return out.getvalue()


def iso_image(files):
    """ISO 9660 with Rock Ridge. A string instead of bytes is the target of a symbolic link."""
    with tempfile.TemporaryDirectory() as folder:
        tree, image = pathlib.Path(folder, "tree"), pathlib.Path(folder, "image")
        for name, data in files.items():
            (tree / name).parent.mkdir(parents=True, exist_ok=True)
            if isinstance(data, str):
                (tree / name).symlink_to(data)
            else:
                (tree / name).write_bytes(data)
        subprocess.run(["bsdtar", "--format=iso9660", "-cf", image, "-C", tree, "."], check=True)
        return image.read_bytes()
