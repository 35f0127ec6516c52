"""`holdfast ha upgrade` and `POST system/restart` on three members (VER-05, B-13). With HOLDFAST_QUIET_MACHINE=1 the clients write
faster, and the member that was active at first must restart last.
"""
import concurrent.futures
import json
import os
import subprocess
import time
import types

import pytest

import pair_tools
from cluster_harness import Cluster
from cluster_tools import Cli, expect, own_id, quietly, url_of, wait_member
from harness import Workplace, wait_for
from rolling_upgrade_tools import health, upgrade
from steady import STEADY_ACTIVE
from timing import QUIET, figure, sized
from upgrade_tools import Clients, Services

LONGEST_WAIT = 0.3
CLIENTS = 64 if QUIET else sized(8, 64)


def restart(node, query=""):
    status, _, data = node.client().request("POST", f"/api/v3/system/restart{query}", {})
    return status, data.decode()


def passives(cluster):
    active = cluster.active(60)
    return [node for node in cluster.nodes if node is not active]


@pytest.fixture(scope="module")
def cluster(module_place):
    return Cluster(module_place, extra=["--supervised", *STEADY_ACTIVE])


@pytest.fixture(scope="module")
def services(module_stack, cluster):
    """Forms the cluster, whose members must start through these services."""
    services = Services(cluster)
    cluster.form()
    for node in cluster.nodes:
        wait_member(cluster, node)
    return module_stack.enter_context(services)


@pytest.fixture(scope="module")
def cli(module_place, holdfast):
    return Cli(holdfast, module_place.path / "home")


def test_a_pair(holdfastd, holdfast):
    """The standby first, as the manual says."""
    with Workplace(holdfastd) as place:
        active = place.node("first", extra=pair_tools.options(extra=["--supervised"]))
        nodes = [place.node("second", extra=pair_tools.options(active, ["--supervised"])), active]
        services = Services(types.SimpleNamespace(workplace=place, nodes=nodes))
        pair_tools.start_pair(active, nodes[0])
        cli = Cli(holdfast, place.path / "home")
        with services:
            services.install()
            for node in nodes:
                status, out, error = cli.run(node, "ha", "upgrade", "--force", "--wait", "60")
                expect(status == 0 and services.restarted() == [node], f"{node.root.name}: {out}{error}")
                pair_tools.wait_whole(active, nodes[0])


def test_refusals(cli, cluster, services):
    """VER-05: nothing restarts into a program that would not come back, or while the members have different ones."""
    node = cluster.nodes[0]
    expect("already" in upgrade(cli, node), "nothing is to do at first")
    running = os.readlink(node.daemon)
    newer = json.dumps({"Version": "9.9.9", "Format": 6, "OldestProtocol": 50, "NewestProtocol": 51})
    for script, in_check, in_restart in (
            (f"echo '{newer}'", ("9.9.9", "install the same", "is incompatible with"), None),
            ("echo holdfastd 0.1.0", ("cannot read the cluster's log",), "reads format 1"),
            ("echo libssl.so.9 is missing >&2", ("does not run: libssl.so.9 is missing",), "libssl.so.9 is missing")):
        services.install(services.pretend(script), [node])
        told = wait_for(lambda: (row := health(node)) and (row["Installed"] or row["InstalledTrouble"]) and row, 30, "its answer")
        expect(told["Replaced"], f"{told}")
        for words in (("--check",), ()):
            error = cli.refused(node, "upgrade", *words)
            expect(all(text in error for text in in_check), f"{in_check}: {error}")
        if in_restart:
            status, text = restart(node, "?force=true")
            expect(status == 422 and in_restart in text, f"{status}: {text}")
    services.install(running, [node])
    expect(not health(node)["Replaced"] and not services.restarted(), "all is as it was")
    alone = cluster.workplace.node("alone").start(timeout=60)
    status, text = restart(alone, "?force=true")
    expect(status == 422 and "Nothing would start" in text, f"{status}: {text}")
    alone.kill()


def test_a_busy_host(cluster, services):
    """A program that fails to respond once is asked again, and is not taken for 0.1.0, which knows only --version."""
    node = cluster.nodes[0]
    running = os.readlink(node.daemon)
    newer = json.dumps({"Version": "9.9.9", "Format": 7, "OldestProtocol": 1, "NewestProtocol": 51})
    services.install(services.pretend(f"""
        [ "$1" != --version ] || exec echo holdfastd 9.9.9
        [ -e "$0.asked" ] || {{ : >"$0.asked"; kill -KILL $$; }}
        echo '{newer}'"""), [node])
    told = wait_for(lambda: (row := health(node)) and row["Installed"] and row, 30, "its version")
    expect(told["InstalledFormat"] == 7, f"{told}")
    services.install(running, [node])


