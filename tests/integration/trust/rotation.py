"""The cluster's trust roots and its token replace themselves: by age, when an operator asks, and at once when they are
distrusted. Clients notice nothing, no leader changes, and a clock that is wrong does no harm (TLS-03 to TLS-06, TLS-12,
TOK-02, TOK-03, TOK-04, TOK-07, HST-22).

usage: rotation.py HOLDFASTD CLOCK_SHIFT.SO                            the stories below, each once
       rotation.py HOLDFASTD --rotations N [--for SECONDS] [--seed N]  so many under load, a rotation each 5 s
"""
import argparse
import base64
import json
import re
import subprocess
import threading
import time

import _paths  # noqa: F401
from cluster_harness import TRANSPORT, Cluster
from cluster_tools import expect, peers, term_of
from harness import BASIC, USER, Workplace, need_program, wait_for
from pair_tools import metric
from peer_links import Authority, meet
from steady import STEADY_ACTIVE
from timing import figure, sized
from trust_tools import (DAY, agreed_roots, ask_rotation, number_of, numbers_of, own_clocks, serves_all,
                         wait_signs)
from websocket_client import WebSocket
from workload import faultless_load

QUICK = ("--root-rotation", "5s", "--root-life", "15s", "--certificate-life", "10s", "--token-rotation", "5s")
ENOUGH_ROTATIONS, ENOUGH_SECONDS = 50, 300  # less tells nothing about the slowest writes
SLOWER = 1.1  # times as long as without rotations may the slowest writes take
NOISE = 0.002  # s: two equal runs differ by so much


def life_of(root):
    """Seconds between the two dates of a certificate (base64 DER)."""
    shown = subprocess.run(["openssl", "x509", "-inform", "DER", "-noout", "-dates", "-dateopt", "iso_8601"],
                           input=base64.b64decode(root), capture_output=True, check=True).stdout.decode()
    begins, ends = (time.mktime(time.strptime(line.split("=")[1], "%Y-%m-%d %H:%M:%SZ")) for line in shown.splitlines())
    return ends - begins


def seasons(cluster, clocks):
    """TLS-03, TLS-04, TLS-05: each month a new root signs; old ones are believed until they end."""
    before, lengths = agreed_roots(cluster), []
    expect(len(before) == 1, "a new cluster has one root")
    for month in range(1, 5):
        for clock in clocks.values():
            clock.set(31 * month)
        began = time.monotonic()
        now = wait_signs(cluster, number_of(before[0]), 20)
        print(f"TLS-04: month {month}: {len(now)} roots after {time.monotonic() - began:.1f} s", flush=True)
        expect(number_of(now[0]) == number_of(before[0]) + 1, "one new root a month")
        expect(life_of(now[0]) == 90 * DAY, "TLS-03: a root lives for three months")
        expect(now[1] == before[0], "TLS-05: the one that signed before is still believed")
        lengths.append(len(now))
        before = now
    expect(lengths == [2, 3, 3, 3], f"TLS-05: lists of 2, 3, 3 and 3 roots, not {lengths}")


def asked_for(cluster):
    """TLS-04: an operator asks for a rotation, on an active member and on a passive one."""
    active = cluster.active()
    for node in (active, next(one for one in cluster.nodes if one is not active)):
        before = agreed_roots(cluster)
        answer = ask_rotation(node)
        expect(answer["Done"] and answer["Phase"] == "steady" and not answer["Behind"], f"it is complete: {answer}")
        after = wait_signs(cluster, number_of(before[0]), 5)
        expect(after[1] == before[0], "a new root signs, the old one is believed")
        rows = wait_for(lambda: believed_by_all(cluster, node), 5, "all members to believe the new root")
        expect(rows[0]["Number"] == answer["Root"] == number_of(after[0]) and rows[0]["Signs"], f"who signs: {rows}")
        expect("Key" not in json.dumps(rows), "no key is shown")


def believed_by_all(cluster, node):
    rows = node.client().call("GET", "system/consensus/roots")
    return rows if len(rows[0]["BelievedBy"]) == len(cluster.nodes) else None


