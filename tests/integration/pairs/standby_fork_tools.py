"""Makes both nodes of a pair active, and reunites them."""
import json
import time

import _paths  # noqa: F401
from cluster_tools import expect
from harness import wait_for
from pair_tools import (LIMIT, Writers, become, wait_role,
                        wait_whole, write, written)


def files_aside(node):
    return sorted(node.root.glob("diverged/*-epoch-*.jsonl"))


def keys_aside(node):
    """The first line of a file is its head."""
    return {json.loads(line).get("Key") for file in files_aside(node) for line in file.read_text().splitlines()[1:]}


def cut_and_heal(linked, older, newer, pause=0.0):
    """Both live and write on their own, the older one until it hears of the other; all of that is put aside. Returns the seconds
    from the end of the cut until it is off."""
    linked.cut()
    become(newer, "active", force=True)
    expect(written(older, "lost", "older") and written(older, "disputed", "older"), "the active goes on alone")
    expect(written(newer, "disputed", "newer"), "the promoted node takes writes")
    client = older.client()
    with Writers([older], count=1) as writers:
        writers.wait_more()
        time.sleep(pause)
        linked.heal()
        healed = time.monotonic()
        wait_for(lambda: client.request("GET", "/health/active")[0] != 200, LIMIT, "the older active to be off")
        took = time.monotonic() - healed
        expect(write(client, "late")[0] == 503, "SYN-11: the older active takes a write after it has heard of the newer one")
    wait_whole(newer, older)
    missing = {"lost", "disputed", *writers.written} - keys_aside(older)
    expect(not missing, f"C-11: acknowledged by the older active, and in no file: {sorted(missing)[:5]}")
    return took


def fork(older, newer, name):
    """Both have written alone, and nobody has heard of the other yet. The older one is off."""
    newer.kill()
    expect(written(older, f"lost-{name}"), "the active goes on alone")
    older.kill()
    newer.start(wait=False)
    wait_role(newer, "passive")
    become(newer, "active", force=True)
    expect(written(newer, f"kept-{name}"), "the promoted node takes writes")
