"""What a cluster costs while nobody uses it."""
import statistics
import time
from typing import Any

from lineup import Lineup, column
from sections.etcd_port import MEMBERS, SETTLE_SECONDS
from sections.peers import add_etcd
from systems import cpu_seconds, resident_mb

WINDOW_SECONDS = 10


def idle(bench: Any) -> None:
    """CPU and memory of the leader and the followers of three idle members, beside etcd."""
    with Lineup(bench, MEMBERS) as lineup:
        etcd = add_etcd(lineup)
        leaders = lineup.each(lambda system: system.leader().process.pid)
        pids = lineup.each(lambda system: system.pids())
        time.sleep(0 if bench.options.quick else SETTLE_SECONDS)
        runs: dict[str, list[dict[str, float]]] = {label: [] for label in pids}
        for _ in range(bench.options.rounds):  # all systems at once, so that they meet the same conditions
            began, before = time.monotonic(), {pid: cpu_seconds(pid) for members in pids.values() for pid in members}
            time.sleep(1 if bench.options.quick else WINDOW_SECONDS)
            used = {pid: 1000 * (cpu_seconds(pid) - seconds) / (time.monotonic() - began) for pid, seconds in before.items()}
            for label, members in pids.items():
                runs[label].append({"leader": used[leaders[label]], "resident": statistics.mean(map(resident_mb, members)),
                                    "follower": statistics.mean(used[pid] for pid in members if pid != leaders[label])})
        assert leaders == lineup.each(lambda system: system.leader().process.pid), "a leader changed during the measurement"
        lineup.row("idle leader, CPU", "ms/s", column(runs, "leader"), goals={etcd: ("ratio", "<=", 1)})
        lineup.row("idle follower, CPU", "ms/s", column(runs, "follower"))
        lineup.row("idle member, resident memory", "MB", column(runs, "resident"))
