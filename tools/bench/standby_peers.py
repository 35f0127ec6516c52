"""Two pairs with one face: Holdfast in synchronous replication, and PostgreSQL with a synchronous standby.

Both run on loopback with their data on the same file system. PostgreSQL refuses to run as root: then it runs as the user
`postgres`, in a folder of that user beside the bench's own.
"""
import os
import pathlib
import re
import select
import shutil
import signal
import subprocess
import tempfile
import time

from peer_warnings import check_warnings
from systems import Holdfast, free_port, wait_for

POSTGRES = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"), default=pathlib.Path("/usr/bin"))
AS_POSTGRES = ["runuser", "-u", "postgres", "--"] if os.geteuid() == 0 else []
# Not compressed: a row takes as many bytes as it has, as an object does.
TABLE = "CREATE TABLE kv (key text PRIMARY KEY, value text); ALTER TABLE kv ALTER value SET STORAGE EXTERNAL"
PUT = "INSERT INTO kv VALUES ('{}', '{}') ON CONFLICT (key) DO UPDATE SET value = excluded.value"


class HoldfastPair:
    """The first node is active, the second one its standby."""

    name, protocol = "holdfast", "http"
    writer, target = Holdfast.writer, Holdfast.target

    def __init__(self, daemon, root):
        place = Holdfast.Place(daemon, root)
        place.path.mkdir(parents=True, exist_ok=True)
        common = ["--ha-enabled", "--ha-id", "bench", "--ha-address", "192.0.2.9", "--ha-load-balanced", "--ha-token",
                  "the token of the bench's pair"]
        first = place.node("first", extra=[*common, "--ha-join", "https://127.0.0.1:1/"])  # its probe stays on this host
        join = f"https://{first.address}:{first.api_port}/"
        self.nodes = [first, place.node("second", extra=[*common, "--ha-passive", "--ha-join", join])]

    def start(self):
        """Clients have a token. A password is hashed anew after each change of role, and PostgreSQL asks for none here."""
        token = self.nodes[0].start().client().call("GET", "users/rocketskates/token")["Token"]
        for node in self.nodes:
            node.authorization = f"Bearer {token}"
        return self

    def copy(self):
        """Seconds until the standby has everything and is waited for."""
        client = self.nodes[0].client(timeout=2)  # kept: a handshake for each look would compete with the copy
        began = time.monotonic()
        self.nodes[1].start(wait=False)
        wait_for(lambda: self.in_sync(client), 600, "the standby to be in sync", step=0.02)
        taken = time.monotonic() - began
        client.close()
        return taken

    def in_sync(self, client=None):
        try:
            return not (client or self.nodes[0].client(timeout=2)).call("GET", "system/standby")["Alone"]
        except (AssertionError, OSError):
            return False

    def fill(self, count, size):
        Holdfast.fill(self, count, size)
        Holdfast.fill(self, 4, size, "probe-")  # of load.Probe
        self.leader().client().call("POST", "profiles", {"Name": "pause"})

    def leader(self):
        return self.nodes[0]

    def url(self):
        return f"https://{self.nodes[0].address}:{self.nodes[0].api_port}"

    def pids(self):
        return [node.process.pid for node in self.nodes]

    def switch(self):
        self.nodes[0].client(timeout=60).call("POST", "system/passive", {})
        self.promote()

    def promote(self):
        self.nodes[1].client(timeout=60).call("POST", "system/active", {})

    def kill_active(self):
        self.nodes[0].kill()

    def hang_standby(self):
        self.nodes[1].process.send_signal(signal.SIGSTOP)

    def stop(self):
        for node in self.nodes:
            if node.process and node.process.poll() is None:
                node.process.send_signal(signal.SIGCONT)
                node.kill()


class Server:
    """One PostgreSQL."""

    def __init__(self, folder):
        self.folder, self.port = pathlib.Path(folder), free_port()

    def run(self, program, *words, **options):
        return subprocess.run([*AS_POSTGRES, str(POSTGRES / program), *words], check=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, cwd="/", **options).stdout

    def control(self, *words):
        # Its log goes to a file: a server that keeps the pipe open would never let the command end.
        self.run("pg_ctl", "-D", str(self.folder), "-l", f"{self.folder}.log", "-w", *words)

    def start(self):
        self.control("-o", f"-p {self.port} -c listen_addresses=127.0.0.1 -c unix_socket_directories=''", "start")
        check_warnings("PostgreSQL", pathlib.Path(f"{self.folder}.log").read_text(errors="replace"))

    def pid(self):
        return int((self.folder / "postmaster.pid").read_text().split()[0])

    def signal_all(self, number):
        """The postmaster and its children."""
        children = subprocess.run(["pgrep", "-P", str(self.pid())], capture_output=True, text=True).stdout.split()
        for pid in [self.pid(), *map(int, children)]:
            os.kill(pid, number)

    def where(self):
        return ["-h", "127.0.0.1", "-p", str(self.port), "-U", "postgres"]

    def query(self, text):
        return self.run("psql", *self.where(), "-qAt", "-c", text, "postgres").strip()


