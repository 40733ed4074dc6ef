"""Checked writes, which continue during an event."""

import contextlib
import itertools
import threading
import time

from concordkv import ConcordError, prefix

from standin.support import IS_SAMPLE


class Writer(threading.Thread):
    """Puts new keys one after the other, and remembers each acknowledged one."""

    def __init__(self, connect):
        super().__init__(daemon=True)
        self.connect = connect
        self.acknowledged = {}
        self.times = []
        self.stopped = threading.Event()

    def run(self):
        number = 0
        with self.connect() as client:
            while not self.stopped.wait(0.25 if IS_SAMPLE else 0.05):
                number += 1
                key = f"/app/{id(self)}/{number}"
                with contextlib.suppress(ConcordError):
                    self.acknowledged[key] = client.put(key, key)
                    self.times.append(time.monotonic())

    def longest_pause(self, since):
        times = [since, *(each for each in list(self.times) if each > since), time.monotonic()]
        return max(after - before for before, after in itertools.pairwise(times))

    def check(self):
        """Each acknowledged write is there, with its revision. No revision was given twice."""
        expected = dict(self.acknowledged)
        assert expected
        revisions = list(expected.values())
        assert revisions == sorted(set(revisions))
        with self.connect() as client:
            stored = {pair.text: pair.mod_revision for pair in client.with_timeout(60).scan(prefix("/app/"))}
        assert {key: stored.get(key) for key in expected} == expected
