"""Images and scripts as vendors and editors make them, and the loss of an unpacked file."""
import os
import pathlib
import pty
import re
import subprocess
import tempfile

import pytest

from boot_tools import MACHINE_FILE, Server, boot_cluster, key_of, port_option, sha256, tar_image
from cluster_tools import expect, url_of
from harness import Workplace
from input_tools import RAW, contains, equal, status_of
from recovery_tools import content
from site_tools import Site

BOM = "\ufeff"


def image_of(files, *options):
    """A string instead of bytes is the target of a symbolic link."""
    with tempfile.TemporaryDirectory() as folder:
        for name, data in files.items():
            path = pathlib.Path(folder, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            (path.symlink_to if isinstance(data, str) else path.write_bytes)(data)
        return subprocess.run(["genisoimage", "-quiet", *options, folder], check=True, capture_output=True).stdout


def installer(site, system, image, kernel="vmlinuz"):
    site.upload(f"isos/{system}.iso", image)
    return site.bootenv({MACHINE_FILE: '{{.Env.PathFor "http" .Env.Kernel}}'}, system + "-install", Kernel=kernel,
                        OS={"Name": system, "IsoFile": system + ".iso"})


@pytest.fixture(scope="module")
def site(module_place, holdfast):
    return Site(module_place, holdfast)


def test_plain_iso(site):
    env = installer(site, "esxi", image_of({"efi/boot/bootx64.efi": b"x", "kernel": b"x"}), "../../chain.c32")
    for path in ("efi/boot/bootx64.efi", "EFI/BOOT/BOOTX64.EFI", "kernel"):
        equal(site.fetch("esxi/install/" + path), b"x")
    equal((site.errors("bootenvs/" + env), site.status("esxi/install"), site.status("esxi/install/")), ("", 200, 200))


def test_udf(site):
    files = {"vmlinuz": b"kernel", "README.TXT": b"needs UDF", "sources/install.wim": content("wim", 100_000)}
    installer(site, "hybrid", image_of(files | {"link": "vmlinuz", "empty": b""}, "-udf", "-R", "-J"))
    equal(site.fetch("hybrid/install/vmlinuz"), b"kernel")
    site.refuses("hybrid/install/readme.txt", 404)
    for options, warns in ((["-udf"], True), (["-udf", "-J"], False), ([], False)):
        reply = site.api.call("POST", "files/udf/a.iso?explode=true", image_of(files, *options), RAW)
        equal((options, any("short ISO 9660 names" in text for text in reply.get("Warnings", []))), (options, warns))
    env = installer(site, "windows", image_of(files, "-udf", "-hide", "install.wim", "-hide", "vmlinuz"))
    site.wait_unavailable("bootenvs/" + env, "with tar")


def test_links_and_names(site):
    files = {"vmlinuz": b"kernel", "ubuntu": ".", "dists/stable/up": "..", "dists/Release": b"release",
             os.fsdecode(b"Lizenz\xe4.txt"): b"x", os.fsdecode(b"\xe4/file"): b"x"}
    env = installer(site, "ubuntu", image_of(files, "-R", "-input-charset", "iso8859-1"), "ubuntu/vmlinuz")
    equal(site.fetch("ubuntu/install/ubuntu/ubuntu/dists/stable/up/Release"), b"release")
    equal(site.errors("bootenvs/" + env), "")


def test_kernel_outside_the_iso(site):
    ten, nine = (installer(site, name, tar_image({"README": b"x"}), "netboot/linux") for name in ("debian-10", "debian-9"))
    site.wait_unavailable("bootenvs/" + ten, "files/debian-10/netboot/linux")
    mirror = {"os": ["debian-10"], "arch": "amd64", "installSource": True, "bootloc": "http://mirror.invalid/images"}
    site.call("POST", "profiles/global/params/package-repositories", [mirror])
    script = key_of(site.machine(ten)) + "/file"
    equal(site.text(script), "http://mirror.invalid/images/linux")
    site.upload("files/debian-10/netboot/linux", b"ten")
    equal(site.fetch(site.text(script).removeprefix(site.url + "/")), b"ten")
    contains(site.errors("bootenvs/" + nine), "does not contain")
    site.upload("files/debian-9/netboot/linux", b"nine")
    equal((site.errors("bootenvs/" + nine), site.fetch("debian-9/install/netboot/linux")), ("", b"nine"))
    eight = site.bootenv(OS={"Name": "debian-8", "IsoFile": "absent.iso"}, Kernel="netboot/linux")
    equal([error.split()[1] for error in site.call("GET", "bootenvs/" + eight)["Errors"]],
          ["isos/absent.iso", "files/debian-8/netboot/linux"])


def test_line_ends(site):
    site.call("POST", "templates", {"ID": "part", "Contents": BOM + "echo part\r\n"})
    for source, wanted in (("#!/bin/sh\r\necho\r\n", "#!/bin/sh\necho\n"), (BOM + "#!/bin/sh\necho", "#!/bin/sh\necho"),
                           ('#!/bin/sh\r\n{{template "part"}}{{.Param "text"}}', "#!/bin/sh\necho part\na\r\n"),
                           ("{{/* note */ -}}\r\n#!/bin/sh\r\n", "#!/bin/sh\n"), ("#!/bin/sh\nprintf 'a\r\n'", None),
                           ('{{"#!/bin/sh\\n"}}\r\necho\r\n', "#!/bin/sh\n\necho\n"),
                           (BOM + "Write-Host\r\n", None), (BOM + "#!/usr/bin/env pwsh\r\n", None)):
        agent = site.agent(Tasks=[site.task(source)], Params={"text": "a\r\n"})
        agent.start()
        equal(agent.script(), wanted or source)
    equal(site.text(site.machine_file(BOM + "#!ipxe\r\nexit\r\n")[1]), "#!ipxe\nexit\n")


def test_missing_key_in_a_path(site):
    for key, wanted in (("nmae", 422), ("name", "<no value>")):
        entry = {"Name": "file", "Path": '/etc/{{(.Param "site").' + key + "}}", "Contents": '{{(.Param "site").nmae}}'}
        agent = site.agent(Tasks=[site.make("tasks", Templates=[entry])], Params={"site": {"name": "north"}})
        agent.start()
        equal(agent.script(), wanted)


def test_unusual_requests(site):
    equal(site.api.request("GET", "//api/v3/subnets")[0], 200)
    for fields in ({"Name": "n" * 9000}, {"Name": "many", "Profiles": ["global"] * 5000}):
        status, _, data = site.api.request("POST", "/api/v3/machines", fields)
        equal((status, len(data) < 20_000), (422, True))


def journal_events():
    """The names that the daemon's sources pass to log_line before they call journal()."""
    root = pathlib.Path(__file__).resolve().parents[3]
    texts = (path.read_text() for folder in ("actors", "tools/holdfastd") for path in (root / folder).rglob("*.cpp"))
    return {name for text in texts for name in re.findall(r'log_line\("(\w+)"[^;]*\.journal\(', text)}


def test_events_of_the_server(site):
    client, journaled = site.agent().client, journal_events()
    expect(len(journaled) > 30, journaled)
    refused = [("standby", "promoted"), ("trust", "signs"), *(("cluster", name) for name in (*journaled, "vip_taken", "finding_began"))]
    for kind, action in (*refused, ("cluster", "ready"), ("custom", "started")):
        status = status_of(client, "POST", "events", {"Type": kind, "Action": action})
        equal((kind, action, status), (kind, action, 422 if (kind, action) in refused else 204))


def test_control_characters(site):
    text = "é\x1b]0;title\x07\x9b"
    agent = site.agent(Tasks=[site.task()], Description=text)
    contains(site.run("machines", "show", agent.uuid), r"\u0007\u009B")
    agent.start()
    agent.client.call("PUT", f"jobs/{agent.job['Uuid']}/log", text.encode(), {"Content-Type": "application/octet-stream"})
    contains(site.run("jobs", "log", agent.job["Uuid"]), text)
    terminal, device = pty.openpty()
    subprocess.run([site.cli.binary, "jobs", "log", agent.job["Uuid"]], stdout=device, check=True,
                   env={"HOME": str(site.cli.home), "RS_ENDPOINT": url_of(site.node)})
    os.write(device, b"\n")
    with open(terminal, encoding="utf-8") as screen:
        equal([screen.readline() for _ in range(2)][1], r"é\x1b]0;title\x07\xc2\x9b" + "\n")


def overwrite(site, data):
    blob = site.node.root / "tftpboot/.holdfast/blobs" / sha256(data)[:2] / sha256(data)
    blob.chmod(0o644)
    blob.write_bytes(bytes(len(data)))


def lose(site, data):
    site.node.terminate()
    overwrite(site, data)
    site.node.start()
    site.api.close()


def test_lost_files(site):
    kernel, upload = content("kernel", 300_000), content("upload", 300_000)
    installer(site, "lost", tar_image({"vmlinuz": kernel}))
    site.upload("files/lost", upload)
    site.fetch("lost/install/vmlinuz")
    lose(site, kernel)
    backup, restored = site.place.path / "backup", site.place.node("restored", extra=port_option())
    site.run("backup", "run", str(backup), "--once")
    equal(list(backup.rglob(sha256(kernel))), [])
    site.run("restore", str(backup), "--base-root", str(restored.root))
    for server in (site, Server(restored.start())):
        expect(server.fetch("lost/install/vmlinuz") == kernel, "another kernel is served")
    site.run("files", "verify")
    site.upload("files/unnoticed", upload[1:])
    # The daemon's start finds the one, and the command itself the other.
    for damage, data, name in ((lose, upload, "files/lost"), (overwrite, upload[1:], "files/unnoticed")):
        damage(site, data)
        for _ in range(2):
            code, _, error = site.cli.run(site.node, "files", "verify")
            equal((code, name in error, error), (1, True, error))


def test_files_lost_on_all_members(site):
    kernel, upload = content("kernel", 300_000), content("upload", 300_000)
    with Workplace(site.place.daemon) as place:
        cluster = boot_cluster(place)
        server = Server(cluster.active())

        def damage(data):
            for node in cluster.nodes:
                (node.root / "tftpboot/.holdfast/blobs" / sha256(data)[:2] / sha256(data)).unlink()
                for copy in (node.root / "tftpboot").rglob("vmlinuz" if data is kernel else "lost"):
                    copy.unlink()
        installer(server, "os", tar_image({"vmlinuz": kernel}))
        server.upload("files/lost", upload)
        server.fetch("os/install/vmlinuz")
        equal(site.cli.run(server.node, "files", "wait", "--all")[0], 0)
        damage(upload)
        code, _, error = site.cli.run(server.node, "files", "verify")
        equal((code, "files/lost" in error), (1, True))
        next(node for node in cluster.nodes if node is not server.node).kill()
        damage(kernel)
        expect(server.fetch("os/install/vmlinuz") == kernel, "another kernel is served")
