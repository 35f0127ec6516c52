"""Members by role, and credentials for the console."""
import base64

import _paths  # noqa: F401


def roles(cluster):
    active = cluster.active()
    return (active, *(node for node in cluster.nodes if node is not active))


def basic(user, password):
    return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()
