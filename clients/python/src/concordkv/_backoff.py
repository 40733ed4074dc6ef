"""Exponential backoff with jitter, which keeps many clients from retrying at the same time."""

import math
import random

_FIRST_SECONDS = 0.05
_MAX_SECONDS = 1


def backoff(retries: int, remaining: float = math.inf) -> float:
    """Returns the pause after this many earlier pauses. It leaves half of the `remaining` seconds for the attempt."""
    return jitter(max(_FIRST_SECONDS, min(_FIRST_SECONDS * (1 << min(retries, 10)), _MAX_SECONDS, remaining / 2)))


def jitter(seconds: float) -> float:
    return random.uniform(seconds / 2, seconds)
