"""The CLI as root on a node's own host."""
import base64
import json
import subprocess

import _paths  # noqa: F401
from cluster_tools import expect
from harness import USER, wait_for
from timing import DEADLINE

INIT = ("--load-balancer", "127.255.0.200", "--force")


class Root:
    """Root's shell on a node's host. It names no endpoint and no password."""

    def __init__(self, place, holdfast, node):
        self.place, self.holdfast, self.node = place, holdfast, node
        self.system = place.path / f"system-{node.root.name}"
        self.variables = {"HOME": str(place.path / f"home-{node.root.name}"), "RS_BASE_ROOT": str(node.root),
                          "RS_SERVICES_ROOT": str(self.system)}
        self.runner = place.node(f"runner-{node.root.name}")

    def run(self, *words, typed="", **variables):
        return subprocess.run([self.holdfast, *map(str, words)], env={**self.variables, **variables}, input=typed, text=True,
                              capture_output=True, timeout=DEADLINE)

    def ok(self, *words, typed=""):
        done = self.run(*words, typed=typed)
        expect(done.returncode == 0, f"{self.node.root.name}: holdfast {words}: {done.stderr}")
        return done.stdout

    def set_password(self, password):
        self.ok("users", "password", USER, "-", typed=password + "\n")
        self.node.authorization = basic(password)
        self.node.client().call("GET", "profiles/global")

    def owner_token(self):
        return json.loads((self.node.root / "owner-token.json").read_text())["Token"]

    def start_runner(self, **variables):
        definitions = self.system / "etc/holdfast/services"
        definitions.mkdir(parents=True, exist_ok=True)
        (definitions / "idle.yaml").write_text('where: active\nrun: [/bin/sleep, "600"]\n')
        with self.runner.log_path.open("ab") as log:
            self.runner.process = subprocess.Popen([self.holdfast, "run", "idle"], env={**self.variables, **variables},
                                                   stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def service(self):
        file = self.system / "run/holdfast-run/idle/status.json"
        return json.loads(file.read_text())["Status"] if file.exists() else {}

    def wait_service(self):
        wait_for(lambda: self.service().get("State") == "running", DEADLINE, f"the service to run on {self.node.root.name}")


def basic(password):
    return "Basic " + base64.b64encode(f"{USER}:{password}".encode()).decode()


def status_with(node, token, path="info"):
    return node.client(authorization=f"Bearer {token}").request("GET", f"/api/v3/{path}")[0]
