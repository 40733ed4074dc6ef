"""Increments a key under a lock until the key "stop" exists."""

import sys

from concordkv import Client, ConcordError, LeaseLostError, Put


def increment(client: Client) -> str:
    with client.lock("locks/counter") as lock:
        last = client.get("counter")
        number = str(int(last.text) + 1 if last else 1)
        if not client.batch([Put("counter", number)], when=[lock.guard]):
            raise LeaseLostError("another program has the lock")
        return number


with Client(sys.argv[1:]) as client, client.watch("counter") as watch:
    while True:
        try:
            if client.get("stop"):
                break
            number = increment(client)
        except ConcordError as error:
            print("the round is repeated:", error, file=sys.stderr)
            continue
        while number not in [event.pair.text for event in next(watch)]:
            pass
        print(number, flush=True)
