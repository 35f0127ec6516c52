"""The comparison of same_commands.py reports planted differences, and passes additions and values that vary. It needs no other release."""
import json

import pytest
from commands.comparison import differences, read_rules
from commands.expected import HERE, read_differences, read_exceptions, uncovered, unexplained
from commands.interface import Interface, help_page, read_commands, read_formats
from commands.recorder import Recording

UUIDS = "6da4f691-f507-4eb7-8b98-e85d579dfd39", "1beb108b-25e1-43af-b454-aa5e9e6b6219"
TOKENS = "hfjoin1.0dbdb8cac82c.ZjYxNWYw", "hfjoin1.b4764da225d6.Y2YyZGNi"
ONE, TWO = {"Name": "server-1", "Passive": False}, {"Name": "server-2", "Passive": True}


def printed(output, output_format=None, code=0, stored=None):
    text = output if isinstance(output, str) else json.dumps(output, indent=2) + "\n"
    return {"format": output_format, "exit code": code, "output": text, "errors": "", "stored": stored or {}}


def response(body, content_type="application/json", status=200, **headers):
    return {"status": status, "headers": {"content-type": content_type, **headers}, "body": body}


def stores(**fields):
    return printed("", stored={"profiles/web": json.dumps(fields)})


BREAKS = {
    "exit code": ("x: status", printed(""), printed("", code=1)),
    "quotes around a word": ("x: profiles wait", printed("complete\n", "json"), printed('"complete"\n', "json")),
    "quotes in YAML": ("x: profiles wait", printed("complete\n", "yaml"), printed('"complete"\n', "yaml")),
    "quotes around a token": ("x: ha join-token", printed(f"{TOKENS[0]}\n"), printed(f'"{TOKENS[1]}"\n')),
    "quotes in a cell that varies": ("x: users token", printed("Name\tSecret\na\tb\n", "text"), printed('Name\tSecret\na\t"c"\n', "text")),
    "spelling of a number": ("x: kv get", printed("1.10"), printed("1.1")),
    "line end": ("x: kv get", printed("abc"), printed("abc\n")),
    "another line": ("x: kv get", printed("abc\n"), printed("abc\ndef\n")),
    "text becomes JSON": ("x: status", printed("3/3 up\n"), printed({"Status": "3/3 up"})),
    "JSON lines become indented": ("x: kv watch", printed('{"Key": "a"}\n'), printed({"Key": "a"})),
    "field is gone": ("x: info get", printed({"a": 1, "b": 2}), printed({"a": 1})),
    "value": ("x: info get", printed({"a": {"b": [1]}}), printed({"a": {"b": [2]}})),
    "number becomes text": ("x: info get", printed({"a": 1}), printed({"a": "1"})),
    "number becomes a boolean": ("x: info get", printed({"a": 0}), printed({"a": False})),
    "type of a value that varies": ("x: users show", printed({"Secret": "abc"}), printed({"Secret": 7})),
    "type in YAML": ("x: info get", printed('a: "12"\n', "yaml"), printed("a: 12\n", "yaml")),
    "another item": ("x: profiles list", printed([ONE]), printed([ONE, TWO])),
    "order": ("x: profiles list", printed([ONE, TWO]), printed([TWO, ONE])),
    "item of an unordered list": ("x: ha peers", printed([ONE, TWO]), printed([TWO, ONE | {"Passive": True}])),
    "item of a growing list": ("x: info get", printed({"features": ["a", "b"]}), printed({"features": ["a", "c"]})),
    "field of a sample": ("x: logs get", printed([{"Level": "info", "Message": "a"}]), printed([{"Level": "warn"}])),
    "column is gone": ("x: list", printed("Name | A | B\nn    | 1 | 2\n", "table"), printed("Name | A\nn    | 1\n", "table")),
    "cell": ("x: list", printed("Name\tA\nn\t1\n", "text"), printed("Name\tA\nn\t2\n", "text")),
    "cell of a summary": ("x: list", printed("Name  A  B\nn     1  2\n", "summary"), printed("Name  A  B\nn     1  3\n", "summary")),
    "chosen UUID": ("x: show", printed("00000000-0000-4000-8000-000000000001\n"), printed(f"{UUIDS[0]}\n")),
    "stored type": ("x: set", stores(Params={"a": "12"}), stores(Params={"a": 12})),
    "another stored param": ("x: set", stores(Params={}), stores(Params={"a": 1})),
    "status": ("x: GET /a", response("{}"), response("{}", status=201)),
    "content type": ("x: GET /a", response("{}"), response("{}", "text/plain")),
    "body": ("x: etcd GET /readyz", response('{"health":"true"}'), response("ok\n")),
    "metric is gone": ("x: GET /metrics", response("# TYPE a gauge\na 1\n# TYPE b gauge\n"), response("# TYPE a gauge\na 1\n")),
    "option is gone": ("help", {"options": {"holdfast kv": {"--seal": True}}}, {"options": {"holdfast kv": {}}}),
    "part of a user's value": ("inputs: set", {"value": {}}, {"value": {"b": 2}}),
}
HARMLESS = {
    "new field": ("x: info get", printed({"a": {"b": 1}}), printed({"a": {"b": 1, "c": 2}, "d": 3})),
    "new field in YAML": ("x: info get", printed("a: 1\n", "yaml"), printed("a: 1\nb: 2\n", "yaml")),
    "new stored field": ("x: set", stores(Name="web"), stores(Name="web", Owner="")),
    "new column": ("x: list", printed("Name | B\nn    | 2\n", "table"), printed("Name | A    | B\nn    | wide | 2\n", "table")),
    "new line of a summary": ("x: show", printed("Name  n\n", "summary"), printed("Name   n\nOwner  -\n", "summary")),
    "time in a summary's event": ("x: events watch", printed("2027-01-04T19:02:22.776Z  alarm  begin\n", "summary"),
                                  printed("2027-01-04T19:09:01.002Z  alarm  begin\n", "summary")),
    "new header": ("x: GET /a", response("{}"), response("{}", warning="299")),
    "new metric": ("x: GET /metrics", response("# TYPE a gauge\na 1\n"), response("# TYPE a gauge\na 2\n# TYPE b gauge\nb 1\n")),
    "new feature": ("x: info get", printed({"features": ["b"]}), printed({"features": ["a", "b"]})),
    "order of members": ("x: ha peers", printed([ONE, TWO]), printed([TWO, ONE])),
    "token": ("x: ha join-token", printed(f"{TOKENS[0]}\n"), printed(f"{TOKENS[1]}\n")),
    "UUID, time and version": ("x: show", printed({"Uuid": UUIDS[0], "Start": "2027-01-04T18:30:13Z", "Version": "0.4.0"}),
                               printed({"Uuid": UUIDS[1], "Start": "2027-01-04T18:31:00Z", "Version": "0.5.0"})),
    "standard error": ("x: set", printed(""), printed("") | {"errors": "warning: quote it\n"}),
}


