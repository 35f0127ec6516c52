"""`holdfast machines render` prints what a machine would get, and reports failures with the template's name and line."""
import http.server
import json
import ssl
import subprocess
import threading

import pytest

from cluster_tools import url_of
from input_tools import contains, equal, write_file
from timing import DEADLINE


class Author:
    def __init__(self, place, holdfast):
        self.place, self.node = place, place.node().start()
        self.client = self.node.client()
        self.command = [holdfast, "--insecure", "machines", "render"]
        self.token = self.client.call("GET", "users/rocketskates/token")["Token"]
        self.machine = self.client.call("POST", "machines", {"Name": "web-1", "Params": {"site": "köln"}})["Uuid"]

    def run(self, *words, typed=b"", url=None):
        """(exit status, standard output, standard error)"""
        done = subprocess.run([*self.command, *map(str, words)], input=typed, capture_output=True, timeout=DEADLINE,
                              env={"HOME": str(self.place.path), "RS_ENDPOINT": url or url_of(self.node), "RS_TOKEN": self.token})
        return done.returncode, done.stdout.decode(), done.stderr.decode()

    def prints(self, *words, typed=b""):
        status, out, err = self.run(*words, typed=typed)
        equal((status, err), (0, ""))
        return out

    def fails(self, *words, saying, **options):
        status, out, err = self.run(*words, **options)
        equal((status, out), (1, ""))
        contains(err, saying)


@pytest.fixture(scope="module")
def author(module_place, holdfast):
    return Author(module_place, holdfast)


def test_older_server(author):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(author.node.root / "server.crt", author.node.root / "server.key")
    with http.server.HTTPServer(("127.0.0.1", 0), ServerWithoutRendering) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        for kind in ("task", "template"):
            author.fails("web-1", kind, "any", url=f"https://127.0.0.1:{server.server_port}", saying="needs Holdfast 0.4.0 or later")
        server.shutdown()


def test_one_template(author):
    source, wanted = '\t{{.Machine.Name}}\r\n\x1b[1m"{{.Param "site"}}"', '\tweb-1\r\n\x1b[1m"köln"'
    author.client.call("POST", "templates", {"ID": "my größe.tmpl", "Contents": source})
    for machine in ("web-1", "Name:web-1", author.machine):
        equal(author.prints(machine, "template", "my größe.tmpl"), wanted)
    equal(json.loads(author.prints("web-1", "template", "my größe.tmpl", "-F", "json")), wanted)
    equal(author.prints("web-1", "file", write_file(author.place.path / "a dir/local #1.tmpl", source)), wanted)
    equal(author.prints("web-1", "file", "-", typed=b'<{{template "my gr\xc3\xb6\xc3\x9fe.tmpl" .}}>'), f"<{wanted}>")
    equal(author.prints("web-1", "file", "-"), "")


def test_lists(author):
    author.client.call("POST", "tasks", {"Name": "set up", "Templates": [
        {"Name": "config", "Path": "/etc/{{.Machine.Name}}.conf", "Contents": '{{.Param "site"}}\x1b\n', "Meta": {"OS": "linux"}},
        {"Name": "script", "Contents": "echo {{.Machine.Name}}", "Meta": {"OS": "windows"}}]})
    config, script = "==> config (path: /etc/web-1.conf) <==\nköln\\x1b\n", "==> script <==\necho web-1\n"
    equal(author.prints("web-1", "task", "set up"), f"{config}\n{script}")
    equal(author.prints("web-1", "task", "set up", "--os", "windows"), script)
    equal([one["Content"] for one in json.loads(author.prints("web-1", "task", "set up", "-F", "json"))], ["köln\x1b\n", "echo web-1"])
    contains(author.prints("web-1", "task", "set up", "-F", "yaml"), "Path: /etc/web-1.conf\n")
    equal(author.run("web-1", "task", "set up", "--os", "darwin"),
          (0, "", "holdfast: warning: task set up has no templates for the OS darwin\n"))
    for kind in ("stage", "bootenv"):
        entry = {"Name": "t", "Path": "/p", "Contents": kind + " {{.Machine.Name}}"}
        author.client.call("POST", f"{kind}s", {"Name": "mine", "Templates": [entry]})
        equal(author.prints("web-1", kind, "mine"), f"==> t (path: /p) <==\n{kind} web-1\n")
    equal(author.client.call("GET", "jobs"), [])


def test_tokens(author):
    source = b"{{.GenerateToken}}"
    status, out, err = author.run("web-1", "file", "-", typed=source)
    equal((status, out), (0, "<machine token>"))
    contains(err, "warning: ")
    token = author.prints("web-1", "file", "-", "--decode", typed=source)
    equal(author.node.client(authorization="Bearer " + token).call("GET", f"machines/{author.machine}")["Name"], "web-1")


def test_failures(author):
    bad = write_file(author.place.path / "bad.tmpl", "one\n{{nonsense}}\n")
    author.fails("web-1", "file", bad, saying=f"Cannot render {bad}\n  {bad}:2:3: unknown function: nonsense")
    author.fails("web-1", "file", "-", typed=b"\n\n{{index .Machine.Tasks 5}}", saying="standard input:3:")
    author.client.call("POST", "templates", {"ID": "late.tmpl", "Contents": "\n{{index .Machine.Tasks 5}}"})
    author.fails("web-1", "template", "late.tmpl", saying="late.tmpl:2:")
    author.fails("web-1", "file", "-", typed=b'{{template "late.tmpl" .}}', saying="late.tmpl:2:")
    author.fails("web-1", "file", "-", typed="é".encode("utf-16"), saying="standard input is not UTF-8")
    author.fails("web-1", "file", author.place.path / "absent", saying="absent: No such file")
    author.fails("web-1", "task", "what?#%41", saying="what?#%41: Not Found")
    author.fails("web-2", "template", "late.tmpl", saying="web-2: Not Found")
    author.fails("web-1", "template", "templates/late.tmpl", saying="use `file PATH`")
    author.fails("web-1/params", "template", "late.tmpl", saying="is not the name of a machine")
    author.fails("web-1", "template", "late.tmpl", "--os", "linux", saying="--os")
    author.fails("web-1", "profile", "global", saying="task,template,bootenv,stage,file")


def test_upload(author):
    def upload(text):
        command = [*author.command[:2], "templates", "upload", "-", "as", "uploaded.tmpl", "--strict-templates"]
        return subprocess.run(command, input=text, capture_output=True, timeout=DEADLINE,
                              env={"HOME": str(author.place.path), "RS_ENDPOINT": url_of(author.node), "RS_TOKEN": author.token})

    for text in (b"first", b"{{.Machine.Name}}\r\n"):
        equal(upload(text).returncode, 0)
    for text, cause in ((b"\n{{end}}", "uploaded.tmpl:2:3"), (b"\xff", "not UTF-8")):
        refused = upload(text)
        equal(refused.returncode, 1)
        contains(refused.stderr.decode(), cause)
    equal(author.prints("web-1", "template", "uploaded.tmpl"), "web-1\r\n")


class ServerWithoutRendering(http.server.BaseHTTPRequestHandler):
    """Responds as 0.3.0 does."""

    def do_GET(self):
        kind, key = self.path.removeprefix("/api/v3/").split("/", 1)
        code, message = (501, "This server does not render templates") if kind == "templates" else (404, "Not Found")
        body = json.dumps({"Model": kind, "Key": key, "Type": "GET", "Messages": [message], "Code": code}).encode()
        self.send_response(code)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass
