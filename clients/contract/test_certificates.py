"""Trust anchors, renewed files, and the advice after a failure of TLS."""

import shutil
from contextlib import suppress
from types import SimpleNamespace

import pytest

from certificates import Certificate, TlsRelay
from driver import ClientError, eventually


@pytest.fixture(scope="module")
def pki(tmp_path_factory):
    """A root with the intermediate CAs `ours` and `theirs`. The client certificates come from `clients`."""
    directory, made = tmp_path_factory.mktemp("certificates"), {}
    for name, issuer in {"root": None, "ours": "root", "theirs": "root", "clients": None}.items():
        made[name] = Certificate(directory, name, made.get(issuer), authority=True)
    for name, issuer in {"member": "ours", "stranger": "theirs", "first": "clients", "second": "clients"}.items():
        made[name] = Certificate(directory, name, made[issuer])
    return SimpleNamespace(**made)


@pytest.fixture
def files(pki, tmp_path):
    """The options of a client, with copies that a scenario can replace."""
    originals = {"ca": pki.ours.pem, "cert": pki.first.pem, "key": pki.first.key}
    return {option: shutil.copy(path, tmp_path / f"{option}.pem") for option, path in originals.items()}


@pytest.fixture
def door(pki, server, stop_later):
    return stop_later(TlsRelay(server.endpoint, pki.member, pki.clients))


def reconnected(do, client, door):
    """Ends all connections, and returns the names in the client certificates of the next ones."""
    member = door.target
    door.lead_to(None)
    door.clients.clear()
    door.lead_to(member)
    with suppress(ClientError):
        do("get", client, "k")
        return set(door.clients)
    return set()


def connect(do, door, files):
    client = do.open(door.url, **files)
    do("get", client, "k")
    assert set(door.clients) == {"first"}
    return client


def require_advice(do, door, **options):
    with pytest.raises(ClientError) as failed:
        do("get", do.open(door.url, timeout=4000, **options), "k")
    assert failed.value.kind == "unreachable", failed.value
    advice = ("--cacert", "--cert", "Check the certificates", "Config.TLS", "Tls::ca_file", "Tls::cert_file")
    assert any(each in failed.value.message for each in advice), failed.value
    assert "need https" not in failed.value.message


@pytest.mark.parametrize("anchor", ["root", "ours"])
def test_a_root_or_an_intermediate_ca_is_the_anchor(do, pki, server, stop_later, name, anchor):
    door = stop_later(TlsRelay(server.endpoint, pki.member))

    def written():
        with suppress(ClientError):  # the first handshake of a process can outlast its dial timeout
            do("put", do.open(door.url, ca=getattr(pki, anchor).pem), name, 1)
        return server.contents(name)

    eventually(written, [f"{name}=1"])


def test_an_intermediate_ca_does_not_admit_its_siblings(do, pki, server, stop_later):
    require_advice(do, stop_later(TlsRelay(server.endpoint, pki.stranger)), ca=pki.ours.pem)


def test_a_missing_client_certificate_gets_advice(do, pki, door):
    require_advice(do, door, ca=pki.ours.pem)


def test_a_rejected_client_certificate_gets_advice(do, pki, door):
    require_advice(do, door, ca=pki.ours.pem, cert=pki.stranger.pem, key=pki.stranger.key)


def test_new_connections_use_a_renewed_certificate(do, pki, door, files):
    client = connect(do, door, files)
    shutil.copy(pki.second.pem, files["cert"])
    shutil.copy(pki.second.key, files["key"])
    eventually(lambda: reconnected(do, client, door), {"second"})


def test_new_connections_use_a_renewed_ca(do, pki, door, files):
    client = connect(do, door, files)
    shutil.copy(pki.theirs.pem, files["ca"])
    door.own = pki.stranger
    eventually(lambda: reconnected(do, client, door), {"first"})


@pytest.mark.parametrize("damage", ["missing", "empty", "cut", "replaced alone"])
@pytest.mark.parametrize("option", ["ca", "cert", "key"])
def test_unusable_files_leave_the_previous_ones_in_use(do, pki, door, files, option, damage):
    if (option, damage) == ("ca", "replaced alone"):
        pytest.skip("a CA file has no second part")
    client, file = connect(do, door, files), files[option]
    renewed = {"ca": pki.ours.pem, "cert": pki.second.pem, "key": pki.second.key}
    if damage == "missing":
        file.unlink()
    else:
        file.write_bytes(renewed[option].read_bytes()[: {"empty": 0, "cut": 100}.get(damage)])
    eventually(lambda: reconnected(do, client, door), {"first"})
    for each, path in renewed.items():
        shutil.copy(path, files[each])
    eventually(lambda: reconnected(do, client, door), {"second"})
