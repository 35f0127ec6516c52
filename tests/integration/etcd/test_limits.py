"""Bad and excessive input on the etcd port, and clients that do not read."""
import collections
import contextlib
import json
import socket
import struct

import pytest

from cluster_tools import expect
from etcd_tools import MESSAGES, Gateway, Grpc, Stream, encoded, fill, patiently, prefix, refusal
from harness import USER, free_port, wait_for
from input_tools import contains, equal
from pair_tools import metric
from space_tools import MIB, peak_grows_less
from timing import DEADLINE

import h2.config  # isort: skip
import h2.connection
import h2.events

pytestmark = pytest.mark.heavy

PUT, WATCH = "/etcdserverpb.KV/Put", "/etcdserverpb.Watch/Watch"
ENHANCE_YOUR_CALM = 11


def framed(data):
    return struct.pack(">BI", 0, len(data)) + data


class Http2:
    """A client that sends what it is told to, and opens its windows only on request."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), DEADLINE)
        self.state = h2.connection.H2Connection(h2.config.H2Configuration(validate_outbound_headers=False, header_encoding="utf-8"))
        self.state.initiate_connection()
        self.headers, self.bodies, self.ended = collections.defaultdict(dict), collections.defaultdict(bytes), {}
        self.goaway = None

    def open(self, path, body=None, end=True, content="application/grpc", **headers):
        stream = self.state.get_next_available_stream_id()
        self.state.send_headers(stream, [(":method", "POST"), (":path", path), (":scheme", "http"), (":authority", "#invalid=[]"),
                                         ("content-type", content), *headers.items()])
        if body is not None:
            self.state.send_data(stream, body, end_stream=end)
        return stream

    def pump(self, acknowledge=False):
        self.socket.sendall(self.state.data_to_send())
        data = self.socket.recv(1 << 20)
        expect(data, "the server has closed the connection")
        for event in self.state.receive_data(data):
            if isinstance(event, (h2.events.ResponseReceived, h2.events.TrailersReceived)):
                self.headers[event.stream_id].update(event.headers)
            elif isinstance(event, h2.events.DataReceived):
                self.bodies[event.stream_id] += event.data
                if acknowledge:
                    self.state.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
            elif isinstance(event, (h2.events.StreamEnded, h2.events.StreamReset)):
                self.ended.setdefault(event.stream_id, getattr(event, "error_code", 0))
            elif isinstance(event, h2.events.ConnectionTerminated):
                self.goaway = event.error_code

    def result(self, stream):
        while stream not in self.ended:
            self.pump()
        return int(self.headers[stream].get("grpc-status", -1)), self.headers[stream].get("grpc-message", "")

    def messages(self, stream, kind):
        body = self.bodies[stream]
        while len(body) >= 5 and len(body) >= (end := 5 + struct.unpack(">I", body[1:5])[0]):
            yield MESSAGES[kind].FromString(body[5:end])
            body = body[end:]


def nested(depth):
    request = {"success": [{"request_range": {"key": b"a"}}]}
    for _ in range(depth - 1):
        request = {"success": [{"request_txn": request}]}
    return request


@pytest.fixture(scope="module")
def node(module_place):
    port = free_port()
    daemon = module_place.node(extra=["--etcd-local", f"127.0.0.1:{port}", "--etcd-local-user", USER]).start()
    daemon.local_port = port
    return daemon


@pytest.fixture(scope="module")
def port(node):
    return node.local_port


@pytest.fixture(autouse=True, scope="module")
def client(port):
    local = Grpc(f"127.0.0.1:{port}")
    patiently(local.header)
    return local


def test_watches(node, client):
    stream = Stream(client, "Watch")
    room = 52_000  # one stream asks for more than its user may have
    peer, create = Http2(node.local_port), framed(MESSAGES["WatchRequest"](create_request={"key": b"a"}).SerializeToString())
    raw = peer.open(WATCH)
    while room > 0:
        count = min(room, 1000, peer.state.local_flow_control_window(raw) // len(create))
        if count:
            peer.state.send_data(raw, create * count)
        room -= count
        peer.pump(acknowledge=True)
    while metric(node, "holdfast_etcd_watches") < 50_000:
        peer.state.ping(b"12345678")
        peer.pump(acknowledge=True)
    refused = stream.create(key=b"a")
    equal((refused.canceled, refused.cancel_reason), (True, "etcdserver: too many requests"))
    equal(metric(node, "holdfast_etcd_watches"), 50_000)
    peer.socket.close()
    wait_for(lambda: not stream.create(key=b"a").canceled, 10, "room for a watch")
    stream.close()
    wait_for(lambda: metric(node, "holdfast_etcd_watches") == 0, 10, "the watches to end")


def test_slow_watchers(node, client, port):
    """One catches up from the history. What the others have not taken is gone with the compaction, so it was in no queue."""
    peer = Http2(port)
    create = framed(MESSAGES["WatchRequest"](create_request={"key": b"slow"}).SerializeToString())
    first, second = (peer.open(WATCH, create, end=False) for _ in range(2))
    while len(peer.bodies) < 2:
        peer.pump()
    written = [client.put(b"slow", bytes(10_000)) for _ in range(300)]

    def read(stream):
        peer.state.increment_flow_control_window(1 << 24)
        peer.state.increment_flow_control_window(1 << 24, stream)
        while True:
            responses = list(peer.messages(stream, "WatchResponse"))
            seen = [event.kv.mod_revision for response in responses for event in response.events]
            if len(seen) == len(written) or any(response.canceled for response in responses):
                return seen, responses[-1].compact_revision
            peer.pump()
    equal(read(first), (written, 0))
    client.call("Compact", revision=written[-1])
    wait_for(lambda: metric(node, "holdfast_etcd_bytes") == metric(node, "holdfast_etcd_live_bytes"), 30, "the history to be removed")
    seen, compacted = read(second)
    expect(seen == written[:len(seen)] and len(seen) <= 12 and compacted == written[-1], f"{seen}, compacted at {compacted}")


def test_streams(node, port):
    peer, create = Http2(port), framed(MESSAGES["WatchRequest"](create_request={"key": b"a"}).SerializeToString())
    before = metric(node, "holdfast_etcd_watches")
    peer.result(peer.open("/etcdserverpb.Cluster/MemberList", framed(b"")))
    equal(peer.state.remote_settings.max_concurrent_streams, 1024)  # until a login
    put = framed(MESSAGES["PutRequest"](key=b"b").SerializeToString())
    for _ in range(4):
        equal(peer.result(peer.open(PUT, put))[0], 0)
        for _ in range(500):
            peer.open(WATCH, create, end=False)
        peer.state.increment_flow_control_window(1 << 20)
    equal(peer.result(peer.open(PUT, put))[0], 0)
    wait_for(lambda: metric(node, "holdfast_etcd_watches") == before + 2000, 10, "the watches")
    peer.socket.close()
    wait_for(lambda: metric(node, "holdfast_etcd_watches") <= before, 10, "the watches to end with their connection")


def test_sizes(node, client):
    client.put(b"k" * 1000, bytes(1_570_000))
    equal(len(client.get(b"k" * 1000)), 1_570_000)
    contains(refusal(client.put, b"k" * 32_769).text, "at most 32,768")
    equal(refusal(client.put, b"k", bytes(1_580_000)).args, (3, "etcdserver: request is too large"))
    error = refusal(client.put, b"k", bytes(3 << 20))
    equal((error.code, error.text[:38]), (8, "grpc: received message larger than max"))
    read = {"request_txn": {"success": [{"request_range": {"key": b"k" * 1000}}] * 4}}
    with peak_grows_less(node, 64 * MIB):
        contains(refusal(client.call, "Txn", success=[read] * 100).text, "MiB: ask for fewer")
        contains(refusal(client.call, "Txn", success=[{"request_put": {"key": b"undone"}}, *[read] * 100]).text, "MiB: ask for fewer")
        equal((client.get(b"undone"), client.get(b"k")), (None, None))


def test_large_values_in_responses(client):
    first, second = b"1" * 5000, b"2" * 5000
    client.put(b"large", first)
    watch = client.watch(key=b"large", prev_kv=True)
    read, put = {"request_range": {"key": b"large"}}, {"request_put": {"key": b"large", "value": second, "prev_kv": True}}
    before, written, after = client.call("Txn", success=[read, put, {"request_txn": {"success": [read]}}]).responses
    equal((before.response_range.kvs[0].value, written.response_put.prev_kv.value), (first, first))
    equal(after.response_txn.responses[0].response_range.kvs[0].value, second)
    equal(client.call("Put", key=b"large", value=first, prev_kv=True).prev_kv.value, second)
    equal(client.call("DeleteRange", key=b"large", prev_kv=True).prev_kvs[0].value, first)
    equal([(one.prev_kv.value, one.kv.value) for one in watch.events(3)], [(first, second), (second, first), (first, b"")])


def test_transactions(client):
    read = {"request_range": {"key": b"a"}}
    client.call("Txn", **nested(32))
    contains(refusal(client.call, "Txn", **nested(33)).text, "32 deep")
    contains(refusal(client.call, "Txn", **nested(60)).text, "nested too deeply")
    client.call("Txn", success=[read] * 128)
    for operations in ([read] * 129, [{"request_txn": {"success": [read] * 64}}] * 64):
        equal(refusal(client.call, "Txn", success=operations).text, "etcdserver: too many operations in txn request")


def test_many_keys(client):
    lease = client.call("LeaseGrant", TTL=600).ID
    fill(client, b"/many/leased/", 21_000, lease=lease)
    fill(client, b"/many/plain/", 51_000)
    equal(client.call("Range", limit=1, **prefix(b"/many/")).count, 72_000)
    watch = client.watch(**prefix(b"/many/"))
    client.call("LeaseRevoke", ID=lease)
    equal(client.call("DeleteRange", **prefix(b"/many/")).deleted, 51_000)
    equal([len(watch.receive().events) for _ in range(2)], [21_000, 51_000])


def test_fragments(client):
    for number in range(5):
        client.put(b"/fragment/%d" % number, bytes(700_000))
    whole, split = (client.watch(prev_kv=True, fragment=wanted, **prefix(b"/fragment/")) for wanted in (False, True))
    client.call("DeleteRange", **prefix(b"/fragment/"))
    events = list(whole.receive().events)
    parts = [split.receive()]
    while parts[-1].fragment:
        parts.append(split.receive())
    expect(len(events) == 5 and len(parts) > 1 and all(part.ByteSize() < 2 << 20 for part in parts), [part.ByteSize() for part in parts])
    equal([event for part in parts for event in part.events], events)


def test_malformed_grpc(client, port):
    peer = Http2(port)
    good = framed(MESSAGES["PutRequest"](key=b"raw").SerializeToString())
    for arguments, headers, code, text in (
            ((PUT, framed(b"\x0a\x7f")), {}, 13, "not a valid protobuf"), ((PUT, good[:-1]), {}, 13, "ends inside"),
            ((PUT, b""), {}, 13, "no message"), ((PUT, b"\x01" + good[1:]), {}, 12, "compress"),
            ((PUT, b"\0\xff\xff\xff\xff", False), {}, 8, "larger than max"), (("/etcdserverpb.KV/Other", good), {}, 12, "not implemented"),
            (("/etcdserverpb.Auth/Authenticate", b"\0\0\1\0\0", False), {}, 8, "larger than max"),
            ((PUT, good), {"filler": "x" * 17_000}, 8, "headers"), ((WATCH, framed(b"\xff"), False), {}, 13, "not a valid protobuf")):
        number, message = peer.result(peer.open(*arguments, **headers))
        expect(number == code and text in message, f"{arguments}: {number} {message}")
    equal(client.get(b"raw"), None)
    equal(peer.result(peer.open(PUT, good))[0], 0)
    stream = peer.open("/v3/kv/range", json.dumps({"key": encoded(b"raw")}).encode(), content="application/json")
    peer.result(stream)
    equal((peer.headers[stream][":status"], json.loads(peer.bodies[stream])["count"]), ("200", "1"))


def test_malformed_json(client, port):
    def request(*arguments):
        return Gateway("127.0.0.1", port, tls=False).request(*arguments)
    key = encoded(b"json")
    for body in ("[]", '{"key":', '{"key":"!"}', {"key": key, "lease": "many"}, '{"a":' * 5000 + "1" + "}" * 5000, b'{"key":"\xff"}'):
        equal(request("kv/put", body)[0], 400)
    equal(request("kv/txn", {"compare": [{"key": key, "target": "MODIFIED"}], "success": [{"request_put": {"key": key}}]})[0], 400)
    equal(client.get(b"json"), None)
    equal(request("kv/put", {"key": key, "field_of_a_later_etcd": 1})[0], 200)
    status, error = request("auth/authenticate", '{"name":"a","password":"hunter2" x}')
    expect(status == 400 and "hunter2" not in json.dumps(error), error)
    equal([request(*one)[0] for one in (("/v2/keys",), ("maintenance/snapshot",), ("kv/range", "", "GET"))], [404, 501, 501])
    gateway = Gateway("127.0.0.1", port, tls=False)
    equal(gateway.open("kv/put", "", **{"Content-Length": str(4 << 20)}).status, 429)


def test_frame_floods(client, port):
    def frame(kind, payload, stream=0):
        return struct.pack(">I", len(payload))[1:] + struct.pack(">BBI", kind, 0, stream) + payload
    for flood in (frame(6, bytes(8)), frame(4, b""), frame(2, bytes(5), 3), frame(0, b"", 1), frame(8, struct.pack(">I", 1))):
        peer = Http2(port)
        peer.open(WATCH)
        peer.pump()
        with contextlib.suppress(ConnectionError):
            peer.socket.sendall(flood * 100_000)
        peer.socket.shutdown(socket.SHUT_WR)
        received = b""
        while data := peer.socket.recv(1 << 20):
            received += data
        equal((received[-14], received[-1]), (7, ENHANCE_YOUR_CALM))  # GOAWAY
    client.put(b"alive")
