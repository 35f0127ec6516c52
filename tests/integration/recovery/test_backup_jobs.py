"""A backup that is expected and does not happen is a finding, and the manual's recipes continue after a restore."""
import json
import os
import subprocess

from backup_timer_tools import TOP, Host, found, restore, standalone, two_members
from cluster_tools import expect, url_of
from harness import USER, free_port, need_program, wait_for
from local_access_tools import basic, status_with
from pair_tools import pair
from recovery_tools import Operator, content, create_profiles, download, upload
from timing import DEADLINE
from trust_tools import Clock

HOUR = 1 / 24


def test_failed_runs(place, holdfast):
    host = standalone(place, holdfast)
    hook = host.hooks / "copy"
    hook.write_text("#!/bin/sh\nexit 1\n")
    hook.chmod(0o755)
    expect(host.timer().returncode == 1, "a failed hook was a success")
    host.reports("backup-failed", "copy ended with 1")
    expect("BackupAgeS" not in host.node.client().call("GET", "system/consensus/health"), "a failed copy counts as a backup")
    hook.chmod(0o644)
    expect("is not executable" in host.timer().stderr, "a skipped hook was not mentioned")
    hook.unlink()
    hook.symlink_to("uninstalled")
    expect("copy cannot be run" in host.timer().stderr, "a dangling hook was skipped")
    hook.unlink()
    expect(host.backs_up(), "no backup")
    host.reports()

    legacy = ("--builtin-account", "--auto-archive")
    host.token.write_text(host.node.client().call("GET", f"users/{USER}/token")["Token"])
    expect(host.backs_up(without=legacy), "the command of 0.4.0 made no backup")
    host.set_password("not the default")
    for saying, options in (("revoked", {"without": legacy}),
                            ("presented a certificate", {"without": legacy, "RS_FINGERPRINT": "0" * 64}),
                            ("is not", {"RS_BACKUP_KEEP": "long"}), ("--max-age", {"RS_BACKUP_MAX_AGE": "26"})):
        done = host.timer(**options)
        expect(done.returncode == 1, f"{options}: {done.stdout}")
        host.reports("backup-failed", saying)
    expect(host.backs_up(), "the built-in account depends on a password")
    host.reports()

    host.enable_timer()
    (host.node.root / "backup-timer/last-failure").touch()  # as on a full disk
    host.reports("backup-failed", "no reason")
    host.link.unlink()
    host.reports()

    token = json.loads((host.node.root / "backup-timer/account.json").read_text())["Token"]
    for path, status in (("system/backup/position", 200), ("profiles/global", 403), (f"users/{USER}/token", 403),
                         ("system/param-secret", 403)):
        expect(status_with(host.node, token, path) == status, f"the built-in account at {path}")


def test_timer_that_never_runs(place, holdfast, clock_shift):
    clock = Clock(clock_shift, place.path)
    host = standalone(place, holdfast, clock.wrapper)
    host.enable_timer()
    host.reports()
    clock.set(2.1 * HOUR)
    host.reports("backup-old", "none before")
    schedule = host.link.parent.parent / "holdfast-backup.timer.d/daily.conf"
    schedule.parent.mkdir()
    schedule.touch()
    host.reports()
    schedule.unlink()
    host.reports("backup-old")
    host.backs_up()
    host.reports()
    clock.set(4.2 * HOUR)
    host.reports("backup-old", "2 hours")
    host.link.unlink()
    clock.set(3)
    host.reports("backup-old", "2 days old")
    host.ok("backup", "forget", "timer")
    host.reports()


