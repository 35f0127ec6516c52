"""Seeded random requests get the same responses from Holdfast and from Debian's etcd, by gRPC and through the gateway.

    compare_with_etcd.py DAEMON [SEED [REQUESTS]]

What is left out of the comparison is listed in docs/reference/etcd.md.
"""
import collections
import json
import random
import sys

import _paths  # noqa: F401
from cluster_tools import expect
from etcd_tools import MESSAGES, METHODS, Gateway, Grpc, Refusal, Stream, patiently, real_etcd
from google.protobuf import json_format
from harness import USER, Workplace, free_port
from input_tools import equal

# At most 12, because etcd's sort keeps the order of equal elements only up to that number.
KEYS = [b"/", b"/a", b"/a/", b"/a/1", b"/a/2", b"/a0", b"/b\x00", b"b", b"\x00", b"\xff", b"\xff\xff"]
LEASES = [1, 2, -3, 1 << 62]


class Requests:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.revision = 1

    def chance(self, probability):
        return self.random.random() < probability

    def some(self, probability, **choices):
        return {name: self.random.choice(values) for name, values in choices.items() if self.chance(probability)}

    def recent(self):
        return [max(1, self.revision + step) for step in (-40, -12, -6, -3, -2, -1, 0, 0, 1)]

    def value(self):
        return self.random.choice([b"", b"x", b"y", b"\x00\xfe", b"z" * 300])

    def keys(self, ranges=0.4):
        return {"key": b"" if self.chance(0.005) else self.random.choice(KEYS), **self.some(ranges, range_end=[*KEYS, b"\0", b"\0"])}

    def range(self):
        return {**self.keys(0.7), **self.some(0.3, limit=[-1, 1, 2, 3], revision=self.recent(), sort_order=[1, 2], sort_target=range(5)),
                **self.some(0.1, keys_only=[True], count_only=[True], serializable=[True], min_mod_revision=self.recent(),
                            max_mod_revision=self.recent(), min_create_revision=self.recent(), max_create_revision=self.recent())}

    def put(self):
        return {**self.keys(0), "value": self.value(), **self.some(0.25, lease=LEASES, prev_kv=[True]),
                **self.some(0.06, ignore_value=[True], ignore_lease=[True])}

    def delete(self):
        return {**self.keys(0.25), **self.some(0.5, prev_kv=[True])}

    def compare(self):
        operands = [("version", [0, 1, 2, 3]), ("create_revision", [0, *self.recent()]), ("mod_revision", [0, *self.recent()]),
                    ("value", [self.value()]), ("lease", [0, *LEASES])]
        target = self.random.randrange(5)
        field, values = self.random.choice(operands) if self.chance(0.05) else operands[target]
        return {**self.keys(0.2), "target": target, "result": self.random.randrange(4), field: self.random.choice(values)}

    def operation(self, depth):
        if self.chance(0.003):
            return {}
        kinds = {"request_range": self.range, "request_put": self.put, "request_delete_range": self.delete,
                 "request_txn": lambda: self.txn(depth + 1)}
        name = self.random.choices(list(kinds), [3, 3, 1, 2 if depth < 3 else 0])[0]
        return {name: kinds[name]()}

    def txn(self, depth=1):
        return {"compare": [self.compare() for _ in range(self.random.randrange(3))],
                **{branch: [self.operation(depth) for _ in range(self.random.randrange(4))] for branch in ("success", "failure")}}

    def lease(self):
        return {"ID": self.random.choice(LEASES)}

    def next(self):
        kinds = {"Range": (20, self.range), "Put": (25, self.put), "DeleteRange": (4, self.delete), "Txn": (30, self.txn),
                 "LeaseGrant": (6, lambda: {**self.lease(), "TTL": self.random.choice([3600, 7200, 9_000_000_001])}),
                 "LeaseRevoke": (1.5, self.lease), "LeaseKeepAlive": (1, self.lease), "LeaseLeases": (1, dict),
                 "LeaseTimeToLive": (2, lambda: {**self.lease(), "keys": self.chance(0.7)})}
        name = self.random.choices(list(kinds), [weight for weight, _ in kinds.values()])[0]
        return name, kinds[name][1]()

    def watch(self, start):
        return {**self.keys(0.7), "start_revision": start, **self.some(0.5, prev_kv=[True]), **self.some(0.3, filters=[[0], [1]])}


