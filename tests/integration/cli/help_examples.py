"""Every example that a page of `holdfast --help` prints works as printed, in a shell, against a cluster of three. The first page
leads with what an operator of a cluster needs. Requirement: C-30.

    help_examples.py DAEMON CLI
"""
import os
import pathlib
import re
import subprocess
import sys

import _paths  # noqa: F401
from cluster_harness import STEADY, Cluster
from cluster_tools import expect, url_of, wait_member
from harness import Workplace
from timing import DEADLINE

LEADING = ["status", "doctor", "console", "ha", "journal", "vip"]


def page(binary, *words):
    return subprocess.run([binary, "help", "--all", *words], capture_output=True, text=True, check=True).stdout


def examples(text):
    found = re.search(r"^Examples:\n((?:  holdfast .*\n)+)", text, re.M)
    return [line.strip() for line in found.group(1).splitlines()] if found else []


def commands(first_page):
    """Those with a line of their own, and the object types."""
    named, objects = first_page.split("\nExamples:")[0].split("\nObjects")
    return re.findall(r"^  (\w+)  +\S", named, re.M), objects.split("\n", 1)[1].split()


def main():
    daemon, binary = sys.argv[1], os.path.abspath(sys.argv[2])
    first_page = page(binary)
    named, objects = commands(first_page)
    expect(named[:len(LEADING)] == LEADING, f"the first page begins with {named}")
    expect({"machines", "profiles", "users"} <= set(objects) and not set(objects) & set(named), f"objects: {objects}")
    expect(examples(page(binary, "ha", "transfer")) == ["holdfast ha transfer server-2"], "the page of a verb has its own")
    lines = examples(first_page)
    for command in named + objects:
        of_page = examples(page(binary, command))
        expect(of_page, f"holdfast {command} --help has no example")
        lines += of_page
    with Workplace(daemon) as place:
        cluster = Cluster(place, extra=STEADY).form()
        for node in cluster.nodes:
            wait_member(cluster, node)
        home = place.path / "home"
        home.mkdir()
        (home / "site.yaml").write_text("Kind: profiles\nName: web\n")
        variables = {"HOME": str(home), "PATH": f"{pathlib.Path(binary).parent}:{os.environ['PATH']}",
                     "RS_ENDPOINT": url_of(cluster.nodes[0])}
        variables["UUID"] = cluster.nodes[0].client().call("POST", "machines", {"Name": "with-agent"})["Uuid"]
        subprocess.run(["sh", "-ec", "holdfast machines token $UUID >token; holdfast system certs export --members >holdfast.crt"],
                       env=variables, cwd=home, check=True, timeout=DEADLINE)
        for line in dict.fromkeys(lines):
            done = subprocess.run(["sh", "-c", line], env=variables, cwd=home, capture_output=True, text=True, timeout=DEADLINE,
                                  stdin=subprocess.DEVNULL)
            warns = line == "holdfast status" and done.returncode == 1 and "3/3 up" in done.stdout  # of the password
            warns |= line == "holdfast run myapp" and "myapp.yaml does not exist" in done.stderr  # it would never exit
            expect(done.returncode == 0 or warns, f"{line}: {done.returncode}: {done.stdout[-2000:]}{done.stderr}")
            if "transfer" in line:
                expect(cluster.active() is cluster.nodes[1], "the member of that name has the role")
    print(f"{len(set(lines))} examples work")


if __name__ == "__main__":
    main()
