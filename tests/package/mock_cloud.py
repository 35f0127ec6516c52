"""A cloud's API that routes an address to a host, and refuses every third call. It runs in the client's namespace of a Rig."""
import socketserver
import threading

from vip_rig import sh

PORT = 7000
# The command that the manual's script calls, as installed on each host.
CLIENT = f"""#!/bin/bash
exec 3<>/dev/tcp/10.77.0.10/{PORT}
echo "$1" >&3
read -r result <&3
[ "$result" = done ] || {{ echo "assign-address: $result" >&2; exit 1; }}
"""


class Cloud(socketserver.TCPServer):
    """Use as a context manager. `routes` has the host of each address."""

    class Call(socketserver.StreamRequestHandler):
        def handle(self):
            address, cloud = self.rfile.readline().decode().strip(), self.server
            cloud.calls += 1
            if cloud.calls % 3 == 1:
                cloud.refused += 1
                self.wfile.write(b"rate limit exceeded\n")
                return
            sh(f"ip route replace {address}/32 via {self.client_address[0]}")
            cloud.routes[address] = self.client_address[0]
            self.wfile.write(b"done\n")

    def __init__(self):
        super().__init__(("10.77.0.10", PORT), self.Call)
        self.calls, self.refused, self.routes = 0, 0, {}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *error):
        self.shutdown()
        super().__exit__(*error)
