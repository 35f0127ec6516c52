"""Checks that a standby does not promote itself."""
import time

import _paths  # noqa: F401
from cluster_tools import expect
from harness import wait_for
from pair_tools import (shown, written)


def stays_passive(node, seconds):
    """SYN-09: asked all the time."""
    until = time.monotonic() + seconds
    while time.monotonic() < until:
        expect(wait_for(lambda: shown(node), 20, "an answer")["Role"] == "passive", "SYN-09: a standby promoted itself")
        expect(not written(node, "nobody"), "SYN-09: a standby took a write")
        time.sleep(0.1)
