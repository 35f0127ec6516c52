"""Accounts, agents and content for the tests of provisioning."""
import json

import _paths  # noqa: F401
from boot_tools import NUMBERS, Server, key_of, port_option
from cluster_tools import Cli
from input_tools import equal, replace, status_of


def claims(*texts):
    """Each is "scope action specific"."""
    return [dict(zip(("scope", "action", "specific"), text.split(), strict=True)) for text in texts]


def patch(**fields):
    return [step for name, value in fields.items() for step in replace("/" + name, value)]


def is_superuser(client):
    return status_of(client, "GET", "system/validation") == 200


class Site(Server):
    """A node whose bootenv `live` and whose unknownBootEnv publish tokens, as public bootenvs do."""

    def __init__(self, place, cli, name="n1"):
        super().__init__(place.node(name, extra=port_option()).start())
        self.place, self.cli = place, Cli(cli, place.path / (name + "-home"))
        self.bootenv({"{{.Machine.Path}}/token": "{{.GenerateInfiniteToken}}"}, "live")
        self.serve_unknown({"token": "{{.GenerateToken}}", "default.ipxe": "#!ipxe\nunknown"})
        self.discovery = self.with_token(self.text("token"))
        self.make("params", Name="word", Secure=True)

    def make(self, kind, **fields):
        """Returns the name."""
        return self.call("POST", kind, {"Name": f"{kind}{next(NUMBERS)}", **fields})["Name"]

    def task(self, script="true", *extra, **fields):
        return self.make("tasks", Templates=[{"Name": "script", "Contents": script}], ExtraClaims=claims(*extra), **fields)

    def workflow(self, *stages):
        """Each stage is a bootenv and its tasks."""
        return self.make("workflows", Stages=[self.make("stages", BootEnv=env, Tasks=tasks) for env, *tasks in stages])

    def user(self, *texts):
        name = self.make("users", Roles=[self.make("roles", Claims=claims(*texts))])
        return self.with_token(self.call("GET", f"users/{name}/token")["Token"])

    def run(self, *words):
        code, out, error = self.cli.run(self.node, *words)
        equal((code, error if code else ""), (0, ""))
        return out

    def set_secret(self, path, value):
        kind, key = path.split("/")
        self.run(kind, "set", key, "param", "word", "to", value)

    def vault(self, value):
        name = self.make("profiles")
        self.set_secret("profiles/" + name, value)
        return name

    def findings(self, rule):
        report = json.loads(self.cli.run(self.node, "ha", "doctor")[1])
        return "\n".join(one["What"] for one in report["Findings"] if one["Rule"] == rule)

    def agent(self, bootenv="live", **fields):
        return Agent(self, self.machine(bootenv, **fields))


class Agent:
    def __init__(self, site, machine):
        self.site, self.uuid, self.path = site, machine["Uuid"], key_of(machine)
        self.client = site.with_token(site.call("GET", self.path + "/token")["Token"])
        self.job = None

    def show(self, *fields):
        machine = self.site.call("GET", self.path)
        return machine[fields[0]] if len(fields) == 1 else tuple(machine[field] for field in fields)

    def change(self, **fields):
        return self.client.call("PATCH", self.path, patch(**fields))

    def start(self, context=""):
        """Returns the task of the next job, or None."""
        self.job = self.client.call("POST", "jobs", {"Machine": self.uuid, "Context": context})
        return self.job and self.job["Task"]

    def report(self, state="finished", **fields):
        self.client.call("PATCH", "jobs/" + self.job["Uuid"], patch(State=state, **fields))

    def work(self, context=""):
        """Returns the tasks that ran before the agent had to wait."""
        done = []
        while self.show("Runnable") and self.start(context):
            self.report()
            done.append(self.job["Task"])
        return done

    def boot(self):
        """As the start scripts of public bootenvs do."""
        self.change(Runnable=True, CurrentTask=-1)
        return self.work()

    def job_client(self):
        return self.site.with_token(self.job["Token"]) if "Token" in self.job else self.client

    def script(self):
        """The rendered task, or the status of the refusal."""
        status, _, data = self.client.request("GET", f"/api/v3/jobs/{self.job['Uuid']}/actions")
        return json.loads(data)[0]["Content"] if status == 200 else status

    def log(self):
        return self.site.api.request("GET", f"/api/v3/jobs/{self.show('CurrentJob')}/log")[2].decode()
