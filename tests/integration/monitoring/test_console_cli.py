"""status, console, journal and trace against a cluster of three, while members hang and die. Requirement: C-23."""
import json
import re
import signal
import subprocess
import time

import pytest

from cluster_harness import STEADY, Cluster
from cluster_tools import Cli, expect, own_id, url_of, wait_member
from console_terminal import Terminal
from console_tools import check_line
from harness import PASSWORD, USER, need_program, wait_for
from roles import slow_call
from timing import DEADLINE, figure, sized

OTHER_PASSWORD = "not-the-known-one"


def name_of(cluster, node):
    return f"server-{cluster.nodes.index(node) + 1}"


def output(cli, node, *words, code=0):
    got, out, err = cli.run(node, *words)
    expect(got == code, f"holdfast {' '.join(words)}: {got}: {out}{err}")
    return out


def lines_of(text):
    lines = [json.loads(row) for row in text.splitlines()]
    for line in lines:
        check_line(line)
    return lines


def timed(cli, node, *words):
    began = time.monotonic()
    code, out, err = cli.run(node, *words)
    return code, out + err, time.monotonic() - began


def all_well(cli, cluster):
    output(cli, cluster.nodes[0], "console", "--for", f"{DEADLINE:.0f}s", "--until", "cluster.MayFail == 1 && node.Applied == cluster.Last")


def passives(cluster):
    active = cluster.active()
    return [node for node in cluster.nodes if node is not active]


@pytest.fixture(autouse=True, scope="module")
def programs():
    need_program("tmux")


@pytest.fixture(scope="module")
def cluster(module_place, cli):
    cluster = Cluster(module_place, extra=STEADY).form()
    for node in cluster.nodes:
        wait_member(cluster, node)
    all_well(cli, cluster)
    return cluster


@pytest.fixture(scope="module")
def cli(module_place, holdfast):
    return Cli(holdfast, module_place.path / "home")


def test_any_member_shows_all(cli, cluster):
    for node in cluster.nodes:
        code, out, _ = cli.run(node, "status")
        expect(code == 1 and "3/3 up   failure tolerance 1" in out and "[default-password]" in out, out)
        lines = lines_of(output(cli, node, "console", "--json", "--once"))
        expect({line["Name"] for line in lines if line["Kind"] == "actor"} == {"server-1", "server-2", "server-3"}, lines)
    code, _, err = cli.run(node, "console", "--until", "node.Active", "--for", "6s")
    expect(code == 1 and err.count("node.Active is false") == 2, err)
    expect(re.search(r"^Name +\| ConsensusID.*\nserver-", output(cli, node, "ha", "doctor", "-F", "table")), "doctor as a table")


def test_a_sound_cluster_ends_with_0(cli, cluster):
    output(cli, cluster.nodes[0], "users", "password", USER, OTHER_PASSWORD)
    wait_for(lambda: cli.run(cluster.nodes[0], "-P", OTHER_PASSWORD, "status")[0] == 0, 30, "a status without findings")
    output(cli, cluster.nodes[0], "-P", OTHER_PASSWORD, "users", "password", USER, PASSWORD)


def test_a_recording_gives_the_same_screen(cli, cluster):
    path = str(cli.home / "recording")
    live = output(cli, cluster.nodes[0], "console", "actors", "--record", path, "--every", "250ms", *sized(("--once",), ("--for", "6s")))
    expect("consensus" in live and output(cli, cluster.nodes[0], "console", "actors", "--replay", path) == live, live)
    expect(lines_of((cli.home / "recording").read_text()), "the recording is empty")


def test_a_probe_is_followed_over_all_members(cli, cluster):
    active, (asked, other) = cluster.active(), passives(cluster)
    text = output(cli, asked, "trace", "probe")
    follower = ["received", "synced", "told"]
    for node, steps in ((asked, ["request read", "sent on", "answered"] + follower), (other, follower),
                        (active, ["received", "planned", "proposed", "sent to", "synced", "heard from", "committed", "applied",
                                  "answered"])):
        for step in steps:
            expect(re.search(rf"{name_of(cluster, node)} +{step}", text), f"no '{step}' on {name_of(cluster, node)}:\n{text}")
    index = re.search(r"write (\d+)", text).group(1)
    expect(f"write {index} " in output(cli, other, "trace", index), "the same write by its index, at another member")
    expect("slowest step" in output(cli, other, "trace", "slow"), "the slowest of the hour")
    with slow_call(other, "fdatasync", 0.04) as slowed:
        if not slowed:
            return
        # Another step may take longer by chance, where the machine is busy.
        wait_for(lambda: f"slowest step: sync on {name_of(cluster, other)}" in output(cli, active, "trace", "probe"), 30,
                 "the delayed sync to be named")
        with slow_call(asked, "fdatasync", 0.04):
            def adds_up():
                probe = output(cli, active, "trace", "probe")
                steps = sum(map(float, re.findall(r"^ +[\d.]+  server-\d  .*? ~?(\d+\.\d\d)  ", probe, re.M)))
                client = float(re.search(r"this client measured ([\d.]+)", probe).group(1))
                print(f"steps {steps:.2f} ms, client {client:.2f} ms")
                return 40 <= steps <= 1.05 * client and (steps, client)
            steps, client = wait_for(adds_up, 30, "the steps to include the delay and fit into what the client measured")
            figure("share of a write's latency missing from its trace", 100 * abs(steps - client) / client, at_most=5, unit="%")