def test_timer_after_restore(place, holdfast):
    """The off-site copy is all that is left of the first cluster, and the surviving host keeps its directory."""
    need_program("rclone")
    hosts = active, passive = two_members(place, holdfast)
    storage = place.path / "storage"
    storage.mkdir()
    address = f"{active.node.address}:{free_port(active.node.address)}"
    with open(place.path / "webdav.log", "w") as log:  # this remote stores no modification times
        place.node("webdav").process = subprocess.Popen(["rclone", "serve", "webdav", "--addr", address, storage], stderr=log)
    wait_for(lambda: address in (place.path / "webdav.log").read_text(), DEADLINE, "the storage to listen")
    for host in hosts:
        host.follow("config create", {"apt-get install -y rclone": "",
                                      "storage s3 provider=Other": f"storage webdav url=http://{address} #",
                                      "storage:BUCKET": "storage:", "holdfast:": os.getuid()})
        host.enable_timer()
    expect([host.backs_up(RS_BACKUP_MAX_AGE="2h") for host in hosts] == [True, True], "a member made no first backup")
    expect(passive.backs_up() and json.loads(active.ok("backup", "jobs"))[0]["MaxAgeS"] > 7200, "the earlier limit still applies")
    upload(active.node, "files/kept", content(1))
    create_profiles(active.node, "recognizable", 1)
    expect([host.backs_up(RS_BACKUP_MAX_AGE="1h") for host in hosts] == [True, True], "a member made no backup")
    expect([job["MaxAgeS"] for job in json.loads(active.ok("backup", "jobs"))] == [3600], "the passive member's report was lost")
    name = (passive.folder / "name").read_text().strip()
    copy = {path: path.read_bytes() for path in storage.rglob("*") if path.is_file()}
    expect(copy and not any(b"recognizable" in data or "backup" in path.name for path, data in copy.items()), "the copy is readable")

    for host in hosts:
        host.wipe()
    expect(passive.timer().returncode == 1, "a backup without a daemon succeeded")
    passive.node.start()
    expect(not passive.backs_up() and not (passive.folder / "previous").exists(), "an empty node displaced the backup")
    expect(active.timer().returncode == 1, "a backup without a daemon succeeded")
    expect(name in active.follow("rclone lsl", {"offsite:NAME": f"offsite:{name}"}), "the copy is not listed")
    restore(active, place.path / "fetched")
    expect(download(active.node, "files/kept") == content(1), "the off-site copy lacks the file")
    expect([job["Name"] for job in json.loads(active.ok("backup", "jobs"))] == ["timer"], "the timer is no longer expected")
    found(hosts)
    create_profiles(active.node, "later", 1)
    expect([host.backs_up(RS_BACKUP_KEEP="1ms") for host in hosts] == [True, True], "the timers did not continue")
    active.reports()
    expect(all(path.read_bytes() == data for path, data in copy.items()), "the earlier off-site copy changed")
    expect(len(list(storage.iterdir())) == 4, "a new backup has no off-site copy")
    expect(name in passive.run("backup", "list", passive.folder).stderr, "list does not mention the earlier backup")
    operator = Operator(place, holdfast)
    for operator.folder, status in ((passive.folder / "previous" / name, 404), (passive.folder, 200)):
        passive.ok("backup", "verify", operator.folder)
        with operator.restored() as node:
            node.authorization = basic("not the default")
            expect(node.client().request("GET", "/api/v3/profiles/later0")[0] == status, f"the state in {operator.folder}")


def test_pair_after_restore(place, holdfast):
    """The restored node has no epoch, so it refuses the old directory's stream before it says who it is."""
    active, standby = (Host(place, holdfast, node) for node in pair(place))
    create_profiles(active.node, "first", 1)
    done = standby.timer()
    expect("everything up to" in done.stdout and "not told" not in done.stdout, f"the standby's timer: {done.stdout}{done.stderr}")
    expect(json.loads(active.ok("backup", "jobs"))[0]["LastSuccess"], "the standby's backup was not recorded")
    expect(active.backs_up(), "the active node made no backup")
    standby.ok("backup", "run", standby.folder, "--once", "--max-age", "1h", "--name", "from-standby")
    expect("from-standby" in active.ok("backup", "jobs"), "a report at the standby was lost")
    standby.wipe()
    active.wipe()
    active.node.extra = []
    active.ok("restore", active.folder, "--base-root", active.node.root)
    active.node.start()
    expect(active.timer(without=("--auto-archive",)).returncode == 1, "another cluster's backup was continued")
    expect(active.backs_up(), "the timer did not continue")

    (earlier,) = (active.folder / "previous").iterdir()
    moving = active.folder / "previous/.moving"  # as after a crash
    moving.mkdir()
    (active.folder / "wal").rename(moving / "wal")
    expect(active.backs_up() and not moving.exists(), "the interrupted move was not completed")
    folders = [active.folder, *(active.folder / "previous").iterdir()]
    expect(len(folders) == 3 and earlier in folders, str(folders))
    for folder in folders:
        active.ok("backup", "verify", folder)


