#!/usr/bin/env python3
"""What existing clients expect of objects, lists and packs, asked of one real node. Each case has the number of its requirement.

    one_node.py HOLDFASTD HOLDFAST
"""
import json
import sys

from asking import Asker, cases_in, finish, run_cases, same, unbase64

from cluster_tools import Cli
from harness import Client, Node, Workplace


def test_24_default_pool_is_built_in(api, cli):
    """API-24. The first case, because it needs a fresh node."""
    same(set(api.get("contents/BackingStore")["sections"]) - {"preferences"}, {"users", "profiles"})
    same(api.get("pools/default")["Bundle"], "BasicStore")


def test_23_info(api, cli):
    """API-23."""
    info = api.get("info")
    same(info["ha_active_id"], info["id"])
    same([row["name"] for row in info["stats"]], ["machines.count", "subnets.count", "contexts.count"])
    own = api.get("system/consensus/id")
    same([info[key] for key in ("dns_enabled", "dns_port", "ha_consensus_id", "uuid")], [False, 0, own, own])
    wide = Node(api.node.daemon, api.node.root.parent / "wide", address="0.0.0.0")
    try:
        wide.start()
        for address in ("127.0.0.1", "127.0.0.9"):
            client = Client(address, wide.api_port)
            same(client.call("GET", "info")["address"], address)
            same(client.call("GET", "users/rocketskates/token")["Info"]["address"], address)
    finally:
        wide.kill()


def set_secret(api, cli, prefix, key, value, param="word"):
    code, _, err = cli.run(api.node, prefix, "set", key, "param", param, "to", value)
    same((code, err if code else ""), (0, ""))


def test_06_secure_params(api, cli):
    """API-06: sealed for one object, stored as it came, opened with the right alone."""
    api.post("contents", {"meta": {"Name": "vault", "RequiredFeatures": "secure-params"},
                          "sections": {"params": {"word": {"Name": "word", "Secure": True, "Schema": {"type": "string", "pattern": "^[^[]"}}}}})
    api.make("profiles", "safe", "other")
    api.make("stages", "safe")
    api.make("plugins", "safe", Provider="none")
    api.post("endpoints", {"Id": "safe"})
    machine = api.make("machines", "safe", Profiles=["safe"])["Uuid"]
    holders = {"profiles": "safe", "stages": "safe", "plugins": "safe", "endpoints": "safe", "machines": machine}
    same(len({unbase64(api.get(f"{prefix}/{key}/pubkey")) for prefix, key in holders.items()}), len(holders))
    for prefix, key in holders.items():
        set_secret(api, cli, prefix, key, f"hush-{prefix}")
        same(set(api.get(f"{prefix}/{key}/params/word")), {"Key", "Nonce", "Payload"})
        same(api.get(f"{prefix}/{key}/params/word?decode=true"), f"hush-{prefix}")
        same(api.get(f"{prefix}/{key}?decode=true")["Params"], {"word": f"hush-{prefix}"})
    sealed = api.get("profiles/safe/params/word")
    api.refused(422, "is secure", "POST", "profiles/other/params/word", sealed)
    for method, path, body in (("POST", "profiles/other/params/word", '"hush-plain"'),
                               ("POST", "profiles", {"Name": "third", "Params": {"word": "hush-plain"}}),
                               ("PUT", "profiles/other", {"Params": {"word": "hush-plain"}})):
        same("hush" in json.dumps(api.refused(422, "is secure", method, path, body)), False)
    code, _, err = cli.run(api.node, "profiles", "set", "other", "param", "word", "to", '["hush-list"]')
    same((code, "schema" in err, "hush" in err), (1, True, False))
    for path in api.node.root.rglob("*"):
        same((path, path.is_file() and b"hush-" in path.read_bytes()), (path, False))
    same("hush-" in api.node.log_text(), False)


