"""The last good backup is not lost to an empty cluster, a rebuilt host or a host that is down, and holds no private key."""
import json
import os
import re
import shutil
import subprocess

import pytest

from backup_timer_tools import TOP, Host, found, restore, standalone, two_members
from cluster_harness import STEADY, Cluster
from cluster_tools import expect, peer_ids, quietly, url_of
from harness import wait_for
from local_access_tools import basic
from recovery_tools import content, create_profiles, download, upload
from timing import DEADLINE

STEPS = re.findall(r"^ *```bash\n(.*?)^ *```$", (TOP / "docs/recover/total-loss.md").read_text(), re.M | re.S)


class Site:
    """Three hosts with equal settings, whose key pair was made before they existed."""

    def __init__(self, place, holdfast):
        self.place = place
        self.hosts = [Host(place, holdfast, node) for node in Cluster(place, extra=STEADY).nodes]
        secret = place.path / "secret"
        secret.write_text("the-secret-of-three-test-servers")
        peers = ",".join(host.node.address for host in self.hosts)
        public = self.hosts[0].ok("backup", "key", place.path / "recovery.key", "--offline").strip()
        for host in self.hosts:
            host.node.extra += ["--ha-peers", peers, "--ha-secret-file", str(secret), "--ha-address", "127.255.0.200", "--ha-load-balanced"]
            host.variables["RS_BACKUP_PUBLIC_KEY"] = public

    def start(self, *hosts):
        for host in hosts or self.hosts:
            host.node.start(wait=False)
        self.wait_whole()

    def wait_whole(self):
        """A host serves requests before its join has finished, and its timer waits until then."""
        def is_member(node):
            life = node.client().call("GET", "system/consensus/state?lifecycle=true")["LifeCycle"]
            return life == "member" and len(peer_ids(node)) == 3 and node.client().call("GET", "profiles/global")
        wait_for(lambda: quietly(lambda: all(is_member(host.node) for host in self.hosts)), DEADLINE, "three members")

    def step(self, number, host, backup=""):
        values = {"/var/backups/holdfast": host.folder, "/var/lib/dr-provision": host.node.root, "holdfast:": os.getuid(), "BACKUP": backup}
        script = re.sub("|".join(values), lambda match: str(values[match[0]]), STEPS[number - 1])
        variables = {**host.variables, "PATH": f"{os.path.dirname(host.holdfast)}:{os.environ['PATH']}"}
        done = subprocess.run(["bash", "-ec", script], env=variables, cwd=self.place.path, text=True, capture_output=True, timeout=DEADLINE)
        expect(done.returncode == 0, f"step {number}: {done.stdout}{done.stderr}")
        return done.stdout

    def restore(self):
        """Steps 1 to 4 of the manual. Returns the restored host."""
        for host in self.hosts:
            host.node.terminate()
        lines = [(line.split(", ")[1], line.split(":")[0], host) for host in self.hosts for line in self.step(2, host).splitlines()]
        _, backup, chosen = max(lines, key=lambda line: line[0])
        for host in self.hosts:
            self.step(3, host)
        self.step(4, chosen, backup)
        return chosen


