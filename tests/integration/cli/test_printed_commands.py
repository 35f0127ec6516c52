"""A command in a message works when it is pasted into a shell, whatever the names in it."""
import json
import os
import re
import subprocess

import pytest
from boot_tools import port_option, tar_image
from cluster_tools import url_of
from harness import PASSWORD, USER, wait_for
from input_tools import write_file
from timing import DEADLINE


@pytest.fixture
def node(place):
    return place.node(extra=port_option()).start()


@pytest.fixture
def shell(place, node, holdfast):
    """Runs a line in a shell whose `holdfast` is the program under test."""
    (place.path / "bin").mkdir()
    (place.path / "bin/holdfast").symlink_to(holdfast)
    variables = {"HOME": str(place.path), "PATH": f"{place.path}/bin:{os.environ['PATH']}", "RS_ENDPOINT": url_of(node),
                 "RS_KEY": f"{USER}:{PASSWORD}"}

    def run(line, typed="", status=0):
        done = subprocess.run(["bash", "-c", line], env=variables, cwd=place.path, input=typed, text=True, capture_output=True,
                              timeout=DEADLINE)
        assert status is None or done.returncode == status, done
        return done.stdout + done.stderr
    return run


def test_the_remedy_for_a_lost_password(node, shell):
    for name in ("ops", "ops team"):
        node.client().call("POST", "users", {"Name": name})
    command = re.search("with: (holdfast .*)", shell("RS_KEY='ops team:wrong' holdfast info get", status=1))[1]
    shell(command + " -", "a new password\n")
    shell("RS_KEY='ops team:a new password' holdfast info get")
    shell("RS_KEY='ops:team' holdfast info get", status=1)


@pytest.mark.parametrize("name", ["sledge hammer (1).tar", "it's $(touch planted); `x` & \"y\".tar", "-v.tar"])
def test_the_remedy_for_a_missing_image(place, node, shell, name):
    api = node.client()
    api.call("POST", "bootenvs", {"Name": "discovery", "OnlyUnknown": True, "Kernel": "vmlinuz", "OS": {"Name": "os", "IsoFile": name}})
    write_file(place.path / name, tar_image({"vmlinuz": b"kernel"}))
    shell("holdfast isos upload ./*.tar as other")
    api.call("POST", "bootenvs", {"Name": "first", "OnlyUnknown": True})
    api.call("POST", "prefs", {"unknownBootEnv": "first"})
    api.call("PATCH", "bootenvs/first", [{"op": "replace", "path": "/OS", "value": {"Name": "os2", "IsoFile": name}},
                                         {"op": "replace", "path": "/Kernel", "value": "vmlinuz"}])

    def remedies():
        return [one["Remedy"] for one in json.loads(shell("holdfast doctor -F json 2>/dev/null", status=None))["Findings"]
                if "isos upload" in one["Remedy"]]
    shell(wait_for(remedies, 10, "the finding")[0].partition("run: ")[2])
    assert name in api.call("GET", "isos") and not (place.path / "planted").exists()


def test_the_commands_after_a_restore(place, shell):
    assert "remote" not in shell("holdfast backup run daily.12:30 --once")
    assert "not a remote location" in shell("holdfast backup run 's3:2027 backups' --once")
    shell(re.search("see (holdfast .*)", shell("holdfast restore 's3:2027 backups' --branch 9 --base-root new", status=1))[1])
    report = shell("holdfast restore daily.12:30 --base-root \"$PWD/it's a root\"")
    for pattern in (r"run: holdfastd (--base-root .*)", r"run: (RS_BASE_ROOT=.*) holdfast users"):
        assert shell("printf '[%s]' " + re.search(pattern, report)[1]).endswith(f"{place.path}/it's a root]")
