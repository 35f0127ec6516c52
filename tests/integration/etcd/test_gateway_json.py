"""How the gateway reads JSON. Each body either has the effect of a plain one, or gets 400 and changes nothing."""
import json

import pytest

from cluster_tools import expect, quietly
from etcd_tools import Gateway
from harness import USER, free_port, wait_for

ALL = '"key":"AA==","range_end":"AA=="'
WRITE = '{"request_put":{"key":"eA=="}}'
GUARD = '{"key":"YQ==","target":"VERSION","version":7}'  # false
# A path, and a body with a gap.
BODY = "kv/put", "%s"
FIELDS = "kv/put", '{"key":"YQ==",%s}'
BYTES = "kv/put", '{"key":"YQ==","value":%s}'
FLAG = "kv/put", '{"key":"YQ==","prev_kv":%s}'
NUMBER = "lease/timetolive", '{"ID":%s}'
ORDER = "kv/range", "{" + ALL + ',"sort_order":%s}'
TXN = "kv/txn", '{%s,"success":[' + WRITE + "]}"
GUARDS = "kv/txn", '{"compare":%s,"success":[' + WRITE + "]}"
COMPARE = "kv/txn", '{"compare":[{"key":"YQ==",%s}],"success":[' + WRITE + "]}"
BRANCH = "kv/txn", '{"success":%s}'
REFUSED = None

# Rows: the place, the plain spelling, and others. etcd 3.7 gives these results.
AS_ETCD = [
    (BYTES, '"YWJjZGVm"', r'"YWJj\nZGVm\n"', r'"YWJj\r\nZGVm\r\n"', r'"\u0059WJjZGVm"'),
    (BYTES, '"+/8="', '"-_8="', '"-_8"', '"+/8"', r'"+\/8="', '"+/9="'),
    (BYTES, '""', "null", r'"\n"'),
    (BYTES, REFUSED, '"Y"', '"!"', '"YQ==YQ=="', '"=YQ="', '"+_8="', '"YW Jj"', r'"YWJj\t"', r'"YQ\u0000"', '"YQ="', '"YQ==="', '"YWJj="',
     '"===="', '"YQ.."', "1234", "true", "{}", "[]", '["YQ=="]', "YWJj"),
    (NUMBER, "100", '"100"', "1e2", "1E+2", "100.0", '"1e2"', '"100.00"', "0.1e3", "1000e-1"),
    (NUMBER, "0", "null", "-0", "0.0", "0e99", '"-0"', "0e-5"),
    (NUMBER, '"1798775455145000"', "1.798775455145e+15"),
    (NUMBER, '"9007199254740993"', "9007199254740993", "9007199254740993.0", "9.007199254740993e15"),
    (NUMBER, '"9223372036854775807"', "9223372036854775807", "9.223372036854775807e18"),
    (NUMBER, '"-9223372036854775808"', "-9223372036854775808"),
    (NUMBER, REFUSED, "1.5", '"1.5"', "1e-1", "1.0000000000000000001", "9223372036854775808", "-9223372036854775809", "1e19",
     "1e99999999999", "1e-400", '""', '" 1"', '"1 "', '"0x10"', "0x10", "010", "+1", ".0", "-", '"--1"', "1e", "1e+-2", "NaN", '"NaN"',
     "true", "[1]", "[]", "{}"),
    (FLAG, "false", "null"),
    (FLAG, REFUSED, "1", "0", '""', '"maybe"', "True", "[true]", "{}"),
    (ORDER, '"DESCEND"', "2", "2.0", "2e0"),
    (ORDER, '"NONE"', "null", "0"),
    (ORDER, REFUSED, "9", "-1", "2.5", "4294967298", "true", "[2]", "DESCEND"),
    (FIELDS, '"prev_kv":true', '"prevKv":true', r'"prev\u005fkv":true', '\r\n\t"prev_kv" : true '),
    (FIELDS, '"lease":0', '"PrevKv":true', '"VALUE":"YQ=="', '"x":[null,{"y":[[1.5e300,"}"]]}]', '"x":1,"x":2', '"":1',
     r'"x":"\ud83d\ude00"', '"x":1e999'),
    (FIELDS, REFUSED, '"key":"Yg=="', '"prev_kv":true,"prevKv":false', '"x":"\udcff"', r'"x":"\ud83d"', r'"x":"\u12"', '"x":nul',
     '"x":[1 2]', '"x"', '"x":', ',"x":1', '"x":1 /* y */', '"x":[}', '"x":1,"lease":"many"'),
    (BODY, '{"key":"YQ=="}', ' \n{"key":"YQ=="}\n', '{"key":"YQ=="} x', '{"key":"YQ=="}{"key":"Yg=="}', '{"key":"YQ=="}}'),
    (BODY, REFUSED, "", "null", "[]", '[{"key":"YQ=="}]', "1", '"a"', '{"key":"YQ=="', '\ufeff{"key":"YQ=="}', "key=YQ=="),
    (GUARDS, "[]", "null"),
    (GUARDS, REFUSED, "[null]", f"[{GUARD},null]", "[[]]", "[{}]", "{}", '""', "false", "[0]", "[,]"),
    (TXN, REFUSED, f'"compare":[{GUARD}],"compare":[]', '"x":1,"compare":[null]', '"x":1,"compare":"a"'),
    (COMPARE, '"version":1', '"version":1,"value":null', '"value":null,"version":1', '"version":1,"x":2'),
    (COMPARE, REFUSED, '"version":1,"mod_revision":1', '"version":7,"version":1'),
    (BRANCH, f"[{WRITE}]", '[{"requestPut":{"key":"eA=="},"request_range":null}]'),
    (BRANCH, REFUSED, f"[null,{WRITE}]", '[{"request_put":{"key":"eA=="},"request_range":{"key":"eA=="}}]', '[{"request_txn":[]}]',
     '[{"request_txn":{"compare":[null],"success":[' + WRITE + "]}}]"),
]
# etcd refuses or ignores these. Their meaning is clear, and 0.4.0 accepted most of them.
MORE_LENIENT = [
    (BYTES, '"YQ=="', r'"YQ==\n"', '"YQ==\n"', "'YQ=='"),
    (NUMBER, "100", '"+100"', '"0100"', "100."),
    (FLAG, "true", '"true"', '"True"', '"1"', '"yes"', '"t"'),
    (FLAG, "false", '"false"', '"0"', '"no"'),
    (ORDER, '"DESCEND"', '"2"'),
    (FIELDS, '"prev_kv":true', "prev_kv:true", "'prev_kv':true", '"prev_kv":true,', '"prev_kv":true,"prevKv":true',
     '"prev_kv":true,"prevKv":null', r'"prev\_kv":true'),
    (GUARDS, f"[{GUARD}]", GUARD, f"[{GUARD},]", f"[[{GUARD}]]"),
]
# etcd runs these, without the part that it does not understand.
STRICTER = [
    (ORDER, REFUSED, '"DOWN"', '"descend"', '""'),
    (NUMBER, REFUSED, '"1,000"', '"1 000"'),
    (COMPARE, REFUSED, '"result":"UNEQUAL","version":1', '"x":1,"result":"UNEQUAL","version":1', '"result":9', '"Result":3,"version":1',
     '"version":1,"rangeend":"AA=="'),
    (TXN, REFUSED, f'"Compare":[{GUARD}]', f'"compares":[{GUARD}]'),
    (FIELDS, REFUSED, '"x":' + "[" * 1000 + "]" * 1000),
]


