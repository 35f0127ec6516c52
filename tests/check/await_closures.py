#!/usr/bin/env python3
"""Finds closures with captures, objects filled in braces, and objects made in a branch of `?:`, inside a co_await expression.

g++ 12 destroys such a temporary twice: every string, shared_ptr or function in it is freed once too often.
It must get a name before the co_await. Captures by reference, `this`, numbers and times are harmless.
Exit 0 when there is none, 1 with one line per offence otherwise.
`--self-test` requires planted offences to be found and harmless forms to be let through.
"""
import pathlib
import re
import sys

FILLED = re.compile(r"([A-Za-z_][\w:]*)\s*\{\s*[^\s}]")
NUMBER = re.compile(r"std::(size_t|u?int\d+_t|chrono::\w+)$")
BRANCH = re.compile(r"\s[?:]\s+(std::(?:optional|string|vector|nullopt)\b)")
LAMBDA = re.compile(r"[(,=]\s*\[([^\[\]]*)\]\s*(?:\(|\{|mutable)")


def expression(text, start):
    """The text of a co_await expression from `start` to its end, with the bodies of closures left out."""
    depth = 0
    braces = 0
    out = []
    for char in text[start:]:
        if char == "{":
            braces += 1
        if braces == 0:
            if char in "([":
                depth += 1
            elif char in ")]":
                depth -= 1
                if depth < 0:
                    break
            elif char == ";":
                break
        if braces == 0 or (char == "{" and braces == 1):
            out.append(char)
        if char == "}":
            braces -= 1
    return "".join(out)


def arguments(text, start):
    """The text of a co_await expression from `start` to its end, braces and all."""
    depth = 0
    for end in range(start, len(text)):
        if text[end] in "([{":
            depth += 1
        elif text[end] in ")]}":
            depth -= 1
        if depth < 0 or (depth == 0 and text[end] == ";"):
            return text[start:end]
    return text[start:]


def harmless(captures):
    return all(not part or part == "this" or part.startswith("&")
               for part in (piece.strip() for piece in captures.split(",")))


def offences(text):
    text = re.sub(r"//[^\n]*", "", text)
    for match in re.finditer(r"\bco_await\b", text):
        for closure in LAMBDA.finditer(expression(text, match.end())):
            if not harmless(closure.group(1)):
                yield text.count("\n", 0, match.start()) + 1, f"closure [{closure.group(1)}]"
        awaited = arguments(text, match.end())
        if LAMBDA.search(awaited):
            continue  # its body is no argument
        for branch in BRANCH.finditer(awaited):
            yield text.count("\n", 0, match.start()) + 1, "conditional " + branch.group(1)
        for filled in FILLED.finditer(awaited):
            if not NUMBER.match(filled.group(1)):
                yield text.count("\n", 0, match.start()) + 1, filled.group(1) + "{…}"


def self_test():
    bad = ["co_await f([x] { return x; });", "co_await f(a,\n  [x = y.z](int) -> awaitable<int> { co_return 1; });",
           "auto r = co_await a.b([&with, pem]() -> std::string {\n  return pem; });",
           "co_await f(a, msg::call{who, true});", "co_await f(x ? std::nullopt : std::optional(y));",
           "co_return co_await f(x ? target{.kind = all} : other);"]
    good = ["co_await f([&] { g(); });", "const auto w = [x] { return x; };\nco_await f(w);", "co_await f([this] {});",
            "co_await f(a[x](1));", "co_await f();\nspawn([x] { h(); });", "co_await f(std::size_t{1} << 20);", "co_await f(msg::call{});",
            "if (co_await f()) {\n  g(); }",
            "// a name before the co_await\nconst auto w = [x] { return x; };"]
    fine = all(list(offences(text)) for text in bad) and not any(list(offences(text)) for text in good)
    print("self-test", "passed" if fine else "FAILED")
    return 0 if fine else 1


def main():
    if "--self-test" in sys.argv:
        return self_test()
    root = pathlib.Path(sys.argv[1])
    found = 0
    for room in ("net", "actors", "tools", "tests"):
        for path in sorted((root / room).rglob("*.[ch]pp")):
            for line, made in offences(path.read_text()):
                print(f"{path.relative_to(root)}:{line}: {made} made inside a co_await expression")
                found += 1
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