def test_keys_change_the_cluster(cli, cluster):
    target = passives(cluster)[0]
    name = name_of(cluster, target)
    to_its_vip = ["2", *["m"] * (cluster.nodes.index(target) + 1), "/", "vip", "Enter"]
    with Terminal(cli.home, [cli.binary, "console", "--read-only"], RS_ENDPOINT=url_of(cluster.active())) as terminal:
        terminal.shows("3/3 up")
        terminal.press(*to_its_vip, "k", "y", "Enter", "z")
        terminal.shows("This console is read-only.")
    with Terminal(cli.home, [cli.binary, "console"], RS_ENDPOINT=url_of(cluster.active())) as terminal:
        terminal.shows("3/3 up")
        terminal.press(*to_its_vip, "k")
        terminal.shows(f"Kill vip on {name}?")
        terminal.press("y", "a drill", "Enter")
        output(cli, target, "console", "--for", f"{DEADLINE:.0f}s", "--until", f"node.Name != '{name}' || actor.vip.Restarts == 1")
        terminal.press("/", "consensus", "Enter", "t")
        terminal.shows(" took ")
        terminal.press("6")
        terminal.shows("a drill")
        terminal.press("1", "h")
        terminal.shows(f"{name} takes it")
        terminal.press("y")
        terminal.shows(f"active {name}")

        def step_back():  # the number of samples since the hand-over depends on the machine's speed
            terminal.press("[")
            return f"active {name}" not in terminal.shows("PAUSED")
        wait_for(step_back, 30, "the screen from before the hand-over", step=0.1)
        terminal.press("q")
        terminal.shows("ended with 0")


def another_answers_for(cli, silent):
    for words, wanted in ((["status"], "2/3 up"), (["ha", "doctor"], own_id(silent)), (["actors"], "consensus")):
        _, told, took = timed(cli, silent, *words)
        state = "hung" if silent.process.poll() is None else "dead"
        figure(f"holdfast {' '.join(words)} with a {state} endpoint", took, at_most=3)
        expect(wanted in told and "does not respond; using" in told, f"{words} after {took:.1f} s: {told}")


def test_a_hanging_endpoint_costs_two_seconds(cli, cluster):
    hung = passives(cluster)[0]
    cli.run(hung, "status")
    hung.process.send_signal(signal.SIGSTOP)
    try:
        another_answers_for(cli, hung)
    finally:
        hung.process.send_signal(signal.SIGCONT)
    all_well(cli, cluster)


def test_streams_outlive_their_member(cli, cluster):
    """The active is killed while it relays a console and a journal."""
    dead, (one, two) = cluster.active(), passives(cluster)
    followed = cli.home / "followed"
    with Terminal(cli.home, [cli.binary, "console"], RS_ENDPOINT=url_of(dead)) as terminal, followed.open("w") as into:
        follower = subprocess.Popen([cli.binary, "-E", url_of(dead), "journal", "--follow", "--json"], stdout=into,
                                    env={"HOME": str(cli.home)})
        try:
            terminal.shows("3/3 up")
            wait_for(lambda: followed.read_text(), 30, "the journal so far")
            term = max(line.get("Term", 0) for line in lines_of(output(cli, one, "journal", "--json")))
            dead.kill()
            terminal.shows(lambda text: "2/3 up   failure tolerance 0" in text and f"{name_of(cluster, dead)}  !! unreachable" in text)
            def entries():
                return lines_of(followed.read_text().rpartition("\n")[0])
            wait_for(lambda: {own_id(one), own_id(two)} <= {line["Node"] for line in entries() if line.get("Term", 0) > term},
                     30, "what the survivors tell of it")
            named = [(line["Node"], line["Entry"]) for line in entries()]
            expect(len(named) == len(set(named)), "an entry was printed twice")
        finally:
            follower.kill()
            follower.wait()
    code, _, err = cli.run(one, "journal")
    expect(code == 0 and f"the entries of {name_of(cluster, dead)} are missing" in err, err)
    another_answers_for(cli, dead)


@pytest.mark.after("test_streams_outlive_their_member")
def test_the_last_member_tells_that_nothing_is_written(cli, cluster):
    last, other = cluster.alive()
    other.kill()
    wait_for(lambda: last.client().call("GET", "system/consensus/active") == "", 30, "the last one to notice")
    stranger = Cli(cli.binary, cli.home / "stranger")  # who has to log in first
    for who in (cli, stranger):
        code, told, took = timed(who, last, "status")
        figure("holdfast status without a majority" + (", first log-in" if who is stranger else ""), took, at_most=2)
        expect(code == 2 and "WRITES UNAVAILABLE: no quorum" in told, f"{code} after {took:.1f} s: {told}")
        expect(all(f"{name_of(cluster, node)}  !! unreachable" in told for node in cluster.nodes if node is not last), told)
    last.kill()
    expect("NO MEMBER RESPONDS" in output(cli, last, "status", code=2), "nobody is left")


@pytest.mark.after("test_keys_change_the_cluster", "test_the_last_member_tells_that_nothing_is_written")
def test_one_order_after_all_were_restarted(cli, cluster):
    restarted_ms = time.time() * 1000
    for node in cluster.nodes:
        node.start(wait=False)
    all_well(cli, cluster)
    orders = [[(line["Node"], line["Entry"]) for line in lines_of(output(cli, node, "journal", "--since", "1h", "--json"))
               if line["AtMs"] < restarted_ms] for node in cluster.nodes]
    expect(orders[0] == orders[1] == orders[2] and len({node for node, _ in orders[0]}) == 3, orders)
    expect("a drill" in output(cli, cluster.nodes[0], "journal", "--since", "1h"), "the reason of a control is kept")
