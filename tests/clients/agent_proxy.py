#!/usr/bin/env python3
"""Checks the responses that let drpcli's agent survive a failover (contract §0.10), without drpcli: a request with `Host: unix` stands
for one from the agent's proxy. The cluster cases need root. real_agent.py runs the real agent.

    agent_proxy.py HOLDFASTD
"""
import concurrent.futures
import http.client
import json
import signal
import socket
import sys

from asking import Asker, cases_in, finish, patch_of, run_cases, same

from cluster_tools import quietly
from harness import Client, Workplace, wait_for
from vip_rig import Rig, VipCluster

PROXY = {"Host": "unix"}


def proxied(client, method, path, body=None):
    return client.request(method, "/api/v3/" + path, body, PROXY)


def new_job(api, name):
    machine = api.make("machines", name, Tasks=["t1"])["Uuid"]
    return machine, api.post("jobs", {"Machine": machine})["Uuid"]


def log_of(api, job):
    return api.client.request("GET", f"/api/v3/jobs/{job}/log")[2].split(b"\n", 1)[1]


def start_request(client, method, path, body=None):
    """Returns the response as soon as its headers have arrived."""
    client.connect()
    client.connection.request(method, "/api/v3/" + path, body, {"Authorization": client.authorization,
                                                                "Content-Type": "application/json", **PROXY})
    return client.connection.getresponse()


def cut_short(response):
    try:
        response.read()
    except (http.client.IncompleteRead, ConnectionError):
        return True
    return False


def single_keeps_connections(api):
    client = api.node.client()
    for _ in range(6):
        same(proxied(client, "GET", "tasks/t1")[1].get("connection"), None)


def single_log_writes(api):
    _, job = new_job(api, "logs")
    status, _, body = proxied(api.node.client(), "PUT", f"jobs/{job}/log", b"one\n")
    same((status, body, log_of(api, job)), (202, b"{}", b"one\n"))
    same(api.client.request("PUT", f"/api/v3/jobs/{job}/log", b"two\n")[0], 204)
    same(proxied(api.node.client(), "PUT", "jobs/00000000-0000-0000-0000-000000000001/log", b"x")[0], 422)
    same(proxied(api.user("reader", ("jobs", "get", "*")).client, "PUT", f"jobs/{job}/log", b"x")[0], 403)
    same(log_of(api, job), b"one\ntwo\n")


def single_unstarted_job_is_returned(api):
    machine, job = new_job(api, "lost-response")
    stranger = api.make("machines", "stranger")["Uuid"]

    def ask(holder, **more):
        client = api.node.client(authorization="Bearer " + api.get(f"machines/{holder}/token")["Token"])
        status, _, body = proxied(client, "POST", "jobs", {"Machine": machine, **more})
        return status, json.loads(body).get("Uuid")

    same(ask(machine), (202, job))
    same(ask(stranger), (403, None))
    same(api.post("jobs", {"Machine": machine, "Context": "other"}), None)
    api.refused(409, "already has running or created job", "POST", "jobs", {"Machine": machine})
    api.change("machines/" + machine, Runnable=False)
    same(ask(machine), (409, None))
    api.change("machines/" + machine, Runnable=True)
    api.change("jobs/" + job, State="running")
    same(ask(machine), (409, None))


def cluster_closes_only_agent_connections(cluster):
    for node in cluster.nodes:
        client = node.client()
        for _ in range(9):  # enough to reach the fast path
            same(client.request("GET", "/api/v3/tasks/t1")[1].get("connection"), None)
        for path in ("tasks/t1", "tasks", "tasks/missing"):
            same(proxied(client, "GET", path)[1].get("connection"), "close")


def cluster_forwards_for_agents(cluster):
    active = cluster.active()
    passive = next(node for node in cluster.nodes if node is not active)
    machine, job = new_job(Asker(active), "forwarded")
    status, _, body = proxied(passive.client(), "POST", "jobs", {"Machine": machine})
    same((status, json.loads(body).get("Uuid")), (202, job))
    same(passive.client().request("POST", "/api/v3/jobs", {"Machine": machine}, {"X-Holdfast-Agent-Proxy": "1"})[0], 409)


def cluster_switchover_delays_new_connections(cluster):
    old, vip = cluster.active(), cluster.rig.vip
    proxied(Client(vip, 8092), "GET", "tasks/t1")
    idle, asking = Client(vip, 8092), old.client()
    idle.call("GET", "tasks/t1")
    asking.connect()
    with socket.create_connection((vip, 8092)):  # a silent client makes the old holder wait as long as it may
        asking.connection.request("POST", "/api/v3/system/passive",
                                  headers={"Authorization": asking.authorization, "Content-Type": "application/json"})
        same(quietly(lambda: idle.connection.sock.recv(1)) or b"", b"")  # the move has begun
        same(proxied(Client(vip, 8092), "GET", "tasks/t1")[0], 200)
    same(asking.connection.getresponse().status, 200)
    wait_for(lambda: cluster.active() is not old, 20, "the role to move")
    wait_for(lambda: quietly(lambda: Asker(old).get("tasks/t1")), 20, "the old holder to forward")


def cluster_without_quorum_makes_agents_retry(cluster):
    active = cluster.active()
    others = [node for node in cluster.nodes if node is not active]
    machine, job = new_job(Asker(active), "no-quorum")
    for node in others:
        node.signal(signal.SIGSTOP)
    try:
        # The status is 202 if the member is still active, and otherwise 503.
        uncommitted = start_request(active.client(), "PUT", f"jobs/{job}/log", b"once\n")
        wait_for(lambda: quietly(lambda: Asker(active).refused(503, "No active node", "GET", f"jobs/{job}")), 20, "the role to end")
        requests = [("GET", f"jobs/{job}/actions"), ("POST", "jobs", json.dumps({"Machine": machine})),
                    ("PUT", f"jobs/{job}/log", "refused"), ("PATCH", f"jobs/{job}", json.dumps(patch_of({"State": "running"})))]
        with concurrent.futures.ThreadPoolExecutor(len(requests)) as pool:  # each waits for an active member first
            responses = list(pool.map(lambda request: start_request(active.client(), *request), requests))
        same([(response.status, cut_short(response)) for response in responses], [(503, True)] * len(requests))
    finally:
        active.kill()
        for node in others:
            node.signal(signal.SIGCONT)
    same(cut_short(uncommitted), True)
    successor = cluster.active()
    same(proxied(successor.client(), "PUT", f"jobs/{job}/log", b"once\n")[0], 202)
    same(log_of(Asker(successor), job), b"once\n")


def main(daemon):
    with Workplace(daemon) as place:
        api = Asker(place.node().start())
        api.make("tasks", "t1")
        finish(run_cases(cases_in(globals(), "single_"), api))
    with Rig() as rig, Workplace(daemon) as place:
        cluster = VipCluster(rig, place, ["--election-timeout", "2s"]).prioritise().form()
        Asker(cluster.settle()).make("tasks", "t1")
        finish(run_cases(cases_in(globals(), "cluster_"), cluster))


if __name__ == "__main__":
    main(sys.argv[1])
