"""--boot-port: off by default, its variable, ports that cannot be used, where the port is reported, and what doctor finds."""
import json
import os
import pathlib
import socket

from boot_tools import BootClient, Server, key_of, port_option, start_server, tar_image
from cluster_harness import STEADY, Cluster
from cluster_tools import Cli, expect
from harness import free_port, wait_for
from host_tools import wait_finding
from input_tools import contains, equal
from recovery_tools import Operator


def listening_ports(node):
    process = pathlib.Path(f"/proc/{node.process.pid}")
    rows = [line.split() for table in ("tcp", "tcp6") for line in (process / "net" / table).read_text().splitlines()[1:]]
    own = {descriptor.resolve().name for descriptor in (process / "fd").iterdir()}
    return {int(row[1].split(":")[1], 16) for row in rows if row[3] == "0A" and f"socket:[{row[9]}]" in own}


def actor_names(node):
    return [row["Name"] for row in node.client().call("GET", "system/actors")]


def test_off_by_default(place):
    node = place.node(extra=["--static-port", str(free_port())]).start()
    client = node.client()
    equal(listening_ports(node) - {node.consensus_port}, {node.api_port})
    equal(client.call("GET", "info")["prov_enabled"], False)
    expect("boot" not in actor_names(node), "the actor boot runs without --boot-port")
    equal(node.client(authorization="").request("GET", "/files/jq")[0], 401)
    machine = client.call("POST", "machines", {"Name": "one"})
    equal(client.call("POST", key_of(machine) + "/render", b"{{.ProvisionerURL}}"), f"http://{node.address}:8091")
    warnings = [line for line in node.log_text().splitlines() if "--static-port" in line]
    expect(any("warn" in line.lower() and "--boot-port" in line for line in warnings), f"no warning names --boot-port: {warnings}")


def test_port_is_reported(place):
    server = start_server(place, extra=["--static-port", str(free_port())])
    node, port = server.node, server.client().port
    equal(listening_ports(node) - {node.consensus_port}, {node.api_port, port})
    contains(actor_names(node), "boot")
    info = server.call("GET", "info")
    equal((info["file_port"], info["prov_enabled"]), (port, True))
    text = "{{.ProvisionerURL}} {{.Info.FilePort}} {{.Machine.Url}} {{.ApiURL}}"
    server.call("POST", "tasks", {"Name": "report", "Templates": [{"Name": "script", "Contents": text}]})
    machine, path = server.machine_file(text, Tasks=["report"])
    wanted = f"{server.url} {port} {server.url}/{key_of(machine)} https://{node.address}:{node.api_port}"
    equal(server.text(path), wanted)
    equal(server.call("POST", key_of(machine) + "/render", text.encode()), wanted)
    job = server.call("POST", "jobs", {"Machine": machine["Uuid"]})
    equal(server.call("GET", f"jobs/{job['Uuid']}/actions")[0]["Content"], wanted)
    # A Host header must not send a machine, and its token, to another server.
    equal(server.request(path, headers={"Host": "other.invalid:81"})[2].decode(), wanted)
    idle = server.client()
    idle.connect()
    equal(node.terminate(), 0)
    node.start()
    equal(server.text(path), wanted)


def test_api_port(place):
    """The community pack's discovery script fetches these paths from the API's port, without credentials."""
    server = start_server(place)
    anonymous = server.node.client(authorization="")
    data = os.urandom(3 << 20)
    server.upload("files/a%20b", data)
    for path, wanted in ((server.machine_file("rendered")[1], b"rendered"), ("files/a%20b?x=1", data)):
        for method in ("GET", "HEAD"):
            expect(anonymous.request(method, "/" + path)[::2] == (200, wanted if method == "GET" else b""), f"{method} {path}")
    for method, path in (("POST", "/files/jq"), ("GET", "/api/v3/files/jq"), ("GET", "/api/v3/machines"), ("GET", "/filesystem")):
        equal((method, path, anonymous.request(method, path)[0]), (method, path, 401))


