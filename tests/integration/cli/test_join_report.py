"""`ha join` says when it has changed nothing."""
from cluster_harness import STEADY, Cluster

UNCHANGED = "is already a member; nothing was changed"


def test_join_of_a_member(place, cli):
    one, two = Cluster(place, count=2, extra=STEADY).start().nodes
    cli.ha(one, "init", "--load-balancer", Cluster.virtual, "--no-join-token")
    token = cli.run(one, "ha", "join-token")[1].strip()
    code, joined, said = cli.run(two, "ha", "join", token, "--observer")
    assert code == 0 and UNCHANGED not in said, said

    code, out, said = cli.run(two, "ha", "join", token)
    assert (code, out) == (0, joined) and f"server-2 {UNCHANGED}" in said and "remains an observer" in said, said
    assert "observer" not in cli.run(two, "ha", "join", token, "--observer")[2]

    second = cli.run(one, "ha", "join-token")[1].strip()
    assert cli.run(one, "ha", "join-token", "--revoke", second.split(".")[1])[0] == 0
    for one_token in (token, second):  # as with RS_ENDPOINT at the virtual IP; the member knows only one of them
        code, _, said = cli.run(one, "ha", "join", one_token)
        assert code == 0 and f"server-1 {UNCHANGED}" in said and "--endpoint" in said, said
