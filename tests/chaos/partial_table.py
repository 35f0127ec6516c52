"""The rows and columns of partial_failures.py, and what a cluster must still offer in each cell.

The table states what each fault physically takes from a member. It is deliberately not derived from the daemon's own table of duties.
"""
import dataclasses

import partial_faults as faults

# What a member can do.
VOTE = "vote"  # store log entries and exchange them with the others
SERVE = "serve"  # respond to clients as the active member
HOLD = "hold"  # hold the virtual IP
STORE = "store"  # keep and deliver file content
MANAGE = "manage"  # carry out administrative calls
BOOT = "boot"  # respond on the boot port
ETCD = "etcd"  # respond on the etcd port
EVERYTHING = frozenset({VOTE, SERVE, HOLD, STORE, MANAGE, BOOT, ETCD})

MEMBERS = (1, 2, 3)
MAJORITY = 2
COLUMNS = {"active": (1,), "successor": (2,), "two": (1, 2), "all": MEMBERS}
SERVICES = ("read", "write", "download", "upload", "admin", "boot", "etcd")


@dataclasses.dataclass(frozen=True)
class Row:
    fault: type
    takes: frozenset | set = frozenset()
    slow: bool = False  # everything still works, so clients wait longer
    reported: bool = True  # `status` must not exit 0 while it lasts
    restarts: bool = False  # repairs reach the members one at a time, so the role may move even if all have the fault


ACTORS = {
    "node": set(),
    "log_writer": EVERYTHING,
    "replay": EVERYTHING,  # it fails together with `consensus` and `log_writer`
    "consensus": EVERYTHING,
    "links": EVERYTHING,  # includes its children, peer:NAME, which cannot be controlled on their own
    "vip": {HOLD},
    "transfer": {STORE},
    "standby": {MANAGE},
    "cluster": {SERVE},
    "rotation": {MANAGE},
    "api": {SERVE},
    "health": set(),
    "checkup": set(),
    "boot": {BOOT},
    "etcd": {ETCD},
}


def slow(fault):
    return Row(fault, slow=True, reported=False)


# A text says why the fault does not exist.
ROWS = {
    **{(actor, "failed"): Row(faults.FailedActor, takes, restarts=True) for actor, takes in ACTORS.items()},
    **{(actor, "stuck"): Row(faults.StalledActor, takes, reported=False, restarts=True) for actor, takes in ACTORS.items()},
    ("node", "failed"): "the root supervisor ends only with its process, which the scenarios kill",
    ("node", "stuck"): Row(faults.SuspendedActor),
    ("log-disk", "dead"): Row(faults.DeadDisk, EVERYTHING),
    ("log-disk", "slow"): slow(faults.SlowDisk),
    ("log-disk", "stuck"): Row(faults.StuckDisk, EVERYTHING),
    ("log-disk", "gone"): Row(faults.GoneDisk, EVERYTHING),
    ("file-root", "dead"): Row(faults.DeadDisk, {STORE}),
    ("file-root", "slow"): slow(faults.SlowDisk),
    ("file-root", "stuck"): Row(faults.StuckDisk, {STORE}, reported=False),
    ("file-root", "gone"): Row(faults.GoneDisk, {STORE}),
    ("listener", "dead"): Row(faults.DeadListener, {SERVE}),
    ("listener", "slow"): "the kernel accepts connections; see vip-interface/slow, and rule-09 for a late request loop",
    ("listener", "gone"): Row(faults.GoneListener, {SERVE}),
    ("member-links", "dead"): Row(faults.SilentLink, EVERYTHING),
    ("member-links", "slow"): slow(faults.SlowLink),
    ("member-links", "gone"): Row(faults.GoneLink, EVERYTHING),
    # The members' own API addresses are on this interface too, and file content travels between those.
    ("vip-interface", "dead"): Row(faults.NoCarrier, {SERVE, HOLD, STORE}),
    ("vip-interface", "slow"): slow(faults.SlowLink),
    ("vip-interface", "gone"): Row(faults.GoneLink, {SERVE, HOLD, STORE}),
}
CELLS = [f"{part}/{kind}/{column}" for (part, kind), row in ROWS.items() if isinstance(row, Row) for column in COLUMNS]


@dataclasses.dataclass(frozen=True)
class Offer:
    """What the remaining parts could do."""

    services: tuple = SERVICES
    at_vip: bool = True  # otherwise at the members' own addresses
    tolerance: int = 1  # further members that may fail, at most


def offer(row, victims, down=()):
    able = [EVERYTHING - row.takes if k in victims else EVERYTHING for k in MEMBERS if k not in down]
    voters = sum(VOTE in member for member in able)
    servers = [member for member in able if {VOTE, SERVE} <= member] if voters >= MAJORITY else []
    holders = [member for member in servers if HOLD in member]
    candidates = holders or servers
    files = any(STORE in member for member in candidates)
    possible = {
        "read": candidates,
        "write": candidates,
        "download": files,
        "upload": files and sum(STORE in member for member in able) >= MAJORITY,
        "admin": any(MANAGE in member for member in candidates),
        "boot": any(BOOT in member for member in candidates),
        "etcd": any(ETCD in member for member in candidates),
    }
    # A stalled actor may be repaired at any moment.
    tolerance = len(able) - MAJORITY if row.fault is faults.StalledActor else max(voters - MAJORITY, 0)
    return Offer(tuple(service for service in SERVICES if possible[service]), bool(holders), tolerance)


def role_must_stay(row, victims):
    """No member is better placed than the active one, and it can keep the address."""
    if 1 not in victims:
        return True
    return victims == MEMBERS and not row.restarts and not row.takes & {VOTE, SERVE, HOLD}
