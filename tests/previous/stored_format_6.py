"""What log format 6 adds to a stored data set: orders to erase, reported hardware and the successor of the API CA."""
import json

INSTALLER = "stored-install"


def hardware_of(machine):
    disk = {"Name": f"/dev/disk/by-id/{machine['Name']}", "Bytes": 1 << 40, "HasData": True}
    return {"Ports": machine["HardwareAddrs"], "SystemUUID": machine["Uuid"], "Serial": "S-" + machine["Name"], "Disks": [disk]}


def use_order(client, machine):
    """The ID of the order, or None if the machine may not erase its disk."""
    hardware = hardware_of(machine)
    status, _, body = client.request("POST", f"/api/v3/machines/{machine['Uuid']}/use-order", hardware | {"Disk": hardware["Disks"][0]})
    assert status in (200, 409), body
    return json.loads(body).get("ID")


def write_orders(client, name, number):
    """Three machines, whose orders are given, used and withdrawn. Each has its state at the start of its name."""
    if number == 1:
        client.call("POST", "bootenvs", {"Name": INSTALLER, "OS": {"Name": "debian-12"}, "Meta": {"holdfast/checks-orders": "true"}})
    for port, state in enumerate(("ordered", "used", "held-locked")):
        machine = client.call("POST", "machines", {"Name": f"{state}-{name}", "HardwareAddrs": [f"02:00:00:06:0{number}:0{port}"]})
        path = f"machines/{machine['Uuid']}"
        client.call("POST", path + "/inventory", hardware_of(machine))
        client.call("PATCH", path, [{"op": "replace", "path": "/BootEnv", "value": INSTALLER}])
        if state == "used":
            assert use_order(client, machine)
        elif state == "held-locked":
            client.call("PATCH", path, [{"op": "replace", "path": "/Locked", "value": True}])
        meta = client.call("GET", path)["Meta"]
        assert meta["holdfast/installation"] == state, (state, meta)


def check_orders(client, expected):
    """A stored order still permits its erasure, and one that was used or withdrawn does not. This uses the orders up."""
    for machine in expected["responses"]["machines"]["json"]:
        if machine["BootEnv"] == INSTALLER:
            assert bool(use_order(client, machine)) == machine["Name"].startswith("ordered"), machine["Name"]
