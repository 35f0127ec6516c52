"""Every member serves current boot files: after changes, through a failover, and in a pair."""
import threading
import time

import pytest

from boot_tools import MACHINE_FILE, Server, boot_cluster, boot_port, entries, iso_image, key_of, port_option, sha256, tar_image
from cluster_harness import Cluster
from cluster_tools import expect, quietly
from harness import wait_for
from input_tools import equal
from pair_tools import by_commands, options, start_pair, wait_whole
from recovery_tools import blob_of, content
from timing import figure, sized

pytestmark = pytest.mark.heavy


def servers_of(cluster):
    """The active member comes first, and the observer last."""
    active = cluster.active()
    return [Server(node) for node in sorted(cluster.alive(), key=lambda node: node is not active)]


@pytest.fixture(scope="module")
def cluster(module_place):
    members = boot_cluster(module_place)
    members.enroll(members.add_node().start(), Observer=True)
    wait_for(lambda: quietly(lambda: Server(members.nodes[-1]).status("absent")) == 404, 20, "the observer to serve")
    return members


def test_every_member(cluster):
    servers = servers_of(cluster)
    writer = servers[1]
    machine, path = writer.machine_file("{{.ProvisionerURL}} {{.GenerateToken}}")
    writer.serve_unknown({"default.ipxe": "unknown {{.ProvisionerURL}}"})
    files = {"vmlinuz": content("kernel", 1_500_000), "initrd": b"initrd"}
    writer.upload("files/large", content("file", 2_500_000))
    writer.upload("isos/every.iso", iso_image(files))
    writer.bootenv(OS={"Name": "every", "IsoFile": "every.iso"}, Kernel="vmlinuz", Initrds=["initrd"])
    url = f"http://{Cluster.virtual}:{boot_port(writer.node)}"
    for server in reversed(servers):
        for name, data in files.items():
            equal(sha256(server.fetch("every/" + name)), sha256(data))
        equal(sha256(server.fetch("files/large")), sha256(content("file", 2_500_000)))
        equal(server.text("default.ipxe"), "unknown " + url)
        rendered, token = server.text(path).split()
        equal(rendered, url)
        writer.with_token(token).call("GET", key_of(machine))


def test_tiny_archive(cluster):
    """It travels in the log, so no member has it as a file at first."""
    active, *others = servers_of(cluster)
    began = time.monotonic()
    others[0].upload("isos/tiny.tar", tar_image({"vmlinuz": b"tiny"}))
    active.bootenv(OS={"Name": "tiny", "IsoFile": "tiny.tar"}, Kernel="vmlinuz")
    equal([server.fetch("tiny/vmlinuz") for server in others], [b"tiny"] * len(others))
    figure("until a tiny ISO is served by all members", time.monotonic() - began, at_most=10)


