"""Which requests give, use and withdraw an order to erase. test_installer.py runs the pack's scripts on disks."""
import json
import re
import shlex
import uuid

import pytest

from agent_tools import AgentSite, Host
from apply_tools import Operator
from boot_guide import STARTER
from boot_tools import NUMBERS, key_of
from fleet_tools import mac_of
from input_tools import replace, status_of, write_file
from site_tools import Agent, patch

INSTALL, KEY = "debian-12-install", "ssh-ed25519 AAAAuser"
ERASED = "will be erased by the installer"


class OrderSite(AgentSite):
    def __init__(self, place, cli):
        super().__init__(place, cli)
        self.operator = Operator(place, cli, self.node)
        self.run("contents", "upload", STARTER)
        for name in ("linux", "initrd.img"):
            self.upload(f"files/starter/{name}", name.encode())
        self.run("profiles", "set", "global", "param", "starter/ssh-keys", "to", KEY)
        self.foreign = self.bootenv({'{{.Machine.MacAddr "ipxe"}}.ipxe': "#!ipxe\nkernel foreign"}, "foreign-install")
        self.chain = self.workflow(("live", self.task()), (self.foreign, self.task()), ("local", self.task()))


class Server(Agent):
    """A discovered machine, and the requests that its agent and installer would send."""

    def __init__(self, site, machine=None):
        super().__init__(site, machine or site.machine("local"))
        self.name, self.mac = self.show("Name"), self.show("HardwareAddrs")[0]
        self.disk = {"Name": f"/dev/disk/by-id/{self.name}", "Bytes": 1 << 40, "HasData": True}
        self.hardware = {"Ports": [self.mac], "SystemUUID": str(uuid.uuid4()), "Serial": "S-" + self.name, "Disks": [self.disk]}
        self.client.call("POST", self.path + "/inventory", self.hardware)

    def state(self):
        return self.show("Meta").get("holdfast/installation")

    def boots_installer(self, mac=None):
        return "kernel " in self.site.text("holdfast.ipxe?mac=" + (mac or self.mac))

    def use(self, **fields):
        """The order's ID, or None."""
        status, _, data = self.site.api.request("POST", f"/api/v3/{self.path}/use-order", self.hardware | {"Disk": self.disk} | fields)
        assert status in (200, 409), data
        return json.loads(data).get("ID")

    def run(self, line, typed="", code=0):
        return self.site.operator.run(line.replace("NAME", self.name), typed, code)

    def install(self, workflow=INSTALL):
        self.site.change(self.path, Workflow=workflow)
        if workflow == INSTALL:
            assert self.use()
        while not self.show("WorkflowComplete"):
            self.change(Runnable=True)
            self.work()
        assert (self.show("BootEnv"), self.state()) == ("local", None)
        return self

    def remedies(self):
        report = json.loads(self.site.cli.run(self.site.node, "ha", "doctor")[1])
        return next((re.findall("`holdfast (.*?)`", one["Remedy"]) for one in report["Findings"]
                     if one["Rule"] == "installation-held" and f" {self.name} " in one["What"]), None)


@pytest.fixture(scope="module")
def site(module_place, holdfast):
    return OrderSite(module_place, holdfast)


@pytest.mark.parametrize("line", [f"machines workflow NAME {INSTALL}", "machines stage NAME starter-debian-13",
                                  "machines bootenv NAME starter-debian-12-install", f"machines reinstall NAME -y --workflow {INSTALL}"])
def test_an_assignment_orders_one_erasure(site, line):
    server = Server(site)
    assert not server.use()
    said = server.run(line)
    assert ERASED in said and server.mac in said
    assert (server.state(), server.boots_installer()) == ("ordered", True)
    order = server.use()
    assert order and server.state() == "used"
    assert not server.use() and not server.use(Label=order) and not server.use(Label=str(uuid.uuid4()), Unfinished=True)
    assert server.use(Label=order.upper(), Unfinished=True) == order
    assert "already erased" in server.run(re.search("`holdfast (.*?)`", said)[1])


