"""Locks, elections, probes and administrative calls, and the threads that serve them."""
import concurrent.futures
import json
import pathlib
import re

from cluster_tools import expect
from etcd_tools import (DENIED, UNAVAILABLE, Etcdctl, Gateway, Grpc, by_role, encoded, etcd_cluster, etcd_options, etcd_port, patiently,
                        prefix, real_etcd, refusal)
from harness import PASSWORD, USER, free_port, wait_for
from input_tools import contains, equal
from pair_tools import options, start_pair
from recovery_tools import Operator
from steady import freeze


def lease_of(client):
    return patiently(client.call, "LeaseGrant", TTL=600).ID


def await_candidates(client, name, count):
    wait_for(lambda: client.call("Range", **prefix(name + b"/")).count == count, 10, f"{count} candidates")


def expect_waiting(call):
    if call.done():
        raise AssertionError(f"the waiter has lost its place: {call.details()}" if call.exception() else "two clients hold the lock")


def use_lock(one, other):
    leases = [lease_of(one) for _ in range(4)]
    held = one.call("Lock", name=b"lock", lease=leases[0]).key
    equal(held, b"lock/%x" % leases[0])
    equal(other.call("Lock", name=b"lock", lease=leases[0]).key, held)
    waiting = []
    for lease in leases[1:]:
        waiting.append(other.begin("Lock", name=b"lock", lease=lease))
        await_candidates(one, b"lock", len(waiting) + 1)
    impatient, expired, last = waiting
    impatient.cancel()
    one.call("LeaseRevoke", ID=leases[2])
    await_candidates(one, b"lock", 2)
    expect(not last.done(), "two clients hold the lock")
    released = one.call("Unlock", key=held).header.revision
    expect(last.result().header.revision >= released, last.result())
    contains(refusal(one.call, "Lock", name=b"lock", lease=12345).text, "requested lease not found")
    key = one.call("Lock", name=b"no lease").key
    equal(one.call("LeaseTimeToLive", ID=int(key.split(b"/")[1], 16)).grantedTTL, 60)
    return expired.details()


def use_election(one, other):
    equal(refusal(one.call, "Leader", name=b"chief").args, (2, "election: no leader"))
    observed = other.begin("Observe", name=b"chief")
    first = one.call("Campaign", name=b"chief", lease=lease_of(one), value=b"first").leader
    equal(next(observed).kv.create_revision, first.rev)
    second = other.begin("Campaign", name=b"chief", lease=lease_of(one), value=b"second")
    await_candidates(one, b"chief", 2)
    values = [b"%d" % number for number in range(10)]
    for value in values:
        one.call("Proclaim", leader=first, value=value)
    equal((other.call("Leader", name=b"chief").kv.value, second.done()), (b"9", False))
    one.call("Resign", leader=first)
    equal([next(observed).kv.value for _ in range(11)], [*values, b"second"])
    equal(second.result().leader.key, one.call("Leader", name=b"chief").kv.key)
    equal(refusal(one.call, "Proclaim", leader=first).args, (2, "election: not leader"))
    contains(refusal(one.call, "Resign").text, "must be provided")
    observed.cancel()


def test_same_as_etcd(place):
    first = place.node("first", extra=options(extra=etcd_options()))
    pair = start_pair(first, place.node("second", extra=options(first, etcd_options("--io-threads", "2"))))
    with real_etcd(place) as port:
        for clients in ([Grpc(f"127.0.0.1:{port}")] * 2, [Grpc.of(node) for node in pair]):
            after_expiry = use_lock(*clients)
            use_election(*clients)
    contains(after_expiry, "session is expired")  # etcd 3.4 grants the lock instead


