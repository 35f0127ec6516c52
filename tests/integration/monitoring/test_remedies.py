"""Every remedy that is a command works as it is printed, and ends its finding. Each case provokes findings on real daemons, takes
the command from the text of the remedy, fills in its placeholders and runs it. A command in the sources of the findings that no case
has run fails the test.

The environment's HOLDFAST_LAST_RELEASE may name the daemon of the last release; else the soak builds it once, and the gate
leaves that case out.

Requirements: C-23.
"""
import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import threading

import pytest

from cluster_harness import Cluster, serve
from cluster_tools import Cli, expect, quietly, url_of, wait_member
from console_stream_tools import basic, roles
from console_tools import Stream, fail_for_good
from harness import PASSWORD, USER, Workplace, need_program, skip_part, wait_for
from mixed_versions import last_release
from pair_tools import pair, wait_whole
from peer_links import openssl
from removed_member import Attacker
from standby_fork_tools import fork
from steady import STEADY_ACTIVE
from timing import DEADLINE, SOAK
from trust_tools import Clock, numbers_of, serves_all, wait_signs
from upgrade_tools import Services

pytestmark = [pytest.mark.heavy, pytest.mark.time_limit(450)]

SOURCES = sorted((pathlib.Path(__file__).resolve().parents[3] / "subprojects/findings/src").glob("findings*.cpp"))
COMMAND = re.compile(r"\b(?:holdfast|rm)(?: [^\s,;()`\"]+)+")  # a remedy ends it with one of these signs, or ends there itself
# They change nothing, so they need no finding: each must end with 0.
LOOKS = ("holdfast actors", "holdfast console actors", "holdfast files status", "holdfast journal", "holdfast services",
         "holdfast system standby", "holdfast vip status")
OCTETS = {"Content-Type": "application/octet-stream"}
LIMIT = 90  # seconds, on a busy machine
ran = []  # commands as they were printed
begun = set()  # cases


def commands_in_sources():
    """Each up to where the program puts something in."""
    found = set()
    for source in SOURCES:
        code = re.sub(r'"\s*\n\s*"', "", source.read_text())
        for text in re.findall(r'"((?:[^"\\\n]|\\.)*)"', re.sub(r"^\s*//.*", "", code, flags=re.M)):
            found |= {command.partition(" {")[0] for command in COMMAND.findall(text)}
        found |= {f"holdfast actors {verb}" for verb in re.findall(r'control\("(\w+)"', code)}
    return found


def findings_of(node):
    """The node may be starting."""
    stream = wait_for(lambda: quietly(lambda: Stream(node, node.authorization)), LIMIT, "a console", step=0.1)
    stream.do(Do="watch", Kinds=["finding"])
    return stream


@contextlib.contextmanager
def keyboard(line):
    """A terminal at which the line is typed again and again, for a question drops what was typed before it."""
    keys, terminal = os.openpty()
    ended = threading.Event()

    def type_it():
        while line and not ended.wait(0.3):
            os.write(keys, line.encode())
    typist = threading.Thread(target=type_it)
    typist.start()
    try:
        yield terminal
    finally:
        ended.set()
        typist.join()
        os.close(keys)
        os.close(terminal)


