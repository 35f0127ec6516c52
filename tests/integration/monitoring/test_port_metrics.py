"""The API, etcd and boot ports in metrics and traces."""
import subprocess

import pytest

from boot_tools import BootClient, boot_port, port_option
from cluster_tools import expect
from console_tools import Stream
from etcd_tools import Gateway, Grpc, by_role, encoded, etcd_cluster, etcd_port, refusal
from harness import PASSWORD, USER, wait_for
from input_tools import RAW, contains, equal
from pair_tools import metric

TIMED, ERRORS = "holdfast_port_request_seconds_count", "holdfast_port_errors_total"


def on_each(nodes, name, **labels):
    return [metric(node, name, **labels) for node in nodes]


@pytest.fixture(scope="module")
def nodes(module_place):
    return by_role(etcd_cluster(module_place, *port_option()))


def test_etcd_calls_count_once(nodes):
    for node in nodes[:2]:
        etcd = Grpc.of(node)
        watch = etcd.watch(key=b"grpc")
        etcd.put(b"grpc")
        watch.events(1)
        watch.close()
        etcd.get(b"grpc")
        refusal(etcd.put, b"grpc", lease=1)
        equal(Gateway(node.address, etcd_port(node), token=etcd.token).request("kv/put", {"key": encoded(b"json\xff")})[0], 200)
    equal(on_each(nodes, TIMED, port="etcd", kind="write"), [3, 3, 0])
    equal(on_each(nodes, TIMED, port="etcd", kind="read"), [1, 1, 0])
    equal(on_each(nodes, ERRORS, port="etcd", fault="client"), [1, 1, 0])
    equal(on_each(nodes, ERRORS, port="etcd", fault="server"), [0, 0, 0])
    equal(on_each(nodes, "holdfast_request_seconds_count", kind="write"), [0, 0, 0])


def test_api_requests_count_once(nodes):
    before = on_each(nodes, ERRORS, port="api", fault="client")
    for node in nodes[:2]:
        api = node.client()
        equal([api.request("POST", "/api/v3/profiles", {"Name": f"p{nodes.index(node)}"})[0] for _ in range(3)], [201, 409, 409])
    wait_for(lambda: on_each(nodes, TIMED, port="api", kind="write") == [3, 3, 0], 10, "the writes")
    equal(on_each(nodes, ERRORS, port="api", fault="client"), [before[0] + 2, before[1] + 2, before[2]])


def test_boot_latency_ends_before_the_download(nodes):
    node, size = nodes[0], 16 << 20
    node.client().call("POST", "files/large", bytes(size), RAW)
    equal(BootClient(node.address, boot_port(node)).request("GET", "/missing")[0], 404)
    download = Gateway(node.address, boot_port(node), tls=False)
    response = download.open("/files/large", b"", "GET")
    equal(metric(node, TIMED, port="boot", kind="read"), 2)
    equal(len(response.read()), size)
    equal(metric(node, "holdfast_port_requests_total", port="boot"), 2)
    equal(metric(node, ERRORS, port="boot", fault="client"), 1)


@pytest.mark.after("test_etcd_calls_count_once", "test_boot_latency_ends_before_the_download")
def test_traces(nodes, holdfast):
    with Stream(nodes[2]) as stream:
        stream.do(Do="trace", Slow=True)
        (write,) = stream.of_kind("write", Method="etcd Put", Path="grpc", Principal=USER, Forwarded=True)
        expect(stream.of_kind("request", Method="etcd Range") and stream.of_kind("request", Path="/files/large"), f"{stream.lines}")
        steps = {line.get("Step") for line in stream.do(Do="trace", Write=write["Index"])}
        equal({"request read", "sent on", "received", "planned", "synced", "applied", "answered"} - steps, set())
    text = subprocess.check_output([holdfast, "-E", f"https://{nodes[0].address}:{nodes[0].api_port}", "-U", USER, "-P", PASSWORD,
                                    "trace", "slow"], text=True, env={"HOME": str(nodes[0].root.parent)})
    contains(text, "etcd Put json")
    contains(text, "boot /files/large")


def test_suspended_actors_cause_server_errors(nodes):
    node = nodes[2]
    api = node.client()
    for port, request in (("etcd", lambda: Gateway(node.address, etcd_port(node), token="any").request("kv/range")),
                          ("boot", lambda: BootClient(node.address, boot_port(node)).request("GET", "/missing")),
                          ("api", lambda: api.request("GET", "/api/v3/profiles"))):
        before = metric(node, ERRORS, port=port, fault="server")
        equal(api.request("GET", "/health/active")[0], 503)
        api.call("POST", f"system/actors/{port}/suspend")
        equal(request()[0], 503)
        api.call("POST", f"system/actors/{port}/resume")
        equal(wait_for(lambda port=port: metric(node, ERRORS, port=port, fault="server"), 10, "the error"), before + 1)
