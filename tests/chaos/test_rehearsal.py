"""The statements with which operators rehearse their own site: options, programs, upgrades and a copy of a backup."""
import hashlib
import os
import pathlib
import re
import signal
import subprocess

import pytest

from chaos_runs import SCENARIOS, STEADY, run, scenario_file, simulate
from cluster_tools import expect
from harness import SKIP, need_program, wait_for
from timing import DEADLINE

pytestmark = pytest.mark.heavy

ALONE = "cluster members 1\n" + STEADY


def script(path, text):
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)
    return path


def is_running(pid_file):
    stat = pathlib.Path(f"/proc/{pid_file.read_text().strip()}/stat")
    return stat.exists() and ") Z " not in stat.read_text()


@pytest.fixture
def previous(tmp_path, holdfastd):
    """This build under another version, which notes the data directory of each start."""
    return script(tmp_path / "previous", f"""[ "$1" != --version ] || exec echo holdfastd 0.0.1
echo "${{2##*/}}" >>"$0.starts"
exec '{holdfastd}' "$@\"""")


@pytest.fixture
def backup(place, cli, tmp_path):
    """Of a cluster with a secret and a file, whose superuser has another password and no role."""
    node = place.node("site").start()

    def succeed(*words):
        code, _, error = cli.run(node, *words)
        expect(code == 0, f"{words}: {error}")
    succeed("ha", "init", "--load-balancer", "192.0.2.9")
    succeed("params", "create", '{"Name": "site/secret", "Secure": true}')
    succeed("profiles", "set", "global", "param", "site/secret", "to", "swordfish")
    (tmp_path / "file").write_bytes(os.urandom(200_000))
    succeed("files", "upload", str(tmp_path / "file"), "as", "site-file")
    succeed("backup", "key", str(tmp_path / "key"))
    succeed("users", "create", '{"Name": "admin", "Roles": ["superuser"]}')
    succeed("users", "password", "admin", "the-admin-password")
    succeed("users", "password", "rocketskates", "the-site-password")
    succeed("-U", "admin", "-P", "the-admin-password", "users", "update", "rocketskates", '{"Roles": []}')
    succeed("-U", "admin", "-P", "the-admin-password", "backup", "run", str(tmp_path / "backup"), "--once")
    node.terminate()
    return tmp_path / "backup"


def test_the_shipped_rehearsal(holdfast_chaos, previous, backup, tmp_path):
    need_program("etcdctl")

    def content():
        return {path: hashlib.sha256(path.read_bytes()).digest() for path in backup.rglob("*") if path.is_file()}
    guide = (SCENARIOS.parents[1] / "docs/operate/rehearsal.md").read_text()
    script(tmp_path / "my-workload.sh", re.search(r"```sh\n#!/bin/sh\n(.*?)```", guide, re.S)[1])
    script(tmp_path / "my-check.sh", """set -e
holdfast profiles get global param site/secret --decode | grep swordfish
holdfast files download site-file to - | cmp - file
[ -z "$(grep -v '^Iface' /proc/net/route)" ]
[ "$(readlink /proc/self/ns/net)" != "$CALLERS_NETWORK" ]""")
    scenario = tmp_path / "rehearsal.chaos"
    scenario.write_text(re.sub(r"^# (options|client|run) ", r"\1 ", (SCENARIOS / "upgrade-rehearsal.chaos").read_text(), flags=re.M))
    before = content()
    words = ("--report-times", "--previous", previous, "--backup", backup)
    refused = run(holdfast_chaos, scenario, *words)
    expect(refused.status == 1 and "without --recovery-key FILE" in refused.output, refused.output)
    hostile = {"RS_FILE_ROOT": str(tmp_path / "production"), "CALLERS_NETWORK": os.readlink("/proc/self/ns/net")}
    output = run(holdfast_chaos, scenario, *words, "--recovery-key", tmp_path / "key", env={**os.environ, **hostile}).passed().output
    for line in (r"ok +upgraded +from 0.0.1 .*: 6 upgrades and 3 rollbacks of a member, finished", "ok +run +2 of 2", "ok +client +1 of 1",
                 "ok +one-lock-holder"):
        expect(re.search(line, output), output)
    expect(content() == before and not (tmp_path / "production").exists(), "the site's files were written")


@pytest.mark.root
def test_a_backup_in_namespaces(holdfast_chaos, backup, tmp_path):
    scenario = "cluster members 2 place namespaces address virtual\n" + STEADY + "run holdfast files download site-file to copy\n"
    run(holdfast_chaos, scenario, "--report-times", "--backup", backup, "--recovery-key", tmp_path / "key").passed()


def test_each_member_runs_the_right_daemon(holdfast_chaos, previous):
    steps = "upgrade 2\nupgrade 2\nrestart all\ndowngrade all\nfinish-upgrade\n"
    failed = run(holdfast_chaos, "cluster members 3\n" + STEADY + steps, "--report-times", "--previous", previous)
    expect(failed.status == 1 and "not all members have been upgraded" in failed.output, failed.output)
    starts = pathlib.Path(f"{previous}.starts").read_text().split()
    expect(sorted(starts[:3]) == ["n1", "n2", "n3"] and starts[3:] == ["n1", "n3", "n2"], f"{starts}")


