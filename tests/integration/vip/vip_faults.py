"""The virtual address under faults: who holds it at every sample, and when a client's writes succeed again
(VIP-01..07, -09, -15, -16, TRB-03, TRB-04, PRE-11).

    vip_faults.py DAEMON [--ipv6 | --script | --guard]      the short sets of tools/test.sh
    vip_faults.py DAEMON --part faults|recovery|contract    a third of the set that runs without options
    vip_faults.py DAEMON --several            three virtual IPs on two links; also with --guard, --random and --measure
    vip_faults.py DAEMON --network-lock       holds a lock of the whole kernel: no other test may run meanwhile
    vip_faults.py DAEMON --random N               N random faults in a row on five members
    vip_faults.py DAEMON --measure [--guard] [--trials N] [--json FILE]   every fault N times: gaps, how long nobody
                                              or more than one had the address; --guard: of daemon, guard and keeper
    vip_faults.py DAEMON --serve              trials as the bench asks for them: a fault's name a line, JSON back
    vip_faults.py DAEMON --timing PRESET      with --part faults, --random, --measure or --serve
"""
import argparse
import json
import os
import pathlib
import random
import shutil
import signal
import statistics
import tempfile
import time

import _paths  # noqa: F401
from cluster_tools import expect
from failover_phases import failover_phases
from harness import Workplace, wait_for
from timing import SOAK, figure, sized
from vip_actions import FAULTS, GUARD_FAULTS, IPV6_FAULTS, KERNEL_LIFETIME, TWO_FAULTS, trial
from vip_contract import (AddressChanges, check_after_setup, check_one_certificate, check_open_ports,
                          check_present_at_take_over, check_script_alone)
from vip_rig import Rig, VipCluster, Watch, Writer, serve_trials, sh
from vip_tickets import check_refused_tickets, check_second_path
from vip_told import check_address_in_use, check_events, check_told_everywhere
from vip_writers import WriterSamples

# A measured trial begins in a healthy cluster, as keepalived's do: a member that just came back may not vote for one
# election timeout. The tests do not wait.
SETTLE = 1.5
LONGEST_GAP = 2.5  # s without a write: a lease, the longest silence before an election, and one vote that is split
# In the gate other tests share the CPU, and a stall must not start an election.
GATE_LEASE_MS = 1600
LEASE_MS = {"lan": 190, "default": 400, "wan": 2500}
GATE_TIMING = ["--heartbeat", "200ms", "--election-timeout", "2s", "--lease", f"{GATE_LEASE_MS}ms"]
NETWORK_LOCK = "network lock held"
FLOOD = "20,000 claims/s"


def check_never_two(cluster):
    watch = cluster.watch
    for name in FAULTS:
        began = time.monotonic()
        gap, overlap, moments, _ = trial(cluster, watch, cluster.writer, name)
        limit = KERNEL_LIFETIME if name in TWO_FAULTS else 0.0
        print(f"{name}: next write after {gap * 1000:.0f} ms, two holders {overlap * 1000:.0f} ms "
              f"({time.monotonic() - began:.1f} s)", flush=True)
        expect(overlap <= limit, f"{name}: two nodes held the address for {overlap:.3f} s: {moments}")
        figure(f"vip, {name}: until the next write", gap, at_most=LONGEST_GAP)


def check_guard(cluster, watch, names):
    """One fault of guard, keeper or kernel: one host at most has the address, and one has it again afterwards."""
    for name in names:
        began = time.monotonic()
        gap, overlap, moments, _ = trial(cluster, watch, cluster.writer, name)
        unheld = watch.unheld(began)
        print(f"{name}: next write after {gap * 1000:.0f} ms, not on one host alone for {unheld * 1000:.0f} ms "
              f"({time.monotonic() - began:.1f} s)", flush=True)
        expect(overlap == 0, f"{name}: two nodes held the address for {overlap:.3f} s: {moments}")
        figure(f"vip, {name}: until one node alone holds the address", unheld, at_most=2)


