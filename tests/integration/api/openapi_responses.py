"""The requests and responses of a running cluster match docs/openapi.yaml, field by field.

    openapi_responses.py DAEMON

Every GET without a path parameter is called. A named schema that no call here has used fails the test.
"""
import json
import pathlib
import re
import sys

import _paths  # noqa: F401
import yaml
from ca_tools import fingerprint
from cluster_harness import STEADY, Cluster
from cluster_tools import expect, own_id
from harness import Workplace, wait_for

DOCUMENT = yaml.load((pathlib.Path(__file__).resolve().parents[3] / "docs/openapi.yaml").read_text(), yaml.CSafeLoader)
TYPES = {"string": (str,), "boolean": (bool,), "integer": (int,), "number": (int, float), "array": (list,), "object": (dict,)}
# These need a crash, a fault, a restart, new addresses or an etcd port.
NOT_PROVOKED = {"CrashReport", "Defect", "Problem", "Faults", "Restart", "RenumberRequest", "UploadCopies", "EtcdImport",
                "TaskErrorStack"}
SAMPLES = {
    "params": {"Name": "pin", "Schema": {"type": "string"}},
    "profiles": {"Name": "site", "Params": {"pin": "1"}},
    "templates": {"ID": "note", "Contents": "text"},
    "tasks": {"Name": "greet", "Templates": [{"Name": "note", "ID": "note"}],
              "ExtraClaims": [{"scope": "info", "action": "get", "specific": "*"}]},
    "bootenvs": {"Name": "env", "OS": {"Name": "os", "SupportedArchitectures": {"amd64": {"BootParams": "quiet"}}},
                 "Templates": [{"Name": "ipxe", "Path": "{{.Machine.Address}}.ipxe", "ID": "note"}]},
    "stages": {"Name": "setup", "Tasks": ["greet"]},
    "workflows": {"Name": "flow", "Stages": ["setup"]},
    "contexts": {"Name": "box"},
    "pools": {"Id": "spare"},
    "subnets": {"Name": "lab", "Subnet": "192.0.2.0/24", "ActiveStart": "192.0.2.10", "ActiveEnd": "192.0.2.20"},
    "reservations": {"Addr": "192.0.2.5", "Token": "52:54:00:00:00:01"},
    "leases": {"Addr": "192.0.2.10", "Token": "52:54:00:00:00:02", "Strategy": "MAC"},
    "roles": {"Name": "viewer", "Claims": [{"scope": "machines", "action": "get", "specific": "*"}]},
    "users": {"Name": "bob"},
    "tenants": {"Name": "team"},
    "machines": {"Name": "web1", "Workflow": "flow", "HardwareAddrs": ["52:54:00:00:00:01"]},
}


class Checker:
    def __init__(self):
        self.used, self.defects = set(), set()
        self.operations = {operation["operationId"]: (method.upper(), path, operation) for path, item in DOCUMENT["paths"].items()
                           for method, operation in item.items() if method != "parameters"}

    def mismatches(self, value, schema, place):
        """Unlike JSON Schema, an object with `properties` may have others only if `additionalProperties` says so."""
        if "$ref" in schema:
            self.used.add(name := schema["$ref"].split("/")[-1])
            yield from self.mismatches(value, DOCUMENT["components"]["schemas"][name], f"{place} ({name})")
        elif "oneOf" in schema:
            if all(list(self.mismatches(value, one, place)) for one in schema["oneOf"]):
                yield f"{place} matches no alternative"
        elif "type" in schema and type(value) not in TYPES[schema["type"]]:
            yield f"{place} is no {schema['type']}: {json.dumps(value):.80}"
        elif value not in schema.get("enum", [value]):
            yield f"{place} is not in its enum: {value}"
        elif schema.get("type") == "array":
            for item in value:
                yield from self.mismatches(item, schema["items"], place + "[]")
        elif schema.get("type") == "object":
            yield from (f"{place} lacks {name}" for name in schema.get("required", []) if name not in value)
            others = schema.get("additionalProperties", "properties" not in schema)
            for name, item in value.items():
                inner = schema.get("properties", {}).get(name, others)
                if inner is False:
                    yield f"{place} has the undeclared field {name}: {json.dumps(item):.80}"
                elif inner is not True:
                    yield from self.mismatches(item, inner, f"{place}.{name}")

    def call(self, client, name, *arguments, body=None, query="", fails=False):
        method, template, operation = self.operations[name]
        if body is not None and not isinstance(body, bytes):
            self.defects |= set(self.mismatches(body, operation["requestBody"]["content"]["application/json"]["schema"],
                                                f"the request of {name}"))
        status, headers, data = client.request(method, re.sub(r"\{\w+\}", "{}", template).format(*arguments) + query, body)
        expect((status >= 400) == fails, f"{name}: {status} {data[:400]}")
        response = DOCUMENT["components"]["responses"]["Error"] if fails else operation["responses"].get(str(status))
        expect(response, f"{name}: the status {status} is not declared")
        if not data:
            return None
        content = response.get("content", {}).get(headers["content-type"].split(";")[0])
        expect(content, f"{name}: {headers['content-type']} is not declared for {status}")
        if headers["content-type"] != "application/json":
            return data
        self.defects |= set(self.mismatches(json.loads(data), content["schema"], f"the response of {name}"))
        return json.loads(data)


