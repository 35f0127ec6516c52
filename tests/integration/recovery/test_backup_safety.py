"""A backup or restore that exits 0 is complete, and a backup folder only gains."""
import contextlib
import hashlib
import json
import os
import pty
import re
import shutil
import signal
import ssl
import subprocess

import pytest

from backup_safety_tools import three_members
from cluster_harness import Cluster
from cluster_tools import expect, url_of
from harness import wait_for
from pair_tools import LIMIT, become, names_on, pair, wait_role, wait_whole
from recovery_tools import (Operator, blob_of, content, create_profiles, download, has_secret, now, overwrite, stored_at, upload,
                            wait_active)
from standby_backup_tools import Backup, backup_token
from steady import freeze
from trust_tools import Clock

pytestmark = pytest.mark.heavy


def test_lagging_survivor(place, holdfast):
    operator = Operator(place, holdfast)
    cluster, first, second, lagging = three_members(place)
    operator.backup(lagging)
    lagging.kill()
    names = create_profiles(first, "p", 50)
    operator.backup(second)
    before = now()
    first.kill()
    second.kill()
    lagging.start(wait=False)
    wait_for(lambda: operator.run(lagging, "info", "get")[0] == 0, LIMIT, "the survivor to respond")
    operator.fails(lagging, "backup", "run", operator.folder, "--once", saying="--allow-stale")
    expect("may be missing" in operator.backup(lagging, "--allow-stale"), "a stale source is reported")
    with operator.restored() as node:
        expect(names <= names_on(node), "the survivor rolled the backup back")

    stale = place.path / "stale"
    operator.ok(lagging, "backup", "run", stale, "--once", "--allow-stale")
    operator.fails(None, "backup", "verify", stale, saying="not confirmed")
    dry_run = ("restore", stale, "--base-root", place.path / "none", "--dry-run")
    operator.fails(None, *dry_run, saying="--partial")
    operator.ok(None, *dry_run, "--partial")

    lagging.kill()
    operator.ok(None, "ha", "recover", "--base-root", lagging.root, typed="testers\n")
    later = create_profiles(wait_active(lagging.start()), "later", 1)
    operator.backup(lagging)
    expect({row["State"] for row in operator.ranges()} == {"abandoned", "current"}, f"{operator.ranges()}")
    for target, wanted in ((before, names), ("latest", later)):
        with operator.restored("--to", target) as node:
            expect(names_on(node) & (names | later) == wanted, f"the restore to {target} after ha recover")


def test_removed_source(place, holdfast):
    operator = Operator(place, holdfast)
    _, active, _, leaving = three_members(place)
    backup = Backup(place, holdfast, active)
    with backup.running(backup_token(place, active)[1], [leaving, active]) as said:
        wait_for(lambda: "is here" in said(), LIMIT, "the backup to catch up")
        operator.ok(leaving, "ha", "leave")
        names = create_profiles(active, "p", 3)
        last = active.client().call("GET", "system/consensus/verify")["StateIndex"]
        wait_for(lambda: operator.ranges()[-1]["To"] >= last, LIMIT, "the backup to move to the next source", step=1)
    names |= create_profiles(active, "q", 1)
    expect("cannot confirm" in operator.backup(None, "--from", url_of(leaving), "--from", url_of(active)), "the skip is reported")
    with operator.restored() as node:
        expect(names <= names_on(node), "the backup followed a removed member")


def test_promotion(place, holdfast):
    operator = Operator(place, holdfast)
    active, standby = pair(place)
    backup = Backup(place, holdfast, active)
    with backup.running(backup_token(place, active)[1], [active]) as said:
        wait_for(lambda: "is here" in said(), LIMIT, "the backup to catch up")
        freeze(standby)  # so the entry is streamed long before it is applied
        upload(active, "files/small", b"small")
        wait_for(stored_at(operator.folder / "content", b"small").exists, LIMIT, "the small file in the backup")
        standby.process.send_signal(signal.SIGCONT)
    wait_whole(active, standby)
    operator.backup(standby)
    standby.kill()
    names = create_profiles(active, "p", 20)
    upload(active, "isos/a.iso", content(1))
    index = re.search(r"up to index (\d+)", operator.backup(active))[1]
    before = now()
    active.kill()
    wait_role(standby.start(wait=False), "passive")
    become(standby, "active", force=True)
    expect("--branch 1" in operator.backup(standby, "--keep", "1h"), "the abandoned branch is reported")
    operator.ok(None, "backup", "verify", operator.folder)
    for words in (("--to", before), ("--to", index), ("--branch", 1)):
        with operator.restored(*words) as node:
            expect(names <= names_on(node) and download(node, "isos/a.iso") == content(1), f"the abandoned branch with {words}")
    listed = operator.ranges()
    (operator.folder / "backup.json").unlink()
    expect(operator.ranges() == listed, "the rebuilt index differs")
    with operator.restored() as node:
        expect(not names & names_on(node), "latest is the promoted node's state")