def test_locks_through_a_failover(place):
    active, *others = by_role(etcd_cluster(place))
    one, other = map(Grpc.of, others)
    use_election(one, other)
    with Etcdctl(place, others[0]).running("lock", "job") as holder:
        held = wait_for(holder.lines, 10, "etcdctl to take the lock")[0]
        lease = lease_of(one)
        attempt = one.begin("Lock", name=b"job", lease=lease)
        await_candidates(one, b"job", 2)
        repeated = other.begin("Lock", name=b"job", lease=lease)
        wait_for(lambda: one.call("Range", key=b"job/%x" % lease).kvs[0].version == 2, 10, "the repeated call")
        attempt.cancel()  # it must not take the key of the repeated call with it
        active.kill()
        patiently(one.put, b"key")
        expect_waiting(repeated)
        one.call("Unlock", key=held.encode())
    equal(one.get(repeated.result().key), b"")


def test_failover_before_the_key_is_confirmed(place):
    active, *others = by_role(etcd_cluster(place))
    one, other = map(Grpc.of, others)
    held, leases = one.call("Lock", name=b"job", lease=lease_of(one)).key, [lease_of(one), lease_of(other)]
    freeze(active)
    calls = [one.begin("Lock", name=b"job", lease=leases[0]), other.begin("Campaign", name=b"chief", lease=leases[1], value=b"v")]
    wait_for(lambda: calls[1].done() or active.unread() >= 2, 10, "both puts to be forwarded")
    active.kill()
    equal(calls[1].result().leader.key, b"chief/%x" % leases[1])
    await_candidates(other, b"job", 2)
    expect_waiting(calls[0])
    other.call("Unlock", key=held)
    equal(calls[0].result().key, b"job/%x" % leases[0])


def test_many_waiters(place):
    node = place.node(extra=etcd_options()).start()
    client = Grpc.of(node)
    held, lease = client.call("Lock", name=b"job", lease=lease_of(client)).key, lease_of(client)
    first = client.begin("Lock", name=b"job", lease=lease)
    await_candidates(client, b"job", 2)
    second = client.begin("Lock", name=b"job", lease=lease)
    wait_for(lambda: client.call("Range", key=b"job/%x" % lease).kvs[0].version == 2, 10, "the second call")
    second.cancel()  # the first call must outlive the withdrawal of their key
    crowd = [client.begin("Lock", name=b"job", lease=one) for one in [lease_of(client) for _ in range(4000)]]
    wait_for(lambda: client.call("Range", count_only=True, **prefix(b"job/")).count == 4002 or any(one.done() for one in crowd),
             30, "all to wait")
    equal({one.details() for one in crowd if one.done()}, set())
    equal(sum(one.cancel() for one in crowd), 4000)
    await_candidates(client, b"job", 2)
    client.call("Unlock", key=held)
    equal(first.result().key, b"job/%x" % lease)


def test_gateway_and_permissions(place):
    port = free_port()
    node = place.node(extra=etcd_options("--etcd-local", f"127.0.0.1:{port}", "--etcd-local-user", USER)).start()
    client, api = Grpc.of(node), node.client()
    for gateway in (Gateway("127.0.0.1", port, tls=False), Gateway(node.address, etcd_port(node), token=client.token)):
        key = gateway.request("lock/lock", {"name": encoded(b"web")})[1]["key"]
        gateway.connection.request("POST", "/v3/lock/lock", json.dumps({"name": encoded(b"web"), "lease": lease_of(client)}),
                                   {"Authorization": client.token})
        await_candidates(client, b"web", 2)
        gateway.connection.close()
        await_candidates(client, b"web", 1)
        equal(gateway.request("lock/unlock", {"key": key})[0], 200)
    api.call("POST", "roles", {"Name": "app", "Claims": [{"scope": "etcd", "action": "get,list,update,delete", "specific": "/app/*"}]})
    api.call("POST", "users", {"Name": "app", "Roles": ["app"]})
    api.call("PUT", "users/app/password", {"Password": PASSWORD + "app"})
    app = Grpc.of(node, "app", PASSWORD + "app")
    leader = client.call("Campaign", name=b"other").leader
    for method, fields in (("Lock", {"name": b"other"}), ("Leader", {"name": b"other"}), ("Unlock", {"key": leader.key}),
                           ("Resign", {"leader": leader}), ("Proclaim", {"leader": leader})):
        equal(refusal(app.call, method, **fields).text, DENIED)
    equal(app.begin("RangeStream", key=b"other").details(), DENIED)
    app.call("Campaign", name=b"/app/chief")
    observed = app.begin("Observe", name=b"/app/chief")
    next(observed)
    api.call("PATCH", "users/app", [{"op": "replace", "path": "/Roles", "value": []}])
    expect(observed.details() in (DENIED, "etcdserver: invalid auth token"), observed.details())


