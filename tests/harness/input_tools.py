"""Shared by the tests of how input is read."""
from cluster_tools import expect

RAW = {"Content-Type": "application/octet-stream"}


def equal(actual, wanted):
    expect(actual == wanted, f"got {actual!r:.900}, expected {wanted!r:.900}")


def contains(text, part):
    expect(part in text, f"{part!r} is not in {text!r:.900}")


def status_of(client, method, path, body=None, headers=None):
    return client.request(method, "/api/v3/" + path, body, headers)[0]


def headers_of(client, method, path, body=None, headers=None):
    """Of a request that must succeed."""
    status, found, data = client.request(method, "/api/v3/" + path, body, headers)
    expect(status < 300, f"{method} {path}: {status} {data[:400]}")
    return found


def replace(path, value):
    return [{"op": "replace", "path": path, "value": value}]


def write_file(path, content):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content.encode() if isinstance(content, str) else content)
    return path
