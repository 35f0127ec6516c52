"""The requests of the data-growth section, by route family.

They run in this order, each for the same numbers, so a request can use what an earlier one created or kept. In paths and bodies,
$n is that number, $machine and $mac belong to a stored machine, and $new is an unused UUID.
"""
import json
from collections.abc import Callable
from typing import Any, NamedTuple

from sections.growth_data import encoded


class Request(NamedTuple):
    line: str  # method and path; the methods BOOT, ETCD and WATCH use the other ports
    body: Any = None
    items: Callable[[bytes], int] | None = None  # counts a result that grows with the data; the cost is then per item
    keep: tuple[str, Callable[[Any], Any]] | None = None  # a further variable, taken from the decoded response
    token: str = ""  # the variable with the credential, instead of the superuser's
    note: str = ""
    heavy: bool = False  # repeated less often


def length(data: bytes) -> int:
    return len(json.loads(data))


def occurrences(text: bytes) -> Callable[[bytes], int]:
    return lambda data: data.count(text)


def listed(path: str, items: Callable[[bytes], int] = length) -> Request:
    return Request(f"GET {path}", items=items, heavy=True)


def gets(*paths: str) -> list[Request]:
    return [Request(f"GET {path}") for path in paths]


def setting(field: str, value: Any) -> list[dict[str, Any]]:
    return [{"op": "replace", "path": "/" + field, "value": value}]


def life_cycle(kind: str, fields: dict[str, Any], key: str = "new-$n", changed: str = "Description") -> list[Request]:
    return [Request(f"POST {kind}", fields if key != "new-$n" else {"ID" if kind == "templates" else "Name": key, **fields}),
            Request(f"GET {kind}/{key}"), Request(f"PATCH {kind}/{key}", setting(changed, "changed")), Request(f"DELETE {kind}/{key}")]


def etcd(path: str, note: str = "", **fields: Any) -> Request:
    return Request(f"ETCD {path}", fields, note=note)


APP = {"key": encoded("app/"), "range_end": encoded("app0")}
NEW_PACK = {"meta": {"Name": "new-$n"}, "sections": {"tasks": {"packed-$n": {"Name": "packed-$n"}}}}

