"""Holds the lock that Linux takes for every change of links and addresses (rtnl), as the reset of a network card does.

    network_lock.py SECONDS     prints "held" once it has it

The kernel lists interfaces into memory that is not there yet, with the lock held; who fills that memory in, waits
(userfaultfd(2)). Needs root. Exit code 77, with the reason, where the kernel does not allow it.
"""
import ctypes
import fcntl
import mmap
import os
import platform
import select
import socket
import struct
import sys
import threading
import time

import _paths  # noqa: F401
from timing import DEADLINE

USERFAULTFD = {"x86_64": 323, "aarch64": 282}
UFFDIO_API, UFFDIO_REGISTER, UFFDIO_ZEROPAGE = 0xC018AA3F, 0xC020AA00, 0xC020AA04
SIOCGIFCONF = 0x8912
PAGE = mmap.PAGESIZE


def main():
    number = USERFAULTFD.get(platform.machine())
    faults = ctypes.CDLL(None, use_errno=True).syscall(number, os.O_CLOEXEC) if number else -1
    if faults < 0:
        print(f"userfaultfd is not to be had here: {os.strerror(ctypes.get_errno())}")
        sys.exit(77)
    page = mmap.mmap(-1, PAGE, mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS)
    at = ctypes.addressof(ctypes.c_char.from_buffer(page))
    fcntl.ioctl(faults, UFFDIO_API, bytearray(struct.pack("QQQ", 0xAA, 0, 0)))
    fcntl.ioctl(faults, UFFDIO_REGISTER, bytearray(struct.pack("QQQQ", at, PAGE, 1, 0)))
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as asker:
        request = bytearray(struct.pack("iiQ", PAGE, 0, at))
        listing = threading.Thread(target=lambda: fcntl.ioctl(asker.fileno(), SIOCGIFCONF, request))
        listing.start()
        waits = select.select([faults], [], [], DEADLINE)[0]
        print("held" if waits else "the kernel did not wait", flush=True)
        time.sleep(float(sys.argv[1]) if waits else 0)
        fcntl.ioctl(faults, UFFDIO_ZEROPAGE, bytearray(struct.pack("QQQQ", at, PAGE, 0, 0)))
        listing.join()


if __name__ == "__main__":
    main()
