#!/usr/bin/env python3
"""Installs the Python client of requirements.txt into a virtual environment, and runs operators_day.py in it. The environment is kept
for the next run. Skipped when pip reaches no index.

    python_client.py HOLDFASTD FOLDER_FOR_THE_ENVIRONMENT
"""
import os
import pathlib
import shutil
import subprocess
import sys

import asking  # noqa: F401 (finds the harness)

from harness import skip

HERE = pathlib.Path(__file__).resolve().parent
UNREACHABLE = ("from versions: none", "ConnectionError", "ConnectTimeout", "ReadTimeout", "ProxyError")


def install(folder):
    wanted = (HERE / "requirements.txt").read_text()
    installed = folder / "installed.txt"
    if installed.exists() and installed.read_text() == wanted and (folder / "bin/python").exists():
        return
    shutil.rmtree(folder, ignore_errors=True)
    if subprocess.run([sys.executable, "-m", "venv", folder], capture_output=True).returncode != 0:
        skip("needs Python's module venv (Debian: python3-venv)")
    pip = subprocess.run([folder / "bin/python", "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--retries", "1",
                          "--timeout", "10", "--requirement", HERE / "requirements.txt"], capture_output=True, text=True)
    if pip.returncode != 0 and any(words in pip.stderr for words in UNREACHABLE):
        skip("pip cannot reach PyPI: " + pip.stderr.strip().splitlines()[-1])
    if pip.returncode != 0:
        sys.exit(pip.stderr)
    installed.write_text(wanted)


if __name__ == "__main__":
    environment = pathlib.Path(sys.argv[2]).resolve()
    install(environment)
    python = environment / "bin/python"
    os.execv(python, [python, HERE / "operators_day.py", sys.argv[1]])
