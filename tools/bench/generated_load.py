"""Builds and calls the load generator in generator/, which speaks to Holdfast, etcd (gRPC), NATS and Redis over TLS."""
import functools
import json
import pathlib
import subprocess

from systems import BASIC_AUTH

SOURCES = pathlib.Path(__file__).resolve().parent / "generator"
PROGRAM = SOURCES.parents[2] / "build-bench" / "generator"
DEFAULTS = {
    "mode": "put",  # put or get: a key at random, for `seconds`; create: each key from `first` on, once
    # watch (gRPC): every client watches one key, and a request is a put and its delivery to all of them
    "keys": 1000, "first": 1,  # bench-1, bench-2, …
    "value": 64,  # bytes
    "batch": 1,  # create (gRPC): above 1, each key stands for a transaction of so many: bench-1-0, bench-1-1, …
    "connections": 64, "streams": 1,  # clients a connection: more than one with gRPC alone
    "rate": 0,  # requests a second; 0: closed loop
    "query": "",  # of Holdfast's list, instead of a get; {} stands for the key
    "seconds": 1, "threads": 1, "authorization": BASIC_AUTH, "token": ""}


@functools.cache
def program():
    """It is no target of Meson: so the product's build needs no nghttp2, and a debug build is loaded as hard as any."""
    if not PROGRAM.exists() or any(path.stat().st_mtime > PROGRAM.stat().st_mtime for path in SOURCES.iterdir()):
        PROGRAM.parent.mkdir(exist_ok=True)
        done = subprocess.run(["g++", "-std=c++23", "-O2", "-Wall", "-Wextra", "-Wconversion", "-Wshadow", "-pthread",
                               *sorted(SOURCES.glob("*.cpp")), "-o", PROGRAM, "-lnghttp2", "-lssl", "-lcrypto"])
        assert done.returncode == 0, "the generator does not compile; tools/deps.sh bench installs what it needs"
    return PROGRAM


def generate(system, passive=False, tolerated=(), **settings):
    """One run against the member that serves writes, or a `passive` one. Latencies in us, CPU in us a request; the rate
    counts successes. More than 1 % of other statuses than the `tolerated` ones fail the run."""
    leader = system.leader()
    member = next(node for node in system.nodes if node is not leader) if passive else leader
    settings = DEFAULTS | system.target(member) | {"pids": " ".join(map(str, system.pids()))} | settings
    done = subprocess.run([program(), *(f"{name}={value}" for name, value in settings.items())], capture_output=True, text=True)
    assert done.returncode == 0, f"{settings['mode']}: {done.stderr.strip()}"
    result = json.loads(done.stdout)
    requests, (seconds, own, *members) = result["requests"], result["clocks"]
    refused = {int(status): count for status, count in result["statuses"].items() if int(status) >= 300}
    assert sum(count for status, count in refused.items() if status not in tolerated) * 100 <= requests, \
        f"{settings['mode']}: of {requests} requests, by status: {refused}"
    return result | {"rate": (requests - sum(refused.values())) / seconds, "refused": refused,
                     "cpu_us": sum(members) * 1e6 / requests,
                     "generator_us": own * 1e6 / requests, "generator_cores": own / seconds}


def create(system, last, first=1, value=64):
    """Makes the objects bench-`first` to bench-`last`."""
    many = {"connections": 4, "streams": 64} if system.protocol == "grpc" else {}
    result = generate(system, mode="create", first=first, keys=last, value=value, **many)
    assert not result["refused"], f"objects were not made, by status: {result['refused']}"
