"""What log format 5 adds to a stored data set: salts, grants, packs of job logs and the API CA."""
from harness import wait_for

BINARY = {"Content-Type": "application/octet-stream"}
PACK_BYTES = 1 << 20
LOG_BYTES = 30_000


def write_salts(place, client, name):
    """A profile that returns under its name gets a salt for its secure values, and a user with a chosen secret one for its tokens."""
    profile = f"salted-{name}"
    for first in (True, False):
        client.call("POST", "profiles", {"Name": profile})
        place.cli("profiles", "set", profile, "param", f"secure-{name}", "to", f"salted secret of {name}")
        if first:
            client.call("DELETE", f"profiles/{profile}")
    client.call("PATCH", f"users/{name}", [{"op": "add", "path": "/Secret", "value": f"chosen-secret-of-{name}"}])
    return [f"profiles/{profile}/params?decode=true"]


def write_grant(client, name):
    claims = [{"scope": "profiles", "action": "get", "specific": name}]
    task = client.call("POST", "tasks", {"Name": f"granted-{name}", "ExtraClaims": claims})["Name"]
    machine = client.call("POST", "machines", {"Name": f"granted-{name}", "Tasks": [task], "Profiles": [f"salted-{name}"]})
    return [f"machines/{machine['Uuid']}/grants"]


def write_pack(place, client):
    """Finishes jobs until their logs fill a pack. Returns the paths of the logs."""
    count = PACK_BYTES // LOG_BYTES + 1
    machine = client.call("POST", "machines", {"Name": "packed", "Tasks": ["snapshot"] * count})
    paths = []
    for number in range(count):
        job = "jobs/" + client.call("POST", "jobs", {"Machine": machine["Uuid"]})["Uuid"]
        client.call("PATCH", job, [{"op": "replace", "path": "/State", "value": "running"}])
        client.call("PUT", f"{job}/log", f"line {number:04}\n".encode() * (LOG_BYTES // 10), BINARY)
        client.call("PATCH", job, [{"op": "replace", "path": "/State", "value": "finished"}])
        paths.append(f"{job}/log")
    blobs = place.nodes[0].root / "tftpboot/.holdfast/blobs"
    wait_for(lambda: any(path.stat().st_size >= PACK_BYTES for path in blobs.glob("*/*")), 60, "a pack", step=0.5)
    return paths


def read_api_ca(place):
    return place.cli("system", "certs", "export")
