"""Runs one cell of partial_failures.py and judges it."""
import concurrent.futures
import itertools
import re
import time

from cluster_tools import expect, quietly
from partial_clients import TIMEOUT, Clients
from partial_table import ACTORS, COLUMNS, MEMBERS, ROWS, VOTE, Offer, offer, role_must_stay
from timing import DEADLINE

STEADY = 2.0  # s without a failed request, after which a service counts as working
SETTLING = 15.0  # s in which writes can be expected to fail steadily
LAPSES = 1.0  # s in total without a holder; a pause of the host lets the lease expire for a moment
SLOW_TIMEOUT = 20.0  # s that clients wait while something is slow
# These warnings truthfully describe the last ten minutes, so they outlast the fault.
HISTORY = {"restart-loop", "role-moves-often"}
WARNING_OR_ERROR = re.compile(r"^ *!+ .*\[([a-z-]+)\] *$", re.M)
FINDINGS_EXPIRE = 45.0  # s; some are computed over a window
# A failed log write, an unusable disk at startup, and a restart by a supervisor.
EXPECTED_EXITS = {1, 74, 76}


def on_each(action, items):
    with concurrent.futures.ThreadPoolExecutor(len(items)) as pool:
        return list(pool.map(action, items))


class Cell:
    """`problems` lists what the cluster did wrong. An exception means that the cell could not be run."""

    def __init__(self, name, site, patience, hold):
        self.part, kind, self.column = name.split("/")
        self.row, self.victims = ROWS[self.part, kind], COLUMNS[self.column]
        self.site, self.patience, self.hold = site, patience, hold
        self.problems, self.outages, self.recovery, self.holders = [], [], None, []

    def wait(self, stage, defect, patience=None):
        """Waits until `defect` returns nothing. Otherwise its last result becomes a problem."""
        began = time.monotonic()
        while True:
            waited = time.monotonic() - began
            if not (found := defect()):
                return True
            if waited >= (self.patience if patience is None else patience):
                self.problems.append(f"{stage}: {found}")
                return False
            time.sleep(min(0.25 + waited / 4, 2))

    def run(self):
        self.clients = clients = Clients(self.site)
        listed = {row["Name"] for row in self.site.nodes[0].client().call("GET", "system/actors")}
        differing = {name for name in listed if not name.startswith(("peer:", "etcd:"))} ^ ACTORS.keys()
        expect(not differing, f"the daemon and partial_table.py disagree about the actors {differing}")
        with clients:
            expect(self.wait("setup", self.unprepared, DEADLINE), self.problems)
            faults = [self.row.fault(self.site, self.site.nodes[k - 1], self.part) for k in self.victims]
            began = time.monotonic()
            self.endure(faults)
            self.recover(faults)
        self.wait("data", self.missing, None if self.recovery else 2)
        self.holders = self.site.holders(began)
        overlap, moments = self.site.watch.overlap()
        if moments:
            self.problems.append(f"safety: members {moments[0][1]} both held the virtual IP, for {overlap:.3f} s")
        self.problems += [f"safety: {text}" for text in sorted(set(clients.violations))]
        self.problems += [f"exit: member {k} exited with {code}" for k, code in sorted(set(self.site.manager.exits))
                          if code not in EXPECTED_EXITS]

    def unprepared(self):
        return self.failing(0, 1.0) or self.missing() or self.unhealthy() or self.complaint(self.site.nodes[0]) or \
            self.site.activate_first()

    def endure(self, faults):
        if self.row.slow:
            self.clients.timeout = SLOW_TIMEOUT
        began = time.monotonic()
        on_each(lambda fault: fault.inject(), faults)
        self.require("fault", offer(self.row, self.victims), self.hold)
        self.check_role(began)
        # A fault on the successor matters when the active member fails.
        without_active = offer(self.row, self.victims, down=(1,))
        if self.column == "successor" and without_active.services and not self.problems:
            faults[0].renew()
            self.site.manager.keep_down(self.site.nodes[0])
            self.require("failover", without_active, 0)

    def require(self, stage, offered, hold):
        self.clients.offer, since = offered, time.monotonic()
        time.sleep(hold)
        served = self.wait(stage, lambda: self.failing(since, STEADY))
        self.outages.append(self.clients.longest_outage(offered.services, since))
        unchecked = list(self.site.nodes)
        if self.wait(f"{stage} status", lambda: self.untrue_status(unchecked, since), None if served else 0) and served:
            self.wait(stage, lambda: self.failing(since, STEADY))
            self.outages[-1] = self.clients.longest_outage(offered.services, since)

    def check_role(self, since):
        holders = self.site.holders(since)
        if role_must_stay(self.row, self.victims):
            if len(holders) > 1:
                self.problems.append(f"role: it moved although no member could do more: {holders}")
            elif (unheld := self.site.unheld(since)) > LAPSES:
                self.problems.append(f"role: the virtual IP was dropped for {unheld:.1f} s")
        elif len(holders) - 1 > max(len(self.victims), self.holders_killed()) + len(self.site.manager.exits):
            self.problems.append(f"role: it flapped: {holders}")

    def holders_killed(self):
        """A member cannot keep the role while its consensus restarts, and the fault kills it again after each election that it wins."""
        return sum(kills_while_holding(node.log_text(), self.part) for node in self.site.nodes) if VOTE in self.row.takes else 0

    def recover(self, faults):
        on_each(lambda fault: fault.lift(), faults)
        self.site.manager.start_all()
        self.clients.offer, self.clients.timeout, since = Offer(), TIMEOUT, time.monotonic()

        def defect():
            if stalled := [fault.node.k for fault in faults if not fault.is_over()]:
                return f"{self.part} was not restarted on {stalled}"
            return self.failing(since, 1.0) or self.unhealthy()
        if self.wait("back", defect):
            self.recovery = time.monotonic() - since
            self.wait("back status", lambda: next(filter(None, on_each(self.complaint, self.site.nodes)), None),
                      max(self.patience, FINDINGS_EXPIRE))

    def failing(self, since, seconds):
        errors = {service: error for service in self.clients.offer.services if (error := self.clients.unsteady(service, since, seconds))}
        return errors and f"no {', '.join(errors)} ({next(iter(errors.values()))})"

    def missing(self):
        for node in self.site.nodes:
            if names := self.clients.missing_on(node):
                return f"member {node.k} lacks {len(names)} acknowledged items, such as {names[0]}"
        return None

    def unhealthy(self):
        for node in self.site.nodes:
            client = node.client(timeout=5)
            if not quietly(lambda one=client: one.request("GET", "/health/ready")[0] == 200):
                return f"member {node.k} is not ready"
            rows = quietly(lambda one=client: one.call("GET", "system/actors")) or [{"Name": "api", "State": "silent"}]
            if down := [f"{row['Name']} is {row['State']}" for row in rows if row["Name"] in ACTORS and row["State"] != "running"]:
                return f"on member {node.k}, {down[0]}"
        return None

    def complaint(self, node):
        code, text = self.site.run_cli(node, "status")
        if code == 0:
            return None
        rules = set(WARNING_OR_ERROR.findall(text))
        if code == 1 and "3/3 up" in text and rules and rules <= HISTORY:
            return None
        return f"status at member {node.k} exits {code} with {sorted(rules)}: {headline(text)}"

    def untrue_status(self, unchecked, since):
        """Compares `status` with the writes around it, and removes the members at which it was true from `unchecked`."""
        before = self.clients.attempts["write"][-len(MEMBERS):]  # without the virtual IP, one attempt for each member
        reports = on_each(lambda node: self.site.run_cli(node, "status"), unchecked)
        outcomes = {not error for error in self.clients.errors("write", before[0][0] - 0.001)}
        if len(outcomes) > 1:
            # Writes that the remaining parts cannot sustain may keep succeeding between two kills, and then no report is wrong.
            excused = self.row.restarts and "write" not in self.clients.offer.services and time.monotonic() - since > SETTLING
            return None if excused else "writes neither work nor fail steadily"
        defects = {node: self.status_defect(*report, *outcomes) for node, report in zip(unchecked, reports, strict=True)}
        unchecked[:] = [node for node, defect in defects.items() if defect]
        return unchecked and f"at member {unchecked[0].k}, {defects[unchecked[0]]}"

    def status_defect(self, code, text, writes_work):
        tolerance = re.search(r"failure tolerance (\d+)", text)
        if (code == 2) == writes_work or (writes_work and "WRITES UNAVAILABLE" in text):
            return f"status exits {code}, but writes {'work' if writes_work else 'fail'}: {headline(text)}"
        if code == 0 and self.row.reported:
            return "status exits 0"
        if tolerance and int(tolerance[1]) > self.clients.offer.tolerance:
            return f"status overstates the failure tolerance: {headline(text)}"
        return None


def kills_while_holding(log, actor):
    """Counts the times that a member took the virtual IP and had this actor killed before it released the address."""
    events = re.findall(rf"event=(vip_taken|vip_released|actor_control verb=kill name={re.escape(actor)})\b", log)
    return sum(first == "vip_taken" and second.startswith("actor_control") for first, second in itertools.pairwise(events))


def headline(text):
    return " ".join(text.strip().partition("\n")[0].split())