def check_status(cluster):
    active = cluster.active()
    status = active.vip_status()
    expect(status["Holding"] and status["Holder"] == status["ConsensusID"], f"vip status: {status}")
    expect(status["LeaseLeftMs"] > 0 and status["Guard"]["Ready"], f"vip status: {status}")
    expect(status["LastAnnouncementAgoMs"] >= 0, f"vip status: {status}")
    for node in cluster.nodes:
        if node is not active:
            passive = node.vip_status()
            expect(not passive["Holding"] and passive["Holder"] == status["ConsensusID"], f"{passive}")


def check_strays(cluster):
    """VIP-04: the address by hand on a node that is not the active one."""
    active = cluster.active()
    other = next(node for node in cluster.nodes if node is not active)
    sh(f"ip -n {cluster.rig.ns(other.k)} addr add {cluster.rig.cidr} dev c0")
    for cidr, link in cluster.rig.extra.items():
        sh(f"ip -n {cluster.rig.ns(other.k)} addr add {cidr} dev {link}")
    wait_for(lambda: cluster.rig.holders() == [active.k], 3, "the stray address to be removed")
    wait_for(lambda: other.vip_status()["Counters"]["Strays"] >= 1, 1, "the stray to be counted")


def check_actor_killed(cluster):
    """A new life of the vip actor adopts what the guard holds: the address does not blink."""
    def holding(node):
        try:
            return node.vip_status()["Holding"]
        except AssertionError:  # 503: being restarted
            return False
    for _ in range(5):
        active = cluster.active()
        term, moment = active.vip_status()["Epoch"], time.monotonic()
        active.client().call("POST", "system/actors/vip/kill", {})
        wait_for(lambda: holding(active), 5, "the new actor to know that the address is held")
        seen = [row for row in cluster.watch.changes() if row[0] > moment]
        if active.vip_status()["Epoch"] == term:
            return expect(not seen, f"the address blinked with the actor: {seen}")
    raise AssertionError("an election came between each time, so nothing was shown")


def check_term(cluster):
    """TRB-04: gone before the process is."""
    node = cluster.active()
    stopped = node.count_stops()
    node.signal(signal.SIGTERM)
    node.wait_stopped(stopped)
    expect(node.k not in cluster.rig.holders(), "TRB-04: the address outlived the process")
    node.finish(stopped)
    node.start()
    cluster.active()


def check_guard_given_up(cluster):
    """VIP-10: a guard that hangs and is not replaced is a reason to hand over, once the kernel has dropped the address;
    without its keeper the daemon asks to be started again."""
    first, began = cluster.active(), time.monotonic()
    others = {node.k for node in cluster.nodes if node is not first}
    guard, keeper = first.guard()
    for pid in (keeper, guard):
        os.kill(pid, signal.SIGSTOP)
    try:
        wait_for(lambda: others & set(cluster.rig.holders()), 15, "another holder")
        expect("does not respond" in first.vip_status()["Trouble"], f"{first.vip_status()}")
    finally:
        for pid in (guard, keeper):  # the keeper last, because it kills a silent guard
            os.kill(pid, signal.SIGCONT)
    wait_for(lambda: not first.vip_status()["Trouble"], 15, "the first one to be fit again")
    for whole in (False, True):
        second = cluster.active()
        guard, keeper = second.guard()
        for pid in (keeper, guard) if whole else (keeper,):
            os.kill(pid, signal.SIGKILL)
        expect(second.wait_end(20) == 76, f"exit code {second.process.returncode}")
        second.start()
    cluster.active()
    overlap, moments = cluster.watch.overlap(since=began)
    expect(overlap == 0, f"two nodes held the address for {overlap:.3f} s: {moments}")