def effect(gateway, place, text):
    """The status, the response and the keys afterwards, without revisions."""
    def send(path, body):
        response = gateway.open(path, body.encode(errors="surrogateescape"))
        return response.status, json.loads(response.read(), object_hook=lambda fields: {
            name: value for name, value in fields.items() if name not in ("header", "create_revision", "mod_revision")})
    send("kv/deleterange", "{" + ALL + "}")
    send("kv/txn", '{"success":[{"request_put":{"key":"YQ==","value":"MQ=="}},{"request_put":{"key":"Yg=="}}]}')
    status, response = (400, None) if text is REFUSED else send(place[0], place[1] % text)
    return status, response if status == 200 else None, send("kv/range", "{" + ALL + "}")


def differences(gateway, rows):
    for place, plain, *others in rows:
        wanted = effect(gateway, place, plain)
        expect(plain is REFUSED or wanted[0] == 200, f"{plain}: {wanted}")
        for text in others:
            if (found := effect(gateway, place, text)) != wanted:
                yield f"{place[1] % text!a:.150}: {found[:2]}"


@pytest.fixture(scope="module")
def gateway(module_place):
    port = free_port()
    module_place.node(extra=["--etcd-local", f"127.0.0.1:{port}", "--etcd-local-user", USER]).start()
    wait_for(lambda: quietly(lambda: Gateway("127.0.0.1", port, tls=False).request("kv/txn")[0] == 200), 30, "the etcd port")
    return Gateway("127.0.0.1", port, tls=False)


def test_spellings(gateway):
    found = list(differences(gateway, AS_ETCD + MORE_LENIENT + STRICTER))
    expect(not found, "\n".join(found))


def test_errors_name_the_field_but_no_value(gateway):
    for path, body, field in (("kv/txn", '{"compare":[null]}', "compare"), ("kv/put", '{"value":"hunter2!"}', "value"),
                              ("auth/authenticate", '{"password":hunter2}', "password")):
        message = gateway.request(path, body)[1]["message"]
        expect(field in message and "hunter2" not in message, message)
