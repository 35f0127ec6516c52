"""Helpers that keep a test's outcome independent of process scheduling."""

import os
import signal

# A leader reports itself active only while it holds its lease, so the lease must also outlast a scheduling delay.
STEADY_ACTIVE = ("--election-timeout", "2s", "--lease", "1500ms")
LONGEST_ELECTION_TIMEOUT = 4  # seconds, with STEADY_ACTIVE


def freeze(node):
    """Stops the daemon and waits for the stop, because its threads keep running until one of them handles the signal."""
    node.process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, node.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