def test_continuous(place, holdfast):
    hosts = active, passive = two_members(place, holdfast)
    active.follow("roles create", {"password backup": "password backup - <<<its-own-password"})
    folder, trust = place.path / "continuous", place.path / "holdfast.crt"
    trust.write_text(active.ok("system", "certs", "export"))
    values = {"PASSWORD": "its-own-password", "holdfast backup": "exec holdfast backup", "DIR": f"{folder} --max-age 3s --name far",
              "https://10.0.0.9:8092": url_of(passive.node)}

    def start():
        runner = place.node("continuous")
        runner.process = active.recipe("RS_KEY=backup", values)
        while "everything up to" not in (line := runner.process.stdout.readline()):
            expect(line and "trying" not in line, f"the backup does not work: {line}")
        wait_for(lambda: [job for job in json.loads(active.ok("backup", "jobs")) if job["LastSuccess"]], DEADLINE, "its report")
        active.reports()
        return runner
    start().kill()
    for host in hosts:
        host.reports("backup-missing", "far has not succeeded")
    runner = start()
    active.ok("users", "password", "backup", "-", typed="another-password\n")
    expect(runner.process.wait(DEADLINE) == 1 and "refused the user name or password" in runner.process.stdout.read(), "the exit")
    active.reports("backup-missing")

    active.token.write_text(active.node.client().call("GET", "users/backup/token")["Token"])
    words = ["backup", "run", folder, "--token-file", active.token, "--name", "far", "--max-age", "3s"]
    runner.process = subprocess.Popen([holdfast, *words], env=active.variables, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                                      text=True)
    active.reports()
    expect(active.run("backup", "forget", "far", RS_TOKEN=active.token.read_text()).returncode == 1, "the backup retired itself")
    active.ok("users", "password", "backup", "-", typed="another-password\n")
    expect(runner.process.wait(DEADLINE) == 1 and "revoked" in runner.process.stderr.read(), "the revocation is not named")
    active.reports("backup-missing")
    passive.ok("backup", "forget", "far")
    active.reports()

    daily = ("backup", "run", active.token / "below-a-file", "--once", "--max-age", "26h", "--name", "daily")
    expect(active.run(*daily).returncode == 1, "a backup without a directory succeeded")
    passive.reports("backup-failed", "daily failed")
    active.ok(*daily[:2], folder, *daily[3:])
    passive.reports()


def test_continuous_after_restore(place, holdfast):
    hosts = active, _ = two_members(place, holdfast)
    active.follow("roles create", {"password backup": "password backup - <<<its-own-password"})
    active.ok("backup", "key", place.path / "recovery.key")
    (place.path / "holdfast.crt").write_text(active.ok("system", "certs", "export"))
    folder = place.path / "continuous"
    values = {"PASSWORD": "its-own-password", "holdfast backup": "exec holdfast backup", "DIR": f"{folder} --max-age 3s",
              "https://10.0.0.9:8092": url_of(active.node)}
    runner = place.node("continuous")
    runner.process = active.recipe("RS_KEY=backup", values)

    def succeeded():
        return [job for job in json.loads(active.ok("backup", "jobs")) if job["LastSuccess"]]
    wait_for(succeeded, DEADLINE, "the first backup", step=0.3)
    for host in hosts:
        host.wipe()
    restore(active, folder, "--recovery-key", place.path / "recovery.key")
    hosts[1].node.start()
    found(hosts)
    wait_for(lambda: (folder / "previous").exists() and succeeded(), DEADLINE, "the same process to continue", step=0.3)
    active.reports()


def test_urls(place, holdfast):
    host = standalone(place, holdfast)
    empty = place.path / "empty"
    empty.mkdir()
    os.chdir(empty)
    host.ok("backup", "run", host.folder, "--once")
    commands = ["backup run {} --once", "backup verify {}", "backup list {}", "backup key {}", "restore {} --base-root new",
                f"restore {host.folder} --base-root {{}}", f"backup run {host.folder} --once --hooks {{}}", "wal check {}",
                "ha recover --base-root {}", "ha reset --base-root {}"]
    for path in ("s3://key:hidden@bucket/x", "offsite:backups", "root@host:/srv"):
        for command in commands:
            done = host.run(*command.format(path).split())
            expect(done.returncode == 1 and "remote location" in done.stderr and "hidden" not in done.stderr, f"{command}: {done.stderr}")
        for option in ("--base-root", "--wal-root", "--file-root"):
            done = subprocess.run([host.node.daemon, option, path], capture_output=True, text=True, timeout=DEADLINE)
            expect(done.returncode == 64 and "local path" in done.stderr, f"{option}: {done.stderr}")
    for path in (":s3:bucket", "s3:/bucket", "[::1]:x", "[2001:470::1]:2", "10.0.0.10:/x", "host10:x", "offsite:", "file:///tmp/x"):
        expect("remote location" in host.run("backup", "run", path, "--once").stderr, path)
    expect(not list(empty.iterdir()), f"created: {list(empty.iterdir())}")
    for path in ("./offsite:backups", "backup-2027-01-31T12:00:00+01:00", "12:00", "daily.12:30", "at9:5", "10.0.0.10:22"):
        host.ok("backup", "run", path, "--once")
    host.ok("backup", "verify", "offsite:backups")  # it exists now
    (empty / "s3:").mkdir()
    expect("remote location" in host.run("backup", "run", "s3://bucket/x", "--once").stderr, "a URL was taken for an existing directory")
    os.chdir(TOP)
