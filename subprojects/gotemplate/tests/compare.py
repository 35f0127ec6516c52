#!/usr/bin/env python3
"""Renders random templates with this library and with a reference, and compares the results byte for byte.

    compare.py RENDER REFERENCE [--count N] [--seed N]

Both programs speak the protocol of render_cases.cpp. The reference is Go's text/template with Sprig 3.1.0. Errors
agree if both arise in the same stage. The generator avoids the differences that docs/reference/templates.md lists.
"""
import argparse
import collections
import json
import random
import subprocess
import sys

DATA = {"s": "héllo World", "empty": "", "n": None, "f": 3, "g": -2.5, "big": 12345678, "t": True, "no": False,
        "l": [1, "a", None, [2, 3], {"k": "v"}, 1], "words": ["b", "a", "c", "a"], "none": [],
        "m": {"a": 1, "b": "two", "c": {"d": [], "e": 0}, "z": None}, "o": {"a": "", "c": {"e": 5, "x": True}, "y": [0]}}
ASCII_PARTS = ["a", "b", "ab", "foo", "Bar", "HTTP", " ", "  ", ",", "/", "..", ".", "-", "_", "1", "42", "0", "\\n", "\\t", "<", "&", "'",
               '\\"', "=", "%", "$"]
PARTS = [*ASCII_PARTS, "é", "É", "ß", "世", "\\u2028", "\\u00a0", "\\U0001F600", "\\x00", "\\xff", "\\177", "\\\\", "`"]
NUMBERS = ["0x1F", "0b101", "0o17", "017", "1_000", "'a'", "'\\n'", "'é'", "+3", "-0x1e", "9223372036854775807", "-9223372036854775808"]
FLOATS = ["0.0", "1.0", "2.5", "-0.5", ".25", "1e3", "1e6", "1e21", "1e-5", "1e-7", "123456.789", "0x1p-2", "1.5e300", "5e-324", "99.995",
          "1.2345678901234567e19"]
NUMERIC_TEXTS = ["12", "-7", "+7", "010", "0x1f", "1.5", "1e3", " 1", "1_0", "_1", "inf", "NaN", "99999999999999999999", "0b11", "-.5"]
PATTERNS = ["a", "a*", "[a-z]+", "(a)(b)?", "^", "$", "", "\\\\s+", "(?i)b", "(?P<x>o+)", "\\\\d|,", "\\\\b", ".", "(", "a|ab", "\\\\pL"]
TEXTS = ["x", " ", "\n", " a ", "\t\n b", "é", "}}", "{ ", "-"]
# Result type: calls with the types of their parameters. See Generator.literal for the letters.
FUNCTIONS = {
    "s": "trim:s trimAll:ss trimPrefix:ss trimSuffix:ss upper:s lower:s title:s untitle:s swapcase:s nospace:A initials:A camelcase:W "
         "snakecase:W kebabcase:W repeat:ks substr:kks trunc:ks abbrev:ks abbrevboth:kkA wrap:kA wrapWith:ksA cat:aaa quote:aa "
         "squote:aa indent:ks nindent:ks replace:sss plural:ssi join:sa toString:a print:aaa println:aa html:aa js:a urlquery:aa "
         "toJson:a toPrettyJson:a toRawJson:a mustToJson:a b64enc:s b32enc:s b64dec:E b32dec:F sha1sum:s sha256sum:s adler32sum:s "
         "base:P dir:P ext:P clean:P typeOf:a kindOf:a seq:k seq:kk seq:kkk regexFind:rU regexReplaceAll:rUR "
         "regexReplaceAllLiteral:rUR",
    "i": "len:l len:s len:d int:a int:N atoi:N",
    "j": "add:aaa add1:a sub:ia mul:ij div:ii mod:ji max:aa min:iN int64:N toDecimal:N toDecimal:i index:sk",
    "f": "float64:a float64:N floor:f ceil:N round:fk round:fkf",
    "b": "eq:ii eq:ss eq:ij eq:aa eq:sss ne:ff ne:aa lt:ij le:ss gt:ff ge:ii not:a contains:ss hasPrefix:ss hasSuffix:ss has:al "
         "hasKey:dK empty:a deepEqual:aa deepEqual:ll isAbs:P kindIs:Ta typeIs:Ta typeIsLike:Ta regexMatch:rU mustRegexMatch:rU",
    "l": "list: list:aaa list:ss tuple:ii rest:l initial:l append:la push:la prepend:la concat:ll reverse:l uniq:l without:laa compact:l "
         "slice:l slice:lk splitList:ss toStrings:a sortAlpha:L until:k untilStep:kkk pluck:Kdd regexFindAll:rUk regexSplit:rUk "
         "mustUniq:l mustRest:l",
    "d": "dict: dict:Ka dict:KaKa dict:aaa pick:dKK omit:dK deepCopy:d set:DKa unset:DK merge:DDD mergeOverwrite:DD",
    "a": "and:aa or:aaa default:aa coalesce:aaa ternary:aab first:l last:l get:dK index:dK index:lk split:ss splitn:sks",
}
FIELDS = {"s": ["s", "empty", "m.b"], "f": ["f", "g", "big", "m.a"], "b": ["t", "no"], "l": ["l", "words", "none", "m.c.d"],
          "d": ["m", "o", "m.c"], "a": ["n", "missing", "m.z", "m.missing", "missing.x"]}


