"""Objects that `async with` closes."""

from abc import ABC, abstractmethod
from collections.abc import Coroutine, Generator
from typing import Any, Self


class Resource(ABC):
    @abstractmethod
    async def close(self) -> None: ...

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *failure: object) -> None:
        await self.close()


class Opening[R: Resource]:
    """A resource to enter with `async with`, or to `await` and close later."""

    def __init__(self, opening: Coroutine[Any, Any, R]) -> None:
        self._opening = opening

    def __await__(self) -> Generator[Any, None, R]:
        return self._opening.__await__()

    async def __aenter__(self) -> R:
        self._resource = await self._opening
        return self._resource

    async def __aexit__(self, *failure: object) -> None:
        await self._resource.__aexit__(*failure)
