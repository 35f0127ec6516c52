"""Runs the commands and requests of a script against one release, and records their results by name."""
import contextlib
import dataclasses
import http.client
import itertools
import select
import shlex
import socket
import string
import subprocess

from cluster_tools import own_id, url_of
from etcd_gate import PORT as ETCD_PORT
from etcd_gate import serve_etcd
from harness import BASIC, PLACE, Workplace, client_context, wait_for
from steady import STEADY_ACTIVE
from timing import DEADLINE
from websocket_client import WebSocket

API_PORT, CONSENSUS_PORT = 9742, 9743
CELL_WIDTH = 40  # at which tables cut a value
CURL_HEADERS = {"User-Agent": "curl/7.88.1", "Accept": "*/*"}
STOPPED = "stopped by the test"  # in place of the exit code of a command that never ends by itself
networks = itertools.count(100)  # of equal length, so that tables cut their cells at the same place


@dataclasses.dataclass
class Recording:
    results: dict = dataclasses.field(default_factory=dict)
    tried: set = dataclasses.field(default_factory=set)  # in the form of Interface.required()
    succeeded: set = dataclasses.field(default_factory=set)

    def add(self, other):
        assert not self.results.keys() & other.results.keys(), "two scripts have the same title"
        self.results |= other.results
        self.tried |= other.tried
        self.succeeded |= other.succeeded