def distrusted(cluster, folder, today):
    """HST-22: earlier roots go at once, everywhere, and vouch for nobody any more (TLS-02)."""
    before, source = agreed_roots(cluster), f"{cluster.net}.100"
    kept = Authority(folder, "kept", cluster.nodes[0].state_file()["Roots"][0])
    hours = today * 24  # that the members' clocks are ahead
    shown = kept.issue("late", "550e8400-e29b-41d4-a716-446655440000", source, hours - 1, hours + 23)
    expect(meet(cluster.nodes[0], cluster.consensus_port, source, shown) == "open", "until then the root vouches")
    began = time.monotonic()
    answer = ask_rotation(cluster.nodes[1], Now=True)
    after = wait_for(lambda: (now := agreed_roots(cluster)) and len(now) == 1 and now, 15, "one root to be left")
    took = time.monotonic() - began
    expect(answer["Done"] and after[0] not in before, f"it is complete, and the root is a new one: {answer}")
    figure("trust: distrusted roots removed from all members", took, at_most=2)
    for node in cluster.nodes:  # links run on another thread, and hear of the roots after these are in the file
        wait_for(lambda n=node: meet(n, cluster.consensus_port, source, shown) not in ("open", "answered"), 0.5,
                 f"TLS-02: {node.address} to refuse a certificate of an earlier root", step=0.5)


def tokens_end(cluster):
    """TOK-04: every API token of before is refused by every member; passwords still work."""
    bearer = f"Bearer {cluster.nodes[0].client().call('GET', f'users/{USER}/token')['Token']}"
    ours = f"Bearer {cluster.nodes[0].state_file()['Token']}"

    def statuses(authorization):
        return [node.client(authorization=authorization).request("GET", "/api/v3/profiles")[0] for node in cluster.nodes]
    expect(statuses(bearer) == [200] * 3, "the token is good on each member")
    shown = lambda: peers(cluster.active())[0]["ClusterFingerprint"]
    before = shown()
    ask_rotation(cluster.nodes[2], Tokens=True)
    began = time.monotonic()
    wait_for(lambda: statuses(bearer) + statuses(ours) == [403] * 6, 5, "TOK-04: earlier tokens to be refused")
    figure("trust: revoked tokens refused by all members", time.monotonic() - began, at_most=1)
    expect(statuses(BASIC) == [200] * 3, "passwords still work")
    wait_for(lambda: shown() not in ("", before), 10, "the cluster to show a certificate whose key nobody had before")


def day_off(cluster, clock, node, days):
    """TLS-12: a member whose clock is a day off comes back as ever; who looks is told."""
    clock.go_wrong(days)
    node.terminate()
    node.start(wait=False)
    wait_for(lambda: serves_all(node), 10, f"a member whose clock is {days:+} days off to be back")
    offset = re.compile(r"^holdfast_peer_clock_offset_seconds\{[^}]*\} (\S+)$", re.M)

    def told():
        text = cluster.active().client().request("GET", "/metrics")[2].decode()
        return any(abs(float(found) - days * DAY) < 60 for found in offset.findall(text))
    wait_for(told, 15, "the active to tell of the clock", step=0.2)


def days_off(clock, node, days):
    """TLS-12: three days off it is refused, with both dates; put right it comes back."""
    clock.go_wrong(days)
    node.terminate()
    marked = len(node.log_text())
    node.start(wait=False)
    both = r"(?:not valid before|expired on) (\d{4}-\S+ \S+) UTC (?:but|and) here it is (\d{4}-\S+ \S+) UTC"
    dates = wait_for(lambda: re.search(both, node.log_text()[marked:]), 15, "TLS-12: both dates in the log").groups()
    expect(not serves_all(node), f"a member that is {days} days off is refused")
    clock.go_wrong(0)
    began = time.monotonic()
    wait_for(lambda: serves_all(node), 15, "the member to be back once its clock is right")
    took = time.monotonic() - began
    print(f"TLS-12: refused with {' and '.join(dates)}; back {took:.1f} s after the clock was put right", flush=True)
    figure("trust: member serves after its clock is corrected", took, at_most=5)


def ahead_for_a_moment(cluster, clocks):
    """TLS-12: a running member whose clock was ahead while it made a certificate can be linked with at once. The two that
    are left need that link to elect."""
    active = cluster.active()
    ahead, other = [node for node in cluster.nodes if node is not active]
    clocks[ahead].go_wrong(5)
    wait_for(lambda: metric(ahead, "holdfast_certificate_ends_seconds", which="member") > time.time() + (clocks[ahead].today + 4) * DAY,
             5, "a certificate issued under the wrong clock", step=0.2)
    clocks[ahead].go_wrong(0)
    other.terminate()
    other.start()
    wait_for(lambda: serves_all(other), 5, "the other member to be back")
    active.kill()
    began = time.monotonic()
    cluster.active(seconds=10, without=(active,))
    print(f"TLS-12: linked after its clock was ahead: active after {time.monotonic() - began:.1f} s", flush=True)
    active.start()
    wait_for(lambda: serves_all(active), 10, "the member that was killed to be back")


