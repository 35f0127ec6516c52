"""A bootenv's ISO is checked, unpacked and served under its OS name, and availability follows it."""
import gzip
import select

import pytest

from boot_tools import MACHINE_FILE, boot_port, iso_image, key_of, port_option, sha256, start_server, tar_image
from cluster_tools import expect
from harness import wait_for
from host_tools import subscribe
from input_tools import RAW, contains, equal, status_of, write_file
from recovery_tools import content

HIDDEN = ".holdfast-unpacked"
URLS = '{{.Env.PathFor "http" .Env.Kernel}} {{.Env.JoinInitrds "http"}}'


def linux(seed):
    return {"boot/vmlinuz": f"kernel {seed}".encode(), "boot/initrd.gz": content(seed, 100_000)}


def os_env(server, os, name=None, text=URLS, **more):
    """A bootenv whose ISO is OS.iso, unless `more` says otherwise. Returns its path in the API."""
    return "bootenvs/" + server.bootenv({MACHINE_FILE: text}, name or os, OS={"Name": os, "IsoFile": os + ".iso", **more},
                                        Kernel="boot/vmlinuz", Initrds=["boot/initrd.gz"])


def expect_files(server, folder, files):
    for name, data in files.items():
        equal((name, sha256(server.fetch(f"{folder}/{name}"))), (name, sha256(data)))


def expect_boots(server, machine, files):
    """Follows the URLs in the machine's boot file."""
    urls = server.text(key_of(machine) + "/file").split()
    equal([sha256(server.fetch(url.removeprefix(server.url + "/"))) for url in urls], list(map(sha256, files.values())))


def unpacked(server, image):
    return (server.node.root / "tftpboot/isos" / HIDDEN / sha256(image)).exists()


@pytest.fixture(scope="module")
def server(module_place):
    return start_server(module_place)


def test_formats_and_order(server, cli):
    for os, pack in (("iso", iso_image), ("tar", tar_image), ("gzip", lambda files: gzip.compress(tar_image(files)))):
        image = pack(linux(os) | {"Packages/A long name+1.0~rc.rpm": b"package", "empty": b""})
        source = write_file(cli.home / "image", image)
        if os == "tar":
            server.upload(f"isos/{os}.iso", image)
        env = os_env(server, os, IsoSha256=sha256(image))
        if os != "tar":
            contains(server.errors(env), os + ".iso")
            server.refuses(os + "/boot/vmlinuz", 404)
            equal(cli.run(server.node, "isos", "upload", str(source), "as", os + ".iso")[0], 0)
        equal(server.errors(env), "")
        expect_boots(server, server.machine(os), linux(os))
        expect_files(server, os, {"Packages/A%20long%20name+1.0~rc.rpm": b"package", "empty": b""})
        equal(server.request(os + "/boot/initrd.gz", headers={"Range": "bytes=5-9"})[::2], (206, linux(os)["boot/initrd.gz"][5:10]))
        for path in ("absent", "boot", "boot/"):
            server.refuses(f"{os}/{path}", 404)


def test_checksums(server):
    right, other = tar_image(linux("right")), tar_image(linux("other"))
    server.upload("isos/sum.iso", right)
    env = os_env(server, "sum", IsoSha256=sha256(right).upper())
    machine = server.machine("sum")
    expect_boots(server, machine, linux("right"))
    server.upload("isos/sum.iso", other)
    for part in ("sum.iso", sha256(right), sha256(other)):
        contains(server.errors(env).lower(), part)
    server.refuses("sum/boot/vmlinuz", 404)
    server.wait_unavailable(key_of(machine), "sum")
    for form in ("sha256:{}", "SHA256={}", "{}  sum.iso\r\n", "{} *a=b.iso", "SHA256 (a: (1).iso) = {}", "SHA2-256(sum.iso)= {}",
                 "\ufeff{}  sum.iso"):
        for image in (other, right):
            server.change(env, **{"OS/IsoSha256": form.format(sha256(image))})
            equal((form, not server.errors(env)), (form, image is other))
    for checksum, is_sha256 in ((sha256(right), True), ("0" * 32, False), ("sha512:" + "0" * 128, False), (sha256(other)[1:], False)):
        server.change(env, **{"OS/IsoSha256": checksum})
        equal((checksum, "is not a SHA-256" not in server.errors(env)), (checksum, is_sha256))
    server.change(env, **{"OS/IsoSha256": sha256(other)})
    equal(server.errors(env), "")
    server.wait_available(key_of(machine))
    expect_boots(server, machine, linux("other"))
    server.change(env, **{"OS/IsoSha256": ""})
    server.upload("isos/sum.iso", right)
    expect_boots(server, machine, linux("right"))
    server.call("DELETE", "isos/sum.iso")
    contains(server.errors(env), "sum.iso")
    server.refuses("sum/boot/vmlinuz", 404)
    server.wait_unavailable(key_of(machine), "sum")


