"""The starter pack's real scripts on simulated servers (server_tools.py): what they erase or refuse, and the remedies they print."""
import json
import re
import shlex

import pytest

from boot_tools import NUMBERS
from cluster_tools import expect
from harness import wait_for
from input_tools import contains, equal, status_of
from server_tools import CHECKING, KEY, ServerSite
from site_tools import patch
from timing import DEADLINE

pytestmark = [pytest.mark.root, pytest.mark.time_limit(600)]

INSTALL = "debian-12-install"
CANCEL = {"Workflow": "", "Stage": "local"}


@pytest.fixture
def site(place, stack):
    return ServerSite(place, stack)


class Machine:
    """A server that has been discovered, and its record."""

    def __init__(self, site, **options):
        self.site, self.server = site, site.server(**options).reboot()
        self.uuid = site.get("machines/Name:m-" + self.server.ports[0].replace(":", ""))["Uuid"]
        self.path, self.disk = "machines/" + self.uuid, self.server.system_disk

    def show(self, field):
        return self.site.get(self.path)[field]

    def run(self, command, *words):
        """A user's command, and what the server does about it."""
        output = self.site.run("machines", command, self.uuid, *words)
        self.server.settle()
        return output

    def update(self, **fields):
        return self.run("update", json.dumps(fields))

    def set(self, param, value):
        self.run("set", "param", "starter/" + param, "to", value)

    def install(self):
        self.update(Workflow=INSTALL)
        return self.is_installed()

    def is_installed(self):
        """A new system is on the disk and runs."""
        found = self.disk.was_written(), self.server.state, self.show("BootEnv"), self.show("WorkflowComplete")
        expect(found == (True, "disk", "local", True), f"not installed: {found}\n{self.site.run('jobs', 'log', self.show('CurrentJob'))}")
        return self

    def is_intact(self):
        equal([disk.name for disk in (self.disk, self.server.data_disk) if disk.was_written()], [])

    def runs_its_system(self):
        """The agent of the system on the disk still gets jobs."""
        self.is_intact()
        equal((self.server.state, self.disk.read("/srv/data")), ("disk", f"user data of {self.disk.name}\n"))
        self.update(Workflow=workflow(self.site, "echo alive"))
        contains(self.log("finished"), "alive\n")

    def log(self, state):
        """Of the latest job, which must be in that state."""
        job = self.site.get("jobs/" + self.show("CurrentJob"))
        text = self.site.run("jobs", "log", job["Uuid"])
        expect(job["State"] == state, f"the job is {job['State']}, not {state}:\n{text}")
        return text

    def follow(self, text, after, count=1, **placeholders):
        """Runs the commands that the text prints after those words."""
        contains(text, after)
        commands = re.findall(r"holdfast (machines [^`\n]*)", text.partition(after)[2])[:count]
        equal(len(commands), count)
        for command in commands:
            status, output = self.site.attempt(*(placeholders.get(word, word) for word in shlex.split(command)), typed="y\n")
            expect(status == 0, f"holdfast {command}: {output}")
        self.server.settle()

    def reinstall_until_check(self):
        self.server.pause_next_check()
        self.run("reinstall", "--yes")
        equal(self.server.paused(), "check")
        wait_for(lambda: CHECKING in self.log("running"), DEADLINE, "the job's log")

    def resume(self):
        self.server.resume()
        self.server.settle()


def workflow(site, script, bootenv="local"):
    name = f"work{next(NUMBERS)}"
    site.call("POST", "tasks", {"Name": name, "Templates": [{"Name": "script", "Contents": "#!/bin/bash\n" + script}]})
    site.call("POST", "stages", {"Name": name, "BootEnv": bootenv, "Tasks": [name]})
    return site.call("POST", "workflows", {"Name": name, "Stages": [name]})["Name"]


def names(site):
    return [machine["Name"] for machine in site.get("machines")]


def test_tutorial_with_two_ports_and_a_data_disk(site):
    machine = Machine(site, data_disk=True, tries_both_ports=True)
    server, meta = machine.server, machine.show("Meta")
    equal((machine.show("HardwareAddrs"), machine.show("Workflow"), machine.show("WorkflowComplete")), (server.ports, "discover", True))
    equal(meta["holdfast/ports"].split(), server.ports)
    equal((meta["holdfast/serial"], meta["holdfast/system-uuid"]), (server.serial, server.system_uuid))
    equal(meta["holdfast/disks"], f"600M empty {machine.disk.link}; 600M data {server.data_disk.link}")
    machine.update(Name="web1", Workflow=INSTALL)
    machine.is_intact()
    machine.follow(machine.log("failed"), "2 fixed disks", 2, PATH=machine.disk.link)
    machine.is_installed()
    equal([machine.disk.read(path).strip() for path in ("/etc/hostname", "/root/.ssh/authorized_keys")], ["web1", KEY])
    contains(machine.disk.read("/etc/shadow"), "root:*:")
    server.reboot(port=1)
    equal(names(site), ["web1"])
    machine.runs_its_system()
    site.run("machines", "reinstall", "web1", "--workflow", INSTALL, "--yes")
    server.settle()
    machine.is_installed().is_intact()