def test_probes_and_administration(place, holdfast):
    node = place.node(extra=etcd_options()).start()
    client, gateway = Grpc.of(node), Gateway(node.address, etcd_port(node))
    version = gateway.request("/version", "", "GET")[1]["etcdserver"]
    expect(tuple(map(int, version.split("."))) >= (3, 5, 24), f"kubeadm refuses {version}")
    expect(client.call("Status").version == version and client.call("Status").dbSize > 0, client.call("Status"))
    for path in ("/livez", "/readyz", "/livez/serializable_read", "/readyz/non_learner", "/readyz?exclude=other"):
        equal(gateway.probe(path), (200, "ok\n"))
    equal(gateway.probe("/livez?verbose"), (200, "[+]serializable_read ok\nok\n"))
    equal([gateway.probe(*one)[0] for one in (("/health", "OPTIONS"), ("/livez/other",), ("/livezz",))], [200, 404, 404])
    equal(gateway.request("/readyz", "", "GET", Accept="application/json")[1]["health"], "true")
    stranger = Grpc.of(node, None)
    equal((stranger.call("Check").status, refusal(stranger.call, "Check", service="other").code), (1, 5))
    etcdctl = Etcdctl(place, node)
    etcdctl.ok("defrag")
    contains(etcdctl.run("snapshot", "save", place.path / "copy").stderr, "holdfast backup run")
    for group, calls in (("maintenance", "snapshot hash hashkv transfer-leadership downgrade"), ("auth", "enable disable status"),
                         ("cluster/member", "add remove update promote"), ("auth/user", "add get list delete changepw grant revoke"),
                         ("auth/role", "add get list delete grant revoke")):
        for call in calls.split():
            words = re.search(r"holdfast (\w+) (\w+)", gateway.request(f"{group}/{call}")[1]["message"]).groups()
            contains(Operator(place, holdfast).ok(None, *words, "--help"), " ".join(words))


def test_loops(place):
    node = place.node(extra=etcd_options("--io-threads", "4")).start()
    api, clients = node.client(), [Grpc.of(node) for _ in range(8)]
    threads = {(task / "comm").read_text().strip() for task in pathlib.Path(f"/proc/{node.process.pid}/task").iterdir()}
    expect({"etcd", "etcd 2", "etcd 3", "etcd 4"} <= threads, threads)
    watches = [client.watch(key=b"counter") for client in clients]
    clients[0].put(b"counter", b"0")

    def count(client):
        done = 0
        while done < 25:
            seen = client.get(b"counter")
            done += client.call("Txn", compare=[{"key": b"counter", "target": "VALUE", "value": seen}],
                                success=[{"request_put": {"key": b"counter", "value": b"%d" % (int(seen) + 1)}}]).succeeded
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(count, clients))
    for watch in watches:
        equal([int(one.kv.value) for one in watch.events(201)], list(range(201)))
    api.call("POST", "system/actors/etcd/suspend")
    equal({refusal(client.get, b"counter").code for client in clients}, {UNAVAILABLE})
    api.call("POST", "system/actors/etcd/kill")
    equal({refusal(watch.receive).code for watch in watches}, {UNAVAILABLE})
    equal({patiently(client.get, b"counter") for client in clients}, {b"200"})
    equal([row["State"] for row in api.call("GET", "system/actors") if row["Name"].startswith("etcd")], ["running"] * 4)
    equal(node.terminate(), 0)
    node.extra[-1] = "none"
    equal(Grpc.of(node.start()).get(b"counter"), b"200")
