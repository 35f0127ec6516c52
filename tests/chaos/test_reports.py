"""The checks of the reports catch planted bugs and those of 0.5.0, and the summary of a run says what happened in it."""
import re

import pytest

from chaos_runs import SCENARIOS, STEADY, run, scenario_file, simulate
from cluster_tools import expect

pytestmark = pytest.mark.heavy


@pytest.mark.parametrize("bug", ["a-wrong-blame", "a-silent-loss", "a-split-diagnosis", "a-blind-permission", "a-harmful-remedy"])
def test_planted(holdfast_chaos, bug):
    """Each scenario names the check that must fail, and that check passes without the bug."""
    scenario = SCENARIOS / f"must-fail-{bug}.chaos"
    check = re.search(r"violation of (\S+)", scenario.read_text())[1]
    expect(f"BAD  {check}" in simulate(holdfast_chaos, scenario).passed().output, "another check has failed")
    sound = re.sub(r" unsafe \S+|^scenario .*", "", scenario.read_text(), flags=re.M).replace(f"violation of {check}", "true-reports")
    simulate(holdfast_chaos, sound).passed()


def test_an_early_expiry_of_a_lock(holdfast_chaos):
    runs = (simulate(holdfast_chaos, SCENARIOS / "must-fail-a-lock-that-expires-early.chaos", seed) for seed in range(1, 6))
    expect(any(one.status == 0 for one in runs), "5 seeds do not reveal it")


def test_an_untrue_report_only_warns_by_default(holdfast_chaos):
    scenario = "cluster members 3 unsafe wrong-blame\ncut 2 from 3\nwait 15s\n"
    expect("warn no-false-blame" in simulate(holdfast_chaos, scenario).passed().output, "no warning")
    strict = simulate(holdfast_chaos, scenario + "expect true-reports\n")
    expect(strict.status == 1 and "BAD  no-false-blame" in strict.output, strict.output)
    expect("member-away of member 3" in (strict.folder / "reports.txt").read_text(), "the reports are not kept")


def test_counts_only_faults_with_an_effect(holdfast_chaos):
    steps = "kill 2\nkill 2\ncut 1 from 1\nisolate down\nheal\nstart down\nclock minority +0s\nterm down\nwait 1s\n"
    output = simulate(holdfast_chaos, "files clients 1 rate 4 large 1 size 128KiB\n" + steps).passed().output
    expect(re.search(r"3 members, 2 faults in .* of load: isolate 1, kill 1\n", output), output)
    expect("skip cut, term: no such fault took effect" in output, output)
    for check in ("whole-files", "linearizable", "no-lost-write", "one-writer", "right-bytes"):
        expect(re.search(rf"^  skip [^:]*{check}", output, re.M) and not re.search(rf"ok +{check}", output), f"{check}: {output}")


def test_a_run_without_an_acknowledged_write(holdfast_chaos):
    output = simulate(holdfast_chaos, "workload clients 1 rate 2 put 1\nset clients 1 rate 2\nkill all\nwait 2s\n").passed().output
    expect(not re.search(r"ok +(linearizable|no-lost-write|one-writer|retries-once)", output), output)


def test_one_clock(holdfast_chaos, holdfastd, tmp_path):
    """The daemon returns to an earlier copy of its data at its third start."""
    daemon = tmp_path / "forgetful"
    daemon.write_text(f"""#!/bin/sh
echo >>"$2.starts"
case $(wc -l <"$2.starts") in 2) cp -a "$2" "$2.saved" ;; 3) rm -r "$2"; mv "$2.saved" "$2" ;; esac
exec '{holdfastd}' "$@"
""")
    daemon.chmod(0o755)
    restart = "wait for writes within 60s\nkill all\nstart all\n"
    scenario = scenario_file("cluster members 1\nset clients 1 rate 5\n" + STEADY + 2 * restart + "wait for writes within 60s\n")
    failed = run(holdfast_chaos, scenario, "--follow", "--report-times", "--daemon", daemon)
    lost = re.search(r"was acknowledged at (\S+) s and is lost", failed.output)
    expect(failed.status == 1 and lost, failed.output)
    kills = re.findall(r"^ *(\S+) s  kill all", failed.output, re.M)
    expect(len(kills) == 4 and kills[:2] == kills[2:], f"the summary and --follow differ: {failed.output}")
    expect(float(kills[0]) < float(lost[1]) < float(kills[1]) + 0.5, failed.output)
    expect(abs(next(row for row in failed.rows("event") if row["fault"] == "kill")["at_ns"] / 1e9 - float(kills[0])) < 0.001, "run.jsonl")
    expect(re.search(rf"the state at {lost[1]} s:\n +active: .*member 1.*\n +faults: .*\n +findings: ", failed.output), failed.output)
    expect(f"violation of no-lost-write at {lost[1]} s" in (failed.folder / "report.html").read_text(), "report.html")


def test_no_removal_of_the_member_that_connects_the_others(holdfast_chaos):
    """The link has broken a moment ago, so that the active member has not noticed yet."""
    refused = simulate(holdfast_chaos, "set clients 1 rate 5\nwait 3s\ncut 1 from 2\nremove 3\nwait for writes within 20s\n")
    expect("expected 'remove 3' to be done" in refused.output and "expected writes" not in refused.output, refused.output)


def test_no_stop_that_leaves_only_a_lossy_link(holdfast_chaos):
    """Only member 3 may go, because the other two would need their links to it."""
    steps = "set clients 1 rate 10\nadmin permitted pause 3s of stop\nlose 36% at 3\nwait 50s\n"
    events = simulate(holdfast_chaos, steps).passed().rows("event")
    stopped = {row["what"].split()[1] for row in events if "may be stopped" in row["what"] and row["at_ns"] > 12e9}
    expect(stopped == {"3"}, f"{events}")
