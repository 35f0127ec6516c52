"""A reader of the daemon's stderr that stands still changes nothing but a counter of lost lines (LOG-05)."""
import re
import resource
import signal

from cluster_tools import expect
from harness import wait_for
from log_reader_tools import Piped


def test_stands_still(place):
    """The node serves and writes on. The reader then gets whole lines in order, and hears how many are missing."""
    piped = Piped(place, "still")
    wait_for(lambda: piped.log(200) or piped.lost() > 0, 120, "lines to be dropped")
    piped.client.call("POST", "profiles", {"Name": "written"})
    expect(piped.node.ready(), "it is ready")

    def told():
        return sum(map(int, re.findall(r"level=warning event=log_lines_lost lines=(\d+) .*\n", piped.read())))
    wait_for(lambda: told() == piped.lost(), 60, "the gaps to be told")
    numbers = piped.numbers()
    expect(numbers == sorted(set(numbers)) and len(numbers) + told() >= piped.sent, "in order, or counted")
    expect(all(line.startswith("time=") and line.count("time=") == 1 for line in piped.text.splitlines()), "whole lines")
    piped.log(200)  # fills the pipe again
    expect(piped.node.terminate() == 0, "it ends in order while nobody reads")


def test_killed(place):
    """While the reader keeps up, no line waits in the process."""
    piped = Piped(place, "killed")
    piped.log(20)
    piped.node.kill()
    expect(piped.numbers() == list(range(20)), "every line is there after SIGKILL")


def test_aborted(place):
    """An abort waits for the reader only for a moment."""
    piped = Piped(place, "aborted")
    resource.prlimit(piped.node.process.pid, resource.RLIMIT_CORE, (0, 0))
    piped.log(200)
    piped.node.process.send_signal(signal.SIGABRT)
    expect(piped.node.wait_end(60) == -signal.SIGABRT, "an abort ends it while nobody reads")
