"""A task gives a running agent the successor of the API CA."""
import json
import pathlib
import re

from agent_tools import AgentSite
from harness import wait_for
from timing import DEADLINE

MANUAL = pathlib.Path(__file__).resolve().parents[3] / "docs/operate/agent.md"


def test_the_agent_outlasts_a_replacement(place, holdfast):
    site = AgentSite(place, holdfast)
    successor = json.loads(site.run("system", "certs", "ca", "--prepare-successor"))["Successor"]
    host = site.host(re.search(r"^ *(echo .*\.ApiCA.*)$", MANUAL.read_text(), re.M)[1]).start()
    host.wait_complete()
    assert site.ca.read_text() == site.run("system", "certs", "export")
    site.run("system", "certs", "ca", "--use-successor", successor)
    site.node.terminate()  # which ends the agent's connections
    site.node.start()
    site.call = site.node.client().call
    host.change(Tasks=[*host.show("Tasks"), site.task("#!/bin/sh\necho done >~/after")])
    wait_for(lambda: host.text("after"), DEADLINE, "a task after the switch")
