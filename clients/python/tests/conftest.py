import subprocess
from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import pytest
from servers import PATIENCE, ROOT, running

from concordkv import AsyncClient, Client, Tls
from concordkv.proto.etcd import rpc_pb2
from concordkv.proto.etcd.rpc import Auth


@pytest.fixture(scope="session")
def endpoints(tmp_path_factory: pytest.TempPathFactory) -> Iterator[list[str]]:
    with running(3, tmp_path_factory.mktemp("cluster")) as nodes:
        for node in nodes:
            node.await_service()
        yield [node.endpoint for node in nodes]


@pytest.fixture
async def client(endpoints: list[str]) -> AsyncIterator[AsyncClient]:
    async with AsyncClient(endpoints, timeout=PATIENCE) as client:
        yield client


@pytest.fixture(scope="session")
def certificates(tmp_path_factory: pytest.TempPathFactory) -> Path:
    directory = tmp_path_factory.mktemp("secure")
    subprocess.run([ROOT / "clients/make-certificates.sh", directory], check=True)
    return directory


@pytest.fixture(scope="session")
def tls(certificates: Path) -> Tls:
    return Tls(ca=certificates / "ca.pem", cert=certificates / "client.pem", key=certificates / "client.key")


@pytest.fixture(scope="session")
def secure(certificates: Path, tls: Tls) -> Iterator[str]:
    """The endpoint of a server with TLS. Its users `root` and `app` have all rights and the password `secret`."""
    files = {"cert-file": "server.pem", "key-file": "server.key", "trusted-ca-file": "ca.pem"}
    flags = [f"--{flag}={certificates / name}" for flag, name in files.items()]
    with running(1, certificates, "https", "--client-cert-auth", "--bcrypt-cost=4", *flags) as (node,):
        node.await_service(tls=tls)
        with Client(node.endpoint, tls=tls, timeout=PATIENCE) as client:
            client.call(Auth.RoleAdd, rpc_pb2.AuthRoleAddRequest(name="root"))
            for user in ("root", "app"):
                client.call(Auth.UserAdd, rpc_pb2.AuthUserAddRequest(name=user, password="secret"))
                client.call(Auth.UserGrantRole, rpc_pb2.AuthUserGrantRoleRequest(user=user, role="root"))
            client.call(Auth.AuthEnable, rpc_pb2.AuthEnableRequest())
        yield node.endpoint
