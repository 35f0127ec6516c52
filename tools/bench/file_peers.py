"""What people keep files with today: nginx, rsync, Syncthing; and a plain TLS stream as the floor.

Most of them do not sync what they acknowledge, so the caller adds the time of sync_disk() on their side. None of them
is allowed to report to anybody, or to look for others.
"""
import http.client
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys

from file_client import HERE
from peer_warnings import check_warnings
from systems import TRANSPORT, free_port, wait_for


def sync_disk(folder):
    subprocess.run(["sync", "-f", str(folder)], check=True)


def listens(address, port):
    try:
        socket.create_connection((address, port), timeout=1).close()
        return True
    except OSError:
        return False


def ask(address, port, path, headers=None):
    """The decoded answer to a plain GET."""
    connection = http.client.HTTPConnection(address, port, timeout=60)
    try:
        connection.request("GET", path, headers={"Accept": "application/json", **(headers or {})})
        answer = connection.getresponse()
        data = answer.read()
        assert answer.status == 200, f"{path}: {answer.status} {data[:200]}"
        return json.loads(data)
    finally:
        connection.close()


class Peer:
    """Processes with a folder of their own, on loopback or on host `number`; they run inside a `with`."""

    programs = ()

    def __init__(self, root, hosts=None, number=1):
        self.root, self.processes = pathlib.Path(root), []
        self.address, self.inside = (hosts.address(number), hosts.inside(number)) if hosts else ("127.0.0.1", [])
        self.port = free_port()

    @classmethod
    def installed(cls):
        """Says so if not."""
        missing = [program for program in cls.programs if not shutil.which(program)]
        if missing:
            print(f"({', '.join(missing)}: not installed, left out)", flush=True)
        return not missing

    def __enter__(self):
        self.root.mkdir(parents=True)
        try:
            self.start()
        except BaseException:
            self.kill()
            raise
        return self

    def __exit__(self, *_):
        self.kill()
        shutil.rmtree(self.root)

    def run(self, port, *words):
        """Until it listens."""
        with open(self.root / "log", "ab") as log:
            self.processes.append(subprocess.Popen([*self.inside, *map(str, words)], cwd=self.root, stdin=subprocess.DEVNULL,
                                                   stdout=log, stderr=log, process_group=0))

        def there():
            assert self.processes[-1].poll() is None, f"{words[0]} ended: {(self.root / 'log').read_text()[-400:]}"
            return listens(self.address, port)
        wait_for(there, 60, f"{words[0]} to listen", step=0.002)
        check_warnings(words[0], (self.root / "log").read_text(errors="replace"))

    def kill(self):
        """With their children."""
        while self.processes:
            process = self.processes.pop()
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()

    def make_certificate(self):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
                        "/CN=bench", "-days", "2", "-keyout", "key", "-out", "cert"], cwd=self.root, check=True,
                       capture_output=True)


class PlainStream(Peer):
    """tls_sink.py."""

    programs = ("openssl",)
    tls, method, folder = True, "PUT", "/"

    def start(self):
        self.make_certificate()
        self.run(self.port, sys.executable, HERE / "tls_sink.py", self.address, self.port, "cert", "key", "file")


class Nginx(Peer):
    """Takes PUT and gives out files over HTTPS; they are in `files`, which may hold links to other folders."""

    programs = ("nginx", "openssl")
    tls, method, folder = True, "PUT", "/"

    def start(self):
        self.files = self.root / "files"
        self.files.mkdir()
        self.make_certificate()
        user = "user root;" if os.geteuid() == 0 else ""
        (self.root / "conf").write_text(f"""
            daemon off; {user} pid pid; error_log stderr warn; worker_processes auto;
            events {{}}
            http {{ access_log off; sendfile on; client_max_body_size 0; client_body_temp_path tmp; client_body_buffer_size 256k;
              server {{ listen {self.address}:{self.port} ssl; ssl_protocols TLSv1.3; ssl_certificate cert;
                ssl_certificate_key key; root files; dav_methods PUT; }} }}
            """)
        self.run(self.port, "nginx", "-p", self.root, "-c", self.root / "conf")


class Rsync(Peer):
    """The daemon on the other host. It speaks in the clear, which spares it what ssh would cost."""

    programs = ("rsync",)

    def start(self):
        self.files = self.root / "files"
        self.files.mkdir()
        (self.root / "conf").write_text(f"use chroot = no\nreverse lookup = no\nuid = {os.geteuid()}\ngid = {os.getegid()}\n"
                                        f"log file = {self.root}/log\n[files]\npath = {self.files}\nread only = no\n")
        self.run(self.port, "rsync", "--daemon", "--no-detach", "--config=conf", f"--address={self.address}",
                 f"--port={self.port}")

    def take(self, folder, sender, *options):
        """Until it has what is in the folder, synced. `sender`: the words that run a command on the host that sends."""
        subprocess.run([*sender, "rsync", "-a", *options, f"{folder}/", f"rsync://{self.address}:{self.port}/files/"], check=True)
        sync_disk(self.root)


class Syncthing(Peer):
    """One device with one folder. It knows the address of one other device, and no other way to anybody."""

    programs = ("syncthing",)
    KEY = "bench"
    OFF = ("globalAnnounceEnabled", "localAnnounceEnabled", "relaysEnabled", "natEnabled", "crashReportingEnabled",
           "startBrowser", "setLowPriority")

    def start(self):
        """Makes its keys; `share` lets it run."""
        self.listen = f"tcp://{self.address}:{free_port()}"
        subprocess.run(["syncthing", "generate", f"--home={self.root}", "--no-default-folder", "--skip-port-probing"],
                       check=True, capture_output=True)
        self.device = subprocess.run(["syncthing", "serve", f"--home={self.root}", "--device-id"], check=True,
                                     capture_output=True, text=True).stdout.strip()

    def share(self, folder, kind, other):
        (folder / ".stfolder").mkdir(parents=True)
        (self.root / "config.xml").write_text(f"""<configuration version="36">
            <folder id="files" path="{folder}" type="{kind}" rescanIntervalS="0" fsWatcherEnabled="false">
              <device id="{self.device}"/><device id="{other.device}"/></folder>
            <device id="{other.device}"><address>{other.listen}</address></device>
            <gui enabled="true" tls="false"><address>{self.address}:{self.port}</address><apikey>{self.KEY}</apikey></gui>
            <options><listenAddress>{self.listen}</listenAddress>{"".join(f"<{name}>false</{name}>" for name in self.OFF)}
              <urAccepted>-1</urAccepted><autoUpgradeIntervalH>0</autoUpgradeIntervalH>
              <stunKeepaliveStartS>0</stunKeepaliveStartS></options></configuration>""")
        self.run(self.port, "syncthing", "serve", f"--home={self.root}", "--no-browser", "--no-restart", "--no-upgrade")

    def has(self, count):
        try:
            told = ask(self.address, self.port, "/rest/db/status?folder=files", {"X-API-Key": self.KEY})
        except (AssertionError, *TRANSPORT):
            return False
        return told["localFiles"] == count and told["state"] == "idle"
