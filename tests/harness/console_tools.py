"""A client of the console's stream that holds every line against docs/console.schema.json; standard library alone."""
import contextlib
import itertools
import json
import pathlib
import threading
import time

from cluster_tools import expect, quietly
from harness import BASIC, wait_for
from timing import DEADLINE
from websocket_client import WebSocket

PATH = "/api/v3/system/console"
SCHEMA = json.loads((pathlib.Path(__file__).resolve().parents[2] / "docs/console.schema.json").read_text())
TYPES = {"string": str, "integer": int, "number": (int, float), "boolean": bool, "array": list, "object": dict}
# These tell of the machine that runs the test.
OF_THE_HOST = {"slow-disk", "disk-full", "loop-late"}


def check_value(value, shape, where):
    if "$ref" in shape:
        shape = {"type": "object", **SCHEMA["definitions"][shape["$ref"].rpartition("/")[2]]}
    wanted = shape["type"]
    expect(isinstance(value, TYPES[wanted]) and isinstance(value, bool) == (wanted == "boolean"), f"{where} is no {wanted}: {value!r}")
    _, listed, words = shape.get("description", "").partition("One of: ")
    expect(not listed or value in words.rstrip(".").split(", "), f"{where} has a value that the schema does not name: {value!r}")
    for item in value if wanted == "array" else ():
        check_value(item, shape["items"], where + "[]")
    for key, item in value.items() if wanted == "object" else ():
        inner = shape.get("properties", {}).get(key, shape.get("additionalProperties"))
        expect(inner or not shape.get("properties"), f"{where} has a key that the schema does not name: {key}")
        if inner:
            check_value(item, inner, f"{where}.{key}")


def check_line(line):
    """Stricter than a reader may be: this build tells nothing that its schema does not describe."""
    kind = SCHEMA["definitions"].get(line.get("Kind"))
    expect(kind, f"a line of no known kind: {line}")
    missing = set(SCHEMA["required"] + kind["required"]) - set(line)
    expect(not missing, f"{missing} missing in {line}")
    check_value(line, {"type": "object", "properties": SCHEMA["properties"] | kind["properties"]}, line["Kind"])
    return line


class Stream:
    """`lines` has all that came so far. With `token`, it logs in as a browser does."""

    def __init__(self, node, authorization=BASIC, token=None, query=""):
        self.socket = WebSocket(node, PATH + query, authorization=None if token else authorization)
        expect(self.socket.status == 101, f"the console of {node.address} answers {self.socket.status}")
        self.lines = []
        self.ids = itertools.count(1)
        if token:
            self.socket.send(json.dumps({"Do": "log-in", "Token": token}))
        self.hello = self.next()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def next(self, timeout=DEADLINE):
        """None when the stream has ended."""
        line = self.socket.receive(timeout)
        if line is not None:
            self.lines.append(check_line(line))
        return line

    def until(self, condition, what, seconds=DEADLINE):
        """Reads until `condition()` holds, and returns its value."""
        deadline = time.monotonic() + seconds
        while not (value := condition()):
            try:
                expect(self.next(max(deadline - time.monotonic(), 0.001)), f"the stream ended before {what}")
            except TimeoutError:
                pass
            if time.monotonic() > deadline:  # the message scans all lines, so building it for each line would fall behind the stream
                expect(condition(), f"waited {seconds} s in vain for {what}; findings: {self.findings()}")
        return value

    def ask(self, **command):
        """The answer to a command, and the lines that came before it."""
        number, first = next(self.ids), len(self.lines)
        self.socket.send(json.dumps({"Id": number, **command}))
        self.until(lambda: len(self.lines) > first and self.lines[-1]["Kind"] in ("done", "refused"), f"the answer to {command}")
        return self.lines[-1], self.lines[first:-1]

    def do(self, **command):
        answer, lines = self.ask(**command)
        expect(answer["Kind"] == "done", f"{command}: {answer}")
        return lines

    def of_kind(self, kind, **keys):
        return [line for line in self.lines if line["Kind"] == kind and keys.items() <= line.items()]

    def away(self):
        return {name for name, gone in {line["Name"]: line["Away"] for line in self.of_kind("away")}.items() if gone}

    def findings(self):
        """Those that stand, by rule and member's name, as a console joins them."""
        told = {}
        for line in self.lines:
            if line["Kind"] == "finding":
                told[line["Node"], line["Rule"], line["MemberName"]] = line
            elif line["Kind"] == "away":
                told = {key: one for key, one in told.items() if key[0] != line["Node"]}
        return {key[1:]: line for key, line in told.items() if not line["Ended"] and key[1] not in OF_THE_HOST}

    def finding(self, rule, member=""):
        return self.until(lambda: self.findings().get((rule, member)), f"the finding {rule} of '{member}'")

    def no_finding(self, rule, member=""):
        self.until(lambda: (rule, member) not in self.findings(), f"the end of {rule} of '{member}'")


def journal_of(node, **options):
    """Of all members, in the one order."""
    with Stream(node, **options) as stream:
        return sorted((line for line in stream.do(Do="history", Kinds=["journal"], Last=5000) if line["Kind"] == "journal"),
                      key=lambda line: (line["AtMs"], line["Node"], line["Entry"]))


def life_of(node, actor):
    row = node.client().call("GET", f"system/actors/{actor}")
    return row["State"], row["Restarts"]


@contextlib.contextmanager
def kept_failing(node, actor):
    """Kills the actor whenever it runs, as a fault that lasts would."""
    stop, client = threading.Event(), node.client(timeout=2)

    def kill():
        while not stop.wait(0.1):
            quietly(lambda: client.request("POST", f"/api/v3/system/actors/{actor}/kill"))

    killer = threading.Thread(target=kill)
    killer.start()
    try:
        yield
    finally:
        stop.set()
        killer.join()


def fail_for_good(node, actor):
    """Returns when the actor has failed so often that its next revival is 8 s away."""
    with kept_failing(node, actor):
        wait_for(lambda: node.log_text().count(f"event=actor_failed group={actor}") >= 4, 30, f"{actor} to keep failing")