def active_leaps(cluster, clocks):
    """TLS-12: the active's clock is a year ahead: it replaces no root, says so, and hands over; put back, nothing remains."""
    active, before = cluster.active(), agreed_roots(cluster)
    listener = WebSocket(active)
    listener.send("register trust.clock.*")
    listener.receive()
    clocks[active].go_wrong(365)
    event = listener.receive()
    expect((event["Type"], event["Action"]) == ("trust", "clock"), f"an event about the clock: {event}")
    wait_for(lambda: cluster.active() is not active, 20, "the role to leave the wrong clock")
    for node in set(cluster.nodes) - {active}:  # by its own clock, the new active member's certificate has expired
        cluster.put(node, f"while-a-clock-is-wrong-{node.address}", "x")
    expect(agreed_roots(cluster) == before, "no root was replaced")
    clocks[active].go_wrong(0)
    passive = next(node for node in cluster.nodes if node not in (active, cluster.active()))
    passive.terminate()
    passive.start()
    wait_for(lambda: serves_all(passive), 5, "a member to link with it again")
    wait_for(lambda: serves_all(active), 15, "the member to serve once its clock is right")
    expect(agreed_roots(cluster) == before, "nothing remains of it")
    listener.close()


def outdated_introduction(workplace):
    """A join with the roots of before a rotation is refused, and the error's remedy works."""
    cluster = Cluster(workplace, count=2, extra=STEADY_ACTIVE).start()
    first, second = cluster.nodes
    cluster.found(first)
    body = cluster.join_body(second)
    ask_rotation(first)
    status, _, text = second.client().request("POST", "/api/v3/system/consensus/enroll", body)
    expect(status == 422 and b"new introduction" in text and b"allow traffic" not in text, f"{status}: {text}")
    cluster.enroll(second)


def stories(daemon, library):
    need_program("openssl")
    with Workplace(daemon) as workplace:
        outdated_introduction(workplace)
    with Workplace(daemon) as workplace:
        cluster = Cluster(workplace, extra=STEADY_ACTIVE)
        clocks = own_clocks(library, workplace.path, cluster.nodes)
        cluster.form()
        elected = term_of(cluster.active())
        seasons(cluster, clocks)
        with faultless_load(cluster, pause=sized(0.05, 0.01)):
            asked_for(cluster)
            distrusted(cluster, workplace.path, clocks[cluster.nodes[0]].today)
        tokens_end(cluster)
        expect(term_of(cluster.active()) == elected, "TLS-06: no rotation costs the leader its place")
        active_leaps(cluster, clocks)
        passive = next(node for node in cluster.nodes if node is not cluster.active())
        day_off(cluster, clocks[passive], passive, 1)
        days_off(clocks[passive], passive, -3)
        ahead_for_a_moment(cluster, clocks)


class Callers:
    """Each member is called with the token that another holds, and for a while with the one before: never a 401 (TOK-02,
    TOK-03)."""

    OVERLAP = 3  # s, of the five that a replaced token is good for

    def __init__(self, cluster):
        self.cluster, self.ended = cluster, threading.Event()
        self.current_at = {}  # by token: when a member was last seen to hold it
        self.refused, self.seen = [], []
        self.thread = threading.Thread(target=self.run)

    def must_be_good(self, token):
        return time.monotonic() - self.current_at[token] < self.OVERLAP

    def run(self):
        clients = [node.client() for node in self.cluster.nodes]
        while not self.ended.wait(0.1):
            now = time.monotonic()
            token = self.cluster.nodes[len(self.seen) % len(clients)].state_file()["Token"]
            self.current_at[token] = now
            if token not in self.seen:
                self.seen.append(token)
            for client in clients:
                for held in filter(self.must_be_good, self.seen[-2:]):
                    client.authorization = f"Bearer {held}"
                    try:
                        status = client.request("GET", "/api/v3/profiles/none")[0]
                    except TRANSPORT as error:
                        status = repr(error)
                    expired = status in (401, 403) and not self.must_be_good(held)  # while the request was delayed
                    if status != 404 and not expired:
                        self.refused.append((client.address, self.seen.index(held), status))

    def __enter__(self):
        wait_for(lambda: all(node.state_file()["Token"].startswith("hf1.") for node in self.cluster.nodes), 15,
                 "the cluster's token to be an API token")
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        self.thread.join()