def test_06_who_may_open_secure_params(api, cli):
    """API-06."""
    sealed = api.get("profiles/safe/params/word")
    editor = api.user("editor", ("profiles", "list,get,update", "*"))
    for path in ("profiles/safe", "profiles/safe/params", "profiles/safe/params/word"):
        editor.refused(403, "getSecure", "GET", path + "?decode=true")
    same(editor.get("profiles?Name=safe&decode=true")[0]["Params"]["word"], sealed)
    same(api.get("profiles?Name=safe&decode=true")[0]["Params"]["word"], "hush-profiles")
    editor.refused(403, "updateSecure", "GET", "profiles/safe/pubkey")
    editor.refused(403, "updateSecure", "DELETE", "profiles/safe/params/word")
    editor.refused(403, "updateSecure", "POST", "profiles/safe/params/word", "null")
    same(editor.change("profiles/safe", Description="others may change")["Params"]["word"], sealed)
    # A machine can give itself any profile, so its token opens its own values alone.
    own = "machines/" + api.get("machines/Name:safe")["Uuid"]
    agent = Asker(api.node, authorization="Bearer " + api.get(own + "/token")["Token"])
    same(agent.get(own + "/params/word?decode=true&aggregate=true"), "hush-machines")
    agent.call("DELETE", own + "/params/word")
    agent.refused(403, "profiles getSecure safe", "GET", own + "/params/word?decode=true&aggregate=true")
    same(agent.get(own + "/params?decode=true&aggregate=true")["word"], sealed)
    same(api.get(own + "/params/word?decode=true&aggregate=true"), "hush-profiles")
    lodger = api.user("lodger", ("*", "*", "*"))
    api.make("tenants", "lodgers", Users=["lodger"], Members={"profiles": ["other"]})
    for path in ("profiles/safe/pubkey", "profiles/safe/params/word?decode=true"):
        lodger.refused(404, "Not Found", "GET", path)
    same("word" in lodger.get(own + "/params?decode=true&aggregate=true"), False)
    lodger.refused(403, "Requires", "GET", "system/param-secret")


def test_06_the_secret_can_be_brought_back(api, cli):
    """API-06."""
    secret, other = json.dumps(api.get("system/param-secret")), json.dumps("x" * 32)
    api.refused(409, "different secret", "PUT", "system/param-secret", other)
    api.call("PUT", "system/param-secret?force=true", other)
    api.refused(409, "another key", "GET", "profiles/safe/params/word?decode=true")
    api.call("PUT", "system/param-secret?force=true", secret)
    same(api.get("profiles/safe/params/word?decode=true"), "hush-profiles")


def test_07_empty_body_is_null(api, cli):
    """API-07."""
    for prefix in ("profiles", "stages", "machines"):
        api.make(prefix, "nulled", Params={"p": 1})
        status, _, data = api.client.request("POST", f"/api/v3/{prefix}/Name:nulled/params/p", b"")
        same((status, data), (200, b"null"))
        same(api.get(f"{prefix}/Name:nulled/params"), {"p": None})


def test_08_prerequisites_warn(api, cli):
    """API-08."""
    def pack(name, needs="", version="1.2.3"):
        return {"meta": {"Name": name, "Version": version, "Prerequisites": needs}}

    def warnings():
        return next(one["Warnings"] for one in api.get("contents") if one["meta"]["Name"] == "upper")

    missing = ["Layer upper has lower as a prerequisite, but lower does not exist!"]
    same(api.post("contents", pack("upper", "lower: >=2.x, BasicStore: >=3.12.x"))["Warnings"], missing)
    api.post("contents", pack("lower"))
    same(warnings(), ["Layer upper prerequisite test on lower failed"])
    api.call("PUT", "contents/lower", pack("lower", "BasicStore: >=3.12", "v2.0.1-rc1"))
    same(warnings(), [])
    for text, odd in (("`1.2.foo`", pack("lower", version="1.2.foo")), ("`>=3.12.foo`", pack("lower", "BasicStore: >=3.12.foo"))):
        same(text in api.call("PUT", "contents/lower", odd)["Warnings"][-1], True)


def test_09_tenants_of_interfaces_and_providers(api, cli):
    """API-09."""
    for name in ("shown", "hidden"):
        api.post(f"plugin_providers/{name}", b"program")
    narrow = api.user("narrow", ("interfaces,plugin_providers", "*", "*"))
    api.make("tenants", "narrows", Users=["narrow"], Members={"interfaces": [], "plugin_providers": ["shown"]})
    same((narrow.names("interfaces"), narrow.names("plugin_providers")), ([], ["shown"]))
    narrow.refused(404, "No interface", "GET", "interfaces/lo")
    for method, path in (("GET", "hidden"), ("GET", "hidden/binary"), ("DELETE", "hidden")):
        narrow.refused(404, "Not Found", method, "plugin_providers/" + path)


def test_10_deleted_user_leaves_his_tenant(api, cli):
    """API-10, also when somebody without rights to tenants deletes him."""
    api.make("users", "first", "second", Roles=["superuser"])
    api.make("tenants", "pair", Users=["first", "second"])
    api.user("janitor", ("users", "delete", "*")).call("DELETE", "users/first")
    tenant = api.get("tenants/pair")
    same((tenant["Users"], tenant["Available"]), (["second"], True))
    api.call("DELETE", "users/second")
    api.call("DELETE", "tenants/pair")