def test_recovery_key(place, holdfast):
    operator, key = Operator(place, holdfast), place.path / "recovery.key"
    cluster = Cluster(place, count=1).form()
    active = cluster.active()
    certificate, private = place.path / "site.crt", place.path / "site.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=site",
                    "-keyout", private, "-out", certificate], check=True, capture_output=True)
    operator.ok(active, "system", "certs", "set", certificate, private)
    operator.set_secret(active, "first")
    token, token_file = backup_token(place, active)
    for output in (operator.backup(active), operator.ok(None, "backup", "verify", operator.folder), operator.run(active, "ha", "doctor")[1],
                   operator.ok(None, "restore", operator.folder, "--base-root", place.path / "none", "--dry-run")):
        expect(re.search(r"no recovery key.*secure param.*certificate", output), f"the loss is not reported: {output}")

    status = active.client(authorization=f"Bearer {token}").request("PUT", "/api/v3/system/backup/key", {"PublicKey": "A" * 43 + "="})[0]
    expect(status == 403, f"a backup token may choose the key: {status}")
    operator.ok(active, "backup", "key", key)
    operator.ok(active, "backup", "key", key)
    operator.fails(active, "backup", "key", place.path / "other.key", saying="--force")
    expect(key.stat().st_mode & 0o777 == 0o600 and "no-recovery-key" not in operator.run(active, "ha", "doctor")[1], "the key is set")
    expect("warning" not in operator.backup(active, "--token-file", token_file), "a protected backup warns")
    secret, before = active.client().call("GET", "system/param-secret"), now()
    stored = b"".join(path.read_bytes() for path in operator.folder.rglob("*") if path.is_file())
    expect(secret.encode() not in stored and private.read_bytes().split(b"\n")[1] not in stored, "the folder holds a secret unencrypted")
    active.client().call("DELETE", "profiles/first")
    active.client().call("PUT", "system/param-secret?force=true", '"' + "s" * 32 + '"')
    operator.set_secret(active, "second")
    operator.backup(active)

    operator.refuses_restore(saying="--recovery-key")
    operator.refuses_restore("--recovery-key", place.path / "other.key", saying="not the recovery key")
    operator.refuses_restore("--recovery-key", certificate, saying="not a recovery key")
    key.write_bytes(key.read_text().replace("\n", "\r\n").encode("utf-16"))
    for target, profile in ((before, "first"), ("latest", "second")):
        with operator.restored("--recovery-key", key, "--to", target) as node:
            expect(has_secret(node, profile), f"the secure param of {profile} is lost")
            expect(ssl.get_server_certificate((node.address, node.api_port)) == certificate.read_text(), "the certificate is lost")


def rewrite_as_format_1(path):
    newer = json.loads(path.read_text())
    runs = [{name: run[name] for name in ("Run", "First", "Last", "LastTime")} for run in newer["Runs"]]
    record = {"Format": 1, **{name: newer[name] for name in ("ClusterID", "Epoch", "Node")}, "Runs": runs}
    digest = hashlib.sha256(json.dumps(record, separators=(",", ":")).encode()).hexdigest()
    path.write_text(json.dumps(record | {"Sha256": digest}, separators=(",", ":")))


