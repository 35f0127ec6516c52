"""The commands of docs/start/first-cluster.md work as printed.

    first_cluster.py DAEMON CLI GUIDE

All `sh` blocks run in one shell that stops at the first error. A `text` block is the exact output of the block before it.
A network namespace keeps the guide's fixed addresses private, and a PID namespace ends its daemons with the shell.
"""
import os
import pathlib
import re
import subprocess
import sys

import _paths  # noqa: F401
from cluster_tools import expect
from harness import Workplace, need_program, skip, wait_for
from timing import DEADLINE

UNSHARE = ["unshare", *(["--map-root-user"] if os.geteuid() else []), "--net", "--pid", "--mount-proc", "--kill-child"]


def read_steps(guide):
    """Returns [commands, expected output or None] for each `sh` block."""
    steps = []
    for indent, language, text in re.findall(r"^( *)```(\w*)\n(.*?)^ *```$", guide.read_text(), re.M | re.S):
        expect(not indent and language in ("sh", "text"), f"this block would not be tested:\n{text}")
        if language == "sh":
            steps.append([text, None])
        else:
            steps[-1][1] = text
    expect(any(output for _, output in steps), f"{guide} shows no output to compare")
    return steps


def check_step(shell, output, commands, expected):
    done = output.with_suffix(".done")
    wait_for(lambda: done.exists() or shell.poll() is not None, DEADLINE, f"these commands:\n{commands}")
    printed = output.read_text()
    expect(done.exists(), f"exit code {shell.returncode} in:\n{commands}\n{printed}")
    expect(expected in (None, printed), f"{commands}\nprinted {printed!r}, but the guide shows {expected!r}")


def main():
    daemon, cli, guide = (pathlib.Path(word).resolve() for word in sys.argv[1:])
    need_program("unshare")
    need_program("ip")
    if subprocess.run([*UNSHARE, "ip", "link", "set", "lo", "up"]).returncode:
        skip("needs root or user namespaces")
    steps = read_steps(guide)
    script = "ip link set lo up\n"
    for number, (commands, _) in enumerate(steps):
        script += f"{{\n{commands}}} > ../{number}.out\ntouch ../{number}.done\n"
    with Workplace(daemon) as place:
        folder = place.path / "tutorial"
        folder.mkdir()
        variables = {name: value for name, value in os.environ.items() if not name.startswith("RS_")}
        variables.update(HOME=str(place.path), PATH=f"{daemon.parent}:{cli.parent}:{os.environ['PATH']}")
        command = [*UNSHARE, "bash", "-euo", "pipefail", "-c", script]
        with subprocess.Popen(command, cwd=folder, env=variables, stdin=subprocess.DEVNULL) as shell:
            try:
                for number, step in enumerate(steps):
                    check_step(shell, place.path / f"{number}.out", *step)
            finally:
                shell.kill()
    print(f"{len(steps)} blocks work as printed")


if __name__ == "__main__":
    main()
