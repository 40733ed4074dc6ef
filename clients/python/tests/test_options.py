from pathlib import Path

import pytest
from servers import PATIENCE

from concordkv import Client, RejectedError, Tls, UnreachableError
from concordkv._member import Generations
from concordkv._options import parse_endpoints
from concordkv.proto.etcd import rpc, rpc_pb2


def test_a_cluster_without_a_generation_is_outdated_after_a_primary() -> None:
    seen = Generations()
    assert not any(seen.is_outdated(header) for header in ("", "0", "", "2", "0", "2"))
    assert seen.is_outdated("")


def test_endpoints_have_many_forms() -> None:
    parsed = parse_endpoints(" my_host, HTTPS://[::1]:80/\r\nhttp://b:1,,unix:///run/kv", tls=False)
    assert [(each.host, each.port, each.path, each.secure) for each in parsed] == [
        ("my_host", 2379, "", True),
        ("::1", 80, "", True),
        ("b", 1, "", False),
        ("", 0, "/run/kv", False),
    ]


@pytest.mark.parametrize("text", ["", "ftp://a", "a:0", "a:99999", "a:x", ":1", "'a'", "unix://"])
def test_a_bad_endpoint_is_refused(text: str) -> None:
    with pytest.raises(ValueError, match="endpoint"):
        parse_endpoints(text, tls=False)


def test_bad_options_are_named(certificates: Path) -> None:
    with pytest.raises(TypeError, match="no option key_space"):
        Client(key_space="a")  # type: ignore[call-arg]
    with pytest.raises(ValueError, match="both user and password"):
        Client(user="app")
    with pytest.raises(ValueError, match="lower-case"):
        Client(keyspace="Team A")
    with pytest.raises(ValueError, match="matching key"):
        Client(tls=Tls(cert=certificates / "client.pem", key=certificates / "server.key"))


def test_a_refused_token_causes_a_new_login(secure: str, tls: Tls) -> None:
    passwords = ["secret"] * 3
    change = rpc_pb2.AuthUserChangePasswordRequest(name="app", password="secret")  # ends the tokens of the user
    with Client(secure, tls=tls, user="app", password=passwords.pop, timeout=PATIENCE) as client:
        client.call(rpc.Auth.UserChangePassword, change)
        revision = client.put("login", "1")
        client.call(rpc.Auth.UserChangePassword, change)
        with client.watch("login", after=revision - 1) as watch:
            assert next(watch)[0].pair.version == 1
    assert passwords == []


def test_a_wrong_password_and_an_unknown_authority_fail(secure: str, tls: Tls) -> None:
    with Client(secure, tls=tls, user="app", password="x") as client, pytest.raises(RejectedError, match="password"):
        client.get("key")
    with Client(secure) as client, pytest.raises(UnreachableError, match="CERTIFICATE_VERIFY_FAILED"):
        client.get("key")


def test_a_cluster_without_users_admits_a_client_with_one(endpoints: list[str]) -> None:
    with Client(endpoints, user="app", password="secret", timeout=PATIENCE) as client:
        assert client.get("nothing") is None
