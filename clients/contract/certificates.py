"""Certificates from `openssl`, and a relay that ends TLS."""

import select
import socket
import ssl
import subprocess
from contextlib import suppress
from pathlib import Path

from relays import Relay


class Certificate:
    """A certificate with its key. It signs itself unless it has an issuer."""

    def __init__(self, directory: Path, name: str, issuer: Certificate | None = None, authority: bool = False) -> None:
        self.name, self.pem, self.key = name, directory / f"{name}.pem", directory / f"{name}.key"
        command = ["openssl", "req", "-x509", "-days", "2", "-nodes", "-newkey", "ec", "-subj", f"/CN={name}"]
        command += ["-pkeyopt", "ec_paramgen_curve:P-256", "-keyout", self.key, "-out", self.pem]
        command += ["-CA", issuer.pem, "-CAkey", issuer.key] if issuer else []
        if not authority:
            command += ["-addext", "basicConstraints=CA:FALSE", "-addext", "subjectAltName=IP:127.0.0.1"]
        subprocess.run(command, check=True, capture_output=True)
        self.chain = directory / f"{name}.chain.pem"
        """The certificate, and those of its issuers below the root."""
        self.chain.write_text(self.pem.read_text() + issuer.chain.read_text() if issuer else "")


class TlsRelay(Relay):
    """Ends TLS for a member without it. With `client_ca`, it requires a client certificate."""

    def __init__(self, target: str, own: Certificate, client_ca: Certificate | None = None) -> None:
        self.own, self._client_ca = own, client_ca
        self.clients: list[str] = []
        """The name in the client certificate of each accepted connection."""
        super().__init__(target)
        self.url = f"https://{self.endpoint}"

    def _serve(self, client: socket.socket) -> None:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.set_alpn_protocols(["h2"])
        context.load_cert_chain(self.own.chain, self.own.key)
        context.num_tickets = 0
        if self._client_ca:
            context.verify_mode = ssl.CERT_REQUIRED
            context.load_verify_locations(self._client_ca.pem)
        with client, suppress(OSError):
            secure = context.wrap_socket(client.dup(), server_side=True, do_handshake_on_connect=False)
            with secure, suppress(ssl.SSLError):
                secure.do_handshake()
                self._pass_on(client, secure)
            client.shutdown(socket.SHUT_WR)
            while client.recv(65536):  # unread bytes would cause a reset, which discards an alert
                pass

    def _pass_on(self, client: socket.socket, secure: ssl.SSLSocket) -> None:
        """One thread copies in both directions, because a TLS socket is not safe for two."""
        with socket.socket() as server:
            with self._lock:
                if not self.target:
                    return
                server.connect(("127.0.0.1", int(self.target.rpartition(":")[2])))
                self._sockets.append(client)
                if self._client_ca:
                    self.clients.append(secure.getpeercert()["subject"][0][0][1])
            while True:
                for source in [secure] if secure.pending() else select.select([secure, server], [], [])[0]:
                    if not (data := source.recv(65536)):
                        return
                    (server if source is secure else secure).sendall(data)
