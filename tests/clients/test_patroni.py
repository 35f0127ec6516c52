"""Patroni manages two PostgreSQL servers on three members, set up as in docs/operate/patroni.md. Needs root.

The loss of Holdfast's active member must not disturb PostgreSQL. The loss of the primary must promote the standby, with all committed rows.
"""
import base64
import contextlib
import http.client
import json
import os
import pathlib
import subprocess
import time

import pytest

from asking import same

from cluster_tools import expect, quietly, url_of
from harness import Workplace, client_context, need_program, skip, wait_for
from patroni_tools import ACCOUNT, ETCD_PORT, SETTINGS, Database, Session, documented
from steady import STEADY_ACTIVE
from timing import DEADLINE, figure
from vip_rig import Rig, VipCluster, sh

pytestmark = pytest.mark.root

LOOP_WAIT = 10  # seconds; Patroni's default
PERMISSION_DENIED = 7


TTL = SETTINGS["bootstrap"]["dcs"]["ttl"]


class Site:
    def __init__(self, rig, place, cli, programs):
        self.rig, self.place, self.cli = rig, place, pathlib.Path(cli).resolve()
        self.cluster = VipCluster(rig, place, (*STEADY_ACTIVE, "--etcd-port", str(ETCD_PORT))).prioritise()
        self.databases = [Database(place, number, programs) for number in (1, 2)]
        self.primary = self.standby = self.session = None
        self.committed = []

    def shell(self, commands, typed=""):
        environment = {"PATH": f"{self.cli.parent}:{os.defpath}", "HOME": str(self.place.path),
                       "RS_ENDPOINT": url_of(self.cluster.active())}
        subprocess.run(["sh", "-ec", commands], env=environment, cwd=self.place.path, input=typed, text=True, check=True, timeout=DEADLINE,
                       stdout=subprocess.DEVNULL)

    def wait_for_replication(self):
        def look():
            roles = self.databases[0].roles()
            if sorted(roles.values()) != ["leader", "sync_standby"]:
                return None
            return sorted(self.databases, key=lambda database: roles[database.name])
        self.primary, self.standby = wait_for(lambda: quietly(look), 60, "a leader and a synchronous standby", step=0.5)

    def insert(self):
        self.committed.append(self.session.value("INSERT INTO rows DEFAULT VALUES RETURNING id"))

    def call(self, node, path, body, token=""):
        with contextlib.closing(http.client.HTTPSConnection(node.address, ETCD_PORT, timeout=DEADLINE, context=client_context())) as link:
            link.request("POST", "/v3/" + path, json.dumps(body), {"Authorization": token} if token else {})
            return json.load(link.getresponse())

    def state(self):
        """What a failover, a demotion or an expired lease would change."""
        node = self.cluster.active()
        token = self.call(node, "auth/authenticate", ACCOUNT)["token"]
        lock, = self.call(node, "kv/range", {"key": encoded("/service/main/leader")}, token)["kvs"]
        servers = [database.get("/patroni") for database in self.databases]
        return {"lock": (lock["value"], lock["create_revision"]), "roles": self.standby.roles(),
                "servers": [(server["role"], server["timeline"], server["postmaster_start_time"]) for server in servers]}

    def expect_undisturbed(self, fault):
        """Writes through the fault, until a lease that is no longer renewed would have expired and Patroni would have noticed."""
        before, logged = self.state(), len(self.primary.log.read_text())
        fault()
        end = time.monotonic() + TTL + 2 * LOOP_WAIT
        while time.monotonic() < end:
            self.insert()
            time.sleep(0.1)
        same(self.state(), before)
        log = self.primary.log.read_text()[logged:]
        expect("the leader with the lock" in log and "demot" not in log.lower(), f"the primary's Patroni logged:\n{log}")

    def activate_member_of_primary(self):
        """Patroni picks a member at random. The worst case is that the one it uses is also the active one."""
        address = wait_for(self.primary.member_in_use, LOOP_WAIT, "Patroni to use a member")
        node = next(node for node in self.cluster.nodes if node.address == address)
        if self.cluster.settle() is not node:
            self.shell(f"holdfast ha transfer server-{node.k}")
        wait_for(lambda: self.cluster.active() is node, 20, "the switchover")
        return node


