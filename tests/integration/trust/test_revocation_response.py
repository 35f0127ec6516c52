"""When a command that replaces the API CA returns, the active member presents no revoked certificate, even on slow disks.
If the member cannot replace its certificate, the command says so.
"""
import json

import pytest

from api_ca_tools import OWN, covers, found
from ca_tools import accepts, export, ok, site_certificate
from cluster_harness import STEADY, Cluster
from cluster_tools import Cli, expect, own_id
from harness import wait_for

pytestmark = [pytest.mark.heavy, pytest.mark.chaos, pytest.mark.time_limit(180)]

SYNC_MS = 400
LATE = "still presents a revoked certificate"
UNFINISHED = "the rotation is still in progress"  # after 15 s, which is about what one takes on these disks


def test_slow_disks(place, holdfast, sync_delay):
    cli, cluster, delays = Cli(holdfast, place.path / "home"), Cluster(place, 3, extra=STEADY), place.path / "delays"
    delays.mkdir()
    for node in cluster.nodes:
        node.wrapper = ("env", f"LD_PRELOAD={sync_delay}", f"SYNC_DELAYS={delays}", "ASAN_OPTIONS=verify_asan_link_order=0")
    one, two, three = cluster.start().nodes
    found(cli, one, two, three)
    ok(cli, one, "system", "certs", "set", *site_certificate(place, "site", "DNS:api.example.test"))
    (delays / str(one.root.stat().st_dev)).write_text(str(SYNC_MS))
    for command in (("remove", "--hostile", own_id(three)), ("rotate", "--now", "--tokens", "--yes")):
        code, _, err = cli.run(one, "ha", *command)
        expect((code == 0 or UNFINISHED in err) and LATE not in err, f"ha {command[0]}: {err}")
        trusted = export(cli, one, command[0])
        expect(accepts(trusted, one) and accepts(trusted, one, select=OWN), f"a revoked certificate is presented after ha {command[0]}")
    wait_for(lambda: len(json.loads(ok(cli, one, "system", "ha", "roots"))) == 1, 60, "the earlier roots are dropped")


def test_failed_replacement(place, holdfast):
    cli = Cli(holdfast, place.path / "home")
    one, two, three = Cluster(place, 3, extra=STEADY).start().nodes
    found(cli, one, two, three)
    revoked = export(cli, one, "revoked")
    covers(revoked, one)
    obstacle = one.root / "node-ca.crt"  # the renewal begins by unlinking this file
    obstacle.unlink()
    obstacle.mkdir()
    code, _, err = cli.run(one, "ha", "rotate", "--now", "--tokens", "--yes", timeout=60)
    expect(code == 0 and LATE in err, f"no warning about the revoked certificate: {code}: {err}")
    expect(accepts(revoked, one, select=OWN), "the warning is false: the certificate was replaced")
    obstacle.rmdir()
    covers(export(cli, one, "next"), one)
