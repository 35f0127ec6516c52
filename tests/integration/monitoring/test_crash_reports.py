"""A crash leaves a report with a backtrace and the running actor: in the log, the journal, a finding and the support bundle."""
import ctypes
import datetime
import json
import os
import pathlib
import random
import re
import resource
import shutil
import signal
import subprocess
import tarfile
import time

import pytest

from cluster_harness import serve
from cluster_tools import expect, quietly
from harness import is_sanitized, skip, skip_part, wait_for
from timing import DEADLINE

DAY_MS = 86_400_000
SECRET = "a-secret-in-an-exception"


def fields(line):
    return {key: quoted or plain for key, quoted, plain in re.findall(r'(\w+)=(?:"([^"]*)"|(\S*))', line)}


def events(text, name):
    return [row for row in map(fields, text.splitlines()) if row.get("event") == name]


def new_node(place, shim, name, *options):
    node = place.node(name, extra=options)
    node.fault = place.path / f"{name}.fault"
    node.wrapper = ("env", f"LD_PRELOAD={shim}", f"PLANTED_FAULT={node.fault}")
    return node


def plant(node, fault):
    """Returns once the fault has happened."""
    client = node.client()
    client.call("GET", "profiles")
    node.fault.with_suffix(".new").write_text(fault)
    node.fault.with_suffix(".new").rename(node.fault)
    client.connection.request("POST", "/api/v3/profiles", json.dumps({"Name": f"p{time.monotonic_ns()}", "Description": SECRET}),
                              {"Authorization": node.authorization, "Content-Type": "application/json"})
    wait_for(lambda: node.process.poll() is not None or not node.fault.exists(), 20, f"the fault {fault}")
    node.fault.unlink(missing_ok=True)


def report_after(node, number):
    """Waits for the death by that signal. Returns the report, which must be in the log as well."""
    expect(node.wait_end(20) == -number, f"exit status {node.process.returncode} instead of {number.name}")
    report = (node.root / "crashes/pending").read_text()
    expect(fields(report.splitlines()[0])["signal"] == number.name, report)
    log = node.log_text()
    expect(all(f" level=critical {line}\n" in log for line in report.splitlines()), f"the log lacks a part of:\n{report}")
    expect(SECRET not in log, "the log holds the text of an exception or the contents of a message")
    return report


def journal(node):
    return [json.loads(line) for line in (node.root / "journal/current.jsonl").read_text().splitlines(keepends=True) if line.endswith("\n")]


def crash_entries(node, count):
    def entries():
        return [entry["Text"] for entry in journal(node) if entry["Event"] == "previous_crash"]
    wait_for(lambda: len(entries()) >= count, 10, f"{count} crashes in the journal")
    expect(len(entries()) == count, f"{entries()}")
    return entries()


def reports_crash(cli, node):
    return "the daemon crashed at" in "".join(cli.run(node, "ha", "doctor")[1:])


def threads(node):
    """One thread id for each name, without the allocator's, which block all signals."""
    found = {task.joinpath("comm").read_text().strip(): int(task.name) for task in pathlib.Path(f"/proc/{node.process.pid}/task").iterdir()}
    return {name: number for name, number in found.items() if not name.startswith("jemalloc")} | {"main": node.process.pid}


def signal_thread(node, thread, number):
    expect(ctypes.CDLL(None).tgkill(node.process.pid, thread, int(number)) == 0, f"thread {thread} is gone")


@pytest.fixture(autouse=True, scope="module")
def planted_faults(build, holdfastd):
    if is_sanitized(holdfastd):
        skip("a sanitizer handles these signals itself")
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    return str(build / "tests/integration/planted_faults.so")


