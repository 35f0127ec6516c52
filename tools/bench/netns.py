"""A small network of namespaces on one bridge, for cutting a host off silently: its port of the bridge stops
forwarding while the carrier stays, as when a switch somewhere behind it dies. Its links can be given a rate.
Root only; removes what it made."""
import functools
import os
import pathlib
import subprocess

NET = "10.213.77"


def sh(*words, check=True):
    return subprocess.run(words, check=check, capture_output=True, text=True)


class Hosts:
    """`count` hosts at 10.213.77.1, .2, …; this one is at .254. With another name and net, beside other such hosts."""

    def __init__(self, count, name="bench", net=NET):
        assert os.geteuid() == 0, "namespaces need root"
        self.bridge, self.net = f"{name}-br", net
        self.names = [f"{name}-{number}" for number in range(1, count + 1)]

    def __enter__(self):
        self.remove()
        sh("ip", "link", "add", self.bridge, "type", "bridge", "forward_delay", "0")
        sh("ip", "addr", "add", f"{self.net}.254/24", "dev", self.bridge)
        sh("ip", "link", "set", self.bridge, "up")
        for number, name in enumerate(self.names, 1):
            port = f"{name}p"
            sh("ip", "netns", "add", name)
            sh("ip", "link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", name)
            sh("ip", "link", "set", port, "master", self.bridge, "up")
            sh("ip", "-n", name, "addr", "add", f"{self.net}.{number}/24", "dev", "eth0")
            for device in ("lo", "eth0"):
                sh("ip", "-n", name, "link", "set", device, "up")
        return self

    def __exit__(self, *_):
        self.remove()

    def remove(self):
        for name in self.names:
            sh("ip", "netns", "del", name, check=False)
            sh("ip", "link", "del", f"{name}p", check=False)
        sh("ip", "link", "del", self.bridge, check=False)

    def address(self, number):
        return f"{self.net}.{number}"

    def inside(self, number):
        """The words before a command that is to run on that host."""
        return ["ip", "netns", "exec", self.names[number - 1]]

    def house(self, node, number):
        """From now on the node starts on host `number`."""
        node.start = functools.partial(node.start, wrapper=self.inside(number))
        node.host = number

    def cut(self, number):
        sh("bridge", "link", "set", "dev", f"{self.names[number - 1]}p", "state", "0")

    def heal(self, number):
        sh("bridge", "link", "set", "dev", f"{self.names[number - 1]}p", "state", "3")

    def limit_ports(self, rate):
        """As on a switch: each host sends at this rate and receives at this rate, whoever is at the other end. This one
        only sends at it, so that it can stand for several clients that download."""
        bucket = ["root", "tbf", "rate", rate, "burst", "512kb", "latency", "10ms"]
        sh("tc", "qdisc", "add", "dev", self.bridge, *bucket)
        for name in self.names:
            sh("tc", "-n", name, "qdisc", "add", "dev", "eth0", *bucket)
            sh("tc", "qdisc", "add", "dev", f"{name}p", *bucket)

    def limit_between(self, rate):
        """What a host sends to the other hosts has this rate, behind a queue of 100 ms. To and from this one nothing is
        limited: htb lets pass what no filter picks."""
        for name in self.names:
            for words in ("qdisc add dev eth0 root handle 1: htb",
                          "class add dev eth0 parent 1: classid 1:1 htb rate 10gbit quantum 65536",
                          f"qdisc add dev eth0 parent 1:1 tbf rate {rate} burst 32kb latency 100ms",
                          f"filter add dev eth0 parent 1: protocol ip u32 match ip dst {self.net}.0/25 flowid 1:1"):
                sh("tc", "-n", name, *words.split())

    def carried(self, number):
        """Bytes that went to and from that host so far, with their headers."""
        counters = pathlib.Path(f"/sys/class/net/{self.names[number - 1]}p/statistics")
        return sum(int((counters / name).read_text()) for name in ("rx_bytes", "tx_bytes"))
