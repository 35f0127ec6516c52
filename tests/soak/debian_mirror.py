"""A Debian mirror inside a test's namespaces, which serves from a cache directory.

The cache is filled from this host's Debian mirror when apt first requests a file, so the guest checks Debian's own signatures.
"""
import concurrent.futures
import http.server
import os
import pathlib
import shutil
import subprocess
import tempfile
import threading
import urllib.error
import urllib.parse
import urllib.request

from harness import skip


def host_mirror():
    listed = subprocess.run(["apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian"], capture_output=True, text=True)
    return listed.stdout.split()[0].rstrip("/") if listed.stdout else skip("needs a Debian mirror among apt's sources")


class Mirror:
    """Create it in the host's network namespace, and call serve() in the test's."""

    def __init__(self, cache):
        self.upstream, self.packages = host_mirror(), pathlib.Path(cache)
        self.indexes = tempfile.TemporaryDirectory()  # they change upstream, unlike packages
        # A thread stays in the namespace in which it was started.
        self.downloader = concurrent.futures.ThreadPoolExecutor(1)
        self.downloader.submit(int).result()
        self.requested = []

    def download(self, path, file):
        file.parent.mkdir(parents=True, exist_ok=True)
        try:
            with urllib.request.urlopen(f"{self.upstream}/{urllib.parse.quote(path)}", timeout=300) as source, \
                    tempfile.NamedTemporaryFile(dir=file.parent, delete=False) as out:
                shutil.copyfileobj(source, out)
            os.rename(out.name, file)
        except urllib.error.HTTPError as error:
            if error.code != 404:
                print(f"mirror: {path}: {error}", flush=True)

    def file(self, path):
        """None if the mirror has no such file."""
        if ".." in path.split("/") or not path.startswith(("dists/", "pool/")):
            return None
        file = (self.packages if path.startswith("pool/") else pathlib.Path(self.indexes.name)) / path
        if not file.exists():
            self.downloader.submit(self.download, path, file).result()
        return file if file.is_file() else None

    def serve(self, address):
        mirror = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_GET(self):
                path = os.path.normpath(urllib.parse.unquote(urllib.parse.urlsplit(self.path).path))  # it is a proxy too
                path = path.removeprefix("/debian/")
                mirror.requested.append(path)
                file = mirror.file(path)
                self.send_response(200 if file else 404)
                self.send_header("Content-Length", file.stat().st_size if file else 0)
                self.end_headers()
                self.wfile.write(file.read_bytes() if file else b"")

            def log_message(self, *_):
                pass

        threading.Thread(target=http.server.ThreadingHTTPServer((address, 80), Handler).serve_forever, daemon=True).start()
        return f"http://{address}/debian"
