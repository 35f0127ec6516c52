"""The token of the unknownBootEnv registers and finds machines, and allows nothing else."""
import json
import pathlib
import re

import pytest
import yaml
from boot_tools import key_of, start_server
from cluster_tools import expect
from harness import wait_for
from host_tools import subscribe
from input_tools import contains, equal, replace, status_of

OPENAPI = pathlib.Path(__file__).resolve().parents[3] / "docs/openapi.yaml"
EVERYTHING = [{"scope": "*", "action": "*", "specific": "*"}]
SECRET = "correct-horse-battery"
# Routes that every valid credential may use. An upload belongs to whoever began it.
NO_PERMISSION = re.compile(r"/metrics|/swagger.json|/api/v3/(info|objects|indexes.*|ws|uploads/.*|system/(vip|console)|"
                           r"system/consensus/(id|leader|active|peers|state|failOverSafe|okToStop|okToDestroy))")
# A rendering is limited to what its caller may get.
ALLOWED = re.compile(r"GET (meta/)?machines(/[^/]+(/(params|actions).*)?)?|POST machines(/[^/]+/render)?|POST whoami|POST inventory")


def discovery(server):
    return server.with_token(server.text("token"))


@pytest.fixture(scope="module")
def server(module_place):
    only = start_server(module_place)
    only.serve_unknown({"token": "{{.GenerateToken}}", "lasting": "[{{.GenerateInfiniteToken}}]"})
    return only


def test_registration(server):
    equal(server.text("lasting"), "[]")
    client = discovery(server)
    mac = "52:54:00:00:09:01"
    contains(client.call("GET", "indexes/machines"), "HardwareAddr")
    equal(client.call("GET", f"machines?HardwareAddr={mac}"), [])
    machine = client.call("POST", "machines", {"Name": "new.example.com", "Arch": "amd64", "HardwareAddrs": [mac]})
    equal([one["Uuid"] for one in client.call("GET", f"machines?HardwareAddr={mac}&slim=Params,Meta")], [machine["Uuid"]])
    equal(client.call("GET", "machines/Name:new.example.com")["Uuid"], machine["Uuid"])
    equal(status_of(client, "POST", "machines", {"Name": "other", "Uuid": machine["Uuid"]}), 409)
    equal(server.call("GET", key_of(machine))["Name"], "new.example.com")


def test_default_workflow(server):
    """The machine continues with the token from its own boot file, and the workflow's task gets its claims."""
    env = server.bootenv({"{{.Machine.Path}}/control.sh": "{{.GenerateInfiniteToken}}"})
    server.call("POST", "tasks", {"Name": "inventory", "ExtraClaims": [{"scope": "profiles", "action": "create", "specific": "*"}]})
    server.call("POST", "stages", {"Name": "discover", "BootEnv": env, "Tasks": ["inventory"]})
    server.call("POST", "workflows", {"Name": "discover", "Stages": ["discover"]})
    server.call("POST", "prefs", {"defaultWorkflow": "discover"})
    machine = discovery(server).call("POST", "machines", {"Name": "with-workflow"})
    server.call("POST", "prefs", {"defaultWorkflow": ""})
    equal((machine["Workflow"], machine["BootEnv"], machine["Meta"].get("unapproved-assignments")), ("discover", env, None))
    agent = server.with_token(server.text(key_of(machine) + "/control.sh"))
    server.change(key_of(machine), Runnable=True)
    job = wait_for(lambda: (one := agent.call("POST", "jobs", {"Machine": machine["Uuid"]})) and one["Task"] == "inventory" and one,
                   10, "the task's job")
    server.with_token(job["Token"]).call("POST", "profiles", {"Name": "by-the-task"})


def test_expiry_and_revocation(server):
    server.call("POST", "prefs", {"unknownTokenTimeout": "1"})
    brief = discovery(server)
    server.call("POST", "prefs", {"unknownTokenTimeout": "600"})
    client = discovery(server)
    wait_for(lambda: status_of(brief, "GET", "machines") == 403, 5, "the token to expire", step=0.2)
    equal(status_of(client, "GET", "machines"), 200)
    server.call("POST", "prefs", {"systemGrantorSecret": "s" * 32})
    equal([status_of(client, "GET", "machines"), status_of(discovery(server), "GET", "machines")], [403, 200])


