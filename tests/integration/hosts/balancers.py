#!/usr/bin/env python3
"""Runs HAProxy and nginx with the configurations of the manual, in front of a cluster whose active member is killed. Needs root.

    balancers.py DAEMON HOLDFAST
"""
import pathlib
import re
import subprocess
import sys
import types

import _paths  # noqa: F401
from cluster_tools import own_id, quietly
from harness import Client, Workplace, need_program, wait_for
from host_tools import subscribe
from input_tools import contains, equal, write_file
from recovery_tools import Operator, content
from steady import STEADY_ACTIVE
from vip_rig import Rig, VipCluster, sh

PAGE = pathlib.Path(__file__).resolve().parents[3] / "docs/operate/load-balancer.md"
BALANCER = "10.77.0.10"  # the client's namespace, whose processes end with the rig


def documented(program):
    need_program(program)
    text = re.search(f"```{program}\n(.*?)```", PAGE.read_text(), re.S)[1]
    return text.replace("10.0.0.9", BALANCER).replace("10.0.0.", "10.77.0.1")


def start_balancers(folder, certificates):
    subprocess.Popen(["haproxy", "-db", "-n", "100", "-f", write_file(folder / "haproxy.cfg", documented("haproxy"))])
    site = documented("nginx").replace("/etc/nginx", str(certificates))
    temporary = "".join(f"{kind}_temp_path {folder}/{kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    main = f"daemon off; user root; pid {folder}/nginx.pid; events {{}} http {{ access_log off; {temporary} {site} }}"
    subprocess.Popen(["nginx", "-e", "stderr", "-c", write_file(folder / "nginx.conf", main)])


def use_through(operator, port, prefix, name):
    def run(*words):
        return operator.ok(None, "-E", f"https://{BALANCER}:{port}{prefix}", *words)

    stream = subscribe(types.SimpleNamespace(address=BALANCER, api_port=port), "profiles.create.*", path=f"{prefix}/api/v3/ws")
    run("profiles", "create", name)
    equal(stream.receive()["Key"], name)
    sent, received = write_file(operator.place.path / name, content(name, 9 << 20)), operator.place.path / "received"
    run("files", "upload", sent)  # large enough to be resumable
    run("files", "download", name, "to", received)
    equal(received.read_bytes(), sent.read_bytes())
    contains(Client(BALANCER, port).request("GET", f"{prefix}/ui")[1]["location"], f"{prefix}/ui/")


def only_active(nodes):
    """Waits until HAProxy sends every connection to the member that reports itself active."""
    def look():
        served = {Client(BALANCER, 8092).call("GET", "system/consensus/id") for _ in range(4)}
        active = [node for node in nodes if node.client(authorization="").request("OPTIONS", "/health/active")[0] == 200]
        return served == set(map(own_id, active)) and active[0]
    return wait_for(lambda: quietly(look), 20, "HAProxy to find the active member")


def main():
    with Rig() as rig, Workplace(sys.argv[1]) as place:
        operator, cluster = Operator(place, sys.argv[2]), VipCluster(rig, place, STEADY_ACTIVE).prioritise()
        for node in cluster.nodes:
            cluster.enroll(node.start(), LoadBalanced=True, VirtAddr=BALANCER, VirtInterface="")
        start_balancers(place.path, cluster.node(1).root)
        wait_for(lambda: quietly(lambda: Client(BALANCER, 443).request("GET", "/holdfast/health/ready")), 10, "nginx to listen")
        running = list(cluster.nodes)
        for phase in ("before", "after"):
            active = only_active(running)
            use_through(operator, 8092, "", f"haproxy-{phase}")
            use_through(operator, 443, "/holdfast", f"nginx-{phase}")
            active.kill()
            running.remove(active)
        sh(f"ip -n {rig.ns(active.k)} addr add {BALANCER}/32 dev lo")  # as for direct server return
        active.start(wait=False)
        wait_for(lambda: active.log_text().count("event=listening") == 2, 20, "a start beside the balancer's address")


if __name__ == "__main__":
    main()
