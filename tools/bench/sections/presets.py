"""The timing presets: how long a failover takes, and whether load causes one."""
import os
from typing import Any

from generated_load import generate
from sections.vip_rig import Trials
from systems import Holdfast
from vrrp_timing import advert_ms, matched_peer

# lan cannot win: it detects a partition after 225 ms on average, and keepalived after 155 ms. The goal is to add no more to that ratio.
LAN_GOAL = ("ratio", "<=", 1.5)


def partitions(count: int, *command: str) -> list[dict[str, Any]]:
    rig = Trials(*command)
    try:
        return [rig.run("silent cut") for _ in range(count)]
    finally:
        rig.stop()


def presets(bench: Any) -> None:
    """The phases of a virtual IP failover with each timing preset, and lan beside keepalived (needs root)."""
    if os.geteuid() != 0:
        bench.table.skip("failover phases", "network namespaces need root")
        return
    count = 2 if bench.options.quick else max(bench.options.trials, 11)  # election timeouts are random
    keepalived = [one["gap_ms"] for one in partitions(count, "vip_keepalived.py", "--serve", "--advert", str(advert_ms("lan") / 1000))]
    for preset in ("lan", "default", "wan"):
        done = partitions(count, "vip_faults.py", bench.daemon, "--serve", "--timing", preset)
        comparison = (keepalived, LAN_GOAL, matched_peer(preset)) if preset == "lan" else ()
        bench.table.add(f"{preset}: partition to the next write", "ms", [one["gap_ms"] for one in done], *comparison)
        for phase in done[0]["phases"]:
            bench.table.add(f"{preset}: {phase}", "ms", [one["phases"][phase] for one in done])
        bench.table.add(f"{preset}: two holders", "ms", [one["two_holders_ms"] for one in done], None, ("worst", "<=", 0))


def lan_load(bench: Any) -> None:
    """Elections with the lan preset while 64 clients write for 20 minutes."""
    minutes = 1 if bench.options.quick else 20
    system = Holdfast(bench.daemon, bench.work, 3)
    for node in system.nodes:
        node.extra += ["--timing", "lan"]

    def elections() -> int:
        return sum(node.log_text().count("now=leader") for node in system.nodes)

    try:
        system.start().fill(1000, 256)
        before = elections()
        if not before:
            raise AssertionError("the first election is not in the logs, so later ones cannot be counted")
        rates = [generate(system, mode="put", seconds=20)["rate"] for _ in range(3 * minutes)]
        bench.table.add(f"lan: elections in {minutes} minutes of load", "", [elections() - before], None, ("value", "<=", 0))
        bench.table.add("lan: puts meanwhile, 64 clients", "/s", rates)
    finally:
        system.stop()
