#!/usr/bin/env python3
"""Templates: their data and methods, their errors and limits, and their URLs in a cluster.

    rendering.py HOLDFASTD HOLDFAST
"""
import json
import pathlib
import re
import shlex
import sys

import yaml
from asking import Asker, cases_in, finish, run_cases, same
from render_tools import Machine, make_task, running, set_secret, with_token

from cluster_harness import STEADY, Cluster
from cluster_tools import Cli, wait_member
from harness import Workplace, wait_for
from timing import DEADLINE


def warnings_of(api, method, path, body=None):
    status, headers, data = api.client.request(method, "/api/v3/" + path, body)
    assert status < 300, data
    return headers.get("warning", "")


def test_20_actions(api, cli):
    """API-20."""
    api.post("templates", {"ID": "library", "Contents": '{{define "greet"}}hello {{.}}{{end}}[{{.Machine.ShortName}}]'})
    api.make("tasks", "all", Templates=[
        {"Name": "script", "Meta": {"OS": "linux"},
         "Contents": '{{template "library" .}} {{template "greet" .Task.TargetOS}} {{.CallTemplate (print "fi" "le") .}}'},
        {"Name": "file", "Path": "/etc//{{.Machine.Name}}/", "Contents": "{{.Task.Name}}", "Meta": {"OS": "any"}},
        {"Name": "stored", "ID": "library", "Path": "a//b", "Meta": {"OS": "linux"}},
        {"Name": "other", "Contents": '{{fail "not for linux"}}', "Meta": {"OS": "windows"}}])
    machine = Machine(api, Name="web.example.org", Tasks=["all"])
    wanted = [{"Name": "script", "Path": "", "Content": "[web] hello linux all", "Meta": {"OS": "linux"}},
              {"Name": "file", "Path": "/etc/web.example.org", "Content": "all", "Meta": {"OS": "any"}},
              {"Name": "stored", "Path": "a//b", "Content": "[web]", "Meta": {"OS": "linux"}}]
    same(api.get("tasks/all/render/Name:web.example.org?os=linux"), wanted)
    same(api.get("templates/library/render/" + machine.uuid), "[web]")
    same(api.get("jobs?Machine=" + machine.uuid), [])
    machine.start()
    same(machine.agent.get(machine.job + "/actions?os=linux"), wanted)
    api.change(machine.path, Name="db")
    same(machine.agent.get(machine.job + "/actions?os=linux")[2]["Content"], "[db]")
    machine.agent.refused(422, "other:1:3", "GET", machine.job + "/actions?os=windows")
    api.refused(404, "Not Found", "GET", "tasks/all/render/Name:nobody")


def test_precedence(api, cli):
    api.make("params", "level", Schema={"default": ["default"]})
    api.make("profiles", "nested", "second", "of-stage", "of-global")
    api.make("profiles", "first", Profiles=["nested"])
    api.change("profiles/global", Profiles=["of-global"])
    api.make("stages", "layered", Profiles=["of-stage"])
    machine = Machine(api, Profiles=["first", "second"], Stage="layered")
    holders = [machine.path, "profiles/first", "profiles/nested", "profiles/second", "stages/layered", "profiles/of-stage",
               "profiles/global", "profiles/of-global"]
    for holder in holders:
        api.post(holder + "/params/level", [holder])
    same(json.loads(machine.render('{{.ComposeParam "level" | toJson}}')), [*holders, "default"])
    same(api.get(machine.path + "/params/level?aggregate=true&compose=true"), [*holders, "default"])
    for holder in holders:
        same(machine.render('{{first (.Param "level")}}'), holder)
        api.call("DELETE", holder + "/params/level")
    same(machine.render('{{.Param "level"}} {{.ParamExists "level"}} {{.ParamExists "none"}}'), "[default] true false")


def test_param_forms(api, cli):
    data = {"b": [1, 2.5, True, None, "yes", "1e3", "", "12:30", "a: b", "x\ny\n", "\u00e9"], "a": {}, "c": {"d": "{{.Machine.Name}}"}}
    api.make("profiles", "forms", Params={"data": {"c": {"e": 1, "d": 2}}, "chain": '{{(.ParamExpand "data").c.d}}!'})
    machine = Machine(api, Name="forms", Profiles=["forms"], Params={"data": data, 'odd "name"': 7})
    same(json.loads(machine.render('{{.ParamAsJSON "data"}}')), data)
    same(yaml.safe_load(machine.render('{{.ParamAsYAML "data"}}')), data)
    same(machine.render('{{.ParamExpand "chain"}} {{(.ParamComposeExpand "data").c}}'), "forms! map[d:forms e:1]")
    same(machine.render('{{.Param `odd "name"`}} {{(.Param "data").absent}} {{.StringExpand "{{add 1 2}}"}}'), "7 <no value> 3")


