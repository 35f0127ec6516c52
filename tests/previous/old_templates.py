"""Templates that 0.3.0 stored without parsing them stay usable, and its tasks and tokens work with rendering.

    old_templates.py HOLDFASTD
    old_templates.py HOLDFASTD_0.3.0 --write      writes the data set; run it in namespaces, as generate.py does
"""
import json
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "harness"))

import _paths  # noqa: E402, F401
from harness import Workplace
from input_tools import equal, replace, status_of

ARCHIVE = pathlib.Path(__file__).resolve().parent / "data/0.3.0-templates.tar.gz"
JINJA = "{{ ansible_host }}"
PACK = {"meta": {"Name": "old"}, "sections": {"templates": {"packed": {"ID": "packed", "Contents": JINJA}}}}
TASKS = {
    "plain": {"Templates": [{"Name": "s", "Contents": "echo"}], "RequiredParams": ["absent"]},
    "elevated": {"Templates": [{"Name": "s", "Contents": "{{.Machine.Name}}"}],
                 "ExtraClaims": [{"scope": "profiles", "action": "create", "specific": "*"}]},
    "broken": {"Templates": [{"Name": "s", "ID": "jinja"}, {"Name": "t", "Contents": "{{now}}"}]},
}


def write(node):
    client = node.start().client()
    client.call("POST", "templates", {"ID": "jinja", "Contents": JINJA})
    client.call("POST", "contents", PACK)
    for name, fields in TASKS.items():
        client.call("POST", "tasks", {"Name": name, **fields})
    machine = client.call("POST", "machines", {"Name": "m1", "Tasks": list(TASKS)})["Uuid"]
    client.call("POST", "jobs", {"Machine": machine})
    client.call("POST", "profiles/global/params/token", json.dumps(client.call("GET", f"machines/{machine}/token?ttl=never")["Token"]))
    equal(node.terminate(), 0)
    subprocess.run(["tar", "--numeric-owner", "--sparse", "--exclude=server.*", "--exclude=instance.lock", "-czf", ARCHIVE,
                    "-C", node.root.parent, node.root.name], check=True)


def check(node):
    subprocess.run(["tar", "--no-same-owner", "--warning=no-timestamp", "-xpzf", ARCHIVE, "-C", node.root.parent], check=True)
    client = node.start().client()
    for path in ("templates/jinja", "tasks/broken"):
        equal(client.call("PATCH", path, replace("/Description", "edited"))["Available"], True)
    client.call("PUT", "contents/old", PACK)
    equal({row["Key"] for row in client.call("GET", "system/validation")["Defects"]}, {"jinja", "packed"})
    equal(status_of(client, "POST", "templates?strict=true", {"ID": "copy", "Contents": JINJA}), 422)

    agent = node.client(authorization="Bearer " + client.call("GET", "profiles/global/params/token"))
    machine = client.call("GET", "machines/Name:m1")
    job = {"Uuid": machine["CurrentJob"]}
    for wanted in ("echo", "m1"):
        equal(agent.call("GET", f"jobs/{job['Uuid']}/actions")[0]["Content"], wanted)
        equal("Token" in job, wanted == "m1")
        agent.call("PATCH", "jobs/" + job["Uuid"], replace("/State", "finished"))
        job = agent.call("POST", "jobs", {"Machine": machine["Uuid"]})
    status, _, body = agent.request("GET", f"/api/v3/jobs/{job['Uuid']}/actions")
    equal((status, json.loads(body)["Messages"][1]), (422, "jinja:1:4: unknown function: ansible_host"))
    client.call("PATCH", "templates/jinja", replace("/Contents", "repaired"))
    client.call("DELETE", "contents/old")
    equal(client.call("GET", "system/validation")["Defects"], [])


if __name__ == "__main__":
    with Workplace(sys.argv[1]) as place:
        (write if sys.argv[2:] == ["--write"] else check)(place.node(extra=["--drp-id", "server-1"]))
