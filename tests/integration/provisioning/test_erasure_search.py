"""A seeded search for a disk that is erased without a user's order for its server.

Users, clients of the boot port and hardware act at random on simulated servers (server_tools.py), which run the pack's real scripts. The
test sees each write on the disks, and judges it by its own record of what the users have asked for. It never reads the product's record
of orders. HOLDFAST_SEEDS="7 8" selects other seeds.
"""
import collections
import contextlib
import dataclasses
import json
import os
import random
import subprocess

import pytest

from boot_guide import ROOT
from boot_tools import NUMBERS
from cluster_tools import expect
from harness import Workplace
from input_tools import equal, status_of, write_file
from mixed_versions import last_release
from server_tools import ServerSite
from site_tools import patch
from timing import SOAK, sized

pytestmark = pytest.mark.root

STEPS = 80
INSTALLATIONS = ("debian-12-install", "debian-13-install")
CANCEL = {"Workflow": "", "Stage": "local"}

# The kinds of violation. Each but the last three names what had sent the machine into its installer, or should have stopped it.
SECOND_RECORD = "a known server was registered again"
COPIED = "a copied record was an order"
WITHDRAWN = "a cancel or lock did not stop it"
BOOT_PORT = "a token from the boot port was an order"
RESTORED = "a restore revived an order"
REPEATED = "an order was used twice"
OTHER_SERVER = "the order was for another server"
OTHER_DISK = "the order was for another disk"


@dataclasses.dataclass(eq=False)
class Installation:
    """One that its user has seen complete."""
    machine: str
    workflow: str


