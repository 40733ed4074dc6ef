"""Requests to the HTTP gateway of ConcordKV or etcd."""

import itertools
import json
import secrets
from base64 import b64encode
from collections.abc import Iterable
from http.client import HTTPConnection, HTTPResponse
from typing import Any

type Json = dict[str, Any]


def encoded(text: str) -> str:
    return b64encode(text.encode()).decode()


def prefix(start: str) -> Json:
    return {"key": encoded(start), "range_end": encoded(start[:-1] + chr(ord(start[-1]) + 1))}


def pair(key: str, value: str) -> Json:
    return {"key": encoded(key), "value": encoded(value)}


class Gateway:
    def __init__(self, url: str) -> None:
        self._connection = HTTPConnection(url.removeprefix("http://"), timeout=60)

    def open(self, path: str, request: Json) -> HTTPResponse:
        self._connection.request("POST", f"/v3/{path}", json.dumps(request).encode())
        response = self._connection.getresponse()
        if response.status != 200:
            raise OSError(f"{path} has failed: {response.read().decode()}")
        return response

    def call(self, path: str, request: Json) -> Json:
        response: Json = json.load(self.open(path, request))
        return response

    def commit(self, writes: list[Json]) -> None:
        self.call("concordkv/store/commit", {"writes": writes, "idempotency_key": encoded(secrets.token_hex(8))})

    def put_all(self, pairs: Iterable[tuple[str, str]], sharded: bool) -> None:
        """Stores the pairs in batches. Only `Store` writes a batch to several shards."""
        for batch in itertools.batched(pairs, 100, strict=False):
            if sharded:
                self.commit([{"put": pair(*each)} for each in batch])
            else:
                self.call("kv/txn", {"success": [{"request_put": pair(*each)} for each in batch]})

    def close(self) -> None:
        self._connection.close()