def check_late_interface(cluster):
    """VIP-15: a member whose VirtInterface is not there when it starts is a member; it carries the address once it can."""
    active = cluster.active()
    late, third = (node for node in cluster.nodes if node is not active)
    late.terminate()
    late_ns = f"ip -n {cluster.rig.ns(late.k)} link set"
    sh(f"{late_ns} c0 down && {late_ns} c0 name later && {late_ns} later up")
    late.start()
    wait_for(lambda: "interface c0 is missing" in late.vip_status()["Trouble"], 10, "the trouble to be named")
    third.terminate()
    active = cluster.active()
    active.client().call("POST", "profiles", {"Name": "by-two"})  # with its vote alone
    own = "/api/v3/profiles/by-two?consistency=local"
    wait_for(lambda: late.client().request("GET", own)[0] == 200, 2, "the member to follow")
    third.start()
    sh(f"{late_ns} later down && {late_ns} later name c0 && {late_ns} c0 up")
    wait_for(lambda: not late.vip_status()["Trouble"], 10, "the member to be fit once the link is there")
    cluster.active()


def check_own_address(cluster):
    """VIP-15: Linux takes the IPv6 addresses off a link that is set down. Until somebody puts its own on again a member
    gets no virtual one: nobody would be answered."""
    active = cluster.active()
    bare = next(node for node in cluster.nodes if node is not active)
    link = f"ip -n {cluster.rig.ns(bare.k)} link set c0"
    sh(f"{link} down && {link} up")
    wait_for(lambda: "no address of its own" in bare.vip_status()["Trouble"], 10, "the trouble to be named")
    for _ in range(2):
        cluster.active().client().call("POST", "system/passive")
        expect(cluster.active() is not bare, "VIP-15: the role went to a member that cannot answer anybody")
    sh(f"ip -n {cluster.rig.ns(bare.k)} addr add fd77::1{bare.k}/64 dev c0 nodad")
    wait_for(lambda: not bare.vip_status()["Trouble"], 10, "the member to be fit once it has its address")


def check_all_links_down(cluster):
    """VIP-15: nobody is better off, so nobody hands over (an election for want of heartbeats is no matter)."""
    def handed_over():
        return sum(node.log_text().count("event=hand_over ") for node in cluster.nodes)
    active = cluster.active()
    before = handed_over()
    # The active member's link goes last and returns first, so that no other is better off in between.
    nodes = sorted(cluster.nodes, key=lambda node: node is active)
    for node in nodes:
        cluster.rig.port(node.k, "c0", "down")
    time.sleep(2.5)  # five times what a member takes to hand over when another is better off
    for node in reversed(nodes):
        cluster.rig.port(node.k, "c0", "up")
    cluster.active()
    wait_for(lambda: not any(node.vip_status()["Trouble"] for node in cluster.nodes), 20, "every link to have settled")
    expect(handed_over() == before, "VIP-15: the role was handed over though no link was up")


def check_refusals(cluster):
    """SEL-06, CFG-07, -08, -20, VIP-14: before anything is formed."""
    node = cluster.node(1)
    before = (node.root / "ha-state.json").read_bytes()
    everybodys = cluster.workplace.path / "everybodys"
    everybodys.write_text("#!/bin/sh\n")
    everybodys.chmod(0o777)
    for change, text in [({"VirtAddr": cluster.rig.vip}, "prefix"), ({"VirtInterface": "nope"}, "not an interface"),
                         ({"VirtInterface": ""}, "VirtInterface is missing"),
                         ({"VirtInterface": "r0"}, "not in any subnet"),
                         ({"VirtAddr": "10.88.0.11/24"}, "consensus address"),
                         ({"VirtAddr": "10.77.0.11/24"}, "address of this server itself"),
                         ({"VirtInterfaceScript": "/no/such/script"}, "/no/such/script cannot be run: No such file"),
                         ({"VirtInterfaceScript": str(everybodys)}, "is writable by non-root users"),
                         ({"LoadBalanced": True, "VirtAddr": "10.77.0.200"}, "VirtInterface"),
                         ({"LoadBalanced": True, "VirtAddr": "10.77.0.11", "VirtInterface": ""}, "on this host")]:
        status, _, data = node.client().request("POST", "/api/v3/system/consensus/enroll",
                                                          cluster.body(node, **change))
        expect(status == 422 and text in data.decode(), f"{change}: {status} {data[:300]!r}")
    client = cluster.rig.client
    mac = json.loads(sh(f"ip -n {client} -j link show c0"))[0]["address"]
    sh(f"ip -n {client} addr add {cluster.rig.cidr} dev c0")
    try:
        status, _, data = node.client().request("POST", "/api/v3/system/consensus/enroll", cluster.body(node))
        expect(status == 422 and mac in data.decode() and "Force" in data.decode(),
               f"an address that another host has: {status} {data[:300]!r}")
        expect((node.root / "ha-state.json").read_bytes() == before, "SEL-07")
        cluster.enroll(node, Force=True)  # the operator insists
    finally:
        sh(f"ip -n {client} addr del {cluster.rig.cidr} dev c0")


