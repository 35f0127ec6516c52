"""The etcd keys, history and leases of a stored data set."""
import base64

from cluster_tools import expect, quietly
from etcd_gate import gateway
from harness import wait_for

YEAR = 365 * 86400


def encoded(text):
    return base64.b64encode(text.encode("latin-1")).decode()


def call(node, method, **fields):
    response = gateway(node, method, **fields)
    expect("header" in response, f"{method}: {response}")
    return response


def write_etcd(node, name, release):
    """Returns a revision from before the last changes."""
    plain, leased, deleted = (encoded(f"/stored/{name}/{key}") for key in ("plain\xff", "leased", "deleted"))
    lease = call(node, "lease/grant", TTL=YEAR)["ID"]
    puts = [{"key": plain, "value": encoded("first")}, {"key": leased, "lease": lease}, {"key": deleted, "value": encoded(name)}]
    revision = call(node, "kv/txn", success=[{"request_put": put} for put in puts])["header"]["revision"]
    call(node, "kv/put", key=plain, value=encoded("".join(map(chr, range(256)))))
    if release >= "0.5.0":
        call(node, "kv/put", key=encoded(f"/stored/{name}/" + "long" * 1000), lease=lease)
    call(node, "kv/deleterange", key=deleted)
    return revision


def read_etcd(node, revisions):
    """The keys in the node's own store at each revision, of which "0" is the current one, and the leases of those keys."""
    def keys_at(revision):
        return call(node, "kv/range", key=encoded("/stored/"), range_end=encoded("/stored0"), revision=revision, serializable=True)["kvs"]

    def lease(number):
        found = wait_for(lambda: quietly(lambda: call(node, "lease/timetolive", ID=number, keys=True)), 30, f"lease {number}", step=0.2)
        return {"grantedTTL": found.get("grantedTTL"), "keys": found.get("keys")}

    keys = {revision: keys_at(revision) for revision in revisions}
    return {"keys": keys, "leases": {row["lease"]: lease(row["lease"]) for row in keys["0"] if "lease" in row}}
