"""Notices that the revisions of a watch have come to mean other changes, as after a restore."""

from dataclasses import dataclass

from .proto.etcd.rpc_pb2 import ResponseHeader


@dataclass(slots=True)
class History:
    """The reports of members. An empty or zero field is unknown."""

    revision: int = 0
    """The highest one."""
    name: str = ""
    cluster: int = 0

    def differs(self, headers: dict[str, str], header: ResponseHeader | None) -> bool:
        """Compares an answer. That of a sharded keyspace has no `header`: each shard has its own revisions."""
        if self.name and headers.get("concord-history") != self.name:
            return True
        if header is None:
            return False
        return header.revision < self.revision or (not self.name and self.cluster not in (0, header.cluster_id))

    def admit(self, headers: dict[str, str], header: ResponseHeader | None) -> bool:
        """Remembers the first answer of a connection, unless it differs."""
        if self.differs(headers, header):
            return False
        self.name = headers.get("concord-history", "")
        self.cluster, self.revision = (header.cluster_id, header.revision) if header else (0, 0)
        return True

    def reach(self, revision: int) -> None:
        self.revision = max(self.revision, revision)
