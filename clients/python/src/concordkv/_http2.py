"""The calls of gRPC over one connection, on the event loop. The library `h2` keeps the protocol HTTP/2.

The library of gRPC has native threads and global state. A child that is forked while they work hangs or crashes. This
module has neither, so a child just opens its own connections.

The answers of a call wait in a queue, which flow control limits to one window beyond a whole message.
"""

import asyncio
import math
import struct
import time
from base64 import b64decode
from collections import deque
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import cast
from urllib.parse import unquote

from google.protobuf.message import DecodeError, Message
from grpc import StatusCode
from h2 import events
from h2.config import H2Configuration
from h2.connection import H2Connection
from h2.errors import ErrorCodes
from h2.exceptions import H2Error
from h2.settings import SettingCodes
from hpack import NeverIndexedHeaderTuple
from hyperframe.frame import Frame, GoAwayFrame

from ._errors import NotSentError, RejectedError
from ._header_cache import CachingDecoder, CachingEncoder
from ._notifier import Notifier

type Headers = Sequence[tuple[str, str]]

_MAX_HEADER_BYTES = 1 << 20
_MAX_STREAM_ID = (1 << 31) - 1
_STREAM_WINDOW_BYTES = 4 << 20
_CONNECTION_WINDOW_BYTES = 1 << 30
_READ_BYTES = 256 << 10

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
_TOO_LARGE = (
    "a proxy has rejected the request as too large (HTTP status 413): raise its limit, such as client_max_body_size of"
    " nginx"
)


def status_code(number: str) -> StatusCode:
    return _CODES.get(number, StatusCode.UNKNOWN)


class _Protocol(H2Connection):
    def __init__(self) -> None:
        config = H2Configuration(
            validate_outbound_headers=False,
            normalize_outbound_headers=False,
            validate_inbound_headers=False,
            normalize_inbound_headers=False,
        )
        super().__init__(config)
        self.encoder, self.decoder = CachingEncoder(), CachingDecoder(_MAX_HEADER_BYTES)

    def _receive_goaway_frame(self, frame: GoAwayFrame) -> tuple[list[Frame], list[events.Event]]:
        """`h2` would refuse all later frames. But a server that stops in order still answers its open calls."""
        event = events.ConnectionTerminated()
        event.last_stream_id = frame.last_stream_id
        return [], [event]


class Call:
    """The requests and the answers of one stream. A reader that is cancelled loses no answer."""

    def __init__(self, connection: Connection, stream: int) -> None:
        self.stream = stream
        self.headers: dict[str, str] = {}
        self.answers: deque[bytes] = deque()
        self.ended = False
        self.failure: RejectedError | None = None
        self.unsent = bytearray()
        self.has_last_request = False
        self.connection = connection
        self._partial = bytearray()
        self._received = 0
        self._changed = Notifier()

    @property
    def sending(self) -> bool:
        """Whether this side of the stream is open."""
        return bool(self.unsent) or not self.has_last_request

    def send(self, request: bytes, *, last: bool = False) -> None:
        if not self.ended:
            self.unsent += struct.pack(">BI", 0, len(request))
            self.unsent += request
            self.has_last_request = last
            self.connection.transmit(self)

    async def wait(self, deadline: float = math.inf, *, for_end: bool = False) -> bool:
        """Waits for an answer or the end. Returns false at the `deadline`."""
        while not self._has(for_end) and await self._changed.wait(deadline):
            pass
        return self._has(for_end)

    def _has(self, end: bool) -> bool:
        return self.ended or (not end and bool(self.answers))

    def take(self) -> bytes:
        answer = self.answers.popleft()
        self._open_window()
        return answer

    def decode[A: Message](self, answer: bytes, kind: type[A]) -> A:
        try:
            return kind.FromString(answer)
        except DecodeError as error:
            raise self.connection.error(f"the response is unreadable: {error}", StatusCode.INTERNAL) from None

    def cancel(self) -> None:
        if not self.ended:
            self.connection.end(self, self.connection.error("the call is cancelled", StatusCode.CANCELLED), True)

    def receive(self, data: bytes, frame_bytes: int) -> None:
        self._received += frame_bytes
        partial = self._partial
        partial += data
        while len(partial) >= 5 and len(partial) >= (end := 5 + int.from_bytes(partial[1:5])):
            if partial[0]:
                raise ValueError("a response is compressed")
            self.answers.append(bytes(partial[5:end]))
            del partial[:end]
            self._changed.notify()
        self._open_window()

    def finish(self, failure: RejectedError | None) -> None:
        self.ended, self.failure = True, failure
        self._changed.notify()

    def _open_window(self) -> None:
        if self._received >= _STREAM_WINDOW_BYTES // 2 and not self.answers and not self.ended:
            self.connection.open_window(self._received, self.stream)
            self._received = 0