def check_objects(call):
    for kind, sample in SAMPLES.items():
        name = DOCUMENT["paths"][f"/api/v3/{kind}"]["post"]["operationId"].removeprefix("create")
        made = call("create" + name, body=sample)
        key = made.get("Uuid", next(iter(sample.values())))
        call("replace" + name, key, body=call("get" + name, key))
        call("patch" + name, key, body=[{"op": "add", "path": "/Meta/color", "value": "red"}])
    call("getMachine", "absent", fails=True)
    job = call("createJob", body={"Machine": key})["Uuid"]
    call("appendJobLog", job, body=b"line\n")
    call("getJobLog", job)
    call("purgeJobs", query="?all=true&keep=1")
    for name in ("getMachineToken", "getMachineGrants"):
        call(name, key)
    call("approveMachine", key, body={})
    call("createBootEnv", body={"Name": "erasing-install"})
    disk = {"Name": "/dev/sda", "Bytes": 512, "HasData": True}
    hardware = {"Ports": ["52:54:00:00:00:77"], "SystemUUID": "a", "Serial": "b", "Disks": [disk]}
    server = call("createMachine", body={"Name": "erased", "HardwareAddrs": hardware["Ports"], "BootEnv": "erasing-install"})["Uuid"]
    call("reportHardware", server, body=hardware)
    call("recognizeServer", body=hardware)
    call("useEraseOrder", server, body=hardware | {"Disk": disk, "Label": "", "Unfinished": False})
    call("forgetHardware", server)
    call("deleteMachine", server)
    for name, target in (("renderTemplate", "note"), ("renderTask", "greet"), ("renderBootEnv", "env"), ("renderStage", "setup")):
        call(name, target, key)
    call("findMachine", body={"MacAddrs": ["52:54:00:00:00:01"]})
    for name in ("getObject", "getObjectParams", "getObjectMeta", "getObjectPublicKey", "listObjectActions"):
        call(name, "profiles", "site")
    call("getObjectParam", "profiles", "site", "pin")
    call("previewWrites", body=[{"Model": "profiles", "Object": {"Name": "new"}}, {"Model": "profiles", "Key": "new", "Patch": []}])
    call("getIndex", "machines", "Name")
    spare = call("createMachine", body={"Name": "web2"})["Uuid"]
    call("addPoolMachines", "spare", body={"pool/machine-list": [spare]})
    call("allocatePoolMachines", "spare", body={"pool/count": 1})
    call("getPoolStatus", "spare")
    call("releaseMachine", spare, body={})
    call("deleteMachine", spare)
    call("setPassword", "bob", body={"Password": "first word"})
    call("ensurePassword", "bob", body={"Password": "first word"})
    call("getUserToken", "bob")
    call("createContent", body={"meta": {"Name": "pack"}, "sections": {"profiles": {"packed": {"Name": "packed"}}}})
    call("getContent", "pack")


