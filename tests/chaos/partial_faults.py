"""How partial_failures.py injects and lifts each kind of fault. An instance is one fault on one member."""
import json
import os
import threading

from cluster_harness import TRANSPORT
from cluster_tools import quietly
from harness import wait_for
from vip_rig import sh

SLOW_SYNC_MS = 700  # longer than the default election timeout
STUCK_SYNC_MS = 3_600_000
LINK_OF = {"member-links": "r0", "vip-interface": "c0"}


class Fault:
    def __init__(self, site, node, part):
        self.site, self.node, self.part = site, node, part

    def inject(self):
        """Returns once the fault is in effect."""
        raise NotImplementedError

    def renew(self):
        """Injects a fault again that the cluster may have repaired."""

    def lift(self):
        """Removes the cause, and repairs nothing in the daemon."""

    def is_over(self):
        return True

    def in_namespace(self, command):
        return sh(f"ip netns exec {self.site.rig.ns(self.node.k)} {command}")


class ActorFault(Fault):
    def __init__(self, *given):
        super().__init__(*given)
        self.client = self.node.client(timeout=2)
        self.lifted = threading.Event()
        self.repeater = None

    def control(self, verb):
        """The HTTP status, or None without a response."""
        try:
            return self.client.request("POST", f"/api/v3/system/actors/{self.part}/{verb}?force=true")[0]
        except TRANSPORT:
            return None

    def repeat(self, verb, interval):
        def run():
            while not self.lifted.wait(interval):
                self.control(verb)
        self.repeater = threading.Thread(target=run, daemon=True)
        self.repeater.start()

    def lift(self):
        self.lifted.set()
        if self.repeater:
            self.repeater.join()


class FailedActor(ActorFault):
    """Kills the actor whenever it runs, also after a revival or a restart of the daemon."""

    def inject(self):
        self.repeat("kill", 0.1)
        wait_for(lambda: "event=actor_failed" in self.node.log_text(), 20, f"{self.part} to use up its restarts", step=0.05)


class SuspendedActor(ActorFault):
    """An operator's suspension, which no supervisor repairs. It is renewed before it expires."""

    def inject(self):
        wait_for(lambda: self.control("suspend") == 200, 20, f"{self.part} to be suspended")
        self.repeat("suspend", 20)

    def lift(self):
        super().lift()
        wait_for(lambda: self.control("resume") in (200, 409), 20, f"{self.part} to be resumed")


class StalledActor(SuspendedActor):
    """Only a restart by a supervisor ends a stall. Releases before 0.4.0 lack the verb and get a suspension instead."""

    def __init__(self, *given):
        super().__init__(*given)
        self.before = self.life()

    def life(self):
        return self.node.process.pid, self.node.client(timeout=2).call("GET", f"system/actors/{self.part}")["Restarts"]

    def inject(self):
        if wait_for(lambda: {200: "stalled", 404: "unknown"}.get(self.control("stall")), 20, f"{self.part} to stall") == "unknown":
            super().inject()

    def renew(self):
        if not self.repeater:
            self.before = wait_for(lambda: quietly(self.life), 20, f"the restart count of {self.part}")
            self.inject()

    def lift(self):
        if self.repeater:
            super().lift()

    def is_over(self):
        return bool(self.repeater) or quietly(lambda: self.life() != self.before)


class DeadDisk(Fault):
    def inject(self):
        self.node.disks[self.part].fail()

    def lift(self):
        self.node.disks[self.part].mount()  # on top of the failed one, so that the bare mount point is never visible


class GoneDisk(DeadDisk):
    def inject(self):
        super().inject()
        self.node.disks[self.part].unmount()


class SlowDisk(Fault):
    delay_ms = SLOW_SYNC_MS

    def inject(self):
        # Votes are stored in the base root, which is usually on the log's disk.
        paths = [self.node.disks[self.part].path, *([self.node.root] if self.part == "log-disk" else [])]
        for path in paths:
            (self.node.delays / str(os.stat(path).st_dev)).write_text(str(self.delay_ms))

    def lift(self):
        for path in self.node.delays.iterdir():
            path.unlink()


class StuckDisk(SlowDisk):
    delay_ms = STUCK_SYNC_MS


class DeadListener(Fault):
    """The API port drops every packet, as when nothing accepts or reads."""

    target = "DROP"

    def rule(self, verb):
        self.in_namespace(f"iptables -w {verb} INPUT -p tcp --dport {self.node.api_port} -j {self.target}")

    def inject(self):
        self.rule("--insert")

    def lift(self):
        self.rule("--delete")


class GoneListener(DeadListener):
    """The API port resets every connection, as when its socket is closed."""

    target = "REJECT --reject-with tcp-reset"


class LinkFault(Fault):
    def __init__(self, *given):
        super().__init__(*given)
        self.link = LINK_OF[self.part]
        self.bridge = {"r0": "brR", "c0": "brC"}[self.link]


class SilentLink(LinkFault):
    """The switch drops every frame, and the carrier stays."""

    def inject(self):
        self.site.rig.port(self.node.k, self.link, "nomaster")

    def lift(self):
        self.site.rig.port(self.node.k, self.link, f"master {self.bridge}")


class NoCarrier(LinkFault):
    def inject(self):
        self.site.rig.port(self.node.k, self.link, "down")

    def lift(self):
        self.site.rig.port(self.node.k, self.link, "up")


class SlowLink(LinkFault):
    def inject(self):
        self.in_namespace(f"tc qdisc add dev {self.link} root tbf rate 2mbit burst 16kb latency 100ms")

    def lift(self):
        self.in_namespace(f"tc qdisc del dev {self.link} root")


class GoneLink(LinkFault):
    """The interface disappears. It returns with its MAC and its own address, and with a new index."""

    def inject(self):
        self.mac = json.loads(self.in_namespace(f"ip -json link show {self.link}"))[0]["address"]
        self.in_namespace(f"ip link del {self.link}")

    def lift(self):
        rig, k = self.site.rig, self.node.k
        rig.plug(rig.ns(k), k, self.link, self.bridge)
        address = self.node.address if self.link == "c0" else self.node.consensus.split(":")[0]
        self.in_namespace(f"ip link set {self.link} address {self.mac}")
        self.in_namespace(f"ip addr add {address}/24 dev {self.link}")
