"""What an acknowledged write of a synchronous pair is worth: silent standbys, the strict mode, a passive that is asked."""
import signal

import pytest

from cluster_tools import Cli, expect, own_id
from harness import wait_for
from pair_tools import findings, has, names_on, pair, wait_whole, write
from standby_sync_tools import silence_standby
from steady import freeze
from timing import figure

pytestmark = pytest.mark.heavy

LONGEST_PAUSE = 2.2  # seconds that a silent standby may cost, once


def test_silent_standby(place, holdfast):
    """SYN-16, C-25: one pause for a standby that is silent, then none; it is told, and ends by itself."""
    pauses = silence_standby(place, Cli(holdfast, place.path / "home"))
    figure("pair: write pause when the standby falls silent", max(pauses.values()), at_most=LONGEST_PAUSE)


def test_strict(place):
    """D-13: --ha-sync strict acknowledges nothing that one disk alone has; reads go on."""
    active, standby = pair(place, extra=["--ha-sync", "strict"])
    client = active.client()
    expect(write(client, "before")[0] == 201, "a write with two copies")
    freeze(standby)
    expect(write(client, "waited")[0] == 504, "nobody knows what becomes of the write that waited")
    status, _, _, headers = write(client, "later")
    expect(status == 503 and headers.get("x-holdfast-not-done") == "1", f"a later write: {status}")
    for names in ({one["Name"] for one in client.call("GET", "profiles")}, names_on(active)):
        expect("before" in names and "waited" not in names, "reads go on, and show what two disks have")
    standby.process.send_signal(signal.SIGCONT)
    wait_whole(active, standby)
    expect(write(client, "after")[0] == 201, "writes go on")


def test_passive_refuses(place, holdfast, pair):
    """SYN-19: a passive refuses writes, names the active one, and answers local reads."""
    active, standby = pair
    expect(write(active.client(), "one")[0] == 201, "a write")
    status, headers, data = standby.client().request("POST", "/api/v3/profiles", {"Name": "two"})
    expect(status == 503 and own_id(active) in data.decode(), f"{status} {data!r}")
    expect(headers.get("location", "").endswith(f":{active.api_port}/api/v3/profiles"), f"Location: {headers}")
    wait_for(lambda: has(standby, "one"), 5, "the standby to show the write")
    health = [node.client().request("GET", "/health/active")[0] for node in (active, standby)]
    expect(health == [200, 503], f"/health/active: {health}")
    told = findings(Cli(holdfast, place.path / "home"), active)
    expect("error:" not in told, f"doctor finds fault with a pair in sync: {told}")
