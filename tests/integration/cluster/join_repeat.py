"""An interrupted `ha join` can be repeated, and its exit code says whether the node is a member.

    join_repeat.py DAEMON CLI [TEST...]
"""
import contextlib
import shutil
import subprocess
import sys

import _paths  # noqa: F401
from cluster_harness import STEADY, Cluster, serve
from cluster_tools import Cli, expect, own_id, peer_ids, select_tests
from harness import Workplace, wait_for
from pair_tools import findings
from quick_setup import init, new_token
from timing import DEADLINE

STRANGER = "not a member presented a certificate"


def control(node, actor, verb):
    node.client().call("POST", f"system/actors/{actor}/{verb}?force=true")


def mailbox(node, actor):
    return next(row["Mailbox"] for row in node.client().call("GET", "system/actors") if row["Name"] == actor)


@contextlib.contextmanager
def joining(cli, node, token):
    with subprocess.Popen([cli.binary, "ha", "join", token, "--yes"], env=cli.variables(node), text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE) as command:
        try:
            yield command
        finally:
            command.kill()


def await_log(node, text):
    wait_for(lambda: text in node.log_text(), 30, f"{node.address} to log {text}")


@contextlib.contextmanager
def checked(cli, node, token):
    """A join that has passed its checks, and asks to be added only after the actor `node` is resumed."""
    control(node, "node", "suspend")
    with joining(cli, node, token) as command:
        wait_for((node.root / "raft/join.json").exists, 20, "the intent to join")
        yield command


def expect_join(cli, node, token, members):
    expect(cli.ha(node, "join", token, "--yes")["Stage"] == "member", "the node is not a member")
    expect(peer_ids(node) == sorted(map(own_id, members)), peer_ids(node))


def remove_while_down(cluster, cli):
    """Returns a third node, which runs again and has learned of its removal."""
    one, two = cluster.nodes
    three = cluster.add_node().start()
    serve(three)
    token = init(cli, one)
    for node in (two, three):
        cli.ha(node, "join", token)
    three.kill()
    control(one, "rotation", "suspend")  # the removed node would not present its certificate to members with a new CA
    cli.ha(one, "remove", own_id(three))
    three.start(wait=False)
    await_log(three, "to=removed")
    control(one, "rotation", "resume")
    return three


def removed_while_down(cluster, cli):
    one, three = cluster.nodes[0], remove_while_down(cluster, cli)
    token = new_token(cli, one)
    wait_for(lambda: STRANGER in findings(cli, one), 20, "a warning about the removed node", step=0.5)
    expect_join(cli, three, token, cluster.nodes)
    wait_for(lambda: STRANGER not in findings(cli, one), 20, "the warning to end", step=0.5)


def other_cluster(cluster, cli):
    """The CLI knows the node only by a cluster certificate that the join replaces."""
    three = remove_while_down(cluster, cli)
    cli.ha(three, "peers")
    other = cluster.add_node().start()
    serve(other)
    expect_join(cli, three, init(cli, other), (three, other))
    expect(len(cli.ha(three, "peers")) == 2, "the node lists other members")


def late_listener(cluster, cli):
    one, two = cluster.nodes
    token = init(cli, one)
    control(two, "links", "suspend")
    cli.refused(two, "join", token)
    wait_for(lambda: not (two.root / "raft/join.json").exists(), 20, "the join to be undone")
    serve(two)
    control(two, "links", "resume")
    expect_join(cli, two, token, cluster.nodes)


def late_admission(cluster, cli):
    """The active member handles the request to add the node after it has timed out."""
    one, two = cluster.nodes
    token = init(cli, one)
    with checked(cli, two, token) as command:
        control(one, "cluster", "suspend")
        control(two, "node", "resume")
        await_log(two, "event=join_catching_up")
        queued = mailbox(one, "cluster")
        wait_for(lambda: mailbox(one, "cluster") > queued, 20, "the node to ask whether it was added")
        control(one, "cluster", "resume")
        error = command.communicate(timeout=DEADLINE)[1]
        expect(command.returncode == 0, error)
    expect_join(cli, two, token, cluster.nodes)


def abandoned_learner(cluster, cli):
    """The cluster has added the node, which is back in its earlier state."""
    one, two = cluster.nodes
    token = init(cli, one)
    two.kill()
    before = shutil.copytree(two.root, cluster.workplace.path / "before")
    serve(two.start())
    with checked(cli, two, token):
        control(one, "cluster", "suspend")
        control(two, "node", "resume")
        await_log(two, "event=join_catching_up")
        two.kill()
    control(one, "cluster", "resume")
    await_log(one, "event=member_added")
    shutil.rmtree(two.root)
    before.rename(two.root)
    serve(two.start())
    expect_join(cli, two, token, cluster.nodes)


def wiped_candidate(cluster, cli):
    """The node returns with a new ID while the active member still keeps the turn of its old one."""
    one, two = cluster.nodes
    with checked(cli, two, init(cli, one)):
        two.kill()
    shutil.rmtree(two.root)
    serve(two.start())
    expect_join(Cli(cli.binary, cluster.workplace.path / "new-home"), two, new_token(cli, one), cluster.nodes)


def files_unknown(cluster, cli):
    one, two = cluster.nodes
    token = init(cli, one)
    expect_join(cli, two, token, cluster.nodes)
    control(two, "transfer", "suspend")
    report = two.client().call("POST", "system/consensus/enroll/progress", {"Token": token})
    expect(report["Stage"] == "waiting", f"complete although the files may be missing: {report}")
    control(two, "transfer", "resume")
    expect_join(cli, two, token, cluster.nodes)


def unconfirmed(cluster, cli):
    one, two = cluster.nodes
    cluster.put(two, "mine", "")
    status, headers, _ = two.client().request("POST", "/api/v3/system/consensus/enroll/join", {"Token": init(cli, one)})
    causes = [value for name, value in headers.items() if name.lower() == "x-holdfast-cause"]
    expect((status, causes) == (422, ["unconfirmed"]), f"{status}: {headers}")


def main():
    tests = [removed_while_down, other_cluster, late_listener, late_admission, abandoned_learner, wiped_candidate, files_unknown,
             unconfirmed]
    for test in select_tests(tests, sys.argv[3:]):
        with Workplace(sys.argv[1]) as place:
            test(Cluster(place, 2, extra=STEADY).start(), Cli(sys.argv[2], place.path / "home"))


if __name__ == "__main__":
    main()