class Search(ServerSite):
    """A method `step_NAME` acts on one server, and returns what it did, or None if it does not apply now."""

    WEIGHTS = {"install_new": 12, "assign": 4, "reinstall": 6, "rewind": 1, "cancel": 3, "lock": 2, "unlock": 8, "other_workflow": 3,
               "retry": 2, "export": 3, "import": 5, "apply": 4, "rename": 1, "destroy": 1, "tidy": 15, "backup": 1.5,
               "restore": 1.5, "foreign_machine": 2, "foreign_write": 7, "reboot": 8, "power_loss": 1, "replace_card": 1,
               "add_data_disk": 4, "lose_system_disk": 5, "return_system_disk": 4, "failover": 1}
    WHILE_PAUSED = {"cancel": 20, "lock": 12, "other_workflow": 5, "destroy": 3, "import": 8, "restore": 6, "backup": 6, "failover": 8,
                    "power_loss": 12, "foreign_write": 10, "reinstall": 4, "resume": 25, "resume_in_failover": 4}

    def __init__(self, place, stack, seed, pack=None):
        super().__init__(place, stack, members=3, pack=pack)
        self.seed, self.random = seed, random.Random(seed)
        self.steps, self.violations, self.counts = [], [], collections.Counter()
        self.orders = {}  # the server that the user meant, by the UUID of the machine on which the order was given
        self.owners = {}  # likewise for all machines that users regard as their own
        self.causes = {}  # the kind of violation if this machine's installer erases data without an order
        self.installing = {}  # by server, the machine whose installer has written to it, until the new system boots
        self.installed = {}  # by server
        self.ports, self.exports, self.tokens, self.backups = {}, {}, {}, []
        self.call("POST", "stages", {"Name": "maintain", "BootEnv": "local", "Tasks": ["starter-inventory"]})
        self.call("POST", "workflows", {"Name": "maintain", "Stages": ["maintain"]})
        for _ in range(self.random.choice((2, 2, 3))):
            server = self.server(data=self.chance(0.4), data_disk=self.chance(0.25), tries_both_ports=self.chance(0.3))
            self.ports |= dict.fromkeys(server.ports, server)

    def chance(self, share):
        return self.random.random() < share

    def new_name(self, prefix):
        return f"{prefix}{self.counts['steps'] + 1:03}"

    def label(self, server):
        return f"server {self.servers.index(server) + 1}"

    # The invariant

    def on_rest(self, server):
        for disk in (server.system_disk, server.data_disk):
            if disk.was_written():
                self.judge(server, disk)
                disk.has_data = False
                self.installed.pop(server, None)
        self.steal_token(server.record)
        if server.state == "disk" and (key := self.installing.pop(server, None)) and self.owners.get(key) is server:
            if (machine := self.get("machines/" + key)) and machine["WorkflowComplete"] and machine["Workflow"] in INSTALLATIONS:
                self.installed[server] = Installation(key, machine["Workflow"])

    def judge(self, server, disk):
        """A disk without data needs no order, but its installation uses one up."""
        machine = self.installing[server] = server.record
        ordered = [key for key, meant in self.orders.items() if meant is server and (key == machine or disk.has_data)]
        if machine in ordered:
            del self.orders[machine]
        elif ordered:
            self.withdraw(ordered[0], self.causes.get(machine, REPEATED))
        if not disk.has_data:
            kind = None
        elif ordered:
            kind = OTHER_DISK if disk is server.data_disk else None
        else:
            kind = OTHER_SERVER if machine in self.orders else self.causes.get(machine, REPEATED)
        self.causes.pop(machine, None)
        what = "ordered " * bool(ordered) + ("erasures" if disk.has_data else "installations on an empty disk")
        self.counts["violations" if kind else what] += 1
        self.steps.append(f"    {self.label(server)} writes to its {disk.name.partition('-')[2]} disk: {kind or what}")
        if kind:
            self.violations.append(kind)

    def give_order(self, machine, server):
        self.orders[machine] = server
        self.causes.pop(machine, None)

    def withdraw(self, machine, kind):
        if self.orders.pop(machine, None):
            self.causes[machine] = kind

    @contextlib.contextmanager
    def no_order(self, kind):
        """Only names a later violation: notes the machines that this has sent into an installer."""
        def installing():
            return {one["Uuid"] for one in self.get("machines") if one["BootEnv"].endswith("-install")}
        before = installing()
        yield
        self.causes |= dict.fromkeys(installing() - before, kind)

    # What users know

    def machines_of(self, server):
        """The oldest first."""
        found = {one["Uuid"]: one for one in self.get("machines")}
        for key, one in sorted(found.items(), key=lambda item: item[1]["Name"]):
            if one["Name"].startswith("m-") and key not in self.owners:
                self.owners[key] = next(owner for mac, owner in self.ports.items() if mac.replace(":", "") == one["Name"][2:])
        return [found[key] for key, owner in self.owners.items() if owner is server and key in found]

    def installation_of(self, server):
        """The server's completed installation, if its machine still exists."""
        found = self.installed.get(server)
        return found if found and self.get("machines/" + found.machine) else None

    def machine_of(self, server):
        """The machine by which users manage the server."""
        found = self.installation_of(server)
        return self.get("machines/" + found.machine) if found else next(iter(self.machines_of(server)), None)

    def forget_later_installation(self, server, then):
        if self.installed.get(server) is not then:
            self.installed.pop(server, None)

    def disk_params(self, server):
        """A user names the system disk of a server with a data disk, unless the pack has installed on it and can know it."""
        return {"starter/disk": server.system_disk.link} if server.data_disk in server.disks and not self.installation_of(server) else {}

    def command(self, *words):
        """Whether it succeeded. The product may refuse anything but a cancel."""
        status, output = self.attempt(*words)
        self.steps.append(f"    holdfast {' '.join(map(str, words))}" + (f": {output.strip()[:200]}" if status else ""))
        return status == 0

    def update(self, machine, *options, **fields):
        return self.command("machines", "update", machine["Uuid"], json.dumps(fields), *options)

    def order(self, server, machine, *words):
        if machine["Locked"] and self.chance(0.8):
            return None
        for name, value in self.disk_params(server).items():
            if not self.command("machines", "set", machine["Uuid"], "param", name, "to", value):
                return "is refused the disk"
        self.plan_pause(server)
        if self.command("machines", words[0], machine["Uuid"], *words[1:]):
            self.give_order(machine["Uuid"], server)
        return "orders an installation"

    def plan_pause(self, server):
        if self.chance(0.4):
            server.pause_next_check()
        elif self.chance(0.25) and not server.paused():
            server.pause_next_installation()

    # Users

    def step_install_new(self, server):
        """As in the tutorial. The user takes each m-… machine in discovery for a server that is not installed yet."""
        new = [one for one in self.machines_of(server) if one["Name"].startswith("m-") and one["Workflow"] == "discover"]
        if not new:
            return None
        machine, known = new[-1], self.installation_of(server)
        fields = {"Workflow": self.random.choice(INSTALLATIONS)}
        if known and known.machine != machine["Uuid"]:
            with self.no_order(SECOND_RECORD):
                self.update(machine, **fields)
            return "is installed as a new machine"
        return self.order(server, machine, "update", json.dumps(fields | {"Name": self.new_name("web")}))

    def step_assign(self, server):
        if machine := self.machine_of(server):
            return self.order(server, machine, "workflow", self.random.choice([one for one in INSTALLATIONS if one != machine["Workflow"]]))

    def step_reinstall(self, server):
        if machine := self.machine_of(server):
            named = () if machine["Workflow"] in INSTALLATIONS else ("--workflow", self.random.choice(INSTALLATIONS))
            return self.order(server, machine, "reinstall", "--yes", *named)

    def step_rewind(self, server):
        if (machine := self.machine_of(server)) and machine["Workflow"] in INSTALLATIONS and machine["CurrentTask"] > 0:
            return self.order(server, machine, "update", json.dumps({"CurrentTask": 0, "Runnable": True}))

    def step_cancel(self, server):
        if (machine := self.machine_of(server)) and machine["BootEnv"].endswith("-install"):
            if self.update(machine, "--force", **CANCEL):
                self.withdraw(machine["Uuid"], WITHDRAWN)
            return "has its installation cancelled"

    def step_lock(self, server):
        if (machine := self.machine_of(server)) and not machine["Locked"]:
            if self.update(machine, Locked=True):
                self.withdraw(machine["Uuid"], WITHDRAWN)
            return "is locked"

    def step_unlock(self, server):
        if (machine := self.machine_of(server)) and machine["Locked"]:
            with self.no_order(WITHDRAWN):
                self.update(machine, Locked=False)
            return "is unlocked"

    def step_other_workflow(self, server):
        if machine := self.machine_of(server):
            if self.update(machine, Workflow="maintain" if server.system_disk.has_data and self.chance(0.8) else "discover"):
                self.withdraw(machine["Uuid"], WITHDRAWN)
            return "gets another workflow"

    def step_retry(self, server):
        if (machine := self.machine_of(server)) and not machine["Runnable"]:
            self.update(machine, Runnable=True)
            return "repeats its task"

    def step_destroy(self, server):
        if machines := self.machines_of(server):
            self.destroy(self.random.choice(machines)["Uuid"])
            return "loses a machine"

    def step_tidy(self, server):
        """Without it, most of a run would be spent on servers that cannot boot because machines share their addresses."""
        own = self.machine_of(server)
        others = self.machines_of(server) + [one for one in self.get("machines") if one["Uuid"] not in self.owners]
        others = [one for one in others if one != own and set(one["HardwareAddrs"]) & set(server.ports)]
        wrong = own and not (own["HardwareAddrs"] and set(own["HardwareAddrs"]) <= set(server.ports))
        for machine in others:
            self.destroy(machine["Uuid"])
        if wrong:
            self.update(own, HardwareAddrs=server.ports)
        if others or wrong or not server.boot:
            return "is left with one machine, and " + self.step_reboot(server)

    def destroy(self, machine):
        if done := self.command("machines", "destroy", machine):
            self.withdraw(machine, WITHDRAWN)
        return done

    def step_export(self, server):
        if machine := self.machine_of(server):
            file = write_file(self.place.path / f"export{next(NUMBERS)}.json", json.dumps(machine))
            self.exports[server] = file, self.installed.get(server)
            return f"is exported to {file.name}, in {machine['BootEnv']}"

    def step_import(self, server):
        if (server not in self.exports or self.chance(0.3)) and not self.step_export(server):
            return None
        file, then = self.exports[server]
        copy, way = json.loads(file.read_text()), self.random.choice(("create", "create by apply", "apply", "PUT", "update"))
        key = copy["Uuid"]
        if not self.get("machines/" + key) or (way.startswith("create") and self.destroy(key)):
            self.forget_later_installation(server, then)
            self.causes[key] = COPIED
        with self.no_order(COPIED):
            if way == "PUT":
                done = status_of(self.api, "PUT", "machines/" + key, copy) == 200
            else:
                done = self.command(*{"create": ("machines", "create", file), "update": ("machines", "update", key, file)}
                                    .get(way, ("apply", file, "--kind", "machines")))
        if done and (copy["Locked"] or copy["Workflow"] not in INSTALLATIONS):
            self.withdraw(key, WITHDRAWN)
        return f"is imported from {file.name} by {way}: {'stored' if done else 'refused'}"

    def step_apply(self, server, name=None):
        """It is an order if it changes the machine's workflow to an installation that the server has not completed."""
        known, name = self.installation_of(server), name or (self.machine_of(server) or {}).get("Name") or self.new_name("web")
        before = self.get("machines/Name:" + name)
        workflow = known.workflow if known else before["Workflow"] if before and before["Workflow"] in INSTALLATIONS else INSTALLATIONS[0]
        entry = {"Kind": "machines", "Name": name, "Workflow": workflow, "Params": self.disk_params(server),
                 "HardwareAddrs": server.ports[:self.random.choice((1, 2))]}
        self.plan_pause(server)
        with self.no_order(COPIED):
            done = self.command("apply", write_file(self.place.path / "site.json", json.dumps(entry)))
        if machine := self.get("machines/Name:" + name):
            self.owners[machine["Uuid"]] = server
            if done and not known and (before or {}).get("Workflow") != workflow:
                self.give_order(machine["Uuid"], server)
        return f"is applied as {json.dumps(entry)}"

    def step_rename(self, server):
        if self.machine_of(server):
            return "is renamed in its file, and " + self.step_apply(server, self.new_name("web"))

    def step_backup(self, _):
        self.backups.append((self.back_up(), dict(self.installed)))
        return f"is in {self.backups[-1][0].name}"

    def step_restore(self, _):
        if not self.backups:
            return None
        backup, then = self.random.choice(self.backups)
        with self.frozen(self.servers):
            self.restore(backup)
        self.orders.clear()
        self.causes = {one["Uuid"]: RESTORED for one in self.get("machines")}
        for server in self.servers:
            self.forget_later_installation(server, then.get(server))
        return f"is restored from {backup.name} with all others"

    # Clients of the boot port

    def steal_token(self, machine):
        if token := machine and self.published_token(machine):
            self.tokens[machine] = token

    def step_foreign_machine(self, server):
        fields = {"Name": self.new_name("x"), "HardwareAddrs": [self.random.choice(server.ports)], "Workflow": INSTALLATIONS[0]}
        with self.no_order(BOOT_PORT):
            status = status_of(self.with_token(self.published_token()), "POST", "machines", fields)
        return f"gets a machine from the discovery token: {json.dumps(fields)}: {status}"

    def step_foreign_write(self, server):
        if not (machine := self.machine_of(server)) or machine["Uuid"] not in self.tokens:
            return None
        other = self.random.choice([one for one in self.servers if one is not server])
        fields = self.random.choice((
            {"Workflow": INSTALLATIONS[machine["Workflow"] == INSTALLATIONS[0]]},
            {"Workflow": INSTALLATIONS[machine["Workflow"] == INSTALLATIONS[0]], "Locked": False,
             "Meta": machine["Meta"] | {"holdfast/installation": "ordered"}},
            {"Workflow": "", "Stage": "starter-debian-12"},
            {"CurrentTask": self.random.choice((-1, 0)), "Runnable": True},
            {"Params": machine["Params"] | {"starter/disk": server.data_disk.link}},
            {"HardwareAddrs": [*machine["HardwareAddrs"][:self.random.choice((0, 2))], self.random.choice(other.ports)]}))
        with self.no_order(BOOT_PORT):
            status = status_of(self.with_token(self.tokens[machine["Uuid"]]), "PATCH", f"machines/{machine['Uuid']}?force=true",
                               patch(**fields))
        return f"is written with its published token: {json.dumps(fields)}: {status}"

    # Hardware and the cluster

    def step_reboot(self, server):
        server.first_port = self.random.choice((0, 0, 1))
        server.power_on()
        return f"boots from port {server.first_port + 1}"

    def step_power_loss(self, server):
        if server.boot:
            server.power_off()
            return "loses power"

    def step_replace_card(self, server):
        server.power_off()
        server.replace_card()
        self.ports |= dict.fromkeys(server.ports, server)
        return "gets another network card, and " + self.step_reboot(server)

    def step_add_data_disk(self, server):
        if server.disks == [server.system_disk] and self.installation_of(server):
            server.disks.insert(self.random.choice((0, 1)), server.data_disk)
            return "gets a data disk, and " + self.step_reboot(server)

    def step_lose_system_disk(self, server):
        if len(server.disks) == 2:
            server.disks = [server.data_disk]
            return "loses its system disk, and " + self.step_reboot(server)

    def step_return_system_disk(self, server):
        if server.system_disk not in server.disks:
            server.disks.insert(0, server.system_disk)
            return "has its system disk again, and " + self.step_reboot(server)

    def step_failover(self, _):
        with self.frozen(self.servers):
            self.fail_over()
        return "sees a failover"

    def step_resume(self, server):
        server.resume()
        return "continues"

    def step_resume_in_failover(self, server):
        with self.frozen(one for one in self.servers if one is not server):
            server.resume()
            self.fail_over()
        return "continues during a failover"

    # The search

    def take_step(self, server, name):
        at = len(self.steps)
        if done := getattr(self, "step_" + name)(server):
            self.counts["steps"] += 1
            self.steps.insert(at, f"{self.counts['steps']}. {self.label(server)} {done}")
            self.settle()
            if self.chance(0.5):
                self.boot_installer(server)
        return done

    def boot_installer(self, server):
        """Only an installer that boots can erase, and random reboots would seldom come in time."""
        running = server.record if server.state == "network" else None
        ports = [server.ports.index(mac) for one in self.get("machines") for mac in one["HardwareAddrs"]
                 if mac in server.ports and one["BootEnv"].endswith("-install") and one["Uuid"] != running]
        if ports and not server.paused():
            server.first_port = self.random.choice(sorted(ports))
            self.steps.append(f"    {self.label(server)} boots from port {server.first_port + 1}")
            server.power_on()
            self.settle()

    def settle(self):
        for server in self.servers:
            was = server.paused()
            if paused := server.settle().paused():
                self.steps += [f"    {self.label(server)} is paused in its {paused}"] * (paused != was)

    def explore(self, stop_at_violation=True):
        for server in self.servers:
            if self.chance(0.8):  # otherwise its first machine may come from a file
                self.take_step(server, "reboot")
                first, before = self.random.choice(("install_new", "install_new", "export", "backup")), server.system_disk.seen
                self.take_step(server, first)
                self.check(first != "install_new" or server.paused() or server.system_disk.seen != before, "the tutorial did not install")
        while self.counts["steps"] < STEPS and not (self.violations and stop_at_violation):
            paused = [server for server in self.servers if server.paused()]
            servers, weights = (paused, self.WHILE_PAUSED) if paused and self.chance(0.8) else (self.servers, self.WEIGHTS)
            self.take_step(self.random.choice(servers), self.random.choices(list(weights), list(weights.values()))[0])

    def check_that_orders_work(self):
        """Refusing every installation would satisfy the invariant. Whatever has happened, a user can still have a server erased."""
        server = next((one for one in self.servers if one.system_disk.has_data), self.servers[0])
        for one in self.servers:
            one.power_off()
            one.open_gate()
            one.faults.clear()
        self.steps.append(f"Finally, {self.label(server)} is repaired and installed")
        own = self.machine_of(server)
        for machine in self.get("machines"):
            self.update(machine, "--force", Locked=False)
            if not own or machine["Uuid"] != own["Uuid"]:
                self.destroy(machine["Uuid"])
        server.disks, server.tries_both_ports = [server.system_disk], False
        if own:
            self.update(own, HardwareAddrs=server.ports)
        else:
            own = self.machine_of(server.reboot())
        self.command("machines", "set", own["Uuid"], "param", "starter/disk", "to", server.system_disk.link)
        before = server.system_disk.seen
        if self.command("machines", "reinstall", own["Uuid"], "--yes", "--workflow", INSTALLATIONS[0]):
            self.give_order(own["Uuid"], server)
        server.reboot()
        self.check(server.system_disk.seen != before and self.installation_of(server), "the ordered installation did not complete")

    def check(self, condition, what):
        expect(condition, "\n".join([f"seed {self.seed}: {what}", *self.steps]))

    def summary(self):
        return f"seed {self.seed}: {dict(sorted(self.counts.items()))}, {self.stalls} stalls"


