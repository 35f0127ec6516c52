"""The boot port: the cost of a boot file by fleet size, and many machines that boot at once."""
import contextlib
import os
import pathlib
import random
import statistics
import time
from typing import Any

from boot_load import Outcome, Plan, boot_all
from boot_tools import Server, entries, port_option, tar_image
from cluster_tools import term_of
from file_peers import Peer
from fleet_tools import for_each_machine, mac_of, uuid_of
from systems import Holdfast, cpu_seconds

REQUESTS = 500
KERNEL, INITRD = 8 << 20, 32 << 20  # bytes, about those of Debian's installer
SCRIPT = """#!ipxe
kernel {{.Env.PathFor "http" .Env.Kernel}} {{.BootParams}} BOOTIF={{.Machine.MacAddr "pxelinux"}}
initrd {{.Env.JoinInitrds "http"}}
boot
"""
# The paths of a typical public bootenv.
TEMPLATES = {'{{.Machine.MacAddr "ipxe"}}.ipxe': SCRIPT, "{{.Machine.Address}}.ipxe": SCRIPT,
             'pxelinux.cfg/{{.Machine.MacAddr "pxelinux"}}': "pxelinux", "pxelinux.cfg/{{.Machine.HexAddress}}": "pxelinux",
             'grub/{{.Machine.MacAddr "grub"}}.cfg': "grub", "grub/{{.Machine.Address}}.cfg": "grub",
             "{{.Machine.Path}}/seed": "{{.GenerateInfiniteToken}}"}


def address_of(number: int) -> str:
    return f"10.{number // 62500}.{number // 250 % 250}.{1 + number % 250}"


def script_of(number: int) -> str:
    return f"holdfast.ipxe?mac={mac_of(number)}&ip={address_of(number)}"


def start_fleet(stack: contextlib.ExitStack, bench: Any, members: int, count: int, files: dict[str, bytes]) -> Any:
    system = Holdfast(bench.daemon, stack.enter_context(bench.folder()), members)
    stack.callback(system.stop)
    option = port_option()
    for node in system.nodes:
        node.extra += option
    server = Server(system.start().leader())
    server.upload("isos/linux.tar", tar_image(files))
    server.call("POST", "profiles/global/params/console", '"ttyS0"')
    server.bootenv(TEMPLATES, "linux", OS={"Name": "linux", "IsoFile": "linux.tar"}, Kernel="vmlinuz", Initrds=["initrd"],
                   BootParams='console={{.Param "console"}} hostname={{.Machine.ShortName}} url={{.Machine.Url}}/seed')
    for_each_machine([server.node], count, lambda lane, number: lane.request("POST", "machines", {
        "Uuid": uuid_of(number), "Name": f"m{number:05}", "HardwareAddrs": [mac_of(number)], "Address": address_of(number),
        "BootEnv": "linux", "Params": {"rack": number % 20}}))
    return system


class Fleet:
    """One node. Each measurement returns latency and the daemon's CPU time, in seconds."""

    def __init__(self, node: Any, count: int) -> None:
        self.node, self.count, self.choice = node, count, random.Random(1)

    def fetch(self, client: Any) -> float:
        number, began = self.choice.randrange(self.count), time.perf_counter()
        status, _, data = client.request("GET", "/" + script_of(number))
        assert status == 200 and f"hostname=m{number:05}".encode() in data, f"machine {number}: {status} {data[:200]!r}"
        return time.perf_counter() - began

    def requests(self, count: int, updates: bool = False) -> tuple[float, float]:
        server = Server(self.node)
        client, latencies, before = server.client(), [], cpu_seconds(self.node.process.pid)
        for _ in range(count):
            if updates:
                server.call("POST", f"machines/{uuid_of(self.choice.randrange(self.count))}/params/rack", self.choice.randrange(1 << 30))
            latencies.append(self.fetch(client))
        return statistics.mean(latencies), (cpu_seconds(self.node.process.pid) - before) / count

    def steady(self) -> tuple[float, float]:
        return self.requests(REQUESTS)

    def with_updates(self) -> tuple[float, float]:
        return self.requests(REQUESTS, updates=True)

    def after_global_change(self) -> tuple[float, float]:
        Server(self.node).call("POST", "profiles/global/params/console", f'"tty{self.choice.random()}"')
        return self.requests(1)

    def after_bootenv_change(self) -> tuple[float, float]:
        Server(self.node).change("bootenvs/linux", Templates=entries(TEMPLATES | {f"{{{{.Machine.Path}}}}/{self.choice.random()}": "new"}))
        return self.requests(1)

    def after_start(self) -> tuple[float, float]:
        self.node.terminate()
        self.node.start()
        return self.requests(1)