def test_changes_show_at_once(cluster):
    """The value appears in one file's content and in another file's Path."""
    writer, *others = servers = servers_of(cluster)
    label = '{{template "label" .}}'
    for prefix, body in (("templates", {"ID": "label", "Contents": '{{.Param "label"}}'}), ("profiles", {"Name": "inner"}),
                         ("profiles", {"Name": "outer"}), ("profiles", {"Name": "other", "Params": {"label": "assigned"}}),
                         ("stages", {"Name": "stage"}), ("params", {"Name": "label", "Schema": {"type": "string", "default": "first"}})):
        writer.call("POST", prefix, body)

    def templates(text):
        return {"by-label/" + text: "{{.Machine.Name}}", MACHINE_FILE: text}

    def pack(value):
        return {"meta": {"Name": "pack"}, "sections": {"bootenvs": {"packed": {"Name": "packed", "Templates": entries(templates(value))}}}}
    env = writer.bootenv(templates(label))
    machine = writer.machine(env, Profiles=["outer"], Stage="stage")
    key, previous = key_of(machine), "nothing"
    writer.call("POST", "contents", pack("packed"))
    for wanted, change in (
            ("first", lambda: None),
            ("default", lambda: writer.change("params/label", Schema={"type": "string", "default": "default"})),
            ("global", lambda: writer.call("POST", "profiles/global/params/label", '"global"')),
            ("stage", lambda: writer.change("stages/stage", Params={"label": "stage"})),
            ("stage", lambda: writer.change("profiles/inner", Params={"label": "included"})),
            ("included", lambda: writer.change("profiles/outer", Profiles=["inner"])),
            ("inner", lambda: writer.change("profiles/inner", Params={"label": "inner"})),
            ("assigned", lambda: writer.change(key, Profiles=["other"])),
            ("machine", lambda: writer.call("POST", key + "/params/label", '"machine"')),
            ("assigned", lambda: writer.call("DELETE", key + "/params/label")),
            ("template", lambda: writer.change("templates/label", Contents="template")),
            ("bootenv", lambda: writer.change("bootenvs/" + env, Templates=entries(templates("bootenv")))),
            ("packed", lambda: writer.change(key, BootEnv="packed")),
            ("upgraded", lambda: writer.call("PUT", "contents/pack", pack("upgraded")))):
        change()
        others.append(others.pop(0))
        for server in (*others, writer):
            equal(server.text("by-label/" + wanted), machine["Name"])
            equal(server.text(key + "/file"), wanted)
            expect(previous == wanted or server.status("by-label/" + previous) == 404, f"by-label/{previous} outlived the change")
        previous = wanted
    writer.call("DELETE", key)
    for server in reversed(servers):
        equal([server.status(path) for path in (key + "/file", "by-label/" + previous)], [404, 404])


def test_unknown_bootenv_changes(cluster):
    writer, reader, *_ = servers_of(cluster)
    writer.call("POST", "profiles/global/params/site", '"north"')
    first = writer.serve_unknown({'sites/{{.Param "site"}}': '{{.Param "site"}}'})
    equal(reader.text("sites/north"), "north")
    writer.call("POST", "profiles/global/params/site", '"south"')
    equal((reader.text("sites/south"), reader.status("sites/north")), ("south", 404))
    writer.change("bootenvs/" + first, Templates=entries({"sites/all": "edited"}))
    equal((reader.text("sites/all"), reader.status("sites/south")), ("edited", 404))
    writer.serve_unknown({"sites/next": "next"})
    equal((reader.text("sites/next"), reader.status("sites/all")), ("next", 404))


def test_paths_move_under_load(cluster):
    """Other requests keep the member's index busy, so that an update of it overlaps each write."""
    writer, reader, *_ = servers_of(cluster)
    env = writer.bootenv({'moving/{{.Param "round"}}/{{.Machine.Name}}': "found"})
    writer.call("POST", "profiles/global/params/round", '"0"')
    names = [writer.machine(env)["Name"] for _ in range(40)]
    done, statuses = threading.Event(), set()

    def load():
        client = reader.client()
        while not done.is_set():
            statuses.add(client.request("GET", "/absent")[0])
    thread = threading.Thread(target=load)
    thread.start()
    try:
        for number in range(1, sized(20, 1000)):
            writer.call("POST", "profiles/global/params/round", f'"{number}"')
            equal(reader.text(f"moving/{number}/{names[number % 40]}"), "found")
            equal(reader.text(f"moving/{number}/{writer.machine(env)['Name']}"), "found")
    finally:
        done.set()
        thread.join()
    equal(statuses, {404})


