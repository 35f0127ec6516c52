"""The commands and routes that every kind of object has, and those of machines, jobs and users."""
import json
import shlex

MACHINE = "00000000-0000-4000-8000-000000000001"
BINARY = {"Content-Type": "application/octet-stream"}


def sample(kind, name, number):
    """The key and the fields of an object. Those that it refers to are called `base`."""
    net, uuid = f"10.{number}.0", f"{MACHINE[:-1]}{number}"
    special = {
        "params": (name, {"Name": name, "Schema": {"type": "integer", "default": 7}}),
        "profiles": (name, {"Name": name, "Params": {"list": [0.25, None, True], "text": "12", "large": 2**53 + 1}}),
        "templates": (name, {"ID": name, "Contents": "#!/bin/sh\necho {{.Machine.Name}}\n"}),
        "tasks": (name, {"Name": name, "Templates": [{"Name": "run", "ID": "base"}]}),
        "bootenvs": (name, {"Name": name, "OS": {"Name": "debian-12"}, "Templates": [{"Name": "t", "Path": "p", "ID": "base"}]}),
        "stages": (name, {"Name": name, "Tasks": ["base"], "Templates": [{"Name": "t", "Path": "s", "ID": "base"}]}),
        "workflows": (name, {"Name": name, "Stages": ["base"]}),
        "contexts": (name, {"Name": name, "Engine": "docker", "Image": "debian"}),
        "machines": (uuid, {"Name": name, "Uuid": uuid, "Profiles": ["base"], "Tasks": ["base"]}),
        "subnets": (name, {"Name": name, "Subnet": f"{net}.0/24", "ActiveStart": f"{net}.10", "ActiveEnd": f"{net}.99"}),
        "reservations": (f"0A0{number}00C8", {"Addr": f"{net}.200", "Token": f"02:00:00:00:00:0{number}", "Strategy": "MAC"}),
        "leases": (f"0A0{number}0014", {"Addr": f"{net}.20", "Token": f"02:00:00:00:01:0{number}", "Strategy": "MAC"}),
        "plugins": (name, {"Name": name, "Provider": "none"}),
        "roles": (name, {"Name": name, "Claims": [{"scope": "profiles", "action": "get,list", "specific": "*"}]}),
        "users": (name, {"Name": name, "Roles": ["base"]}),
        "tenants": (name, {"Name": name, "Members": {"profiles": ["base"]}}),
    }
    key, fields = special.get(kind, (name, {"Id": name}))
    return key, fields | {"Description": 'Grüße, "quoted"', "Meta": {"rack": "12"}}


# In the order of their references.
KINDS = ("params", "profiles", "templates", "tasks", "bootenvs", "stages", "workflows", "contexts", "pools", "machines", "subnets",
         "reservations", "leases", "plugins", "roles", "users", "tenants", "endpoints", "version_sets", "catalog_items")


def populate(site):
    """Starts a node with one object of each kind, and a job. Returns their keys by kind."""
    site.add_node().start()
    site.name_nodes()
    for kind in KINDS:
        site.api("POST", kind, sample(kind, "base", 1)[1])
    site.api("POST", "params", {"Name": "pin", "Secure": True})
    site.api("POST", "plugin_providers/base", b"program", BINARY)
    site.values |= {"machine": MACHINE, "job": site.api("POST", "jobs", {"Machine": MACHINE})["Uuid"]}
    return {kind: sample(kind, "base", 1)[0] for kind in KINDS} | {"jobs": "$job", "plugin_providers": "base", "interfaces": "lo"}


def reads(site, kind, key):
    site.run(*(f"{kind} {words}" for words in (
        "list", "count", "indexes", f"show {key}", f"exists {key}", "exists absent", f"etag {key}", f"meta {key}", f"meta get {key} rack",
        f"actions {key}", f"action {key} absent", f"runaction {key} absent", f"params {key}")))


def changes(site, kind, key):
    site.run(f"{kind} update {key} '{{\"Description\": \"updated\", \"Meta\": {{\"rack\": \"12\"}}}}'")
    if site.has(f"{kind} patch"):
        site.write("current.json", json.dumps(site.api("GET", f"{kind}/{key}")))
        site.run(f"{kind} patch current.json 'Description: patched'", f"{kind} wait {key} Validated true 60")
    site.run(*(f"{kind} {words}" for words in (
        f"meta add {key} key row to 012", f"meta set {key} key row to true", f"meta remove {key} key row",
        f"params {key} '{{\"mtu\": 1500}}'", f"add {key} param zone to '[1, \"a\"]'", f"set {key} param zone to east",
        f"get {key} param zone", f"remove {key} param zone", f"removeprofile {key} base", f"addprofile {key} base",
        f"removetask {key} base", f"addtask {key} base")))


