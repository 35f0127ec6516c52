"""Hosts with --ha-peers on loopback addresses."""
import json
import shutil

from cluster_harness import STEADY, Cluster
from cluster_tools import peer_ids, quietly
from harness import wait_for

SECRET = "the-secret-of-the-test-hosts"


def set_options(node, **options):
    """Sets --ha-NAME for the next start. None removes the option."""
    for name, value in options.items():
        node.extra = [word for word in node.extra if not word.startswith(f"--ha-{name}=")]
        node.extra += [] if value is None else [f"--ha-{name}={value}"]


def entries(nodes):
    return ",".join(f"{node.address}:{node.api_port}" for node in nodes)


def hosts(place, count=3, **options):
    nodes = Cluster(place, count, extra=[*STEADY, "--ha-load-balanced"]).nodes
    for node in nodes:
        set_options(node, **{"peers": entries(nodes), "secret": SECRET, "address": Cluster.virtual, **options})
    return nodes


def launch(*nodes):
    for node in nodes:
        node.start(wait=False)


def restart(node, **options):
    node.kill()
    set_options(node, **options)
    launch(node)


def wipe(*nodes):
    for node in nodes:
        node.kill()
        shutil.rmtree(node.root)


def put_status(node, name):
    return node.client().request("POST", "/api/v3/profiles", {"Name": name}, {"Idempotency-Key": name})[0]


def write(node, name):
    wait_for(lambda: quietly(lambda: put_status(node, name) == 201), 30, f"a write at {node.address}", step=0.2)


def await_members(nodes, count=None):
    def has_joined(node):
        return node.client().call("GET", "system/consensus/state?lifecycle=true")["LifeCycle"] == "member"
    wait_for(lambda: quietly(lambda: all(node.ready() and has_joined(node) and len(peer_ids(node)) == (count or len(nodes))
                                         for node in nodes)), 60, "the hosts to be members", step=0.2)


def formed(place, count=3, **options):
    nodes = hosts(place, count, **options)
    launch(*nodes)
    await_members(nodes)
    return nodes


def findings(cli, node):
    """The texts of each rule, for all members."""
    report, out = cli.run(node, "doctor", "-F", "json")[1], {}
    for one in json.loads(report)["Findings"] if report else []:
        out[one["Rule"]] = out.get(one["Rule"], "") + f"{one['What']}: {one['Remedy']}\n"
    return out


def await_finding(cli, node, rule, *words):
    def reported():
        text = findings(cli, node).get(rule)
        return text and all(word in text for word in words)
    wait_for(reported, 30, f"{node.address} to report {rule} with {words}", step=0.5)


def await_calm(cli, node):
    rules = {"cluster-not-formed", "peer-not-member", "second-cluster", "settings-differ"}
    wait_for(lambda: quietly(node.ready) and not rules & set(findings(cli, node)), 30, f"the findings of {node.address} to end", step=0.5)
