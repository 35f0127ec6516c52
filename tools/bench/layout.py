"""Which rows of a run the manual shows, and in which tables. report.py fills them in."""
from typing import NamedTuple

from vrrp_timing import advert_ms, matched_peer

OURS, THEIRS, RATIO, RELATIVE = "{ours}", "{theirs}", "{ratio}", "{ours} ({ratio})"
CPU = "CPU per request, all members"


class Figure(NamedTuple):
    section: str
    name: str  # may have one `*`; an indented row is named "row before it/its own name"
    peer: str = "*"
    text: str = RELATIVE  # may also use {match} for what the `*` of the name matched, and a peer's name for its version
    with_unit: bool = False


Row = list[str | Figure]


class Table(NamedTuple):
    head: list[str]
    rows: list[Row]
    each: Figure | None = None  # adds a row for everything that it matches


def headline(label: str, section: str, name: str, peer: str, shown: str) -> Row:
    return [label, *(Figure(section, name, peer, text, with_unit=True) for text in (OURS, f"{shown}: {THEIRS}", RATIO))]


def compared(label: str, section: str, name: str, peer: str = "etcd*") -> Row:
    return [label, Figure(section, name, peer), Figure(section, name, peer, THEIRS)]


def alone(label: str, section: str, name: str) -> Row:
    return [label, Figure(section, name, text=OURS)]


def requests(label: str, section: str, verb: str, peer: str = "etcd*", suffix: str = ", * member(s)") -> Row:
    many = f"{verb}, 64 clients{suffix}"
    return [label, *(Figure(section, name, peer) for name in (f"{verb}, 1 client, p50{suffix}", many, f"{many}/{CPU}"))]


def distant(label: str, name: str) -> Row:
    return [label, Figure("long-links", name)]


def key_requests(verb: str) -> list[Row]:
    active, passive = f"{verb}, 64 clients", f"{verb}, passive member, 64 clients"
    return [["Keys, 64 connections, against etcd", "", *(Figure("kv", name, "etcd*") for name in (active, f"{active}/{CPU}"))],
            ["Keys through a passive member, 64 connections, against an etcd follower", "",
             *(Figure("kv", name, "etcd*") for name in (passive, f"{passive}/{CPU}"))],
            ["The same, with 64 connections for etcd too", "", "", Figure("kv", f"{passive}/{CPU}, 64 connections each", "etcd*", RATIO)],
            ["Bare TLS server, 64 connections", "", "", Figure("kv", f"{active}/{CPU}", "bare TLS server", THEIRS)]]


def etcd_client(label: str, verb: str) -> Row:
    return [label, *(Figure("etcd-client", name, "etcd*") for name in (f"{verb}, 64 clients", f"{verb}, 64 clients/{CPU}"))]


KILLED, EQUAL = "SIGKILL of the active to the next write", "etcd, equal timeouts"


def failover(label: str, name: str) -> Row:
    return [label, Figure("failover", name, "etcd", OURS),
            *(Figure("failover", name, peer, "{theirs} ({ratio})") for peer in ("etcd", EQUAL))]


DEFAULTS, MATCHED, MATCHED_LAN = "keepalived, defaults", matched_peer("default"), matched_peer("lan")


def vip(label: str, fault: str, what: str = "until the next write") -> Row:
    return [label, Figure("vip", f"{fault}, {what}", DEFAULTS, OURS),
            *(Figure("vip", f"{fault}, {what}", peer, THEIRS) for peer in (DEFAULTS, MATCHED))]


def fleets(label: str, name: str, text: str = RELATIVE) -> Row:
    return [label, *(Figure("fleet", f"{size}: {name}", text=text) for size in ("2,000", "20,000"))]


def query(label: str, name: str) -> Row:
    return [*fleets(label, name), Figure("fleet", f"20,000: CPU for {name}", text=RATIO)]


def jobs(label: str, name: str) -> Row:
    return [label, *(Figure("job-cost", f"{size} machines: {name}", text=OURS) for size in ("29 KB", "small"))]


def storm(label: str, name: str) -> Row:
    one, three = (f"1,000 machines, {servers}: {name}" for servers in ("the active member", "all three members"))
    return [label, Figure("boot-storm", one), Figure("boot-storm", three), Figure("boot-storm", one, text=THEIRS)]


def pairs(label: str, name: str, tls: bool = True) -> Row:
    return [label, Figure("standby", name, "postgresql", OURS), Figure("standby", name, "postgresql", THEIRS),
            Figure("standby", name, "postgresql with TLS", THEIRS) if tls else ""]


