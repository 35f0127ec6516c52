#!/usr/bin/env python3
"""The alert rules and the dashboard of tools/package/monitoring ask for what members tell.

    alert_rules.py DAEMON                 every metric that they name is in /metrics of a real node
    alert_rules.py DAEMON --prometheus    promtool tests the rules; a real Prometheus watches three members, of which two are killed

Requirement: C-23.
"""
import base64
import json
import pathlib
import re
import subprocess
import sys
import urllib.parse
import urllib.request

import _paths  # noqa: F401
from boot_tools import BootClient
from cluster_harness import Cluster, serve
from cluster_tools import expect, quietly
from harness import PASSWORD, USER, Client, Workplace, free_port, need_program, wait_for
from timing import DEADLINE

FOLDER = pathlib.Path(__file__).resolve().parents[3] / "tools/package/monitoring"
RULES = FOLDER / "holdfast.rules.yml"
DASHBOARD = json.loads((FOLDER / "grafana.json").read_text())
SELECTOR = re.compile(r"\b((?:holdfast|process)_\w+)(\{[^}]*\})?")
VARIABLES = {"$cluster": "site", "$instance": ".*", "$__rate_interval": "10s"}


def names_are_told(place):
    node = place.node(extra=["--etcd-port", str(free_port())]).start()
    serve(node)
    named = {name for name, _ in SELECTOR.findall(RULES.read_text() + json.dumps(DASHBOARD))}
    expect(len(named) > 10, f"too few metrics found in rules and dashboard: {named}")

    def all_told():  # some come with the node's first look at itself
        text = node.client().request("GET", "/metrics")[2].decode()
        named.difference_update(name + end for name, kind in re.findall(r"^# TYPE (\w+) (\w+)", text, re.M)
                                for end in (("_bucket", "_sum", "_count") if kind == "histogram" else ("",)))
        return not named
    quietly(lambda: wait_for(all_told, 20, "all metrics", step=0.1))
    expect(not named, f"/metrics lacks {sorted(named)}")


