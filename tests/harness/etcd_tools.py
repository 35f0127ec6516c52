"""Clients of an etcd port: gRPC through grpcio, the JSON gateway, and etcdctl. Also Debian's etcd, to compare with."""
import base64
import contextlib
import http.client
import json
import os
import pathlib
import queue
import socket
import ssl
import subprocess
import tempfile

from cluster_harness import STEADY, Cluster
from cluster_tools import expect
from harness import PASSWORD, USER, client_context, free_port, need_program, skip, wait_for
from timing import DEADLINE

try:
    import grpc
    from google.protobuf import descriptor_pb2, message_factory
except ImportError:
    skip("needs grpcio and protobuf: use the interpreter that tools/install_python.sh makes")

# Name: service, request, response, gateway path.
METHODS = {
    "Range": ("KV", "RangeRequest", "RangeResponse", "kv/range"),
    "Put": ("KV", "PutRequest", "PutResponse", "kv/put"),
    "DeleteRange": ("KV", "DeleteRangeRequest", "DeleteRangeResponse", "kv/deleterange"),
    "Txn": ("KV", "TxnRequest", "TxnResponse", "kv/txn"),
    "Compact": ("KV", "CompactionRequest", "EmptyResponse", "kv/compaction"),
    "LeaseGrant": ("Lease", "LeaseGrantRequest", "LeaseResponse", "lease/grant"),
    "LeaseRevoke": ("Lease", "LeaseId", "EmptyResponse", "lease/revoke"),
    "LeaseKeepAlive": ("Lease", "LeaseId", "LeaseResponse", "lease/keepalive"),
    "LeaseTimeToLive": ("Lease", "LeaseTimeToLiveRequest", "LeaseTimeToLiveResponse", "lease/timetolive"),
    "LeaseLeases": ("Lease", "EmptyRequest", "LeaseLeasesResponse", "lease/leases"),
    "Watch": ("Watch", "WatchRequest", "WatchResponse", "watch"),
    "MemberList": ("Cluster", "EmptyRequest", "MemberListResponse", "cluster/member/list"),
    "Status": ("Maintenance", "EmptyRequest", "StatusResponse", "maintenance/status"),
    "Authenticate": ("Auth", "AuthenticateRequest", "AuthenticateResponse", "auth/authenticate"),
    "RangeStream": ("KV", "RangeRequest", "RangeStreamResponse", None),
    "Lock": ("v3lockpb.Lock", "CampaignRequest", "LockResponse", "lock/lock"),
    "Unlock": ("v3lockpb.Lock", "UnlockRequest", "EmptyResponse", "lock/unlock"),
    "Campaign": ("v3electionpb.Election", "CampaignRequest", "CampaignResponse", "election/campaign"),
    "Proclaim": ("v3electionpb.Election", "ProclaimRequest", "EmptyResponse", "election/proclaim"),
    "Resign": ("v3electionpb.Election", "ProclaimRequest", "EmptyResponse", "election/resign"),
    "Leader": ("v3electionpb.Election", "CampaignRequest", "LeaderResponse", "election/leader"),
    "Observe": ("v3electionpb.Election", "CampaignRequest", "LeaderResponse", "election/observe"),
    "Check": ("grpc.health.v1.Health", "HealthCheckRequest", "HealthCheckResponse", None),
}
UNAVAILABLE = 14
DENIED = "etcdserver: permission denied"
COMPACTED = "etcdserver: mvcc: required revision has been compacted"


def load_messages():
    folder = pathlib.Path(__file__).resolve().parents[2] / "subprojects/etcd/proto"
    with tempfile.NamedTemporaryFile() as file:
        subprocess.run(["protoc", f"-I{folder}", f"-o{file.name}", "etcd_rpc.proto"], check=True)
        files = descriptor_pb2.FileDescriptorSet.FromString(file.read()).file
    return {name.rsplit(".", 1)[1]: kind for name, kind in message_factory.GetMessages(files).items()}


MESSAGES = load_messages()


class Refusal(Exception):
    def __init__(self, code, text):
        super().__init__(code, text)
        self.code, self.text = code, text

    @classmethod
    def of(cls, error):
        return cls(error.code().value[0], error.details())


def refusal(call, *args, **fields):
    try:
        response = call(*args, **fields)
    except Refusal as error:
        return error
    raise AssertionError(f"{args} {fields!r:.300} succeeded: {response!s:.300}")


