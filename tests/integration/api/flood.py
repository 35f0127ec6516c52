#!/usr/bin/env python3
"""One kind of flood against one node, for attacks.py: says "flooding" once all its clients have begun, and ends when
its standard input does.

    flood.py KIND ADDRESS PORT COUNT
"""
import asyncio
import base64
import contextlib
import json
import os
import re
import resource
import ssl
import struct
import sys

LOW = "Basic " + base64.b64encode(b"low:low word").decode()
GONE = (OSError, EOFError, asyncio.LimitOverrunError)


class Flood:
    def __init__(self, address, port, count):
        self.address, self.port, self.count = address, port, count
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.context.check_hostname = False
        self.context.verify_mode = ssl.CERT_NONE
        self.gate = asyncio.Semaphore(32)  # handshakes at once
        self.begun = 0
        self.all_begun = asyncio.Event()

    def begin(self):
        self.begun += 1
        if self.begun == self.count:
            self.all_begun.set()

    async def open(self):
        async with self.gate:
            return await asyncio.open_connection(self.address, self.port, ssl=self.context, limit=4096,
                                                 ssl_handshake_timeout=60)

    @staticmethod
    def head(method, path, authorization=None, *more):
        lines = [f"{method} {path} HTTP/1.1", "Host: x", *more]
        if authorization:
            lines.append(f"Authorization: {authorization}")
        return ("\r\n".join(lines) + "\r\n\r\n").encode()

    async def one(self, kind, number):
        """Again and again what one client of that kind does; begins anew when it is cut."""
        first = True
        while True:
            with contextlib.suppress(*GONE):
                reader, writer = await self.open()
                try:
                    await getattr(self, kind)(reader, writer, number, self.begin if first else lambda: None)
                finally:
                    writer.close()
            if first and self.begun < self.count:
                self.begin()
            first = False
            await asyncio.sleep(5)

    async def idle(self, reader, writer, _, begin):
        writer.write(self.head("GET", "/health/ready"))
        await reader.readuntil(b"\r\n\r\n")
        begin()
        while await reader.read(4096):
            pass

    async def passwords(self, reader, writer, number, begin):
        for attempt in range(1_000_000):
            guess = base64.b64encode(f"user-{number}-{attempt}:x".encode()).decode()
            writer.write(self.head("GET", "/api/v3/info", f"Basic {guess}"))
            if attempt == 0:
                begin()
            head = await reader.readuntil(b"\r\n\r\n")
            length = next(int(line[15:]) for line in head.decode().split("\r\n")
                          if line.lower().startswith("content-length:"))
            await reader.readexactly(length)

    async def readers(self, _, writer, __, begin):
        writer.write(self.head("GET", "/api/v3/profiles/large", LOW))
        begin()
        await asyncio.sleep(3600)  # the reader takes a few KB by itself and then stops

    async def uploads(self, reader, writer, number, begin):
        length = 8126464 if number < 16 else 262144  # whatever is left of a common bound is taken too
        writer.write(self.head("POST", "/api/v3/profiles", LOW, "Content-Type: application/json",
                               f"Content-Length: {length}"))
        begin()
        await reader.read(1)

    async def ask(self, reader, writer, begin, request):
        """The same request again as soon as it is answered."""
        writer.write(request)
        begin()
        while True:
            head = await reader.readuntil(b"\r\n\r\n")
            length = re.search(rb"content-length: (\d+)", head.lower())
            await reader.readexactly(int(length.group(1)) if length else 0)
            writer.write(request)

    async def filters(self, reader, writer, _, begin):
        await self.ask(reader, writer, begin, self.head(
            "GET", "/api/v3/profiles?Description=Re(((x%7Cx%3F)%7B30%7D)%7B30%7Dy)", LOW))

    async def patches(self, reader, writer, _, begin):
        body = json.dumps([{"op": "test", "path": f"/Meta/k{number}", "value": "v"} for number in range(900)]).encode()
        await self.ask(reader, writer, begin, self.head(
            "PATCH", "/api/v3/profiles/many", LOW, "Content-Type: application/json", f"Content-Length: {len(body)}") + body)

    async def patterns(self, reader, writer, number, begin):
        key = base64.b64encode(os.urandom(16)).decode()
        writer.write(self.head("GET", "/api/v3/ws", LOW, "Upgrade: websocket", "Connection: Upgrade",
                               "Sec-WebSocket-Version: 13", f"Sec-WebSocket-Key: {key}"))
        await reader.readuntil(b"\r\n\r\n")
        for one in range(1000):
            text = f"register profiles.*.{number}x{one}," + "a," * 2000
            writer.write(struct.pack(">BBHI", 0x81, 0xFE, len(text), 0) + text.encode())
            await writer.drain()
            kind, size = struct.unpack(">xBH", await reader.readexactly(4))
            assert kind == 126, f"no acknowledgement, which repeats the pattern: {await reader.read(500)!r}"
            await reader.readexactly(size)
            if one == 100:
                begin()
        while await reader.read(4096):
            pass

    async def run(self, kind):
        clients = [asyncio.create_task(self.one(kind, number)) for number in range(self.count)]
        begun = asyncio.create_task(self.all_begun.wait())
        ended, _ = await asyncio.wait([begun, *clients], return_when=asyncio.FIRST_COMPLETED)
        for client in ended - {begun}:
            client.result()  # a client goes on for ever, unless the server said what it must not
        print("flooding", flush=True)
        await asyncio.get_running_loop().run_in_executor(None, sys.stdin.read)
        for client in clients:
            client.cancel()


def main():
    os.nice(19)
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    kind, address, port, count = sys.argv[1:]

    async def go():
        await Flood(address, int(port), int(count)).run(kind)

    asyncio.run(go())


if __name__ == "__main__":
    main()