def test_a_cancel_says_whether_it_came_in_time(site):
    server = Server(site)
    site.change(server.path, Workflow=INSTALL)
    assert "warning" not in server.run("machines cancel-install NAME")
    site.change(server.path, Workflow=INSTALL)
    order = server.use()
    assert "does not begin again" in server.run("machines update NAME 'Locked: true'")
    assert not server.use(Label=order, Unfinished=True)
    site.change(server.path, Locked=False)
    server.run("machines reinstall NAME -y")
    assert "An earlier attempt has erased" in server.run("machines render NAME task starter-install")
    assert "already erased" in server.run("machines cancel-install NAME")
    server.install().run("machines reinstall NAME -y")
    assert "warning" not in server.run("machines cancel-install NAME")
    site.change(server.path, BootEnv=site.foreign)
    assert "may still" in server.run("machines cancel-install NAME")


def test_a_cancel_warns_of_tasks_before_the_installer(site):
    for begun in (False, True):
        server = Server(site)
        site.change(server.path, Workflow=site.chain)
        if begun:  # the community pack wipes the disks in such a task
            server.change(Runnable=True)
            server.start()
        assert ("may have erased" in server.run("machines cancel-install NAME")) == begun


def test_the_remaining_disk_is_not_guessed(site):
    server = Server(site)
    system = {"Name": "/dev/disk/by-id/system", "Bytes": 1 << 30, "HasData": False}
    server.client.call("POST", server.path + "/inventory", server.hardware | {"Disks": [system, server.disk]})
    site.change(server.path, Workflow=INSTALL)
    assert not server.use(Guessed=True) and server.use()


def test_a_corrected_disk_param_stops_the_job(site):
    for holder in ("machine", "profile"):
        server = Server(site, site.machine("local", Profiles=[profile := site.make("profiles")]))
        site.change(server.path, Workflow=INSTALL)
        site.change(server.path if holder == "machine" else "profiles/" + profile, Params={"starter/disk": "/dev/right"})
        server.client.call("POST", server.path + "/params/starter/disk", json.dumps("/dev/wrong"))
        assert not server.use(Param="starter/disk", Value="") and not server.use(Param="starter/disk", Value="/dev/wrong")
        assert server.use(Param="starter/disk", Value="/dev/right")


def test_a_pool_move_is_an_order(site):
    server = Server(site)
    _, headers, _ = site.api.request("POST", "/api/v3/pools/default/allocateMachines",
                                     {"pool/machine-list": [server.uuid], "pool/workflow": INSTALL})
    assert ERASED in headers["warning"] and server.use()


def test_an_order_names_the_hardware(site):
    server, other = Server(site), mac_of(next(NUMBERS))
    site.change(server.path, Workflow=INSTALL)
    server.change(HardwareAddrs=[server.mac, other])
    for fields in ({"SystemUUID": str(uuid.uuid4())}, {"SystemUUID": ""}, {"Serial": "other"}, {"Ports": [other], "Disks": []}):
        assert not server.use(**fields) and not server.use(**fields, Disk=server.disk | {"HasData": False})
    assert server.use(Ports=[other])  # a replaced card


@pytest.mark.parametrize("fields", [{"Workflow": "", "Stage": "local"}, {"Workflow": "discover"}, {"Workflow": ""}, {"Locked": True}])
def test_a_withdrawn_order_does_not_return(site, fields):
    server = Server(site)
    site.change(server.path, Workflow=INSTALL)
    site.change(server.path, **fields)
    assert not server.use()
    site.change(server.path, Locked=False, Runnable=True)
    server.change(Workflow=INSTALL, Runnable=True)
    assert not server.use()


