"""An error of HTTP/2 is a cut connection, whatever status a gRPC library makes of its code."""

import pytest

from relays import ResettingRelay
from servers import ETCD, only_concordkv, unknown_with_etcd

# Those of RFC 9113, and one that it does not define.
CODES = [*range(14), 99]
REFUSED_STREAM = 7


@pytest.fixture(params=["RST_STREAM", "GOAWAY", "RST_STREAM after headers", "GOAWAY after headers"])
def relay(request, server, stop_later):
    frame, _, place = request.param.partition(" ")
    return stop_later(ResettingRelay(server.endpoint, frame, passes_headers=bool(place)))


def each_code(do, relay, name, codes=CODES):
    """Yields a new client, and a key whose next call ends with the next code."""
    for count, code in enumerate(codes, 1):
        client, key = do.open(relay.endpoint), f"{name}/{code}/"
        relay.code, relay.marker = code, key.encode()
        yield client, key
        assert relay.resets == count, code
        do.close_handles()


def test_a_put_applies_once(do, server, relay, name):
    # gRPC itself sends a refused stream again, and etcd does not recognize the copy.
    for client, key in each_code(do, relay, name, [code for code in CODES if not ETCD or code != REFUSED_STREAM]):
        with unknown_with_etcd():
            do("put", client, key, 1)
        assert [pair["version"] for pair in server.pairs(key)] == ["1"], key


@only_concordkv
def test_an_add_applies_once(do, server, relay, name):
    for client, key in each_code(do, relay, name):
        assert (do("add", client, key, 5), server.contents(key)) == (["5"], [f"{key}=5"])


def test_a_read_is_repeated(do, relay, name):
    for client, key in each_code(do, relay, name):
        assert do("get", client, key) == []


def test_a_watch_is_opened_again(do, server, relay, name):
    for client, key in each_code(do, relay, name):
        watch = do.new("watch", client, key)
        server.put(key, 1)
        assert do.events(watch, 1) == [f"put:{key}=1"]
