"""Hosts whose packets to one another are delayed, so that TCP itself sees the distance. A process forwards them between TUN
devices, because many kernels lack netem. Packets to and from the bench are not delayed. Root only."""
import fcntl
import heapq
import itertools
import multiprocessing
import os
import random
import select
import struct
import subprocess
import sys
import time
from typing import Self

from netns import Hosts, sh

TUNSETIFF, TUNSETOFFLOAD = 0x400454CA, 0x400454D0
TUN_WITH_VNET_HEADER = 0x5001
CHECKSUM_AND_TSO = 0x3
DESTINATION = 10 + 19  # offset of the address's last byte, behind the vnet header
QUEUE_SECONDS = 1.0  # of a narrow link; longer than the default election timeout
SINK = """
import socket, sys
server = socket.create_server((sys.argv[1], 0))
print(server.getsockname()[1], flush=True)
peer, buffer = server.accept()[0], bytearray(1 << 20)
while peer.recv_into(buffer):
    pass
peer.close()
"""
SOURCE = """
import socket, sys, time
peer, data = socket.create_connection((sys.argv[1], int(sys.argv[2]))), bytes(int(sys.argv[3]))
began = time.monotonic()
peer.sendall(data)
peer.shutdown(socket.SHUT_WR)
peer.recv(1)
print(time.monotonic() - began)
"""


class DistantHosts(Hosts):  # type: ignore[misc]
    def __enter__(self) -> Self:
        super().__enter__()
        self.devices = [self.add_device(number) for number in range(1, len(self.names) + 1)]
        self.link = multiprocessing.RawArray("d", 3)
        self.received = multiprocessing.RawArray("Q", len(self.names) + 1)
        self.shape(0)
        self.forwarder = multiprocessing.get_context("fork").Process(target=self.forward, daemon=True)
        self.forwarder.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.forwarder.kill()
        self.forwarder.join()
        for device in self.devices:
            os.close(device)
        super().__exit__()

    def add_device(self, number: int) -> int:
        host, device = self.names[number - 1], os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", f"{host}t".encode(), TUN_WITH_VNET_HEADER))
        sh("ip", "link", "set", f"{host}t", "netns", host)
        sh("ip", "-n", host, "link", "set", f"{host}t", "txqueuelen", "10000", "up")
        sh("ip", "-n", host, "route", "add", f"{self.net}.0/25", "dev", f"{host}t", "src", self.address(number))
        return device

    def shape(self, round_trip: float, mbit: float = 0, loss: float = 0) -> None:
        """Seconds; the rate at which each host sends, 0 for no limit; the share of packets that are dropped."""
        self.link[:] = round_trip / 2, 8 / (mbit * 1e6) if mbit else 0, loss
        for device in self.devices:  # packets of 64 KiB keep the forwarder cheap
            fcntl.ioctl(device, TUNSETOFFLOAD, 0 if mbit else CHECKSUM_AND_TSO)

    def forward(self) -> None:
        os.nice(-15)  # a network does not slow down with its hosts
        waiting: list[tuple[float, int, bytes]] = []
        free_at, order, dice = dict.fromkeys(self.devices, 0.0), itertools.count(), random.Random(1)
        while True:
            for device in select.select(self.devices, [], [], max(0.0, waiting[0][0] - time.monotonic()) if waiting else None)[0]:
                packet, now = os.read(device, 70_000), time.monotonic()
                delay, seconds_a_byte, loss = self.link
                for_a_host = packet[10] >> 4 == 4 and 1 <= packet[DESTINATION] <= len(self.devices)
                if for_a_host and free_at[device] - now < QUEUE_SECONDS and dice.random() >= loss:
                    free_at[device] = max(now, free_at[device]) + len(packet) * seconds_a_byte
                    heapq.heappush(waiting, (free_at[device] + delay, next(order), packet))
            while waiting and waiting[0][0] <= time.monotonic():
                packet = heapq.heappop(waiting)[2]
                self.received[packet[DESTINATION]] += len(packet)
                os.write(self.devices[packet[DESTINATION] - 1], packet)

    def tcp_rate(self, size: int) -> float:
        """MB/s of one new TCP connection from the first host to the second, without TLS or a disk."""
        with subprocess.Popen([*self.inside(2), sys.executable, "-c", SINK, self.address(2)], stdout=subprocess.PIPE, text=True) as sink:
            try:
                assert sink.stdout
                port = sink.stdout.readline().strip()
                return size / 1e6 / float(sh(*self.inside(1), sys.executable, "-c", SOURCE, self.address(2), port, str(size)).stdout)
            finally:
                sink.kill()