def boot_files(bench: Any) -> None:
    """A machine's rendered iPXE script, with 2,000 and 20,000 machines."""
    small, large = (200, 2000) if bench.options.quick else (2000, 20000)
    with contextlib.ExitStack() as stack:
        fleets = [Fleet(start_fleet(stack, bench, 1, count, {"vmlinuz": b"x", "initrd": b"x"}).leader(), count) for count in (small, large)]
        for fleet in fleets:
            fleet.steady()
        for measure, unit, names in (
                (Fleet.steady, "us", ("latency of a boot file", "CPU for a boot file")),
                (Fleet.with_updates, "us", ("latency after a machine's update", "CPU for an update and a boot file")),
                (Fleet.after_global_change, "ms", ("first request after a global param's change",)),
                (Fleet.after_bootenv_change, "ms", ("first request after a bootenv's change",)),
                (Fleet.after_start, "ms", ("first request after a start",))):
            rounds = [[measure(fleet) for fleet in fleets] for _ in range(bench.options.rounds)]
            for column, name in enumerate(names):
                theirs, ours = ([run[fleet][column] * {"us": 1e6, "ms": 1e3}[unit] for run in rounds] for fleet in range(2))
                goal = ("ratio", "<=", 1.5) if unit == "us" else ""
                bench.table.add(f"{large:,}: {name}", unit, ours, theirs, goal, f"{small:,} machines")


class StaticNginx(Peer):  # type: ignore[misc]
    """Serves `files` in plain HTTP, with one worker for each core."""

    programs = ("nginx",)

    def start(self) -> None:
        self.files = self.root / "files"
        (self.files / "linux").mkdir(parents=True)
        user = "user root;" if os.geteuid() == 0 else ""
        (self.root / "conf").write_text(f"""
            daemon off; {user} pid pid; error_log stderr warn; worker_processes auto;
            events {{ worker_connections 4096; }}
            http {{ access_log off; sendfile on; tcp_nopush on; client_body_temp_path tmp;
              server {{ listen {self.address}:{self.port} backlog=4096 reuseport; root files; }} }}
            """)
        self.run(self.port, "nginx", "-p", self.root, "-c", self.root / "conf")

    def pids(self) -> list[int]:
        master = self.processes[0].pid
        return [int(pid) for pid in pathlib.Path(f"/proc/{master}/task/{master}/children").read_text().split()]


def timed_boot(plans: list[Plan], pids: list[int]) -> tuple[Outcome, float]:
    before = sum(map(cpu_seconds, pids))
    outcome = boot_all(plans)
    return outcome, sum(map(cpu_seconds, pids)) - before


def boot_storm(bench: Any) -> None:
    """1,000 machines fetch script, kernel and initrd at once from three members, against nginx."""
    if not StaticNginx.installed():
        bench.table.skip("machines that boot at once", "nginx is not installed")
        return
    count = 100 if bench.options.quick else 1000
    files = {"vmlinuz": os.urandom(KERNEL), "initrd": os.urandom(INITRD)}
    with contextlib.ExitStack() as stack:
        system = start_fleet(stack, bench, 3, count, files)
        nginx = stack.enter_context(StaticNginx(bench.work / "nginx"))
        active, servers = Server(system.leader()), [Server(node) for node in system.nodes]
        for name, data in files.items():
            assert all(server.fetch("linux/" + name) == data for server in servers), f"{name} differs"
            (nginx.files / "linux" / name).write_bytes(data)
        scripts = [active.fetch(script_of(number)) for number in range(count)]
        for number, script in enumerate(scripts):
            (nginx.files / str(number)).write_bytes(script)
        os.sync()

        def plans(clients: list[Any], path_of: Any) -> list[Plan]:
            return [Plan((clients[number % len(clients)].address, clients[number % len(clients)].port),
                         [(path_of(number), len(script)), ("linux/vmlinuz", KERNEL), ("linux/initrd", INITRD)])
                    for number, script in enumerate(scripts)]
        loads = {"the active member": (plans([active.client()], script_of), system.pids()), "nginx": (plans([nginx], str), nginx.pids()),
                 "all three members": (plans([server.client() for server in servers], script_of), system.pids())}
        runs: dict[str, list[tuple[Outcome, float]]] = {label: [] for label in loads}
        term = term_of(active.node)
        for number in range(bench.options.rounds):
            for label in list(loads)[::-1 if number % 2 else 1]:
                runs[label].append(timed_boot(*loads[label]))
        elections = term_of(system.leader()) - term
    add_storm_rows(bench.table, f"{count:,} machines", runs, elections)


def add_storm_rows(table: Any, title: str, runs: dict[str, list[tuple[Outcome, float]]], elections: int) -> None:
    theirs = runs.pop("nginx")
    assert not any(outcome.errors for outcome, _ in theirs), f"nginx failed: {[outcome.errors for outcome, _ in theirs]}"
    for label, ours in runs.items():
        for name, unit, value, goal in (
                ("throughput", "MB/s", lambda outcome, _: outcome.received / outcome.seconds / 1e6, ("ratio", ">=", 0.8)),
                ("server CPU per GB", "ms", lambda outcome, cpu: 1e12 * cpu / max(outcome.received, 1), ""),
                ("until the last has its script", "ms", lambda outcome, _: 1e3 * max(outcome.first_file, default=0), "")):
            table.add(f"{title}, {label}: {name}", unit, [value(*run) for run in ours], [value(*run) for run in theirs], goal, "nginx")
    errors = [outcome.errors for ours in runs.values() for outcome, _ in ours]
    table.add(f"{title}: failed boots in all rounds", "", [sum(one.total() for one in errors)], goal=("worst", "<=", 0),
              note="; ".join(sorted({text for one in errors for text in one})))
    table.add(f"{title}: elections in all rounds", "", [elections], goal=("worst", "<=", 0))