def check_pause(cluster):
    """After a pause a former active answers nothing of its own before a quorum confirmed it."""
    active = cluster.active()
    sent = active.client()
    sent.call("POST", "profiles", {"Name": "paused", "Description": "old"})
    active.signal(signal.SIGSTOP)
    others = [node for node in cluster.nodes if node is not active]

    def write():
        for node in others:
            try:
                if node.client(timeout=5).request("PUT", "/api/v3/profiles/paused",
                                                  {"Name": "paused", "Description": "new"})[0] < 300:
                    return True
            except OSError:
                pass
        return False
    try:
        wait_for(write, 10, "a write on the new active")
        import threading
        answers = []

        def ask(method, path, body=None, headers=None):
            try:
                status, _, data = active.client().request(method, path, body, headers)
                answers.append((method, path, status, data))
            except Exception as error:  # no answer is an honest one
                answers.append((method, path, 0, str(error).encode()))
        profile = "/api/v3/profiles/paused"
        over_old = json.dumps([{"op": "test", "path": "/Description", "value": "old"},
                               {"op": "replace", "path": "/Description", "value": "late"}])
        questions = [("GET", profile), ("GET", profile), ("GET", "/health/active"), ("GET", "/health/active"),
                     ("GET", "/api/v3/info"), ("PATCH", profile, over_old), ("PATCH", profile, over_old)]
        askers = [threading.Thread(target=ask, args=question) for question in questions]
        for asker in askers:
            asker.start()
        wait_for(lambda: active.unread() >= len(askers), 5, "the questions to wait at the stopped process")
    finally:
        active.signal(signal.SIGCONT)
    for asker in askers:
        asker.join()
    expect(len(answers) == len(questions), f"{answers}")
    for method, path, status, data in answers:
        if method == "PATCH":
            expect(status >= 400 or status == 0, f"a write over a state that is gone was acknowledged: {status} {data!r}")
        elif path == profile:
            expect(status != 200 or b'"new"' in data, f"a stale read after a pause: {status} {data!r}")
        elif path == "/health/active":
            expect(status != 200, "a balancer was told that the former active is active")
        else:
            expect(b'"ha_is_active":true' not in data, "info of a former active says that it is active")
    cluster.active(30)


SCRIPT = """#!/bin/sh
me=$(ip -o -4 addr show r0 | sed 's/.*10[.]88[.]0[.]1\\([0-9]\\).*/\\1/')
echo "$me $# $1 $2 $3" >>{folder}/calls
[ "$1" != remove ] || [ ! -e {folder}/slow-$me ] || sleep 1
[ ! -e {folder}/refuse-$me ] || {{ echo "no address today" >&2; exit 3; }}
case $1 in
  add) ip addr replace "$3" dev "$2" ;;
  remove) ip addr del "$3" dev "$2" 2>/dev/null || true ;;
esac
"""


