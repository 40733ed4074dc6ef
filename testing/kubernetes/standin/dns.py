"""The cache of the cluster's DNS server."""

_CACHE_SECONDS = 30
_NEGATIVE_SECONDS = 5


class DnsCache:
    """Behaves as if each name were queried all the time: its addresses are read again only when they expire."""

    def __init__(self) -> None:
        self._entries: dict[str, tuple[float, list[str]]] = {}

    def resolve(self, records: dict[str, list[str]], now: float) -> dict[str, list[str]]:
        """Returns the cached addresses of all names, given the current ones."""
        for name in records.keys() | self._entries.keys():
            expiry, _ = self._entries.setdefault(name, (now + _NEGATIVE_SECONDS, []))
            if now >= expiry:
                addresses = records.get(name, [])
                self._entries[name] = (now + (_CACHE_SECONDS if addresses else _NEGATIVE_SECONDS), addresses)
        return {name: addresses for name, (_, addresses) in self._entries.items()}
