"""The active role moves by hand: planned, forced, by signal, after a loss, and after every crash point.

Covers SYN-07 to SYN-14, CFG-09, TRB-06 and D-02.
"""
import json
import signal
import time

from cluster_tools import Cli, expect, own_id
from harness import wait_for
from pair_tools import (LIMIT, PLANNED, Events, become, findings, has, metric, options, pair, start_pair,
                        switch, switch_under_load, wait_role, wait_whole, written)
from standby_roles_tools import stays_passive
from timing import figure, sized
from trust_tools import Clock

# After which of its lines in the log a promotion is cut short.
STEPS = ("step=promoting", "step=leads", "step=epoch", "step=active")
LONGEST_GAP = 5  # seconds without a write in a planned switch, on a busy machine. The soak allows 1.


def test_planned(place, holdfast, pair):
    """SYN-07, SYN-10, SYN-11: two commands, one with --force, and the refusals on the way."""
    first, second = pair
    expect(written(first, "before"), "the active takes writes")
    status, answer = switch(second, "active")
    expect(status == 409 and own_id(first) in answer["Messages"][0], f"SYN-11: a second active: {status} {answer}")
    with Events(first) as events:
        become(first, "passive")
        events.wait("yielded", first)
    expect(not written(first, "nowhere") and not written(second, "nowhere"), "SYN-10: nobody is active between the two commands")
    answer = become(second, "active")
    expect(answer["Epoch"] == 2 and not answer["Forced"], f"SYN-07: system active: {answer}")
    expect(has(second, "before") and written(second, "after"), "nothing is lost, and the new active serves")
    expect(metric(second, "holdfast_standby_epoch") == 2, "the metric of the epoch")
    wait_whole(second, first)
    code, out, err = Cli(holdfast, place.path / "home").run(first, "system", "active", "--force")
    expect(code == 0 and json.loads(out)["Epoch"] == 3, f"SYN-08: --force has the active step down: {out} {err}")
    expect(has(first, "after"), "nothing is lost by --force either")
    history = [(one["Epoch"], one["Node"]) for one in wait_role(first, "active")["Before"]]
    expect(sorted(history) == [(1, own_id(first)), (2, own_id(second))], f"the epochs before: {history}")


def test_under_load(place):
    """SYN-07, SYN-08, SYN-12, D-02: by two commands, by --force, and by USR2 and USR1, while clients write."""
    gaps = switch_under_load(place, len(PLANNED), pause=sized(0.03, 0.005))
    figure("pair: longest gap between writes in a planned switch", max(gaps.values()), at_most=LONGEST_GAP)


def test_loss(place, holdfast, clock_shift):
    """SYN-09, SYN-13: nothing is promoted by itself; by a person within seconds, and with what was acknowledged. The clock that
    is moved is the time of day alone: the soak waits the five minutes."""
    clock = Clock(clock_shift, place.path)
    first = place.node("first", extra=options())
    second = place.node("second", extra=options(first))
    first.wrapper = second.wrapper = clock.wrapper
    start_pair(first, second)
    expect(written(first, "kept"), "a write of the pair")
    first.kill()
    stays_passive(second, 1)
    clock.set(1 / 24)
    stays_passive(second, 2)
    wait_for(lambda: second.client().call("GET", "info")["ha_status"] == "Connecting", 5, "info to tell that the active is gone")
    told = findings(Cli(holdfast, place.path / "home"), second)
    expect("error: cannot reach the active node" in told or "error: cannot find an active node" in told, f"doctor: {told}")
    begun = time.monotonic()
    expect(become(second, "active")["Warnings"], "SYN-07: a promotion after a loss warns")
    expect(written(second, "first"), "the promoted node serves")
    figure("pair: first write after promoting the surviving node", time.monotonic() - begun, at_most=60)
    expect(has(second, "kept"), "an acknowledged write is lost")
    first.start(wait=False)
    wait_whole(second, first)


def crash_after(node, step, number):
    """The signal begins a change of role; the node is killed once it has logged the step, and started again."""
    marked = len(node.log_text())
    node.process.send_signal(number)
    wait_for(lambda: step in node.log_text()[marked:], 20, step, step=0.001)
    node.kill()
    node.start(wait=False)


def test_crashes(place, pair):
    """SYN-10: a node that has yielded stays so after a crash. A promotion that was cut short goes on with the next start,
    whatever step was the last one."""
    active, other = pair
    expect(written(active, "before"), "a write of the pair")
    crash_after(active, "step=yielded", signal.SIGUSR2)
    wait_role(active, "yielded")
    expect(not written(active, "nowhere"), "SYN-10: a node that has yielded serves after a crash")
    for step in STEPS:
        if step != STEPS[0]:
            become(active, "passive")
        crash_after(other, step, signal.SIGUSR1)
        wait_for(lambda: written(other, f"after-{step[5:]}"), LIMIT, f"the node to serve after a crash behind {step}")
        active, other = other, active
        wait_whole(active, other)
    expect(has(active, "before"), "a write is lost")
    epochs = sorted(one["Epoch"] for one in wait_role(active, "active")["Before"])
    expect(epochs == list(range(1, len(STEPS) + 1)) and not [*place.path.glob("*/diverged/*")], f"the epochs before: {epochs}")


def test_absence(place, pair):
    """SYN-11: a node that was off while three others were promoted comes back as a passive one, though it was active last."""
    first, second = pair
    third = place.node("third", extra=options(first)).start(wait=False)
    wait_whole(first, third)
    expect(written(first, "early"), "a write of all three")
    first.kill()
    active, other = third, second
    for number in range(3):
        active, other = other, active
        become(active, "active", force=True)
        expect(written(active, f"promoted-{number}"), "the promoted node serves")
        wait_whole(active, other)
    first.start(wait=False)
    wait_whole(active, first)
    wait_for(lambda: all(has(first, name) for name in ("early", "promoted-0", "promoted-2")), 20, "it to have everything")


def test_edit(place):
    """TRB-06, SYN-14: Passive is looked at on the first start alone, and when somebody changed it while all were stopped.
    D-02: the signals can be switched off."""
    first, second = pair(place, extra=["--ha-signals=false"])
    first.process.send_signal(signal.SIGUSR2)
    wait_for(lambda: "event=signal_ignored" in first.log_text(), 20, "the signal to be ignored")
    expect(written(first, "edited"), "a write of the pair")
    for node in (second, first):
        expect(node.terminate() == 0, "a clean end")
    for node, passive in ((first, True), (second, False)):
        (node.root / "ha-state.json").write_text(json.dumps({**node.state_file(), "Passive": passive}))
    second.start(wait=False)
    wait_for(lambda: written(second, "promoted"), LIMIT, "TRB-06: the chosen node to serve")
    expect(has(second, "edited"), "it has the pair's data")
    first.start(wait=False)
    wait_whole(second, first)
