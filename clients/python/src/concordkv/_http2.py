"""The calls of gRPC over one connection of HTTP/2 (RFC 9113), on the event loop.

The library of gRPC has native threads and global state. A child that is forked while they work hangs or crashes. This
module has neither, so a child just opens its own connections.

A call sends one message. Its answers wait in a queue, which flow control limits to one window beyond a whole message.
"""

import asyncio
import math
import struct
from collections import deque
from collections.abc import Iterable, Sequence
from contextlib import suppress
from typing import TypeAlias, cast
from urllib.parse import unquote

from grpc import StatusCode
from hpack import Decoder, HPACKError

from ._errors import NotSentError, RejectedError

Headers: TypeAlias = Sequence[tuple[str, str]]

_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
_DATA, _HEADERS, _RESET, _SETTINGS, _PING, _GOAWAY, _WINDOW_UPDATE, _CONTINUATION = 0, 1, 3, 4, 6, 7, 8, 9
_END_STREAM, _ACK, _END_HEADERS, _PADDED, _PRIORITY = 1, 1, 4, 8, 32
_ENABLE_PUSH, _MAX_CONCURRENT_STREAMS, _INITIAL_WINDOW_SIZE = 2, 3, 4
_REFUSED_STREAM, _CANCEL = 7, 8
_NO_HEADER_TABLE = b"\x20"

_MAX_FRAME_BYTES = 16_384
_MAX_HEADER_BYTES = 1 << 20
_MAX_STREAM_ID = (1 << 31) - 1
_DEFAULT_WINDOW_BYTES = 65_535
_STREAM_WINDOW_BYTES = 4 << 20
_CONNECTION_WINDOW_BYTES = 1 << 30

# A server ends a connection that has frequent pings.
_TICK_SECONDS = 10
_TICKS_UNTIL_PING = 4
_TICKS_UNTIL_END = 6

_CODES = {str(code.value[0]): code for code in StatusCode}
_HTTP_CODES = {
    "400": StatusCode.INTERNAL,
    "401": StatusCode.UNAUTHENTICATED,
    "403": StatusCode.PERMISSION_DENIED,
    "404": StatusCode.UNIMPLEMENTED,
    **dict.fromkeys(("429", "502", "503", "504"), StatusCode.UNAVAILABLE),
}


class Call:
    """One request with its answers. A reader that is cancelled loses none of them."""

    def __init__(self, connection: "Connection", stream: int, request: bytes, window: int) -> None:
        self.stream = stream
        self.headers: dict[str, str] = {}
        self.answers: deque[bytes] = deque()
        self.ended = False
        self.failure: RejectedError | None = None
        self.unsent = memoryview(struct.pack(">BI", 0, len(request)) + request)
        self.window = window
        """The bytes that the server accepts."""
        self.connection = connection
        self._partial = bytearray()
        self._received = 0
        self._changed = asyncio.Event()

    async def wait(self, seconds: float, *, for_end: bool = False) -> bool:
        """Waits for an answer or the end. Returns false after `seconds`."""
        if not self._has(for_end) and seconds > 0:
            with suppress(TimeoutError):
                async with asyncio.timeout(seconds):
                    while not self._has(for_end):
                        self._changed.clear()
                        await self._changed.wait()
        return self._has(for_end)

    def _has(self, end: bool) -> bool:
        return self.ended or (not end and bool(self.answers))

    def take(self) -> bytes:
        answer = self.answers.popleft()
        self._open_window()
        return answer

    def cancel(self) -> None:
        if not self.ended:
            self.connection.end(self, self.connection.error("the call is cancelled", StatusCode.CANCELLED), True)

    def receive(self, data: bytes, frame_bytes: int) -> None:
        self._received += frame_bytes
        partial = self._partial
        partial += data
        while len(partial) >= 5 and len(partial) >= (end := 5 + int.from_bytes(partial[1:5])):
            if partial[0]:
                raise ValueError("an answer is compressed")
            self.answers.append(bytes(partial[5:end]))
            del partial[:end]
            self._changed.set()
        self._open_window()

    def finish(self, failure: RejectedError | None) -> None:
        self.ended, self.failure = True, failure
        self._changed.set()

    def _open_window(self) -> None:
        if self._received >= _STREAM_WINDOW_BYTES // 2 and not self.answers and not self.ended:
            self.connection.write(_frame(_WINDOW_UPDATE, 0, self.stream, self._received.to_bytes(4)))
            self._received = 0


