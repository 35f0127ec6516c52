"""A member that has lost the active role without noticing does not answer a read with the permissions that it had cached."""
import concurrent.futures

import pytest

from cluster_harness import Cluster
from cluster_tools import quietly
from harness import wait_for
from timing import DEADLINE

READERS = 4


@pytest.mark.parametrize("query", ["", "?consistency=linear"])  # only the first takes the fast path
def test_a_waiting_read_of_a_deleted_user_is_refused(place, query):
    cluster = Cluster(place).form()
    old = cluster.active()
    admin = old.client()
    admin.call("POST", "users", {"Name": "leaver", "Roles": ["superuser"]})
    token = admin.call("GET", "users/leaver/token")["Token"]
    clients = [old.client(authorization="Bearer " + token) for _ in range(READERS)]
    for client in clients * 8:
        client.call("GET", "profiles/global" + query)

    admin.call("POST", "system/actors/consensus/suspend")
    new = wait_for(lambda: (found := cluster.active(without=[old])) is not old and found, DEADLINE, "a failover")
    wait_for(lambda: quietly(lambda: new.client().request("DELETE", "/api/v3/users/leaver")[0] in (200, 404)), DEADLINE, "the deletion")
    new.client().call("POST", "profiles", {"Name": "later"})
    with concurrent.futures.ThreadPoolExecutor(READERS) as pool:
        responses = pool.map(lambda client: client.request("GET", "/api/v3/profiles/later" + query), clients)
        admin.call("GET", "system/actors")  # gives the reads time to arrive
        admin.call("POST", "system/actors/consensus/resume")
        assert {status for status, _, _ in responses} <= {403, 503}