def check_script(cluster, folder):
    """VIP-08..11: the script instead of the kernel calls, and what its failure leads to; OBS-05: the observer votes
    in every hand-over and never runs `add`."""
    calls = folder / "calls"
    active = cluster.active()
    expect(f"{active.k} 3 add c0 {cluster.rig.cidr}" in calls.read_text(), f"VIP-08: {calls.read_text()}")
    words = {line.split()[2] for line in calls.read_text().splitlines()}
    expect(words <= {"add", "remove"}, f"CFG-12: {words}")
    active.signal(signal.SIGKILL)
    active.process.wait()
    wait_for(lambda: f"{active.k} 3 remove c0 {cluster.rig.cidr}" in calls.read_text(), 5,
             "the guard of the killed daemon to run the script")
    wait_for(lambda: any(k != active.k for k in cluster.rig.holders()), 10, "another holder")
    active.start()
    second = cluster.active()
    others = [node for node in cluster.nodes if node not in (second, cluster.node(4))]
    (folder / f"refuse-{others[0].k}").touch()
    stopped = second.count_stops()
    second.signal(signal.SIGTERM)
    second.finish(stopped)
    wait_for(lambda: cluster.rig.holders() == [others[1].k], 20, "VIP-10: the holder to be the one whose script works")
    second.start()
    (folder / f"refuse-{others[0].k}").unlink()
    cluster.active()
    lines = calls.read_text().splitlines()
    expect(any("add" in line for line in lines) and not any(line.startswith("4 ") and " add " in line for line in lines),
           f"OBS-05: {lines}")


def check_slow_script(cluster, folder):
    """VIP-03: the role waits for a `remove` that takes its time, and says so."""
    first, began = cluster.active(), time.monotonic()
    (folder / f"slow-{first.k}").touch()
    first.client().call("POST", "system/consensus/transfer", {})
    expect("event=hand_over_waits" in first.log_text(), "the hand-over says that it waits")
    expect(cluster.active() is not first, "the role was handed over")
    (folder / f"slow-{first.k}").unlink()
    overlap, moments = cluster.watch.overlap(since=began)
    expect(overlap == 0, f"two nodes held the address for {overlap:.3f} s: {moments}")


def check_script_guard_hangs(cluster):
    """What a script put on stays while the guard hangs: so does the role, and nobody else takes the address."""
    active, began = cluster.active(), time.monotonic()
    guard, keeper = active.guard()
    for pid in (keeper, guard):
        os.kill(pid, signal.SIGSTOP)
    try:
        wait_for(lambda: "does not respond" in active.vip_status()["Trouble"], 5, "the trouble to be named")
        time.sleep(3)  # longer than the kernel's lifetime, which guards nothing here
        cluster.writer.wait_after(time.monotonic(), 1)
        expect(cluster.rig.holders() == [active.k], f"held by {cluster.rig.holders()}, not by {active.k}")
    finally:
        for pid in (guard, keeper):  # the keeper last, because it kills a silent guard
            os.kill(pid, signal.SIGCONT)
    wait_for(lambda: not active.vip_status()["Trouble"], 15, "the node to be fit again")
    cluster.active()
    overlap, moments = cluster.watch.overlap(since=began)
    expect(overlap == 0, f"two nodes held the address for {overlap:.3f} s: {moments}")


def random_faults(cluster, watch, count, seed, seconds, folder):
    """At every sample at most one holder and at most one writer; every acknowledged write is there in the end."""
    print(f"random faults: seed {seed}", flush=True)
    dice, first = random.Random(seed), time.monotonic()
    single = [name for name in FAULTS if name not in TWO_FAULTS]
    with WriterSamples(cluster, folder) as samples:
        wait_for(samples.rows, 5, "a sample of the first writer")
        for number in range(count):
            if time.monotonic() - first > seconds:
                count = number
                break
            name = dice.choice(single)
            victim = dice.choice(cluster.nodes) if dice.random() < 0.3 else cluster.active(60)
            if name == "address deleted" and victim is not cluster.active(60):
                continue
            began = time.monotonic()
            undo = FAULTS[name](cluster, victim)
            time.sleep(dice.uniform(0.05, 1.5))  # how long the fault lasts
            undo()
            wait_for(victim.ready, 40, f"node {victim.k} after {name}")
            cluster.active(60)
            overlap, moments = watch.overlap()
            print(f"{number} {name} on {victim.k}: {time.monotonic() - began:.1f} s", flush=True)
            expect(overlap == 0, f"{number} {name}: two nodes held the address: {moments}")
            samples.check()
        wait_for(lambda: len(samples.check()) > 3 * count, 5, "enough samples of writers")
        rows = samples.check()
    writers = {(row[0], row[1]) for row in rows}
    expect(len(rows) > 3 * count and len(writers) > 1, f"too few samples of writers: {len(rows)} {writers}")
    print(f"{len(rows)} writes acknowledged by the member asked, {len(writers)} times another one wrote; never two",
          flush=True)


