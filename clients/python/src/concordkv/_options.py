"""The settings of a client, and the forms of endpoints."""

import ipaddress
import os
import re
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import TypedDict
from urllib.parse import urlsplit

type Password = str | Callable[[], str]
"""A password, or a function that supplies one for each login. The function may block."""

DEFAULT_PORT = 2379


@dataclass(frozen=True, kw_only=True)
class Tls:
    """PEM files: the authorities of the servers, and the certificate and key of the client.

    New connections use renewed files.
    """

    ca: str | os.PathLike[str] | None = None
    cert: str | os.PathLike[str] | None = None
    key: str | os.PathLike[str] | None = None


class Options(TypedDict, total=False):
    """The keyword arguments of a client."""

    keyspace: str
    user: str
    password: Password
    token: str
    """A signed token from elsewhere, instead of a user."""
    keyspace_users: Mapping[str, tuple[str, Password]]
    """The user and password for each other keyspace of `transact_across`."""
    tls: Tls
    timeout: float
    """The limit of a call with all its attempts, in seconds; 5 by default."""
    follow_members: float | None
    """The period in which the endpoints follow the members, in seconds. Without it, they stay as they are given."""
    proxy: str | None
    """An HTTP proxy as `http://host:port`, or `none`. The default is the variable `CONCORD_PROXY`."""


@dataclass(frozen=True)
class Endpoint:
    text: str = field(compare=False)
    secure: bool
    host: str = ""
    port: int = 0
    path: str = ""
    """That of a Unix socket."""

    @property
    def loopback(self) -> bool:
        with suppress(ValueError):
            address = ipaddress.ip_address(self.host)
            return (getattr(address, "ipv4_mapped", None) or address).is_loopback or address.is_unspecified
        return f".{self.host.rstrip('.')}".endswith(".localhost")


def host_and_port(host: str, port: int) -> str:
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def check_options(options: Options) -> None:
    if unknown := sorted(options.keys() - Options.__optional_keys__):
        raise TypeError(f"there is no option {unknown[0]}: use {', '.join(Options.__annotations__)}")
    if bool(options.get("user")) != bool(options.get("password")):
        raise ValueError("give both user and password, or neither of them")
    if options.get("user") and options.get("token"):
        raise ValueError("give either a user or a token")
    if not re.fullmatch(r"[!-~]*", (options.get("token") or "").strip()):
        raise ValueError("a token has only printable ASCII characters, without blanks")
    own = options["keyspace"] if "keyspace" in options else selected_keyspace(options) or "default"
    for name in (own, *options.get("keyspace_users", {})):
        if not name or not re.fullmatch(r"[a-z0-9-]{1,63}", name):
            raise ValueError(f"{name!r} is no keyspace: a name has 1 to 63 lower-case letters, digits and hyphens")


def selected_keyspace(options: Options) -> str:
    """Returns the option, or else the variable. It is empty if the endpoints select the keyspace."""
    if "keyspace" in options:
        return options["keyspace"]
    if os.environ.get("CONCORD_KEYSPACE") == "":
        raise ValueError("CONCORD_KEYSPACE is empty: give it a value, or unset it")
    return os.environ.get("CONCORD_KEYSPACE", "")


def parse_endpoints(endpoints: str | Iterable[str] | None, tls: bool) -> list[Endpoint]:
    """Endpoints without a scheme use TLS if `tls` is set or another one does, so no password leaves in clear text."""
    if endpoints is None:
        endpoints = os.environ.get("CONCORD_ENDPOINTS", "127.0.0.1")
    texts = re.findall(r"[^,\s]+", endpoints if isinstance(endpoints, str) else ",".join(endpoints))
    if not texts:
        raise ValueError("there are no endpoints: list the members of the cluster, such as 127.0.0.1:2379")
    tls = tls or any(text.lower().startswith("https://") for text in texts)
    return [*dict.fromkeys(parse_endpoint(text, tls) for text in texts)]


def parse_endpoint(text: str, tls: bool) -> Endpoint:
    scheme, _, place = text.rpartition("://")
    scheme = scheme.lower()
    if scheme in ("unix", "unixs") and place:
        return Endpoint(text, scheme == "unixs", path=place)
    try:
        url = urlsplit(f"//{place}")
        host, port = url.hostname or "", url.port
    except ValueError:
        host, port = "", None
    if scheme not in ("", "http", "https") or not re.fullmatch(r"[\w.:%-]+", host) or port == 0:
        raise ValueError(f"endpoint {text!r} is not of the form host:port, https://host:port or unix://path")
    return Endpoint(text, scheme == "https" or (tls and not scheme), host, port or DEFAULT_PORT)
