"""Two nodes as the HA chapter starts them: the first copy, waiting for the active, wrong ids and tokens, a long way.

Covers SYN-04 to -06, SYN-15, CFG-05, CFG-10, CFG-11, TOK-05, HST-28, VER-06, LOG-02 and LOG-03.
"""
import os
import re

from cluster_tools import Cli, expect, quietly, url_of
from harness import USER, wait_for
from pair_links import Eavesdropper, LinkedPair
from pair_tools import (LIMIT, TOKEN, follows, has, names_on, shown, switch, wait_equal_logs, wait_role,
                        wait_whole, write)
from secret_search import holds
from standby_pair_tools import shows_lag
from timing import DEADLINE
from trust_tools import Clock

HOUR = 1 / 24  # days
PROGRESS = re.compile(r"standby_progress .*(?:bytes|entries)=(\d+) of=(\d+) percent=(\d+)")


def words(join=None, ha_id="pair", token=TOKEN):
    """The options of one node, as the chapter's drop-in file has them; with `join` those of a passive one."""
    out = ["--ha-enabled", "--ha-id", ha_id, "--ha-token", token, f"--ha-passive={str(bool(join)).lower()}"]
    return out + (["--ha-join", url_of(join) + "/"] if join else [])


def write_some(node, first, last):
    client = node.client()
    for number in range(first, last):
        client.call("POST", "profiles", {"Name": f"p{number}"})


def wait_logged(node, *texts):
    wait_for(lambda: all(text in node.log_text() for text in texts), 20, f"{node.root.name} to log {texts}")


def hides_own(passive):
    """True, or it fails: for the conditions of waits, so that it is asked all the time."""
    for query in ("", "?consistency=local"):
        status = quietly(lambda: passive.client().request("GET", f"/api/v3/profiles/own{query}")[0])
        expect(status != 200, "SYN-04: the passive serves what it had before")
    return True


def wait_an_hour(passive, clock):
    """SYN-04: it had data of its own, and serves none of them, however long the active takes."""
    given, passive.extra = passive.extra, []
    passive.start().client().call("POST", "profiles", {"Name": "own"})
    expect(passive.terminate() == 0, "a clean end")
    passive.extra = given
    passive.start(wait=False)
    wait_for(lambda: hides_own(passive) and shown(passive).get("Role") == "waiting", 20, "the passive to say that it waits")
    wait_logged(passive, "Error during replication")
    clock.set(HOUR)
    expect(write(passive.client(), "more")[0] == 503, "SYN-04: a passive that waits takes a write")
    expect(switch(passive, "active", force=True)[0] == 409, "SYN-04: a node without a first copy is promoted")


def comes_back(active, passive):
    """SYN-06: a passive that was away fetches what it lacks."""
    expect(passive.terminate() == 0, "a clean end")
    write_some(active, 50, 100)
    passive.start(wait=False)
    wait_whole(active, passive)
    wait_equal_logs(active, passive)
    active.kill()
    wait_logged(passive, "Error during replication: read tcp")
    active.start(wait=False)
    wait_whole(active, passive)


def test_passive_first(place, clock_shift):
    """SYN-04: the passive waits; SYN-05: what the active writes is then there, byte for byte; LOG-02."""
    clock = Clock(clock_shift, place.path)
    active = place.node("active", extra=words())
    passive = place.node("passive", extra=words(active))
    active.wrapper = passive.wrapper = clock.wrapper
    wait_an_hour(passive, clock)
    write_some(active.start(), 0, 50)
    wait_for(lambda: hides_own(passive) and follows(passive, active), LIMIT, "the first copy")
    wait_equal_logs(active, passive)
    expect(hides_own(passive) and list(passive.root.glob("backup/*")), "SYN-04: its own data are put aside")
    expect(not active.state_file()["Passive"] and passive.state_file()["Passive"], "Passive is true on one")
    wait_logged(passive, "Stream switch to realtime streaming")
    expect(TOKEN not in active.log_text() + passive.log_text(), "CFG-11: the token is in a log")
    comes_back(active, passive)


