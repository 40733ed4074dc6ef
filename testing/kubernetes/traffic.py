"""Clients that write and watch through an API server, and a proxy between it and its store."""

import contextlib
import http.client
import itertools
import json
import socket
import threading
import time
from collections import namedtuple

from standin.api import ApiError
from standin.network import copy_stream
from standin.support import until

# The response to a deletion has no resource version.
Change = namedtuple("Change", "type name version")


def change(kind, item):
    return Change(kind, item["metadata"]["name"], int(item["metadata"]["resourceVersion"]))


class StoreProxy:
    """Forwards each of its ports to one member of the current store."""

    def __init__(self, ports, members):
        self._lock = threading.Lock()
        self._members = members
        self._connections = set()
        for index, port in enumerate(ports):
            listener = socket.create_server(("127.0.0.1", port), backlog=1024)
            threading.Thread(target=self._accept, args=(listener, index), daemon=True).start()

    def redirect(self, members):
        """Also closes all connections to the previous store."""
        with self._lock:
            self._members = members
            for connection in self._connections:
                with contextlib.suppress(OSError):
                    connection.shutdown(socket.SHUT_RDWR)

    def _accept(self, listener, index):
        while True:
            threading.Thread(target=self._forward, args=(listener.accept()[0], index), daemon=True).start()

    def _forward(self, client, index):
        with self._lock:
            self._connections.add(client)
            port = self._members[index]
        with client:
            with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)) as server:
                back = threading.Thread(target=copy_stream, args=(server, client), daemon=True)
                back.start()
                copy_stream(client, server)
                back.join()
            with self._lock:
                self._connections.remove(client)


class ObjectWriter(threading.Thread):
    """Creates and updates objects, and deletes every third one. After an error it continues with a new name."""

    def __init__(self, api, path, prefix, template):
        super().__init__(daemon=True)
        self.api, self.path, self.prefix, self.template = api, path, prefix, template
        self.acknowledged = []
        self.times = []
        # The error for each name whose last request has an unknown outcome.
        self.errors = {}
        self.stopped = threading.Event()

    def run(self):
        for number in itertools.count():
            if self.stopped.wait(0.15):
                return
            name = f"{self.prefix}-{number}"
            try:
                item = self.api.call("POST", self.path, self.template | {"metadata": {"name": name}})
                self._note(change("ADDED", item))
                # The update names the resource version of the creation.
                item["metadata"]["labels"] = {"updated": "yes"}
                self._note(change("MODIFIED", self.api.call("PUT", f"{self.path}/{name}", item)))
                if number % 3 == 0:
                    self.api.call("DELETE", f"{self.path}/{name}")
                    self._note(Change("DELETED", name, None))
            except ApiError as error:
                self.errors[name] = error

    def _note(self, done):
        self.acknowledged.append(done)
        self.times.append(time.monotonic())

    def proceeds(self):
        count = len(self.times)
        until("the writes continue", lambda: len(self.times) > count + 20, 120)

    def longest_pause(self, since):
        return max(after - before for before, after in itertools.pairwise(list(self.times)) if after > since)

    def check(self, stored):
        """`stored` has the resource version of each object that exists."""
        for name, last in {each.name: each for each in self.acknowledged}.items():
            if name not in self.errors:
                assert stored.get(name) == last.version, last
            elif name in stored:
                assert stored[name] >= last.version, last
            else:
                assert last.type == "MODIFIED" and int(name.rpartition("-")[2]) % 3 == 0, last


class ObjectWatch(threading.Thread):
    """One watch request. It is never repeated, so a closed watch is noticed."""

    def __init__(self, api, path):
        super().__init__(daemon=True)
        self.path = path
        listed = api.call("GET", path)
        self.initial = {each["metadata"]["name"]: int(each["metadata"]["resourceVersion"]) for each in listed["items"]}
        self.seen = []
        self.end = ""
        version = listed["metadata"]["resourceVersion"]
        self._response = api.stream(f"{path}?watch=true&timeoutSeconds=3600&resourceVersion={version}")

    def run(self):
        try:
            for line in self._response:
                event = json.loads(line)
                if event["type"] == "ERROR":
                    self.end = event["object"]["message"]
                    return
                self.seen.append(change(event["type"], event["object"]))
            self.end = "the API server has closed it"
        except (OSError, http.client.HTTPException) as error:
            self.end = repr(error)

    def state(self):
        state = dict(self.initial)
        for each in list(self.seen):
            assert (each.name in state) == (each.type != "ADDED"), f"{each} follows a missed event"
            state[each.name] = each.version
            if each.type == "DELETED":
                del state[each.name]
        return state

    def check(self, writers, stored):
        """The events lead to the objects in `stored`, and are the writes of `writers`, each of them once."""
        until(f"the watch of {self.path} is current", lambda: self.end or self.state() == stored, 30)
        assert not self.end, f"the watch of {self.path} has ended: {self.end}"
        versions = [each.version for each in self.seen]
        assert versions == sorted(set(versions))
        seen = {each._replace(version=None) if each.type == "DELETED" else each for each in self.seen}
        acknowledged = {each for writer in writers for each in writer.acknowledged}
        assert not acknowledged - seen
        assert {each.name for each in seen - acknowledged} <= {name for each in writers for name in each.errors}
