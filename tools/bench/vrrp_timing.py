"""The advert interval at which keepalived tolerates the same stall as a timing preset of Holdfast."""
import math
import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[2]
SUCCESSOR_PRIORITY = 102  # the second highest in vip_keepalived.py


def numbers_in(source: str, pattern: str) -> list[int]:
    found = re.search(pattern, (ROOT / source).read_text().replace("'", ""))
    if not found:
        raise AssertionError(f"{source} no longer matches {pattern}")
    return [int(group) for group in found.groups()]


def tolerated_stall_ms(preset: str) -> float:
    """The holder removes the address one margin before its lease expires, and a stall may begin just before a heartbeat is due."""
    heartbeat, lease = numbers_in("subprojects/raft/src/limits.cpp", rf'\{{"{preset}", (\d+)ms, \d+ms, (\d+)ms\}}')
    margin_ns, = numbers_in("actors/vip/vip_lease.hpp", r"mono_ns margin = (\d+);")
    return lease - margin_ns / 1e6 - heartbeat


def advert_ms(preset: str) -> int:
    """A backup takes over after three intervals and a skew of (256 - priority) / 256 intervals without an advert.

    A stall may begin just before an advert is due, so one interval less is tolerated. VRRP 3 counts intervals in units of 10 ms.
    """
    intervals = 3 + (256 - SUCCESSOR_PRIORITY) / 256 - 1
    return 10 * math.ceil(tolerated_stall_ms(preset) / intervals / 10)


def matched_peer(preset: str) -> str:
    """The name of that keepalived in the rows of a run."""
    return f"keepalived, adverts every {advert_ms(preset)} ms"