def test_machine_and_boot_env(api, cli):
    api.make("bootenvs", "deb-install", BootParams="url={{.Machine.Url}}", Initrds=["http://h/i"], OS={
        "Name": "debian-12.04", "SupportedArchitectures": {"aarch64": {"Kernel": "http://h/arm", "IsoFile": "a.iso"}}},
        Templates=[{"Name": "ipxe", "Path": '{{.Machine.MacAddr "pxelinux"}}.ipxe', "Contents": "{{.BootParams}}"}])
    machine = Machine(api, Address="10.1.2.255", Arch="arm64", BootEnv="deb-install", Params={"p": 1},
                      HardwareAddrs=["02:00:00:00:00:01", "02:00:00:00:00:02"])
    files = f"http://{api.node.address}:8091"
    for text, wanted in {
            "{{.Machine.Address}} {{.Machine.HexAddress}} {{.Machine.Path}}": f"10.1.2.255 0A0102FF {machine.path}",
            '{{.Machine.Address.String | replace "." "-"}} {{quote .Machine.Uuid}}': f'10-1-2-255 "{machine.uuid}"',
            "{{eq .Machine.CurrentTask 0}} {{.Machine.Params.p}} {{.Stage.Name}} [{{.Machine.Secret}}]": "true 1 none []",
            '{{.Env.Kernel}} {{.Env.PathFor "http" "a/../k"}}': f"http://h/arm {files}/debian-12.04/arm64/install/k",
            '{{.Env.PathForArch "tftp" "" "x86_64"}} {{.Env.OS.SupportedArchitectures.aarch64.IsoFile}}': "debian-12.04/install a.iso",
            '{{with .Env.OS}}{{.FamilyName}} {{.VersionEq "12.4"}} {{.VersionEq "12.4.1"}}{{end}}': "debian true false",
            '{{.ParseURL "host" "http://u:p@h:1/x?y"}} {{.NetmaskToCIDR "255.255.240.0"}}': "h:1 20",
            "{{.ApiURL}} {{.Info.ApiPort}}": f"https://{api.node.address}:{api.node.api_port} {api.node.api_port}"}.items():
        same(machine.render(text), wanted)
    same(json.loads(machine.render("{{toJson .Machine}}")), {**api.get(machine.path), "Secret": ""})
    same([(one["Path"], one["Content"]) for one in api.get("bootenvs/deb-install/render/" + machine.uuid)],
         [(f"/01-02-00-00-00-00-0{n}.ipxe", f"initrd=i url={files}/{machine.path}") for n in (1, 2)])
    same(Machine(api).render("{{.Machine.Address}}{{if .Machine.Address}}!{{end}}"), "<nil>")
    proxied = Machine(api, Params={"holdfast/api-url": "https://lb/holdfast/", "holdfast/provisioner-url": "lb"})
    same(proxied.render("{{.ApiURL}}"), "https://lb/holdfast")
    proxied.refuses("{{.ProvisionerURL}}", "must begin with http://")


def test_repositories(api, cli):
    api.make("profiles", "mirrors", Params={"package-repositories": [
        {"tag": "arm", "os": ["debian-12"], "arch": "aarch64", "installSource": True, "url": "http://arm/debian"},
        {"tag": "main", "os": ["debian-12"], "arch": "x86_64", "installSource": True, "url": "http://m:81/debian",
         "distribution": "bookworm", "components": ["main", "contrib"]},
        {"tag": "el", "os": ["centos-8"], "arch": "any", "url": "http://m/el", "distribution": "8", "components": ["extras"]}]})
    debian, centos = (Machine(api, Profiles=["mirrors"], OS=name) for name in ("debian-12", "centos-8"))
    same(debian.render("{{range .MachineRepos}}{{.Lines}}{{end}}{{.Env.InstallUrl}}"),
         "deb http://m:81/debian bookworm main contrib\nhttp://m:81/debian")
    same([line.split()[-1] for line in debian.render("{{range .InstallRepos}}{{.Install}}{{end}}").splitlines()],
         ["http", "m:81", "/debian"])
    same(centos.render("{{range .MachineRepos}}{{.Lines}}{{end}}").split(),
         ["[el-extras]", "name=el", "-", "extras", "baseurl=http://m/el/8/extras/$basearch", "gpgcheck=0"])
    same(centos.render('{{range .Repos "arm" "el"}}{{.Tag}},{{end}}'), "arm,el,")
    centos.refuses("{{.Env.InstallUrl}}", "no install source")
    Machine(api, Params={"package-repositories": [1]}).refuses("{{.MachineRepos}}", "list of objects")


