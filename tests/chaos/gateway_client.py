"""A client of a member's etcd port, through the JSON gateway."""
import base64
import json

from harness import USER, Client


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def token_from(api):
    return api.call("GET", f"users/{USER}/token?ttl=3600")["Token"]


class GatewayClient(Client):
    """Each call returns the HTTP status and the decoded response."""

    def kv(self, method, **fields):
        status, _, data = self.request("POST", f"/v3/kv/{method}", {name: encoded(text) for name, text in fields.items()})
        return status, json.loads(data)

    def put(self, key):
        return self.kv("put", key=key, value=key)

    def get(self, key):
        return self.kv("range", key=key)
