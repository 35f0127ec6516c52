"""Commands say when they have ignored an option or found nothing to act on."""
import json
import os
import pty
import subprocess

import pytest

from cluster_harness import STEADY, Cluster
from cluster_tools import Cli
from harness import wait_for
from pair_tools import TOKEN
from timing import DEADLINE


@pytest.fixture(scope="module")
def site(module_place):
    return Cluster(module_place, count=2, extra=STEADY).form()


@pytest.fixture(name="run")
def run_fixture(site, cli):
    cli.run(site.active(), "info", "check")  # pins the certificate, which it says on standard error
    return lambda line: cli.run(site.active(), *line.split())


@pytest.mark.parametrize("line", ["status -F yaml", "status -F xml", "status -F text", "journal -F yaml", "trace probe -F table",
                                  "console --once -F yaml", "actors why -F table", "version -F yaml", "trace probe -F xml",
                                  "profiles count -F table"])
def test_an_ignored_format_gets_a_warning(run, line):
    code, out, said = run(line)
    assert said.count(f"warning: -F {line.split()[-1]} is ignored") == 1 and out and code == run(line.split(" -F")[0])[0], said


@pytest.mark.parametrize("line", ["status -F summary", "status -F json", "actors why -F yaml", "actors -F table", "doctor -F table",
                                  "doctor -F yaml", "ha peers -F yaml", "ha ready -F yaml", "profiles count -F text"])
def test_a_format_that_is_followed_gets_none(run, line):
    _, out, said = run(line)
    assert out and "is ignored" not in said, said


@pytest.mark.parametrize("name", ["yaml", "yml"])
def test_a_format_does_not_keep_a_lock_from_its_command(run, name):
    code, out, said = run(f"lock -n free -F {name} -- echo ran")
    assert (code, out) == (0, "ran\n") and f"-F {name} is ignored" in said, said


def test_f_is_not_follow(run):
    for line, instead in (("journal -f", "--follow"), ("logs get -f", "logs watch")):
        code, out, said = run(line)
        assert code == 0 and out and "-f means --force" in said and instead in said, said


def test_adopt_and_verify_need_a_file(site, run):
    folder = site.active().root / "tftpboot/files"
    (folder / "new/empty").mkdir(parents=True)
    (folder / "new/file").write_text("text")
    (folder / "link").symlink_to("new/file")
    for name in ("new/file", "new/file", "new", "new/empty"):
        assert run(f"files adopt {name}")[0] == 0, name
    for name in ("new/file", "new", "new/"):
        assert run(f"files verify {name}")[0] == 0, name
    for line in ("files adopt absent", "files adopt new/absent", "isos adopt absent.iso", "files adopt link", "files verify absent",
                 "files verify new/fil", "isos verify absent/a.iso"):
        code, _, said = run(line)
        assert code == 1 and line.split()[-1] in said, f"{line}: {said}"


def test_adopt_refuses_a_tracked_file_that_was_replaced(site, run):
    site.active().client().call("POST", "files/tracked", b"old", {"Content-Type": "application/octet-stream"})
    file = site.active().root / "tftpboot/files/tracked"
    wait_for(file.exists, DEADLINE, "the file in the tree")
    assert run("files adopt tracked")[0] == 0
    (file.parent / "next").write_text("new")
    (file.parent / "next").rename(file)
    code, _, said = run("files adopt tracked")
    assert code == 1 and "upload" in said or file.read_text() == "old", said  # unless the daemon has repaired it meanwhile


def test_verify_on_a_standby_needs_a_file(pair, cli):
    code, _, said = cli.run(pair[1], "files", "verify", "absent")
    assert code == 1 and "does not exist" in said, said


def test_lock_without_waiting_reports_no_timeout(site, run):
    site.active().client().call("PUT", "kv/locks/taken?ttl=1h", "somebody")
    code, _, said = run("lock -n taken -- true")
    assert code == 75 and "cannot take lock taken: it is held by somebody" in said, said
    assert "timed out" in run("lock -w 1s taken -- true")[2]


def test_patch_of_a_reservation(site, run):
    made = site.active().client().call("POST", "reservations", {"Addr": "10.0.0.7", "Token": "52:54:00:00:00:07", "Strategy": "MAC"})
    code, out, said = run(f"reservations patch {json.dumps(made, separators=(',', ':'))} " + '{"Description":"changed"}')
    assert code == 0 and json.loads(out)["Description"] == "changed", said


@pytest.mark.parametrize("on_terminal", [True, False])
def test_init_repeats_its_secret_only_on_a_terminal(place, holdfast, on_terminal):
    node, = Cluster(place, count=1).start().nodes
    variables = Cli(holdfast, place.path / "home").variables(node)
    reader, writer = pty.openpty() if on_terminal else os.pipe()
    report = json.loads(subprocess.run([holdfast, "ha", "init", "--load-balancer", Cluster.virtual], env=variables, check=True,
                                       stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=writer, timeout=DEADLINE).stdout)
    os.write(writer, b"end")
    said = b""
    while not said.endswith(b"end"):
        said += os.read(reader, 4096)
    assert (report["JoinCommand"].encode() in said) == on_terminal, said


def test_a_removed_standby_reports_that_it_is_refused(pair, cli):
    active, standby = pair
    removed = standby.client().call("GET", "system/consensus/id")
    standby.terminate()
    cli.ha(active, "remove", removed)
    active.terminate()
    active.extra[active.extra.index(TOKEN)] = "another token, which the old standby lacks"
    active.start()
    standby.start(wait=False)

    def finding():
        out = cli.run(standby, "doctor", "--insecure")[1]
        found = [one for one in json.loads(out or "{}").get("Findings", []) if one["Rule"] == "standby-no-active"]
        return found and "is not accepted" in found[0]["What"] and found[0]
    assert "ha reset" in wait_for(finding, DEADLINE, "the standby to report the refusal", step=0.5)["Remedy"]