def test_faults_in_an_actor(place, cli, planted_faults):
    node = new_node(place, planted_faults, "faults").start()
    cases = {"null": signal.SIGSEGV, "call": signal.SIGSEGV, "assert": signal.SIGABRT, "throw": signal.SIGABRT}
    for count, (fault, number) in enumerate(cases.items(), 1):
        plant(node, fault)
        report = report_after(node, number)
        (thread,) = events(report, "crash_thread")
        expect(thread["actor"] == "log_writer" and thread["message"] in thread["earlier"].split(","), report)
        functions = " ".join(frame.get("function", "") for frame in events(report, "crash_frame"))
        expect(re.search("planted_fault.* fdatasync .*holdfast", functions), f"{fault}: the backtrace is incomplete:\n{report}")
        node.start()
        entry = crash_entries(node, count)[-1]
        cause = "uncaught exception std::runtime_error" if fault == "throw" else number.name
        expect(cause in entry and "actor log_writer" in entry, entry)
    expect(any("holdfast::" in row.get("function", "") for row in events(node.log_text(), "previous_crash_frame")), "no demangled names")
    head = events(report, "crash")[0]
    version = subprocess.check_output([place.daemon, "--version"], text=True)
    expect(f"{head['version']} ({head['commit']})" in version, f"{head}")
    wait_for(lambda: reports_crash(cli, node), 10, "the finding", step=0.2)
    node.kill()
    if not shutil.which("addr2line"):
        return skip_part("needs binutils")
    expect(f"Build ID: {head['build_id']}" in subprocess.check_output(["readelf", "-n", place.daemon], text=True), f"{head}")
    frame = next(frame for frame in events(report, "crash_frame") if "holdfast" in frame.get("function", ""))
    resolved = subprocess.check_output(["addr2line", "-f", "-e", frame["module"], frame["offset"]], text=True)
    return expect(resolved.split()[0] == frame["function"], f"addr2line finds {resolved} at {frame}")


def test_signals_while_an_actor_hangs(place, planted_faults):
    """The watchdog's signal arrives at an idle thread, and the report must still show the one that hangs."""
    node = new_node(place, planted_faults, "signals").start()
    for count, number in enumerate((signal.SIGABRT, signal.SIGBUS, signal.SIGILL, signal.SIGFPE, signal.SIGSEGV), 1):
        plant(node, "hang")
        if count % 2:
            node.process.send_signal(number)
        else:
            signal_thread(node, threads(node)["hung"], number)
        report = report_after(node, number)
        expect(events(report, "crash")[0]["sender"] == str(os.getpid()), report)
        section = next(part for part in report.split("event=crash_thread") if "actor=log_writer" in part)
        expect("planted_fault" in section and (count % 2 or section == report.split("event=crash_thread")[1]), report)
        node.start()
        expect(number.name in crash_entries(node, count)[-1], "the journal names another signal")
    node.kill()


def test_stack_overflows(place, planted_faults):
    node = new_node(place, planted_faults, "overflow").start()
    names = list(threads(node))
    expect({"main", "loop", "core", "journal"} <= set(names), f"{names}")
    for name in names:
        thread = wait_for(lambda n=name: threads(node).get(n), 10, f"the thread {name}")
        signal_thread(node, thread, signal.SIGRTMIN)
        report = report_after(node, signal.SIGSEGV)
        expect(events(report, "crash_thread")[0]["id"] == str(thread) and report.count("planted_overflow") > 20, f"{name}:\n{report}")
        node.start()
    node.kill()


def test_faults_in_the_handler(place, planted_faults):
    """Neither a corrupt stack nor a disk that hangs changes how the daemon dies."""
    node = new_node(place, planted_faults, "corrupt").start()
    plant(node, "corrupt")
    report = report_after(node, signal.SIGSEGV)
    expect("actor=log_writer" in report and "corrupt_stack" in report, report)
    node = new_node(place, planted_faults, "hung-disk").start()
    node.process.send_signal(signal.SIGBUS)
    expect(node.wait_end(20) == -signal.SIGBUS, f"exit status {node.process.returncode}")
    expect(events(node.log_text(), "crash_frame") and not (node.root / "crashes").exists(), "the report is not in the log alone")


def test_as_process_one(place, planted_faults):
    """As in a container. The kernel discards the signal with which the daemon would end itself."""
    unshare = ("unshare", "--pid", "--kill-child", "--mount-proc")
    if subprocess.run([*unshare, "true"], capture_output=True).returncode != 0:
        return skip_part("needs a PID namespace")
    (place.path / "first").mkdir()
    for name, status in {"assert": 134, "throw": 134, "null": -signal.SIGSEGV, "signal": 134, "hung-disk": 134}.items():
        node = new_node(place, planted_faults, f"first/{name}")
        node.start(wrapper=unshare + node.wrapper)
        if name in ("signal", "hung-disk"):
            os.kill(int(pathlib.Path(f"/proc/{node.process.pid}/task/{node.process.pid}/children").read_text()), signal.SIGABRT)
        else:
            plant(node, name)
        expect(node.wait_end(20) == status, f"{name}: exit status {node.process.returncode}")
        expect(events(node.log_text(), "crash_frame"), f"{name}: no report")
        expect((node.root / "crashes").exists() == (name != "hung-disk"), f"{name}: the report's file")
    return None