def test_variable(place):
    variable, option = free_port(), free_port()
    node = place.node()
    node.wrapper = ("env", f"RS_BOOT_PORT={variable}")
    for extra, port in (([], variable), (port_option(option), option)):
        node.extra = extra
        node.start()
        equal(listening_ports(node) - {node.consensus_port}, {node.api_port, port})
        equal(BootClient(node.address, port).request("GET", "/holdfast.ipxe")[0], 200)
        node.kill()


def refused_start(node, port):
    node.log_path.unlink(missing_ok=True)
    node.extra = ["--boot-port", str(port)]
    expect(node.start(wait=False).wait_end(10) > 0, f"--boot-port {port} did not cause an orderly failure")
    contains(node.log_text(), "--boot-port")
    contains(node.log_text(), str(port))


def test_unusable_ports(place):
    node = place.node()
    for port in (node.api_port, node.consensus_port, 65536, -1, "http"):
        refused_start(node, port)
    with socket.create_server((node.address, free_port())) as other:
        refused_start(node, other.getsockname()[1])
    contains(Server(node.start()).text("holdfast.ipxe"), "#!ipxe")


def test_members_that_differ(place, holdfast):
    """A member without the option is reported, and the other one still serves."""
    cluster = Cluster(place, 2, extra=STEADY)
    first, second = cluster.nodes
    second.extra += port_option()
    cluster.form()
    wait_finding(Operator(place, holdfast), first, "settings-mixed")
    server = Server(second)
    wait_for(lambda: server.status("absent") == 404, 20, "the boot port to serve")
    equal(server.text(server.machine_file("rendered")[1]), "rendered")


def test_doctor(place, holdfast):
    server, command = start_server(place), Cli(holdfast, place.path / "home")

    def expect_blocked(*parts):
        """One finding for each part."""
        report = json.loads(command.run(server.node, "ha", "doctor")[1])
        found = [one["What"] for one in report["Findings"] if one["Rule"] == "boot-blocked"]
        expect(len(found) == len(parts) and all(any(part in text for text in found) for part in parts), f"{found}, expected {parts}")
    for name in ("first", "second"):
        server.upload(f"isos/{name}.tar", tar_image({name: b"kernel"}))
    server.bootenv(name="lacking", Kernel="absent")
    server.bootenv(name="first", OS={"Name": "common", "IsoFile": "first.tar"}, Kernel="first")
    machine = server.machine("first", Name="twin-one")
    expect_blocked()  # no machine uses the bootenv that lacks its kernel

    server.call("POST", "prefs", {"unknownBootEnv": "lacking"})
    twin = server.machine("local", Name="twin-two", HardwareAddrs=machine["HardwareAddrs"])
    arm = {"arm64": {"IsoFile": "first.tar", "Sha256": "0" * 64}}
    server.bootenv(name="second", OS={"Name": "common", "IsoFile": "second.tar", "SupportedArchitectures": arm}, Kernel="second")
    equal(server.fetch("common/second"), b"kernel")
    expect_blocked("lacking is made for known machines", "unknown machines is not available", machine["HardwareAddrs"][0], "0" * 64,
                   "first and second have different ISOs")

    server.call("POST", "prefs", {"unknownBootEnv": "ignore"})
    for path in (key_of(twin), "bootenvs/second", "isos/first.tar"):
        server.call("DELETE", path)
    expect_blocked("1 machine(s) is not available")
    server.call("DELETE", key_of(machine))
    expect_blocked()

    server.bootenv(name="unused", OS={"Name": "unused", "IsoFile": "second.tar"}, Kernel="second")
    machine = server.machine("unused")
    server.change("bootenvs/unused", **{"OS/IsoSha256": "1" * 64})
    expect_blocked("is not available: unused: isos/second.tar has the SHA-256")
    server.call("DELETE", key_of(machine))
    expect_blocked("bootenvs/unused: isos/second.tar has the SHA-256")
