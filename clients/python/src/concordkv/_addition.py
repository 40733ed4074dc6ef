"""The arguments and the arithmetic of an atomic add. The errors equal those of a member."""

import re
import unicodedata
from dataclasses import dataclass, replace

from grpc import StatusCode

from ._calls import positive
from ._errors import RejectedError

ADD_ERRORS = {
    "NOT_AN_INTEGER": "cannot add to a value that is not a decimal 64-bit integer",
    "INTEGER_OVERFLOW": "the sum does not fit into 64 bits",
    "OUT_OF_BOUNDS": "the sum would be out of bounds",
}

_LOWEST, _HIGHEST = -(2**63), 2**63 - 1
_NAMED_KEY_BYTES = 100
_UNPRINTABLE = ("Cc", "Cf", "Cn", "Co", "Zl", "Zp")


@dataclass(frozen=True)
class Addition:
    key: bytes
    delta: int
    min: int | None
    max: int | None
    lease: int = 0
    ttl: float | None = None

    def __post_init__(self) -> None:
        if self.ttl is not None and positive("ttl", self.ttl) and self.lease:
            raise ValueError("give either a lease or a ttl")
        for name, number in (("delta", self.delta), ("min", self.min), ("max", self.max)):
            if number is None and name != "delta":
                continue
            if not isinstance(number, int) or isinstance(number, bool):
                raise TypeError(f"{name} is a {type(number).__name__}: give an int")
            if not _LOWEST <= number <= _HIGHEST:
                raise ValueError(f"{name} is {number}: give a signed 64-bit integer")

    def apply(self, value: bytes) -> bytes:
        """Returns the sum as decimal text."""
        if not re.fullmatch(rb"-?[0-9]{1,19}", value) or not _LOWEST <= int(value) <= _HIGHEST:
            raise self._error("NOT_AN_INTEGER")
        if not _LOWEST <= (total := int(value) + self.delta) <= _HIGHEST:
            raise self._error("INTEGER_OVERFLOW")
        if (self.min is not None and total < self.min) or (self.max is not None and total > self.max):
            low = "" if self.min in (None, _LOWEST) else f", min {self.min}"
            high = "" if self.max in (None, _HIGHEST) else f", max {self.max}"
            raise self._error("OUT_OF_BOUNDS", f", delta {self.delta}{low}{high}")
        return b"%d" % total

    def then(self, later: Addition) -> Addition | None:
        """Returns one add that succeeds exactly if both do, or `None`. `clients/contract/adds.tsv` has the rule."""
        (low, high), (later_low, later_high) = self._bounds(), later._bounds()
        # A missing bound moves only if the later delta could undo an overflow of the first sum.
        low += later.delta if low != _LOWEST or self.delta < 0 < later.delta else 0
        high += later.delta if high != _HIGHEST or self.delta > 0 > later.delta else 0
        delta = self.delta + later.delta
        if not all(_LOWEST <= each <= _HIGHEST for each in (delta, low, high)):
            return None
        low, high = max(low, later_low), min(high, later_high)
        return replace(self, delta=delta, min=low, max=high) if low <= high else None

    def _bounds(self) -> tuple[int, int]:
        return _LOWEST if self.min is None else self.min, _HIGHEST if self.max is None else self.max

    def _error(self, name: str, details: str = "") -> RejectedError:
        start = self.key[:_NAMED_KEY_BYTES]
        key = start.decode(errors="replace")
        if "\ufffd" in key or any(unicodedata.category(each) in _UNPRINTABLE for each in key):
            key = f"0x{start.hex()}"
        key += "" if start == self.key else "..."
        reason = f"concordkv: {ADD_ERRORS[name]}: key {key}{details}. Nothing was written"
        error = RejectedError(reason, StatusCode.FAILED_PRECONDITION, name=name)
        error.key = self.key if name == "OUT_OF_BOUNDS" else b""
        return error
