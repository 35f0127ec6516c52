"""A member with a wrong clock avoids the active role, and `status` and `doctor` name it from wherever they are asked."""
import json
import re
import shutil

import pytest

from cluster_harness import STEADY, Cluster
from cluster_tools import expect, own_id
from harness import USER, wait_for
from pair_tools import options, start_pair
from trust_tools import own_clocks

pytestmark = pytest.mark.heavy

HOURS = 1 / 24  # days
UNTRUE = {"member-away", "no-quorum", "no-active", "duties-lost", "error-persists"}


def token_of(node):
    return node.client().call("GET", f"users/{USER}/token?ttl=3600")["Token"]


def probe(node, name):
    return node.client().request("GET", f"/health/{name}")[0]


def reports(cli, asked, *flags):
    """Waits until `status` has the finding, and returns the ConsensusIDs for which `doctor` has it."""
    def run(command):
        shutil.rmtree(cli.home)  # a cached token may be one that every member accepts
        cli.home.mkdir()
        return cli.run(asked, *flags, command)

    code, out, error = wait_for(lambda: "[clock-skew]" in (done := run("status"))[1] and done, 20, "the finding", step=0.3)
    expect(code == 1 and not re.search(r"!! unreachable|UNAVAILABLE|older release", out), out + error)
    found = json.loads(run("doctor")[1])["Findings"]
    expect(not UNTRUE & {one["Rule"] for one in found}, f"{found}")
    return {one["ConsensusID"] for one in found if one["Rule"] == "clock-skew"}


def test_three_members(place, cli, clock_shift):
    cluster = Cluster(place, extra=STEADY)
    clocks = own_clocks(clock_shift, place.path, cluster.nodes)
    cluster.form()
    token = token_of(cluster.active())
    for hours in (3, -3):
        wrong = cluster.active()
        clocks[wrong].go_wrong(hours * HOURS)
        active = wait_for(lambda w=wrong: (now := cluster.active()) is not w and now, 20, "the role to move")
        active.client(authorization=f"Bearer {token}").call("POST", "profiles", {"Name": f"p{hours}"})
        expect(probe(wrong, "ready") == 503, "a load balancer would send clients to the wrong clock")
        for asked, flags in ((active, ()), (active, ("--token", token)), (wrong, ())):
            expect(reports(cli, asked, *flags) == {own_id(wrong)}, f"{hours} h: another member is named")
        expect("R14" in cli.refused(active, "transfer", own_id(wrong)), "the refusal names no rule")
        clocks[wrong].go_wrong(0)
        wait_for(lambda a=active: "[clock-skew]" not in cli.run(a, "status")[1], 20, "the finding to end", step=0.5)
        expect(probe(wrong, "ready") == 200, "the fault outlasts its cause")


def test_nobody_to_take_over(place, cli, clock_shift):
    """Two members cannot tell who is wrong. A second observer decides that, but cannot become active either."""
    cluster = Cluster(place, extra=STEADY)
    clocks = own_clocks(clock_shift, place.path, cluster.nodes)
    first, *observers = cluster.nodes
    cluster.start()
    cluster.found(first)
    for observer, named in zip(observers, (cluster.nodes[:2], [first]), strict=True):
        clocks[first].go_wrong(0)
        cluster.enroll(observer, Observer=True)
        token = token_of(first)
        clocks[first].go_wrong(3 * HOURS)
        if named == [first]:
            wait_for(lambda: "rule=R14" in first.log_text(), 20, "the fault")
        for flags in ((), ("--token", token)):
            expect(reports(cli, observer, *flags) == set(map(own_id, named)), "other members are named")
        expect(probe(first, "active") == probe(first, "ready") == 200, "nobody serves")


def test_in_a_pair(place, cli, clock_shift):
    active = place.node("active", extra=options())
    standby = place.node("standby", extra=options(active))
    clocks = own_clocks(clock_shift, place.path, (active, standby))
    start_pair(active, standby)
    token = token_of(active)
    for wrong, right in ((active, standby), (standby, active)):
        clocks[wrong].go_wrong(3 * HOURS)
        for flags in ((), ("--token", token)):
            expect(own_id(wrong) in reports(cli, right, *flags), "the wrong clock is not named")
        clocks[wrong].go_wrong(0)
    wait_for(lambda: "[clock-skew]" not in cli.run(active, "status")[1], 20, "the finding to end", step=0.5)
