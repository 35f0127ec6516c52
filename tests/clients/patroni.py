#!/usr/bin/env python3
"""Patroni manages two PostgreSQL servers on three members, set up as in docs/operate/patroni.md. Needs root.

    patroni.py HOLDFASTD HOLDFAST

The loss of Holdfast's active member must not disturb PostgreSQL. The loss of the primary must promote the standby, with all committed rows.
"""
import base64
import contextlib
import http.client
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import time

import yaml
from asking import same

from cluster_tools import expect, quietly, run_tests, url_of
from harness import Workplace, client_context, need_program, skip, wait_for
from steady import STEADY_ACTIVE
from timing import DEADLINE, figure
from vip_rig import Rig, VipCluster, sh

PAGE = (pathlib.Path(__file__).resolve().parents[2] / "docs/operate/patroni.md").read_text()
ETCD_PORT = int(re.search(r"RS_ETCD_PORT=(\d+)", PAGE)[1])
LOOP_WAIT = 10  # seconds; Patroni's default
PERMISSION_DENIED = 7


def documented(language):
    """The page's code block, with the addresses of the rig."""
    text = re.search(f"```{language}\n(.*?)```", PAGE, re.S)[1]
    return re.sub(r"10\.0\.0\.([1-3])\b", r"10.77.0.1\1", text).replace("10.0.0.", "10.77.0.")


SETTINGS = yaml.safe_load(documented("yaml"))
TTL = SETTINGS["bootstrap"]["dcs"]["ttl"]
ACCOUNT = {"name": SETTINGS["etcd3"]["username"], "password": SETTINGS["etcd3"]["password"]}


class Database:
    """One Patroni and its PostgreSQL, at an address of their own in the client's namespace."""

    def __init__(self, place, number, programs):
        self.name, self.address, self.programs = f"db{number}", f"10.77.0.2{number}", programs
        self.home, self.log = place.path / self.name, place.path / f"{self.name}.log"
        self.config, self.process = self.home / "config.yml", None
        self.home.mkdir()
        shutil.chown(self.home, "postgres")
        settings = yaml.safe_load(documented("yaml").replace("db1", self.name).replace("10.77.0.21", self.address))
        settings["etcd3"]["cacert"] = str(place.path / "holdfast.crt")
        settings["postgresql"].update(bin_dir=str(programs), data_dir=str(self.home / "data"), parameters={"unix_socket_directories": ""})
        self.config.write_text(yaml.safe_dump(settings))
        sh(f"ip addr add {self.address}/24 dev c0")

    def start(self):
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(["patroni", self.config], user="postgres", group="postgres", extra_groups=[], cwd=self.home,
                                            env={"PATH": os.defpath, "HOME": str(self.home)}, stdout=log, stderr=log)

    def stop(self):
        if self.process:
            self.process.terminate()
            self.process.wait(DEADLINE)

    def crash(self):
        """Kills Patroni first, so that it neither restarts PostgreSQL nor releases the lock."""
        self.process.kill()
        self.process.wait()
        postmaster = int((self.home / "data/postmaster.pid").read_text().split()[0])
        os.kill(postmaster, signal.SIGSTOP)
        for pid in pathlib.Path(f"/proc/{postmaster}/task/{postmaster}/children").read_text().split():
            os.kill(int(pid), signal.SIGKILL)
        os.kill(postmaster, signal.SIGKILL)

    def get(self, path):
        with contextlib.closing(http.client.HTTPConnection(self.address, 8008, timeout=DEADLINE)) as link:
            link.request("GET", path)
            return json.load(link.getresponse())

    def roles(self):
        """{name: role}, from this Patroni's view of the keys."""
        return {member["name"]: member["role"] for member in self.get("/cluster")["members"]}

    def member_in_use(self):
        """The address of the member that got this Patroni's last request. Idle connections to others may remain."""
        sockets = sh(f"ss -HOtnpi state established dport = :{ETCD_PORT}")
        used = re.findall(rf"([\d.]+):{ETCD_PORT} .*pid={self.process.pid},.* lastsnd:(\d+)", sockets)
        return min(used, key=lambda found: int(found[1]))[0] if used else None


class Session:
    """One connection, made as the page describes. It never reconnects, so a restart or demotion of its server fails the next query."""

    def __init__(self, databases, wanted="read-write"):
        hosts = ",".join(database.address for database in databases)
        password = SETTINGS["postgresql"]["authentication"]["superuser"]["password"]
        self.process = subprocess.Popen([databases[0].programs / "psql", "-XqAt", "-v", "ON_ERROR_STOP=1",
                                         f"host={hosts} user=postgres target_session_attrs={wanted}"],
                                        env={"PGPASSWORD": password}, text=True, bufsize=1,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def value(self, query):
        print(query + ";", file=self.process.stdin)
        line = self.process.stdout.readline()
        expect(line, f"the connection to PostgreSQL ended at: {query}")
        return line.strip()

    def rows(self):
        return self.value("SELECT array_agg(id ORDER BY id) FROM rows").strip("{}").split(",")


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


def set_up(site):
    site.cluster.form().settle()
    site.shell(documented("sh").replace("password patroni", "password patroni -"), typed=ACCOUNT["password"])
    for database in site.databases:
        database.start()
    site.wait_for_replication()
    listed = sh(f"patronictl -c {site.primary.config} list")
    expect("Leader" in listed and "Sync Standby" in listed, listed)
    site.session = Session(site.databases)
    site.session.value("CREATE TABLE rows (id serial PRIMARY KEY); SELECT 1")


def account_is_limited(site):
    node = site.cluster.active()
    token = site.call(node, "auth/authenticate", ACCOUNT)["token"]
    for path in ("kv/range", "kv/put", "kv/deleterange"):
        same(site.call(node, path, {"key": encoded("/service/other/leader")}, token).get("code"), PERMISSION_DENIED)


def active_member_is_killed(site):
    node = site.activate_member_of_primary()
    site.expect_undisturbed(node.kill)
    node.start()


def active_member_loses_power(site):
    """No connection is reset, so Patroni and the other members must wait for their timeouts."""
    node = site.activate_member_of_primary()

    def power_off():
        site.rig.cut(node.k)
        node.kill()
    site.expect_undisturbed(power_off)
    site.rig.cut(node.k, on=False)
    node.start()


def primary_is_killed(site):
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


def majority_is_lost(site):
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


def main():
    need_program("patroni")
    servers = sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin/postgres"))
    if not servers:
        skip("needs PostgreSQL")
    with Rig() as rig, Workplace(sys.argv[1]) as place:
        place.path.chmod(0o755)
        site = Site(rig, place, sys.argv[2], servers[-1].parent)
        try:
            run_tests([set_up, account_is_limited, active_member_is_killed, active_member_loses_power, primary_is_killed, majority_is_lost],
                      site)
        finally:
            for database in site.databases:
                database.stop()


if __name__ == "__main__":
    main()