class Generator:
    def __init__(self, seed):
        self.random = random.Random(seed)
        self.pick = self.random.choice
        self.variables = []
        self.definitions = []

    def chance(self, probability):
        return self.random.random() < probability

    def quoted(self, parts, most=5):
        return '"' + "".join(self.random.choices(parts, k=self.random.randint(0, most))) + '"'

    def literal(self, kind):
        """Lowercase letters are types (j: int64, k: small int, r: pattern); capitals are restricted strings and containers."""
        return {
            "s": lambda: "`a\\n\n`" if self.chance(0.05) else self.quoted(PARTS),
            "A": lambda: self.quoted(ASCII_PARTS, 12),
            "U": lambda: self.quoted([*ASCII_PARTS, "é", "世"], 8),
            "W": lambda: '"' + self.pick(["a", "Foo", "_x", "HTTP"]) + self.quoted(["foo", "Bar", "HTTP", *"_- 2x."])[1:],
            "P": lambda: self.quoted(["/", "/", "a", "b.c", ".", ".."], 7),
            "E": lambda: self.quoted(["YWJj", "YQ==", "YWI=", "Y", "=", "!", "\\n"], 3),
            "F": lambda: self.quoted(["MFRGGZDF"], 2)[:-1] + self.pick(["", "ME======", "MFRA====", "M!", "ME", "ME="]) + '"',
            "R": lambda: self.quoted(["$1", "${1}", "$2", "$0", "$x", "${x}", "$$", "$", "{", "-", "y", "$01"], 3),
            "K": lambda: '"' + self.pick("abcexyz") + '"',
            "T": lambda: '"' + self.pick(["int", "string", "slice", "map", "float64", "invalid", "[]string"]) + '"',
            "N": lambda: '"' + self.pick(NUMERIC_TEXTS) + '"',
            "r": lambda: '"' + self.pick(PATTERNS) + '"',
            "k": lambda: str(self.pick([-2, -1, 0, 0, 1, 1, 1, 2, 2, 3, 4, 5, 8, 12])),
            "i": lambda: self.pick(NUMBERS) if self.chance(0.2) else str(self.random.randint(-3, 300)),
            "j": lambda: f"(int64 {self.literal('i')})",
            "f": lambda: self.pick(FLOATS) if self.chance(0.6) else repr(round(self.random.uniform(-1e4, 1e4), self.random.randint(0, 6))),
            "b": lambda: self.pick(["true", "false"]),
            "l": lambda: f"(list {self.literal('i')} {self.literal('s')})",
            "d": lambda: f"(dict {self.literal('K')} {self.literal('i')})",
            # Fresh containers: Go crashes on cycles, and Sprig sorts a []string in place.
            "D": lambda: f"(deepCopy {self.operand('d', 1)})",
            "L": lambda: f"(concat {self.operand('l', 1)})",
            "a": lambda: self.pick(["nil", "2i", "1.5-2i", "$.n"]),
        }[kind]()

    def printf(self, depth):
        directives, operands = [], []
        for _ in range(self.random.randint(1, 3)):
            kind = self.pick("sijfba")
            verbs = {"s": "svqxX", "i": "dvbcoOqxXU", "j": "dvx", "f": "veEfFgGxXb", "b": "tv", "a": "vvsdT"}[kind]
            flags = "".join(flag for flag in "+-# 0" if self.chance(0.15))
            size = self.pick(["", "", "", "3", "12", "*"]) + self.pick(["", "", "", ".", ".0", ".2", ".9", ".20"])
            index = self.pick(["[1]", "[2]", "[9]", "[", "[x]"]) if self.chance(0.04) else ""
            directives.append("%" + flags + size + index + self.pick(verbs if self.chance(0.85) else "sdvqxfetcUTz%é"))
            operands += [self.literal("k")] * size.count("*") + [self.operand(kind, depth)] * self.pick([1] * 20 + [0, 2])
        return " ".join(['printf "' + "|".join(directives) + '"', *operands])

    def call(self, kind, depth):
        if kind == "s" and self.chance(0.25):
            return self.printf(depth)
        name, parameters = self.pick(FUNCTIONS[kind].split()).split(":")
        operands = [self.operand(parameter, depth) for parameter in parameters]
        if operands and self.chance(0.25):
            return " ".join([operands[-1], "|", name, *operands[:-1]])
        return " ".join([name, *operands])

    def operand(self, kind, depth):
        if kind == "a" and self.chance(0.85) or kind in "sfbl" and self.chance(0.01):
            kind = self.pick("ssijfbld")
        known = [name for name, of in self.variables if of == kind]
        if known and self.chance(0.3):
            return self.pick(known)
        if kind in FUNCTIONS and depth > 0 and self.chance(0.5):
            return f"({self.call(kind, depth - 1)})" + (".a" if kind == "a" and self.chance(0.1) else "")
        if kind in FIELDS and self.chance(0.4):
            return self.pick(["$."] * 12 + ["."]) + self.pick(FIELDS[kind])
        return self.literal(kind)

    def pipeline(self, kind):
        return self.call(kind, 2) if self.chance(0.8) else self.operand(kind, 2)

    def action(self, text):
        return self.pick(["{{", "{{", "{{ ", "{{- ", "{{-\n"]) + text + self.pick(["}}", "}}", " }}", " -}}", "  -}}"])

    def control(self, depth, in_range):
        keyword = self.pick(["if", "with", "range"])
        outer = list(self.variables)
        if keyword == "range":
            declared = self.pick([[], ["$e"], ["$i", "$e"]])
            subject = self.literal("k") if self.chance(0.2) else self.pipeline(self.pick("lld"))
        else:
            declared, subject = self.pick([[], [], ["$w"]]), self.pipeline(self.pick("bbasl"))
        self.variables = [variable for variable in outer if variable[0] not in declared] + [(name, "a") for name in declared]
        text = self.action(f"{keyword} {', '.join(declared)}{' := ' if declared else ''}{subject}")
        text += self.body(depth - 1, in_range or keyword == "range")
        while keyword != "range" and self.chance(0.25):
            text += self.action(f"else {keyword} {self.pipeline('b')}") + self.body(depth - 1, in_range)
        if self.chance(0.4):
            text += self.action("else") + self.body(depth - 1, in_range)
        self.variables = outer
        return text + self.action("end")

    def definition(self, keyword):
        outer, self.variables = self.variables, []
        body = self.body(1, False)
        self.variables = outer
        self.definitions.append(f'"t{len(self.definitions)}"')
        return self.action(f"{keyword} {self.definitions[-1]}{' $' if keyword == 'block' else ''}") + body + self.action("end")

    def statement(self, depth, in_range):
        roll, kind = self.random.random(), self.pick("sssijfblda")
        if roll < 0.15 and depth > 0:
            return self.control(depth, in_range)
        if roll < 0.25:
            name, text = f"${kind}{self.pick('12')}", self.pipeline(kind)
            operator = "=" if (name, kind) in self.variables and self.chance(0.7) else ":="
            self.variables = [*self.variables, (name, kind)]
            return self.action(f"{name} {operator} {text}")
        if roll < 0.30 and in_range:
            return self.action("if " + self.pipeline("b")) + self.action(self.pick(["break", "continue"])) + self.action("end")
        if roll < 0.33 and self.definitions:
            return self.action(f"template {self.pick(self.definitions)} {self.pick(['$', '$', '.', ''])}")
        if roll < 0.34 and depth > 0:
            return self.definition("block")
        if roll < 0.48:
            return self.pick([*TEXTS, "{{/* c */}}", "{{- /* }} */ -}}", "{{.}}", "{{.}}"])
        if roll < 0.50:
            return self.action(self.pick(["keys $.m $.o | sortAlpha", "values $.m | sortAlpha", '$_ := set $.o "a" 7', "$.o"]))
        return self.action(self.pipeline(kind))

    def body(self, depth, in_range):
        return "".join(self.statement(depth, in_range) for _ in range(self.random.randint(1, 3)))

    def damage(self, text):
        """Changes the syntax. The result is parsed but not executed, because it could do anything."""
        at = self.random.randrange(len(text))
        text = text[:at] + self.pick(["", "", *"(){}|.$\"'`-,:= 0ex_", "{{end}}", "{{else}}"]) + text[at + self.pick([0, 1, 1, 3]):]
        return "{{if false}}" + text + "{{end}}"

    def case(self):
        text = (self.definition("define") if self.chance(0.15) else "") + self.body(2, False)
        return {"template": self.damage(text) if self.chance(0.08) else text, "data": DATA,
                "missingkey": self.pick(["", "", "", "zero", "error"])}


