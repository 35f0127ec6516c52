"""The server says when it stores or does something else than a request asked for."""
import json
import subprocess

import pytest
from boot_tools import MACHINE_FILE, iso_image, key_of, start_server, tar_image
from cluster_tools import url_of
from input_tools import headers_of, replace, status_of
from timing import DEADLINE

BOM = "\ufeff"


@pytest.fixture
def server(place):
    return start_server(place)


def warning(server, method, path, body):
    """The last one, or an empty string."""
    return headers_of(server.api, method, path, body).get("warning", "")


def cli_warnings(server, holdfast, *words, typed=""):
    done = subprocess.run([holdfast, "--insecure", "-E", url_of(server.node), *words], env={"HOME": str(server.node.root.parent)},
                          input=typed, text=True, capture_output=True, timeout=DEADLINE)
    assert done.returncode == 0, done.stderr
    return "".join(line for line in done.stderr.splitlines() if "warning" in line)


def test_runnable_with_a_new_bootenv(server, holdfast):
    wanted = "stored Runnable as false instead of true"
    first, second, third, fourth = (server.machine("local") for _ in range(4))
    env = server.bootenv()
    assert wanted in warning(server, "PATCH", key_of(first), replace("/BootEnv", env) + replace("/Runnable", True))
    assert wanted in warning(server, "PUT", key_of(second), {**second, "BootEnv": env})
    assert wanted in cli_warnings(server, holdfast, "machines", "update", third["Name"], json.dumps({"BootEnv": env, "Runnable": True}))
    assert warning(server, "PATCH", key_of(fourth), replace("/BootEnv", env)) == ""
    assert [server.call("GET", key_of(one))["Runnable"] for one in (first, second, third, fourth)] == [False] * 4
    assert warning(server, "PATCH", key_of(first), replace("/Runnable", True)) == ""


def test_current_task_in_a_workflow_with_several_bootenvs(server, holdfast):
    stages = []
    for env in (server.bootenv(), server.bootenv(name="os-install"), "local"):
        server.call("POST", "tasks", {"Name": f"in-{env}"})
        stages.append(server.call("POST", "stages", {"Name": f"stage-{env}", "BootEnv": env, "Tasks": [f"in-{env}"]})["Name"])
    server.call("POST", "workflows", {"Name": "install", "Stages": stages})
    path = key_of(machine := server.call("POST", "machines", {"Name": "web1", "Workflow": "install"}))
    assert "the server stored" not in warning(server, "PATCH", path, replace("/CurrentTask", 0))
    for _ in range(20):
        server.change(path, Runnable=True)
        job = server.call("POST", "jobs", {"Machine": machine["Uuid"]})
        for state in ("running", "finished") if job and job["State"] == "created" else ():
            server.change("jobs/" + job["Uuid"], State=state)
    assert server.call("GET", path)["WorkflowComplete"]
    said = warning(server, "PATCH", path, replace("/CurrentTask", -1))
    assert "CurrentTask as 7 instead of -1" in said and "CurrentTask to 0" in said and "machines reinstall" in said
    said = cli_warnings(server, holdfast, "machines", "reinstall", "web1", "--yes")
    assert "will be erased" in said and "the server stored" not in said


def test_new_objects(server, holdfast):
    assert "Runnable as true instead of false" in warning(server, "POST", "machines", {"Name": "held", "Runnable": False})
    assert "RunnerWait as true instead of false" in warning(server, "POST", "stages", {"Name": "eager", "RunnerWait": False})
    server.call("POST", "stages", {"Name": "live", "BootEnv": server.bootenv()})
    assert "stored BootEnv with another" in warning(server, "POST", "machines", {"Name": "staged", "Stage": "live", "BootEnv": "local"})
    for kind, fields in (("machines", {"Stage": "", "Meta": {"feature-flags": "own"}}), ("tasks", {}), ("stages", {})):
        assert warning(server, "POST", kind, {"Name": "plain", **fields}) == ""
    # apply writes such a field again, so it has the value of the file.
    assert cli_warnings(server, holdfast, "apply", "-", typed="{Kind: machines, Name: applied, Runnable: false}") == ""
    assert server.call("GET", "machines/Name:applied")["Runnable"] is False


def test_pool_keys_and_filters(server):
    for rack in ("r1", "r2"):
        server.machine("local", Params={"rack": rack}, Meta={"row": rack})
    before = server.call("GET", "machines")
    for slip in ({"pool/all-machines": True, "pool/filters": ["rack=r1"]}, {"pool/all-machines": True, "where": "rack=r1"},
                 {"filter": ["rack=r1"]}, {"Pool/Count": 2}, {"pool/machines-list": ["m1"]}):
        status, _, body = server.api.request("POST", "/api/v3/pools/p1/addMachines", slip)
        assert status == 400 and f"unknown key {list(slip)[-1]}" in body.decode()
    assert server.call("GET", "machines") == before
    for wishes, wanted in (({"pool/filter": ["Params.rakc=Ne(r1)"]}, "has Params.rakc"),
                           ({"pool/filter": ["Meta.rwo=Ne(r1)"]}, "has Meta.rwo"),
                           ({"ticket": 7}, "the key ticket is unknown"), ({"pool/add-profiles": "web"}, "pool/add-profiles is not a list"),
                           ({"pool/filter": ["Params.rack=Ne(r1)", "Meta.row=Ne(r1)"], "pool/workflow": ""}, None)):
        said = warning(server, "POST", "pools/p1/addMachines", wishes)
        assert wanted in said if wanted else said == ""
        server.call("POST", "pools/p1/removeMachines", {"pool/all-machines": True})


def test_only_the_servers_own_events_are_reserved(server):
    for kind, action, status in (("standby", "begin", 204), ("trust", "begin", 204),
                                 ("standby", "promoted", 422), ("trust", "refused", 422)):
        assert status_of(server.api, "POST", "events", {"Type": kind, "Action": action}) == status


def test_byte_order_marks_in_boot_files(server):
    server.call("POST", "templates", {"ID": "part", "Contents": BOM + "b: 1\n"})
    for name, text, wanted in (("user-data", "#cloud-config\r\na: 1\r\n", "#cloud-config\r\na: 1\r\n"),
                               ("user-data.txt", "## template: jinja\n", "## template: jinja\n"),
                               ("ks.cfg", 'text\n{{template "part"}}', "text\nb: 1\n"),
                               ("setup.ps1", "Write-Host\r\n", BOM + "Write-Host\r\n"), ("unattend", "<?xml?>", BOM + "<?xml?>")):
        machine = server.machine(server.bootenv({MACHINE_FILE + name: BOM + text}))
        assert server.text(f"{key_of(machine)}/file{name}") == wanted


@pytest.mark.parametrize("make_image", [tar_image, iso_image])
def test_head_of_a_directory_in_an_iso(server, make_image):
    server.upload("isos/os.iso", make_image({"boot/vmlinuz": b"kernel", "dists/stable/Release": b"text"}))
    server.wait_available("bootenvs/" + server.bootenv(name="os-install", OS={"Name": "os", "IsoFile": "os.iso"}, Kernel="boot/vmlinuz"))
    found = {path: server.request("os/install/" + path, "HEAD")[0] for path in ("", "dists/", "dists/stable/", "dist/", "absent/")}
    assert found == {"": 200, "dists/": 200, "dists/stable/": 200, "dist/": 404, "absent/": 404}
