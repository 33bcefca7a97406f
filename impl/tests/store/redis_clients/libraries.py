"""Python's libraries, each in its main use, at the port of a server."""

import asyncio
import sys
from concurrent.futures import ThreadPoolExecutor

import aiocache
import dogpile.cache
import flask
import flask_caching
import flask_session
import pottery
import redis
import redlock
from django.conf import settings
from django.core.cache import caches

port = int(sys.argv[1])
url, store = f"redis://127.0.0.1:{port}/0", redis.Redis(port=port)
backends = {"default": "django.core.cache.backends.redis.RedisCache", "django-redis": "django_redis.cache.RedisCache"}
settings.configure(CACHES={name: {"BACKEND": backend, "LOCATION": url} for name, backend in backends.items()})


def redis_py():
    for protocol in (2, 3):
        assert redis.Redis(port=port, protocol=protocol).config_get("appendonly") == {"appendonly": "yes"}
    store.set("long", "x" * 1000, ex=100)
    assert store.info()["db0"]["expires"] >= 1 and store.info()["role"] == "master"
    assert store.command_count() == len(store.command())
    pipeline = store.pipeline(transaction=False)  # It sends everything before it reads anything.
    for _ in range(10_000):
        pipeline.set("long", "x" * 1000, get=True)
    assert pipeline.execute() == [b"x" * 1000] * 10_000


def redlock_py():
    manager = redlock.Redlock([url], retry_count=1)
    held = manager.lock("redlock", 60_000)
    assert held and not manager.lock("redlock", 60_000)
    manager.unlock(held)
    assert manager.lock("redlock", 60_000)


def flask_sessions():
    app = flask.Flask(__name__)
    app.config.update(SESSION_TYPE="redis", SESSION_REDIS=store)
    flask_session.Session(app)

    @app.get("/")
    def visit():
        flask.session["visits"] = flask.session.get("visits", 0) + 1
        return str(flask.session["visits"])

    browser = app.test_client()
    assert [browser.get("/").text for _ in range(3)] == ["1", "2", "3"]
    assert store.ttl(store.keys("session:*")[0]) > 0


def flask_cache():
    cache = flask_caching.Cache(flask.Flask(__name__), config={"CACHE_TYPE": "RedisCache", "CACHE_REDIS_URL": url})
    assert cache.set("a", [1], timeout=60) and cache.add("b", 2) and not cache.add("b", 3)
    assert cache.get_many("a", "b") == [[1], 2]
    assert cache.clear() and cache.get("a") is None


def dogpile_cache():
    arguments = {"url": url, "redis_expiration_time": 60, "distributed_lock": True, "thread_local_lock": False}
    region = dogpile.cache.make_region().configure("dogpile.cache.redis", arguments=arguments)
    assert [region.get_or_create("dogpile", lambda: value) for value in (1, 2)] == [1, 1]
    assert store.ttl("dogpile") > 0


def aio_cache():
    async def use():
        cache = aiocache.Cache(aiocache.Cache.REDIS, port=port, namespace="aio")
        assert await cache.set("a", 1, ttl=60) and await cache.set("b", 2, ttl=60.5)
        assert await cache.multi_get(["a", "b"]) == [1, 2] and await cache.increment("a") == 2
        assert await cache.delete("a") == 1
        await cache.close()

    asyncio.run(use())


def django_cache():
    cache = caches["default"]
    cache.set_many({"a": 1, "b": [2]}, 60)
    assert cache.incr("a") == 2 and not cache.add("a", 0) and cache.touch("b", 100)
    assert cache.get_many(["a", "b"]) == {"a": 2, "b": [2]}
    cache.clear()
    assert store.dbsize() == 0


def django_redis():
    cache = caches["django-redis"]
    cache.set("hits", 0, 100)
    with ThreadPoolExecutor(8) as pool:
        for options in ({}, {"ignore_key_check": True}):
            before = cache.get("hits")
            sums = pool.map(lambda _: cache.incr("hits", **options), range(200))
            assert sorted(sums) == list(range(before + 1, before + 201))
    assert cache.decr("hits", 401) == -1 and 0 < cache.ttl("hits") <= 100
    try:
        cache.incr("missing")
        raise AssertionError("a missing key was counted")
    except ValueError:
        assert cache.incr("missing", 3, ignore_key_check=True) == 3
    cache.set("big", 2**63 - 1)
    assert [cache.incr("big") for _ in range(2)] == [2**63, 2**63 + 1]


def pottery_lock():
    ann, bob = (pottery.Redlock(key="pottery", masters={store}, auto_release_time=60) for _ in range(2))
    assert not ann.locked() and ann.acquire() and not bob.acquire(blocking=False)
    assert 0 < ann.locked() <= 60 and not bob.locked()
    store.expire(ann.key, 10)
    ann.extend()
    assert ann.locked() > 10
    ann.release()
    assert not ann.locked() and bob.acquire(blocking=False)
    bob.release()


caching = (flask_cache, dogpile_cache, aio_cache, django_cache, django_redis)
for use in (redis_py, redlock_py, pottery_lock, flask_sessions, *caching):
    use()
    print("works:", use.__name__)
