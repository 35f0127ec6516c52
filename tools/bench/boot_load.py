"""Machines that download their boot files at the same time, each from a loopback address of its own."""
import collections
import dataclasses
import select
import socket
import time
from collections.abc import Generator

from timing import DEADLINE

SCRATCH = bytearray(4 << 20)
Steps = Generator[int]  # yields the event that it waits for


@dataclasses.dataclass
class Plan:
    server: tuple[str, int]
    files: list[tuple[str, int]]  # path and size


@dataclasses.dataclass
class Outcome:
    seconds: float = 0
    received: int = 0  # bytes in complete responses
    first_file: list[float] = dataclasses.field(default_factory=list)  # seconds until each machine had it
    errors: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)


def download(connection: socket.socket, path: str, size: int) -> Steps:
    connection.sendall(f"GET /{path} HTTP/1.1\r\nHost: bench\r\n\r\n".encode())
    start = b""
    while b"\r\n\r\n" not in start:
        yield select.EPOLLIN
        if not (part := connection.recv(4096)):
            raise EOFError("closed before the response")
        start += part
    head, _, body = start.partition(b"\r\n\r\n")
    if not head.startswith(b"HTTP/1.1 200 ") or f"\r\ncontent-length: {size}\r\n".encode() not in head.lower() + b"\r\n":
        raise EOFError(f"status {head[9:12].decode()}, or a wrong length")
    left = size - len(body)
    while left > 0:
        yield select.EPOLLIN
        # MSG_TRUNC discards the bytes in the kernel. Real machines would copy them on their own processors.
        if not (count := connection.recv_into(SCRATCH, min(left, len(SCRATCH)), socket.MSG_TRUNC)):
            raise EOFError("closed during the response")
        left -= count


def boot(connection: socket.socket, plan: Plan, outcome: Outcome, began: float) -> Steps:
    connection.connect_ex(plan.server)
    yield select.EPOLLOUT
    for number, (path, size) in enumerate(plan.files):
        yield from download(connection, path, size)
        outcome.received += size
        if number == 0:
            outcome.first_file.append(time.monotonic() - began)


def boot_all(plans: list[Plan]) -> Outcome:
    """Each machine keeps one connection and does not retry."""
    outcome, began = Outcome(), time.monotonic()
    running: dict[int, tuple[socket.socket, Steps, int]] = {}
    with select.epoll() as poller:
        for number, plan in enumerate(plans):
            connection = socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
            connection.bind((f"127.254.{number // 250}.{1 + number % 250}", 0))
            steps = boot(connection, plan, outcome, began)
            running[connection.fileno()] = connection, steps, next(steps)
            poller.register(connection, select.EPOLLOUT)
        while running:
            ready = poller.poll(DEADLINE)
            assert ready, f"{len(running)} machines received nothing for {DEADLINE} s"
            for descriptor, _ in ready:
                connection, steps, awaited = running[descriptor]
                try:
                    if (event := next(steps)) != awaited:
                        running[descriptor] = connection, steps, event
                        poller.modify(descriptor, event)
                except (StopIteration, OSError, EOFError) as end:
                    if not isinstance(end, StopIteration):
                        outcome.errors[str(end)] += 1
                    running.pop(descriptor)[0].close()
    outcome.seconds = time.monotonic() - began
    return outcome
