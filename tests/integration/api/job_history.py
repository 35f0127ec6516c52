"""The history of jobs never stops provisioning: short logs move to shared files, stay readable, and can be purged.

usage: job_history.py HOLDFASTD HOLDFAST [--jobs N] [TEST…]

test_many_jobs runs N jobs: 2,000 in the gate and 400,000 in the soak. Only the soak runs test_full_room_of_last_release.
"""
import argparse
import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import sys
import time

import _paths  # noqa: F401
from cluster_harness import STEADY, Cluster
from cluster_tools import Cli, expect, select_tests
from harness import USER, Workplace, wait_for
from mixed_versions import last_release
from pair_tools import by_commands, pair
from standby_backup_tools import Backup
from timing import DEADLINE, figure, sized

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / "tools/bench"))
from wire import Connection, converse, request

MIB = 1 << 20
AGENTS, TASKS, LOG_BYTES = 20, 25, 3000
ROUND = AGENTS * TASKS
OCTETS = "Content-Type: application/octet-stream"
UUID = re.compile(rb'"Uuid":"([^"]+)"')
RUNNING, FINISHED = (json.dumps([{"op": "replace", "path": "/State", "value": state}]).encode() for state in ("running", "finished"))


def text_of(job, size=LOG_BYTES):
    return (job.encode() * (size // len(job) + 1))[:size]


class Agents:
    """Each creates machines and runs their tasks. `jobs` lists those whose log was acknowledged."""

    def __init__(self, node):
        node.client().call("POST", "tasks", {"Name": "work"})
        self.token = node.client().call("GET", f"users/{USER}/token?ttl=86400")["Token"]
        self.jobs, self.machines = [], 0

    def ask(self, method, path, body=b"", *headers):
        status, answer = yield request(method, path, self.token, body, *headers)
        assert status < 300, f"{method} {path} after {len(self.jobs)} jobs: {status} {answer[:400]!r}"
        return answer

    def new_machine(self):
        """Returns the body that requests its next job."""
        self.machines += 1
        made = yield from self.ask("POST", "machines", json.dumps({"Name": f"m{self.machines}", "Tasks": ["work"] * TASKS}).encode())
        return b'{"Machine":"%s"}' % UUID.search(made)[1]

    def provision(self, machines):
        for _ in range(machines):
            next_job = yield from self.new_machine()
            for _ in range(TASKS):
                job = UUID.search((yield from self.ask("POST", "jobs", next_job)))[1].decode()
                yield from self.ask("PATCH", f"jobs/{job}", RUNNING)
                yield from self.ask("PUT", f"jobs/{job}/log", text_of(job), OCTETS)
                self.jobs.append(job)
                yield from self.ask("PATCH", f"jobs/{job}", FINISHED)

    @staticmethod
    def together(node, conversations):
        with contextlib.ExitStack() as stack:
            converse((stack.enter_context(contextlib.closing(Connection(node))), one) for one in conversations)

    def run(self, node, jobs):
        if jobs >= ROUND:
            self.together(node, [self.provision(jobs // ROUND) for _ in range(AGENTS)])


def check_logs(node, jobs, size=LOG_BYTES):
    expect(jobs, "there are no jobs to check")
    client = node.client()
    for job in jobs:
        status, _, log = client.request("GET", f"/api/v3/jobs/{job}/log")
        expect(log == f"Log for Job: {job}\n".encode() + text_of(job, size), f"the log of {job}: {status}, {len(log)} bytes, {log[:200]}")


def in_memory(node):
    return node.client().call("GET", "system/consensus/health").get("JobLogBytes", 0)


def in_files(node):
    """Bytes of the files that have a name; the others are deleted after a grace period."""
    return next(row["Bytes"] for row in node.client().call("GET", "system/consensus/files")["Members"] if row["Self"])


def wait_moved(node, left=1.2 * MIB):
    wait_for(lambda: in_memory(node) < left, DEADLINE, "the logs to move to files", step=0.1)


def usage(node):
    """(CPU seconds, resident bytes)"""
    fields = pathlib.Path(f"/proc/{node.process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK"), int(fields[21]) * os.sysconf("SC_PAGESIZE")


def purge(cli, node, agents):
    """Every pack keeps some logs, so only repacking frees space."""
    code, out, error = cli.run(node, "jobs", "purge", "--keep", "3", timeout=10 * DEADLINE)
    kept = 4 * agents.machines
    expect(code == 0 and json.loads(out) == {"Deleted": len(agents.jobs) - kept, "Remaining": 0}, f"the purge: {out} {error}")
    wait_for(lambda: in_files(node) <= kept * LOG_BYTES * 4 / 3, 10 * DEADLINE, "the packs to shrink", step=0.2)
    left = node.client().call("GET", "jobs?limit=1000")
    expect(all(job["CurrentIndex"] >= TASKS - 4 for job in left), "an old job was kept instead of a new one")
    check_logs(node, [job["Uuid"] for job in left])


def test_many_jobs(place, cli):
    node = place.node().start()
    agents, costs = Agents(node), []
    window = min(8000, OPTIONS.jobs // 2)  # the first is centered on the 4,000th job
    while len(agents.jobs) < OPTIONS.jobs:
        before, done = usage(node)[0], len(agents.jobs)
        agents.run(node, max(ROUND, min(window, OPTIONS.jobs - done)))
        (cpu, resident), logs = usage(node), in_memory(node)
        costs.append((cpu - before) / (len(agents.jobs) - done))
        print(f"{len(agents.jobs)} jobs: {costs[-1] * 1e6:.0f} us each, {resident // MIB} MiB resident, {logs >> 10} KiB logs", flush=True)
        expect(logs < 32 * MIB, f"{logs} bytes of logs are in memory")
    last = costs[-max(1, len(costs) // 5):]  # long enough to include a share of the snapshots
    figure("CPU of the last jobs by that of the first", sum(last) / len(last) / costs[0], at_most=1.3, unit="x")
    wait_moved(node)
    files = len(list((node.root / "tftpboot/.holdfast/blobs").glob("*/*")))
    expect(0 < files <= len(agents.jobs) / 300, f"{files} files hold the logs")
    node.kill()
    node.start(timeout=DEADLINE)
    check_logs(node, agents.jobs[::len(agents.jobs) // 200])
    print(f"{usage(node)[1] // MIB} MiB resident after a restart", flush=True)
    expect(node.client().call("DELETE", "jobs") == {"Deleted": 0, "Remaining": 0}, "jobs were deleted without a retention")
    for bad in ("-1", "", "3x"):
        expect(node.client().request("DELETE", f"/api/v3/jobs?keep={bad}")[0] == 400, f"keep={bad} was accepted")
    purge(cli, node, agents)


def test_running_jobs(place, _):
    """They append without a pause while their logs move."""
    node = place.node().start()
    agents, size, step = Agents(node), 100_000, 2000

    def print_much():
        job = UUID.search((yield from agents.ask("POST", "jobs", (yield from agents.new_machine()))))[1].decode()
        text = text_of(job, size)
        for at in range(0, size, step):
            yield from agents.ask("PUT", f"jobs/{job}/log", text[at:at + step], OCTETS)
        agents.jobs.append(job)
    agents.together(node, [print_much() for _ in range(150)])
    wait_moved(node, 5 * MIB)
    check_logs(node, agents.jobs, size)


def test_failover_and_backup(place, cli):
    cluster = Cluster(place, extra=STEADY).form()
    first = cluster.active()
    agents = Agents(first)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        load = pool.submit(agents.run, first, 100 * ROUND)
        try:
            wait_for(lambda: load.done() or in_files(first) > MIB, DEADLINE, "a pack")
        finally:
            first.kill()
        expect(isinstance(load.exception(), (OSError, EOFError)), f"the agents ended with {load.exception()!r}")
    second = cluster.active()
    agents.run(second, ROUND)
    wait_moved(second, 1.3 * MIB)
    check_logs(second, agents.jobs)
    backup = Backup(place, cli.binary, second)
    backup.fetch()
    backup.verify()
    check_logs(backup.restore("latest"), agents.jobs[::5])


def test_small_budget(place, _):
    """The logs that await their move reach the limit on stored data."""
    node = place.node(extra=["--memory-budget", "4MiB"]).start()
    agents = Agents(node)
    agents.together(node, [agents.provision(1)])
    client = node.client()
    for job in agents.jobs:
        client.call("PUT", f"jobs/{job}/log", text_of(job, 900_000)[LOG_BYTES:], {"Content-Type": "application/octet-stream"})
    check_logs(node, agents.jobs, 900_000)


def test_pair(place, cli):
    first, second = pair(place)
    agents = Agents(first)
    agents.run(first, 2 * ROUND)
    wait_moved(first)
    by_commands(first, second)
    first.kill()
    check_logs(second, agents.jobs[::5])
    purge(cli, second, agents)


def test_purge_without_space(place, cli):
    cluster = Cluster(place, extra=STEADY).form()
    agents = Agents(cluster.active())
    agents.run(cluster.active(), 2 * ROUND)
    wait_moved(cluster.active())
    limit = in_files(cluster.active())
    for node in cluster.nodes:
        node.kill()
        node.extra += ["--files-limit", str(limit)]
    for node in cluster.nodes:
        node.start(wait=False)
    upload = ("POST", "/api/v3/files/more", b"x" * 100_000, {"Content-Type": "application/octet-stream"})
    wait_for(lambda: cluster.active().client().request(*upload)[0] == 507, DEADLINE, "uploads to be refused")
    purge(cli, cluster.active(), agents)


def test_full_room_of_last_release(place, _):
    node, old = place.node(), last_release(place.daemon, "0.4.0")

    def restart(daemon):
        node.terminate()
        node.daemon = daemon
        node.start(timeout=DEADLINE)
    node.daemon = old
    agents = Agents(node.start())
    try:
        agents.run(node, 50_000)
    except AssertionError as refusal:
        expect(": 507 " in str(refusal), str(refusal))
    expect(in_memory(node) > 127 * MIB, "the room is not full")
    restart(place.daemon)
    began = time.monotonic()
    agents.run(node, ROUND)
    wait_moved(node, 1.3 * MIB)
    print(f"the room was emptied in {time.monotonic() - began:.1f} s")
    restart(old)
    agents.run(node, ROUND)
    restart(place.daemon)
    check_logs(node, agents.jobs[::20])


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("daemon")
    parser.add_argument("cli")
    parser.add_argument("tests", nargs="*")
    parser.add_argument("--jobs", type=int, default=sized(2000, 400_000))
    OPTIONS = parser.parse_intermixed_args()
    for test in select_tests([test_many_jobs, test_running_jobs, test_failover_and_backup, test_pair, test_purge_without_space,
                              test_small_budget, *sized([], [test_full_room_of_last_release])], OPTIONS.tests):
        with Workplace(OPTIONS.daemon) as workplace:
            test(workplace, Cli(OPTIONS.cli, workplace.path / "home"))
        print(f"{test.__name__} passed", flush=True)
