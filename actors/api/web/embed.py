#!/usr/bin/env python3
"""Writes the C++ file that defines page_files() (page_files.hpp). The same files give the same bytes.

    embed.py OUTPUT FILE...

Fails when the page has grown beyond what a slow link loads at once.
"""
import gzip
import hashlib
import pathlib
import sys

MOST_GZIPPED = 60 * 1024
TYPES = {".html": "text/html; charset=utf-8", ".css": "text/css; charset=utf-8", ".js": "text/javascript; charset=utf-8",
         ".svg": "image/svg+xml"}


def literal(data):
    lines = ('"' + "".join(f"\\{byte:03o}" for byte in data[at:at + 32]) + '"' for at in range(0, len(data), 32))
    return "{" + "\n".join(lines) + f", {len(data)}}}"


def main():
    rows, size = [], 0
    for path in sorted(map(pathlib.Path, sys.argv[2:])):
        plain = path.read_bytes()
        packed = gzip.compress(plain, mtime=0)
        size += len(packed)
        etag = hashlib.sha256(plain).hexdigest()[:16]
        rows.append(f'{{"{path.name}", "{TYPES[path.suffix]}", "\\"{etag}\\"",\n{literal(plain)},\n{literal(packed)}}},\n')
    if size > MOST_GZIPPED:
        sys.exit(f"embed.py: the page has {size} bytes gzipped, at most {MOST_GZIPPED}: take something out")
    pathlib.Path(sys.argv[1]).write_text(
        '#include "actors/api/web/page_files.hpp"\n\n'
        "std::span<const holdfast::api::page_file> holdfast::api::page_files() {\n"
        f"static constexpr page_file files[] = {{\n{''.join(rows)}}};\nreturn files;\n}}\n")


if __name__ == "__main__":
    main()