class Connection(asyncio.Protocol):
    def __init__(self, endpoint: str, authority: str, secure: bool) -> None:
        self.failure: RejectedError | None = None
        """Why the connection takes no new calls."""
        self.greeted = asyncio.Event()
        """Set when the server has sent its settings, or the connection has failed."""
        self.unanswered = False
        """Whether no byte has arrived since the last request or ping."""
        self._endpoint = endpoint
        self._origin = _encode([(":method", "POST"), (":scheme", "https" if secure else "http")])
        self._origin += _encode([(":authority", authority)])
        self._calls: dict[int, Call] = {}
        self._sending: dict[int, Call] = {}
        self._next_stream = 1
        self._max_calls = _MAX_STREAM_ID
        self._vacancy = asyncio.Event()
        self._window = self._first_window = _DEFAULT_WINDOW_BYTES
        self._received = 0
        self._input = bytearray()
        self._block = b""
        self._block_ends_stream = False
        self._decoder = Decoder(_MAX_HEADER_BYTES)
        self._quiet_ticks = 0
        self._lost = asyncio.Event()

    async def start(self, path: str, request: bytes, headers: Headers, seconds: float, *, limited: bool) -> Call:
        """Sends a request within `seconds`. If it is `limited`, the server learns of this time."""
        if len(self._calls) >= self._max_calls:
            try:
                async with asyncio.timeout(seconds):
                    while len(self._calls) >= self._max_calls and not self.failure:
                        self._vacancy.clear()
                        await self._vacancy.wait()
            except TimeoutError:
                raise NotSentError(f"the member permits {self._max_calls} open calls", self._endpoint) from None
        if self.failure:
            raise NotSentError(self.failure.reason, self._endpoint)
        fields = [(":path", path), ("te", "trailers"), ("content-type", "application/grpc")]
        fields += [("user-agent", "concordkv-python"), *headers]
        if limited:
            fields.append(("grpc-timeout", f"{min(max(1, math.ceil(seconds * 1000)), 99_999_999)}m"))
        call = Call(self, self._next_stream, request, self._first_window)
        self._calls[call.stream] = self._sending[call.stream] = call
        block = (_NO_HEADER_TABLE if call.stream == 1 else b"") + self._origin + _encode(fields)
        frames = []
        for at in range(0, len(block), _MAX_FRAME_BYTES):
            flags = _END_HEADERS if at + _MAX_FRAME_BYTES >= len(block) else 0
            frames.append(_frame(_CONTINUATION if at else _HEADERS, flags, call.stream, block[at:][:_MAX_FRAME_BYTES]))
        self.unanswered = True
        self._send(frames)
        self._next_stream += 2
        if self._next_stream > _MAX_STREAM_ID:
            self.drain("the connection has used all its streams")
        return call

    async def keep(self) -> None:
        """Ends the connection if the server stays silent. Returns when it has ended; a cancellation ends it."""
        try:
            while not self._lost.is_set():
                try:
                    async with asyncio.timeout(_TICK_SECONDS):
                        await self._lost.wait()
                except TimeoutError:
                    self._quiet_ticks += bool(self._calls or self.unanswered)
                    if self._quiet_ticks == _TICKS_UNTIL_PING:
                        self.unanswered = True
                        self.write(_frame(_PING, 0, 0, bytes(8)))
                    elif self._quiet_ticks == _TICKS_UNTIL_END:
                        self.abort("the member has not answered a ping")
        finally:
            self.abort("the client is closed", StatusCode.CANCELLED)

    def drain(self, reason: str) -> None:
        """Takes no new calls, and ends after the open ones."""
        self.failure = self.failure or self.error(reason)
        self.greeted.set()
        self._vacancy.set()
        if not self._calls and not self._transport.is_closing():
            self._transport.abort()

    def abort(self, reason: str, code: StatusCode = StatusCode.UNAVAILABLE) -> None:
        while self._calls:
            self._calls.popitem()[1].finish(self.error(reason, code))
        self._sending.clear()
        self.drain(reason)

    def end(self, call: Call, failure: RejectedError | None, reset: bool) -> None:
        del self._calls[call.stream]
        self._sending.pop(call.stream, None)
        if reset:
            self.write(_frame(_RESET, 0, call.stream, _CANCEL.to_bytes(4)))
        call.finish(failure)
        self._vacancy.set()
        if self.failure:
            self.drain(self.failure.reason)

    def error(self, reason: str, code: StatusCode = StatusCode.UNAVAILABLE) -> RejectedError:
        return RejectedError(reason, code, self._endpoint)

    def write(self, data: bytes) -> None:
        if not self._transport.is_closing():
            self._transport.write(data)

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)
        settings = struct.pack(">HIHI", _ENABLE_PUSH, 0, _INITIAL_WINDOW_SIZE, _STREAM_WINDOW_BYTES)
        window = _frame(_WINDOW_UPDATE, 0, 0, _CONNECTION_WINDOW_BYTES.to_bytes(4))
        self.write(_PREFACE + _frame(_SETTINGS, 0, 0, settings) + window)

    def connection_lost(self, exc: Exception | None) -> None:
        self._lost.set()
        self.abort(f"the connection is lost: {exc}" if exc else "the other side has closed the connection")

    def data_received(self, data: bytes) -> None:
        self.unanswered, self._quiet_ticks = False, 0
        waiting = self._input
        waiting += data
        try:
            while len(waiting) >= 9:
                head, flags, stream = struct.unpack_from(">IBI", waiting)
                if (size := head >> 8) > _MAX_FRAME_BYTES:
                    raise ValueError(f"a frame begins with {bytes(waiting[:12])!r}")
                if len(waiting) < 9 + size:
                    break
                payload = bytes(waiting[9 : 9 + size])
                del waiting[: 9 + size]
                self._accept(head & 255, flags, stream & _MAX_STREAM_ID, payload)
        except (ValueError, IndexError, struct.error, HPACKError) as error:
            self.abort(f"the other side does not speak gRPC: {error}")

    def _accept(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        call, size = self._calls.get(stream), len(payload)
        if kind in (_DATA, _HEADERS) and flags & _PADDED:
            payload = payload[1 : size - payload[0]]
        if kind == _DATA:
            self._received += size
            if self._received >= _CONNECTION_WINDOW_BYTES // 2:
                self.write(_frame(_WINDOW_UPDATE, 0, 0, self._received.to_bytes(4)))
                self._received = 0
            if call:
                call.receive(payload, size)
                if flags & _END_STREAM:
                    self.end(call, self.error("the answer has no status", StatusCode.INTERNAL), bool(call.unsent))
        elif kind in (_HEADERS, _CONTINUATION):
            if kind == _HEADERS:
                self._block, self._block_ends_stream = b"", bool(flags & _END_STREAM)
                payload = payload[5:] if flags & _PRIORITY else payload
            self._block += payload
            if len(self._block) > _MAX_HEADER_BYTES:
                raise ValueError(f"the headers have more than {_MAX_HEADER_BYTES} bytes")
            if flags & _END_HEADERS:
                self._accept_headers(call)
        elif kind == _RESET and call:
            code = int.from_bytes(payload)
            reason = f"the member has reset the call with the code {code} of HTTP/2"
            refused = code == _REFUSED_STREAM
            self.end(call, NotSentError(reason, self._endpoint) if refused else self.error(reason), False)
        elif kind == _SETTINGS and not flags & _ACK:
            self._accept_settings(dict(struct.iter_unpack(">HI", payload)))
        elif kind == _PING and not flags & _ACK:
            self.write(_frame(_PING, _ACK, 0, payload))
        elif kind == _GOAWAY:
            last, reason = int.from_bytes(payload[:4]) & _MAX_STREAM_ID, "the member closes the connection"
            for each in [each for each in self._calls.values() if each.stream > last]:
                self.end(each, NotSentError(reason, self._endpoint), False)
            self.drain(reason)
        elif kind == _WINDOW_UPDATE:
            more = int.from_bytes(payload) & _MAX_STREAM_ID
            if call:
                call.window += more
            elif not stream:
                self._window += more
            self._send([])

    def _accept_headers(self, call: Call | None) -> None:
        # The headers of an ended call change the table of the decoder, too.
        pairs = cast(Iterable[tuple[bytes, bytes]], self._decoder.decode(self._block, raw=True))
        fields = {name.decode(errors="replace"): value.decode(errors="replace") for name, value in pairs}
        status = fields.get(":status", "200")
        if not call or status.startswith("1"):
            return
        call.headers = call.headers or fields
        ends = self._block_ends_stream
        if ends and "grpc-status" in fields:
            failure = None
            if (code := _CODES.get(fields["grpc-status"], StatusCode.UNKNOWN)) != StatusCode.OK:
                reason = unquote(fields.get("grpc-message", "")) or code.name
                limit, name = fields.get("concord-limit", ""), fields.get("concord-error", "")
                failure = RejectedError(reason, code, self._endpoint, limit, name)
            self.end(call, failure, bool(call.unsent))
        elif ends or status != "200" or not fields.get("content-type", "").startswith("application/grpc"):
            reason = f"the answer has the status {status} of HTTP, and is none of gRPC"
            self.end(call, self.error(reason, _HTTP_CODES.get(status, StatusCode.UNKNOWN)), True)

    def _accept_settings(self, settings: dict[int, int]) -> None:
        self._max_calls = settings.get(_MAX_CONCURRENT_STREAMS, self._max_calls)
        change = settings.get(_INITIAL_WINDOW_SIZE, self._first_window) - self._first_window
        self._first_window += change
        for call in self._sending.values():
            call.window += change
        self._send([_frame(_SETTINGS, _ACK, 0, b"")])
        self.greeted.set()
        self._vacancy.set()

    def _send(self, frames: list[bytes]) -> None:
        """Writes the frames, and then the requests as far as their windows permit."""
        sent = []
        for call in self._sending.values():
            if self._window <= 0:
                break
            while (size := min(len(call.unsent), call.window, self._window, _MAX_FRAME_BYTES)) > 0:
                part, call.unsent = call.unsent[:size], call.unsent[size:]
                call.window -= size
                self._window -= size
                frames.append(_frame(_DATA, 0 if call.unsent else _END_STREAM, call.stream, part))
            if not call.unsent:
                sent.append(call.stream)
        for stream in sent:
            del self._sending[stream]
        if frames:
            self.write(b"".join(frames))


def _frame(kind: int, flags: int, stream: int, payload: bytes | memoryview) -> bytes:
    return struct.pack(">IBI", len(payload) << 8 | kind, flags, stream) + payload


def _encode(fields: Headers) -> bytes:
    """Encodes headers as literals that no proxy may put into a table (RFC 7541, 6.2.3): they include tokens."""
    block = bytearray()
    for field in fields:
        block.append(0x10)
        for text in map(str.encode, field):
            block.append(min(len(text), 127))
            if (rest := len(text) - 127) >= 0:
                while rest >= 128:
                    block.append(rest & 127 | 128)
                    rest >>= 7
                block.append(rest)
            block += text
    return bytes(block)