def test_a_job_from_before_a_change_gets_no_order(site):
    server = Server(site)
    site.change(server.path, Workflow=INSTALL)
    server.change(Runnable=True)
    server.start()
    site.change(server.path, Runnable=False)
    assert not server.use()
    server.run("machines reinstall NAME -y")
    site.change(server.path, Runnable=True)
    assert not server.use() and server.state() == "ordered"


def test_a_held_installation_does_nothing(site):
    for remedy, state in ((0, None), (1, "ordered")):
        host = site.host("true")
        server = Server(site, site.call("GET", host.path))
        site.change(server.path, Workflow=INSTALL)
        assert "is held" in server.run("machines update NAME 'Locked: true'")
        assert (server.boots_installer(), site.status(server.path + "/settings.sh")) == (False, 404)
        assert "is held" in host.work("--bootenv", "local", status=1) and host.text("commands") == ""
        host.start("--bootenv", "starter-debian-12-install").exits(0)
        server.change(Runnable=True)
        assert server.start() is None and "is held" in server.log()
        if remedy:
            assert "is held" in server.run("machines update NAME 'Locked: false'")
        server.run(server.remedies()[remedy], "y\n")
        assert (server.state(), server.remedies(), server.show("Locked")) == (state, None, not remedy)


def test_cancel(site):
    for fields in ({"Workflow": site.chain}, {"BootEnv": site.foreign}, {"Tasks": [site.task(), "bootenv:" + site.foreign]}):
        server = Server(site)
        site.change(server.path, Stage="local")
        site.change(server.path, **fields)
        assert "does not stop" in server.run("machines update NAME 'Locked: true'")
        server.run("machines cancel-install NAME")
        assert server.show("Tasks", "BootEnv", "Locked") == ([], "local", True) and server.state() is None
        assert "no installation to cancel" in server.run("machines cancel-install NAME", code=1)


def test_the_boot_port_orders_nothing(site):
    forged = {"holdfast/installation": "ordered", "holdfast/reinstall": "1"}
    for fields in ({"Workflow": INSTALL}, {"Stage": "starter-debian-12"}, {"BootEnv": site.foreign},
                   {"Tasks": ["bootenv:" + site.foreign]}):
        new = {"Name": f"new{next(NUMBERS)}", "HardwareAddrs": [mac_of(next(NUMBERS))], "Meta": forged}
        created, known = Server(site, site.discovery.call("POST", "machines", new | fields)), Server(site)
        known.change(**fields, Meta=forged)
        for server in (created, known):
            server.client.call("PATCH", "meta/" + server.path, replace("/holdfast~1installation", "ordered"))
            server.run("machines approve NAME")
            assert (server.state(), server.boots_installer(), server.use()) == ("held-unapproved", False, None)
            server.run("machines cancel-install NAME")
            assert server.show("Meta")["holdfast/installed"] == "-"


def test_jobs_and_defaults_may_chain_to_installers(site):
    for workflow in (site.workflow((site.foreign,)), INSTALL):
        chained = Server(site, site.machine("live", Tasks=[site.task()]))
        chained.start()
        chained.change(Workflow=workflow)
        chained.report()
        site.call("POST", "prefs", {"defaultWorkflow": workflow})
        new = Server(site, site.discovery.call("POST", "machines", {"Name": "by-" + workflow, "HardwareAddrs": [mac_of(next(NUMBERS))]}))
        site.call("POST", "prefs", {"defaultWorkflow": ""})
        for server in (chained, new):
            assert (server.state(), server.boots_installer(), server.use()) == ("unordered", True, None)
            assert server.use(Disk=server.disk | {"HasData": False})
    mapped = Server(site, site.machine("live", Profiles=[site.make("profiles", Params={"change-stage/map": {}})]))
    mapped.change(Stage=site.make("stages", BootEnv=site.foreign))
    assert mapped.boots_installer()


