"""Uploads and archives are stored exactly, under their conditions, or not at all."""
import base64
import bz2
import gzip
import hashlib
import io
import lzma
import os
import subprocess
import tarfile
import zipfile

from backup_safety_tools import three_members
from harness import wait_for
from input_tools import RAW, contains, equal, headers_of, status_of, write_file
from recovery_tools import content, download, upload

LONG_AGO = {"If-Unmodified-Since": "Sun, 06 Nov 1994 08:49:37 GMT"}


def test_forms(place):
    node = place.node().start()
    for data in (b"", b"12345678\r\n--", content(1, 65_500), content(2, 3_000_000)):
        subprocess.run(["curl", "-fksSo", os.devnull, "--noproxy", "*", "-H", f"Authorization: {node.authorization}", "-F", "note=x",
                        "-F", f"file=@{write_file(place.path / 'x.iso', data)}",
                        f"https://{node.address}:{node.api_port}/api/v3/isos/x.iso"], check=True)
        equal(download(node, "isos/x.iso"), data)
    part = b'--b\r\nContent-Disposition: form-data; name="file"\r\n\r\ndata\r\n'
    for body in (part, part + content(3), part * 2 + b"--b--", part.replace(b'"file', b'"other') + b"--b--"):
        equal(status_of(node.client(), "POST", "files/bad", body, {"Content-Type": "multipart/form-data; boundary=b"}), 400)
    equal(download(node, "files/bad"), None)


def test_conditions(place):
    node = place.node().start()
    client = node.client()
    upload(node, "files/f", b"first")
    old = headers_of(client, "GET", "files/f")
    upload(node, "files/f", b"second")
    tag = headers_of(client, "GET", "files/f")["etag"]
    equal(download(node, "files/f", **{"Range": "bytes=2-", "If-Range": old["last-modified"]}), b"second")
    for stale in ({"If-Match": old["etag"]}, {"If-Match": "W/" + tag}, {"If-None-Match": "*"}, LONG_AGO):
        for method, query in (("DELETE", ""), ("POST", ""), ("POST", "?from=f")):
            equal((method, stale, status_of(client, method, "files/f" + query, b"", RAW | stale)), (method, stale, 412))
    huge = {"If-None-Match": "*", "Expect": "100-continue", "Content-Length": str(1 << 30)}
    equal(status_of(node.client(), "POST", "files/f", None, huge), 412)
    md5 = {"Content-MD5": base64.b64encode(hashlib.md5(b"right").digest()).decode()}
    for query, headers, status in (("", {"Content-Range": "bytes 96-99/100"}, 400), ("", {"Content-Encoding": "gzip"}, 400),
                                   ("", {"Upload-Length": "5"}, 400), ("", md5, 422), ("?move=1", {}, 400)):
        equal((query, headers, status_of(client, "POST", "files/f" + query, b"data", RAW | headers)), (query, headers, status))
    client.call("POST", "files/g?from=f&move=True")
    equal([download(node, "files/f"), download(node, "files/g")], [None, b"second"])
    client.call("POST", "files/g", b"right", md5 | {"If-Unmodified-Since": headers_of(client, "GET", "files/g")["last-modified"]})
    client.call("DELETE", "files/g", None, {"If-Match": headers_of(client, "GET", "files/g")["etag"]})


def test_resumed_uploads(place):
    _, active, first, _ = three_members(place)

    def begin(path, data, headers):
        started = headers_of(first.client(), "POST", path, data, RAW | {"Upload-Complete": "?0"} | headers)
        return started["location"].removeprefix("/api/v3/")

    def finish(node, location, data):
        return status_of(node.client(), "PATCH", location, data,
                         {"Content-Type": "application/partial-upload", "Upload-Offset": "100", "Upload-Complete": "?1"})

    location = begin("files/f", b"a" * 100, {"Upload-Length": "1000"})
    equal(headers_of(first.client(), "HEAD", location).get("upload-length"), "1000")
    equal([finish(first, location, data) for data in (b"b" * 100, iter([b"b" * 100]), b"b" * 901, b"b" * 900)], [400, 400, 400, 201])
    wait_for(lambda: headers_of(first.client(), "HEAD", location)["upload-complete"] == "?1", 10, "the upload to be complete")

    for path, condition in (("files/new", {"If-None-Match": "*"}),
                            ("files/f", {"If-Match": headers_of(active.client(), "GET", "files/f")["etag"]})):
        location = begin(path, b"a" * 100, condition)
        first.terminate()
        first.start()
        upload(active, path, b"meanwhile")
        equal(finish(first, location, b"rest"), 412)
        equal(download(active, path), b"meanwhile")

    archive = tar_of(("inside", b"x"))
    equal(finish(first, begin("files/a.tar?explode=true", archive[:100], {}), archive[100:]), 201)
    equal(download(active, "files/inside"), b"x")