UPLOAD, JOIN = "upload of 1 GiB until durable, 1 Gbit/s", "a new member has *"
DOWNLOADS, WATCHED = "three downloads from three members, 1 Gbit/s", "put until 1,000 watchers have it, p50"
PARTITION = "partition, until the next write"
RESTART, WORST_RESTART = "restart, CPU, 1,000,000 keys", "worst restart, CPU, 1,000,000 keys"
PRESETS = ("lan", "default", "wan")

TABLES = {
    "headline": Table(["Measurement", "{holdfast}", "Peer", "Ratio"], [
        headline("Key puts, 64 connections", "kv", "key put, 64 clients", "etcd*", "{etcd}, 1 or 64 connections"),
        headline("Linearizable key gets, 64 connections", "kv", "linearizable key get, 64 clients", "etcd*", "{etcd}, 1 or 64 connections"),
        headline("The same through a passive member", "kv", "linearizable key get, passive member, 64 clients", "etcd*",
                 "{etcd}, a follower"),
        headline("Failover after `kill -9`", "failover", KILLED, "etcd", "{etcd}, defaults"),
        headline("The same, equal election timeouts", "failover", KILLED, EQUAL, "{etcd}"),
        headline("Virtual IP failover, partition", "vip", PARTITION, DEFAULTS, "{keepalived}, defaults"),
        headline("The same, equal stall tolerance", "vip", PARTITION, MATCHED, f"{{keepalived}}, {advert_ms('default')} ms adverts"),
        headline("The same with `--timing lan`, equal stall tolerance", "presets", "lan: partition to the next write", MATCHED_LAN,
                 f"{{keepalived}}, {advert_ms('lan')} ms adverts"),
        headline("Service takeover, partition", "services", "service takeover after a partition", "Pacemaker", "{Pacemaker}, defaults"),
        headline("Lock hand-off", "kv", "lock hand-off to one waiter", "etcd*", "{etcd}"),
        headline("Key puts, one node, 64 connections", "redis", "put, 64 clients, 1 member(s)", "Redis*", "{Redis}, `SET`"),
        headline("Durable 1 GiB upload", "files-links", UPLOAD, "one TLS*", "one TLS stream")]),
    "puts": Table(["Puts", "Latency (µs)", "Per second", "CPU (µs)"], [
        requests("Objects, 64 connections, against etcd", "grpc-three", "put"),
        *key_requests("key put"),
        requests("etcd port, 1 or 64 connections, against etcd", "etcd-port", "put", suffix=""),
        requests("Objects, 64 connections, against NATS", "nats", "put", "NATS*"),
        requests("Keys, 64 connections, against Redis `SET`", "redis", "put", "Redis*", ", 1 member(s)")]),
    "gets": Table(["Linearizable gets", "Latency (µs)", "Per second", "CPU (µs)"], [
        requests("Objects, 64 connections, against etcd", "grpc-three", "linearizable get"),
        *key_requests("linearizable key get"),
        requests("etcd port, 1 or 64 connections, against etcd", "etcd-port", "linearizable get", suffix="")]),
    "etcd": Table(["Measurement", "Holdfast", "etcd"], [
        compared("etcd port: a put reaches 1,000 watchers (µs)", "etcd-port", WATCHED),
        compared("CPU for that put (µs)", "etcd-port", f"{WATCHED}/CPU per put, all members"),
        compared("Memory per etcd key, of {match} (bytes)", "etcd-port", "resident memory per key, of *"),
        compared("Memory per object, of {match} (bytes)", "objects-etcd", "resident memory per object, of *")]),
    "idle": Table(["Idle", "Holdfast", "etcd"], [
        compared("CPU of the leader (ms/s)", "idle", "idle leader, CPU"),
        compared("CPU of a follower (ms/s)", "idle", "idle follower, CPU"),
        compared("Resident memory of a member (MiB)", "idle", "idle member, resident memory")]),
    "million-keys": Table(["After the keys were written once", "Holdfast", "etcd"], [
        compared("Failover after `kill -9` (ms)", "million-keys", "failover after SIGKILL, 1,000,000 keys"),
        compared("Restart (s)", "million-keys", f"{RESTART}/elapsed"),
        compared("CPU for that restart (s)", "million-keys", RESTART),
        compared("Resident memory after it (MiB)", "million-keys", f"{RESTART}/resident memory")]),
    "worst-restart": Table(["Just before a compaction", "Holdfast"], [
        alone("Restart (s)", "million-keys", f"{WORST_RESTART}/elapsed"),
        alone("CPU for that restart (s)", "million-keys", WORST_RESTART),
        alone("Snapshot (MiB)", "million-keys", f"{WORST_RESTART}/snapshot"),
        alone("Log (MiB)", "million-keys", f"{WORST_RESTART}/log"),
        alone("Bytes written to disk per byte of log", "million-keys", f"{WORST_RESTART}/bytes to disk per byte of log")]),
    "etcd-client": Table(["etcd's client, against etcd", "Per second", "CPU (µs)"], [
        etcd_client("Puts", "put"),
        etcd_client("Puts to all members", "put to all members"),
        etcd_client("Linearizable gets", "linearizable get"),
        etcd_client("Puts of 16 KiB", "put of 16 KiB")]),
    "etcd-scale": Table(["Measurement", "etcd port"], [
        alone("Gets with four I/O threads: the busiest thread's share of the CPU (%)", "etcd-scale", "gets, 4 I/O threads: *"),
        ["1,000 watches catch up {match} events, against etcd (CPU ms)",
         Figure("etcd-scale", "CPU for 1,000 watches, * events behind", "etcd*")],
        ["A page of 500 keys among {match}, against a tenth as many (CPU µs)", Figure("etcd-scale", "CPU for a page of 500 keys, of *")]]),
    "long-links": Table(["At a round trip of 80 ms", "Holdfast"], [
        *(distant(f"{name.capitalize()}, against one TCP stream (MB/s)", f"{name} at 80 ms")
          for name in ("upload", "missed file", "snapshot", "log catch-up")),
        *(distant(f"Put by one of 8 clients, {port}, {role}, against the round trip (ms)", f"8 clients' puts at 80 ms, {port}, {role}")
          for role in ("active member", "follower") for port in ("native keys", "etcd port"))]),
    "failover": Table(["Until the next write (ms)", "Holdfast", "etcd, defaults", "etcd, equal timeouts"], [
        failover("SIGSTOP", "silent active (SIGSTOP) to the next write"),
        failover("Partition", "partition of the active to the next write"),
        failover("Planned switchover", "planned switchover, time without a write")]),
    "vip": Table(["Outage (ms)", "Holdfast", "keepalived, defaults", f"keepalived, {advert_ms('default')} ms adverts"], [
        vip("SIGKILL, daemon", "SIGKILL daemon"),
        vip("SIGKILL, both", "SIGKILL both"),
        vip("Two holders after that", "SIGKILL both", "two holders"),
        [*alone("SIGKILL, guard", "vip", "SIGKILL guard, until the next write"), "", ""],
        [*alone("SIGSTOP, daemon", "vip", "SIGSTOP daemon, until the next write"), "", ""],
        vip("SIGSTOP, both", "SIGSTOP both"),
        vip("SIGTERM", "SIGTERM"),
        vip("Partition", "partition"),
        vip("Carrier lost", "carrier lost"),
        vip("Link down", "link set down"),
        vip("Address deleted", "address deleted")]),
    "presets": Table(["Partition (ms)", *(f"`{preset}`" for preset in PRESETS)], [
        ["Detection", *(Figure("presets", f"{preset}: detection", text=OURS) for preset in PRESETS)],
        ["Outage", *(Figure("presets", f"{preset}: partition to the next write", MATCHED_LAN if preset == "lan" else "*", OURS)
                     for preset in PRESETS)]]),
    "fleet": Table(["Against PostgreSQL (ms)", "2,000 machines", "20,000 machines", "CPU growth"], [
        query("Page by name", "page of 100 by name"),
        query("Slim page by name", "slim page of 100 by name"),
        query("Slim page, field filter", "slim page of 100, field filter"),
        query("Slim page, param filter", "slim page of 100, param filter"),
        query("`whoami`", "whoami"),
        query("Pool allocation", "allocate one")]),
    "agents": Table(["Machines", "2,000", "20,000"], [
        fleets("Memory (MiB), against the JSON", "resident memory of a member"),
        fleets("Jobs per second through a failover", "agents' jobs through a failover", OURS),
        fleets("Longest pause (ms)", "longest time without a finished job", OURS),
        fleets("Deleting their ISO (ms)", "deleting the ISO that all use", OURS),
        fleets("Until all are updated (s)", "until the last machine's event", OURS)]),
    "jobs": Table(["Agents' jobs", "With inventory", "Without"], [
        jobs("Jobs per second", "jobs"),
        jobs("Log bytes per job", "log per job"),
        jobs("CPU per job (ms)", "CPU per job")]),
    "sizes": Table(["Measurement", "At the larger size"], [
        ["Key change, 500 watchers (CPU ms)", Figure("key-watch", "20,000: CPU for one change, 500 watchers")],
        ["Job actions (CPU µs)", Figure("rendering", "20,000: CPU for a job's actions")],
        ["Boot file (CPU µs)", Figure("boot-files", "20,000: CPU for a boot file")],
        ["Machine update and boot file (CPU µs)", Figure("boot-files", "20,000: CPU for an update and a boot file")],
        ["Boot file after a bootenv change (ms)", Figure("boot-files", "20,000: first request after a bootenv's change")],
        ["Boot file after a start (ms)", Figure("boot-files", "20,000: first request after a start")],
        ["Backup time (s)", Figure("recovery", "Backup of 10,240 MiB, time")],
        ["Backup memory (MiB)", Figure("recovery", "Backup of 10,240 MiB, peak memory")],
        ["Restore time (s)", Figure("recovery", "Restore of 10,240 MiB, time")],
        ["Restore memory (MiB)", Figure("recovery", "Restore of 10,240 MiB, peak memory")]]),
    "growth": Table(["Route family", "CPU of its worst request"], [], Figure("data-growth", "20,000: *", text=RATIO)),
    "boot": Table(["1,000 machines", "One member", "Three members", "nginx"], [
        storm("MB/s", "throughput"),
        storm("CPU per GB (ms)", "server CPU per GB"),
        storm("Last script received (ms)", "until the last has its script")]),
    "files": Table(["Measurement", "Holdfast", "Peer", "Second peer"], [
        ["Durable 1 GiB upload (ms)", Figure("files-links", UPLOAD, "nginx*", OURS),
         Figure("files-links", UPLOAD, "nginx*", "nginx, then rsync: {theirs}"), ""],
        ["Three downloads (MB/s)", Figure("files-links", DOWNLOADS, text=OURS),
         Figure("files-links", DOWNLOADS, text="one member: {theirs}"), ""],
        ["New member, {match} (s)", Figure("files-join", JOIN, "rsync*", OURS), Figure("files-join", JOIN, "rsync*", "rsync: {theirs}"),
         Figure("files-join", JOIN, "Syncthing", "Syncthing: {theirs}")]]),
    "pairs": Table(["Measurement", "Holdfast", "PostgreSQL", "With TLS"], [
        pairs("One client's commit (µs)", "commit, 1 client, p50"),
        pairs("Commits per second, 64 clients", "commits, 64 clients"),
        pairs("Switchover (ms)", "planned switchover, time without a write", tls=False),
        pairs("Promotion (ms)", "promotion after a kill, command to first write", tls=False),
        pairs("Copying 1 GiB (s)", "first copy of 1024 MB"),
        ["Hung standby: pause (ms)", Figure("standby", "writers' pause when the standby hangs", text=OURS), "unbounded", ""]]),
    "other": Table(["Measurement", "Holdfast"], [
        alone("Forming a cluster (s)", "setup", "ha init, *"),
        alone("Service takeover after SIGKILL (s)", "services", "service takeover after SIGKILL of the daemon"),
        alone("Runner's resident memory (MB)", "services", "runner, resident memory (RSS)"),
        alone("Its proportional share (MB)", "services", "runner, proportional share (PSS)")]),
}

# The page states in words, or its figures presuppose, that every sample of these rows is zero.
ZEROS = [*(Figure("vip", f"{fault}, two holders") for fault in (
             "SIGKILL daemon", "SIGKILL guard", "SIGSTOP *", "SIGTERM", "partition", "carrier lost", "link set down", "address deleted",
             "interface replaced")),
         Figure("presets", "*: two holders"), Figure("lan-load", "lan: elections in 20 minutes of load"),
         Figure("boot-storm", "* in all rounds"), Figure("key-watch", "watchers without status 200, all rounds")]


def figures() -> list[Figure]:
    cells = [cell for table in TABLES.values() for row in table.rows for cell in row]
    return [cell for cell in cells if isinstance(cell, Figure)] + [table.each for table in TABLES.values() if table.each]


def manual_sections() -> set[str]:
    return {figure.section for figure in figures() + ZEROS}