@pytest.mark.parametrize("line", ["machines create -", "apply - --kind machines"])
def test_an_import_keeps_the_progress(site, line):
    fields = ("Workflow", "Stage", "BootEnv", "Tasks", "CurrentTask", "WorkflowComplete", "Meta")
    for workflow in (INSTALL, site.chain, site.workflow(("", site.task()))):
        server = Server(site).install(workflow)
        before = server.show(*fields)
        assert ERASED not in server.run(line, json.dumps(site.call("DELETE", server.path) | {"Locked": workflow == INSTALL}))
        assert server.show(*fields) == before and not server.boots_installer()
    for fields in ({"Workflow": INSTALL}, {"BootEnv": site.foreign}):
        server = Server(site)
        site.change(server.path, **fields)
        assert "is held" in server.run(line, json.dumps(site.call("DELETE", server.path)))
        assert (server.state(), server.boots_installer(), server.use()) == ("held-copied", False, None)


def test_an_import_with_a_replaced_card_is_no_order(site):
    for keeps_uuid, keeps_addresses in ((True, True), (True, False), (False, True), (False, False)):
        server, port = Server(site).install(), mac_of(next(NUMBERS))
        server.client.call("POST", server.path + "/inventory", server.hardware | {"Ports": [port]})
        record = site.call("DELETE", server.path)
        record |= {"Uuid": server.uuid if keeps_uuid else None, "HardwareAddrs": [server.mac if keeps_addresses else port]}
        assert "is not installed again" in server.run("machines create -", json.dumps(record))
        assert site.call("GET", "machines/Name:" + server.name)["Meta"] == record["Meta"]


def test_an_old_record_is_no_order(site):
    server = Server(site)
    site.change(server.path, Workflow=INSTALL)
    records = [site.call("GET", server.path), site.call("GET", server.install().path)]
    for record in records:
        for write in (lambda one: site.call("PUT", server.path, one), lambda one: server.run("machines update NAME -", json.dumps(one)),
                      lambda one: server.run("apply - --kind machines --force", json.dumps(one))):
            site.change(server.path, Workflow="", Stage="local")
            write(record)
            assert not server.boots_installer() and not server.use()


def test_a_pack_with_an_exported_machine_orders_nothing(site):
    server = Server(site)
    site.change(server.path, Workflow=INSTALL)
    site.call("POST", "contents", {"meta": {"Name": "moved"}, "sections": {"machines": {server.uuid: site.call("DELETE", server.path)}}})
    assert (server.state(), server.boots_installer()) == ("held-copied", False)


def test_a_record_is_a_pattern_for_another_server(site):
    record = site.call("GET", Server(site).install().path) | {"Uuid": None, "Name": "twin", "HardwareAddrs": [mac_of(next(NUMBERS))]}
    assert ERASED in site.operator.run("machines create -", json.dumps(record))
    meta = site.call("GET", "machines/Name:twin")["Meta"]
    assert meta["holdfast/installation"] == "ordered" and "holdfast/serial" not in meta and "holdfast/system-disk" not in meta


@pytest.mark.parametrize("field", ["Workflow", "BootEnv"])
def test_apply_installs_once(site, field):
    server = Server(site)
    text = f"{{Kind: machines, Name: {server.name}, {field}: {INSTALL if field == 'Workflow' else site.foreign}}}"
    assert f"the disk of {server.name} {ERASED}" in server.run("apply - --dry-run", text) and server.state() is None
    assert ERASED in server.run("apply - -F json", text) and ERASED in json.loads(site.operator.out)["Objects"][0]["Warnings"][0]
    if field == "Workflow":
        server.install()
        site.change(server.path, Workflow="discover")
    else:
        site.change(server.path, BootEnv="local")
    before = site.call("GET", server.path)
    for options in ("--dry-run", "--exit-code", "--force"):
        said = server.run("apply - " + options, text)
        assert "unchanged" in said and "already been through" in said and site.call("GET", server.path) == before
    assert ERASED in server.run(re.search("`holdfast (.*?)`", said)[1], "y\n")