class Operator:
    """Reads findings and follows their remedies, in a shell on the host of a node."""

    def __init__(self, place, clock_shift):
        self.cli, self.password, self.clock_shift = Cli(place.holdfast, place.path / "home"), PASSWORD, clock_shift
        (self.cli.home / "holdfast").symlink_to(place.holdfast)

    def shell(self, node, line, typed=""):
        variables = {"HOME": str(self.cli.home), "PATH": f"{self.cli.home}:{os.environ['PATH']}", "RS_ENDPOINT": url_of(node),
                     "RS_KEY": f"{USER}:{self.password}", "RS_BASE_ROOT": str(node.root)}
        with keyboard(typed) as terminal:
            return subprocess.run(["sh", "-c", line], env=variables, stdin=terminal, stdout=subprocess.PIPE,
                                  stderr=terminal if typed else subprocess.PIPE, text=True, timeout=DEADLINE)

    def run(self, node, command, typed="", **placeholders):
        placeholder = r"(?<![\w.])[A-Z]{3,}\b"  # the random suffix of a temporary folder may be all capitals too
        expect(set(re.findall(placeholder, command)) == set(placeholders), f"the placeholders of `{command}`")
        done = self.shell(node, re.sub(placeholder, lambda word: str(placeholders[word[0]]), command), typed)
        expect(done.returncode == 0, f"`{command}` ended with {done.returncode}: {done.stdout[-500:]}{done.stderr}")
        ran.append(command)
        return done.stdout

    def doctor(self, node, rule):
        """The findings of that rule now, without hold times. None while doctor has no report."""
        out = self.shell(node, "holdfast ha doctor").stdout
        return [one for one in json.loads(out)["Findings"] if one["Rule"] == rule] if out else None

    def sees(self, node, rule, member="", saying=""):
        """The commands in the remedy, once a member tells of the finding and the remedy has those words."""
        def told():
            found = stream.findings().get((rule, member))
            return found if found and saying in found["Remedy"] else None
        with findings_of(node) as stream:
            finding = stream.until(told, f"the finding {rule} of '{member}'", DEADLINE)
        return COMMAND.findall(finding["Remedy"])

    def sees_end(self, node, rule):
        """For every member that tells, and for doctor. The limit is far below the times after which findings lapse by themselves."""
        with findings_of(node) as stream:
            stream.until(lambda: all(told != rule for told, _ in stream.findings()), f"the end of {rule}", DEADLINE)
        wait_for(lambda: self.doctor(node, rule) == [], 20, f"doctor to be silent about {rule}", step=0.5)


def name_of(node):
    return node.client().call("GET", "system/consensus/health")["Name"]


def formed(place):
    cluster = Cluster(place, extra=STEADY_ACTIVE).form()
    for node in cluster.nodes:
        wait_member(cluster, node)
    return cluster


@pytest.fixture
def operator(request, place, clock_shift):
    need_program("openssl")
    begun.add(request.function)
    return Operator(place, clock_shift)


def test_members_lost(place, operator):
    """One is stolen and removed, the thief uses what it held, and then the majority is lost."""
    cluster = formed(place)
    active, other, stolen = roles(cluster)
    thief, signs, name = Attacker(place.path, cluster, stolen), numbers_of(active)[0], name_of(stolen)
    stolen.kill()
    operator.run(other, *operator.sees(other, "member-away", name))
    operator.sees_end(other, "member-away")

    wait_signs(cluster, signs, LIMIT)
    impersonated, target = cluster.alive()
    for shown in ("nobody", "a living member"):
        expect(thief.call(target, shown) != "welcome", f"a certificate in the name of {shown}")
    rotation = operator.sees(target, "stranger-refused")
    expect(operator.sees(target, "member-distrusted", name_of(impersonated))[1:] == rotation, "one remedy serves both")
    operator.run(target, *rotation)
    for shown in ("nobody", "a living member"):
        thief.call(target, shown)
    operator.sees_end(target, "stranger-refused")
    operator.sees_end(target, "member-distrusted")

    active.kill()
    recovery = operator.sees(other, "no-quorum")
    other.terminate()
    operator.run(other, *recovery, typed="testers\n")
    other.start()
    operator.sees_end(other, "no-quorum")
    cluster.put(other, "goes-on", "x")


def test_removed(place, operator):
    cluster = Cluster(place, 2, extra=STEADY_ACTIVE).form()
    member, node = cluster.nodes
    wait_member(cluster, node)
    name = name_of(node)
    operator.run(node, "holdfast ha leave")
    joining, resetting = operator.sees(node, "node-removed", name)
    token = wait_for(lambda: operator.shell(member, "holdfast ha join-token").stdout.strip(), 20, "a join token")
    operator.run(node, joining, TOKEN=token)
    operator.sees_end(node, "node-removed")
    operator.run(node, "holdfast ha leave")
    restart(node, lambda: operator.run(node, resetting, typed="y\n"))
    serve(node)
    operator.sees_end(node, "node-removed")


