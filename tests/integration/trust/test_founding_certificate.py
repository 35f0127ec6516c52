"""A cluster that is founded from a pair with a removed standby gets its API CA only after a rotation.
Nothing may pin the certificate that this CA replaces.
"""
import concurrent.futures

import pytest

from api_ca_tools import OWN, covers
from ca_tools import export, fingerprint, presented
from cluster_harness import Cluster
from cluster_tools import own_id, quietly
from harness import wait_for
from pair_tools import pair
from timing import DEADLINE

SYNC_MS = 20  # keeps the steps after the rotation apart


@pytest.fixture
def founder(place, cli, sync_delay):
    active, standby = pair(place)
    removed = own_id(standby)
    standby.kill()
    wait_for(lambda: cli.run(active, "ha", "remove", removed)[0] == 0, DEADLINE, "the removal")
    delays = place.path / "delays"
    delays.mkdir()
    (delays / str(active.root.stat().st_dev)).write_text(str(SYNC_MS))
    active.terminate()
    active.start(wrapper=("env", f"LD_PRELOAD={sync_delay}", f"SYNC_DELAYS={delays}", "ASAN_OPTIONS=verify_asan_link_order=0"))
    wait_for(lambda: quietly(lambda: active.client().call("POST", "profiles", {"Name": "written"})), DEADLINE, "a write")
    return active


def found(place, node):
    Cluster(place, 0).found(node, HaID="pair", VirtAddr="192.0.2.9")


def issued_fingerprint(cli, node):
    covers(export(cli, node, "trusted"), node)
    return fingerprint(presented(node, OWN))


def test_the_founder_has_its_new_certificate_when_it_responds(place, cli, founder):
    found(place, founder)
    at_once = fingerprint(presented(founder, OWN))
    assert at_once == issued_fingerprint(cli, founder)


def test_the_first_ticket_pins_the_new_certificate(place, cli, founder):
    def ticket():
        return quietly(lambda: founder.client().call("POST", "system/consensus/ticket", {}))

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        first = pool.submit(wait_for, ticket, DEADLINE, "a ticket")
        found(place, founder)
        assert first.result()["Fingerprint"] == issued_fingerprint(cli, founder)