def tar_of(*entries, dialect=tarfile.PAX_FORMAT):
    """Each entry is a name with bytes, the target of a symbolic link, or "=" and the target of a hard link."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w", format=dialect) as archive:
        for name, data in entries:
            entry = tarfile.TarInfo(name)
            if isinstance(data, str):
                entry.type, entry.linkname = tarfile.LNKTYPE if data[0] == "=" else tarfile.SYMTYPE, data.lstrip("=")
                archive.addfile(entry)
            else:
                entry.size = len(data)
                archive.addfile(entry, io.BytesIO(data))
    return out.getvalue()


def zip_of(name):
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w") as archive:
        archive.writestr(name, b"x")
    return out.getvalue()


def pack_folder(folder, *command):
    subprocess.run([*command, "-cf", folder.parent / "packed", "-C", folder, "."], check=True)
    return (folder.parent / "packed").read_bytes()


def test_exact_archives(place):
    node = place.node().start()
    client = node.client()
    tree = place.path / "tree"
    os.truncate(write_file(tree / "dists/bookworm/hole", b""), 1 << 20)
    (tree / "dists/stable").symlink_to("bookworm")
    holes = {f"dists/{name}/hole": bytes(1 << 20) for name in ("bookworm", "stable")}
    plain = tar_of(("a", b"x"))
    for number, (archive, files, left_out) in enumerate([
            (pack_folder(tree, "tar", "-S"), holes, []), (pack_folder(tree, "bsdtar", "--zstd"), holes, []),
            (pack_folder(tree, "bsdtar", "--format=iso9660"), holes, []),
            (gzip.compress(plain[:99]) + gzip.compress(plain[99:]) + bytes(99), {"a": b"x"}, []),
            (tar_of(("a/b/f", b"1"), ("a/g", b"2"), ("l", "a/b"), ("up", "l/../g"), ("root", "."), ("via", "root/l/f")),
             {"a/b/f": b"1", "a/g": b"2", "l/f": b"1", "up": b"2", "via": b"1"}, ["root"]),
            (tar_of(("abs", "/etc"), ("none", "x"), ("out", "../0/dists"), ("self", "self")), {}, ["abs", "none", "out", "self"]),
            (tar_of(("é", b"1"), ("hard", "=é"), ("é", b"2"), ("a//./b", b"3"), ("Icon\r", b"")),
             {"é": b"2", "hard": b"1", "a/b": b"3"}, ["Icon\\r"]),
            (tar_of(("e\u0301", b"x"), dialect=tarfile.GNU_FORMAT), {"é": b"x"}, []),
            (zip_of("Men_.txt").replace(b"Men_", "Menü".encode("cp437")), {"Menü.txt": b"x"}, [])]):
        response = client.call("POST", f"files/{number}/archive?explode=1", archive, RAW)
        equal([text.split()[0] for text in response.get("Warnings", [])], left_out)
        root = node.root / f"tftpboot/files/{number}"

        def extracted(root=root):
            return {str(path.relative_to(root)): path.read_bytes() for path in root.rglob("*") if path.is_file()}

        wanted = files | {"archive": archive}
        wait_for(lambda w=wanted: len(extracted()) >= len(w), 10, f"the files of archive {number}")
        equal(extracted(), wanted)


def test_equal_files_are_unpacked_again(place):
    """Each of n equal files once listed all n names on the request loop. The peak of memory shows that without a clock."""
    node = place.node().start()
    client = node.client()

    def peak_kib():
        with open(f"/proc/{node.process.pid}/status") as status:
            return next(int(line.split()[1]) for line in status if line.startswith("VmHWM"))

    peaks = []
    for last in ("first", "second"):
        client.call("POST", "files/archive?explode=true", tar_of(*((f"f{n}", b"") for n in range(1500)), (last, b"x")), RAW)
        wait_for((node.root / "tftpboot/files" / last).exists, 30, f"the file {last}")
        peaks.append(peak_kib())
    equal(max(peaks[1] - peaks[0], 100_000), 100_000)


def flipped(data, at):
    out = bytearray(data)
    out[at] ^= 1
    return bytes(out)


def test_refused_archives(place):
    node = place.node().start()
    client = node.client()
    three = tar_of(("a", b"1"), ("b", b"2"), ("c", content(1)))
    image = pack_folder(write_file(place.path / "tree/f", content(2)).parent, "bsdtar", "--format=iso9660")
    doubling = [(f"d{n}/{side}", f"../d{n + 1}") for n in range(30) for side in "ab"]
    padded = three + bytes(1 << 20)  # the checksum comes long after the last entry
    upload(node, "files/archive", b"previous")
    for number, archive in enumerate([
            flipped(gzip.compress(three), 100_000), flipped(gzip.compress(padded), -6), gzip.compress(padded)[:-4],
            flipped(lzma.compress(padded), -30), bz2.compress(padded)[:-4], flipped(three, 1030), three[:1024],
            three[:1024] + bytes(512) + three[1536:], image[:40_000], image[:100_000], bytes(2048) + b"data", b"", zip_of("a")[:32],
            tar_of(*doubling), tar_of(("l", "d"), ("l/f", b"x")), tar_of(("é", b"1"), ("e\u0301", b"2"))]):
        equal((number, status_of(client, "POST", "files/archive?explode=true", archive, RAW)), (number, 422))
    contains(client.request("POST", "/api/v3/files/other?explode=true", tar_of(("archive/f", b"x")), RAW)[2], b"is a file")
    equal([client.call("GET", "files"), download(node, "files/archive")], [["archive"], b"previous"])