def test_apply_knows_an_installation_of_an_earlier_release(site):
    server = Server(site, site.machine("local", OS="debian-12"))
    text = f"{{Kind: machines, Name: {server.name}, Description: changed, Workflow: {INSTALL}}}"
    said = server.run("apply -", text)
    assert said.count("already been through") == said.count("warning") == 1, said
    assert server.show("Description", "Workflow") == ("changed", "")
    assert ERASED in server.run("apply -", text.replace("12", "13"))


def test_one_server_has_one_machine(site):
    server, other = Server(site).install(), Server(site)
    text = f"{{Kind: machines, Name: renamed, HardwareAddrs: ['{server.mac.upper().replace(':', '-')}'], Workflow: {INSTALL}}}"
    for options in ("--dry-run", ""):
        assert f"add `Uuid: {server.uuid}`" in server.run("apply - " + options, text, code=1)
    pair = "[{{Kind: machines, Name: {}, HardwareAddrs: ['{}']}}, {{Kind: machines, Name: {}, HardwareAddrs: ['{}']}}]".format
    assert "belongs to the machine one" in server.run("apply -", pair("one", "02:00:00:00:09:09", "two", "02:00:00:00:09:09"), code=1)
    server.run("apply -", pair(server.name, other.mac, other.name, server.mac))
    twin = site.call("POST", "machines", {"Name": "second", "HardwareAddrs": [server.mac], "Workflow": INSTALL})
    assert "also belongs" in server.run("machines reinstall second -y", code=1)
    site.call("DELETE", other.path)
    assert twin["Meta"]["holdfast/installation"] == "held-duplicate" and not server.boots_installer()


def test_reinstall_checks_first(site):
    bare = site.call("POST", "machines", {"Name": "bare"})
    site.run("profiles", "remove", "global", "param", "starter/ssh-keys")
    said = site.operator.run(f"machines reinstall bare -y --workflow {INSTALL}", code=1)
    assert site.call("GET", key_of(bare)) == bare
    for remedy in re.findall("`holdfast (.*?)`", said):
        site.operator.run(remedy.replace("MAC", mac_of(next(NUMBERS))).replace("VALUE", shlex.quote(KEY)))
    assert ERASED in site.operator.run(f"machines reinstall bare -y --workflow {INSTALL}")
    site.run("profiles", "set", "global", "param", "starter/ssh-keys", "to", KEY)


def test_a_known_server_on_another_port(site):
    server, port = Server(site), mac_of(next(NUMBERS))
    assert "unknown" in site.text("holdfast.ipxe?mac=" + port)
    for fields in ({"Ports": [port], "Disks": []}, {"Ports": [port, server.mac], "SystemUUID": "other"}):
        assert status_of(site.discovery, "POST", "inventory", server.hardware | fields) == 404
    assert site.discovery.call("POST", "inventory", server.hardware | {"Ports": [port]})["Uuid"] == server.uuid
    assert "unknown" not in site.text("holdfast.ipxe?mac=" + port) and server.show("HardwareAddrs") == [server.mac]
    second = {"Name": "by-port", "HardwareAddrs": [port], "Workflow": INSTALL}
    assert server.uuid in server.run("apply - --kind machines", json.dumps(second), code=1)
    assert "is held" in server.run("machines create -", json.dumps(second))
    server.run("machines destroy by-port")
    site.change(server.path, BootEnv=site.foreign)
    assert not server.boots_installer(port)
    site.change(server.path, Workflow=INSTALL)
    assert server.boots_installer(port)
    for command in ("show NAME", "list Name=NAME"):
        shown = server.run(f"machines {command} -F summary")
        assert all(fact in shown for fact in (port, server.hardware["Serial"], "1024G data " + server.disk["Name"], "ordered")), shown