def encoded(text):
    return base64.b64encode(text.encode()).decode()


@pytest.fixture(scope="module")
def site(module_stack, holdfastd, holdfast):
    need_program("patroni")
    servers = sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin/postgres"))
    if not servers:
        skip("needs PostgreSQL")
    rig = module_stack.enter_context(Rig())
    place = module_stack.enter_context(Workplace(holdfastd))
    place.path.chmod(0o755)
    site = Site(rig, place, holdfast, servers[-1].parent)
    for database in reversed(site.databases):
        module_stack.callback(database.stop)
    return site


def test_set_up(site):
    site.cluster.form().settle()
    site.shell(documented("sh").replace("password patroni", "password patroni -"), typed=ACCOUNT["password"])
    for database in site.databases:
        database.start()
    site.wait_for_replication()
    listed = sh(f"patronictl -c {site.primary.config} list")
    expect("Leader" in listed and "Sync Standby" in listed, listed)
    site.session = Session(site.databases)
    site.session.value("CREATE TABLE rows (id serial PRIMARY KEY); SELECT 1")


@pytest.mark.after("test_set_up")
def test_account_is_limited(site):
    node = site.cluster.active()
    token = site.call(node, "auth/authenticate", ACCOUNT)["token"]
    for path in ("kv/range", "kv/put", "kv/deleterange"):
        same(site.call(node, path, {"key": encoded("/service/other/leader")}, token).get("code"), PERMISSION_DENIED)


@pytest.mark.after("test_set_up")
def test_active_member_is_killed(site):
    node = site.activate_member_of_primary()
    site.expect_undisturbed(node.kill)
    node.start()


@pytest.mark.after("test_set_up")
def test_active_member_loses_power(site):
    """No connection is reset, so Patroni and the other members must wait for their timeouts."""
    node = site.activate_member_of_primary()

    def power_off():
        site.rig.cut(node.k)
        node.kill()
    site.expect_undisturbed(power_off)
    site.rig.cut(node.k, on=False)
    node.start()


@pytest.mark.after("test_set_up")
def test_primary_is_killed(site):
    old, new = site.primary, site.standby
    timeline = old.get("/patroni")["timeline"]
    site.insert()
    old.crash()
    began = time.monotonic()
    wait_for(lambda: new.get("/patroni").get("timeline") == timeline + 1, TTL + LOOP_WAIT, "the standby's promotion", step=0.2)
    figure("PostgreSQL failover", time.monotonic() - began, at_most=TTL + LOOP_WAIT)
    same(new.roles()[new.name], "leader")
    site.session = Session(site.databases)
    same(site.session.rows(), site.committed)
    site.insert()

    old.start()
    site.wait_for_replication()
    same(site.primary.name, new.name)
    replica = Session([old], "standby")
    wait_for(lambda: replica.rows() == site.committed, 10, "the former primary to have all rows")


@pytest.mark.after("test_primary_is_killed")
def test_majority_is_lost(site):
    """Without a majority the lock cannot be renewed, so the primary must stop accepting writes."""
    lost = site.cluster.nodes[:2]
    for node in lost:
        node.kill()
    wait_for(lambda: site.primary.get("/patroni").get("role") == "replica", TTL, "the primary's demotion", step=0.2)
    for node in lost:
        node.start(wait=False)
    wait_for(lambda: any(database.get("/patroni").get("role") in ("master", "primary") for database in site.databases), 2 * TTL,
             "a primary", step=0.5)
    site.wait_for_replication()
    site.session = Session(site.databases)
    same(site.session.rows(), site.committed)
