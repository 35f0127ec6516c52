"""What people are told of the trust between members: events on every member, metrics, the CLI, and the health that `system
ha doctor` judges (TLS-04, B-16).

usage: trust_told.py HOLDFASTD HOLDFAST
"""
import json
import re
import sys
import time

import _paths  # noqa: F401
from cluster_harness import Cluster
from cluster_tools import Cli, expect
from harness import Workplace, wait_for
from steady import STEADY_ACTIVE
from websocket_client import WebSocket

DAY = 24 * 3600


def metrics(node):
    """Name with labels → value."""
    text = node.client().request("GET", "/metrics")[2].decode()
    return {name: float(value) for name, value in re.findall(r"^(holdfast_\S+) (\S+)$", text, re.M)}


def rotation_is_told(cluster, cli):
    """Whoever watches, on whatever member, hears each step; the metrics have the new dates."""
    active = cluster.active()
    passive = next(node for node in cluster.nodes if node is not active)
    streams = [WebSocket(node) for node in (active, passive)]
    for stream in streams:
        stream.send("register trust.spread,signs.*")
        stream.receive()
    code, out, err = cli.run(passive, "system", "ha", "rotate")
    expect(code == 0, f"ha rotate on a passive: {out}{err}")
    root = json.loads(out)["Root"]
    for stream in streams:
        steps = [stream.receive() for _ in range(2)]
        expect([(step["Action"], step["Key"]) for step in steps] == [("spread", str(root)), ("signs", str(root))],
               f"both steps, in their order: {steps}")
        expect(steps[0]["Object"] == {"Why": "asked for"}, f"with the reason: {steps[0]}")
        stream.close()
    expect(metrics(active)['holdfast_trust_rotations_total{why="asked"}'] == 1, "the active counts it")
    for node in cluster.nodes:
        ends = wait_for(lambda n=node: metrics(n).get(f'holdfast_trust_root_ends_seconds{{root="{root}",signs="true"}}'), 5,
                        "the new root in the metrics")
        told, now = metrics(node), time.time()
        expect(89 * DAY < ends - now < 91 * DAY, f"the new root lives for 90 days: {ends - now}")
        expect(0 < told['holdfast_certificate_ends_seconds{which="member"}'] - now < 25 * 3600, "a certificate, for a day")
        expect(0 < told["holdfast_cluster_token_ends_seconds"] - now < 49 * 3600, "the token, for two")
        wait_for(lambda n=node: metrics(n)["holdfast_trust_members_behind"] == 0, 5, "nobody to be behind")


def cli_shows_roots(cluster, cli):
    """Of the cluster, and of a saved state; never a key."""
    node = cluster.nodes[0]
    code, out, err = cli.run(node, "system", "ha", "roots")
    expect(code == 0, f"ha roots: {err}")
    rows = json.loads(out)
    expect(rows[0]["Signs"] and len(rows[0]["BelievedBy"]) == len(cluster.nodes), f"all believe the one that signs: {rows}")
    code, saved, err = cli.run(node, "system", "ha", "showHa", str(node.root / "ha-state.json"))
    expect(code == 0, f"ha showHa: {err}")
    expect([row["Fingerprint"] for row in json.loads(saved)] == [row["Fingerprint"] for row in rows], "the same roots")
    keys = [root["Key"] for root in node.state_file()["Roots"]]
    expect(all(key and key not in out + saved for key in keys), "no key is shown")


def doctor_is_content(cluster, cli):
    """Fresh roots and certificates are no finding."""
    _, out, _ = cli.run(cluster.nodes[0], "system", "ha", "doctor")
    told = [row["What"] for row in json.loads(out)["Findings"]]
    expect(not [what for what in told if re.search("root|certificate|clock|key", what)], f"nothing about trust: {told}")


def main():
    daemon, binary = sys.argv[1:]
    with Workplace(daemon) as workplace:
        cluster = Cluster(workplace, extra=STEADY_ACTIVE)
        cluster.form()
        cli = Cli(binary, workplace.path / "home")
        rotation_is_told(cluster, cli)
        cli_shows_roots(cluster, cli)
        doctor_is_content(cluster, cli)
        print("trust_told: done")


if __name__ == "__main__":
    main()