class Recorder(Workplace):
    """The nodes of one script in one output format. It leaves out what `interface`, that of the earlier release, lacks."""

    def __init__(self, title, daemon, holdfast, interface, output_format):
        super().__init__(daemon)
        self.title, self.holdfast, self.interface, self.format = title, holdfast, interface, output_format
        self.recording = Recording()
        self.net = f"127.{PLACE + 1}.{next(networks)}"
        self.work = self.path / "work"
        self.work.mkdir()
        self.values = {"net": self.net}  # for $NAME in commands
        self.names = {f"{self.net}.": "<net>.", str(self.path): "<folder>", holdfast: "<holdfast>"}  # for the values of this run in results
        self.names[f"{str(self.path)[:CELL_WIDTH]}..."] = "<folder>..."
        self.variables = {}  # of every command
        self.target = None  # the node that gets commands and requests
        self.stored = ()  # API paths that are read after each command
        self.clients, self.context = {}, client_context()

    def add_node(self, *options):
        number = len(self.nodes) + 1
        node = self.node(f"n{number}", address=f"{self.net}.{number}", api_port=API_PORT, consensus_port=CONSENSUS_PORT,
                         extra=["--drp-id", f"server-{number}", "--services-root", str(self.path / "system"), *STEADY_ACTIVE, *options])
        serve_etcd(node)
        self.values |= {f"url{number}": url_of(node), f"root{number}": str(node.root)}
        self.target = self.target or node
        return node

    def name_nodes(self):
        """So that the results say which node an ID belongs to."""
        for number, node in enumerate(self.nodes, 1):
            self.values[f"id{number}"] = own_id(node)
            if self.format == "yaml":  # which quotes an ID that begins with a digit
                self.names[f'"{own_id(node)}"\n'] = f"<id of server-{number}>\n"
            self.names[own_id(node)] = f"<id of server-{number}>"

    def write(self, name, content):
        (self.work / name).parent.mkdir(parents=True, exist_ok=True)
        (self.work / name).write_bytes(content if isinstance(content, bytes) else content.encode())

    def api(self, method, path, body=None, headers=None):
        """Prepares something, and records nothing."""
        return self.target.client(context=self.context).call(method, self.expand(path), body, headers)

    def expand(self, text):
        return string.Template(text).safe_substitute(self.values)

    def named(self, data):
        text = data.decode(errors="backslashreplace")
        for value, name in self.names.items():
            text = text.replace(value, name)
        return text

    def record(self, name, covers, succeeded, result):
        names = (f"{self.title}: {name}" + (f" (run {count})" if count > 1 else "") for count in itertools.count(1))
        self.recording.results[next(free for free in names if free not in self.recording.results)] = result
        self.recording.tried.add(covers)
        if succeeded:
            self.recording.succeeded.add(covers)

    @contextlib.contextmanager
    def storing(self, *paths):
        before, self.stored = self.stored, paths
        yield
        self.stored = before

    def read_stored(self):
        """One connection serves all reads of a daemon, because a handshake costs more than they do."""
        if self.target.process not in self.clients:
            self.clients[self.target.process] = self.target.client(context=self.context)
        responses = {path: self.clients[self.target.process].request("GET", "/api/v3/" + self.expand(path)) for path in self.stored}
        return {path: self.named(body) if status == 200 else f"status {status}" for path, (status, _, body) in responses.items()}

    def has(self, line):
        return self.interface.command_of(shlex.split(line)) is not None

    def start_command(self, line, chosen_format, extra=None, **streams):
        words = [self.expand(word) for word in shlex.split(line)]
        options = [*(() if "--ca" in words else ("--insecure",)), *(("-F", chosen_format) if chosen_format else ())]
        # The last two keep every command away from the folders of the host.
        variables = {"HOME": str(self.path), "PATH": "/usr/bin:/bin", "RS_ENDPOINT": url_of(self.target),
                     "RS_BASE_ROOT": str(self.target.root), "RS_SERVICES_ROOT": str(self.path / "system")}
        return subprocess.Popen([self.holdfast, *options, *words], env=variables | self.variables | (extra or {}),
                                cwd=self.work, **streams)

    def execute(self, line, chosen_format, typed="", variables=None):
        streams = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        with self.start_command(line, chosen_format, variables, **streams) as process:
            try:
                output, errors = process.communicate(typed.encode(), timeout=DEADLINE)
            finally:
                process.kill()
        return process.returncode, output, errors

    def prepare(self, line):
        """Returns the output of a command that must succeed, and records nothing."""
        code, output, errors = self.execute(line, None)
        assert code == 0, f"{self.holdfast} {line}: {errors.decode()}"
        return output.decode()

    def record_command(self, line, code, output, errors, files=()):
        result = {"format": self.format, "exit code": code, "output": self.named(output), "errors": self.named(errors)}
        result["stored"] = self.read_stored() if self.stored else {}
        for name in files:
            result["stored"][f"file {name}"] = self.named((self.work / name).read_bytes()) if (self.work / name).exists() else "absent"
        covers = self.interface.command_of(shlex.split(line)), self.format
        self.record(f"{line} -F {self.format or 'default'}", covers, code in (0, STOPPED), result)

    def run(self, *lines, typed="", files=()):
        """`files` are local files that the command writes."""
        for line in filter(self.has, lines):
            self.record_command(line, *self.execute(line, self.format, typed), files)

    @contextlib.contextmanager
    def watching(self, line, cause=lambda: None):
        """Records the first write of a command that never ends by itself. `cause` is repeated until that arrives."""
        def has_output():
            cause()
            return select.select([ours], [], [], 0.2)[0]

        ours, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)  # unlike a pipe, it keeps writes apart
        with ours, self.start_command(line, self.format, stdin=subprocess.DEVNULL, stdout=theirs, stderr=subprocess.PIPE) as process:
            theirs.close()
            try:
                wait_for(has_output, 20, f"output of {line}")
                output = ours.recv(1 << 20)
                yield
                code = STOPPED if output and process.poll() is None else process.wait(DEADLINE)
                process.terminate()
                errors = process.communicate(timeout=DEADLINE)[1]
            finally:
                process.kill()
        self.record_command(line, code, output, errors)

    def watch(self, line, cause=lambda: None):
        with self.watching(line, cause):
            pass

    def request(self, name, route, connection, target, headers):
        with contextlib.closing(connection):
            connection.request("GET", self.expand(target), headers=CURL_HEADERS | headers)
            response = connection.getresponse()
            result = {"status": response.status, "body": self.named(response.read()),
                      "headers": {key.lower(): self.named(value.encode()) for key, value in response.getheaders()}}
        self.record(name, (route, None), 200 <= response.status < 300, result)

    def get(self, *targets, **headers):
        """As curl does. A target without a leading slash is below /api/v3."""
        for target in (one if one.startswith("/") else f"/api/v3/{one}" for one in targets):
            if route := self.interface.route_of(target):
                connection = http.client.HTTPSConnection(self.target.address, API_PORT, timeout=DEADLINE, context=self.context)
                self.request(f"GET {target}{described(headers)}", f"GET {route}", connection, target, {"Authorization": BASIC} | headers)

    def get_etcd(self, target, **headers):
        connection = http.client.HTTPConnection(self.target.address, ETCD_PORT, timeout=DEADLINE)
        self.request(f"etcd GET {target}{described(headers)}", f"etcd GET {target.partition('?')[0]}", connection, target, headers)

    def open_websocket(self, target):
        """Records only the status. The commands that read a stream show its messages."""
        stream = WebSocket(self.target, f"/api/v3/{target}")
        stream.connection.close()
        route = self.interface.route_of(f"/api/v3/{target}")
        self.record(f"GET /api/v3/{target} as a websocket", (f"GET {route}", None), stream.status == 101, {"status": stream.status})


def described(headers):
    return "".join(f" with {key}: {value}" for key, value in headers.items())