@pytest.mark.parametrize("tries_both_ports", [False, True])
def test_replaced_card(site, tries_both_ports):
    machine = Machine(site).install()
    before = names(site)
    machine.server.power_off()
    machine.server.replace_card()
    machine.server.tries_both_ports = tries_both_ports
    machine.server.reboot()
    equal(names(site), before)
    machine.runs_its_system()
    machine.run("reinstall", "--workflow", INSTALL, "--yes")
    machine.is_installed()


def test_cancel_during_the_check(site):
    machine = Machine(site).install()
    machine.reinstall_until_check()
    machine.update(**CANCEL)
    machine.resume()
    machine.runs_its_system()


def test_lock_during_the_check(site):
    machine = Machine(site).install()
    machine.reinstall_until_check()
    machine.update(Locked=True)
    machine.resume()
    machine.is_intact()
    log = machine.log("failed")
    machine.update(Locked=False)
    machine.update(Runnable=True)
    machine.server.reboot()
    machine.is_intact()
    machine.follow(log, "To keep its system")
    machine.runs_its_system()


def test_pause_during_the_check(site):
    machine = Machine(site).install()
    machine.reinstall_until_check()
    machine.update(Runnable=False)
    machine.resume()
    machine.is_intact()
    machine.follow(machine.log("failed"), "To go on")
    machine.is_installed()


def test_other_hardware_behind_the_same_address(site):
    machine = Machine(site).install()
    machine.server.power_off()
    machine.run("reinstall", "--yes")
    other = site.server(data=True)
    other.ports = machine.server.ports
    other.reboot()
    expect(not other.system_disk.was_written(), "the server that got the network card was erased")
    contains(other.console(), "is not the server of the machine")
    other.power_off()
    machine.server.reboot()
    machine.is_installed()


def test_replacement_of_a_server(site):
    machine = Machine(site).install()
    machine.server.power_off()
    machine.run("reinstall", "--yes")
    ports, machine.server = machine.server.ports, site.server(data=True)
    machine.server.ports, machine.disk = ports, machine.server.system_disk
    machine.follow(machine.server.reboot().console(), "If it replaces that server")
    machine.is_intact()  # the order was for the old server
    machine.set("disk", machine.disk.link)
    machine.update(Runnable=True)
    machine.is_intact()
    machine.follow(machine.log("failed"), "To erase it")
    machine.is_installed()


def test_missing_system_disk(site):
    machine = Machine(site).install()
    server = machine.server
    server.power_off()
    server.disks = [server.data_disk]
    machine.run("reinstall", "--yes")
    server.reboot()
    machine.is_intact()
    machine.follow(machine.log("failed"), "is not the disk that this machine was installed on", 2, PATH=server.data_disk.link)
    equal((machine.disk.was_written(), server.data_disk.was_written(), server.state), (False, True, "disk"))


def test_unordered_installer_on_an_empty_disk(site):
    site.run("prefs", "set", "defaultWorkflow", INSTALL)
    Machine(site).is_installed()


@pytest.mark.parametrize("erase", [True, False])
def test_unordered_installer_on_a_disk_with_data(site, erase):
    site.run("prefs", "set", "defaultWorkflow", INSTALL)
    machine = Machine(site, data=True)
    machine.is_intact()
    log = machine.log("failed")
    contains(log, "no user has ordered")
    machine.update(Runnable=True)
    machine.server.reboot()
    machine.is_intact()
    machine.follow(log, "To erase it" if erase else "To keep its system")
    equal((machine.disk.was_written(), machine.show("BootEnv"), machine.server.state), (erase, "local", "disk" if erase else "off"))


def test_power_loss_during_the_installation(site):
    machine = Machine(site, data=True)
    machine.server.pause_next_installation()
    machine.update(Workflow=INSTALL)
    equal((machine.server.paused(), machine.disk.was_written()), ("install", True))
    machine.server.reboot()
    machine.is_installed()


def test_system_that_has_booted_is_not_erased_again(site):
    """The installation does not end, because a last task fails, and someone boots the disk by hand."""
    machine = Machine(site, data=True)
    stages = ["starter-debian-12", workflow(site, "exit 1", "starter-debian-12-install"), "starter-installed"]
    site.call("POST", "workflows", {"Name": "longer", "Stages": stages})
    machine.update(Workflow="longer")
    machine.log("failed")
    expect(machine.disk.was_written(), "nothing was installed")
    machine.server.boot_disk()
    contains(machine.disk.read("/srv/data"), "user data")
    machine.server.reboot()
    machine.is_intact()
    log = machine.log("failed")
    contains(log, "has been in use")
    machine.follow(log, "To keep its system")
    machine.runs_its_system()


