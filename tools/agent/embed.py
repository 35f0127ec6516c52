#!/usr/bin/env python3
"""Writes a C++ file with a function for each input, which returns its bytes.

    embed.py OUTPUT HEADER FUNCTION FILE [FUNCTION FILE]...

The assembler reads the files, which is far quicker than compiling a literal of megabytes. Their digests are in the output, so that
ninja and ccache notice a change.
"""
import hashlib
import pathlib
import sys


def definition(function: str, file: pathlib.Path) -> str:
    content = file.read_bytes()
    symbol = f"holdfast_{function}_{hashlib.sha256(content).hexdigest()}"
    return (f'asm(".pushsection .rodata.{function}, \\"a\\"\\n.globl {symbol}\\n.hidden {symbol}\\n{symbol}:\\n"\n'
            f'    ".incbin \\"{file}\\"\\n.popsection");\n'
            f'extern "C" const char {symbol}[];\n'
            f"std::string_view holdfast::agent::{function}() {{ return {{{symbol}, {len(content)}}}; }}\n")


def main(output: str, header: str, *pairs: str) -> None:
    definitions = [definition(function, pathlib.Path(file)) for function, file in zip(pairs[::2], pairs[1::2], strict=True)]
    pathlib.Path(output).write_text(f'#include "{header}"\n' + "".join(definitions))


if __name__ == "__main__":
    main(*sys.argv[1:])
