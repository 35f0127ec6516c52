"""Splits a failover into phases, by the timestamps in the successor's log."""
import datetime
import re
import time


def failover_phases(cluster, fault_at, writer):
    """Milliseconds by phase. `fault_at` is on the monotonic clock."""
    offset = time.time() - time.monotonic()

    def times(node, text):
        stamps = (re.search(r"\d{4}-\S+Z", line)[0] for line in node.log_text().splitlines() if text in line)
        return [at for stamp in stamps if (at := datetime.datetime.fromisoformat(stamp).timestamp() - offset) > fault_at]

    taken, successor = min((at, node.k) for node in cluster.nodes for at in times(node, "event=vip_taken "))
    events = ("candidate", "now=leader", "event=active ", "event=vip_lease_acquired ")
    detected, elected, active, leased = (times(cluster.node(successor), text)[0] for text in events)
    written = min(at for at, _ in writer.acknowledged() if at > taken)
    return {"detection": 1000 * (detected - fault_at), "election": 1000 * (elected - detected), "activation": 1000 * (active - elected),
            "lease wait": 1000 * (leased - active), "address and ARP": 1000 * (taken - leased),
            "reconnection and write": 1000 * (written - taken)}
