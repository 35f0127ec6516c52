"""Objects that 0.1.0 stored, and that later rules would refuse, can be edited and deleted. `doctor` lists them.

    newer_rules.py HOLDFASTD HOLDFAST
    newer_rules.py HOLDFASTD_0.1.0 --write      writes the data set; run it in namespaces, as generate.py does
"""
import json
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "harness"))

import _paths  # noqa: E402, F401
from harness import Workplace
from input_tools import equal, replace, status_of
from recovery_tools import Operator, upload

ARCHIVE = pathlib.Path(__file__).resolve().parent / "data/0.1.0-newer-rules.tar.gz"
INVALID = {
    "bootenvs/deb": {"Name": "deb", "Kernel": "linux"},
    "subnets/short": {"Name": "short", "Subnet": "10.0.0.0/24", "ReservedLeaseTime": 3600},
    "subnets/overlap": {"Name": "overlap", "Subnet": "10.0.0.0/16"},
    "subnets/six": {"Name": "six", "Subnet": "fd00::/64"},
    "reservations/0A000005": {"Addr": "10.0.0.5", "Token": "same"},
    "reservations/0A000006": {"Addr": "10.0.0.6", "Token": "same"},
    "params/long": {"Name": "long", "Schema": {"type": "string", "pattern": "^[a-z]{1,2048}$"}},
    "tasks/odd": {"Name": "odd", "Templates": [{"Name": "a", "Contents": "x", "Meta": {"OS": "plan9"}}]},
    "profiles/typo": {"Name": "typo", "Params": {"gateway": "10.0.0.999"}},
}
PACK = {"meta": {"Name": "big", "Version": "tip"}, "sections": {"params": {f"p{n}": {"Name": f"p{n}"} for n in range(10_500)}}}


def write(node):
    client = node.start().client()
    client.call("POST", "params", {"Name": "gateway", "Schema": {"type": "string", "format": "ipv4"}})
    for path, body in INVALID.items():
        client.call("POST", path.split("/")[0], body)
    client.call("POST", "stages", {"Name": "install", "BootEnv": "deb"})
    client.call("POST", "machines", {"Name": "m1", "Stage": "install", "BootEnv": "deb"})
    client.call("POST", "contents", PACK)
    client.call("POST", "prefs", {"defaultWorkflow": "missing"})
    equal(node.terminate(), 0)
    subprocess.run(["tar", "--numeric-owner", "--sparse", "--exclude=server.*", "--exclude=instance.lock", "-czf", ARCHIVE,
                    "-C", node.root.parent, node.root.name], check=True)


def check(node, operator):
    subprocess.run(["tar", "--no-same-owner", "--warning=no-timestamp", "-xpzf", ARCHIVE, "-C", node.root.parent], check=True)
    client = node.start().client()

    def listed():
        output = operator.run(node, "ha", "doctor")[1]
        report = json.JSONDecoder().raw_decode(output)[0]
        return {row["What"].split(":")[0] for row in report["Findings"] if row["Rule"] == "object-invalid"}

    for path in INVALID:
        equal((path, client.call("PATCH", path, replace("/Description", "edited"))["Available"]), (path, True))
    equal(listed(), {*INVALID, "prefs/defaultWorkflow"})
    equal(client.call("GET", "machines/Name:m1")["Available"], True)
    client.call("POST", "profiles/typo/params/other", 1)
    equal(client.call("POST", "machines", {"Name": "m2"})["Workflow"], "")
    equal(status_of(client, "PATCH", "subnets/short", replace("/ReservedLeaseTime", 10)), 422)
    equal(status_of(client, "POST", "tasks", INVALID["tasks/odd"] | {"Name": "copy"}), 422)

    # Once the bootenv meets the rule, the rule applies to it. Its machines can still be edited.
    upload(node, "files/linux", b"kernel")
    client.call("DELETE", "files/linux")
    equal(client.call("PATCH", "machines/Name:m1", replace("/Description", "edited"))["Available"], False)

    client.call("PUT", "contents/big", PACK)
    for path in ("contents/big", *INVALID):
        client.call("DELETE", path)
    equal(listed(), {"prefs/defaultWorkflow"})


if __name__ == "__main__":
    with Workplace(sys.argv[1]) as place:
        stored = place.node(extra=["--drp-id", "server-1"])
        if sys.argv[2] == "--write":
            write(stored)
        else:
            check(stored, Operator(place, sys.argv[2]))
