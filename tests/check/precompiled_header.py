"""The compiler ignores a precompiled header that does not fit, without a warning. This checks that each kind of target gets one.

    precompiled_header.py BUILD_ROOT
"""
import json
import pathlib
import shlex
import subprocess
import sys

# A library of the daemon, one of the CLI, a program, and a unit test.
TARGETS = ("libholdfast_cluster.a.p", "libholdfast_cli.a.p", "fuzz_replay.p", "unit_consensus.p")


def main():
    build = pathlib.Path(sys.argv[1])
    entries = json.loads((build / "compile_commands.json").read_text())
    for target in TARGETS:
        words = shlex.split(next(entry["command"] for entry in entries if f"/{target}/" in entry["output"]))
        options = [word for word in words[:words.index("-MD")] if not word.endswith("ccache")]
        command = [*options, "-MD", "-MF", "/dev/null", "-H", "-Winvalid-pch", "-Wno-error", "-fsyntax-only", "-xc++", "/dev/null"]
        printed = subprocess.run(command, cwd=build, capture_output=True, text=True).stderr
        if not any(line.startswith("! ") for line in printed.splitlines()):
            sys.exit(f"{target} is compiled without the precompiled header:\n{printed[:1000]}")


if __name__ == "__main__":
    main()
