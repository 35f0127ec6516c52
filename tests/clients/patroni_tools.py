"""Patroni and PostgreSQL, set up as in docs/operate/patroni.md."""
import contextlib
import http.client
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess

import yaml

from cluster_tools import expect
from timing import DEADLINE
from vip_rig import sh

PAGE = (pathlib.Path(__file__).resolve().parents[2] / "docs/operate/patroni.md").read_text()
ETCD_PORT = int(re.search(r"RS_ETCD_PORT=(\d+)", PAGE)[1])


def documented(language):
    """The page's code block, with the addresses of the rig."""
    text = re.search(f"```{language}\n(.*?)```", PAGE, re.S)[1]
    return re.sub(r"10\.0\.0\.([1-3])\b", r"10.77.0.1\1", text).replace("10.0.0.", "10.77.0.")


SETTINGS = yaml.safe_load(documented("yaml"))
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
