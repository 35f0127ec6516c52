#!/usr/bin/env python3
"""Writes the C++ file that defines openapi_json() (openapi_text.hpp).

    embed_openapi.py docs/openapi.yaml OUTPUT
"""
import json
import pathlib
import sys

import yaml

document = yaml.safe_load(pathlib.Path(sys.argv[1]).read_text())
document["servers"] = [{"url": "/"}]  # the server that gave it out
text = json.dumps(document, separators=(",", ":"))
lines = "\n".join(json.dumps(text[at:at + 120]) for at in range(0, len(text), 120))
pathlib.Path(sys.argv[2]).write_text('#include "actors/api/system/openapi_text.hpp"\n\n'
                                     f"std::string_view holdfast::api::openapi_json() {{\nreturn\n{lines};\n}}\n")
