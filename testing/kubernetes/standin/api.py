"""A client of the API server."""

import http.client
import json
import ssl
import threading
import time
from pathlib import Path

from standin.support import Json

CORE = "/api/v1"


class ApiError(AssertionError):
    def __init__(self, status: int, text: str) -> None:
        super().__init__(f"{status}: {text}")
        self.status = status


class Api:
    """Each thread has a connection of its own."""

    def __init__(self, host: str, authority: Path, certificate_and_key: Path) -> None:
        self._host = host
        self._tls = ssl.create_default_context(cafile=authority)
        self._tls.load_cert_chain(certificate_and_key)
        self._local = threading.local()

    def call(self, method: str, path: str, body: Json | None = None) -> Json:
        result: Json = json.loads(self.text(method, path, body))
        return result

    def text(self, method: str, path: str, body: Json | None = None) -> str:
        # The server closes idle connections.
        if time.monotonic() > getattr(self._local, "renewal", 0):
            self._local.renewal = time.monotonic() + 30
            self._local.connection = http.client.HTTPSConnection(self._host, 6443, context=self._tls, timeout=60)
        connection = self._local.connection
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        try:
            connection.request(method, path, json.dumps(body) if body else None, {"Content-Type": kind})
            response = connection.getresponse()
            text = response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            connection.close()
            raise ApiError(0, repr(error)) from error
        if response.status >= 300:
            raise ApiError(response.status, text)
        return str(text)

    def stream(self, path: str) -> http.client.HTTPResponse:
        """Starts a watch on a connection of its own."""
        connection = http.client.HTTPSConnection(self._host, 6443, context=self._tls)
        connection.request("GET", path)
        response = connection.getresponse()
        if response.status >= 300:
            raise ApiError(response.status, response.read().decode())
        return response

    def items(self, path: str) -> list[Json]:
        """Lists objects from the cache of the API server."""
        return list(self.call("GET", path + "?resourceVersion=0")["items"])


def path_of(kind: str, item: Json) -> str:
    return f"{CORE}/namespaces/{item['metadata']['namespace']}/{kind}/{item['metadata']['name']}"