def test_assignments_gain_nothing(server, cli):
    server.call("POST", "params", {"Name": "word", "Secure": True})
    server.call("POST", "profiles", {"Name": "vault"})
    equal(cli.run(server.node, "profiles", "set", "vault", "param", "word", "to", SECRET)[0], 0)
    server.call("POST", "tasks", {"Name": "reading", "Templates": [{"Name": "script", "Contents": '{{.Param "word"}}'}]})
    server.call("POST", "tasks", {"Name": "elevated", "ExtraClaims": EVERYTHING})
    server.call("POST", "stages", {"Name": "elevated", "Tasks": ["elevated"]})
    server.call("POST", "workflows", {"Name": "elevated", "Stages": ["elevated"]})
    env = server.bootenv({"{{.Machine.Path}}/token": "{{.GenerateToken}}"})
    client = discovery(server)
    cases = (({"Tasks": ["elevated"]}, "tasks/elevated"), ({"Workflow": "elevated"}, "tasks/elevated"),
             ({"Profiles": ["vault"], "Tasks": ["reading"]}, "profiles/vault"))
    for number, (fields, unapproved) in enumerate(cases):
        machine = client.call("POST", "machines", {"Name": f"greedy{number}", "BootEnv": env, "Runnable": True,
                                                   "Meta": {"unapproved-assignments": ""}, **fields})
        contains(machine["Meta"].get("unapproved-assignments", ""), unapproved)
        agent = server.with_token(server.text(key_of(machine) + "/token"))
        job = agent.call("POST", "jobs", {"Machine": machine["Uuid"]})
        equal((job["Task"], job.get("Token")), (fields.get("Tasks", ["elevated"])[0], None))
        for reader, path in ((agent, f"jobs/{job['Uuid']}/actions"), (agent, key_of(machine) + "/params?aggregate=true&decode=true"),
                             (client, key_of(machine) + "/params?aggregate=true&decode=true"), (client, "machines?decode=true")):
            expect(SECRET.encode() not in reader.request("GET", "/api/v3/" + path)[2], f"{path} has the secure value")


def test_existing_machines_are_safe(server, cli):
    server.api.request("POST", "/api/v3/params", {"Name": "word", "Secure": True})
    machine = server.machine("local")
    equal(cli.run(server.node, "machines", "set", machine["Uuid"], "param", "word", "to", SECRET)[0], 0)
    client = discovery(server)
    for path in ("machines?decode=true", key_of(machine) + "?decode=true", key_of(machine) + "/params/word?decode=true"):
        expect(SECRET.encode() not in client.request("GET", "/api/v3/" + path)[2], f"{path} has the secure value")
    equal("Bearer " + client.call("POST", "whoami", {"MacAddrs": machine["HardwareAddrs"]})["Result"]["Token"], client.authorization)
    server.call("POST", "profiles/global/params/shared", json.dumps(SECRET))
    for text in (b"{{.GenerateToken}}", b'{{.Param "word"}}', b'{{.Param "shared"}}'):
        equal(status_of(client, "POST", key_of(machine) + "/render?decode=true", text), 403)
    expect("shared" not in client.call("GET", key_of(machine) + "/params?aggregate=true"), "the token reads the profile global")
    events = subscribe(server.node, "*.*.*", authorization=client.authorization)
    server.call("POST", "profiles", {"Name": "private"})
    server.machine("local")
    equal(events.event()["Type"], "machines")


def test_many_hardware_addresses(server):
    macs = [f"52:54:01:00:{number >> 8:02x}:{number & 255:02x}" for number in range(1025)]
    equal(status_of(discovery(server), "POST", "machines", {"Name": "many", "HardwareAddrs": macs}), 422)
    machine = discovery(server).call("POST", "machines", {"Name": "many", "HardwareAddrs": macs[:-1]})
    server.change(key_of(machine), HardwareAddrs=macs)
    server.call("DELETE", key_of(machine))


def requests_for(server, machine):
    """Every operation of the API that needs a credential, for each kind of object."""
    kinds = server.call("GET", "objects")
    for template, operations in yaml.load(OPENAPI.read_text(), yaml.CSafeLoader)["paths"].items():
        for method, operation in operations.items():
            if method == "parameters" or operation.get("security") == [] or NO_PERMISSION.fullmatch(template):
                continue
            for kind in kinds if "{prefix}" in template else [""]:
                path = template.replace("{prefix}", kind).replace("{param}", "word").replace("{verb}", "resume")
                yield method.upper(), re.sub(r"\{\w+\}", machine["Uuid"], path).removeprefix("/api/v3/")


def test_other_routes_are_refused(server):
    machine, client = server.machine("local"), discovery(server)
    for path in ("files/file", "isos/image", "plugin_providers/provider"):
        server.upload(path, b"content")
    requests = sorted(request for request in set(requests_for(server, machine)) if not ALLOWED.fullmatch(" ".join(request)))
    expect(len(requests) > 300, f"only {len(requests)} requests")
    before, unexpected = server.call("GET", key_of(machine)), []
    for method, path in requests:
        body = {"GET": None, "DELETE": None, "PATCH": replace("/Description", "changed")}.get(method, {"Name": "x"})
        status, _, data = client.request(method, "/api/v3/" + path, body)
        # A list shows what its caller may get, and not every kind has every route.
        if not (status in (403, 405) or (method, data) == ("GET", b"[]") or (status == 404 and b"No route" in data)):
            unexpected.append(f"{method} {path}: {status} {data[:200]!r}")
    expect(not unexpected, "\n".join(unexpected))
    equal(server.call("GET", key_of(machine)), before)
