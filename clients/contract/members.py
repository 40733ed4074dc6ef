"""Servers of gRPC for answers that a real cluster gives only by chance. They work on encoded messages."""

import itertools
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import grpc

Answers = Callable[[str, Iterator[bytes], grpc.ServicerContext], Iterator[bytes]]


def field(number: int, value: int | str | bytes) -> bytes:
    """Encodes a field of a message. A later field replaces an earlier number, and is merged into an earlier message."""
    if isinstance(value, int):
        return _varint(number << 3) + _varint(value)
    data = value.encode() if isinstance(value, str) else value
    return _varint(number << 3 | 2) + _varint(len(data)) + data


def _varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + _varint(number >> 7)


def fields(message: bytes) -> dict[int, int | bytes]:
    """Decodes the numbers and the nested bytes of a message. Of a repeated field, it keeps the last value."""
    found: dict[int, int | bytes] = {}
    rest = iter(message)

    def varint(byte: int) -> int:
        return byte if byte < 128 else byte & 127 | varint(next(rest)) << 7

    for first in rest:
        tag, value = varint(first), varint(next(rest))
        found[tag >> 3] = bytes(itertools.islice(rest, value)) if tag & 7 == 2 else value
    return found


class ScriptedMember(grpc.GenericRpcHandler):
    def __init__(self, answers: Answers) -> None:
        self._answers = answers
        self._server = grpc.server(ThreadPoolExecutor(256), [self])
        self.endpoint = f"127.0.0.1:{self._server.add_insecure_port('127.0.0.1:0')}"
        self._server.start()

    def service(self, details: grpc.HandlerCallDetails) -> grpc.RpcMethodHandler:
        return grpc.stream_stream_rpc_method_handler(
            lambda requests, context: self._answers(details.method, requests, context)
        )

    def close(self) -> None:
        self._server.stop(0).wait()


def plain_answer(method: str) -> bytes:
    """A member that is healthy and has no keys."""
    return field(1, 1) if method.endswith("Health/Check") else field(1, field(3, 1))


def reject(context: grpc.ServicerContext, status: str, name: str) -> None:
    context.set_trailing_metadata([("concord-error", name)])
    context.abort(grpc.StatusCode[status], "concordkv: a scripted failure")


class PassingMember(ScriptedMember):
    """Passes calls on to a real member. A scenario can replace the hooks, which may abort the call."""

    def __init__(self, target: str) -> None:
        self.on_request: Callable[[str, grpc.ServicerContext], object] = lambda method, context: None
        self.on_headers: Callable[[str, dict[str, str], grpc.ServicerContext], object] = lambda *_: None
        self.on_response: Callable[[str, bytes, grpc.ServicerContext], object] = lambda *_: None
        self.commits: list[bytes] = []
        """The requests of `Store/Commit`."""
        self.methods: list[str] = []
        """The short names of all calls so far, such as `Range`."""
        self._channel = grpc.insecure_channel(target, [("grpc.enable_http_proxy", 0)])
        super().__init__(self._pass_on)

    def _pass_on(self, method: str, requests: Iterator[bytes], context: grpc.ServicerContext) -> Iterator[bytes]:
        self.methods.append(method.rpartition("/")[2])
        self.on_request(method, context)
        if method.endswith("/Commit"):
            self.commits.append(request := next(requests))
            requests = iter([request])
        sent = [each for each in context.invocation_metadata() if each.key != "user-agent"]
        call = self._channel.stream_stream(method)(requests, metadata=sent)
        context.add_callback(call.cancel)
        try:
            headers = dict(call.initial_metadata() or ())
            self.on_headers(method, headers, context)
            context.send_initial_metadata(list(headers.items()))
            for response in call:
                self.on_response(method, response, context)
                yield response
        except grpc.RpcError:
            context.set_trailing_metadata(call.trailing_metadata() or ())
            context.abort(call.code(), call.details())

    def take_data_calls(self) -> list[str]:
        """Returns the reads, writes, locks and grants since the last use of this method."""
        methods, self.methods = self.methods, []
        return [each for each in methods if each in ("Range", "Txn", "Put", "Read", "Lock", "Commit", "LeaseGrant")]

    def close(self) -> None:
        super().close()
        self._channel.close()


class ReversingMember(PassingMember):
    """Reverses the responses to renewals that arrive together, as the shards of a keyspace can."""

    def __init__(self, target: str) -> None:
        super().__init__(target)
        self.most_renewals_on_a_stream = 0

    def _pass_on(self, method: str, requests: Iterator[bytes], context: grpc.ServicerContext) -> Iterator[bytes]:
        responses = super()._pass_on(method, requests, context)
        if not method.endswith("/LeaseKeepAlive"):
            yield from responses
            return
        arrived: list[bytes] = []

        def read() -> None:
            with suppress(Exception):  # The client has ended the stream.
                arrived.extend(responses)

        reader = threading.Thread(target=read)
        reader.start()
        sent = 0
        while reader.is_alive() or sent < len(arrived):
            reader.join(0.1)
            together = arrived[sent:]
            yield from reversed(together)
            sent += len(together)
            self.most_renewals_on_a_stream = max(self.most_renewals_on_a_stream, sent)


class SlowWatchMember(PassingMember):
    """Passes on the requests of a watch stream in order, each after a delay."""

    delay = 0.0

    def _pass_on(self, method: str, requests: Iterator[bytes], context: grpc.ServicerContext) -> Iterator[bytes]:
        def delayed() -> Iterator[bytes]:
            with suppress(grpc.RpcError):  # The client has ended the stream.
                for request in requests:
                    time.sleep(self.delay)
                    yield request

        return super()._pass_on(method, delayed() if method.endswith("/Watch") else requests, context)


class LaggingMember(PassingMember):
    """Its first watch begins as on a member that has applied nothing yet, and its first lease renewal takes 1.5 s."""

    def __init__(self, target: str, old_history: bool = False) -> None:
        super().__init__(target)
        self.lagged = self.delayed = False

        def lag(method: str, headers: dict[str, str], _: object) -> None:
            if method.endswith("/Watch") and not self.lagged and old_history:
                headers["concord-history"] = "00000000000000ff"

        self.on_headers = lag

    def _pass_on(self, method: str, requests: Iterator[bytes], context: grpc.ServicerContext) -> Iterator[bytes]:
        lags = method.endswith("/Watch") and not self.lagged
        for answer in super()._pass_on(method, requests, context):
            if method.endswith("/LeaseKeepAlive") and not self.delayed:
                self.delayed = True
                time.sleep(1.5)
            self.lagged |= lags
            yield answer + field(1, field(3, 1)) if lags else answer
            lags = False