def test_an_upgrade_is_never_claimed_in_vain(holdfast_chaos, holdfastd, tmp_path):
    skipped = run(holdfast_chaos, "upgrade all\n")
    expect(skipped.status == SKIP and "needs --previous" in skipped.output, skipped.output)
    newer = run(holdfast_chaos, "upgrade all\n", "--previous", script(tmp_path / "newer", "echo holdfastd 0.10.0"))
    expect(newer.status == 1 and "is newer than" in newer.output, newer.output)
    late = run(holdfast_chaos, "upgrade all\nfinish-upgrade\ndowngrade 1\n", "--previous", holdfastd)
    expect(late.status == 2 and "irreversible" in late.output, late.output)
    for steps, reason in (("wait 1s\n", "no 'upgrade' step took effect"), ("upgrade all\nfinish-upgrade\n", "both have the version")):
        output = simulate(holdfast_chaos, steps, 1, "--previous", holdfastd).passed().output
        expect(re.search(f"skip upgraded: .*{reason}", output), output)


@pytest.mark.root
def test_a_crash_while_peers_form_spares_the_file_system(holdfast_chaos, own_mounts, tmp_path):
    """Seed 1 crashes a host. A tmpfs rejects the call that shuts a file system down, so an attempt fails the run and harms nothing."""
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", tmp_path], check=True)
    try:
        command = [holdfast_chaos, "run", "--report-times", "--keep", tmp_path, scenario_file("cluster peers members 3\n" + STEADY)]
        done = subprocess.run(command, capture_output=True, text=True)
        expect(done.returncode == 0, done.stdout + done.stderr)
    finally:
        subprocess.run(["umount", "-l", tmp_path], check=True)


def test_options(holdfast_chaos):
    options = "options --audit-writes\noptions --no-ui\n"
    passed = simulate(holdfast_chaos, options + "set clients 1 rate 5\nwait 1s\ntransfer\nwait 1s\n").passed()
    expect(sum("object=params/chaos-s-" in passed.log(number) for number in (1, 2, 3)) == 2, "each active member must audit the writes")
    unknown = run(holdfast_chaos, ALONE + "options --no-such-option\n")
    expect(unknown.status == 1 and re.search("which ends: .*--no-such-option", unknown.output), unknown.output)
    for words in ("--file-root /srv", "--ha-peers=a,b", "--lease 1s", "--log-level warn"):
        refused = run(holdfast_chaos, f"options {words}\n")
        expect(refused.status == 2 and "expected another option" in refused.output, refused.output)


def test_programs_get_words_and_the_test_cluster(holdfast_chaos, tmp_path):
    """The caller's own settings lead to a port on which nothing listens."""
    need_program("etcdctl")
    (tmp_path / ".drpclirc").write_text("RS_ENDPOINT=https://127.0.0.1:9\n")
    script(tmp_path / "print", 'printf "<%s>" "$@" >words')
    steps = 'run ./print "a b" "$HOME" ; touch evil *\nrun holdfast profiles show global\nrun etcdctl put a b\n'
    env = {**os.environ, "HOME": str(tmp_path), "RS_TOKEN": "wrong", "ETCDCTL_ENDPOINTS": "127.0.0.1:9", "ETCDCTL_PASSWORD": "wrong"}
    passed = run(holdfast_chaos, scenario_file(STEADY + steps, tmp_path), "--report-times", env=env, cwd="/").passed()
    expect("3 of 3 programs" in passed.output and (tmp_path / "words").read_text() == "<a b><$HOME><;><touch><evil><*>", passed.output)


def test_programs_that_fail(holdfast_chaos, tmp_path):
    script(tmp_path / "late", "trap 'echo a key is missing; exit 3' TERM; touch started; while sleep 0.1; do :; done")
    (tmp_path / "no-interpreter").write_text("true\n")
    (tmp_path / "no-interpreter").chmod(0o755)
    steps = 'client ./late\nclient sleep 600\nrun false\nrun ./no-interpreter\nrun sh -c "until [ -e started ]; do sleep 0.1; done"\n'
    failed = run(holdfast_chaos, scenario_file(ALONE + steps, tmp_path), "--report-times")
    for text in ("BAD  run            1 of 3", "'false' in line 6 exited 1", "needs a #! line", "BAD  client         0 of 2", "exited 3",
                 "| a key is missing", "must catch that"):
        expect(failed.status == 1 and text in failed.output, f"{text}: {failed.output}")
    missing = run(holdfast_chaos, scenario_file("wait 1s\nrun late\n", tmp_path), cwd=tmp_path)
    expect(missing.status == 2 and ":3:1: expected an executable program" in missing.output, missing.output)


@pytest.mark.parametrize("end", [signal.SIGTERM, signal.SIGKILL])
def test_programs_end_with_the_runner(holdfast_chaos, tmp_path, end):
    """The program and its detached child ignore SIGTERM, and the signal goes to the runner's whole group."""
    script(tmp_path / "stubborn", """trap '' TERM HUP
(setsid sh -c 'echo $$ >"$0.new"; mv "$0.new" "$0"; exec sleep 600' "$1" &)
until [ -e "$1" ]; do sleep 0.1; done
[ "$1" = of-run ] || exec sleep 600""")
    scenario = scenario_file(ALONE + "run ./stubborn of-run\nclient ./stubborn of-client\nwait 10min\n", tmp_path)
    with subprocess.Popen([holdfast_chaos, "run", "--keep", tmp_path, scenario], start_new_session=True) as runner:
        try:
            wait_for((tmp_path / "of-client").exists, DEADLINE, "the client")
            expect(is_running(tmp_path / "of-client") and not is_running(tmp_path / "of-run"), "a step has left a process behind")
        finally:
            os.killpg(runner.pid, end)
    wait_for(lambda: not is_running(tmp_path / "of-client"), DEADLINE, "the client's child to end")