def token_follows(cluster):
    """TOK-07: a new token reaches ha-state.json of all members. Returns the seconds from the first to the last."""
    held = lambda: {node.state_file()["Token"] for node in cluster.nodes}
    before = held()
    wait_for(lambda: held() != before, 8, "a token to be replaced", step=sized(0.05, 0.001))
    began = time.monotonic()
    wait_for(lambda: len(held()) == 1 and held().isdisjoint(before), 5, "all members to hold the new one", step=sized(0.05, 0.001))
    return time.monotonic() - began


def side_by_side(daemon, rotating, seconds):
    """TLS-06: p99 of the writes of a cluster that replaces its roots, and of one beside it whose roots stay."""
    with Workplace(daemon) as workplace:
        steady = Cluster(workplace, extra=STEADY_ACTIVE).form()
        with faultless_load(rotating, pause=0.02) as changed, faultless_load(steady, pause=0.02) as usual:
            time.sleep(seconds)
    ours, theirs = changed.time(0.99), usual.time(0.99)
    print(f"TLS-06: p99 of {len(changed.written)} writes {ours * 1000:.1f} ms, beside it without rotations "
          f"{theirs * 1000:.1f} ms", flush=True)
    figure("trust: p99 of writes during root rotations", ours, at_most=theirs * SLOWER + NOISE)


def links_lost(cluster):
    return sum(node.log_text().count("peer_link_down") for node in cluster.nodes)


def many(daemon, count, seconds):
    """TLS-06, TOK-02, TOK-03: no leader changes, no request fails, no link ends."""
    end = time.monotonic() + seconds
    compare = count >= ENOUGH_ROTATIONS and seconds >= ENOUGH_SECONDS
    with Workplace(daemon) as workplace:
        cluster = Cluster(workplace, extra=[*QUICK, *STEADY_ACTIVE]).form()
        elected, lost = term_of(cluster.active()), links_lost(cluster)
        first, by_number = numbers_of(cluster.nodes[0])[0], {}
        with Callers(cluster) as callers, faultless_load(cluster, pause=sized(0.1, 0.02)) as writers:
            follows = token_follows(cluster)

            def rotated():
                for node in cluster.nodes:
                    for root in node.state_file()["Roots"]:
                        number = number_of(root["Data"][0])
                        expect(by_number.setdefault(number, root) == root, f"two roots have the number {number}")
                return numbers_of(cluster.nodes[0])[0] - first >= count or time.monotonic() > end
            wait_for(rotated, count * 8 + 20, f"{count} rotations", step=0.05)
            wait_for(lambda: len(callers.seen) > 1, 10, "the callers to use a second token")
        done = numbers_of(cluster.nodes[0])[0] - first
        print(f"TLS-06: {done} rotations under {len(writers.written)} writes, none failed", flush=True)
        print(f"TOK-02: {len(callers.seen)} tokens, no call was refused; a new one was on all members after {follows:.2f} s",
              flush=True)
        expect(done > 0 and len(callers.seen) > 1, "roots and tokens were replaced")
        expect(not callers.refused, f"TOK-02: {callers.refused[:3]}")
        figure("trust: new cluster token stored on all members", follows, at_most=1)
        expect(term_of(cluster.active()) == elected, "TLS-06: no rotation costs the leader its place")
        expect(links_lost(cluster) == lost, "TLS-06: no rotation ends a link")
        if compare:
            side_by_side(daemon, cluster, 60)
            away_through_five(cluster)


def away_through_five(cluster):
    """TOK-07: a passive that was off while five tokens came and went gets in."""
    passive = next(node for node in cluster.nodes if node is not cluster.active())
    passive.terminate()
    token = passive.state_file()["Token"]
    others, seen = [node for node in cluster.nodes if node is not passive], {token}

    def replaced():
        seen.add(others[0].state_file()["Token"])
        return len(seen) > 5
    wait_for(replaced, 60, "five tokens")
    passive.start(wait=False)
    wait_for(lambda: serves_all(passive) and passive.state_file()["Token"] == others[0].state_file()["Token"], 5,
             "TOK-07: the passive to be back with the present token")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("daemon")
    parser.add_argument("library", nargs="?")
    parser.add_argument("--rotations", type=int)
    parser.add_argument("--for", dest="seconds", type=float, default=3600)
    parser.add_argument("--seed", type=int, help="nothing is drawn here; every hunt gets one")
    given = parser.parse_args()
    if given.rotations:
        many(given.daemon, given.rotations, given.seconds)
    else:
        stories(given.daemon, given.library)
    print("rotation: done")


if __name__ == "__main__":
    main()