def restart(node, meanwhile):
    node.terminate()
    meanwhile()
    node.start(wait=False)


def test_key_and_files(place, operator):
    cluster = formed(place)
    active, passive, other = roles(cluster)
    name = name_of(passive)
    restart(passive, (passive.root / "raft/member.key").unlink)
    enrolment, _ = operator.sees(active, "member-distrusted", name)
    expect(operator.sees(passive, "member-distrusted", name) == [enrolment], "the member itself knows which of the two it is")
    operator.run(active, enrolment, URL=url_of(passive), USER=USER, PASSWORD=PASSWORD)
    wait_for(lambda: serves_all(passive), LIMIT, "the member to be back")
    operator.sees_end(active, "member-distrusted")

    adopted, uploaded = (node.root / "tftpboot/files" / f"of-{node.root.name}" for node in (passive, other))
    for node, file in ((passive, adopted), (other, uploaded)):
        restart(node, lambda file=file: file.write_text(file.name))
        serve(node)
    operator.run(active, *operator.sees(other, "tree-strangers", name_of(other)), FILE=uploaded, PATH=uploaded.name)
    wait_for(lambda: operator.shell(active, f"holdfast ha transfer {name}").returncode == 0, LIMIT, "the hand-over", step=0.5)
    with findings_of(passive) as stream:
        stream.until(lambda: "adopt" in stream.finding("tree-strangers", name)["Remedy"], "the remedy for an active member", DEADLINE)
    operator.run(active, *operator.sees(passive, "tree-strangers", name), PATH=adopted.name)
    operator.sees_end(active, "tree-strangers")
    operator.run(other, *operator.sees(other, "files-aside", name_of(other)))  # the upload took the stranger's place
    operator.sees_end(active, "files-aside")

    # A member that is alone cannot copy, so the finding lasts. The wait must not end before it does.
    for node in cluster.nodes:
        node.terminate()
    for folder in ("files", ".holdfast/blobs"):
        shutil.rmtree(other.root / "tftpboot" / folder)
    other.start(wait=False)
    missing = wait_for(lambda: operator.doctor(other, "file-missing"), LIMIT, "the finding file-missing", step=0.5)
    serve(*(node.start(wait=False) for node in (active, passive)))
    operator.run(cluster.active(), *COMMAND.findall(missing[0]["Remedy"]))
    expect(operator.doctor(other, "file-missing") == [], "files are missing after the wait")


def certificate(folder, days):
    cert, key = folder / f"{days}.crt", folder / f"{days}.key"
    openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=api", "-days", str(days),
            "-keyout", str(key), "-out", str(cert))
    return {"CERTFILE": cert, "KEYFILE": key}


def test_one_node(place, operator):
    """It is in no cluster, and still takes the commands that name it. The name of its base root is no UTF-8."""
    node = place.node(os.fsdecode(b"caf\xe9")).start()
    name = name_of(node)
    files = certificate(place.path, 5)
    openssl("x509", "-in", str(files["CERTFILE"]), "-key", str(files["KEYFILE"]), "-days", "0", "-out", str(place.path / "expired.crt"))
    short_lived = operator.shell(node, f"holdfast system certs set --force {place.path}/expired.crt {files['KEYFILE']}")
    expect(short_lived.returncode == 0, short_lived)
    for actor in ("rotation", "cluster"):  # the second is who tells how the member is
        node.client().call("POST", f"system/actors/{actor}/suspend")
        operator.run(node, *operator.sees(node, "actor-suspended", name))
        operator.sees_end(node, "actor-suspended")
    fail_for_good(node, "rotation")
    operator.run(node, *operator.sees(node, "actor-failed", name))
    operator.sees_end(node, "actor-failed")
    operator.run(node, *operator.sees(node, "certificate-ends", name), **certificate(place.path, 90))
    operator.sees_end(node, "certificate-ends")
    operator.run(node, *operator.sees(node, "no-recovery-key"), FILE=str(place.path / "recovery.key"))
    operator.sees_end(node, "no-recovery-key")
    for command in LOOKS:
        operator.run(node, command)
    operator.run(node, *operator.sees(node, "default-password"), typed="a better one\n")
    operator.password = "a better one"
    node.authorization = basic(USER, operator.password)
    operator.sees_end(node, "default-password")


