"""An HTTPS server that acknowledges every POST and stores nothing. It is the service behind keepalived's virtual IP.

    write_responder.py CERTIFICATE KEY
"""
import contextlib
import http.server
import ssl
import sys


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    timeout = 60  # s; closes the connections that a fault has cut

    def handle(self):
        with contextlib.suppress(OSError):
            self.connection.do_handshake()
            super().handle()

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.wfile.write(b"HTTP/1.1 201 Created\r\nContent-Length: 0\r\n\r\n")

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128  # all of the client's connections arrive at once after a failover


def main():
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*sys.argv[1:3])
    with Server(("0.0.0.0", 8092), Handler) as server:
        # Each connection's thread does its handshake, so that an interrupted one delays no other.
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        server.serve_forever()


if __name__ == "__main__":
    main()