def test_published_tokens_end_at_the_first_start(site):
    machine = Machine(site)
    tokens = [site.published_token(machine.uuid)]
    machine.server.pause_next_installation()
    machine.update(Workflow=INSTALL)
    tokens.append(site.published_token(machine.uuid))
    equal(status_of(site.with_token(tokens[1]), "GET", machine.path), 200)
    machine.resume()
    machine.is_installed()
    equal([status_of(site.with_token(token), "GET", machine.path) for token in tokens], [403, 403])
    equal(site.published_token(machine.uuid), None)
    machine.server.reboot()
    machine.runs_its_system()


@pytest.mark.parametrize("through", ["params", "profile"])
def test_key_that_a_machine_wrote_needs_approval(site, through):
    machine, key = Machine(site), "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ5 stranger"
    site.call("POST", "profiles", {"Name": "other", "Params": {"starter/ssh-keys": key}})
    fields = {"Params": {"starter/ssh-keys": key}} if through == "params" else {"Profiles": ["other"]}
    site.with_token(site.published_token(machine.uuid)).call("PATCH", machine.path, patch(**fields))
    warning = machine.update(Workflow=INSTALL)
    equal(machine.is_installed().disk.read("/root/.ssh/authorized_keys").strip(), KEY)
    machine.follow(warning, "If that is intended")
    machine.run("reinstall", "--yes")
    equal(machine.is_installed().disk.read("/root/.ssh/authorized_keys").strip(), key)


def test_clone_gets_no_job(site):
    machine, clone = Machine(site).install(), site.server()
    machine.server.power_off()
    clone.system_disk.copy_from(machine.disk)
    machine.server.reboot()
    machine.update(Workflow=workflow(site, "sleep infinity; echo woken"))
    machine.log("running")
    clone.boot_disk()
    clone.settle()
    machine.log("running")
    machine.server.boot.wake()
    machine.server.settle()
    contains(machine.log("finished"), "woken\n")
    machine.server.power_off()
    machine.update(Workflow=workflow(site, "true"))
    clone.settle()
    equal(machine.show("WorkflowComplete"), False)
    contains(clone.console(), "is not the server of the machine")
    machine.server.reboot()
    equal(machine.show("WorkflowComplete"), True)


def test_failing_mount_is_a_failure(site):
    machine = Machine(site, data=True)
    machine.server.set_fault("fail-mount")
    machine.update(Workflow=INSTALL)
    log = machine.log("failed")
    contains(log, "exited with status 1\n")
    equal((machine.server.state, "poweroff" in machine.server.called()), ("network", False))
    machine.server.set_fault("fail-mount", None)
    machine.follow(log, "Correct the cause")
    machine.is_installed()


@pytest.mark.parametrize("repair", [True, False])
def test_mirror_that_lacks_a_package(site, repair):
    machine = Machine(site).install()
    token = site.with_token(machine.server.boot.read("/etc/holdfast-agent/token").strip())
    site.mirror.missing.add("pool/openssh-server.deb")
    machine.run("reinstall", "--yes")
    machine.is_intact()
    equal(status_of(token, "GET", machine.path), 200)
    log = machine.log("failed")
    contains(log, "openssh-server.deb")
    if repair:
        site.mirror.missing.clear()
        machine.follow(log, "Correct the cause")
        machine.is_installed()
        equal(status_of(token, "GET", machine.path), 403)
    else:
        machine.follow(log, "To boot the old system")
        machine.runs_its_system()


def test_proxy(site):
    machine, proxy = Machine(site), site.new_mirror()
    machine.set("proxy", proxy.origin)
    machine.install()
    equal(site.mirror.requests, [])
    equal({"dists/bookworm/main/binary-amd64/Packages", "pool/linux-image-amd64.deb"} - set(proxy.requests), set())
    contains(machine.disk.read("/etc/apt/apt.conf.d/80proxy"), f'Acquire::http::Proxy "{proxy.origin}";')


@pytest.mark.parametrize("offset", [-2 * 365 * 86400, 3600, None])
def test_wrong_clock(site, offset):
    machine = Machine(site)
    machine.server.power_off()
    machine.server.set_fault("clock-offset", offset and str(offset))
    machine.update(Workflow=INSTALL)
    machine.server.reboot()
    machine.is_installed()
    equal([any(re.match(command, call) for call in machine.server.called()) for command in ("date .*-s", ".*hwclock")], [bool(offset)] * 2)


def test_root_password(site):
    digest = "$6$salt$" + "aB./9" * 17 + "x"
    site.run("profiles", "set", "global", "param", "starter/root-password-hash", "to", digest)
    machine = Machine(site)
    contains(machine.server.boot.read("/etc/shadow"), f"root:{digest}:")
    wait_for(lambda: "sulogin /dev/console" in machine.server.called(), DEADLINE, "a login on the image's console")
    contains(machine.install().disk.read("/etc/shadow"), f"root:{digest}:")
