"""redis-py outlives its server. Arguments: the CA's file or `-` for no TLS, and the servers' ports."""

import sys
import time

from redis.exceptions import RedisError
from redis.sentinel import Sentinel

ca, *ports = sys.argv[1:]
options = {"socket_timeout": 10}
if ca != "-":
    options |= {"ssl": True, "ssl_ca_certs": ca, "username": "ann", "password": "secret"}
sentinel = Sentinel([("localhost", int(port)) for port in ports], sentinel_kwargs=options, **options)
store = sentinel.master_for("leasehold")

written, failed, pause, last, killed = 0, 0, 0, None, None
while not killed:
    try:
        killed = store.get("killed")
        assert int(store.get("py") or 0) >= written, "an acknowledged write is lost"
        store.set("py", written + 1)
    except RedisError as error:
        print(repr(error), file=sys.stderr)
        failed, killed = failed + 1, None
        assert failed < 30
        time.sleep(0.5)
        continue
    written += 1
    if last is None:
        print(sentinel.discover_master("leasehold")[1], flush=True)
    pause, last = max(pause, time.monotonic() - (last or time.monotonic())), time.monotonic()
    time.sleep(0.02)
print(f"redis-py: {failed} failed commands, longest pause {pause:.1f} s")
