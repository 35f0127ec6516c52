"""Output to a device or a pipe goes into it, and does not replace it with a file."""
import os
import stat

from cluster_tools import expect


def test_a_download_and_a_bundle_into_a_pipe(place, cli, tmp_path):
    node = place.node("alone").start()
    node.client().call("POST", "files/greeting", b"hello", {"Content-Type": "application/octet-stream"})
    pipe = tmp_path / "pipe.yaml"
    os.mkfifo(pipe)
    reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
    try:
        code, _, error = cli.run(node, "files", "download", "greeting", "to", str(pipe))
        expect(code == 0 and stat.S_ISFIFO(pipe.stat().st_mode) and os.read(reader, 100) == b"hello", f"the download: {error}")
        (tmp_path / "pack").mkdir()
        (tmp_path / "pack/._Name.meta").write_text("piped")
        code, _, error = cli.run(node, "contents", "bundle", str(pipe), "--src", str(tmp_path / "pack"))
        expect(code == 0 and stat.S_ISFIFO(pipe.stat().st_mode) and b"piped" in os.read(reader, 10_000), f"the bundle: {error}")
    finally:
        os.close(reader)
