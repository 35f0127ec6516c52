#!/usr/bin/env python3
"""docs/openapi.yaml has what a client generator needs: a unique operationId, a tag and typed JSON for every operation.

    openapi.py ROOT

tests/unit/api/openapi_test.cpp compares the file with the routes and fields in the code, and
tests/integration/api/openapi_responses.py with a running cluster.
"""
import json
import pathlib
import re
import sys

import yaml

METHODS = ("get", "put", "post", "patch", "delete")
UNTYPED_TAGS = {"internal", "unsupported"}
# The value of a param is any JSON, and a cluster and a pair respond differently to a change of role.
UNTYPED_OPERATIONS = {"getObjectParam", "setObjectParam", "deleteObjectParam", "makeActive", "makePassive"}
WITHOUT_BODY = {"renewOrRevokeKey", "controlActor", "probeWrite"}


def operation_defects(document, path, method):
    operation = document["paths"][path][method]
    name, tags = operation.get("operationId", ""), operation.get("tags", [])
    known = [tag["name"] for tag in document["tags"]]
    if not re.fullmatch(r"[a-z]+[A-Z][A-Za-z0-9]*", name):
        yield "add an operationId such as getCertificate"
    if len(tags) != 1 or tags[0] not in known:
        yield f"add `tags: [NAME]` with one of {', '.join(known)}"
    parameters = [document["components"]["parameters"].get(one["$ref"].split("/")[-1], {}) if "$ref" in one else one
                  for one in document["paths"][path].get("parameters", []) + operation.get("parameters", [])]
    if {one["name"] for one in parameters if one.get("in") == "path"} != set(re.findall(r"\{(\w+)\}", path)):
        yield "declare exactly the parameters of its path"
    if UNTYPED_TAGS & set(tags):
        return
    if method in ("put", "post", "patch") and "requestBody" not in operation and name not in WITHOUT_BODY:
        yield "add a requestBody; the schema Empty stands for {}"
    if '/schemas/Any"' in json.dumps(operation) and name not in UNTYPED_OPERATIONS:
        yield "replace Any with a schema that names the fields"


def defects(document):
    owners = {}
    for path, item in document["paths"].items():
        for method in (one for one in METHODS if one in item):
            place = f"{method.upper()} {path}"
            yield from (f"{place}: {text}" for text in operation_defects(document, path, method))
            if (owner := owners.setdefault(item[method].get("operationId", place), place)) != place:
                yield f"{place}: {owner} has the same operationId"
    used = set(re.findall(r'"#/components/(\w+)/(\w+)"', json.dumps(document)))
    defined = {(group, name) for group in ("schemas", "parameters", "responses") for name in document["components"][group]}
    yield from (f"components/{group}/{name} is not defined" for group, name in sorted(used - defined))
    yield from (f"components/{group}/{name} is not used" for group, name in sorted(defined - used))


def main():
    document = yaml.load((pathlib.Path(sys.argv[1]) / "docs/openapi.yaml").read_text(), yaml.CSafeLoader)
    found = list(defects(document))
    print("\n".join(f"docs/openapi.yaml: {text}" for text in found) or "every operation has an ID, a tag and types")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
