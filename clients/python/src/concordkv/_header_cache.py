"""Caches the results of the library `hpack`. Most calls repeat the headers of an earlier one."""

from collections.abc import Callable, Iterable
from functools import partial
from typing import Any

from hpack import Decoder, Encoder, HeaderTuple, NeverIndexedHeaderTuple
from hpack.table import HeaderTable

_MAX_BLOCKS = 256
_MAX_RECEIVED_BLOCK_BYTES = 256


class _BlockCache[K, V]:
    """A result depends only on its block and on the table of HPACK, so it is valid until that table changes."""

    def __init__(self, table: HeaderTable, convert: Callable[[K], V]) -> None:
        self._table, self._convert = table, convert
        self._results: dict[K, V] = {}
        self._valid_for: object = None

    def get(self, block: K) -> V:
        if (state := self._state()) != self._valid_for or len(self._results) == _MAX_BLOCKS:
            self._results, self._valid_for = {}, state
        if (result := self._results.get(block)) is None:
            result = self._convert(block)
            if self._state() == state:
                self._results[block] = result
        return result

    def _state(self) -> object:
        return self._table.maxsize, self._table.resized, *self._table.dynamic_entries


class CachingEncoder(Encoder):
    """Moves the fields that are never indexed to the end of their block, and does not compress them."""

    def __init__(self) -> None:
        super().__init__()
        self._cache = _BlockCache[Any, bytes](self.header_table, super().encode)

    def encode(self, headers: Iterable[Any], huffman: bool = True) -> bytes:
        repeated: list[Any] = []
        literal: list[Any] = []
        for field in headers:
            (literal if type(field) is NeverIndexedHeaderTuple else repeated).append(field)
        block = self._cache.get(tuple(repeated))
        return block + super().encode(literal, huffman=False) if literal else block


class CachingDecoder(Decoder):
    def __init__(self, max_header_list_size: int) -> None:
        super().__init__(max_header_list_size)
        self._cache = _BlockCache(self.header_table, partial(super().decode, raw=True))

    def decode(self, data: bytes, raw: bool = False) -> Iterable[HeaderTuple]:
        if raw and len(data) <= _MAX_RECEIVED_BLOCK_BYTES:
            return self._cache.get(bytes(data))
        return super().decode(data, raw)