def test_11_filters_by_undeclared_params(api, cli):
    """API-11."""
    same(api.get("machines?ansible=Eq(web)"), [])
    api.make("machines", "web1", Params={"ansible": "web"})
    api.make("machines", "db1", Params={"ansible": "db"})
    same([api.names(f"machines?{name}=Eq(web)") for name in ("ansible", "Params.ansible")], [["web1"], ["web1"]])
    api.refused(406, "Filter not found", "GET", "tasks?ansible=Eq(web)")


def test_12_all_of_a_list(api, cli):
    """API-12."""
    api.make("profiles", "pa", "pb", "pc")
    api.make("machines", "three", Profiles=["pc", "pb", "pa"], Params={"qa": 1, "qb": 2})
    api.make("machines", "one", Profiles=["pa"], Params={"qa": 1})
    same([api.names("machines?" + query) for query in ("Profiles=Eq(pa,pb)", "Params=Eq(qa,qb)", "Profiles=pa")],
         [["three"], ["three"], ["one", "three"]])
    same(api.names("machines?Profiles=Ne(pa,pb)&Params=qa"), ["one"])


def test_22_bootenv_needs_its_files(api, cli):
    """API-22: and what refers to it follows the files."""
    made = api.make("bootenvs", "live", Kernel="live/vmlinuz", Initrds=["files/live/initrd"])
    same((made["Available"], made["Errors"]),
         (False, ["live: files/live/vmlinuz does not exist", "live: files/live/initrd does not exist"]))
    api.make("stages", "live", BootEnv="live")
    api.refused(422, "BootEnv live is not available", "POST", "machines", {"Name": "live", "BootEnv": "live"})
    for name, available in (("vmlinuz", False), ("initrd", True)):
        api.post("files/live/" + name, b"bytes")
        same([api.get(prefix + "/live")["Available"] for prefix in ("bootenvs", "stages")], [available] * 2)
    api.call("DELETE", "files/live/vmlinuz")
    same(api.get("stages/live")["Available"], False)
    same(api.make("bootenvs", "disc", Kernel="boot/linux", OS={"IsoFile": "disc.iso"})["Available"], False)
    api.post("isos/disc.iso", b"bytes")
    api.make("machines", "disc", BootEnv="disc")


def subnet(name, third, **more):
    return {"Name": name, "Subnet": f"10.0.{third}.0/24", "ActiveStart": f"10.0.{third}.10", "ActiveEnd": f"10.0.{third}.99", **more}


def test_25_defaults(api, cli):
    """API-25."""
    made = api.post("subnets", subnet("plain", 1))
    same([made[key] for key in ("Strategy", "Pickers", "ActiveLeaseTime", "ReservedLeaseTime")],
         ["MAC", ["hint", "nextFree", "mostExpired"], 60, 7200])
    same(api.post("leases", {"Addr": "10.0.1.20"})["ProvidedOptions"], [])
    made = api.post("version_sets", {"Id": "set"})
    same((made["Files"], made["Plugins"]), ([], []))


def test_26_arch(api, cli):
    """API-26."""
    for arch in ("ppc64", "mips", "mipsle", "mips64", "mips64le", "rpi4"):
        api.make("machines", "of-" + arch, Arch=arch)
    for alias, word in (("x86_64", "amd64"), ("aarch64", "arm64"), ("i686", "386")):
        api.refused(422, f"Please use {word} for Arch instead of {alias}", "POST", "machines", {"Name": "mm", "Arch": alias})
    api.refused(422, "Invalid Arch `zz`: use one of amd64, ", "POST", "machines", {"Name": "mm", "Arch": "zz"})
    api.refused(422, "Invalid loader zz: use one of 386-pcbios, ", "POST", "bootenvs", {"Name": "bb", "Loaders": {"zz": "file"}})


def test_27_key_as_asked(api, cli):
    """API-27."""
    api.make("params", "count", Schema={"type": "integer"})
    api.make("machines", "bob")
    same(api.refused(422, "invalid val", "POST", "machines/Name:bob/params/count", '"x"')["Key"], "Name:bob")
    api.change("machines/Name:bob", Locked=True)
    for method, path in (("DELETE", "machines/Name:bob"), ("PATCH", "meta/machines/Name:bob")):
        same(api.refused(409, "Locked", method, path, [] if method == "PATCH" else None)["Key"], "Name:bob")


def test_28_indexes_of_subnets(api, cli):
    """API-28."""
    api.post("subnets", subnet("indexed", 2))
    same({"ActiveAddress", "Address"} - set(api.get("indexes/subnets")), set())
    same([api.names("subnets?" + query) for query in ("Address=10.0.2.200", "ActiveAddress=10.0.2.200", "ActiveAddress=10.0.2.99")],
         [["indexed"], [], ["indexed"]])
    api.refused(406, "CIDR", "GET", "subnets?Subnet=false")


