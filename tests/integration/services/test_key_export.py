"""`holdfast kv export`, `import` and `txn`, and the limits of keys as the CLI shows them."""
import base64
import json
import os
import subprocess
import threading

from cluster_tools import Cli, expect
from harness import wait_for
from timing import DEADLINE

MIB = 1 << 20


class Store:
    def __init__(self, place, name="n1"):
        self.node, self.cli = place.node(name).start(), Cli(place.holdfast, place.path / f"{name}-home")
        self.client = self.node.client()

    def run(self, *words, given=None, status=0, **options):
        done = subprocess.run([self.cli.binary, *words], env=self.cli.variables(self.node), input=given, capture_output=True,
                              encoding="utf-8", timeout=DEADLINE, **options)
        expect(done.returncode == status, f"{words}: {done.returncode} {done.stderr}")
        return done

    def put(self, values, **more):
        changes = [{"Key": key, "Value": base64.b64encode(value).decode(), **more} for key, value in values.items()]
        for at in range(0, len(changes), 1000):
            self.client.call("POST", "kv", {"Changes": changes[at:at + 1000]})

    def rows(self):
        """All keys as the API has them, without their revisions."""
        out, start = [], ""
        while start is not None:
            page = self.client.call("GET", f"kv?decode=true&from={start}")
            out += [{name: field for name, field in row.items() if name != "Revision"} for row in page["Keys"]]
            start = page.get("Next")
        return out


def test_round_trip(place):
    source, target = Store(place, "source"), Store(place, "target")
    values = [b"", b"prod", b"true", b"8080", b"\0", b"a\r\nb\r", bytes(range(256)), "\ufeffé\u2028😀\x85".encode(),
              b"\xed\xa0\x80", b' "\\ ']
    source.put({f"app/{number}": value for number, value in enumerate(values)})
    source.put(dict.fromkeys(["a b/100%?#+&=", '"q"', "é/😀", "-", " ", "null", "z" * 512], b"x"))
    source.put({f"many/{number}": b"%d" % number for number in range(2100)})
    source.put({"large": b"\x80" * MIB})
    source.put({"secret": b"\xffhidden"}, Sealed=True)
    source.put({"lease": b"held", "revoked": b"gone"}, Ttl="3600001ms", Sealed=True)
    source.run("kv", "revoke", "revoked")
    refused = source.run("kv", "export", "s", status=1)
    expect("--decode" in refused.stderr and not refused.stdout, refused.stderr)
    expect([row["Key"] for row in json.loads(source.run("kv", "export", "s", "--skip-sealed").stdout)["Keys"]] == [], "a sealed key")
    exported, wanted = source.run("kv", "export", "--decode").stdout, source.rows()
    summary = json.loads(target.run("kv", "import", "-", given=exported).stdout)
    expect(summary == {"Imported": len(wanted), "Unchanged": 0} and target.rows() == wanted, summary)
    summary = json.loads(target.run("kv", "import", "-", given=exported).stdout)
    expect(summary == {"Imported": 0, "Unchanged": len(wanted)}, f"equal keys were written again: {summary}")
    target.put({"app/1": b"other"})
    target.run("kv", "import", "-", given=source.run("kv", "list", "app/").stdout)
    expect(target.rows() == wanted, "the output of list was misread")
    taken = json.dumps([{"Key": "a", "Value": ""}, {"Key": "lease", "Value": "mine", "TtlMs": 1000}])
    expect("nothing was imported" in target.run("kv", "import", "-", given=taken, status=1).stderr, "a held key")
    expect(target.rows() == wanted, "a refused import changed something")
    expect(json.loads(target.run("kv", "import", "-", "--skip-ttl", given=taken).stdout)["Imported"] == 1, "--skip-ttl")


def test_bad_documents(place):
    store, good = Store(place), {"Key": "a", "Value": "x"}
    rows = [{"Key": "b"}, {"Key": "b", "Sealed": True}, {"Key": "b", "Value": "x", "sealed": True}, {"Key": "b", "Value": 1}, good, 5,
            {"Key": "b", "Value": "x", "Base64": "eA=="}, {"Key": "b", "Base64": "!"}, {"Key": "b//", "Value": ""},
            {"Key": "b", "Value": "", "TtlMs": 0}, {"Key": "b", "Value": "", "Revoked": True}, {"Key": "b", "Value": "x" * (MIB + 1)}]
    whole = json.dumps({"Format": 1, "Keys": [good]})
    for given in [*(json.dumps([good, row]) for row in rows), whole[:-2], "", json.dumps({"Keys": [good]}), whole.replace("1", "2")]:
        expect("Nothing was imported" in store.run("kv", "import", "-", given=given, status=1).stderr, given[:100])
    expect(store.rows() == [], "a refused document changed something")


