"""A fleet that does not fit into one write: queries, changes of availability and pool moves, also through a failover.

usage: large_fleet.py HOLDFASTD
"""
import concurrent.futures
import copy
import sys
import time

import _paths  # noqa: F401
import pair_tools
from cluster_harness import STEADY, Cluster, serve
from cluster_tools import expect
from fleet_tools import INVENTORY, PACK, FailoverClient, count_of, create_fleet, mac_of, upload_iso, uuid_of
from harness import Workplace, wait_for
from timing import sized
from websocket_client import WebSocket

COUNT = sized(600, 20000)
KEYS = sorted(map(uuid_of, range(COUNT)))


def queries(cluster):
    client = cluster.active().client()

    def names(query):
        return [one["Name"] for one in client.call("GET", "machines?" + query)]
    expect([one["Uuid"] for one in client.call("GET", "machines?slim=Params")] == KEYS, "the slim list")
    expect(names("sort=Name&offset=100&limit=2") == ["m00100", "m00101"], "a sorted page")
    expect(names("rack=3&Runnable=true&sort=Name&limit=2") == ["m00003", "m00023"], "a filtered page")
    expect(names("Runnable=false") == [] and count_of(client, "machines?Params=inventory") == COUNT, "filters")
    expect(client.call("POST", "whoami", {"MacAddrs": [mac_of(77)]})["Result"]["Uuid"] == uuid_of(77), "whoami")
    expect(len(client.call("GET", "pools/default/status")["Free"]) == COUNT, "the pool's status")
    expect(client.call("GET", "pools-active") == ["default"], "the active pools")


def expect_available(node, available):
    client = node.client()
    expect(count_of(client, "machines?Available=true") == (COUNT if available else 0), f"not all have Available={available}")
    last = client.call("GET", f"machines/{KEYS[-1]}")
    expect(last["Available"] == available and last["Params"]["inventory"] == INVENTORY, f"{last['Errors']}")


def subscribe(node, keys):
    stream = WebSocket(node)
    for key in keys:
        stream.send(f"register machines.update.{key}")
        stream.event()
    return stream


def expect_events(stream, keys, available):
    for key in keys:
        event = stream.event()
        seen = (event["Key"], event["Original"]["Available"], event["Object"]["Available"])
        expect(seen == (key, not available, available), f"expected {key}, got {seen}")


def availability(cluster):
    """A sample of the events is read, because a subscriber that falls behind on a busy host is disconnected."""
    active, sample = cluster.active(), [*KEYS[:-1:COUNT // 30], KEYS[-1]]
    stream = subscribe(active, sample)
    newer = copy.deepcopy(PACK)
    newer["sections"]["bootenvs"]["linux"]["OS"]["IsoFile"] = "next.iso"
    active.client().call("PUT", "contents/os", newer)
    expect_available(active, False)
    expect_events(stream, sample, False)
    active.client().call("PUT", "contents/os", PACK)
    expect_available(active, True)
    expect_events(stream, sample, True)


def slow_subscriber(cluster):
    """Reads 10 MB/s, which is less than the rewriting produces. The gate leaves this out, because a stall of the reader ends it."""
    active = cluster.active()
    stream = subscribe(active, ["*"])
    active.client().call("DELETE", "isos/linux.iso")
    for number, key in enumerate(KEYS):
        expect_events(stream, [key], False)
        time.sleep(0.006 if number < 1000 else 0)
    upload_iso(active.client())
    expect_events(stream, KEYS, True)


def availability_through_a_failover(cluster):
    active = cluster.active()
    survivor = next(node for node in cluster.nodes if node is not active)

    def revision():
        return survivor.client().request("GET", f"/api/v3/machines/{KEYS[-1]}?consistency=local")[1]["etag"]
    cluster.wait_at_rest()
    before = revision()
    active.client().call("DELETE", "isos/linux.iso")
    active.kill()
    expect_available(cluster.active(), False)
    wait_for(lambda: revision() != before, sized(30, 300), "the successor to rewrite the last machine")
    serve(active.start(timeout=300))
    upload_iso(cluster.active().client())
    expect_available(cluster.active(), True)


def allocation_through_a_failover(cluster):
    """The repeated request allocates the rest, and no more."""
    active, wanted = cluster.active(), COUNT - 50
    client = FailoverClient(sorted(cluster.nodes, key=lambda node: node is not active))
    stream = subscribe(active, KEYS[:1])
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        moved = pool.submit(client.call, "POST", "pools/default/allocateMachines", {"pool/count": wanted})
        while not stream.event()["Object"]["PoolAllocated"]:
            pass
        active.kill()
        expect([one["Uuid"] for one in moved.result()] == KEYS[:wanted], "the response lists other machines")
    expect(len(client.call("GET", "pools/default/status")["Free"]) == 50, "more machines were allocated than requested")
    serve(active.start(timeout=300))
    expect(len(client.call("POST", "pools/default/releaseMachines", {"pool/all-machines": True})) == wanted, "the release")


def pack_deletion(cluster):
    cluster.active().client().call("DELETE", "contents/os")
    expect_available(cluster.active(), False)


def pair_switchover(place):
    """A promoted standby continues the work, also when it has to rebuild the indexes from a snapshot."""
    active = place.node("first", extra=[*pair_tools.options(), "--log-limit", "1MiB"])
    standby = place.node("second", extra=pair_tools.options(active))
    create_fleet(active.start(), 300)
    standby.start(wait=False)
    pair_tools.wait_whole(active, standby)
    last = f"/api/v3/machines/{max(map(uuid_of, range(300)))}"
    before = active.client().request("GET", last)[1]["etag"]
    active.client().call("DELETE", "isos/linux.iso")
    pair_tools.by_commands(active, standby)
    wait_for(lambda: standby.client().request("GET", last)[1].get("etag", before) != before, 30, "the last machine to be rewritten")
    expect(count_of(standby.client(), "machines?Pool=default") == 300, "the index lacks machines")


def main():
    with Workplace(sys.argv[1]) as place:
        pair_switchover(place)
    with Workplace(sys.argv[1]) as place:
        cluster = Cluster(place, extra=sized(STEADY, ())).form()
        create_fleet(cluster.active(), COUNT)
        for check in (queries, availability, *sized([], [slow_subscriber]), availability_through_a_failover,
                      allocation_through_a_failover, queries, pack_deletion):
            began = time.monotonic()
            check(cluster)
            print(f"{check.__name__}: {time.monotonic() - began:.1f} s", flush=True)


if __name__ == "__main__":
    main()