def test_required_params(api, cli):
    machine = running(api, "{{.Machine.Arch}}", {"RequiredParams": ["needed"]})
    machine.agent.refused(422, "requires the param needed", "GET", machine.job + "/actions")
    api.post(machine.path + "/params/needed", False)
    same(machine.script(), "amd64")
    same(running(api, "as in 0.3.0", {"RequiredParams": ["needed"]}).script(), "as in 0.3.0")


def test_errors_at_upload(api, cli):
    for text, message in (("a\n{{if .X}}", "2:3: missing {{end}}"), ("{{ nope 1 }}", "1:4: unknown function: nope"),
                          ('{{env "HOME"}}', "1:3: function is not available"), ("{{" + "(" * 200 + "}}", "depth limit"),
                          ("{{1}}" + "x" * (1 << 20), "source exceeds")):
        for kind, body in (("templates", {"ID": "bad", "Contents": text}), ("bootenvs", {"Name": "bad", "BootParams": text}),
                           ("tasks", {"Name": "bad", "Templates": [{"Name": "s", "Contents": text}]}),
                           ("stages", {"Name": "bad", "Templates": [{"Name": "s", "Path": text, "Contents": "x"}]})):
            api.refused(422, message, "POST", kind + "?strict=true", body)
            assert message in warnings_of(api, "POST", kind, body)
            assert message in warnings_of(api, "PUT", kind + "/bad?strict=true", body | {"Description": "no new fault"})
            warnings_of(api, "DELETE", kind + "/bad", None)
    assert "absent does not exist" in warnings_of(api, "POST", "templates", {"ID": "early", "Contents": '{{template "absent"}}'})

    def pack(text):
        return {"meta": {"Name": "vendor", "RequiredFeatures": "sprig,elevated-tasks"},
                "sections": {"templates": {"own": {"ID": "own", "Contents": text}}}}

    api.refused(422, "templates:own: own: Template own:1:3", "POST", "contents?strict=true", pack("{{end}}"))
    assert "rendering it will fail" in api.post("contents", pack("{{end}}"))["Warnings"][0]
    warnings_of(api, "DELETE", "contents/vendor", None)
    (warning,) = api.post("contents?strict=true", pack("{{randAlpha 5}}"))["Warnings"]
    assert warning.startswith("templates:own: Template own:1:3: function is not available"), warning


def test_errors_hold_no_values(api, cli):
    machine = Machine(api)
    set_secret(api, cli, machine.path, "word", "hush {{hush")
    for text in ('{{.Param (.Param "word")}}', '{{.CallTemplate (.Param "word") .}}', '{{.ParamExpand "word"}}',
                 '{{fail (.Param "word")}}', '{{index (list) (.Param "word")}}', '{{.NetmaskToCIDR (.Param "word")}}',
                 '{{mustRegexMatch (print (.Param "word") "(") ""}}', '{{.Env.PathFor (.Param "word") ""}}'):
        assert "hush" not in json.dumps(machine.refuses(text, ":1:", query="?decode=true")), text
    assert "hush" not in api.node.log_text()
    machine.refuses('{{b64dec "/w=="}}', "not UTF-8")
    empty = Machine(api, Tasks=[api.make("tasks", "nowhere", Templates=[{"Name": "s", "Path": '{{""}}', "Contents": "x"}])["Name"]])
    empty.start()
    empty.agent.refused(422, "Path renders to an empty text", "GET", empty.job + "/actions")


