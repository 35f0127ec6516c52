#!/usr/bin/env python3
"""An agent fleet behind one address, as behind a balancer or a NAT: each machine keeps its connection for as long as it
likes, and all may come back at the same moment after a restart.

    fleet.py DAEMON [--machines N]
"""
import argparse
import asyncio
import json
import resource
import ssl
import time

import _paths  # noqa: F401
from harness import Workplace
from timing import DEADLINE

TRANSPORT = (OSError, EOFError, asyncio.IncompleteReadError)
QUIET = 12.0  # s; strangers are cut after 10


class Agent:
    """Asks for its own machine over one connection; opens another when that is lost, and counts them."""

    def __init__(self, node, uuid, token, context):
        self.node, self.uuid, self.token, self.context = node, uuid, token, context
        self.reader = self.writer = None
        self.connections = 0

    async def ask(self):
        deadline = time.monotonic() + DEADLINE
        while True:
            try:
                if self.writer is None:
                    self.reader, self.writer = await asyncio.open_connection(
                        self.node.address, self.node.api_port, ssl=self.context, ssl_handshake_timeout=DEADLINE)
                    self.connections += 1
                return await self.exchange()
            except TRANSPORT:
                self.close()
                assert time.monotonic() < deadline, f"agent {self.uuid} is not served"
                await asyncio.sleep(0.5)  # as an agent does before it tries again

    async def exchange(self):
        self.writer.write(f"GET /api/v3/machines/{self.uuid} HTTP/1.1\r\nHost: x\r\n"
                          f"Authorization: Bearer {self.token}\r\n\r\n".encode())
        head = (await self.reader.readuntil(b"\r\n\r\n")).decode().lower()
        length = int(head.split("content-length:")[1].split("\r\n")[0])
        body = await self.reader.readexactly(length)
        if " 503 " in head.split("\r\n")[0] + " ":  # not up yet: as the real agent, which tries again
            raise OSError("not serving yet")
        assert head.startswith("http/1.1 200") and json.loads(body)["Uuid"] == self.uuid, (head, body[:200])

    def close(self):
        if self.writer is not None:
            self.writer.close()
        self.reader = self.writer = None


async def live(node, tokens):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    agents = [Agent(node, uuid, token, context) for uuid, token in tokens.items()]

    async def all_ask():
        began = time.monotonic()
        await asyncio.gather(*(agent.ask() for agent in agents))
        return time.monotonic() - began

    print(f"{len(agents)} agents at once: served within {await all_ask():.1f} s")
    for agent in agents:
        agent.connections = 0
    await asyncio.sleep(QUIET)  # nobody may be cut off in it
    await all_ask()
    cut = sum(agent.connections > 0 for agent in agents)
    assert cut == 0, f"{cut} quiet agents were cut off"
    await asyncio.to_thread(node.terminate)
    await asyncio.to_thread(node.start)
    print(f"after a restart: {await all_ask():.1f} s, {max(agent.connections for agent in agents)} connections at most")
    for agent in agents:
        agent.close()


def main():
    options = argparse.ArgumentParser()
    options.add_argument("daemon")
    options.add_argument("--machines", type=int, default=600)
    given = options.parse_args()
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))  # the daemon inherits it
    with Workplace(given.daemon) as place:
        node = place.node().start()
        client = node.client()
        tokens = {}
        for number in range(given.machines):
            machine = client.call("POST", "machines", {"Name": f"machine-{number}"})["Uuid"]
            tokens[machine] = client.call("GET", f"machines/{machine}/token")["Token"]
        asyncio.run(live(node, tokens))
        assert node.terminate() == 0


if __name__ == "__main__":
    main()
