"""A real terminal for tests of `holdfast console`: a tmux server of its own, with one window."""
import itertools
import os
import shlex
import subprocess
import time

from timing import DEADLINE


class Terminal:
    numbers = itertools.count()

    def __init__(self, folder, words, columns=80, lines=24, **variables):
        self.socket = str(folder / f"tmux{next(Terminal.numbers)}")
        variables = {"TZ": "UTC", "LC_ALL": "C.UTF-8", "HOME": str(folder), **variables}
        command = shlex.join(["env", *(f"{key}={text}" for key, text in variables.items()), *map(str, words)])
        self.tmux("-u", "-f", "/dev/null", "new-session", "-d", "-x", columns, "-y", lines, "-c", folder,
                  f"{command}; echo ended with $?; read line", ";", "set", "-g", "status", "off", ";", "set", "-s",
                  "escape-time", "0")
        self.resize(columns, lines)

    def tmux(self, *words):
        variables = {"PATH": os.environ["PATH"], "LC_ALL": "C.UTF-8", "SHELL": "/bin/sh"}
        return subprocess.run(["tmux", "-S", self.socket, *map(str, words)], env=variables, check=True, capture_output=True,
                              encoding="utf-8").stdout

    def resize(self, columns, lines):
        self.tmux("resize-window", "-x", columns, "-y", lines)

    def press(self, *keys):
        self.tmux("send-keys", *keys)

    def text(self, *options):
        return self.tmux("capture-pane", "-p", *options)

    def shows(self, wanted, seconds=DEADLINE):
        """Waits for a screen that has the text, or of which the function says so, and returns it."""
        end = time.monotonic() + seconds
        while True:
            seen = self.text()
            if wanted(seen) if callable(wanted) else wanted in seen:
                return seen
            if time.monotonic() > end:
                raise AssertionError(f"the terminal does not show\n{wanted}\nbut\n{seen}")
            time.sleep(0.05)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.tmux("kill-server")
