"""Hosts with a virtual IP and a client that writes, for tests of the diagnosis. Needs root."""
import contextlib
import itertools
import re
import time

import _paths  # noqa: F401
from cluster_tools import quietly
from harness import Workplace, wait_for
from link_faults import run_on, wait_diagnosis, wait_no_findings
from timing import DEADLINE
from vip_rig import Rig, VipCluster, Watch, Writer

numbers = itertools.count()


class Site:
    """Each case gets a new one, because the damping of role moves and the history of lapses outlast a fault."""

    def __init__(self, stack, count, holdfastd, holdfast, sync_delay):
        self.rig, self.holdfast = stack.enter_context(Rig(count)), holdfast
        place = stack.enter_context(Workplace(holdfastd))
        self.cluster = VipCluster(self.rig, place, extra=["--election-timeout", "2s"]).prioritise()
        self.nodes = self.cluster.nodes
        for node in self.nodes:
            node.delays = place.path / f"delays-{node.k}"
            node.delays.mkdir()
            node.priority += ("env", f"LD_PRELOAD={sync_delay}", f"SYNC_DELAYS={node.delays}", "ASAN_OPTIONS=verify_asan_link_order=0")
        assert self.cluster.form().settle().k == 1
        wait_no_findings(self.nodes, holdfast)
        self.watch = Watch(self.rig, place.path / "holders")
        stack.callback(self.watch.stop)
        self.writer = Writer(self.rig, place.path / "writes", paced=True)
        stack.callback(self.writer.stop)

    @contextlib.contextmanager
    def hung_disk(self, k):
        node = self.cluster.node(k)
        delay = node.delays / str(node.root.stat().st_dev)
        delay.write_text("3600000")
        try:
            yield
        finally:
            delay.unlink()

    def expect_diagnosis(self, rule, pattern):
        def is_true(finding):
            return finding["Rule"] == rule and re.match(pattern, f"{finding['Name']}: {finding['What']}")

        for node, command in itertools.product(self.nodes, ("status", "doctor")):
            report = wait_diagnosis(node, self.holdfast, command, is_true)
            assert not [one for one in report["Findings"] if "ha remove" in one["Remedy"]]
        self.writer.wait_after(time.monotonic(), DEADLINE)
        for node in self.nodes:
            wait_for(lambda n=node: run_on(n, self.holdfast, "status").returncode == 1, 30, f"server-{node.k} to see the writes")

    def expect_all_serve(self):
        for node in self.nodes:
            wait_for(lambda n=node: quietly(lambda: n.client(timeout=5).call("POST", "profiles", {"Name": f"p{next(numbers)}"})), 60,
                     f"a write through server-{node.k}")
