#!/usr/bin/env python3
"""The sum at the end of tools/test.sh counts parts that a passing test left out, gives the reasons, and fails when it must.

    summary.py ROOT
"""
import json
import pathlib
import subprocess
import sys
import tempfile

TESTS = [
    {"name": "p:s / whole", "result": "OK", "duration": 3.2, "stdout": "all is well\n"},
    {"name": "p:s / in part", "result": "OK", "duration": 99.6, "stderr": "noise\nskipped: slow disks: there is no strace\nmore\n"},
    {"name": "p:s / not here", "result": "SKIP", "duration": 0.1, "stderr": "skipped: needs root\n"},
]


def summary(root, tests, *options):
    with tempfile.NamedTemporaryFile("w", suffix=".json") as log:
        log.write("".join(json.dumps(test) + "\n" for test in tests))
        log.flush()
        done = subprocess.run([sys.executable, str(root / "tools/test_summary.py"), *options, log.name], capture_output=True, text=True)
    return done.returncode, done.stdout.splitlines()


def main():
    root = pathlib.Path(sys.argv[1])
    code, lines = summary(root, TESTS, "--phase", "build=61")
    assert code == 0 and lines[-1] == "2 passed, 0 failed, 2 skipped", lines
    assert "skipped in p:s / in part: slow disks: there is no strace" in lines, lines
    assert "skipped: p:s / not here: needs root" in lines, lines
    assert "     61  build" in lines and lines.index("      0      100  in part") < lines.index("      0        3  whole"), lines

    many = [{"name": f"p:s / t{cpu}", "result": "OK", "duration": 50 - cpu, "stderr": f"cpu seconds: {cpu}.0\n"} for cpu in range(30)]
    _, lines = summary(root, many, "--phase", "tests=1")
    assert "435 CPU seconds" in lines[2] and [line.split()[-1] for line in lines[3:-1]] == [f"t{cpu}" for cpu in range(29, 9, -1)], lines

    code, lines = summary(root, [*TESTS, {"name": "p:s / broken", "result": "FAIL", "duration": 1}])
    assert code == 1 and lines[-2:] == ["failed: p:s / broken (FAIL)", "2 passed, 1 failed, 2 skipped"], lines
    said = "noise\n" * 100 + f"AssertionError: {'x' * 5000}\n\n"
    _, lines = summary(root, [{"name": "p:s / broken", "result": "FAIL", "stdout": "a step\n", "stderr": said}])
    assert lines[0] == "failed: p:s / broken (FAIL)" and lines[-1] == "0 passed, 1 failed, 0 skipped", lines
    assert "    a step" in lines and lines[-2].startswith("    AssertionError: x"), "the end of a run does not say why a test failed"
    assert len("".join(lines)) < 1000, "one failure crowds out the others"
    _, lines = summary(root, [*TESTS, *({"name": f"p:s / t{number}", "result": "FAIL", "stderr": said} for number in range(3))])
    assert lines[-2] == "all that failed: t0; t1; t2", lines
    assert summary(root, [])[0] == 1, "no test ran, and nobody is told"
    print("the summary counts what was left out")


if __name__ == "__main__":
    main()
