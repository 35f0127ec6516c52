"""A node whose log is read only on request."""
import contextlib
import os
import re

import _paths  # noqa: F401

LOST = "holdfast_log_lines_lost_total"
PATH = "/api/v3/profiles/" + "p" * 500  # a request with X-Log-Token is one long line


class Piped:
    """A node whose stderr is a named pipe, which is read only when the test says so."""

    def __init__(self, place, name):
        self.node = place.node(name)
        pipe = place.path / f"{name}.pipe"
        os.mkfifo(pipe)
        self.fd = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
        self.node.start(wrapper=("sh", "-c", f'exec "$@" 2>{pipe}', "sh"), timeout=60)
        self.client = self.node.client()
        self.text, self.sent = "", 0

    def log(self, lines):
        for _ in range(lines):
            self.client.request("GET", PATH, headers={"X-Log-Token": f"n{self.sent}-" + "t" * 120})
            self.sent += 1

    def lost(self):
        return int(re.search(f"^{LOST} (\\d+)", self.client.request("GET", "/metrics")[2].decode(), re.M)[1])

    def read(self):
        """All that has come so far."""
        with contextlib.suppress(BlockingIOError):
            while piece := os.read(self.fd, 1 << 16):
                self.text += piece.decode()
        return self.text

    def numbers(self):
        return [int(number) for number in re.findall(r"token=n(\d+)-t{100,} .* principal=\w+\n", self.read())]
