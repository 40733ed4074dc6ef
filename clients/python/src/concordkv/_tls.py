"""The TLS context of new connections."""

import os
import ssl
from pathlib import Path

import grpc

from ._options import Tls


class TlsContexts:
    """Follows the files of `Tls`. While changed files are unusable, it keeps the previous context."""

    def __init__(self, tls: Tls | None) -> None:
        tls = tls or Tls()
        if (tls.cert is None) != (tls.key is None):
            raise ValueError("give Tls both cert and key, or neither of them")
        ca = tls.ca if tls.ca is not None else os.environ.get("GRPC_DEFAULT_SSL_ROOTS_FILE_PATH") or None
        self._tls = Tls(ca=ca, cert=tls.cert, key=tls.key)
        self._contents: list[bytes] = []
        self._context: ssl.SSLContext | None = None

    def current(self) -> ssl.SSLContext:
        files = self._tls.ca, self._tls.cert, self._tls.key
        try:
            contents = [Path(file).read_bytes() for file in files if file is not None]
            if self._context is None or contents != self._contents:
                self._context, self._contents = _load(self._tls), contents
        except OSError, ValueError:
            if self._context is None:
                raise
        return self._context


def _load(tls: Tls) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # an intermediate CA can be the anchor
    context.set_alpn_protocols(["h2"])
    try:
        if tls.ca is not None:
            context.load_verify_locations(tls.ca)
        else:
            roots = Path(grpc.__file__).parent / "_cython/_credentials/roots.pem"
            if roots.exists():
                context.load_verify_locations(roots)
            else:  # the packages of some systems leave them out
                context.load_default_certs()
        if tls.cert is not None:
            context.load_cert_chain(tls.cert, tls.key, password="")
    except ssl.SSLError as error:
        raise ValueError(f"{tls} needs PEM certificates and a matching key without a password: {error}") from None
    return context