@pytest.mark.parametrize(("name", "old", "new"), BREAKS.values(), ids=BREAKS)
def test_reports(name, old, new):
    assert differences({name: old}, {name: old}) == []
    assert differences({name: old}, {name: new})


@pytest.mark.parametrize(("name", "old", "new"), HARMLESS.values(), ids=HARMLESS)
def test_passes(name, old, new):
    assert differences({name: old}, {name: new}) == []


def test_an_entry_explains_only_its_own_change_and_must_occur():
    found = differences({"x: kv get a": printed("a")}, {"x: kv get a": printed("b", code=1)})
    assert found == ["x: kv get a: exit code: 0 -> 1", 'x: kv get a: output: "a" -> "b"']
    assert unexplained(found, [{"changes": ['x: kv get *: output: "a" -> "b"']}]) == found[:1]
    assert unexplained(found, [{"changes": [*found, "x: kv put *"]}]) == ["listed, but did not occur: x: kv put *"]


def test_a_command_must_succeed_in_every_format_or_be_listed():
    required = {("kv get", None), ("kv get", "json"), ("ha peers", None), ("GET /new", None)}
    recording = Recording(tried=required - {("GET /new", None)}, succeeded={("kv get", None)})
    assert uncovered(required, recording, []) == ["never-succeeds: ha peers", "never-succeeds: kv get -F json", "not-run: GET /new"]
    recording.succeeded.add(("kv get", "json"))
    listed = [{"kind": "never-succeeds", "names": ["ha *"]}, {"kind": "not-run", "names": ["GET /new"]}]
    assert uncovered(required, recording, listed) == []
    assert uncovered(required, recording, [*listed, {"kind": "not-run", "names": ["kv get"]}]) == ["wrongly listed as not-run: kv get"]
    assert "not-run: GET /new" in uncovered(required, recording, [{"kind": "never-succeeds", "names": ["ha *", "GET /new"]}])


def test_reads_the_help_of_this_build(holdfast):
    """The next release will be compared with what this help lists."""
    def page_of(name):  # most groups are left out, to save time
        return help_page(holdfast, name) if not name or name[0] in ("kv", "actors", "tasks") else "Usage: holdfast [OPTIONS]"

    offered = Interface(read_commands(page_of), read_formats(page_of(())), ["/{kind}/{key}", "/files/{path}"], ["/readyz"])
    assert {"json", "yaml", "text", "table"} <= set(offered.formats)
    required = offered.required()
    assert {("kv get", "yaml"), ("actors", None), ("tasks meta add", "json"), ("status", None), ("etcd GET /readyz", None)} <= required
    assert ("kv", None) not in required
    for line, command in {"kv get k --revision": "kv get", "tasks meta t": "tasks meta", "kv get k --absent": None, "actors absent": None,
                          "kv absent": None, "actors --insecure": "actors"}.items():
        assert offered.command_of(line.split()) == command
    assert [offered.route_of(path) for path in ("/files/a", "/files/a/b", "/tasks/a?x=/", "/a")] == [
        "/files/{path}", "/files/{path}", "/{kind}/{key}", None]


@pytest.mark.parametrize(("file", "read"), [("differences.toml", read_differences), ("input_differences.toml", read_differences),
                                            ("exceptions.toml", read_exceptions), ("volatile.toml", read_rules)])
def test_every_entry_needs_a_reason(file, read):
    text = (HERE / file).read_text()
    assert read(text)
    with pytest.raises(AssertionError):
        read(text.replace("\nreason = ", "\n# ", 1))