def test_strangers(place, holdfast, clock_shift):
    """CFG-05, CFG-11, TOK-05: another id, another token, an expired one and somebody between are refused, and the log says
    which. He learns no token, and the one that he has seen in use is good for a pair without him."""
    clock = Clock(clock_shift, place.path)
    active = place.node("active", extra=words()).start(wrapper=clock.wrapper)
    brief, lasting = (active.client().call("GET", f"users/{USER}/token?ttl={ttl}")["Token"] for ttl in ("1800", "3y"))
    clock.set(HOUR)
    between = Eavesdropper(active, place.path)
    refusals = {"other-id": (words(active, ha_id="another"), "'another'", "--ha-id"),
                "other-token": (words(active, token="x" * 30), "another --ha-token"),
                "expired": (words(active, token=brief), "has expired"),
                "overheard-text": (words(between), "being intercepted"),
                "overheard-token": (words(between, token=lasting), "being intercepted")}
    nodes = [place.node(name, extra=given).start(wrapper=clock.wrapper, wait=False) for name, (given, *_) in refusals.items()]
    for node in nodes:
        wait_logged(node, *refusals[node.root.name][1:])
        wait_role(node, "waiting")
        expect(not node.state_file()["Roots"], f"{node.root.name} was given the roots")
    expect(not shown(active)["Streams"], f"the active knows a stranger: {shown(active)}")
    expect(lasting.rpartition(".")[0].encode() in between.heard, "he has listened")
    for secret in (TOKEN, lasting.rpartition(".")[2]):
        expect(not holds(between.heard, secret), "CFG-11: somebody between has learnt a token")
    told = Cli(holdfast, place.path / "home").refused(nodes[0], "doctor")
    expect("has no copy of the active node's data yet" in told and "'another'" in told, f"doctor: {told}")
    wait_whole(active, place.node("welcome", extra=words(active, token=lasting)).start(wrapper=clock.wrapper, wait=False))


def test_distant(place):
    """LOG-03, SYN-15: a first copy over a long and narrow link tells how far it is, its lag is shown, and nobody waits for it."""
    rate, seconds = 100_000, int(DEADLINE)  # the copy cannot finish before the test lifts the limit
    linked = LinkedPair(place, second_extra=["--ha-observer"], delay=0.05, rate=rate)
    active, observer = linked.first.start(), linked.second
    client = active.client()
    for number in range(100):
        write(client, f"p{number}", os.urandom(rate * seconds // 200).hex())
    observer.start(wait=False)
    wait_for(lambda: shows_lag(active, observer), LIMIT, "the lag to be shown", step=0.1)
    expect(write(client, "meanwhile")[0] == 201 and not has(observer, "meanwhile"), "a write waited for an observer")
    reached, of, percent = map(int, wait_for(lambda: PROGRESS.search(observer.log_text()), LIMIT, "LOG-03", step=0.1).groups())
    expect(reached <= of and percent == reached * 100 // of, f"LOG-03: {reached} of {of} are not {percent} percent")
    for link in linked.links:
        link.rate = None
    wait_for(lambda: follows(observer, active) and has(observer, "meanwhile"), LIMIT, "the observer to catch up", step=0.1)
    expect(names_on(observer) == names_on(active), "it has everything")
    expect(switch(observer, "active", force=True)[0] == 409, "an observer is promoted")


def test_old_files(place):
    """VER-06, HST-28: a pair of old versions has one key in its state files; the rest comes from the options."""
    given = ["--ha-enabled", "--ha-id", "old", "--ha-token", TOKEN]
    active = place.node("active", extra=given)
    passive = place.node("passive", extra=[*given, "--ha-join", url_of(active) + "/"])
    for node, old in ((active, '{"Passive":false}'), (passive, '{"Passive":true}')):
        node.root.mkdir()
        (node.root / "ha-state.json").write_text(old)
    active.start()
    passive.start(wait=False)
    wait_whole(active, passive)
    expect(len(passive.state_file()) >= 17, "the file has all its keys now")
