"""Executes the `sh` blocks of a runbook, and checks the data afterwards."""
import os
import pathlib
import re
import subprocess

import _paths  # noqa: F401
from cluster_tools import expect, url_of
from harness import PASSWORD, wait_for
from recovery_tools import content, download, has_secret, upload
from timing import DEADLINE


class Runbook:
    def __init__(self, place, holdfast, page, values=()):
        self.place, self.holdfast, self.values = place, pathlib.Path(holdfast).resolve(), dict(values)
        self.blocks = re.findall(r"^ *```sh\n(.*?)^ *```$", page.read_text(), re.M | re.S)

    def run(self, *hosts, typed=PASSWORD, status=0):
        """The next block, on each host. Returns the last output."""
        block = self.blocks.pop(0)
        for host in hosts:
            for line in block.replace("\\\n", "").strip().splitlines():
                code, output = self.run_line(host, line.strip(), typed)
                expect(code == (status if "holdfast " in line else 0), f"`{line}` exited with {code}: {output}")
        return output

    def run_line(self, host, line, typed=""):
        if line.startswith("systemctl "):
            {"systemctl start holdfastd": host.start, "systemctl stop holdfastd": host.terminate}[line]()
            return 0, ""
        values = {**self.values, "/var/lib/dr-provision": host.root, "sudo -u holdfast ": "", "holdfast:": f"{os.getuid()}"}
        line = re.sub("|".join(map(re.escape, values)), lambda found: str(values[found[0]]), line)
        home = self.place.path / f"home-{host.root.name}"
        home.mkdir(exist_ok=True)
        variables = {"HOME": str(home), "PATH": f"{self.holdfast.parent}:{os.environ['PATH']}", "RS_ENDPOINT": url_of(host),
                     "RS_BASE_ROOT": str(host.root)}
        done = subprocess.run(["bash", "-ec", line], env=variables, cwd=self.place.path, input=typed + "\n", text=True,
                              capture_output=True, timeout=DEADLINE)
        return done.returncode, done.stdout + done.stderr

    def check(self, host):
        """The last block. Findings take a few seconds to end."""
        (block,) = self.blocks

        def succeeds(line):
            status, output = self.run_line(host, line)
            print(output, flush=True)
            warnings = re.findall(r"^ ! .*", output, re.M)  # the test's nodes keep the default password
            return status == 0 or (status == 1 and len(warnings) == 1 and "[default-password]" in warnings[0])
        for line in block.strip().splitlines():
            wait_for(lambda line=line: succeeds(line), 30, f"`{line}` to succeed", step=1)

    def enroll(self, via, node):
        """Two blocks: one prints a join token, the next uses it."""
        self.values["TOKEN"] = self.run(via).split()[0]
        self.run(node)


def fill(operator, node):
    operator.set_secret(node, "kept")
    upload(node, "files/kept", content(1))


def expect_data(node):
    expect(has_secret(node, "kept") and download(node, "files/kept") == content(1), f"{node.root.name} lacks data")
