"""A cluster of three voting members."""

import _paths  # noqa: F401
from cluster_harness import Cluster
from cluster_tools import wait_member
from steady import STEADY_ACTIVE


def three_members(place):
    """The cluster, then its members with the active one first."""
    cluster = Cluster(place, extra=STEADY_ACTIVE).form()
    for node in cluster.nodes:
        wait_member(cluster, node)
    active = cluster.active()
    return cluster, active, *(node for node in cluster.nodes if node is not active)