def test_missing_content(place, holdfast):
    operator, source = Operator(place, holdfast), place.node("source").start()
    upload(source, "files/kernel", content(1))
    replaced = now()
    upload(source, "files/kernel", content(2))
    upload(source, "isos/a.iso", content(3))
    operator.folder.mkdir()
    (operator.folder / "content").write_text("in the way")
    operator.fails(source, "backup", "run", operator.folder, "--once", "--if-named", saying="cannot create")
    expect("BackupAgeS" not in source.client().call("GET", "system/consensus/health"), "a failed backup was recorded")
    (operator.folder / "content").unlink()
    for seed in (1, 3):
        blob_of(source, content(seed)).unlink()
    operator.fails(source, "backup", "run", operator.folder, "--once", saying="could not be copied (isos/a.iso)")
    operator.fails(None, "backup", "verify", operator.folder, saying="isos/a.iso")
    upload(source, "isos/a.iso", content(3))
    expect("kernel" not in operator.backup(source), "deleted content was requested again")
    expect("files/kernel" in operator.ok(None, "backup", "verify", operator.folder), "verify lists the incomplete range")
    expect([row["Missing"] for row in operator.ranges()] == ["", "files/kernel", ""], f"{operator.ranges()}")
    operator.refuses_restore("--to", replaced, saying="files/kernel")

    older = shutil.copytree(operator.folder, place.path / "older")
    next(older.rglob("*.gone")).unlink()
    operator.fails(None, "backup", "verify", older, saying="files/kernel")
    rewrite_as_format_1(older / "backup.json")
    expect("files/kernel" in operator.ok(None, "backup", "verify", older), "release 0.2.0 did not mark deleted content")
    stored_at(older / "content", content(2)).unlink()
    operator.fails(None, "backup", "verify", older, saying="1 problems")

    overwrite(stored_at(operator.folder / "content", content(3)))
    operator.refuses_restore(saying="isos/a.iso is corrupt")
    with operator.restored("--partial") as node:
        expect("isos/a.iso" in node.report and download(node, "files/kernel") == content(2), "a partial restore has the rest")
        modes = [(node.root / name).stat().st_mode & 0o777 for name in (".", "tftpboot", "wal", "raft")]
        expect(modes == [0o751, 0o755, 0o700, 0o700], f"modes of the base root: {modes}")
    operator.backup(source)
    operator.ok(None, "backup", "verify", operator.folder)


def test_corrupt_log(place, holdfast):
    operator, source = Operator(place, holdfast), place.node("source").start()
    early, before = create_profiles(source, "early", 5), now()
    late = create_profiles(source, "belated", 5)
    operator.backup(source)
    log = operator.folder / "wal/000001/log.0"
    overwrite(log, at=log.read_bytes().index(b"belated0"))
    index = re.search(r"--to (\d+)", operator.refuses_restore(saying="corrupt"))[1]
    operator.refuses_restore("--to", before, saying="--partial")  # the corrupt entry's time is unknown
    for words in (("--to", index), ("--partial",)):
        with operator.restored(*words) as node:
            expect(names_on(node) & (early | late) == early, f"the entries before the corruption with {words}")
    (operator.folder / "backup.json").unlink()
    operator.refuses_restore(saying="may be missing")
    operator.backup(source)
    with operator.restored() as node:
        expect(early | late <= names_on(node), "the next backup replaces the corrupt run")


def test_clock_jump(place, holdfast, clock_shift):
    operator, clock = Operator(place, holdfast), Clock(clock_shift, place.path)
    source = place.node("source").start(wrapper=clock.wrapper)
    clock.go_wrong(1 / 12)
    ahead_ms = (clock.file.stat().st_mtime + 3600) * 1000
    wait_for(lambda: source.client().call("GET", "system/consensus/health")["TimeMs"] > ahead_ms, 5, "the jump")
    names = create_profiles(source, "ahead", 1)
    source.kill()
    names |= create_profiles(source.start(), "after", 3)
    operator.backup(source)
    index = re.findall(r"--to (\d+)", operator.refuses_restore("--to", now(), saying="clock"))[-1]
    with operator.restored("--to", index) as node:
        expect(names <= names_on(node), "the offered index lacks writes")


def test_retention(place, holdfast):
    operator, source = Operator(place, holdfast), place.node("source").start()

    def versions():
        return [seed for seed in range(3) if stored_at(operator.folder / "content", content(seed)).exists()]
    for seed in range(3):
        before = now()
        upload(source, "isos/a.iso", content(seed))
        operator.backup(source, "--keep", "1h")
    expect("needs a unit" in operator.backup(source, "--keep", "0.001") and versions() == [0, 1, 2], "content expired early")
    expect("expired" in operator.backup(source, "--keep", "1ms") and versions() == [2], f"versions after expiry: {versions()}")
    operator.backup(source)
    expect(versions() == [2], "expired content was fetched again")
    operator.ok(None, "backup", "verify", operator.folder)
    operator.refuses_restore("--to", before, saying="does not go back")
    with operator.restored("--to", now()) as node:
        expect(download(node, "isos/a.iso") == content(2), "the newest state expired")

    shutil.rmtree(operator.folder)
    for words in (("backup", "run", operator.folder, "--once"), ("restore", operator.folder, "--base-root", place.path / "shown")):
        screen, terminal = pty.openpty()
        shown = b""
        with subprocess.Popen(operator.command(source, *words), stdout=subprocess.DEVNULL, stderr=terminal), contextlib.suppress(OSError):
            os.close(terminal)
            while piece := os.read(screen, 4096):
                shown += piece
        expect(re.search(rb"(files|log) .* of ", shown), f"{words[0]} shows no progress: {shown}")
