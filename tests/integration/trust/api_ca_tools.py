"""Founds a cluster, and checks the names in its members' certificates."""

import _paths  # noqa: F401
from ca_tools import accepts
from cluster_harness import Cluster
from harness import wait_for
from timing import DEADLINE

INIT = ("init", "--load-balancer", Cluster.virtual, "--force")
OWN = "node.holdfast.internal"


def found(cli, first, *others, options=()):
    report = cli.ha(first, *INIT, *options)
    for node in others:
        cli.ha(node, "join", report["JoinCommand"].split()[-1])
    return report


def covers(trusted, *nodes):
    """At the members' addresses, for the cluster's certificate and their own."""
    for node in nodes:
        wait_for(lambda node=node: accepts(trusted, node) and accepts(trusted, node, select=OWN), DEADLINE,
                 f"{trusted.name} to verify {node.address}")
