"""A replaced shared secret admits no host, not even through a join token that it has obtained."""
import hmac
import json

import pytest
from ca_tools import fingerprint, presented
from cluster_harness import Cluster
from cluster_tools import Cli, quietly
from harness import wait_for
from input_tools import write_file
from timing import DEADLINE

OLD, NEW = "6" * 64, "7" * 64


def token_for(node, secret):
    """Asks as a host of --ha-peers does. Nothing if the member refuses."""
    query = f"holdfast-form-query|{fingerprint(presented(node, 'node.holdfast.internal'))}|true|nonce"
    body = {"Nonce": "nonce", "Join": True, "Proof": hmac.new(secret.encode(), query.encode(), "sha256").hexdigest()}
    reply = quietly(lambda: node.client().call("POST", "system/consensus/form", body))
    return json.loads(reply["Status"]).get("Token") if reply else None


@pytest.mark.parametrize("how", ["rename", "delete", "restart"])
def test_tokens_end_with_the_secret(place, holdfast, how):
    cli, file = Cli(holdfast, place.path / "home"), write_file(place.path / "secret", OLD)
    member, other = Cluster(place, 2).nodes
    member.extra += ["--ha-peers", member.address, "--ha-address", Cluster.virtual, "--ha-load-balanced", "--ha-secret-file", file]
    member.start(wait=False)
    other.start()
    token = wait_for(lambda: quietly(lambda: token_for(member, OLD)), DEADLINE, "a join token")
    assert cli.run(member, "ha", "join-token")[0] == 0

    if how == "restart":
        member.terminate()
    if how == "delete":
        file.unlink()
    else:
        write_file(place.path / "next", NEW).rename(file)
    if how == "restart":
        member.start()

    def creators():
        return [one["CreatedBy"] for one in member.client().call("GET", "system/consensus/joinTokens")["Tokens"]]
    wait_for(lambda: (left := quietly(creators)) and "shared secret" not in left, 20, "only the user's token to be left")
    assert not token_for(member, OLD)
    assert "revoked" in cli.refused(other, "join", token)
    if how != "delete":
        cli.ha(other, "join", wait_for(lambda: token_for(member, NEW), DEADLINE, "a token for the new secret"))


@pytest.mark.root
def test_a_file_that_is_mounted_by_itself_is_reported(place):
    file, node = write_file(place.path / "secret", OLD), Cluster(place, 1).nodes[0]
    node.extra += ["--ha-peers", node.address, "--ha-address", Cluster.virtual, "--ha-load-balanced", "--ha-secret-file", file]
    node.wrapper = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" "$0" && exec "$@"', file]
    node.start(wait=False)
    wait_for(lambda: "mount its directory instead" in node.log_text(), DEADLINE, "the warning")