def test_snapshot(place):
    """A writer moves a counter between the first and the last page in each transaction."""
    store, ended = Store(place), threading.Event()
    store.put({f"m/{number}": b"" for number in range(4100)})

    def write():
        client, number = store.node.client(), 0
        while not ended.is_set():
            number += 1
            client.call("POST", "kv", {"Changes": [{"Key": f"{side}/{number}", "Value": ""} for side in "az"] +
                                       [{"Key": f"{side}/{number - 1}", "Delete": True} for side in "az"]})
    writer = threading.Thread(target=write)
    writer.start()
    try:
        seen = set()

        def five_states():
            names = [row["Key"] for row in json.loads(store.run("kv", "export").stdout)["Keys"] if row["Key"][0] != "m"]
            expect(not names or names == [names[0], "z" + names[0][1:]], f"no revision had {names}")
            seen.add(tuple(names))
            return len(seen) >= 5
        wait_for(five_states, DEADLINE, "exports of five revisions")
    finally:
        ended.set()
        writer.join()


def test_transactions(place):
    store = Store(place)
    store.put({"app/binary": b"\xff", "app/env": b"prod"})
    listed, before = json.loads(store.run("kv", "list").stdout), store.rows()
    given = json.dumps({"Changes": [{name: row.get(name) for name in ("Key", "Value", "Base64")} for row in listed]})
    expect(not store.run("kv", "txn", "--text", "-", given=given).stderr and store.rows() == before, "--text")
    for changes in (json.loads(given)["Changes"], [{"Key": "app/env", "Value": "words"}]):
        expect("--text" in store.run("kv", "txn", json.dumps({"Changes": changes}), status=1).stderr, changes)
    for flags, word in (([], "prod"), (["--base64"], "true")):
        error = store.run("kv", "txn", *flags, json.dumps({"Changes": [{"Key": "app/env", "Value": word}]})).stderr
        expect(("warning" in error and "--text" in error) != bool(flags) and store.rows()[1]["Value"] == word, f"{flags}: {error}")


def test_limits(place):
    store, huge = Store(place), place.path / "huge"
    with open(huge, "wb") as file:
        file.truncate(900 * MIB)
    for name in (huge, "/dev/zero", "-"):
        with open(huge) as file:
            done = store.run("kv", "put", "a", "--file", name, status=1, stdin=file)
            offset = os.lseek(file.fileno(), 0, os.SEEK_CUR)
        expect("at most 1048576 bytes" in done.stderr and offset < 2 * MIB, f"read {offset} bytes: {done.stderr}")

    def severities():
        out = store.cli.run(store.node, "system", "ha", "doctor", "-F", "json")[1]
        return [one["Severity"] for one in json.loads(out)["Findings"] if "quota" in one["What"] and one["Rule"] == "keys-full"]
    for number in range(59):
        store.client.call("PUT", f"kv/fill/{number}", bytes(MIB - 100))
    wait_for(lambda: severities() == ["warning"], DEADLINE, "the warning", step=0.2)
    given = json.dumps([{"Key": f"new/{number}", "Value": "x" * (MIB - 100)} for number in range(7)])
    error = store.run("kv", "import", "-", given=given, status=1).stderr
    expect("3 of 7 new or changed keys were imported, from new/0 to new/2" in error and "unknown" not in error, error)
    expect([row["Key"] for row in store.client.call("GET", "kv?prefix=new/&values=false")["Keys"]] == ["new/0", "new/1", "new/2"], error)
    store.put({"last/0": bytes(MIB - 100), "last/1": bytes(MIB - 100)})
    wait_for(lambda: severities() == ["error"], DEADLINE, "the error", step=0.2)
    wait_for(lambda: b'rule="keys-full",severity="error"} 1' in store.client.request("GET", "/metrics")[2], DEADLINE,
             "the alert's metric", step=0.2)
    store.client.call("POST", "kv", {"ReplacePrefix": "fill/"})
    wait_for(lambda: severities() == [], DEADLINE, "the end of the finding", step=0.2)
    expect(json.loads(store.run("kv", "import", "-", given=given).stdout) == {"Imported": 4, "Unchanged": 3}, "the repeated import")
