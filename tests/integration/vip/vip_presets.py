"""With a timing preset, a partition or a stopped daemon never gives two holders or loses a write (VIP-03).

The soak runs every fault with each preset: vip_faults.py --timing.

usage: vip_presets.py HOLDFASTD lan|wan
"""
import os
import sys
import time

import _paths  # noqa: F401
from cluster_tools import expect
from harness import Workplace, wait_for
from vip_actions import FAULTS
from vip_faults import LEASE_MS, check_writes
from vip_rig import Rig, VipCluster, Watch, Writer


def main():
    preset = sys.argv[2]
    with Rig() as rig, Workplace(os.path.abspath(sys.argv[1])) as place:
        cluster = VipCluster(rig, place, ["--timing", preset]).prioritise().form()
        wait_for(lambda: LEASE_MS[preset] / 2 < cluster.active().vip_status()["LeaseLeftMs"] <= LEASE_MS[preset], 10, "the preset's lease")
        watch = Watch(rig, place.path / "holders")
        writer = Writer(rig, place.path / "writes", paced=True)
        try:
            for name in ("silent cut", "SIGSTOP daemon", "SIGSTOP both"):
                holder = cluster.settle()
                undo = FAULTS[name](cluster, holder)
                wait_for(lambda old=holder.k: set(rig.holders()) - {old}, 20, f"another holder after {name}")
                writer.wait_after(time.monotonic(), 20)
                undo()
                overlap, moments = watch.overlap()
                expect(overlap == 0, f"{name}: two members held the address for {overlap:.3f} s: {moments}")
        finally:
            writer.stop()
            watch.stop()
        check_writes(cluster, writer)


if __name__ == "__main__":
    main()