def check_writes(cluster, writer):
    numbers = {number for _, number in writer.acknowledged()}
    client = cluster.active().client()
    have = {row["Name"] for row in client.call("GET", "profiles")}
    lost = [number for number in numbers if f"w-{number}" not in have]
    expect(not lost, f"CON-04: {len(lost)} of {len(numbers)} acknowledged writes are lost: {lost[:5]}")
    print(f"{len(numbers)} acknowledged writes, all there", flush=True)


def one_trial(cluster, watch, name):
    cluster.active(60)
    time.sleep(SETTLE)
    # A member that could not put the address on is not trusted with it for ten seconds.
    wait_for(lambda: not any(node.vip_status()["Trouble"] for node in cluster.nodes), 20, "every member to be fit")
    began = time.monotonic()
    gap, overlap, _, _ = trial(cluster, watch, cluster.writer, name)
    return {"gap_ms": 1000 * gap, "two_holders_ms": 1000 * overlap, "not_one_holder_ms": 1000 * watch.unheld(began),
            "phases": failover_phases(cluster, cluster.fault_at, cluster.writer) if name == "silent cut" else {}}


def measure(cluster, watch, trials, out, names):
    rows = {}
    for name in names:
        done = [one_trial(cluster, watch, name) for _ in range(trials)]
        gaps = [one["gap_ms"] for one in done]
        row = rows[name] = {"trials": trials, "gap_ms_median": statistics.median(gaps), "gap_ms_worst": max(gaps),
                            "two_holders_ms_worst": max(one["two_holders_ms"] for one in done),
                            "not_one_holder_ms_worst": max(one["not_one_holder_ms"] for one in done),
                            "gaps_ms": [round(g, 1) for g in gaps]}
        print(f"{name:20} median {row['gap_ms_median']:7.0f} ms  worst {row['gap_ms_worst']:7.0f} ms  "
              f"two holders at worst {row['two_holders_ms_worst']:5.0f} ms, not one alone "
              f"{row['not_one_holder_ms_worst']:5.0f} ms", flush=True)
    if out:
        pathlib.Path(out).write_text(json.dumps(rows, indent=2) + "\n")


def serve(cluster, watch):
    """Idle between trials: what is measured meanwhile is somebody else."""
    def run(name):
        cluster.writer.resume()
        try:
            return one_trial(cluster, watch, name)
        finally:
            cluster.writer.pause()
    cluster.writer.pause()
    serve_trials(run)