def test_actor_is_suspended_and_crashes(cluster):
    writer, server, *_ = servers_of(cluster)
    machine = writer.machine(writer.bootenv({"actor/{{.Machine.Name}}": "found"}), Name="before")
    kept = server.client()
    equal(kept.request("GET", "/actor/before")[0], 200)
    server.call("POST", "system/actors/boot/suspend")
    wait_for(lambda: kept.request("GET", "/actor/before")[0] == 503, 10, "503 on a kept connection")
    server.refuses("actor/before", 503)
    server.change(key_of(machine), Name="suspended")
    equal(writer.text("actor/suspended"), "found")
    server.call("POST", "system/actors/boot/resume")
    equal(wait_served(server, "actor/suspended"), b"found")
    server.call("POST", "system/actors/boot/kill")
    server.change(key_of(machine), Name="crashed")
    equal(wait_served(server, "actor/crashed"), b"found")
    wait_for(lambda: server.call("GET", "system/actors/boot")["Restarts"] == 1, 10, "the restart")
    equal(wait_served(server, "actor/crashed"), b"found")
    server.refuses("actor/suspended", 404)


def wait_served(server, path):
    """Only 503 may precede the file. A machine takes any other error as final."""
    def attempt():
        status, _, data = server.request(path)
        expect(status in (200, 503), f"GET /{path} at {server.url}: {status} {data[:400]!r}")
        return status == 200 and [data]
    return wait_for(attempt, 20, f"/{path} at {server.url}")[0]


def test_failover_while_unpacking(cluster):
    active, *others = servers_of(cluster)
    files = {f"pool/{number}": content(number, 2000) for number in range(sized(150, 5000))}
    files = {"vmlinuz": content("failover", 3 << 20), **files}
    active.upload("isos/failover.tar", tar_image(files))
    _, path = active.machine_file("rendered")
    env = active.bootenv(OS={"Name": "failover", "IsoFile": "failover.tar"}, Kernel="vmlinuz")
    wait_for(blob_of(active.node, files["vmlinuz"]).exists, 20, "the first file to be extracted", step=0.002)
    active.node.kill()
    for server in others:
        equal(wait_served(server, path), b"rendered")
        equal(sha256(wait_served(server, "failover/vmlinuz")), sha256(files["vmlinuz"]))
    equal(others[0].errors("bootenvs/" + env), "")
    active.node.start()
    wait_served(active, "failover/vmlinuz")
    client = active.client()
    for name, data in files.items():
        expect(client.request("GET", "/failover/" + name)[::2] == (200, data), f"{name} differs on the restarted member")


def test_loss_of_quorum(cluster):
    *lost, survivor, observer = servers_of(cluster)
    _, path = survivor.machine_file("rendered")
    survivor.upload("files/small", b"stored")
    for server in lost:
        server.node.kill()
    clients = [(server.client(), "/" + one) for server in (survivor, observer) for one in (path, "files/small", "absent")]
    for client, one in clients:  # all at once, because each waits for a leader
        client.connect()
        client.connection.request("GET", one)
    equal([client.connection.getresponse().status for client, _ in clients], [503] * len(clients))
    lost[0].node.start(wait=False)
    for server in (survivor, observer):
        equal(wait_served(server, path), b"rendered")


def test_pair(cluster):
    port = port_option()
    first = cluster.workplace.node("first", address=cluster.net + ".11", extra=options(extra=port))
    second = cluster.workplace.node("second", address=cluster.net + ".12", extra=options(first, port))
    active, standby = map(Server, start_pair(first, second))
    _, path = active.machine_file("rendered")
    active.upload("isos/pair.tar", tar_image({"vmlinuz": b"kernel"}))
    active.bootenv(OS={"Name": "pair", "IsoFile": "pair.tar"}, Kernel="vmlinuz")
    for switch in (True, False):
        equal([wait_served(active, one) for one in (path, "pair/vmlinuz")], [b"rendered", b"kernel"])
        for one in (path, "files/a%20b", "holdfast.ipxe?mac=52%3A54%3A00%3A00%3A00%3A01&ip=10.0.0.1"):
            status, headers, _ = standby.request(one)
            equal((status, headers.get("location")), (307, f"{active.url}/{one}"))
        if switch:
            by_commands(active.node, standby.node)
            active, standby = standby, active
            wait_whole(active.node, standby.node)