def test_json_log_without_descriptors(place, planted_faults):
    node = new_node(place, planted_faults, "json", "--log-format", "json").start()
    resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, (3, 3))
    node.process.send_signal(signal.SIGABRT)
    expect(node.wait_end(20) == -signal.SIGABRT, "it did not die by the signal")
    rows = [row for row in map(json.loads, node.log_text().splitlines()) if row["event"].startswith("crash")]
    expect(rows[0]["signal"] == "SIGABRT" and rows[0]["level"] == "critical" and "offset" in rows[2], f"{rows}")
    logged_at = datetime.datetime.strptime(rows[0]["time"], "%Y-%m-%dT%H:%M:%S.%f%z")
    expect(abs(logged_at.timestamp() - int(rows[0]["at_ms"]) / 1000) < 10, f"{rows[0]}")
    expect(len((node.root / "crashes/pending").read_text().splitlines()) == len(rows), "the file differs from the log")


def test_damaged_reports(place, cli, planted_faults):
    """None stops a start, ten reports are kept, and the finding ends by itself."""
    node = new_node(place, planted_faults, "damaged")
    folder = node.root / "crashes"
    folder.mkdir(parents=True)
    pending = folder / "pending"
    for number in range(1, 10):
        (folder / f"{number:06}.txt").write_text("old\n")

    def huge():
        pending.write_bytes(b"event=crash signal=\\xff at_ms=-9223372036854775808\n" + b"event=crash_frame function=_Z" + b"P" * 200_000)
        os.truncate(pending, 1 << 32)

    plants = [pending.touch, lambda: pending.write_bytes(random.Random(1).randbytes(300_000)), huge, lambda: os.mkfifo(pending),
              lambda: pending.symlink_to(node.root / "ha-state.json")]
    for count, make in enumerate(plants, 1):
        make()
        node.start()
        crash_entries(node, count)
        texts = [row["Text"] for row in node.client().call("GET", "system/crashes")]
        expect(texts[-1].startswith("event=crash ") and len(texts[-1]) < 2000, texts[-1][:2000])
        node.kill()
    expect(sorted(path.name for path in folder.iterdir()) == [f"{number:06}.txt" for number in range(5, 15)], f"{list(folder.iterdir())}")
    for left_ms in (3000, 15_000, 60_000):  # a slow start may miss the moment
        pending.write_text(f"event=crash signal=SIGBUS at_ms={time.time_ns() // 1_000_000 - DAY_MS + left_ms}\n")
        node.start()
        if "SIGBUS" in "".join(row["reason"] for row in events(node.log_text(), "daemon_crashed")):
            break
        node.kill()
    else:
        raise AssertionError("a crash of less than a day ago raised no finding")
    wait_for(lambda: not reports_crash(cli, node), 20, "the finding to end", step=0.5)
    node.kill()


def bundle(cli, node, *options):
    path = cli.home / f"support-{time.monotonic_ns()}.tar.gz"
    code, out, err = cli.run(node, "support", str(path), *options, timeout=DEADLINE)
    expect(code == 0, out + err)
    with tarfile.open(path) as packed:
        return {entry.name: packed.extractfile(entry).read().decode() for entry in packed if "/crashes/" in entry.name}


def test_support(cli, cluster):
    first = cluster.nodes[0]
    for node, number in zip(cluster.nodes[1:], (signal.SIGBUS, signal.SIGILL), strict=True):
        node.process.send_signal(number)
        report = report_after(node, number)
        expect(list(bundle(cli, node, "--local", "--base-root", str(node.root)).values()) == [report], "the local bundle lacks the report")
        serve(node.start(wait=False))
    cluster.wait_at_rest()
    found = {re.search(r"server-\d", name)[0]: events(text, "crash")[0]["signal"] for name, text in bundle(cli, first).items()}
    expect(found == {"server-2": "SIGBUS", "server-3": "SIGILL"}, f"{found}")
    wait_for(lambda: reports_crash(cli, first), 10, "another member to show the finding", step=0.2)
    wait_for(lambda: quietly(lambda: first.client().call("POST", "users", {"Name": "plain"}, {"Idempotency-Key": "plain"})), 20, "a write")
    token = first.client().call("GET", "users/plain/token")["Token"]
    expect(first.client(authorization=f"Bearer {token}").request("GET", "/api/v3/system/crashes")[0] == 403, "any user may read reports")