def patiently(call, *args, **fields):
    """Repeats a call while it is unavailable."""
    reasons = set()

    def attempt():
        try:
            return [call(*args, **fields)]
        except Refusal as error:
            expect(error.code == UNAVAILABLE, error)
            if error.text not in reasons:
                print(f"{call.__name__} is unavailable: {error.text}", flush=True)
            reasons.add(error.text)
            return None
    return wait_for(attempt, 20, f"{call.__name__} {args[:1]}")[0]


def prefix(text):
    return {"key": text, "range_end": text[:-1] + bytes([text[-1] + 1])}


def etcd_port(node):
    return int(node.extra[node.extra.index("--etcd-port") + 1])


def etcd_options(*more):
    return ["--etcd-port", str(free_port()), *map(str, more)]


def etcd_cluster(place, *more):
    """Each member has another port, and several loops."""
    cluster = Cluster(place, extra=[*STEADY, "--io-threads", "3", *more])
    for node in cluster.nodes:
        node.extra += etcd_options()
    # Behind a balancer, every address shows the cluster's certificate.
    cluster.form().active().client().call("POST", "system/cert/names", {"Add": [node.address for node in cluster.nodes]})
    wait_for(lambda: len(set(map(served_certificate, cluster.nodes))) == 1, 10, "all members to show the new certificate")
    return cluster


def add_user(node, name):
    api = node.client()
    api.call("POST", "users", {"Name": name, "Roles": ["superuser"]})
    api.call("PUT", f"users/{name}/password", {"Password": PASSWORD + name})
    return name, PASSWORD + name


def by_role(cluster):
    """The living members, the active one first."""
    active = cluster.active()
    return sorted(cluster.alive(), key=lambda node: node is not active)


def served_certificate(node):
    return ssl.get_server_certificate((node.address, etcd_port(node)))


def trusted_certificates(node):
    """The served chain, which ends in a root."""
    with socket.create_connection((node.address, etcd_port(node)), DEADLINE) as plain, client_context().wrap_socket(plain) as secure:
        return "".join(one.public_bytes() for one in secure._sslobj.get_unverified_chain())  # public only from Python 3.13 on


class Stream:
    """A call with a stream in each direction."""

    def __init__(self, client, name, metadata=(), timeout=3 * DEADLINE):
        self.requests, self.kind = queue.Queue(), MESSAGES[METHODS[name][1]]
        self.call = client.stub(name, client.channel.stream_stream)(
            iter(self.requests.get, None), metadata=[*client.metadata(), *metadata], timeout=timeout)

    def send(self, **fields):
        self.requests.put(self.kind(**fields))
        return self

    def receive(self):
        try:
            return next(self.call)
        except grpc.RpcError as error:
            raise Refusal.of(error) from None

    def create(self, **fields):
        return self.send(create_request=fields).receive()

    def events(self, count):
        found = []
        while len(found) < count:
            response = self.receive()
            expect(not response.canceled, response)
            found += response.events
        return found

    def close(self):
        self.call.cancel()
        self.requests.put(None)


class Grpc:
    def __init__(self, target, credentials=None):
        options = [("grpc.max_receive_message_length", -1), ("grpc.enable_http_proxy", 0), ("grpc.use_local_subchannel_pool", 1),
                   ("grpc.max_reconnect_backoff_ms", 200), ("grpc.initial_reconnect_backoff_ms", 100),
                   ("grpc.ssl_target_name_override", socket.gethostname())]  # every generated certificate has it
        self.channel = grpc.secure_channel(target, credentials, options) if credentials else grpc.insecure_channel(target, options)
        self.token = None

    @classmethod
    def of(cls, node, user=USER, password=PASSWORD, key=None, certificate=None):
        """Logged in, unless `user` is None."""
        def connect():  # anew for each attempt, because a node that has just joined changes its certificate
            client = cls(f"{node.address}:{etcd_port(node)}",
                         grpc.ssl_channel_credentials(trusted_certificates(node).encode(), key, certificate))
            if user:
                client.token = client.call("Authenticate", name=user, password=password).token
            return client
        return patiently(connect)

    def await_connection(self):
        """grpcio advances a handshake only every 5 s while nothing waits on any channel."""
        grpc.channel_ready_future(self.channel).result(DEADLINE)

    def metadata(self):
        return [("token", self.token)] if self.token else []

    def stub(self, name, kind):
        service, request, response, _ = METHODS[name]
        package = "" if "." in service else "etcdserverpb."
        return kind(f"/{package}{service}/{name}", MESSAGES[request].SerializeToString, MESSAGES[response].FromString)

    def call(self, method, /, **fields):
        try:
            return self.stub(method, self.channel.unary_unary)(MESSAGES[METHODS[method][1]](**fields), DEADLINE, self.metadata())
        except grpc.RpcError as error:
            raise Refusal.of(error) from None

    def begin(self, method, /, **fields):
        """Returns a future, or an iterator if the response is a stream."""
        streams = method in ("RangeStream", "Observe")
        start = self.stub(method, self.channel.unary_stream) if streams else self.stub(method, self.channel.unary_unary).future
        return start(MESSAGES[METHODS[method][1]](**fields), 3 * DEADLINE, self.metadata())

    def put(self, key, value=b"", **fields):
        return self.call("Put", key=key, value=value, **fields).header.revision

    def get(self, key, **fields):
        return next((one.value for one in self.call("Range", key=key, **fields).kvs), None)

    def compact(self, revision):
        """The server compacts a large history by itself, and may have come first."""
        try:
            self.call("Compact", revision=revision)
        except Refusal as error:
            expect(error.text == COMPACTED, error)

    def header(self):
        return self.call("Range", key=b"any").header

    def watch(self, metadata=(), **fields):
        stream = Stream(self, "Watch", metadata)
        stream.created = stream.create(**fields)
        return stream