def test_job_logs(place, operator):
    """Without room for files, the logs stay in the store."""
    if not SOAK:  # the finding needs more than 100 MB of logs
        return ran.extend(["holdfast jobs purge --keep 3"])
    node = place.node(extra=["--files-limit", "1MiB"]).start()
    client, jobs, piece = node.client(), 27, b"x" * 1_000_000
    client.call("POST", "tasks", {"Name": "talks"})
    machine = client.call("POST", "machines", {"Name": "m1", "Tasks": ["talks"] * jobs})["Uuid"]
    for _ in range(jobs):
        job = client.call("POST", "jobs", {"Machine": machine})["Uuid"]
        for _ in range(4):
            client.call("PUT", f"jobs/{job}/log", piece, OCTETS)
        client.call("PATCH", f"jobs/{job}", [{"op": "replace", "path": "/State", "value": "finished"}])
    for command in operator.sees(node, "job-logs-full"):
        operator.run(node, command)
    operator.sees_end(node, "job-logs-full")


def old_daemon(place):
    try:
        return os.environ.get("HOLDFAST_LAST_RELEASE") or (SOAK and last_release(place.daemon, "0.3.0"))
    except pytest.skip.Exception as reason:
        return skip_part(reason.msg)


def test_upgrade_forgotten(place, operator):
    if not (old := old_daemon(place)):
        return ran.append("holdfast system ha upgrade --finish")
    cluster = Cluster(place, count=1)
    node, clock = cluster.nodes[0], Clock(operator.clock_shift, place.path)
    node.daemon = old
    cluster.form()
    node.daemon, node.wrapper = place.daemon, clock.wrapper
    restart(node, lambda: None)
    wait_for(lambda: quietly(lambda: node.client().call("GET", "system/consensus/health")["UpgradedAt"]), LIMIT, "the upgrade's date")
    clock.set(days=8)
    operator.run(node, *operator.sees(node, "gate-open"))
    operator.sees_end(node, "gate-open")


def test_upgrade_waits(place, operator):
    """Another program is installed on all members, and the old one still runs."""
    cluster = Cluster(place, extra=["--supervised", *STEADY_ACTIVE])
    services = Services(cluster)
    cluster.form()
    for node in cluster.nodes:
        wait_member(cluster, node)
    with services:
        services.install()
        remedies = [operator.sees(node, "upgrade-waits", name_of(node), saying="ha upgrade") for node in cluster.nodes]
        operator.run(cluster.nodes[0], *remedies[0])
        operator.sees_end(cluster.nodes[0], "upgrade-waits")


def test_pair(place, operator):
    """The active node dies. Then its successor dies with a write of its own, comes back as the standby, and is gone for good."""
    first, second = pair(place, extra=["--ha-sync-wait", "1s"])
    first.kill()
    operator.run(second, *operator.sees(second, "standby-no-active", name_of(second)))
    operator.sees_end(second, "standby-no-active")
    first.start(wait=False)
    wait_whole(second, first)

    fork(second, first, "alone")
    second.start(wait=False)
    wait_whole(first, second)
    listing, writing, deleting = operator.sees(second, "log-diverged", name_of(second), saying="--apply")
    file = json.loads(operator.run(second, listing))[0]["File"]
    operator.run(second, writing, FILE=file)
    first.client().call("GET", "profiles/lost-alone")
    operator.run(second, deleting, FILE=file)
    operator.sees_end(second, "log-diverged")

    second.kill()
    operator.run(first, *operator.sees(first, "standby-away", name_of(first)))
    operator.sees_end(first, "standby-away")


