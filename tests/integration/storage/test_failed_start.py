"""A disk that fails during a start is not reported as corrupt data, whose exit code and remedy would discard an intact node."""
import itertools
import re

import pytest

from harness import need_program, wait_for
from timing import DEADLINE

CORRUPT = 71


def start_with_failure(node, call, error, number):
    """Fails that call of the main thread, and ends the daemon if it starts nevertheless. Returns whether the call was reached."""
    trace = node.root.with_suffix(".trace")
    node.start(["strace", "-D", "-o", trace, "-e", f"trace={call}", "-e", f"inject={call}:error={error}:when={number}"], wait=False)
    wait_for(lambda: node.process.poll() is not None or "event=listening" in node.log_text(), DEADLINE, "the start to end")
    node.kill()
    return "INJECTED" in trace.read_text()


@pytest.mark.parametrize("call, error", [("fsync", "EIO"), ("fdatasync", "ENOSPC")])
@pytest.mark.parametrize("is_new", [True, False])
def test_failed_sync(place, call, error, is_new):
    need_program("strace")
    wrong = []
    for number in itertools.count(1):
        node = place.node(f"sync-{number}")
        if not is_new:
            node.start().client().call("POST", "profiles", {"Name": "kept"})
            node.terminate()
            node.log_path.unlink()
        if not start_with_failure(node, call, error, number):
            break
        if node.process.returncode == CORRUPT or re.search('advice=".*(restore|remove|repair|enroll)', node.log_tail(1)):
            wrong.append(node.log_tail(1))
        assert [one["Name"] for one in node.start().client().call("GET", "profiles?Name=kept")] == ([] if is_new else ["kept"])
        node.kill()
    assert number > 1
    assert not wrong, "\n".join(wrong)
