"""Distance between the members of a cluster, without root and without netem: they dial a relay that holds each piece back."""
import asyncio
import contextlib
import selectors
import socket
import threading

from systems import free_port


class SlowLinks:
    """`round_trip` is in seconds and may be changed at any time. Clients reach the members directly."""

    def __init__(self):
        self.round_trip = 0.0
        self.loop = asyncio.SelectorEventLoop(selectors.SelectSelector())  # epoll would round each wait up to 1 ms
        self.thread = threading.Thread(target=self.loop.run_forever)
        self.servers = []

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.run(self.close())
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()
        self.loop.close()

    def run(self, work):
        return asyncio.run_coroutine_threadsafe(work, self.loop).result()

    async def close(self):
        for server in self.servers:
            server.close()
        await asyncio.gather(*(asyncio.all_tasks() - {asyncio.current_task()}))  # they end with the members

    def put_between(self, system):
        """Before the members start."""
        dial_map, lines = system.place.path / "dial-map", []
        for node in system.nodes:
            port = free_port(node.address)
            self.servers.append(self.run(asyncio.start_server(
                lambda *caller, to=node: self.relay(to, *caller), node.address, port, family=socket.AF_INET)))
            lines.append(f"{node.address}:{node.consensus_port} {node.address}:{port}\n")
            node.extra += ["--dial-map", str(dial_map)]
        dial_map.write_text("".join(lines))

    async def relay(self, node, reader, writer):
        with contextlib.closing(writer), contextlib.suppress(OSError):
            caller = writer.get_extra_info("peername")[0]  # a member is believed only when it calls from its own address
            far_reader, far_writer = await asyncio.open_connection(node.address, node.consensus_port, local_addr=(caller, 0))
            await asyncio.gather(self.carry(reader, far_writer), self.carry(far_reader, writer))

    async def carry(self, reader, writer):
        due = 0.0
        with contextlib.closing(writer), contextlib.suppress(OSError):
            while piece := await reader.read(1 << 16):
                due = max(due + 1e-6, self.loop.time() + self.round_trip / 2)  # in order, also when the distance shrinks
                self.loop.call_at(due, lambda late=piece: writer.is_closing() or writer.write(late))
            await asyncio.sleep(due + 1e-3 - self.loop.time())