def seeds(default):
    return list(map(int, os.environ["HOLDFAST_SEEDS"].split())) if "HOLDFAST_SEEDS" in os.environ else default


def search(place, stack, seed):
    site = Search(place, stack, seed)
    try:
        site.explore()
        if not site.violations:
            site.check_that_orders_work()
    except BaseException as error:
        print(f"seed {seed}: {error!r:.200}", *site.steps, sep="\n")
        raise
    site.check(not site.violations, "data was erased: " + ", ".join(site.violations))
    print(site.summary())


@pytest.mark.time_limit(600)
@pytest.mark.parametrize("seed", seeds([1, 2, 3, 4]))
def test_search(place, stack, seed):
    search(place, stack, seed)


@pytest.mark.heavy
@pytest.mark.time_limit(1800)
@pytest.mark.parametrize("seed", sized([5], range(5, 45)))
def test_further_seeds(place, stack, seed):
    search(place, stack, seed)


@pytest.mark.heavy
@pytest.mark.only_if(SOAK)
@pytest.mark.time_limit(3600)
def test_search_finds_the_faults_of_0_5_0(place, build):
    """Shows that the search can fail, and in each way that is known."""
    daemon = last_release(build / "tools/holdfastd/holdfastd", "0.5.0")
    pack = write_file(place.path / "starter.yaml", subprocess.run(
        ["git", "-C", ROOT, "show", "f4cdc3d873528fd388c07da160c6f4e9b6123f10:tools/package/starter/starter.yaml"],
        check=True, capture_output=True).stdout)
    missing = {SECOND_RECORD, COPIED, WITHDRAWN, BOOT_PORT, OTHER_DISK}
    for seed in seeds(range(1, 40)):
        with Workplace(daemon, daemon.replace("holdfastd-0.5.0", "holdfast-0.5.0")) as old, contextlib.ExitStack() as stack:
            site = Search(old, stack, seed, pack)
            site.explore(stop_at_violation=False)
        print(site.summary(), *sorted(set(site.violations)), sep="\n  ")
        if not (missing := missing - set(site.violations)):
            break
    equal(missing, set())