class Gateway:
    """One kept HTTP/1.1 connection."""

    def __init__(self, address, port, tls=True, token=None):
        self.connection = (http.client.HTTPSConnection(address, port, timeout=DEADLINE, context=client_context()) if tls
                           else http.client.HTTPConnection(address, port, timeout=DEADLINE))
        self.token = token

    def open(self, path, body="{}", method="POST", **headers):
        headers.update({"Authorization": self.token} if self.token else {})
        self.connection.request(method, path if path.startswith("/") else "/v3/" + path,
                                body if isinstance(body, (str, bytes)) else json.dumps(body), headers)
        return self.connection.getresponse()

    def request(self, *args, **options):
        response = self.open(*args, **options)
        return response.status, json.loads(response.read())

    def probe(self, path, method="GET"):
        response = self.open(path, "", method)
        return response.status, response.read().decode()


def encoded(data):
    return base64.b64encode(data).decode()


class Etcdctl:
    def __init__(self, place, *nodes, user=f"{USER}:{PASSWORD}"):
        need_program("etcdctl")
        authority = place.path / f"etcd-ca-{etcd_port(nodes[0])}.pem"
        authority.write_text("".join(map(trusted_certificates, nodes)))
        self.words = ["etcdctl", "--endpoints", ",".join(f"https://{node.address}:{etcd_port(node)}" for node in nodes),
                      "--cacert", authority, "--user", user, "--dial-timeout", "30s", "--command-timeout", "30s"]
        self.variables = {"PATH": os.environ["PATH"], "ETCDCTL_API": "3"}

    def run(self, *words, typed=""):
        return subprocess.run([*self.words, *map(str, words)], env=self.variables, input=typed, text=True, capture_output=True,
                              timeout=DEADLINE)

    def ok(self, *words, typed=""):
        done = self.run(*words, typed=typed)
        expect(done.returncode == 0, f"etcdctl {words}: {done.stderr}")
        return done.stdout

    @contextlib.contextmanager
    def running(self, *words):
        """Yields the process; its `lines()` are what it has printed so far."""
        with tempfile.NamedTemporaryFile("r") as output, open(output.name, "a") as writer:
            process = subprocess.Popen([*self.words, *words], env=self.variables, stdout=writer)
            process.lines = lambda: pathlib.Path(output.name).read_text().splitlines()
            try:
                yield process
            finally:
                process.kill()
                process.wait()


@contextlib.contextmanager
def real_etcd(place):
    """Yields the port of a new etcd on 127.0.0.1."""
    need_program("etcd")
    port = free_port()
    client, peer = f"http://127.0.0.1:{port}", f"http://127.0.0.1:{free_port()}"
    with open(place.path / "etcd.log", "wb") as log:
        process = subprocess.Popen(
            ["etcd", "--data-dir", place.path / f"etcd-{port}", "--listen-client-urls", client, "--advertise-client-urls", client,
             "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", f"default={peer}"],
            env={"PATH": os.environ["PATH"], "ETCD_UNSUPPORTED_ARCH": "arm64"}, stdout=log, stderr=log)
    try:
        patiently(Grpc(f"127.0.0.1:{port}").header)
        yield port
    finally:
        process.kill()
        process.wait()


def fill(client, name, count, **fields):
    for start in range(0, count, 3000):
        puts = [{"request_put": {"key": name + b"%06d" % number, **fields}} for number in range(start, min(count, start + 3000))]
        client.call("Txn", success=[{"request_txn": {"success": puts[at:at + 60]}} for at in range(0, len(puts), 60)])
