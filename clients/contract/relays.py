"""Programs between a client and its server."""

import math
import socket
import threading
from contextlib import suppress


class Relay:
    """Passes the bytes of each connection on to `target`. Without a target, it closes new connections."""

    def __init__(self, target: str | None) -> None:
        self.target = target
        self.silent = False
        """Whether the answers of the server are dropped."""
        self.silence_at: bytes | None = None
        """A request with these bytes passes, and then the relay is silent."""
        self.connections = 0
        self._sockets: list[socket.socket] = []
        self._lock = threading.Lock()
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.endpoint = f"127.0.0.1:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def lead_to(self, target: str | None) -> None:
        """Ends the present connections. New ones go to `target`."""
        with self._lock:
            self.target = target
            while self._sockets:
                _shut(self._sockets.pop())
            self.silent, self.silence_at = False, None

    def close(self) -> None:
        self.lead_to(None)
        _shut(self._listener)
        self._listener.close()

    def _accept(self) -> None:
        with suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(self._listener.accept()[0],), daemon=True).start()

    def _greet(self, client: socket.socket) -> None:
        """Reads the bytes that are meant for the relay."""

    def _serve(self, client: socket.socket) -> None:
        with client, socket.socket() as server, suppress(OSError):
            self._greet(client)
            with self._lock:
                if not self.target:
                    return
                server.connect(("127.0.0.1", int(self.target.rpartition(":")[2])))
                self._sockets += [client, server]
                self.connections += 1
            for each in (client, server):
                each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=self._copy, args=(server, client, True), daemon=True).start()
            self._copy(client, server, False)

    def _copy(self, source: socket.socket, sink: socket.socket, answers: bool) -> None:
        with suppress(OSError):
            while data := source.recv(65536):
                if not answers and self.silence_at and self.silence_at in data:
                    self.silent = True
                if not (answers and self.silent):
                    sink.sendall(data)
        _shut(sink)


class StatusLosingRelay(Relay):
    """Ends the next call with `marker` in its request without a status, as a proxy that loses trailers."""

    marker: bytes | None = None
    lost = 0
    _stream = b""

    def _copy(self, source: socket.socket, sink: socket.socket, answers: bool) -> None:
        data, headers, end_stream, preface_bytes = 0, 1, 1, 24
        with suppress(OSError), source.makefile("rb") as frames:
            sink.sendall(b"" if answers else frames.read(preface_bytes))
            while len(head := frames.read(9)) == 9:
                payload, kind, stream = frames.read(int.from_bytes(head[:3], "big")), head[3], head[5:]
                if not answers and self.marker and self.marker in payload:
                    self.marker, self._stream = None, stream
                elif answers and kind == headers and head[4] & end_stream and stream == self._stream:
                    # An earlier call has put these trailers into the table of HPACK, so they can be dropped.
                    head, payload, self._stream = bytes([0, 0, 0, data, end_stream]) + stream, b"", b""
                    self.lost += 1
                sink.sendall(head + payload)
        _shut(sink)


class CuttingRelay(Relay):
    """Ends the connection of every `interval`-th call with `marker` in its request, at most `limit` times.

    The server completes the call and the client gets nothing of its response, unless the relay `loses_requests`.
    """

    def __init__(
        self, target: str, marker: str, interval: int = 1, limit: float = math.inf, loses_requests: bool = False
    ) -> None:
        self._marker, self._interval, self._limit = marker.encode(), interval, limit
        self._loses_requests = loses_requests
        self._calls = 0
        self._streams: dict[socket.socket, bytes] = {}
        self.cuts = 0
        super().__init__(target)

    def _selects(self, payload: bytes) -> bool:
        with self._lock:
            self._calls += self._marker in payload
            selected = self._marker in payload and self._calls % self._interval == 0 and self.cuts < self._limit
            self.cuts += selected
            return selected

    def _copy(self, source: socket.socket, sink: socket.socket, answers: bool) -> None:
        data, headers, end_stream, preface_bytes, withholds = 0, 1, 1, 24, False
        with suppress(OSError), source.makefile("rb") as frames:
            sink.sendall(b"" if answers else frames.read(preface_bytes))
            while len(head := frames.read(9)) == 9:
                payload, kind, stream = frames.read(int.from_bytes(head[:3], "big")), head[3], head[5:]
                if not answers and kind == data and source not in self._streams and self._selects(payload):
                    if self._loses_requests:
                        break
                    self._streams[source] = stream
                elif answers and stream == self._streams.get(sink):
                    withholds = True
                    if kind == headers and head[4] & end_stream:
                        break
                if not withholds:
                    sink.sendall(head + payload)
        _shut(sink)
        _shut(source)


class ResettingRelay(Relay):
    """Replaces the first response message of the next call with `marker` in its request by an error of HTTP/2.

    The frame is `RST_STREAM`, or a `GOAWAY` that includes the stream and ends the connection.
    """

    def __init__(self, target: str, frame: str, passes_headers: bool) -> None:
        self._frame, self._passes_headers = frame, passes_headers
        self.marker: bytes | None = None
        self.code = 0
        self.resets = 0
        self._streams: dict[socket.socket, bytes] = {}
        super().__init__(target)

    def _error(self, stream: bytes) -> bytes:
        rst_stream, goaway, code = 3, 7, self.code.to_bytes(4)
        if self._frame == "RST_STREAM":
            return bytes([0, 0, 4, rst_stream, 0]) + stream + code
        return bytes([0, 0, 8, goaway, 0, 0, 0, 0, 0]) + stream + code

    def _copy(self, source: socket.socket, sink: socket.socket, answers: bool) -> None:
        data, settings, preface_bytes, ended = 0, 4, 24, False
        with suppress(OSError), source.makefile("rb") as frames:
            sink.sendall(b"" if answers else frames.read(preface_bytes))
            while len(head := frames.read(9)) == 9:
                payload, kind, stream = frames.read(int.from_bytes(head[:3], "big")), head[3], head[5:]
                if not answers and kind == settings and payload:
                    # Without a table of HPACK, the headers of one response can be dropped.
                    payload += bytes([0, 1, 0, 0, 0, 0])
                    head = len(payload).to_bytes(3) + head[3:]
                elif not answers and kind == data and self.marker and self.marker in payload:
                    self.marker, self._streams[source] = None, stream
                elif answers and stream == self._streams.get(sink):
                    if kind == data and not ended:
                        self.resets, ended = self.resets + 1, True
                        sink.sendall(self._error(stream))
                        if self._frame == "GOAWAY":
                            sink.shutdown(socket.SHUT_WR)  # a closed socket could discard the frame
                            return
                    if ended or not self._passes_headers:
                        continue
                sink.sendall(head + payload)
        _shut(sink)


class HttpProxy(Relay):
    """Accepts `CONNECT` for its target only."""

    def _greet(self, client: socket.socket) -> None:
        head = b""
        while not head.endswith(b"\r\n\r\n") and (byte := client.recv(1)):
            head += byte
        if not head.startswith(f"CONNECT {self.target} HTTP/1.".encode()):
            client.sendall(b"HTTP/1.1 403 Forbidden\r\n\r\n")
            raise ConnectionError(head)
        client.sendall(b"HTTP/1.1 200 OK\r\n\r\n")


def _shut(connection: socket.socket) -> None:
    with suppress(OSError):
        connection.shutdown(socket.SHUT_RDWR)