def test_checksum_is_never_bypassed(server):
    server.upload("isos/wrong.tar", tar_image({"same-name": b"in the ISO"}))
    server.upload("files/same-name", b"uploaded")
    for name, kernel in (("with-upload", "same-name"), ("without-kernel", "")):
        server.bootenv(name=name, OS={"Name": name, "IsoFile": "wrong.tar", "IsoSha256": "0" * 64}, Kernel=kernel)
        contains(server.errors("bootenvs/" + name), "0" * 64)
        server.refuses(name + "/same-name", 404)


def test_requests_wait_for_unpacking(server):
    server.upload("isos/pending.iso", tar_image(linux("pending")))
    server.call("POST", "system/actors/transfer/suspend")
    equal(server.errors(os_env(server, "pending")), "")
    client = server.client()
    client.connect()
    client.connection.request("GET", "/pending/boot/vmlinuz")
    equal(server.text(server.machine_file("not held up")[1]), "not held up")
    equal(select.select([client.connection.sock], [], [], 0.3)[0], [])
    server.call("POST", "system/actors/transfer/resume")
    equal(client.connection.getresponse().read(), linux("pending")["boot/vmlinuz"])


def test_unusable_images(server):
    files = linux("bad")
    server.upload("isos/bad.iso", tar_image(files))
    env = os_env(server, "bad")
    machine = server.machine("bad")
    for image, reason in ((b"garbage", "bad.iso"), (tar_image({"boot/initrd.gz": b"x"}), "boot/vmlinuz"),
                          (iso_image(files)[:100_000], "bad.iso"), (tar_image({"boot/vmlinuz": b"x"}), "boot/initrd.gz"),
                          (tar_image(files | {"../../files/escaped": b"x"}), "bad.iso")):
        server.upload("isos/bad.iso", image)
        server.wait_unavailable(env, reason)
        server.wait_unavailable(key_of(machine), "bad")
        server.refuses("bad/" + (reason if reason in files else "boot/vmlinuz"), 404)
        server.upload("isos/bad.iso", tar_image(files))
        server.wait_available(env)
        expect_boots(server, machine, files)
    server.refuses("files/escaped", 404)
    server.change(env, Kernel="boot/other")
    server.wait_unavailable(env, "boot/other")
    server.change(env, Kernel="/boot/vmlinuz")
    server.wait_available(env)
    server.wait_available(key_of(machine))
    expect_boots(server, machine, files)


def test_architectures(server):
    files = {"x86_64": linux("intel"), "aarch64": {"Image": b"arm kernel", "initrd": b"arm initrd"}}
    images = {arch: tar_image(one) for arch, one in files.items()}
    described = {arch: {"IsoFile": arch + ".tar", "Sha256": sha256(images[arch]), "Kernel": kernel, "Initrds": [initrd]}
                 for arch, (kernel, initrd) in files.items()}
    env = server.bootenv({MACHINE_FILE: URLS}, "multi-install", OS={"Name": "multi", "SupportedArchitectures": described})
    expect(server.errors("bootenvs/" + env), "the bootenv is available without any ISO")
    server.upload("isos/aarch64.tar", images["aarch64"])
    equal(server.errors("bootenvs/" + env), "")
    expect_files(server, "multi/arm64/install", files["aarch64"])
    server.refuses("multi/install/boot/vmlinuz", 404)
    server.upload("isos/x86_64.tar", images["x86_64"])
    expect_files(server, "multi/install", files["x86_64"])
    for arch, name in (("x86_64", "amd64"), ("aarch64", "arm64")):
        expect_boots(server, server.machine(env, Arch=name), files[arch])
    for path in ("multi/install/Image", "multi/arm64/install/boot/vmlinuz", "multi/boot/vmlinuz"):
        server.refuses(path, 404)
    server.upload("isos/aarch64.tar", tar_image({"Image": b"tampered", "initrd": b"x"}))
    equal(server.errors("bootenvs/" + env), "")
    server.refuses("multi/arm64/install/Image", 404)
    expect_files(server, "multi/install", files["x86_64"])


