"""Runs the commands of the runbooks in docs/recover/ against daemons that have the runbook's fault.

    runbooks.py DAEMON HOLDFAST DOCS_RECOVER [TEST...]

Example addresses, paths and placeholders are replaced by the test's own, and `systemctl` starts or stops the host's daemon.
"""
import os
import pathlib
import re
import shutil
import subprocess
import sys

import _paths  # noqa: F401
from backup_safety import three_members
from cluster_tools import expect, own_id, peer_ids, url_of
from harness import PASSWORD, wait_for
from pair_tools import LIMIT, names_on, pair, run_apart, wait_role, wait_whole
from recovery_tools import Operator, content, create_profiles, download, has_secret, upload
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


def test_cluster(place, holdfast, docs):
    operator = Operator(place, holdfast)
    cluster, first, second, third = three_members(place)
    fill(operator, first)
    operator.ok(first, "files", "wait", "--all", "100s")

    book = Runbook(place, holdfast, docs / "lost-member.md", {"server-3": own_id(third)})
    third.kill()
    shutil.rmtree(third.root)
    book.run(first)
    book.enroll(first, third.start())
    book.check(first)
    expect(own_id(third) in peer_ids(first), "the replacement is no member")
    expect_data(third)

    book = Runbook(place, holdfast, docs / "lost-quorum.md")
    first.kill()
    book.run(second, third, typed="", status=1)
    book.run(second, typed="testers")
    book.run(second)
    rejoin = book.blocks
    for node in (third, first):  # with two members, `status` soon warns that none may fail
        book.blocks = list(rejoin)
        book.run(node)
        book.enroll(second, node)
    book.check(second)
    expect_data(third)


def test_pair(place, holdfast, docs):
    first, second = pair(place)
    fill(Operator(place, holdfast), first)
    wait_whole(first, second)
    page = docs / "pair-failover.md"
    first.kill()
    book = Runbook(place, holdfast, page)
    wait_for(lambda: wait_role(second, "passive")["State"] == "Connecting", LIMIT, "the standby to notice")
    book.run(second)
    expect_data(second)
    wait_whole(second, first.start(wait=False))

    first.kill()  # this time the standby misses a write
    names = create_profiles(second, "unreplicated", 1)
    second.kill()
    wait_role(first.start(wait=False), "passive")
    book = Runbook(place, holdfast, page, {"https://ACTIVE:8092": url_of(first)})
    book.run(first, status=1)
    book.run(first)
    book.run(second)
    wait_whole(first, second)
    book.values["FILE"] = re.search(r'"(/[^"]*\.jsonl)"', book.run(second))[1]
    book.run(second)
    book.check(first)
    expect(names <= names_on(first), "the diverged write was not reapplied")


if __name__ == "__main__":
    run_apart((test_pair, test_cluster), *sys.argv[1:3], pathlib.Path(sys.argv[3]), chosen=sys.argv[4:])