def files_in(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def has_private_key(folder):
    return any(b"PRIVATE KEY" in data for data in files_in(folder).values())


def rules(host):
    return {one["Rule"]: one for one in json.loads(host.run("ha", "doctor").stdout)["Findings"]}


@pytest.mark.parametrize("may_found", [True, False])
def test_all_volumes_are_lost(place, holdfast, may_found):
    site = Site(place, holdfast)
    first, second, rebuilt = site.hosts
    site.start()
    trust = place.path / "holdfast.crt"
    trust.write_text(first.ok("system", "certs", "export"))
    expect(second.backs_up() and rebuilt.backs_up(), "a passive member made no backup")
    upload(first.node, "files/kept", content(1))
    expect(first.backs_up(), "no backup")
    real = files_in(first.folder)

    shutil.rmtree(rebuilt.folder)
    for host in site.hosts:
        host.wipe()
        host.node.extra += [] if may_found else ["--ha-found=false"]
    if may_found:
        site.start()
        create_profiles(first.node, "written-meanwhile", 1)
        expect(rebuilt.backs_up(), "the rebuilt host made no backup")
        expect(first.timer().returncode == 1, "the empty cluster's timer succeeded")
        second.reports("backup-other-cluster", "holdfast backup archive")
        for words in (("--if-named",), ("--auto-archive",), ("--if-named", "--auto-archive")):
            second.run("backup", "run", first.folder, "--once", *words)
        wrong = rebuilt.run("restore", rebuilt.folder, "--base-root", place.path / "none", "--expect-ca", trust)
        expect(wrong.returncode == 1 and "is the backup of another cluster" in wrong.stderr, f"the empty cluster's backup: {wrong.stderr}")
    else:
        rebuilt.folder.mkdir()
        for host in site.hosts:
            host.node.start(wait=False)
            wait_for(lambda h=host: h.run("ha", "state").returncode == 0, DEADLINE, "the daemon")
            expect(not host.backs_up(), "a waiting host made a backup")
        early = first.run("system", "certs", "export")
        expect(early.returncode == 0 and "export again" in early.stderr, f"no warning that the cluster's CA is missing: {early.stderr}")
    expect(files_in(first.folder) == real, "the real backup changed")

    restored = site.restore()
    expect(restored is first, "the manual chose another backup than the newest real one")
    restored.node.start(wait=False)
    wait_for(lambda: restored.run("profiles", "list").returncode == 0, DEADLINE, "the restored node")
    expect(not restored.backs_up() and files_in(first.folder) == real, "the waiting host made a backup")
    site.start(second, rebuilt)
    expect(download(second.node, "files/kept") == content(1), "the file is lost")
    expect(second.ok("system", "certs", "export") == trust.read_text(), "clients need another file")
    expect(all(host.backs_up() for host in site.hosts), "a timer did not continue")
    first.reports()
    expect(not any(has_private_key(host.folder) for host in site.hosts), "a backup holds a private key")


def test_new_cluster_is_kept_on_request(place, holdfast):
    host = standalone(place, holdfast)
    host.backs_up()
    host.wipe()
    create_profiles(host.node.start(), "other", 1)
    expect("backup archive" in host.timer().stderr, "the refusal names no remedy")
    host.reports("backup-other-cluster")
    shutil.copytree(host.folder, place.path / "copy")
    host.ok("backup", "run", place.path / "copy", "--once", "--auto-archive")  # this run was pointed at its source
    expect("is now in" in host.ok("backup", "archive", host.folder), "nothing was moved")
    expect("nothing was moved" in host.ok("backup", "archive", host.folder), "an empty folder was moved")
    expect(host.run("backup", "archive", place.path / "absent").returncode == 1 and not (place.path / "absent").exists(), "a wrong path")
    expect(host.backs_up(), "the timer did not continue")
    host.reports()
    (earlier,) = (host.folder / "previous").iterdir()
    host.ok("backup", "verify", earlier)


def test_hosts_are_down_or_replaced(place, holdfast):
    hosts = first, second, third = [Host(place, holdfast, node) for node in Cluster(place, extra=STEADY).nodes]
    for host in hosts:
        host.node.start()
    expect(second.backs_up(), "no backup before the join")
    found(hosts)
    expect(second.backs_up() and third.backs_up(), "a timer did not continue after its join")
    wait_for(lambda: "API CA" in rules(first).get("no-recovery-key", {}).get("What", ""), DEADLINE, "the finding about the CA")
    leaving = json.loads(second.ok("ha", "id"))
    second.node.kill()
    expect(third.backs_up(), "backups stopped with another host")
    first.ok("ha", "remove", leaving, "--force")
    expect(not json.loads(first.ok("backup", "jobs"))[0]["Error"], "a backup that is left counts as lost")
    third.ok("ha", "leave", "--force")
    first.reports("backup-missing", "removed or replaced")
    expect(json.loads(first.ok("backup", "jobs"))[0]["Error"], "the job shows no loss")
    expect(first.backs_up(), "no backup")
    first.reports()


def test_recovery_keys(place, holdfast):
    hosts = active, passive = two_members(place, holdfast)
    key, other = place.path / "recovery.key", place.path / "other.key"
    public, other_public = (active.ok("backup", "key", path, "--offline").strip() for path in (key, other))
    dry_run = ("restore", passive.folder, "--base-root", place.path / "none", "--dry-run", "--recovery-key")
    done = passive.timer(RS_BACKUP_PUBLIC_KEY=key.read_text())
    expect("everything up to" in done.stdout and "not a public" in done.stderr and key.read_text()[-20:-1] not in done.stderr, done.stderr)
    expect("made without one" in passive.run(*dry_run, key).stderr, "a key was accepted for a backup that has none")
    done = passive.timer(RS_BACKUP_PUBLIC_KEY=public)
    expect(done.returncode == 0 and "warning" not in done.stdout, f"the preset key: {done.stdout}{done.stderr}")
    done = passive.timer(RS_BACKUP_PUBLIC_KEY=other_public)
    expect(done.returncode == 1 and "everything up to" in done.stdout and "--force" in done.stderr, f"another key: {done.stderr}")
    passive.ok(*dry_run, key)
    expect("not the recovery key" in passive.run(*dry_run, other).stderr, "the preset replaced the key")

    def sets_key(node, token, method):
        return node.client(authorization=f"Bearer {token}").request(method, "/api/v3/system/backup/key?force=true",
                                                                    {"PublicKey": other_public})[0]
    limited = active.node.client().call("GET", "users/rocketskates/token?scope=system&action=backup")["Token"]
    for host in hosts:
        builtin = json.loads((host.node.root / "backup-timer/account.json").read_text())["Token"]
        statuses = [sets_key(host.node, builtin, "POST"), sets_key(host.node, builtin, "PUT"), sets_key(host.node, limited, "POST")]
        expect(statuses == [409, 403, 403], f"{url_of(host.node)}: {statuses}")

    trial = place.node("trial")
    passive.ok("restore", passive.folder, "--base-root", trial.root, "--recovery-key", key, "--trial")
    expect(not has_private_key(trial.root), "a trial restore holds a private key")
    trial.authorization = basic("not the default")
    trial.start().client().call("GET", "profiles/global")


def test_restored_node_founds_by_command(place, holdfast):
    hosts = active, passive = two_members(place, holdfast)
    active.ok("backup", "key", place.path / "recovery.key")
    active.backs_up()
    for host in hosts:
        host.wipe()
    restore(active, active.folder, "--recovery-key", place.path / "recovery.key")
    expect(not active.backs_up() and not has_private_key(active.folder), "the timer copied the CA's key")
    by_hand = place.path / "by-hand"
    active.ok("backup", "run", by_hand, "--once")
    passive.node.start()
    found(hosts)
    expect(active.backs_up() and not has_private_key(active.folder), "the cluster's backup holds the CA's key")
    for words in (("run", by_hand, "--once"), ("verify", by_hand)):
        expect("private key in clear text" in active.ok("backup", *words), f"{words} does not warn")
    for _ in range(2):
        (by_hand / "content/checked").unlink()  # as on another day, whose first run reads the earlier runs too
        active.ok("backup", "run", by_hand, "--once", "--auto-archive")
    expect(not has_private_key(by_hand / "wal") and len(list((by_hand / "previous").iterdir())) == 1, "the key stayed in the backup")
