"""The description of a gRPC method."""

from dataclasses import dataclass
from typing import Generic, TypeVar

from google.protobuf.message import Message

Q = TypeVar("Q", bound=Message)
A = TypeVar("A", bound=Message)


@dataclass(frozen=True)
class Method(Generic[Q, A]):
    """A method with the types of its messages. The modules of `concordkv.proto` have one for each call."""

    path: str
    request: type[Q]
    response: type[A]

    @property
    def name(self) -> str:
        return self.path.rpartition("/")[2]