def normalized(document):
    """Without what differs between any two servers: their IDs, the time that a lease has left, and the order of sets."""
    if isinstance(document, list):
        return [normalized(one) for one in document]
    if not isinstance(document, dict):
        return document
    out = {name: normalized(value) for name, value in document.items() if name not in ("cluster_id", "member_id", "raft_term")}
    if "grantedTTL" in out:
        out["TTL"] = 0 < int(out["TTL"]) <= int(out["grantedTTL"])
    for name in {"keys", "leases"} & set(out):
        out[name].sort(key=json.dumps)
    return out


def as_document(message):
    return normalized(json_format.MessageToDict(message, preserving_proto_field_name=True))


class Server:
    def __init__(self, port, is_etcd):
        self.is_etcd = is_etcd
        self.grpc, self.gateway = Grpc(f"127.0.0.1:{port}"), Gateway("127.0.0.1", port, tls=False)

    def by_grpc(self, name, fields):
        try:
            if name != "LeaseKeepAlive":
                return as_document(self.grpc.call(name, **fields))
            stream = Stream(self.grpc, name).send(**fields)
            response = stream.receive()
            stream.close()
            return as_document(response)
        except Refusal as error:
            return {"code": error.code, "message": error.text}

    def by_gateway(self, name, fields):
        request = json_format.MessageToJson(MESSAGES[METHODS[name][1]](**fields), preserving_proto_field_name=True)
        status, document = self.gateway.request(METHODS[name][3], request)
        # Newer versions of etcd do not repeat the message as "error". Holdfast must, for clients of the older ones.
        if self.is_etcd and "message" in document:
            document.setdefault("error", document["message"])
        # etcd 3.5 has 400 for a failed precondition.
        return {"status": 400 if status == 412 else status, **normalized(document)}

    def history(self, fields, marker):
        """The responses of a watch up to the revision `marker`, which changes every key, as one list."""
        stream = self.grpc.watch(**fields)
        found = [as_document(stream.created)]
        response = stream.created
        while not response.canceled and not any(one.kv.mod_revision >= marker for one in response.events):
            response = stream.receive()
            found += map(as_document, response.events)
            if response.canceled:
                found.append((response.compact_revision, response.cancel_reason))
        stream.close()
        return found


def compare_watches(servers, requests, compacted):
    """After a put and a deletion of every key, each valid watch has an event by which its end is known."""
    for name, fields in (("Txn", {"success": [{"request_put": {"key": key}} for key in KEYS]}),
                         ("DeleteRange", {"key": b"\0", "range_end": b"\0"})):
        ours, theirs = (server.by_grpc(name, fields) for server in servers)
        equal(ours, theirs)
    requests.revision = last = int(ours["header"]["revision"])
    events = 0
    for start in (max(1, compacted - 1), compacted + 1, requests.random.randint(compacted + 1, last - 1), last - 1):
        fields = requests.watch(start)
        marker = last - 1 if fields.get("filters") == [1] else last
        ours, theirs = (server.history(fields, marker) for server in servers)
        expect(ours == theirs, f"watch {fields}:\nHoldfast {ours}\netcd     {theirs}")
        events += len(ours) - 1
    return events


def compare(servers, seed, count):
    requests, outcomes, compacted = Requests(seed), collections.Counter(), 0
    for number in range(1, count + 1):
        name, fields = requests.next()
        if number % 100 == 0:
            name, fields = "Compact", {"revision": requests.random.choice([*requests.recent(), max(compacted, 1)])}
        send = Server.by_gateway if requests.chance(0.3) else Server.by_grpc
        ours, theirs = (send(server, name, fields) for server in servers)
        expect(ours == theirs, f"seed {seed}, request {number}, {send.__name__} {name} {fields}:\nHoldfast {ours}\netcd     {theirs}")
        requests.revision = int(ours.get("header", {}).get("revision", requests.revision))
        compacted = fields["revision"] if name == "Compact" and "code" not in ours else compacted
        outcomes[ours.get("message", name)] += 1
        if number % 250 == 0:
            outcomes["watch events"] += compare_watches(servers, requests, compacted)
    print(json.dumps(outcomes, indent=1, sort_keys=True))
    expect(len(outcomes) >= 20 and outcomes["watch events"] > count / 100, "the requests cover too little")


def main(daemon, seed="1", count="3000"):
    with Workplace(daemon) as place, real_etcd(place) as their_port:
        port = free_port()
        place.node(extra=["--etcd-local", f"127.0.0.1:{port}", "--etcd-local-user", USER]).start()
        servers = Server(port, is_etcd=False), Server(their_port, is_etcd=True)
        patiently(servers[0].grpc.header)
        compare(servers, int(seed), int(count))


if __name__ == "__main__":
    main(*sys.argv[1:])