def test_shared_names(server):
    """Discovery and its successor share one OS name, in different versions while one of them is upgraded."""
    old, new = {"old/vmlinuz": b"old"}, {"new/vmlinuz": b"new"}
    for name, files in (("old", old), ("new", new)):
        server.upload(f"isos/{name}.tar", tar_image(files))
        server.bootenv(name=name, OS={"Name": "common", "IsoFile": name + ".tar"}, Kernel=name + "/vmlinuz")
    server.bootenv(name="alias", OS={"Name": "alias", "IsoFile": "old.tar"}, Kernel="old/vmlinuz")
    server.bootenv(name="common-install", OS={"Name": "common", "IsoFile": "new.tar"}, Kernel="new/vmlinuz")
    for folder, files in (("common", old | new), ("alias", old), ("common/install", new)):
        expect_files(server, folder, files)
    server.upload("isos/rival.tar", tar_image({"old/vmlinuz": b"rival"}))
    server.bootenv(name="rival", OS={"Name": "common", "IsoFile": "rival.tar"}, Kernel="old/vmlinuz")
    server.refuses("common/old/vmlinuz", 409, "old and rival")
    server.call("DELETE", "bootenvs/rival")
    server.call("DELETE", "bootenvs/old")
    server.refuses("common/old/vmlinuz", 404)
    server.call("DELETE", "isos/new.tar")
    wait_for(lambda: not unpacked(server, tar_image(new)), 20, "the files of the deleted ISO to be removed")
    expect_files(server, "alias", old)
    expect(unpacked(server, tar_image(old)), "the unpacked files are not where this test looks for them")
    server.call("DELETE", "bootenvs/alias")
    wait_for(lambda: not unpacked(server, tar_image(old)), 20, "the files of the unused ISO to be removed")
    equal(server.fetch("isos/old.tar"), tar_image(old))
    server.bootenv(name="alias", OS={"Name": "alias", "IsoFile": "old.tar"}, Kernel="old/vmlinuz")
    expect_files(server, "alias", old)


def test_install_repositories(server):
    text = "{{range .InstallRepos}}{{.URL}}\n{{.Install}}{{.Lines}}{{end}}"
    debian = {"dists/bookworm/Release": b"release", "dists/stable": "bookworm", "debian": "."}
    for os, files, index, line in (("centos-8", {"repodata/repomd.xml": b"release"}, "repodata/repomd.xml", "url --url {url}\n"),
                                   ("debian-12", debian, "dists/stable/Release", "deb {url} stable ")):
        server.upload(f"isos/{os}.iso", iso_image(linux(os) | files))
        os_env(server, os, os + "-install", text)
        # The machine's first request must already name the repository.
        rendered, url = server.text(key_of(server.machine(os + "-install")) + "/file"), f"{server.url}/{os}/install"
        equal(rendered.partition("\n")[0], url)
        contains(rendered, line.format(url=url))
        equal(server.fetch(f"{os}/install/{index}"), b"release")
    server.upload("isos/debian-11.iso", tar_image(linux("netboot")))
    os_env(server, "debian-11", "debian-11-install", text)
    expect_files(server, "debian-11/install", linux("netboot"))
    machine = server.machine("debian-11-install")
    equal(server.text(key_of(machine) + "/file"), "")
    mirror = {"tag": "mirror", "os": ["debian-11"], "arch": "amd64", "installSource": True, "url": "http://mirror.invalid/debian"}
    server.change(key_of(machine), Params={"package-repositories": [mirror]})
    equal(server.text(key_of(machine) + "/file").partition("\n")[0], mirror["url"])


