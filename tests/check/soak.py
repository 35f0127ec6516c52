#!/usr/bin/env python3
"""tools/soak.sh runs as long as told: every step is told how long it may take, what does not fit is not begun and named,
what is skipped is counted, and a failure ends it with the command that repeats it. The programs it calls are stand-ins here.

    soak.py ROOT
"""
import os
import pathlib
import re
import subprocess
import sys
import tempfile

LOG = 'echo "$(basename "$0") $*" >>"$ROOT/calls"\n'
# Time is a number in the file `clock`, which each stand-in advances by what it is allowed to take.
TICK = 'tick() { echo $(($(cat "$ROOT/clock") + $1)) >"$ROOT/clock"; }\n'
SLEEP = 'while [ $# -gt 0 ]; do [ "$1" != --for ] || tick "${2%s}"; shift; done\n'
CHAOS = """
if [ "$1" = check ]; then
  case $4 in *very-long*) echo "$4: story; 9 steps, at least 600 s" ;; *) echo "$4: story; 3 steps, at least 1 s" ;; esac
  exit
fi
case $4 in *needs-root*) exit 77 ;; *breaks*) exit 1 ;; esac
tick 1
"""
STUBS = {
    "tools/deps.sh": "",
    "tools/install_python.sh": "",
    "tools/build.sh": "",
    "tools/sanitize.sh": "",
    "tools/races.sh": "",
    "tests/package/fresh_root.sh": "",
    "tests/isolate.sh": 'case $* in *unequal*) echo "skipped: no btrfs" >&2; echo "skipped: no loop device" ;; esac\n',
    "bin/meson": "",
    "subprojects/raft/mutants/run.sh": SLEEP,
    "subprojects/wal/mutants/run.sh": SLEEP,
    "tests/mutants/run.py": SLEEP,
    "build/release/subprojects/raft/sim/raft_sim": SLEEP,
    "build/release/tools/chaos/holdfast-chaos": CHAOS,
    "bin/python3": 'case $1 in *slope_check.py) exit ;; *test_summary.py) echo "skipped in a test: no root" ;; esac\nshift\n' + SLEEP,  # runs kill9.py too
}


def lay_out(root, source, scenarios, shorter):
    for name, text in STUBS.items():
        path = root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("#!/bin/sh\n" + LOG + TICK + text)
        path.chmod(0o755)
    (root / "clock").write_text("0")
    (root / "tests/chaos").mkdir(parents=True)
    for name in scenarios:
        (root / f"tests/chaos/{name}.chaos").touch()
    script = re.sub(r"\$?SECONDS", "$(<clock)", (source / "tools/soak.sh").read_text())
    for name in shorter:
        script, found = re.subn(rf"^readonly {name}=\d+", f"readonly {name}=1", script, flags=re.M)
        assert found == 1, f"soak.sh: {name}"
    (root / "tools/soak.sh").write_text(script)


def soak(source, hours, *scenarios, shorter=("around", "least_slopes")):
    """Exit code, output, calls, seconds."""
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        lay_out(root, source, scenarios, shorter)
        environment = {**os.environ, "ROOT": folder, "PATH": f"{root}/bin:{os.environ['PATH']}"}
        done = subprocess.run(["bash", "tools/soak.sh", *str(hours).split()], cwd=root, env=environment, capture_output=True,
                              text=True, timeout=120)
        return done.returncode, done.stdout + done.stderr, (root / "calls").read_text(), int((root / "clock").read_text())


def main():
    source = pathlib.Path(sys.argv[1])
    code, text, calls, took = soak(source, 17 / 3600, "one", "needs-root", "very-long")
    last = text.splitlines()[-1]
    assert code == 0, text
    assert took <= 17, f"{took:.0f} s instead of 17:\n{text}"
    for part in ("raft_sim --for", "kill9.py", "--rounds 200 --for", "--members 3 --cuts 1000 --seed", "join_crash.py", "files_crash.py", "--random 1000 --seed", "--rotations 200 --seed", "holdfast-chaos run", "run.sh --for", "slope_check.py"):
        assert part in calls, f"never called: {part}\n{calls}"
    assert "holdfast-chaos run" not in "".join(line for line in calls.splitlines() if "very-long" in line), calls
    assert "not reached: 1 scenarios: very-long" in text and "for want of time: very-long" in text, text
    assert "mutants 3 passed 0 skipped, slopes 1 passed" in last and "no failure" in last, last
    assert "scenario 0 passed" not in last and re.search(r" 1 skipped, \d+ parts and 1 scenarios not reached", last), last

    code, text, calls, took = soak(source, 19 / 3600, "breaks", shorter=("around",))
    assert "slope_check" not in calls and re.search(r"not reached: \d+ parts: slopes full-size", text), text
    assert code == 1 and took < 19, f"exit code {code} after {took:.0f} s\n{text}"
    assert "FAILED: HOLDFAST_SOAK=1 build/release/tools/chaos/holdfast-chaos run --seed" in text, text
    assert "breaks.chaos --report-times (exit code 1)" in text and "one failure" in text.splitlines()[-1], text

    code, text, calls, _ = soak(source, "sanitize", "one")
    assert code == 0 and calls.splitlines() == ["deps.sh soak", "install_python.sh build/release", "sanitize.sh daemon"], calls
    code, text, calls, _ = soak(source, "0.001 all", "very-long", shorter=())
    assert code == 0 and " 0 parts and 0 scenarios not reached, no failure" in text, text
    assert "build.sh release" in calls and "fresh_root.sh" in calls and "run.sh --for" not in calls, calls

    code, text, _, _ = soak(source, "space upgrades agent", "one")
    assert code == 0 and "space 1 passed 2 skipped, upgrades 1 passed 1 skipped, agent 1 passed 0 skipped" in text, text

    assert soak_usage(source, "never") == 2 and soak_usage(source, "0") == 2
    print("soak.sh keeps to its time")


def soak_usage(source, hours):
    return subprocess.run(["bash", str(source / "tools/soak.sh"), hours], capture_output=True).returncode


if __name__ == "__main__":
    main()
