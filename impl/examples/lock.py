#!/usr/bin/env python3
"""A lock and the election of a leader, with the locks of redis-py as they are.

    pip install redis
    python lock.py 127.0.0.1:6379      # any server whose configuration has `redis`

A lock is lost when its holder does not renew it in time, and no holder can know that it was not asleep for too long. So a leader
also draws a token: a later leader has a higher one, and what the lock protects refuses lower tokens than it has seen.
"""

import sys
import time
import uuid

import redis
from redis.exceptions import LockNotOwnedError, WatchError

TERM = 0.5  # seconds that a leader may go without renewing its lock
PREFIX = f"example-{uuid.uuid4()}/"  # so that this run touches no other key of the store


def draw_token(store, lock):
    """The next number, if the lock is still this one's when it is drawn."""
    with store.pipeline() as pipeline:
        pipeline.watch(lock.name)
        if not lock.owned():
            return None
        pipeline.multi()
        pipeline.incr(PREFIX + "token")
        try:
            return pipeline.execute()[0]
        except WatchError:
            return None


def main(store):
    with store.lock(PREFIX + "door", timeout=10):
        print("nobody else is at the door")

    ann = store.lock(PREFIX + "leader", timeout=TERM)
    bob = store.lock(PREFIX + "leader", timeout=TERM)
    assert ann.acquire()
    old = draw_token(store, ann)
    assert old and not bob.acquire(blocking=False)
    for _ in range(3):  # As long as she does this, nobody else leads.
        time.sleep(TERM / 5)
        ann.reacquire()
    print(f"Ann leads with token {old}, and falls asleep")

    assert bob.acquire()
    new = draw_token(store, bob)
    print(f"Bob leads with token {new}: Ann did not renew the lock for a term")

    assert old < new and draw_token(store, ann) is None
    try:
        ann.reacquire()
        raise AssertionError("Ann has a lock that is Bob's")
    except LockNotOwnedError:
        print("Ann learns that she lost the lock")
    bob.release()


if __name__ == "__main__":
    host, port = (sys.argv[1] if len(sys.argv) > 1 else "127.0.0.1:6379").rsplit(":", 1)
    with redis.Redis(host, int(port)) as connection:
        try:
            main(connection)
        finally:
            connection.delete(PREFIX + "token")  # The locks expire.