def test_uploaded_kernel(server):
    files = {"plain/vmlinuz": b"kernel", "plain/initrd": content("plain", 100_000)}
    env = server.bootenv({MACHINE_FILE: URLS}, "plain", Kernel="plain/vmlinuz", Initrds=["plain/initrd"])
    for name, data in (files | {"plain/other": b"other"}).items():
        server.upload("files/" + name, data)
    equal(server.errors("bootenvs/" + env), "")
    expect_boots(server, server.machine(env), files)
    server.refuses("plain/plain/other", 404)
    server.upload("files/wimboot", b"outside")
    expect_boots(server, server.machine(server.bootenv({MACHINE_FILE: URLS}, "windows", Kernel="../wimboot", Initrds=["plain/initrd"])),
                 {"wimboot": b"outside", "plain/initrd": files["plain/initrd"]})


def test_left_out_entries(server):
    """These names fit into an archive, but not below the folder of unpacked ISOs."""
    names = ["/".join(["d" * 200] * 4) + "/" + "f" * 150, "d/" * 59 + "deep"]
    server.upload("isos/partial.iso", tar_image(linux("partial") | dict.fromkeys(names, b"x")))
    os_env(server, "partial")
    expect_files(server, "partial", linux("partial"))

    def reported():
        return [line for line in server.node.log_path.read_text().splitlines() if "iso_entry_left_out" in line and "partial.iso" in line]
    wait_for(lambda: len(reported()) == len(names), 20, "a warning for each entry")
    expect(all(name in "".join(reported()) for name in names), reported())


def test_hidden_folder(server):
    image = tar_image(linux("hidden"))
    events = subscribe(server.node, "isos,files.*.*")
    server.upload("isos/hidden.iso", image)
    env = os_env(server, "hidden")
    expect_files(server, "hidden", linux("hidden"))
    for query in ("isos", "isos?all=true", "isos?recurse=true", "isos?path=" + HIDDEN, f"isos?path={HIDDEN}/{sha256(image)}/boot"):
        status, _, data = server.api.request("GET", "/api/v3/" + query)
        expect(status >= 400 or not any(part in data.decode() for part in (HIDDEN, sha256(image) + "/", "vmlinuz")), f"{query}: {data!r}")
    kernel = f"{HIDDEN}/{sha256(image)}/boot/vmlinuz"
    for method, path, body in (("POST", kernel, b"x"), ("POST", HIDDEN, b"x"), ("POST", HIDDEN + "/new", b"x"), ("DELETE", kernel, None),
                               ("DELETE", HIDDEN + "?recurse=true", None), ("POST", kernel + "?from=hidden.iso", b""),
                               ("POST", f"moved?from={kernel}&move=true", b"")):
        status = status_of(server.node.client(), method, "isos/" + path, body, RAW)
        expect(400 <= status < 500, f"{method} isos/{path}: {status}")
    status_of(server.api, "POST", "isos/archive.tar?explode=true", tar_image({kernel: b"planted"}), RAW)
    status_of(server.api, "DELETE", "isos/archive.tar")
    expect_files(server, "hidden", linux("hidden"))
    server.call("DELETE", env)
    wait_for(lambda: not unpacked(server, image), 20, "the unpacked files to be removed")
    server.upload("isos/last", b"x")
    keys = set(iter(lambda: events.event()["Key"].lstrip("/"), "last"))
    equal(keys - {"archive.tar"}, {"hidden.iso"})


def test_no_room(server):
    def restart(*options):
        server.node.terminate()
        server.node.extra = [*port_option(boot_port(server.node)), *options]
        server.node.start()
        server.api.close()
    files = linux("full") | {"packages": content("packages", 3 << 20)}
    server.upload("isos/full.iso", tar_image(files))
    restart("--files-limit", "4MiB")
    env = os_env(server, "full")
    server.wait_unavailable(env, "--files-limit")
    restart()
    server.wait_available(env)
    expect_files(server, "full", files)