def check_data(call):
    call("uploadFile", "folder/file", body=b"content")
    call("uploadIso", "image", body=b"content")
    call("listFiles", query="?details=true&all=true")
    call("signFileUrl", "folder/file")
    call("uploadPluginProvider", "tool", body=b"content")
    call("verifyOrAdoptFiles", body={"Verb": "verify"})
    call("putKey", "app/a", body=b"value", query="?ttl=1h")
    call("changeKeys", body={"Conditions": [{"Key": "app/b", "Revision": 0}], "Changes": [{"Key": "app/b", "Value": "eA=="}]})
    call("postEvent", body={"Type": "drill", "Action": "begin", "Key": "night"})
    call("setPreferences", body={"jobsToKeep": "3"})
    call("reportBackup", body={"Name": "nightly", "MaxAgeS": 3600})
    call("probeWrite", body=b"{}")
    call("controlActor", "vip", "resume", body=b"{}")


def check_cluster(call, second):
    call("createTicket", body={"Seconds": 60})
    call("revokeJoinToken", call("createJoinToken", body={"Seconds": 60})["Tokens"][0]["Id"])
    call("setPriorities", body={"Member": "server-2", "Priority": 50})
    call("changeAddresses", body={"VirtAddr": "127.255.0.201"})
    call("changeCertificateNames", body={"Add": ["cluster.example"]})
    call("setCAState", body={"State": "issuing"})
    call("prepareSuccessorCA", body={"Limits": []})
    call("dropSuccessorCA")
    successor = call("prepareSuccessorCA", body={})["Successor"]
    call("switchCA", body={"Fingerprint": fingerprint(successor)})
    call("drainMember", body={"Seconds": 0})
    call("takeBackupTurn", body={"Made": False})
    call("checkFailOverSafe", body={})
    call("finishUpgrade", body={})
    call("rotateRoot", body={"Now": False})
    call("removeMember", own_id(second), query="?force=true")
    call("dissolveCluster", body={})


def main():
    checker = Checker()
    with Workplace(sys.argv[1]) as place:
        cluster = Cluster(place, count=2, extra=STEADY).start()
        first, second = cluster.nodes

        def call(*arguments, **options):
            return checker.call(first.client(), *arguments, **options)

        call("initCluster", body={"LoadBalancer": cluster.virtual, "Address": cluster.consensus_addr(first)})
        token = call("createJoinToken", body={})["Tokens"][0]["Token"]
        checker.call(second.client(), "joinCluster", body={"Token": token, "Address": cluster.consensus_addr(second)})
        wait_for(lambda: checker.call(second.client(), "getJoinProgress", body={"Token": token})["Stage"] == "member", 30, "the join")
        check_objects(call)
        machine = call("createMachine", body={"Name": "rotated"})["Uuid"]
        agent = first.client(authorization="Bearer " + call("getMachineToken", machine)["Token"])
        checker.call(agent, "getNextMachineToken", machine, body={"Secret": "x" * 16})
        check_data(call)
        for name, (method, path, operation) in checker.operations.items():
            if method == "GET" and "{" not in path and "200" in operation["responses"] and operation["tags"] != ["internal"]:
                if "/ok-to-" not in path:  # two members never permit that
                    call(name)
        check_cluster(call, second)
        wait_for(lambda: second.client().request("GET", "/health/ok-to-stop")[0] == 200, 30, "the removed node to know it")
        for name in ("probeStop", "probeDestruction"):
            checker.call(second.client(), name)
    unused = set(DOCUMENT["components"]["schemas"]) - checker.used - NOT_PROVOKED
    checker.defects |= {f"no call of this test uses the schema {name}: add one" for name in unused}
    expect(not checker.defects, "docs/openapi.yaml differs from the server:\n" + "\n".join(sorted(checker.defects)))
    print(f"{len(checker.used)} schemas match")


if __name__ == "__main__":
    main()