def test_under_load(cli, cluster, services):
    """VER-05, B-13: each member restarts once, the active one last, and the clients notice nothing."""
    services.install()
    first = cluster.active()
    rows = wait_for(lambda: quietly(lambda: cli.ha(first, "upgrade", "--check")), 60, "the check to pass", step=0.2)
    expect({row["ConsensusID"]: row["Step"] for row in rows}[own_id(first)] == "restart 3 of 3", f"{rows}")
    expect(not services.restarted(), "--check restarts nobody")
    with Clients(cluster, CLIENTS, pause=0.1 if QUIET else 0.5) as clients:
        wait_for(lambda: all(clients.writes.values()) or clients.failures, 60, "every client to write")
        began = time.monotonic()
        upgrade(cli, first)
    order = services.restarted()
    expect(len(order) == len(set(order)) == 3, f"{[node.address for node in order]}")
    code, out, _ = cli.run(first, "system", "upgrade", "status")
    expect(code == 0 and [row["Step"] for row in json.loads(out)] == ["done"] * 3, out)
    longest = max(clients.waits(since=began), default=0)  # before, all clients connect at once
    print(f"VER-05: {len(clients.waits())} writes of {CLIENTS} clients, none failed, {len(clients.repeats)} requests met a closed "
          f"connection; the longest took {longest * 1000:.0f} ms", flush=True)
    figure("longest write during a rolling upgrade", longest, at_most=LONGEST_WAIT)
    expect(not QUIET or order[-1] is first, f"last: {order[-1].address}")


def test_killed_at_each_step(cli, cluster, services):
    """VER-05: before a member is asked, while it is down, and when it is back."""
    services.install()
    variables = {"HOME": str(cli.home), "RS_ENDPOINT": url_of(cluster.nodes[0])}
    met = []
    with Clients(cluster, CLIENTS, pause=0.5):
        for word, while_down in (("restarting", False), ("restarting", True), ("caught up", False), ("restarting", True)):
            ended = len(services.ends)
            with subprocess.Popen([cli.binary, "system", "upgrade", "start"], env=variables, stdout=subprocess.PIPE,
                                  text=True) as command:
                met.append(any(word in line for line in command.stdout))
                if met[-1] and while_down:
                    wait_for(lambda: len(services.ends) > ended or command.poll() is not None, 150, "a member to end")
                command.kill()
        upgrade(cli, cluster.nodes[0])
    expect(all(met[:3]), f"a kill missed its step: {met}")  # for the last one no member may be left
    order = services.restarted()
    expect(len(order) == len(set(order)) == 3, f"each once: {[node.address for node in order]}")


def test_a_member_stays_away(cli, cluster, services):
    """VER-05: the command stops there and says how to go on; the other two serve, and refuse to restart."""
    services.install()
    services.held.update(cluster.nodes)
    errors = []

    def stopped():  # on a busy machine the command may give up before the member has exited
        errors.append(cli.refused(cluster.alive()[0], "upgrade", "--wait", "3s"))
        print(errors[-1], flush=True)
        return services.ends and "does not respond" in errors[-1]
    with Clients(cluster, CLIENTS, pause=0.5):
        wait_for(stopped, 60, "the command to name the member that ended")
    (away,) = services.restarted()
    expect(any("To roll back" in error for error in errors), f"{errors}")
    for node in cluster.alive():
        cluster.put(node, f"served-by-{node.address}", "x")
        status, text = restart(node)
        expect(status == 409, f"{status}: {text}")
    services.held.clear()
    upgrade(cli, cluster.active(60))
    expect(set(services.restarted()) == set(cluster.nodes) - {away}, "the others follow when it is back")


@pytest.mark.usefixtures("services")
def test_a_drain_by_command(cli, cluster):
    """C-22: asked of another member, by name."""
    drained = cluster.active(60)
    asked, name = passives(cluster)[0], f"server-{cluster.nodes.index(drained) + 1}"
    cli.ha(asked, "drain", name, "--for", "10m")
    wait_for(lambda: cluster.active(60) is not drained, 30, "the role to leave")
    expect("drained" in cli.refused(asked, "transfer", name), "the role was handed to a drained member")
    cli.ha(asked, "drain", name, "--for", "0")
    wait_for(lambda: cli.run(asked, "ha", "transfer", name)[0] == 0, 30, "it to be a candidate again", step=0.2)


def test_two_ask_at_once(cli, cluster, services):
    """VER-05: one of them restarts. Nor may one restart while another is dead."""
    both = passives(cluster)
    services.held.update(both)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        answers = wait_for(lambda: (got := list(pool.map(restart, both))) and any(row[0] == 202 for row in got) and got, 60, "one")
    expect(sorted(status for status, _ in answers) == [202, 409], f"{answers}")
    gone = both[[status for status, _ in answers].index(202)]
    gone.wait_end(60)
    services.held.discard(gone)
    wait_for(lambda: gone.process.poll() is None, 30, "its start")
    upgrade(cli, cluster.active(60))  # which waits until all have caught up
    services.held.add(gone)
    gone.kill()
    other = next(node for node in both if node is not gone)
    error = cli.refused(other, "restart", own_id(other))
    expect("Writes would stop" in error or "is restarting:" in error, error)
    expect(other.process.poll() is None, "it runs on")