PARTS = {
    "faults": (check_after_setup, check_status, check_never_two),
    "recovery": (check_strays, check_actor_killed, check_term, check_refused_tickets, check_second_path,
                 check_guard_given_up, check_late_interface, check_all_links_down),
    "contract": (check_pause, check_events, check_told_everywhere, check_address_in_use, check_present_at_take_over,
                 check_open_ports, check_one_certificate),
}


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("daemon")
    parser.add_argument("--random", type=int, default=0)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--for", type=float, default=float("inf"), dest="seconds", help="no further random fault after so many")
    parser.add_argument("--measure", action="store_true")
    parser.add_argument("--serve", action="store_true")
    parser.add_argument("--trials", type=int, default=20)
    parser.add_argument("--json")
    parser.add_argument("--ipv6", action="store_true")
    parser.add_argument("--script", action="store_true")
    parser.add_argument("--guard", action="store_true")
    parser.add_argument("--several", action="store_true")
    parser.add_argument("--network-lock", action="store_true")
    parser.add_argument("--part", choices=PARTS)
    parser.add_argument("--timing", choices=LEASE_MS)
    args = parser.parse_args()
    parts = [args.part] if args.part else ["faults"] if args.several else PARTS
    gate = not (SOAK or args.timing or args.measure or args.serve or args.random or args.network_lock)
    with Rig(5 if args.random else 4 if args.script else 3, ipv6=args.ipv6) as rig, Workplace(os.path.abspath(args.daemon)) as workplace:
        if args.several:
            rig.use_several()
        cluster = VipCluster(rig, workplace, GATE_TIMING if gate else ["--timing", args.timing] if args.timing else ())
        cluster.lease_ms = GATE_LEASE_MS if gate else LEASE_MS[args.timing or "default"]
        if not (args.measure or args.serve):
            cluster.prioritise()
        script = pathlib.Path(tempfile.mkdtemp(dir="/run", prefix="holdfast-test-")) / "move-address"
        if args.script:  # not in the workplace: others could write there
            script.parent.chmod(0o755)
            script.write_text(SCRIPT.format(folder=workplace.path))
            script.chmod(0o755)
        elif "contract" in parts and not (args.random or args.measure or args.serve or args.ipv6 or args.guard
                                          or args.network_lock):
            cluster.node(1).start()
            check_refusals(cluster)
            cluster.node(1).terminate()
        cluster.form(str(script) if args.script else "", observers=(4,) if args.script else ())
        cluster.active()
        watch = cluster.watch = Watch(rig, workplace.path / "holders.jsonl")
        writer = cluster.writer = Writer(rig, workplace.path / "writes.jsonl", paced=gate)
        try:
            if args.measure:
                single = [name for name in FAULTS if name.startswith("SIG") and "both" not in name]
                of_guard = IPV6_FAULTS if args.ipv6 else [*single, *GUARD_FAULTS]
                measure(cluster, watch, args.trials, args.json, of_guard if args.guard else FAULTS)
            elif args.guard:
                left_out = sized({NETWORK_LOCK, FLOOD}, {NETWORK_LOCK})
                check_guard(cluster, watch, [name for name in GUARD_FAULTS if name not in left_out])
            elif args.network_lock:
                check_guard(cluster, watch, [NETWORK_LOCK])
            elif args.serve:
                serve(cluster, watch)
            elif args.random:
                random_faults(cluster, watch, args.random, args.seed, args.seconds, workplace.path)
            elif args.script:
                with AddressChanges(cluster) as changes:
                    check_script(cluster, workplace.path)
                    check_slow_script(cluster, workplace.path)
                    check_script_guard_hangs(cluster)
                check_script_alone(cluster, workplace.path / "calls", changes)
            elif args.several:
                cluster.settle()
                check_never_two(cluster)
                check_strays(cluster)
            elif args.ipv6:
                for name in ("SIGKILL daemon", "SIGSTOP daemon", "link set down", "address deleted"):
                    gap, overlap, moments, _ = trial(cluster, watch, writer, name)
                    print(f"IPv6, {name}: next write after {gap * 1000:.0f} ms", flush=True)
                    expect(overlap == 0, f"{name}: two holders {moments}")
                check_own_address(cluster)
                check_guard(cluster, watch, IPV6_FAULTS)
            else:
                for check in (check for part in parts for check in PARTS[part]):
                    cluster.settle()
                    began = time.monotonic()
                    check(cluster)
                    print(f"{check.__name__}: {time.monotonic() - began:.1f} s", flush=True)
        finally:
            writer.stop()
            watch.stop()
            shutil.rmtree(script.parent)
        check_writes(cluster, writer)


if __name__ == "__main__":
    main()