def run(program, cases):
    lines = "".join(json.dumps(case) + "\n" for case in cases).encode()
    output = subprocess.run([program], input=lines, stdout=subprocess.PIPE, check=True).stdout
    return [json.loads(line) for line in output.splitlines()]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("render")
    parser.add_argument("reference")
    parser.add_argument("--count", type=int, default=10_000)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    cases = [Generator(f"{options.seed}/{number}").case() for number in range(options.count)]
    counts = collections.Counter()
    differences = []
    for case, ours, theirs in zip(cases, run(options.render, cases), run(options.reference, cases), strict=True):
        if all(ours.get(key) == theirs.get(key) for key in ("hex", "stage")):
            counts[f"same {ours['stage']} failure" if "stage" in ours else "same output"] += 1
        else:
            differences.append((case, ours, theirs))
    for case, *results in sorted(differences, key=lambda difference: len(difference[0]["template"]))[:20]:
        print(repr(case["template"]), case["missingkey"])
        for name, result in zip(("library", "reference"), results, strict=True):
            print(f"  {name:9}", result.get("error") or bytes.fromhex(result["hex"]))
    print(f"{len(differences)} differences;", ", ".join(f"{count} {outcome}" for outcome, count in sorted(counts.items())))
    return 1 if differences else 0


if __name__ == "__main__":
    sys.exit(main())