def life_cycle(site, kind):
    key, fields = sample(kind, "new", 2)
    with site.storing(f"{kind}/{key}"):
        site.run(f"{kind} create {shlex.quote(json.dumps(fields))}")
        changes(site, kind, key)
        site.run(f"{kind} destroy {key}", f"{kind} destroy {key}", f"{kind} destroy {key} --if-exists")


def jobs(site):
    site.write("lines", "first line\nsecond line\n")
    with site.storing("jobs/$job", "jobs/$job/log"):
        site.run("jobs update $job 'State: running'", "jobs log $job lines", "jobs log $job", "jobs actions $job")
        changes(site, "jobs", "$job")
        site.run("jobs meta get $job rack", "jobs update $job 'State: finished'")
    with site.storing("jobs?sort=Task"):
        site.api("POST", "tasks", {"Name": "second"})
        site.prepare("machines addtask $machine second")
        site.run(f"jobs create '{{\"Machine\": \"{MACHINE}\"}}'", "jobs purge", "jobs destroy $job", "jobs purge --all")


def machines(site):
    key, fields = sample("machines", "m3", 3)
    site.values["m3"] = key
    site.api("POST", "machines", fields)
    site.api("POST", "bootenvs", {"Name": "base-install", "OS": {"Name": "debian-12"}})
    site.api("POST", "stages", {"Name": "install", "BootEnv": "base-install"})
    site.api("POST", "workflows", {"Name": "install", "Stages": ["install"]})
    site.write("local.tmpl", "{{.Machine.Name}} has {{.Param \"base\"}}\n")
    site.run(*(f"machines render m3 {what}" for what in ("task base", "template base", "bootenv base", "stage base", "file local.tmpl")))
    site.run("machines token $m3", "machines show Name:m3", "machines list Name=m3 --slim Params,Meta", "machines list -J Name,Meta.rack",
             "machines list -H -J Name", "machines wait $m3 Description other 1", "machines grants $m3")
    with site.storing("machines/$m3?decode=true"):
        site.run("machines set $m3 param pin to 012345", "machines get $m3 param pin --decode", "machines get $m3 param text --aggregate",
                 "machines set $m3 param pin to '{\"a\":1}' --as-json", "machines remove $m3 param pin",
                 "machines removetask $m3 base", "machines bootenv $m3 base", "machines stage $m3 base",
                 "machines workflow $m3 install", "machines approve $m3", "machines reinstall $m3 --yes")


def others(site):
    site.write("good.tmpl", "{{.Machine.Name}}\n")
    site.write("bad.tmpl", "{{.Machine.Name\n")
    for name in ("good", "bad"):
        with site.storing(f"templates/{name}"):
            site.run(f"templates upload {name}.tmpl as {name}")
    with site.storing("users/base"):
        site.run("users password base a-new-password", "users passwordhash a-new-password", "users token base ttl 1h")
    site.write("provider", "another program\n")
    with site.storing("plugin_providers", "plugin_providers/new/binary"):
        site.run("plugin_providers upload provider as new")
        changes(site, "plugin_providers", "new")
        site.run("plugin_providers download new to copy", "plugin_providers destroy new", files=["copy"])
    site.write("site.yaml", "Kind: profiles\nName: applied\nParams: {mtu: 9000, zone: east}\n")
    with site.storing("profiles/applied"):
        site.run("apply site.yaml --dry-run --diff", "apply site.yaml", "apply site.yaml")


def objects(site):
    for kind, key in populate(site).items():
        reads(site, kind, key)
    for kind in KINDS:
        life_cycle(site, kind)
    jobs(site)
    machines(site)
    others(site)


def object_routes(site):
    keys = populate(site)
    site.api("PUT", "jobs/$job/log", b"a line\n", BINARY)
    for kind, key in keys.items():
        site.get(kind, f"{kind}/{key}", f"{kind}/absent", f"indexes/{kind}", f"meta/{kind}/{key}", f"{kind}/{key}/actions")
    for path in ("profiles/base", "machines/$machine"):
        site.get(*(f"{path}/{below}" for below in ("params", "params?aggregate=true", "params/text", "pubkey", "actions/absent")))
    site.get(*(f"{kind}/base/render/$machine" for kind in ("templates", "tasks", "stages", "bootenvs")))
    site.get("objects", "indexes", "indexes/machines/Name", "machines?Name=base&slim=Params", "machines?limit=x", "machines/$machine/token",
             "machines/$machine/grants", "users/base/token", "pools-active", "pools/default/status", "jobs/$job/log",
             "jobs/$job/plugin_actions", "jobs/$job/plugin_actions/absent", "plugin_providers/base/binary")
    site.get("profiles", Authorization="Bearer wrong")
