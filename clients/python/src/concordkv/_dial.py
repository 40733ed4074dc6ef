"""Opens a connection to an endpoint, directly or through an HTTP proxy."""

import asyncio
import base64
import ipaddress
import os
import re
import socket
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import unquote_to_bytes, urlsplit

from grpc import StatusCode

from ._errors import NotSentError, RejectedError
from ._http2 import Connection
from ._options import Endpoint, Options, host_and_port
from ._process import in_thread, private_socket
from ._tls import TlsContexts

_CONNECT_SECONDS = 10
# The time for an address of a name that has further ones.
_ADDRESS_SECONDS = 2
_MAX_PROXY_ANSWER_BYTES = 16_384


@dataclass(frozen=True)
class Proxy:
    host: str
    port: int
    authorization: str = field(repr=False)


class Dialer:
    def __init__(self, options: Options) -> None:
        self._tls = TlsContexts(options.get("tls"))
        if options.get("tls"):
            self._tls.current()  # reports an unusable file at once
        chosen = (options.get("proxy") or "").strip() or os.environ.get("CONCORD_PROXY", "").strip()
        self._chosen = bool(chosen)
        self._proxy: Proxy | None = None
        self._exceptions = _first_variable("no_grpc_proxy", "no_proxy").lower().replace(",", " ").split()
        if not chosen:
            with suppress(ValueError):  # these variables also serve programs that know other kinds of proxies
                self._proxy = _parse_proxy(_first_variable("grpc_proxy", "https_proxy", "http_proxy"))
        elif chosen.lower() != "none":
            self._proxy = _parse_proxy(chosen)

    def proxy_for(self, endpoint: Endpoint) -> Proxy | None:
        if endpoint.path:
            return None
        direct = endpoint.loopback or any(_covers(each, endpoint) for each in self._exceptions)
        return None if direct and not self._chosen else self._proxy

    async def connect(self, endpoint: Endpoint) -> Connection:
        """Returns when the server has sent its settings."""
        proxy = self.proxy_for(endpoint)
        way = f"through the proxy {host_and_port(proxy.host, proxy.port)}: " if proxy else ""
        limit = asyncio.timeout(_CONNECT_SECONDS)
        try:
            async with limit:
                return await self._connect(endpoint, proxy)
        except (OSError, UnicodeError) as error:
            if limit.expired():
                raise RejectedError(f"{way}no response in time", StatusCode.DEADLINE_EXCEEDED, endpoint.text) from None
            # asyncio replaces the text of the system, such as `Connection refused`.
            known = isinstance(error, ConnectionError) and error.errno
            reason = os.strerror(known) if known else str(error) or "the other side has closed the connection"
            raise NotSentError(way + reason, endpoint.text) from None

    async def _connect(self, endpoint: Endpoint, proxy: Proxy | None) -> Connection:
        tls = self._tls.current() if endpoint.secure else None
        authority = "localhost" if endpoint.path else host_and_port(endpoint.host, endpoint.port)
        if endpoint.path:
            plain = await _open(socket.AF_UNIX, endpoint.path)
        else:
            plain = await _open_host((proxy or endpoint).host, (proxy or endpoint).port)
        try:
            if proxy:
                await _tunnel(plain, proxy, authority)
        except BaseException:
            plain.close()
            raise
        transport, connection = await asyncio.get_running_loop().create_connection(
            lambda: Connection(endpoint.text, authority, endpoint.secure),
            sock=plain,
            ssl=tls,
            server_hostname=(endpoint.host or authority) if tls else None,
        )
        try:
            await connection.greeted.wait()
        except BaseException:
            transport.abort()
            raise
        if connection.failure:
            raise ConnectionError(connection.failure.reason)
        return connection


async def _open_host(host: str, port: int) -> socket.socket:
    try:
        addresses = socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST)
    except socket.gaierror:
        addresses = await in_thread(lambda: socket.getaddrinfo(host, port, type=socket.SOCK_STREAM))
    for family, *_, address in addresses[:-1]:
        with suppress(OSError):
            async with asyncio.timeout(_ADDRESS_SECONDS):
                return await _open(family, address)
    return await _open(addresses[-1][0], addresses[-1][4])


async def _open(family: int, address: Any) -> socket.socket:
    plain = private_socket(family)
    try:
        if family in (socket.AF_INET, socket.AF_INET6):
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        await asyncio.get_running_loop().sock_connect(plain, address)
    except BaseException:
        plain.close()
        raise
    return plain


async def _tunnel(plain: socket.socket, proxy: Proxy, target: str) -> None:
    loop = asyncio.get_running_loop()
    await loop.sock_sendall(plain, f"CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n{proxy.authorization}\r\n".encode())
    head = b""
    while not head.endswith((b"\n\r\n", b"\n\n")):
        byte = await loop.sock_recv(plain, 1)  # the bytes behind the head are those of the server
        if not byte or len(head) == _MAX_PROXY_ANSWER_BYTES:
            raise ConnectionError("its response to CONNECT is incomplete")
        head += byte
    status = head.splitlines()[0].decode(errors="replace").partition(" ")[2]
    if not status.startswith("2"):
        raise ConnectionError(f"it responded to CONNECT with {status[:100]!r}")


def _parse_proxy(text: str) -> Proxy:
    with suppress(ValueError):
        url = urlsplit(text if "://" in text else f"http://{text}")
        plain = set(" \"'").isdisjoint(url.hostname or "")
        if url.scheme == "http" and url.hostname and url.port != 0 and url.path in ("", "/") and plain:
            login = base64.b64encode(unquote_to_bytes(f"{url.username}:{url.password or ''}")).decode()
            return Proxy(
                url.hostname, url.port or 80, f"Proxy-Authorization: Basic {login}\r\n" if url.username else ""
            )
    # The text may have a password.
    raise ValueError("the option proxy or CONCORD_PROXY is not of the form http://[user:password@]host:port, or none")


def _first_variable(*names: str) -> str:
    return next((value for name in names if (value := os.environ.get(name, "").strip())), "")


def _covers(entry: str, endpoint: Endpoint) -> bool:
    """An entry of `no_proxy` is `*`, a domain, an address or a network. It may have a port."""
    if parts := re.fullmatch(r"(\[.*\]|[^:]*):([0-9]+)", entry):
        return int(parts[2]) == endpoint.port and _covers(parts[1], endpoint)
    if entry == "*":
        return True
    try:
        address = ipaddress.ip_address(endpoint.host)
    except ValueError:
        return f".{endpoint.host.removesuffix('.')}".endswith(f".{entry.lstrip('*.').removesuffix('.')}")
    with suppress(ValueError):
        return address in ipaddress.ip_network(entry.strip("[]"), strict=False)
    return False