class Prometheus:
    """Scrapes every second, as a user without roles, whom `admin` makes. Use as a context manager."""

    def __init__(self, folder, admin, targets):
        self.folder, self.address = folder, f"127.0.0.1:{free_port()}"
        admin.call("POST", "users", {"Name": "prometheus"})
        admin.call("PUT", "users/prometheus/password", {"Password": "scrapes"})
        job = {"job_name": "holdfast", "scheme": "https", "tls_config": {"insecure_skip_verify": True},
               "basic_auth": {"username": "prometheus", "password": "scrapes"},
               "static_configs": [{"targets": targets, "labels": {"cluster": "site"}}]}
        (folder / "prometheus.yml").write_text(json.dumps(
            {"global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "rule_files": [str(RULES)], "scrape_configs": [job]}))

    def __enter__(self):
        self.process = subprocess.Popen(["prometheus", f"--config.file={self.folder}/prometheus.yml", f"--storage.tsdb.path={self.folder}/tsdb",
                                         f"--web.listen-address={self.address}", "--log.level=warn"])
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def get(self, path):
        with urllib.request.urlopen(f"http://{self.address}/api/v1/{path}", timeout=DEADLINE) as answer:
            return json.load(answer)["data"]

    def has_data(self, expression):
        for name, value in VARIABLES.items():
            expression = expression.replace(name, value)
        return any(row["value"][1] != "NaN" for row in self.get("query?" + urllib.parse.urlencode({"query": expression}))["result"])

    def alerts(self):
        """Those whose condition holds, also while they wait for their time."""
        return {(alert["labels"]["alertname"], alert["labels"].get("rule")) for alert in self.get("alerts")["alerts"]}

    def fired(self, within):
        """Those that fired at any moment of that time, such as "1h"."""
        query = urllib.parse.urlencode({"query": f'max_over_time(ALERTS{{alertstate="firing"}}[{within}])'})
        return {(row["metric"]["alertname"], row["metric"].get("rule")) for row in self.get(f"query?{query}")["result"]}

    def wait_alerts(self, wanted):
        try:
            wait_for(lambda: self.alerts() == wanted, 60, f"the alerts {wanted}", step=0.5)
        except AssertionError as error:
            raise AssertionError(f"{error}; there are {self.alerts()}") from None


def targets_of(cluster):
    return [f"{node.address}:{node.api_port}" for node in cluster.nodes]


def prometheus_sees_a_cluster(place):
    subprocess.run(["promtool", "test", "rules", "holdfast.rules.test.yml"], cwd=FOLDER, check=True)
    etcd, boot = free_port(), free_port()
    cluster = Cluster(place, extra=["--boot-port", str(boot), "--etcd-port", str(etcd)]).form()
    active = cluster.active()
    passives = [node for node in cluster.nodes if node is not active]
    writer = active.client()
    keys = Client(active.address, etcd, authorization="")
    keys.authorization = json.loads(keys.request("POST", "/v3/auth/authenticate", {"name": USER, "password": PASSWORD})[2])["token"]
    with Prometheus(place.path, writer, targets_of(cluster)) as prometheus:
        wait_for(lambda: quietly(lambda: prometheus.has_data("sum(up) == 3")), 60, "three targets", step=0.5)
        rules = [rule for group in prometheus.get("rules")["groups"] for rule in group["rules"]]
        selectors = {name + labels for rule in rules for name, labels in SELECTOR.findall(rule["query"])}
        open_ones = {target["expr"] for panel in DASHBOARD["panels"] for target in panel["targets"]
                     if "holdfast_service_" not in target["expr"]}  # this cluster runs no services
        open_ones |= {one for one in selectors if not one.startswith("holdfast_finding")}  # those have data when their alerts ring
        open_ones |= {re.fullmatch(r"label_values\((.*), \w+\)", one["query"]).group(1) for one in DASHBOARD["templating"]["list"][1:]}
        count, written = len(open_ones), iter(range(10**6))

        def all_have_data():
            writer.call("POST", "profiles", {"Name": f"p{next(written)}"})
            keys.request("POST", "/v3/kv/put", {"key": "aw=="})
            BootClient(active.address, boot).request("GET", "/holdfast.ipxe")
            open_ones.difference_update([one for one in open_ones if prometheus.has_data(one)])
            return not open_ones
        try:
            wait_for(all_have_data, 60, "data for every expression", step=0.5)
        finally:
            print(f"{count - len(open_ones)} of {count} expressions have data", *open_ones, sep="\nnone: ")
        prometheus.wait_alerts({("HoldfastWarning", "default-password")})
        writer.call("PUT", f"users/{USER}/password", {"Password": "no finding"})
        writer.authorization = "Basic " + base64.b64encode(f"{USER}:no finding".encode()).decode()
        prometheus.wait_alerts(set())

        writer.call("POST", "system/consensus/transfer")
        wait_for(lambda: prometheus.has_data(DASHBOARD["annotations"]["list"][0]["expr"]), 30, "the move of the role", step=0.5)
        gone = {("HoldfastMemberDown", None), ("HoldfastNoSpare", None), ("HoldfastFinding", "member-away")}
        passives[0].kill()
        prometheus.wait_alerts(gone)
        passives[1].kill()
        prometheus.wait_alerts(gone | {("HoldfastNoActive", None), ("HoldfastFinding", "no-quorum")})
        sick = [rule["name"] for group in prometheus.get("rules")["groups"] for rule in group["rules"] if rule["health"] != "ok"]
        expect(not sick, f"Prometheus cannot evaluate {sick}")


def main():
    real = "--prometheus" in sys.argv
    if real:
        need_program("prometheus")
    with Workplace(sys.argv[1]) as place:
        (prometheus_sees_a_cluster if real else names_are_told)(place)


if __name__ == "__main__":
    main()
