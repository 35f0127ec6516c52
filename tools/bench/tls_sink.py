#!/usr/bin/env python3
"""The least that an upload can cost: one TLS stream into a file, which is synced while it grows and before the answer.

    tls_sink.py ADDRESS PORT CERTIFICATE KEY FILE
"""
import concurrent.futures
import http.client
import os
import socket
import ssl
import sys

PIECE, STEP = 256 << 10, 8 << 20


def take(connection, path, syncer):
    with connection.makefile("rb") as stream, open(path, "wb", buffering=0) as file:
        stream.readline()
        left = int(http.client.parse_headers(stream).get("Content-Length", 0))
        buffer, syncing = memoryview(bytearray(PIECE)), syncer.submit(os.fdatasync, file.fileno())
        while count := stream.readinto(buffer[:min(left, PIECE)]):
            file.write(buffer[:count])
            left -= count
            if syncing.done() and file.tell() % STEP == 0:
                syncing = syncer.submit(os.fdatasync, file.fileno())
        syncing.result()
        os.fdatasync(file.fileno())
    connection.sendall(b"HTTP/1.1 201 Created\r\nContent-Length: 0\r\n\r\n")
    os.unlink(path)


def main(address, port, certificate, key, path):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    with socket.create_server((address, int(port))) as listener, concurrent.futures.ThreadPoolExecutor(1) as syncer:
        while True:
            try:
                with context.wrap_socket(listener.accept()[0], server_side=True) as connection:
                    take(connection, path, syncer)
            except OSError:
                pass  # somebody only looked whether it listens


if __name__ == "__main__":
    main(*sys.argv[1:])
