"""What the tests of this folder share: short ways to ask a node, and a runner that goes on after a failure."""
import base64
import json
import pathlib
import sys
import time
import traceback

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "harness"))

import _paths  # noqa: E402, F401

def same(got, wanted):
    if got != wanted:
        raise AssertionError(f"got {got!r}, wanted {wanted!r}")


class Asker:
    """One user at one node. Paths are below /api/v3/."""

    def __init__(self, node, **options):
        self.node = node
        self.client = node.client(**options)
        self.call = self.client.call

    def get(self, path):
        return self.call("GET", path)

    def post(self, path, body=None):
        return self.call("POST", path, body)

    def make(self, prefix, *names, **fields):
        """The last of the objects."""
        return [self.post(prefix, {"Name": name, **fields}) for name in names][-1]

    def change(self, path, **fields):
        return self.call("PATCH", path, patch_of(fields))

    def names(self, path):
        return sorted(one["Name"] for one in self.get(path))

    def refused(self, status, text, method, path, body=None):
        """The error, which has that status and a message with that text."""
        got, _, data = self.client.request(method, "/api/v3/" + path, body)
        if got != status or not any(text in message for message in json.loads(data)["Messages"]):
            raise AssertionError(f"{method} {path}: {got} {data[:400]!r}, wanted {status} with {text!r}")
        return json.loads(data)

    def user(self, name, *claims, at=None):
        """A new user with claims of (scope, action, specific)."""
        self.make("roles", name, Claims=[dict(zip(("scope", "action", "specific"), one)) for one in claims])
        self.make("users", name, Roles=[name])
        return Asker(at or self.node, authorization="Bearer " + self.get(f"users/{name}/token")["Token"])

    def run_job(self, machine, state="finished"):
        """Does what the agent does for one task; None when it is given none."""
        job = self.post("jobs", {"Machine": machine})
        return job and self.change("jobs/" + job["Uuid"], State=state)


def patch_of(fields):
    return [{"op": "replace", "path": "/" + name, "value": value} for name, value in fields.items()]


def unbase64(text):
    return base64.b64decode(text, validate=True)


def run_cases(cases, *given):
    """Runs every case, whatever the others do; the names of those that failed."""
    failed = []
    for case in cases:
        began = time.monotonic()
        try:
            case(*given)
        except Exception:
            failed.append(case.__name__)
            traceback.print_exc(limit=-3, file=sys.stdout)
        print(f"{case.__name__}: {'FAILED' if case.__name__ in failed else 'ok'}, {time.monotonic() - began:.1f} s", flush=True)
    return failed


def cases_in(names, head):
    return [case for name, case in names.items() if name.startswith(head)]


def finish(failed):
    if failed:
        raise AssertionError("failed: " + ", ".join(failed))
