"""A made-up recording of ten minutes on three members, the same each time: a disk fills, an actor is suspended, the active
role moves, and one member can only be dialled directly. It has keys and kinds of a later version too."""
import json

BEGIN_MS = 1_798_207_200_000  # 2026-12-25 14:00:00 UTC
PACE_MS, SAMPLES = 5000, 121
MOVE = 118  # the first sample after the hand-over
IDS = [f"{n}{n}{n}{n}4d0a-80f9-4c1e-9a55-00000000000{n}" for n in (1, 2, 3)]
ACTORS = [("node", ""), ("api", "node"), ("consensus", "node"), ("log_writer", "consensus"), ("replay", "consensus"),
          ("vip", "node")]


class Night:
    def __init__(self, names):
        self.names, self.lines, self.now, self.entries = names, [], BEGIN_MS, [0, 0, 0]

    def tell(self, kind, n, **keys):
        self.lines.append({"Kind": kind, "Node": IDS[n], "Name": self.names[n], "TimeMs": self.now, "Seq": len(self.lines),
                           "OfTomorrow": {"a": [1, {"b": None}]}, **keys})

    def journal(self, n, event, text, **keys):
        self.entries[n] += 1
        self.tell("journal", n, Entry=self.entries[n], AtMs=self.now - 700 + 10 * n, Event=event, Text=text, **keys)

    def finding(self, teller, rule, severity, about, what, remedy, since_ms, ended=0):
        self.tell("finding", teller, Rule=rule, Severity=severity, Member="" if about is None else IDS[about],
                  MemberName="" if about is None else self.names[about], What=what, Remedy=remedy, Since=since_ms, Ended=ended)

    def supervision(self, active):
        def member(n):
            parts = [{"Part": actor, "Condition": "running", "Repairs": 0} for actor, _ in ACTORS[1:]]
            if n == 2:
                parts[0] |= {"Condition": "failed", "Repairs": 4, "Reason": "api has used up its restarts",
                             "DaemonRestartRefusal": "the fault has survived a restart"}
            return {"ConsensusID": IDS[n], "Leads": n == active, "Lacks": ["serve-requests"] * (n == 2), "Parts": parts}
        return [member(n) for n in range(3)]

    def sample(self, n, at):
        active = 0 if at >= MOVE else 1
        index = 180_000 + 70 * at
        self.tell("node", n, Role="leader" if n == active else "follower", Active=n == active, ActiveID=IDS[active],
                  ActiveSinceMs=BEGIN_MS + (MOVE * PACE_MS - 700 if at >= MOVE else -353_000_000), Voters=3, Version="0.2.0",
                  Term=4 + (at >= MOVE), Commit=index, Applied=index, Last=index, Behind=0, Writes=40 + at * 37 % 23 * 17,
                  Reads=12.0 * (n + 1), P50Us=900 * (n == active), P99Us=(190_000 if at == MOVE - 1 else 3100) * (n == active),
                  SyncP99Us=(1800, 2200, 41_000)[n], LoopLateUs=120, CpuPercent=14 if n == active else 3, Rss=(34 - n) << 20,
                  DiskFree=(39, 42, 3)[n] << 30, DiskSize=100 << 30, Uptime=400_000 + 5 * at, Connections=7)
        for k, (actor, parent) in enumerate(ACTORS + [("peer:" + IDS[(n + 1) % 3], "node")]):
            odd = {(0, "node"): {"Supervision": self.supervision(active)},
                   (2, "log_writer"): {"State": "working", "Mailbox": 3, "BusyPercent": 64, "Now": "persist", "NowUs": 39_000},
                   (1, "vip"): {"State": "suspended", "Mailbox": 12, "WaitUs": 9_100_000},
                   (0, "replay"): {"Restarts": 1, "LastError": "killed by anna", "LastErrorMs": BEGIN_MS - 7_200_000}}
            self.tell("actor", n, **{"Actor": actor, "Parent": parent, "State": "idle", "Mailbox": 0, "High": 13 * k,
                                     "PerSecond": 301 * k + n, "BusyPercent": k, "MeanUs": 16, "P99Us": 120, "WaitUs": 21,
                                     "StartedMs": BEGIN_MS - 7_200_000, "WatchedBy": [parent] if parent else [],
                                     "Words": {"tick": 10, "frame": 810.0}, **odd.get((n, actor), {})})
        for peer in set(range(3)) - {n}:
            lag = {"Behind": 112 * (peer == 2), "SilentMs": 12} if n == active else {}
            self.tell("link", n, Peer=IDS[peer], PeerName=self.names[peer], Up=True, Bulk=True, **lag)
        self.tell("vip", n, Vip={"Mode": "address", "VirtAddr": "10.0.0.9/24", "VirtInterface": "eth0", "Holder": IDS[active],
                                 "Holding": n == active, "Epoch": 5, "LeaseLeftMs": 312 * (n == active), "LinkUp": True,
                                 "LastAnnouncementAgoMs": 4000, "Guard": {"Ready": True, "Pid": 812},
                                 "Counters": {"Taken": int(n < 2), "Announcements": 6}, "Conflicts": {"Count": 0}})
        self.tell("file", n, Files={"Missing": 2 * (n == 2), "MissingBytes": (700 << 20) * (n == 2), "Full": False, "Lost": [],
                                    "FreeBytes": (39, 42, 3)[n] << 30, "Strangers": int(n == 0)})
        self.tell("weather", n, Rain=True)
        self.tell("sampled", n)

    def slow_write(self):
        at_us = (self.now - 20_000) * 1000
        self.tell("write", 1, Id=3, Index=188_213, Method="PUT", Path="profiles/site", Principal="anna", AtUs=at_us,
                  TookUs=3520, Forwarded=True)
        self.tell("write", 0, Id=3, Index=188_100, Method="POST", Path="machines", Principal="runner", AtUs=at_us, TookUs=2100)
        for n, step, us, peer in [
                (1, "request read", 0, None), (1, "sent on", 40, None), (0, "received", 390, None), (0, "planned", 420, None),
                (0, "proposed", 440, None), (0, "sent", 450, 1), (0, "sent", 460, 2), (1, "received", 640, None),
                (2, "received", 650, None), (0, "synced", 2310, None), (1, "synced", 2740, None), (1, "told", 2760, None),
                (0, "heard", 2950, 1), (0, "committed", 2970, None), (0, "applied", 3100, None), (0, "answered", 3200, None),
                (1, "answered", 3520, None), (2, "synced", 9800, None)]:
            self.tell("mark", n, Id=4, Index=188_213, Step=step, AtUs=at_us + us + n * 2_000_000, ClockOffsetUs=n * 2_000_000,
                      ClockErrorUs=100, **({} if peer is None else {"Peer": IDS[peer]}))

    def happen(self, at):
        one, two, three = self.names
        if at == 0:
            self.tell("done", 0, Id=1)
            for n in range(3):
                self.finding(n, "gate-open", "note", None, "the upgrade is not finished", "holdfast ha upgrade --finish",
                             BEGIN_MS - 700_000_000)
        elif at == 60:
            self.finding(2, "disk-full", "warning", 2, "its disk is 97% full, and full in about 5 h", "free space on /var/lib",
                         self.now)
            self.journal(2, "finding_began", f"The finding disk-full began on {three}.")
        elif at == MOVE:
            self.journal(0, "active_changed", f"{one} is the active member.", Term=5, Index=188_190)
            self.journal(1, "role_moved", f"{two} handed the active role to {one}: one sync of its log took 1.9 s, which is "
                                          "longer than an election timeout.", Term=4)
            self.finding(1, "slow-disk", "warning", 1, "a sync took 1.9 s", "look at its disk", self.now - 9000, self.now)
        elif at == MOVE + 1:
            self.journal(1, "actor_control", f"vip on {two} was suspended: a drill\x1b[2J\x07\u009b.", Principal="anna")
            self.tell("away", 2, Away=True, Why="no route to host", SinceMs=self.now)
            self.tell("direct", 2, Direct=True, Why="")
            self.finding(2, "disk-full", "warning", 2, "its disk is 97% full, and full in about 5 h", "free space on /var/lib",
                         BEGIN_MS + 60 * PACE_MS)
            self.slow_write()


def write_night(path, names=("server-1", "server-2", "server-3")):
    night = Night(names)
    night.tell("hello", 0, Schema=1, Version="0.2.0", Cluster="site", You="anna", MayControl=True,
               Members=[{"ConsensusID": IDS[n], "Name": names[n], "ApiUrl": f"https://10.0.0.{n + 1}:8092"} for n in (2, 0, 1)])
    for at in range(SAMPLES):
        night.now = BEGIN_MS + at * PACE_MS
        for n in range(3):
            night.sample(n, at)
        night.happen(at)
    path.write_text("".join(json.dumps(line) + "\n" for line in night.lines))
    return path