FAMILIES: dict[str, list[Request]] = {
    "machines": [
        Request("POST machines", {"Uuid": "$new", "Name": "new-$n", "Profiles": ["site"], "Tasks": ["configure"], "Params": {"rack": 1}}),
        *gets("machines/$machine", "machines/Name:new-$n", "meta/machines/$machine"),
        Request("PATCH machines/$machine", setting("Description", "$n")),
        Request("POST machines", {"Name": "other-$n", "Workflow": "workflows-0"}, note="with a workflow"),
        Request("DELETE machines/Name:other-$n")],
    "params of an object": [
        Request("POST machines/$machine/params/params-0", "1$n"),
        *gets("machines/$machine/params", "machines/$machine/params/domain?aggregate=true", "machines/$machine/pubkey"),
        listed("machines/$machine/params?aggregate=true"), Request("DELETE machines/$machine/params/params-0"),
        Request("POST profiles/global/params/console", '"tty$n"')],
    "tokens and whoami": [
        Request("GET machines/$new/token", keep=("agent", lambda body: body["Token"])),
        Request("GET machines/$new", token="agent", note="a machine's new token"),
        Request("GET users/users-1/token?ttl=100$n", keep=("user", lambda body: body["Token"])),
        Request("GET machines/$machine", token="user", note="a user's new token"),
        Request("POST whoami", {"MacAddrs": ["$mac"]})],
    "jobs and their logs": [
        Request("POST jobs", {"Machine": "$new"}, keep=("job", lambda body: body["Uuid"]), token="agent"),
        Request("PATCH jobs/$job", setting("State", "running"), token="agent", note="running"),
        Request("PUT jobs/$job/log", b"a line\n", token="agent"), *gets("jobs/$job", "jobs/$job/log")],
    "rendering": [
        Request("GET jobs/$job/actions", token="agent"),
        *gets("tasks/configure/render/$machine", "bootenvs/linux/render/$machine", "templates/templates-0/render/$machine"),
        Request("POST machines/$machine/render", b'{{.Machine.Name}} {{.Param "params-0"}} {{.ParamExists "absent"}}')],
    "ending jobs": [
        Request("PATCH jobs/$job", setting("State", "finished"), token="agent", note="finished"),
        Request("DELETE jobs/$job"), Request("DELETE machines/$new")],
    "boot files": [Request("BOOT holdfast.ipxe?mac=$mac&ip=$address"), Request("BOOT machines/$machine/seed"),
                   Request("BOOT linux/vmlinuz"), Request("BOOT files/site/0/0")],
    "pages and full lists": [
        *gets("machines?limit=10&offset=50", "machines?sort=Name&limit=10", "jobs?limit=10"),
        listed("machines"), listed("machines?slim=Params"), listed("jobs"), listed("leases")],
    "filters": [
        *gets("machines?Name=m00007", "machines?Pool=small", "machines?Address=$address", "jobs?Machine=$machine", "leases?Token=$mac"),
        *gets("machines?BootEnv=linux&limit=10", "machines?rack=7&limit=10", "jobs?State=failed&limit=10")],
    "requests without an index": [
        Request("GET users/users-2/token", keep=("tenant", lambda body: body["Token"])),
        Request("GET machines", token="tenant", note="of a tenant with 20", heavy=True),
        Request("GET jobs?sort=EndTime&limit=10", heavy=True), Request("DELETE jobs", heavy=True),
        Request("POST params", {"Name": "secure-$n", "Secure": True}, note="secure", heavy=True)],
    "pools": [
        Request("POST pools/default/allocateMachines", {}, keep=("taken", lambda body: body[0]["Uuid"])),
        Request("POST pools/default/releaseMachines", {"pool/machine-list": ["$taken"]}),
        *gets("pools/small/status", "pools-active"), listed("pools/default/status", occurrences(b'"Uuid"'))],
    "content objects": [
        *life_cycle("profiles", {"Profiles": ["site"]}), *life_cycle("params", {"Schema": {"type": "string"}}),
        *life_cycle("templates", {"Contents": "text"}), *life_cycle("tasks", {"Templates": [{"Name": "one", "ID": "templates-0"}]}),
        *life_cycle("stages", {"Tasks": ["configure"]}), *life_cycle("workflows", {"Stages": ["stages-0"]}),
        *life_cycle("bootenvs", {"OS": {"Name": "new"}})],
    "users, roles and tenants": [*life_cycle("users", {"Roles": ["roles-0"]}), *life_cycle("roles", {}), *life_cycle("tenants", {})],
    "DHCP objects": [
        *life_cycle("leases", {"Addr": "172.16.0.$n", "Token": "new-$n", "Strategy": "MAC"}, "172.16.0.$n", "State"),
        *life_cycle("reservations", {"Addr": "172.16.0.$n", "Token": "new-$n", "Strategy": "MAC"}, "172.16.0.$n"),
        *life_cycle("subnets", {"Subnet": "172.17.$n.0/24", "OnlyReservations": True})],
    "content packs": [Request("POST contents", NEW_PACK), Request("PUT contents/new-$n", NEW_PACK), *gets("contents/new-$n"),
                      Request("DELETE contents/new-$n"), Request("GET contents", items=occurrences(b'"pack-'), heavy=True)],
    "files": [Request("POST files/new/$n", b"content $n"), *gets("files/new/$n", "files?path=site/0", "isos"),
              *gets("system/signurl/files/new/$n"), Request("DELETE files/new/$n"), listed("files?all=true")],
    "keys and locks": [
        Request("PUT kv/new/$n", b"value"), *gets("kv/new/$n"), Request("DELETE kv/new/$n"),
        Request("POST kv", {"ReplacePrefix": "pushed/", "Changes": [{"Key": "pushed/$n", "Value": ""}]}),
        Request("PUT kv/locks/new-$n?ttl=1h", b"holder", keep=("revision", lambda body: body["Revision"])),
        Request("POST kv/locks/new-$n?renew"), Request("DELETE kv/locks/new-$n")],
    "key lists and watches": [
        Request("GET kv?prefix=app/1/", keep=("cursor", lambda body: body["Cursor"])), *gets("kv?prefix=.holdfast/services/"),
        Request("PUT kv/app/changed", b"$n"), Request("GET kv?prefix=app/&after=$cursor"), listed("kv?prefix=app/", occurrences(b'"Key"'))],
    "events": [Request("POST events", {"Type": "news", "Action": "sent", "Key": "$n"}), Request("STREAM register machines.*.$machine")],
    "status and metrics": gets("info", "objects", "prefs", "/metrics", "/health/ready", "/health/active", "etcd", "system/actors",
                               "system/consensus/state", "system/consensus/files", "system/backup/position"),
    "doctor": gets("system/consensus/health", "system/standby"),
    "etcd reads": [
        etcd("kv/range", "one key", key=encoded("app/000007")), etcd("kv/range", "limit 10", limit=10, **APP),
        etcd("kv/range", "count", count_only=True, **APP),
        Request("ETCD kv/range", APP, occurrences(b'"key"'), note="all keys", heavy=True), etcd("maintenance/status")],
    "etcd writes and watches": [
        Request("ETCD kv/put", {"key": "$key", "value": encoded("new")}, keep=("written", lambda body: body["header"]["revision"])),
        Request("WATCH from a recent revision", {"key": "$key", "start_revision": "$written"}),
        etcd("kv/txn", compare=[{"key": "$key", "target": "MOD", "mod_revision": "$written"}], success=[{"request_put": {"key": "$key"}}]),
        etcd("kv/deleterange", key="$key"), etcd("kv/compaction", revision="$written")],
    "etcd leases": [
        etcd("lease/grant", ID="900000$n", TTL=3600), etcd("kv/put", "with a lease", key="$key", lease="900000$n"),
        etcd("lease/keepalive", ID="900000$n"), etcd("lease/timetolive", ID="900000$n", keys=True), etcd("lease/revoke", ID="900000$n"),
        Request("ETCD lease/leases", {}, occurrences(b'"ID"'), heavy=True)],
}
