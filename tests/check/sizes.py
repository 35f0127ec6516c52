#!/usr/bin/env python3
"""Checks that a newcomer can take in a folder, a file and a function: no folder below actors/, net/ and tools/ holds more than
40 source files of its own, no .cpp of the product has more than 500 lines, and at most 3 functions have more than 70.

    sizes.py ROOT

Exit 0 when all hold, 1 with one line per offence otherwise; also says how long functions are. It first plants an offence of each kind in a temporary tree and
requires both to be reported.
"""
import collections
import pathlib
import re
import statistics
import sys
import tempfile

MOST_FILES, MOST_LINES = 40, 500
LONG, MOST_LONG = 70, 3  # lines of a function between its braces, and how many may have more
# No type and no "public:".
SIGNATURE = re.compile(r"(?!namespace|struct|class|enum|union|template.*(struct|class) \w+ )[A-Za-z~].*[^:]$")
FOLDERS = ("actors", "messages", "net", "tools")
PRODUCT = (*FOLDERS, "subprojects/raft/src", "subprojects/wal/src", "subprojects/gotemplate/src",
           *(f"subprojects/{name}" for name in ("pmap", "util", "store", "crypto", "nodefiles", "findings", "objects", "rebar")))


def sources(root, folders):
    for folder in folders:
        for path in sorted((root / folder).rglob("*")):
            if path.suffix in (".cpp", ".hpp") and path.is_file():
                yield path


def functions(root):
    """Length and place of each function outside a class; clang-format lets them begin and end at the start of a line."""
    for path in sources(root, sorted({*FOLDERS, *PRODUCT})):
        signature, begun = False, None
        for number, line in enumerate(path.read_text(errors="replace").splitlines(), 1):
            if begun and line.startswith("}"):
                yield number - begun - 1, f"{path.relative_to(root)}:{begun}"
                signature, begun = False, None
            elif not begun:
                if re.match(r"\S", line):
                    signature = bool(SIGNATURE.match(line))
                if signature and re.search(r"[)}]( const| noexcept| override)* \{$", line):
                    begun = number


def offences(root):
    count = collections.Counter(path.parent for path in sources(root, FOLDERS))
    for folder, files in count.items():
        if files > MOST_FILES:
            yield f"{folder.relative_to(root)}: {files} source files, at most {MOST_FILES}: sort them into folders by concept"
    for path in sources(root, PRODUCT):
        lines = len(path.read_text(errors="replace").splitlines())
        if path.suffix == ".cpp" and lines > MOST_LINES:
            yield f"{path.relative_to(root)}: {lines} lines, at most {MOST_LINES}: give a part of it a file of its own"
    longest = sorted((one for one in functions(root) if one[0] > LONG), reverse=True)
    for lines, place in longest[MOST_LONG:]:
        yield f"{place}: a function of {lines} lines; there are {MOST_LONG} longer ones already: take it apart"


def self_test():
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder)
        (root / "net").mkdir()
        for number in range(MOST_FILES + 1):
            (root / f"net/{number}.hpp").write_text("\n")
        (root / "actors").mkdir()
        (root / "actors/long.cpp").write_text("\n" * (MOST_LINES + 1))
        (root / "actors/steps.cpp").write_text(("void step() {\n" + "  go();\n" * (LONG + 1) + "}\n") * (MOST_LONG + 1))
        return [line.split(":")[0] for line in offences(root)] == ["net", "actors/long.cpp", "actors/steps.cpp"]


def main():
    if not self_test():
        print("self-test: a planted offence was not reported")
        return 1
    root = pathlib.Path(sys.argv[1] if len(sys.argv) > 1 else ".").resolve()
    lengths = [lines for lines, _ in functions(root)]
    print(f"{len(lengths)} functions, median {statistics.median(lengths)} lines, {sum(n > LONG for n in lengths)} above {LONG}")
    found = list(offences(root))
    print("\n".join(found) if found else "folders, files and functions can be taken in")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
