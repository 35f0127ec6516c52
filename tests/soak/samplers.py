"""Samples what the processes of each member hold: /proc, the folders below its root, /metrics, and the latency of a fixed
write and read. Lines are named by (process, quantity)."""
import collections
import http.client
import os
import pathlib
import re
import threading
import time

TRANSPORT = (OSError, http.client.HTTPException)
MB = 1_000_000
TICKS = os.sysconf("SC_CLK_TCK")
MEMORY, CPU = "private memory in MB", "CPU in percent"
DESCRIPTORS, SOCKETS, THREADS, OBJECTS = "descriptors", "sockets", "threads", "objects"
SNAPSHOT, BACKUPS, METRICS = "snapshot in MB", "folders in backup/", "samples in /metrics"
# They come and go with the role, and are made from the list of members anew each time.
LEADERS_ROWS = ("holdfast_peer_behind_entries{", "holdfast_peer_silent_seconds{")
ROLES = ("", " keeper", " guard")  # the daemon, its child, and the child of that
GAUGES = ("holdfast_store_nodes", "holdfast_store_nodes_waiting", "holdfast_store_answers", "holdfast_store_answers_bytes",
          "holdfast_job_log_bytes", "holdfast_backup_bytes", "holdfast_http_open", "holdfast_http_websockets")


def children_of(pid):
    return [int(word) for word in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]


def processes(pid):
    """The daemon and its first descendants, by role."""
    found = {}
    for role in ROLES:
        found[role] = pid
        below = children_of(pid)
        if not below:
            break
        pid = below[0]
    return found


def held_by(pid):
    """What one process holds now."""
    folder = pathlib.Path(f"/proc/{pid}")
    private = sum(map(int, re.findall(r"^Private_\w+:\s+(\d+)", (folder / "smaps_rollup").read_text(), re.M)))
    kinds = collections.Counter()
    for entry in os.scandir(folder / "fd"):
        try:
            kinds[os.readlink(entry.path).startswith("socket:")] += 1
        except FileNotFoundError:  # closed since the folder was read
            pass
    return {MEMORY: private * 1024 / MB, DESCRIPTORS: kinds.total(), SOCKETS: kinds[True],
            THREADS: len(os.listdir(folder / "task"))}


def cpu_seconds(pid):
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / TICKS


def disk(root):
    """Bytes on disk by folder directly below the root, and the newest snapshot."""
    sizes = collections.Counter()
    bases = {}
    for path, _, names in os.walk(root):
        parts = pathlib.Path(path).relative_to(root).parts
        for name in names:
            try:
                size = os.stat(os.path.join(path, name)).st_size
            except FileNotFoundError:  # renamed or deleted since the folder was read
                continue
            sizes[parts[0] if parts else "."] += size
            if parts == ("wal",) and re.fullmatch(r"base\.\d+", name):
                bases[int(name[5:])] = size
    return sizes, bases[max(bases)] if bases else 0


class Sampler(threading.Thread):
    """Takes a sample of every member each `step` seconds until it is told to stop."""

    def __init__(self, members, step):
        super().__init__(daemon=True)
        self.members, self.step = members, step  # name: node
        self.lines = collections.defaultdict(list)
        self.began = time.monotonic()
        self.done = threading.Event()
        self.clients, self.cpu, self.folders = {}, {}, collections.defaultdict(set)

    def now(self):
        return time.monotonic() - self.began

    def add(self, process, values):
        second = self.now()
        for quantity, value in values.items():
            self.lines[process, quantity].append((second, value))

    def run(self):
        while not self.done.wait(self.step):
            for name, node in self.members.items():
                self.sample(name, node)

    def stop(self):
        self.done.set()
        self.join()
        for client in self.clients.values():
            client.close()

    def sample(self, name, node):
        self.sample_disk(name, node)
        try:
            for role, pid in processes(node.process.pid).items():
                self.add(name + role, held_by(pid) | self.cpu_since(name + role, pid))
        except (FileNotFoundError, ProcessLookupError):  # it was killed meanwhile
            return
        self.sample_metrics(name, node)

    def cpu_since(self, process, pid):
        """Nothing for the first sample of a process."""
        spent, now = cpu_seconds(pid), time.monotonic()
        former = self.cpu.get(process)
        self.cpu[process] = pid, spent, now
        return {CPU: 100 * (spent - former[1]) / (now - former[2])} if former and former[0] == pid else {}

    def sample_disk(self, name, node):
        sizes, snapshot = disk(node.root)
        known = self.folders[name]
        known |= set(sizes)  # one that is gone counts as empty
        backups = node.root / "backup"
        self.add(name, {f"{folder}/ in MB": sizes[folder] / MB for folder in known} |
                 {SNAPSHOT: snapshot / MB, BACKUPS: len(os.listdir(backups)) if backups.exists() else 0})

    def sample_metrics(self, name, node):
        if name not in self.clients:
            self.clients[name] = node.client(timeout=5.0)
        try:
            status, _, data = self.clients[name].request("GET", "/metrics")
        except TRANSPORT:
            return
        if status == 200:
            rows = [row for row in data.decode().splitlines() if not row.startswith("#")]
            gauges = {gauge: float(value) for gauge, value in (row.rsplit(" ", 1) for row in rows)}
            objects = sum(value for gauge, value in gauges.items() if gauge.startswith("holdfast_objects{"))
            of_leader = sum(row.startswith(LEADERS_ROWS) for row in rows)
            self.add(name, {METRICS: len(rows) - of_leader, OBJECTS: objects} |
                     {gauge: gauges[gauge] for gauge in GAUGES if gauge in gauges})


class Probe(threading.Thread):
    """Writes and reads one object of its own, each so many times a second, and adds the latencies of every ten seconds to
    the sampler's lines."""

    def __init__(self, sampler, name, node, rate=5.0, every=10.0):
        super().__init__(daemon=True)
        self.sampler, self.name_, self.node = sampler, name, node
        self.pause, self.every = 1 / rate, every
        self.done = threading.Event()

    def run(self):
        client = self.node.client(timeout=10.0)
        path = "/api/v3/profiles/probe"
        client.call("POST", "profiles", {"Name": "probe"})
        written = {"Name": "probe", "Description": "x" * 500}
        times = {"write": [], "read": []}
        reported = time.monotonic()
        while not self.done.wait(self.pause):
            for kind, method, body in (("write", "PUT", written), ("read", "GET", None)):
                began = time.monotonic()
                try:
                    status = client.request(method, path, body)[0]
                except TRANSPORT:
                    continue
                if status == 200:
                    times[kind].append(time.monotonic() - began)
            if time.monotonic() - reported > self.every:
                reported = time.monotonic()
                self.report(times)
        client.close()

    def report(self, times):
        for kind, taken in times.items():
            if taken:
                taken.sort()
                self.sampler.add(self.name_, {f"{kind} p50 in ms": 1000 * taken[len(taken) // 2],
                                              f"{kind} p99 in ms": 1000 * taken[int(len(taken) * 0.99)]})
                taken.clear()

    def stop(self):
        self.done.set()
        self.join()
