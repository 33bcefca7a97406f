"""Locks and WATCH of redis-py, at the ports of two servers."""

import sys
import time

import redis
from redis.exceptions import LockError

ann, bob = (redis.Redis(port=int(port), decode_responses=True) for port in sys.argv[1:])
held = ann.lock("lock", timeout=10)
assert held.acquire(blocking=False)
assert not bob.lock("lock", timeout=10).acquire(blocking=False), "it was taken"
held.extend(5)
held.release()
brief = bob.lock("lock", timeout=0.5)
assert brief.acquire(blocking=False)
assert ann.lock("lock", timeout=10).acquire(blocking_timeout=10), "it did not expire"
try:
    brief.release()
    sys.exit("somebody else's lock was given back")
except LockError:
    pass

ann.set("counter", 1)
with bob.pipeline() as pipeline:  # WATCH: nobody may come between reading and writing.
    pipeline.watch("counter")
    value = int(pipeline.get("counter"))
    ann.incr("counter")
    pipeline.multi()
    pipeline.set("counter", value)
    try:
        pipeline.execute()
        sys.exit("an update was lost")
    except redis.WatchError:
        pass
