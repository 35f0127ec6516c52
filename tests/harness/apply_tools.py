"""For the tests of repeatable commands: a shell beside one node, and a proxy that disturbs chosen requests."""
import contextlib
import http.server
import json
import shlex
import ssl
import subprocess
import threading

from cluster_tools import Cli, expect
from harness import free_port
from timing import DEADLINE


class Operator:
    def __init__(self, place, binary, node=None):
        self.node = node or place.node().start()
        self.binary, self.folder, self.api = binary, place.path, self.node.client()
        self.variables = Cli(binary, place.path / "home").variables(self.node)

    def run(self, line, typed="", code=0):
        """Standard output, and then standard error."""
        done = subprocess.run([self.binary, *shlex.split(line)], env=self.variables, cwd=self.folder, input=typed, text=True,
                              capture_output=True, timeout=DEADLINE)
        expect(done.returncode == code, f"{line}: {done.returncode}: {done.stdout[-2000:]}{done.stderr}")
        self.out = done.stdout
        return done.stdout + done.stderr

    def json(self, line, typed="", code=0):
        self.run(line + " -F json", typed, code)
        return json.loads(self.out)

    def results(self, typed, options="", code=0):
        """Of `apply -`, in the order of the writes."""
        self.report = self.json("apply - " + options, typed, code)
        return [f"{one['Kind']}/{one['Name']} {one['Result']}" for one in self.report["Objects"]]

    def log_state(self):
        return self.api.call("GET", "system/consensus/verify")

    def expect_no_write(self, before):
        """`before` is a log_state(). The daemon itself appends one state hash, 10 s after a write; an object takes more bytes."""
        after = self.log_state()
        expect(after["LastIndex"] - before["LastIndex"] <= 1 and after["LogBytes"] - before["LogBytes"] < 100
               and after["StateHash"][16:] == before["StateHash"][16:], f"the log changed from {before} to {after}")

    def account(self, name, *claims):
        """Creates a user with these claims, and returns the options that log in."""
        self.api.call("POST", "roles", {"Name": name, "Claims": [{"scope": scope, "action": action, "specific": "*"}
                                                                 for scope, action in claims]})
        self.api.call("POST", "users", {"Name": name, "Roles": [name]})
        self.api.call("PUT", f"users/{name}/password", {"Password": "password"})
        return f"-U {name} -P password"


@contextlib.contextmanager
def proxy(node, intercept):
    """Yields the CLI's options. `intercept("METHOD path", forward)` returns a response as Client.request does, or None to hang up."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def serve(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            response = intercept(f"{self.command} {self.path.removeprefix('/api/v3/')}",
                                 lambda: node.client().request(self.command, self.path, body, dict(self.headers)))
            if response:
                status, headers, data = response
                self.send_response_only(status)
                for name, value in (headers | {"content-length": len(data), "connection": "close"}).items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(data)

        do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = do_DELETE = serve  # noqa: N815

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(node.root / "server.crt", node.root / "server.key")
    with http.server.HTTPServer(("127.0.0.1", free_port()), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield f"--insecure -E https://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def refusal(status, message):
    return status, {"content-type": "application/json"}, json.dumps({"Messages": [message], "Code": status}).encode()