def test_limits(api, cli):
    api.post("templates", {"ID": "loop", "Contents": '{{.CallTemplate "loop" .}}'})
    machine = Machine(api, Params={"self": ['{{.ParamExpand "self"}}']})
    same(len(machine.render('{{repeat 4194304 "x"}}')), 4 << 20)
    for text, message in (('{{repeat 4194305 "x"}}', "output exceeds"), ('{{$_ := repeat 40000000 "x"}}', "limit"),
                          ("{{range 100000}}{{range 100000}}{{end}}{{end}}", "work exceeds"), ('{{template "loop" .}}', "depth limit"),
                          ('{{.ParamExpand "self"}}', "limit"), ("{{range 1000000}}{{$_ := $.GenerateToken}}{{end}}", "work exceeds"),
                          ('{{$d := dict}}{{$_ := set $d "a" $d}}{{.ObjectExpand $d}}', "nested too deeply")):
        machine.refuses(text, message, query="?decode=true")
    api.post("templates", {"ID": "payload", "Contents": "x" * (2 << 20)})
    same(len(machine.render('{{template "payload"}}')), 2 << 20)
    same(running(api, "x" * (5 << 20)).script(), "x" * (5 << 20))


def test_log_offset(api, cli):
    machine = running(api, "x")
    path = f"/api/v3/{machine.job}/log"

    def check(whole):
        for offset in (0, 3, 50, len(whole) - 7, len(whole), len(whole) + 1, -1, -20, -len(whole) - 5):
            _, headers, data = api.client.request("GET", f"{path}?offset={offset}")
            same((data == whole[offset:], headers["x-holdfast-log-size"]), (True, str(len(whole))))

    api.call("PUT", machine.job + "/log", b"0123456789" * 3)
    check(api.client.request("GET", path)[2])
    for _ in range(2):
        api.call("PUT", machine.job + "/log", bytes(range(251)) * 2250)
    wait_for(lambda: any(one.is_file() and one.stat().st_size > 251 * 4500 and one.read_bytes().startswith(b"0123")
                         for one in api.node.root.rglob("*")), DEADLINE, "the log to move into a file")
    api.call("PUT", machine.job + "/log", b"the last line")
    check(api.client.request("GET", path)[2])
    api.refused(400, "offset", "GET", machine.job + "/log?offset=1x")


def test_the_manual(api, cli):
    """The commands of docs/operate/workflows.md."""
    page = (pathlib.Path(__file__).resolve().parents[2] / "docs/operate/workflows.md").read_text()
    task = api.node.root.parent / "greet.yaml"
    task.write_text(re.search(r"```yaml\n(.*?)```", page, re.DOTALL)[1])
    output = ""
    for line in "".join(re.findall(r"```sh\n(.*?)```", page, re.DOTALL)).splitlines():
        code, out, err = cli.run(api.node, *(str(task) if word == task.name else word for word in shlex.split(line)[1:]))
        same((line, code, err), (line, 0, ""))
        output += out
    assert "echo web1 is in north" in output, output
    with_token(api.node, re.search(r"^hf1\.\S+$", output, re.M)[0]).get("machines/Name:web1")


def cluster_failover(cluster, cli):
    """Every member renders the same URLs, and the job's token and secrets work on the next active one."""
    first = cluster.active()
    api = Asker(first)
    set_secret(api, cli, "profiles/global", "word", "shared")
    claims = [{"scope": "profiles", "action": "create", "specific": "*"}]
    machine = Machine(api, Tasks=[make_task(api, '{{.ApiURL}} {{.ProvisionerURL}} {{.Param "word"}}', ExtraClaims=claims)])
    token = machine.start()["Token"]
    wanted = f"https://{cluster.virtual}:{cluster.api_port} http://{cluster.virtual}:8091 shared"
    cluster.wait_at_rest()
    for node in cluster.nodes:
        for query in ("", "?consistency=local"):
            same(with_token(node, machine.token).get(machine.job + "/actions" + query)[0]["Content"], wanted)
    first.kill()
    agent = with_token(cluster.active(), machine.token)
    same(machine.script(agent), wanted)
    holders = [with_token(node, token) for node in cluster.alive()]
    for number, holder in enumerate(holders):
        holder.make("profiles", f"made{number}")
        holder.get("info")
    agent.change(machine.job, State="finished")
    for holder in holders:
        holder.refused(403, "not running", "POST", "profiles", {"Name": "late"})
        wait_for(lambda h=holder: h.client.request("GET", "/api/v3/info")[0] == 403, DEADLINE, "the member to drop the token")


if __name__ == "__main__":
    with Workplace(sys.argv[1]) as place:
        command = Cli(sys.argv[2], place.path / "home")
        failed = run_cases(cases_in(globals(), "test_"), Asker(place.node("alone").start()), command)
        three = Cluster(place, extra=STEADY).form()
        for member in three.nodes[1:]:
            wait_member(three, member)
        finish(failed + run_cases(cases_in(globals(), "cluster_"), three, command))
