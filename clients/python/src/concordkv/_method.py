"""The description of a gRPC method."""

from dataclasses import dataclass

from google.protobuf.message import Message


@dataclass(frozen=True)
class Method[Q: Message, A: Message]:
    """A method with the types of its messages. The modules of `concordkv.proto` have one for each call."""

    path: str
    request: type[Q]
    response: type[A]

    @property
    def name(self) -> str:
        return self.path.rpartition("/")[2]
