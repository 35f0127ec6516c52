"""Runs the commands of the runbooks in docs/recover/ against daemons that have the runbook's fault.

Example addresses, paths and placeholders are replaced by the test's own, and `systemctl` starts or stops the host's daemon.
"""
import pathlib
import re
import shutil

import pytest

from backup_safety_tools import three_members
from cluster_tools import expect, own_id, peer_ids, url_of
from harness import wait_for
from pair_tools import LIMIT, names_on, wait_role, wait_whole
from recovery_tools import Operator, create_profiles
from runbooks_tools import Runbook, expect_data, fill


@pytest.fixture
def docs():
    return pathlib.Path(__file__).resolve().parents[3] / "docs/recover"


def test_cluster(place, holdfast, docs):
    operator = Operator(place, holdfast)
    cluster, first, second, third = three_members(place)
    fill(operator, first)
    operator.ok(first, "files", "wait", "--all", "100s")

    book = Runbook(place, holdfast, docs / "lost-member.md", {"server-3": own_id(third)})
    third.kill()
    shutil.rmtree(third.root)
    book.run(first)
    book.enroll(first, third.start())
    book.check(first)
    expect(own_id(third) in peer_ids(first), "the replacement is no member")
    expect_data(third)

    book = Runbook(place, holdfast, docs / "lost-quorum.md")
    first.kill()
    book.run(second, third, typed="", status=1)
    book.run(second, typed="testers")
    book.run(second)
    rejoin = book.blocks
    for node in (third, first):  # with two members, `status` soon warns that none may fail
        book.blocks = list(rejoin)
        book.run(node)
        book.enroll(second, node)
    book.check(second)
    expect_data(third)


def test_pair(place, holdfast, docs, pair):
    first, second = pair
    fill(Operator(place, holdfast), first)
    wait_whole(first, second)
    page = docs / "pair-failover.md"
    first.kill()
    book = Runbook(place, holdfast, page)
    wait_for(lambda: wait_role(second, "passive")["State"] == "Connecting", LIMIT, "the standby to notice")
    book.run(second)
    expect_data(second)
    wait_whole(second, first.start(wait=False))

    first.kill()  # this time the standby misses a write
    names = create_profiles(second, "unreplicated", 1)
    second.kill()
    wait_role(first.start(wait=False), "passive")
    book = Runbook(place, holdfast, page, {"https://ACTIVE:8092": url_of(first)})
    book.run(first, status=1)
    book.run(first)
    book.run(second)
    wait_whole(first, second)
    book.values["FILE"] = re.search(r'"(/[^"]*\.jsonl)"', book.run(second))[1]
    book.run(second)
    book.check(first)
    expect(names <= names_on(first), "the diverged write was not reapplied")
