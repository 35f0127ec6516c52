"""What can stand between two nodes on loopback: a link that is long, narrow or cut, and somebody who reads along."""
import asyncio
import ssl
import subprocess
import threading
import time

from harness import PLACE, client_context, need_program
from pair_tools import options, start_pair

FRONT = f"127.{1 + PLACE}.0.1"  # where links listen; the nodes behind them do on 127.0.0.1
PIECE = 16 << 10
PIECES_ON_THE_WAY = 64


class Link:
    """A TCP relay to a node's API, on the same port of another address. `delay`: seconds each way; `rate`: bytes a second."""

    def __init__(self, node, delay=0.0, rate=None):
        self.node, self.delay, self.rate = node, delay, rate
        self.address, self.api_port = FRONT, node.api_port
        self.whole, self.connections = True, set()
        loop = asyncio.new_event_loop()
        self.server = loop.run_until_complete(self.listen())
        threading.Thread(target=loop.run_forever, daemon=True).start()

    def listen(self, **more):
        return asyncio.start_server(self.serve, self.address, self.api_port, **more)

    def dial(self, **more):
        return asyncio.open_connection(self.node.address, self.node.api_port, **more)

    async def serve(self, reader, writer):
        """Nobody is told of a cut: a connection that begins during one leads nowhere, also after it."""
        self.connections.add(asyncio.current_task())  # the loop alone does not keep a task that waits
        try:
            if self.whole:
                far_reader, far_writer = await self.dial()
                await asyncio.gather(self.carry(reader, far_writer), self.carry(far_reader, writer))
            else:
                await reader.read()
        except OSError:
            pass
        writer.close()
        self.connections.remove(asyncio.current_task())

    async def carry(self, reader, writer):
        way = asyncio.Queue(PIECES_ON_THE_WAY)
        await asyncio.gather(self.take(reader, way), self.deliver(way, writer))

    async def take(self, reader, way):
        """An empty piece is the end."""
        piece = True
        while piece:
            try:
                piece = await reader.read(PIECE)
            except OSError:
                piece = b""
            await way.put((time.monotonic() + self.delay, piece))
            if self.rate:
                await asyncio.sleep(len(piece) / self.rate)

    async def deliver(self, way, writer):
        piece = True
        while piece:
            due, piece = await way.get()
            await asyncio.sleep(due - time.monotonic())
            while not self.whole:
                await asyncio.sleep(0.01)
            await self.hand_over(piece, writer)
        writer.close()

    async def hand_over(self, piece, writer):
        if writer.is_closing():
            return
        try:
            writer.write(piece)
            await writer.drain()
        except OSError:
            writer.close()


class Eavesdropper(Link):
    """Ends TLS with a certificate of its own, passes everything on, and keeps it in `heard`."""

    def __init__(self, node, folder):
        need_program("openssl")
        key, certificate = folder / "between.key", folder / "between.crt"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "1",
                        "-subj", "/CN=between", "-keyout", key, "-out", certificate], check=True, capture_output=True)
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(certificate, key)
        self.heard = b""
        super().__init__(node)

    def listen(self):
        return super().listen(ssl=self.context)

    def dial(self):
        return super().dial(ssl=client_context())

    async def hand_over(self, piece, writer):
        self.heard += piece
        await super().hand_over(piece, writer)


class LinkedPair:
    """An active node and its standby that reach each other over links alone; the test reaches both directly."""

    def __init__(self, place, first_extra=(), second_extra=(), **how):
        behind = ["--static-ip", FRONT, "--listen", "127.0.0.1"]
        self.first = place.node("first", extra=options(extra=[*behind, *first_extra]))
        self.links = [Link(self.first, **how)]
        self.second = place.node("second", extra=options(self.links[0], [*behind, *second_extra]))
        self.links.append(Link(self.second, **how))

    def start(self):
        return start_pair(self.first, self.second)

    def cut(self):
        for link in self.links:
            link.whole = False

    def heal(self):
        for link in self.links:
            link.whole = True
