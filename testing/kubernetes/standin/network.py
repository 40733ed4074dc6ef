"""The network of the pods, their DNS names, and the addresses of services."""

import contextlib
import itertools
import os
import random
import socket
import subprocess
import threading
import time
from pathlib import Path

from standin.dns import DnsCache
from standin.support import Json, run, until

HOST = "10.99.0.1"


class PodNetwork:
    """A network namespace with one address. Its packets are lost during the first `offline_seconds`."""

    def __init__(self, number: int, offline_seconds: float) -> None:
        self.address = f"10.99.{1 + number // 250}.{1 + number % 250}"
        self._link = f"pod{number}"
        self._holder = subprocess.Popen(["unshare", "--net", "sleep", "infinity"])
        namespace = f"/proc/{self._holder.pid}/ns/net"
        until("a namespace", lambda: os.readlink(namespace) != os.readlink("/proc/self/ns/net"))
        self.enter = ["nsenter", f"--net={namespace}"]
        run("ip", "link", "add", "name", self._link, "type", "veth", "peer", "name", "eth0", "netns", self._holder.pid)
        run("ip", "link", "set", self._link, "up")
        self._connecting = threading.Timer(offline_seconds, run, ["ip", "link", "set", self._link, "master", "pods"])
        self._connecting.start()
        if not offline_seconds:
            self._connecting.join()
        steps = ["link set lo up", f"address add {self.address}/16 dev eth0", "link set eth0 up"]
        run(*self.enter, "ip", "-batch", "-", stdin="\n".join([*steps, f"route add default via {HOST}\n"]))

    def close(self) -> None:
        self._connecting.cancel()
        self._connecting.join()
        run("ip", "link", "delete", self._link)
        self._holder.kill()
        self._holder.wait()


class Network:
    """A bridge for all pods. A hosts file stands for the DNS server, and threads for kube-proxy."""

    def __init__(self, hosts: Path) -> None:
        if run("ip", "-brief", "address", "show", "up"):
            raise AssertionError("this is no new network namespace: use `make test-kubernetes`")
        steps = ["link set lo up", "link add pods address 02:00:00:00:00:01 type bridge"]
        steps += [f"address add {HOST}/16 dev pods", "link set pods up\n"]
        run("ip", "-batch", "-", stdin="\n".join(steps))
        self.hosts = hosts
        hosts.touch()
        self._numbers = itertools.count()
        self._backends: dict[tuple[str, int], list[str]] = {}
        self._dns = DnsCache()
        self.follow([], [])
        run("mount", "--bind", hosts, "/etc/hosts")

    def attach(self, offline_seconds: float = 0) -> PodNetwork:
        """Never gives an address twice."""
        return PodNetwork(next(self._numbers), offline_seconds)

    def follow(self, services: list[Json], slices: list[Json]) -> None:
        records: dict[str, list[str]] = {}
        for service in services:
            name, namespace = service["metadata"]["name"], service["metadata"]["namespace"]
            ready = [
                endpoint
                for each in slices
                if each["metadata"]["namespace"] == namespace
                and each["metadata"]["labels"].get("kubernetes.io/service-name") == name
                for endpoint in each["endpoints"] or []
                if endpoint["conditions"]["ready"]
            ]
            domain = f"{name}.{namespace}.svc.cluster.local"
            address = service["spec"]["clusterIP"]
            if address == "None":
                for endpoint in ready:
                    records[f"{endpoint['hostname']}.{domain}"] = endpoint["addresses"]
                    records.setdefault(domain, []).extend(endpoint["addresses"])
            elif "selector" in service["spec"]:
                records[f"{name}.{namespace}.svc"] = [address]
                for port in service["spec"]["ports"]:
                    self._serve((address, port["port"]), [endpoint["addresses"][0] for endpoint in ready])
        cached = {"localhost": ["127.0.0.1"]} | self._dns.resolve(records, time.monotonic())
        lines = [f"{address} {name}" for name, addresses in cached.items() for address in addresses]
        # The file is mounted, so it cannot be replaced. One write of a fixed size never shows an empty file.
        with self.hosts.open("r+") as file:
            file.write(("\n".join(lines) + "\n").ljust(8192, "\n"))

    def _serve(self, front: tuple[str, int], backends: list[str]) -> None:
        is_new = front not in self._backends
        self._backends[front] = backends
        if is_new:
            run("ip", "address", "replace", f"{front[0]}/32", "dev", "lo")
            threading.Thread(target=self._accept, args=(socket.create_server(front), front), daemon=True).start()

    def _accept(self, listener: socket.socket, front: tuple[str, int]) -> None:
        while True:
            threading.Thread(target=self._forward, args=(listener.accept()[0], front), daemon=True).start()

    def _forward(self, client: socket.socket, front: tuple[str, int]) -> None:
        """Like kube-proxy, it picks one ready pod for a connection, and tries no other."""
        with client, contextlib.suppress(OSError, IndexError):
            with socket.create_connection((random.choice(self._backends[front]), front[1])) as server:
                back = threading.Thread(target=copy_stream, args=(server, client), daemon=True)
                back.start()
                copy_stream(client, server)
                back.join()


def copy_stream(source: socket.socket, target: socket.socket) -> None:
    with contextlib.suppress(OSError):
        target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while data := source.recv(65536):
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_RDWR)