def test_29_subnets_and_reservations(api, cli):
    """API-29."""
    for third in (3, 4):
        api.post("subnets", subnet(f"net{third}", third))
    for text, wrong in (("Invalid Subnet", {"Subnet": "10.0.5.0"}), ("Overlaps subnet", {"Subnet": "10.0.0.0/16"}),
                        ("ActiveEnd", {"ActiveEnd": "10.0.6.1"}), ("after", {"ActiveEnd": "10.0.5.9"}),
                        ("Proxy", {"Proxy": True, "Unmanaged": True}), ("ActiveLeaseTime", {"ActiveLeaseTime": 5})):
        api.refused(422, text, "POST", "subnets", subnet("wrong", 5, **wrong))
    api.refused(422, "Strategy cannot change", "PUT", "subnets/net3", subnet("net3", 3, Strategy="other"))
    api.refused(422, "Subnet cannot change", "PUT", "subnets/net3", subnet("net3", 5))
    for address, scoped in (("10.0.3.5", True), ("10.0.4.5", True), ("10.9.9.9", False)):
        api.post("reservations", {"Addr": address, "Token": "aa", "Scoped": scoped})
    for text, address, token, scoped in (("network address", "10.0.3.0", "bb", False), ("broadcast", "10.0.3.255", "bb", False),
                                         ("needs a subnet", "10.8.0.1", "bb", True), ("Token is required", "10.0.3.6", "", False),
                                         ("10.0.3.5 has the same", "10.0.3.6", "aa", True), ("10.9.9.9 has", "10.0.3.6", "aa", False)):
        api.refused(422, text, "POST", "reservations", {"Addr": address, "Token": token, "Scoped": scoped})
    api.refused(409, "In use by Reservation 10.0.3.5", "DELETE", "subnets/net3")
    api.call("DELETE", "reservations/10.0.3.5")
    api.call("DELETE", "subnets/net3")


def test_35_newer_queries_and_kinds(api, cli):
    """API-35."""
    for name, engine in (("c1", "z"), ("c2", "a"), ("c3", "z")):
        api.make("contexts", name, Engine=engine)
    same(api.names("contexts?expand=true&commented=true&exclude-self=true&reduced=false&range-only=false"), ["c1", "c2", "c3"])
    same([one["Name"] for one in api.get("contexts?group-by=Engine")], ["c2", "c1", "c3"])
    same({"Available", "ReadOnly", "Name"} & set(api.get("contexts/c1?reduced=True")), {"Name"})
    _, headers, data = api.client.request("GET", "/api/v3/contexts?range-only=true&Engine=z")
    same((data, headers["x-drp-list-filter-count"]), (b"[]", "2"))
    api.post("filters", {"Id": "late", "Queries": [{"Name": "Engine", "Op": "Gt", "Value": "m"}]})
    same((api.names("contexts?filter=late"), api.names("contexts?raw=Engine%3Dz+Name%3DNe(c1)")), (["c1", "c3"], ["c3"]))
    api.post("filters", {"Id": "long", "Queries": [{"Name": "Engine", "Op": "Eq", "Value": "z" * 6000}]})
    api.refused(406, "longer than 16 KiB in all", "GET", "contexts?filter=long&filter=long&filter=long")
    api.user("lister", ("contexts", "list", "*")).refused(406, "Filter late does not exist", "GET", "contexts?filter=late")
    same("Params" in api.post("subnets", subnet("with-params", 7)), False)  # clients of 4.8 do not know the field
    api.post("subnets/with-params/params/vlan", "7")
    same(api.names("subnets?vlan=7"), ["with-params"])
    same(api.make("blueprints", "plan")["Available"], True)
    same("does not act on them" in api.post("work_orders", {"Blueprint": "plan"})["Errors"][0], True)


def test_36_provisioning_is_not_here(api, cli):
    """API-36."""
    for method, path in (("POST", "clusters/x/render"), ("DELETE", "bootenvs/x/purgeLocal"),
                         ("POST", "subnets/x/allocate"), ("DELETE", "subnets/x/release/10.0.0.1"), ("POST", "machines/x/pick/y"),
                         ("GET", "machines?raw=%7B%7B.X%7D%7D")):
        same(len(api.refused(501, "his server", method, path)["Messages"]), 1)


def test_37_swagger(api, cli):
    """API-37."""
    status, _, data = api.client.request("GET", "/swagger.json")
    same((status, "/api/v3/whoami" in json.loads(data).get("paths", ())), (200, True))


if __name__ == "__main__":
    with Workplace(sys.argv[1]) as place:
        finish(run_cases(cases_in(globals(), "test_"), Asker(place.node().start()), Cli(sys.argv[2], place.path / "home")))