class Connection(asyncio.BufferedProtocol):
    def __init__(self, endpoint: str, authority: str, secure: bool) -> None:
        self.failure: RejectedError | None = None
        """Why the connection takes no new calls."""
        self.greeted = asyncio.Event()
        """Set when the server has sent its settings, or the connection has failed."""
        self.unanswered = False
        """Whether no byte has arrived since the last request or ping."""
        self.endpoint = endpoint
        self._origin = [(":method", "POST"), (":scheme", "https" if secure else "http"), (":authority", authority)]
        self._h2 = _Protocol()
        self._buffer = memoryview(bytearray(_READ_BYTES))
        """Without it, asyncio would allocate this many bytes for each read."""
        self._calls: dict[int, Call] = {}
        self._sending: dict[int, Call] = {}
        self._vacancy = asyncio.Event()
        self._received = 0
        self._first_bytes = b""
        self._quiet_ticks = 0
        self._lost = asyncio.Event()

    @property
    def shortage(self) -> str:
        """Why a new call would have to wait; empty if a stream is free."""
        if len(self._calls) < (limit := self._h2.remote_settings.max_concurrent_streams) or self.failure:
            return ""
        advice = "Send fewer calls at once, or raise --max-concurrent-streams or the proxy's limit"
        return f"the connection has no free stream: the member or its proxy allows {limit} at a time. {advice}"

    async def await_stream(self, deadline: float, unless: Callable[[], object] = lambda: False) -> None:
        """Waits until a call can be opened, or is no longer needed."""
        if reason := self.shortage:
            try:
                async with asyncio.timeout(deadline - time.monotonic()):
                    while self.shortage and not unless():
                        self._vacancy.clear()
                        await self._vacancy.wait()
            except TimeoutError:
                raise NotSentError(reason, self.endpoint) from None

    def open(self, path: str, headers: Headers, seconds: float | None = None) -> Call:
        """Starts a call directly after `await_stream`. The server learns of its time limit."""
        if self.failure:
            raise NotSentError(self.failure.reason, self.endpoint)
        fields = [(":path", path), ("te", "trailers"), ("content-type", "application/grpc")]
        fields += [("user-agent", "concordkv-python"), *headers]
        if seconds is not None:
            fields.append(("grpc-timeout", f"{min(max(1, math.ceil(seconds * 1000)), 99_999_999)}m"))
        call = Call(self, self._h2.get_next_available_stream_id())
        self._calls[call.stream] = call
        # No proxy may put a token into its table of headers. An idempotency key would only evict other entries.
        sent = [
            NeverIndexedHeaderTuple(*each) if "token" in each[0] or "idempotency" in each[0] else each
            for each in self._origin + fields
        ]
        self._h2.send_headers(call.stream, sent)
        self.unanswered = True
        if call.stream + 2 > _MAX_STREAM_ID:
            self.drain("the connection has used all its streams")
        return call

    def transmit(self, call: Call) -> None:
        self._sending[call.stream] = call
        self._send()

    def ping(self) -> None:
        self.unanswered = True
        with suppress(H2Error):  # as for a reset
            self._h2.ping(bytes(8))
        self._flush()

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
                        self.ping()
                    elif self._quiet_ticks == _TICKS_UNTIL_END:
                        self.abort("the member did not respond to a ping")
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
            with suppress(H2Error):  # a later frame that has arrived may have ended the stream
                self._h2.reset_stream(call.stream, ErrorCodes.CANCEL)
            self._flush()
        call.finish(failure)
        self._vacancy.set()
        if self.failure:
            self.drain(self.failure.reason)

    def error(self, reason: str, code: StatusCode = StatusCode.UNAVAILABLE) -> RejectedError:
        return RejectedError(reason, code, self.endpoint)

    def open_window(self, size: int, stream: int | None) -> None:
        with suppress(H2Error, KeyError):  # as for a reset
            self._h2.increment_flow_control_window(size, stream)
        self._flush()

    def _flush(self) -> None:
        if (data := self._h2.data_to_send()) and not self._transport.is_closing():
            self._transport.write(data)

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)
        self._h2.initiate_connection()
        self._h2.update_settings(
            {
                SettingCodes.ENABLE_PUSH: 0,
                SettingCodes.INITIAL_WINDOW_SIZE: _STREAM_WINDOW_BYTES,
                SettingCodes.MAX_HEADER_LIST_SIZE: _MAX_HEADER_BYTES,
            }
        )
        self.open_window(_CONNECTION_WINDOW_BYTES, None)

    def connection_lost(self, exc: Exception | None) -> None:
        self._lost.set()
        self.abort(f"the connection is lost: {exc}" if exc else "the other side has closed the connection")

    def get_buffer(self, sizehint: int) -> memoryview:
        return self._buffer

    def buffer_updated(self, nbytes: int) -> None:
        data = bytes(self._buffer[:nbytes])
        self.unanswered, self._quiet_ticks = False, 0
        self._first_bytes += data[: 12 - len(self._first_bytes)]
        try:
            # `h2` would wait for the end of a frame whose length is the text of another protocol.
            if self._first_bytes[3:4] not in (b"", b"\x04"):
                raise ValueError(f"it begins with {self._first_bytes!r}")
            for event in self._h2.receive_data(data):
                self._accept(event)
            self._send()
        except (ValueError, H2Error) as error:
            self.abort(f"the other side does not speak gRPC: {error}")

    def _accept(self, event: events.Event) -> None:
        call = self._calls.get(getattr(event, "stream_id", 0))
        if isinstance(event, events.DataReceived):
            self._received += event.flow_controlled_length
            if self._received >= _CONNECTION_WINDOW_BYTES // 2:
                self.open_window(self._received, None)
                self._received = 0
            if call:
                call.receive(event.data, event.flow_controlled_length)
        elif isinstance(event, events.ResponseReceived | events.TrailersReceived) and call:
            fields = {name.decode(errors="replace"): value.decode(errors="replace") for name, value in event.headers}
            self._accept_headers(call, fields, event.stream_ended is not None)
        elif isinstance(event, events.StreamEnded) and call:
            self.end(call, self.error("the response has no status", StatusCode.INTERNAL), call.sending)
        elif isinstance(event, events.StreamReset) and call:
            reason = f"the call was reset with the code {int(event.error_code)} of HTTP/2"
            self.end(call, self.error(reason), False)  # HAProxy also refuses streams that it has passed on
        elif isinstance(event, events.RemoteSettingsChanged):
            self.greeted.set()
            self._vacancy.set()
        elif isinstance(event, events.ConnectionTerminated):
            reason = "the member closes the connection"
            for each in [each for each in self._calls.values() if each.stream > (event.last_stream_id or 0)]:
                self.end(each, NotSentError(reason, self.endpoint), False)
            self.drain(reason)

    def _accept_headers(self, call: Call, fields: dict[str, str], ends: bool) -> None:
        status = fields.get(":status", "200")
        call.headers = call.headers or fields
        if ends and "grpc-status" in fields:
            failure = None
            if (code := status_code(fields["grpc-status"])) != StatusCode.OK:
                reason = unquote(fields.get("grpc-message", "")) or code.name
                limit, name = fields.get("concord-limit", ""), fields.get("concord-error", "")
                failure = RejectedError(reason, code, self.endpoint, limit, name)
                # gRPC may omit the padding, and the decoder ignores an excess.
                failure.key = b64decode(fields.get("concord-key-bin", "") + "==")
                failure.ttl = int(ttl) if (ttl := fields.get("concord-ttl", "")).isdecimal() else None
            self.end(call, failure, call.sending)
        elif status == "413":
            self.end(call, self.error(_TOO_LARGE, StatusCode.RESOURCE_EXHAUSTED), True)
        elif ends or status != "200" or not fields.get("content-type", "").startswith("application/grpc"):
            reason = f"the response is not gRPC: it has the HTTP status {status}"
            if status in ("502", "503", "504"):
                reason = f"a proxy has no response from its member: HTTP status {status}"
            self.end(call, self.error(reason, _HTTP_CODES.get(status, StatusCode.UNKNOWN)), True)

    def _send(self) -> None:
        """Writes the requests as far as their windows permit."""
        h2 = self._h2
        for call in list(self._sending.values()):
            while size := min(len(call.unsent), max(0, h2.local_flow_control_window(call.stream))):
                size = min(size, h2.max_outbound_frame_size)
                part = bytes(call.unsent[:size])
                del call.unsent[:size]
                h2.send_data(call.stream, part, end_stream=not call.sending)
            if not call.unsent:
                del self._sending[call.stream]
        self._flush()