class PostgresPair:
    """synchronous_commit=on and one synchronous standby. With `tls` its clients and the standby use TLS, as they prefer to."""

    name = "postgresql"

    def __init__(self, tls=False):
        self.tls = tls
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="holdfast-bench-pg-", dir=os.environ.get("HOLDFAST_BENCH_DIR")))
        if AS_POSTGRES:
            shutil.chown(self.folder, "postgres")
        self.nodes = [Server(self.folder / name) for name in ("first", "second")]

    def start(self):
        first = self.nodes[0]
        first.run("initdb", "-D", str(first.folder), "-U", "postgres", "-A", "trust", "--no-sync")
        # PostgreSQL's manual advises a quarter of the memory, here for two servers, and a larger WAL to go with it.
        buffers_mb = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") // 8 >> 20
        with open(first.folder / "postgresql.conf", "a") as settings:
            settings.write(f"shared_buffers = {buffers_mb}MB\nmax_wal_size = 4GB\n")
        if self.tls:
            subprocess.run([*AS_POSTGRES, "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                            "-subj", "/CN=bench", "-keyout", "server.key", "-out", "server.crt"],
                           cwd=first.folder, check=True, capture_output=True)
            with open(first.folder / "postgresql.conf", "a") as settings:
                settings.write("ssl = on\n")
        first.start()
        assert first.query("SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()") == ("t" if self.tls else "f")
        first.query(TABLE)
        return self

    def copy(self):
        first, second = self.nodes
        began = time.monotonic()
        second.run("pg_basebackup", *first.where(), "-D", str(second.folder), "-R", "-X", "stream", "-c", "fast")
        second.start()
        wait_for(lambda: first.query("SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'") == "1", 60,
                 "the standby to stream", step=0.02)
        taken = time.monotonic() - began
        # Only the first one waits: a promoted standby without a standby of its own would never answer.
        first.query("ALTER SYSTEM SET synchronous_standby_names = '*'")
        first.query("SELECT pg_reload_conf()")
        wait_for(lambda: first.query("SELECT sync_state FROM pg_stat_replication") == "sync", 30, "sync", step=0.02)
        return taken

    def fill(self, count, size):
        self.nodes[0].query(f"INSERT INTO kv SELECT 'bench-' || n, repeat('x', {size}) FROM generate_series(1, {count}) n")

    def load(self, clients, seconds, keys, size):
        """Commits a second, and the median in microseconds, as pgbench measures them."""
        script, log = self.folder / "put.sql", self.folder / "times"
        script.write_text(f"\\set n random(1, {keys})\n" + PUT.format("bench-' || :n || '", "x" * size) + ";\n")
        script.chmod(0o644)
        out = self.nodes[0].run("pgbench", *self.nodes[0].where(), "-n", "-M", "prepared", "-f", str(script), "-c",
                                str(clients), "-j", "1", "-T", str(seconds), "-l", f"--log-prefix={log}", "postgres")
        times = sorted(int(line.split()[2]) for file in self.folder.glob("times.*") for line in file.read_text().splitlines())
        for file in self.folder.glob("times.*"):
            file.unlink()
        if not times:  # -T includes the time to connect
            raise AssertionError(f"pgbench committed nothing with {clients} clients in {seconds} s; raise --seconds")
        return {"rate": float(re.search(r"tps = ([\d.]+)", out).group(1)), "p50_us": times[len(times) // 2]}

    def writer(self, node, timeout):
        """A callable put(key, value) -> done or not, over one kept connection."""
        state = {"process": None}

        def close():
            if state["process"]:
                state["process"].kill()
                state["process"].wait()
                state["process"] = None

        def put(key, value):
            if state["process"] is None:
                state["process"] = subprocess.Popen([str(POSTGRES / "psql"), *node.where(), "-qAt", "postgres"], stdin=subprocess.PIPE,
                                                    stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
            process = state["process"]
            try:
                process.stdin.write((PUT.format(key, value) + " RETURNING 1;\n").encode())
                process.stdin.flush()
                ready = select.select([process.stdout], [], [], timeout)[0]
                done = bool(ready) and process.stdout.readline() == b"1\n"
            except OSError:
                close()
                raise
            if not done:
                close()
            return done
        put.close = close
        return put

    def switch(self):
        self.nodes[0].control("-m", "fast", "stop")
        self.promote()

    def promote(self):
        self.nodes[1].control("promote")

    def kill_active(self):
        self.nodes[0].signal_all(signal.SIGKILL)

    def hang_standby(self):
        self.nodes[1].signal_all(signal.SIGSTOP)

    def stop(self):
        for node in self.nodes:
            if (node.folder / "postmaster.pid").exists():
                try:
                    node.signal_all(signal.SIGCONT)
                    node.control("-m", "immediate", "stop")
                except (OSError, subprocess.SubprocessError):
                    pass  # it was killed
        shutil.rmtree(self.folder, ignore_errors=True)
