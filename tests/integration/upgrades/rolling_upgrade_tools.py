"""Runs `holdfast ha upgrade`, and reads what a member reports about its version."""

import _paths  # noqa: F401
from cluster_tools import expect
from timing import DEADLINE


def health(node):
    return node.client().call("GET", "system/consensus/health")


def upgrade(cli, node, *words):
    code, out, err = cli.run(node, "ha", "upgrade", *words, timeout=4 * DEADLINE)
    expect(code == 0, f"ha upgrade: {code}: {out}{err}")
    return out