def test_only_a_user_replaces_the_hardware(site):
    server = Server(site)
    other = server.hardware | {"SystemUUID": "other"}
    server.change(Meta={}, Fingerprint={})
    assert [status_of(server.client, method, server.path + "/inventory", body)
            for method, body in (("DELETE", None), ("POST", other), ("POST", other | {"Ports": ["x"]}), ("POST", other | {"Serial": "\n"}),
                                 ("POST", other | {"Disks": [{"Name": "/dev/a b"}]}), ("POST", []))] == [403, 409, 400, 400, 400, 400]
    server.run("machines forget-hardware NAME")
    server.client.call("POST", server.path + "/inventory", other)
    site.change(server.path, HardwareAddrs=[mac_of(next(NUMBERS))])
    assert "holdfast/system-uuid" not in server.show("Meta")


def test_a_machine_does_not_steer_its_installer(site):
    own, theirs = "ssh-ed25519 AAAAown", "ssh-ed25519 AAAAtheirs"
    profile = site.make("profiles", Params={"starter/ssh-keys": theirs})
    writes = [(own, lambda one: one.client.call("POST", one.path + "/params/starter/ssh-keys", json.dumps(theirs))),
              (KEY, lambda one: one.change(Params={"starter/ssh-keys": theirs})), (KEY, lambda one: one.change(Profiles=[profile])),
              (own, lambda one: one.client.call("DELETE", one.path + "/params/starter/ssh-keys"))]

    def rendered(server, text='{{.Param "starter/ssh-keys"}}'):
        return site.call("POST", server.path + "/render", text.encode())
    for wanted, write in writes:
        server = Server(site, site.machine("local", Params={"starter/ssh-keys": own} if wanted == own else {}))
        write(server)
        site.call("PUT", server.path, site.call("GET", server.path) | {"Description": "an unrelated change"})
        assert status_of(server.client, "POST", server.path + "/approve") == 403
        said = server.run(f"machines workflow NAME {INSTALL}")
        assert rendered(server) == wanted and site.call("GET", server.path + "/grants")["Unapproved"]
        server.run(re.search("`holdfast (machines approve .*?)`", said)[1])
        assert rendered(server) != wanted
    server.change(Params={"starter/ssh-keys": theirs, "holdfast/provisioner-url": "http://elsewhere.test", "other": "free"})
    site.call("POST", server.path + "/params/starter/ssh-keys", json.dumps(theirs))
    assert rendered(server, '{{.Param "starter/ssh-keys"}} {{.ProvisionerURL}} {{.Param "other"}}') == f"{theirs} {site.url} free"


@pytest.mark.parametrize("crash", ["none", "before the change", "after the change"])
def test_the_first_start_ends_earlier_tokens(site, crash):
    host = Host(site, site.machine("local"))
    published = site.with_token(host.variables["RS_TOKEN"])
    (root := host.folder / "root").mkdir()
    host.start("install", "--root", root, "--revoke-at-start").exits(0)
    token = root / "etc/holdfast-agent/token"
    early = site.with_token(published.call("POST", host.path + "/next-token", {"Secret": "x" * 16})["Token"])
    assert (status_of(early, "GET", host.path), status_of(site.api, "POST", host.path + "/next-token", {"Secret": "x" * 16})) == (403, 403)
    if crash != "none":
        saved = published.call("POST", host.path + "/next-token", {"Secret": "y" * 32})["Token"]
        write_file(token.with_suffix(".next"), "y" * 32 + " " + saved)
    if crash == "after the change":
        published.call("PATCH", host.path, patch(Secret="y" * 32))
    assert "earlier tokens" in host.work("--token-file", token, RS_TOKEN=None)
    assert "earlier tokens" not in host.work("--token-file", token, RS_TOKEN=None)
    site.with_token(token.read_text().strip()).call("PATCH", host.path, patch(Secret="x" * 16))
    assert [status_of(client, "GET", host.path) for client in (published, early)] == [403, 403]