def test_services(place, operator):
    """Only the active member has the service, and somebody else holds its lock."""
    cluster = Cluster(place, extra=STEADY_ACTIVE)
    for node in cluster.nodes:
        node.extra += ["--services-root", f"{node.root}-system"]
    active, other, _ = roles(cluster.form())
    active.client().call("PUT", "kv/locks/app?ttl=1h", "somebody")
    os.umask(0o022)
    file = pathlib.Path(f"{active.root}-system/etc/holdfast/services/app.yaml")
    file.parent.mkdir(parents=True)
    file.write_text("{where: active, ttl: 1m, run: [/bin/sleep, 100]}")
    place.node("runner").process = subprocess.Popen([place.holdfast, "-E", url_of(active), "run", "app"],
                                                    env={"RS_BASE_ROOT": active.root, "RS_SERVICES_ROOT": f"{active.root}-system"})
    operator.sees(active, "service-down", name_of(active))  # from a member that may know only the number of services
    found, = wait_for(lambda: operator.doctor(other, "service-down"), LIMIT, "doctor to name the service")
    expect(operator.run(other, *COMMAND.findall(found["Remedy"])) == "somebody", "the holder")
    wait_for(lambda: len(operator.doctor(other, "service-missing") or []) == 2, 10, "doctor to name both other members")
    wait_for(lambda: operator.cli.run(active, "ha", "transfer", name_of(other))[0] == 0, 20, "a switchover", step=0.5)
    operator.run(other, *operator.sees(other, "service-nowhere", name_of(other)))
    operator.sees_end(other, "service-nowhere")
    file.unlink()
    operator.sees_end(other, "service-missing")


def test_backups(place, operator):
    clock = Clock(operator.clock_shift, place.path)
    node = place.node().start(wrapper=clock.wrapper)
    for words in ("--if-named", "--max-age 1h --name nightly"):
        done = operator.shell(node, f"holdfast backup run {place.path}/backup --once {words} --hooks {place.path}/none")
        expect(done.returncode == 0, done.stderr)
    clock.set(3)
    operator.run(node, *operator.sees(node, "backup-missing"), NAME="nightly")
    operator.sees_end(node, "backup-missing")
    operator.run(node, *operator.sees(node, "backup-old"))
    operator.sees_end(node, "backup-old")
    other = place.node("other", extra=["--drp-id", "other"]).start()
    other.client().call("POST", "profiles", {"Name": "data"})
    timer = f"holdfast backup run {place.path}/backup --once --every-member --auto-archive --hooks {place.path}/none"
    expect(operator.shell(other, timer).returncode == 1, "another cluster's backup was displaced")
    operator.run(other, *operator.sees(other, "backup-other-cluster", "other"), DIR=f"{place.path}/backup")
    expect(operator.shell(other, timer).returncode == 0, "the timer did not continue")
    operator.sees_end(other, "backup-other-cluster")


def test_space(place, operator):
    node = place.node(extra=["--memory-budget", "1MiB", "--drp-id", "small"]).start()
    node.client().call("PUT", "kv/large", bytes(650_000), OCTETS)
    operator.run(node, *operator.sees(node, "space-low", "small"), KEY="large")
    operator.sees_end(node, "space-low")


def test_links(place, operator):
    """test_diagnosis.py raises the findings about links, which needs root."""
    active, other, _ = roles(formed(place))
    expect(re.search(rf"{name_of(other)} +up ", operator.run(active, "holdfast console links")), "the matrix of links")


def test_every_command_was_run(holdfastd, holdfast, clock_shift):
    """First runs the cases that were not selected."""
    cases = [case for name, case in globals().items() if name.startswith("test_") and case is not test_every_command_was_run]
    for case in (case for case in cases if case not in begun):
        with Workplace(holdfastd, holdfast) as place:
            case(place, Operator(place, clock_shift))
    untried = [command for command in commands_in_sources() if not any(one.startswith(command) for one in ran)]
    expect(not untried, f"no case runs these commands of remedies: {untried}")
