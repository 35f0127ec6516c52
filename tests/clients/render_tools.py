"""What the tests of templates and of their tokens share."""
import itertools

from asking import Asker, same

NUMBERS = itertools.count(1)


def with_token(node, token):
    return Asker(node, authorization="Bearer " + token)


def make_task(api, contents, **fields):
    return api.make("tasks", f"task{next(NUMBERS)}", Templates=[{"Name": "script", "Contents": contents}], **fields)["Name"]


def set_secret(api, cli, path, param, value):
    if api.client.request("GET", "/api/v3/params/" + param)[0] == 404:
        api.make("params", param, Secure=True)
    prefix, key = path.split("/")
    code, _, err = cli.run(api.node, prefix, "set", key, "param", param, "to", value)
    same((code, err), (0, ""))


class Machine:
    """A new machine. `agent` has its token."""

    def __init__(self, api, **fields):
        self.api = api
        self.uuid = api.make("machines", fields.pop("Name", f"m{next(NUMBERS)}"), **fields)["Uuid"]
        self.path = "machines/" + self.uuid
        self.token = api.get(self.path + "/token")["Token"]
        self.agent = with_token(api.node, self.token)
        self.job = None

    def start(self):
        """Starts the next job as the agent does. Returns the response that created it."""
        created = self.agent.post("jobs", {"Machine": self.uuid})
        self.job = "jobs/" + created["Uuid"]
        self.agent.change(self.job, State="running")
        return created

    def script(self, caller=None):
        return (caller or self.agent).get(self.job + "/actions")[0]["Content"]

    def log(self):
        return self.api.client.request("GET", f"/api/v3/{self.job}/log")[2].decode()

    def render(self, text, caller=None, query=""):
        return (caller or self.api).post(self.path + "/render" + query, text.encode())

    def refuses(self, text, message, status=422, caller=None, query=""):
        return (caller or self.api).refused(status, message, "POST", self.path + "/render" + query, text.encode())

    def unapproved(self):
        return self.api.get(self.path)["Meta"].get("unapproved-assignments")


def running(api, contents, task=None, **fields):
    """A machine whose running job has one template."""
    machine = Machine(api, Tasks=[make_task(api, contents, **(task or {}))], **fields)
    machine.start()
    return machine
