"""Python's libraries, each in its main use, at the port of a server."""

import asyncio
import sys

import aiocache
import dogpile.cache
import flask
import flask_caching
import flask_session
import redis
import redlock
from django.conf import settings

port = int(sys.argv[1])
url, store = f"redis://127.0.0.1:{port}/0", redis.Redis(port=port)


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
    settings.configure(CACHES={"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": url}})
    from django.core.cache import cache

    cache.set_many({"a": 1, "b": [2]}, 60)
    assert cache.incr("a") == 2 and not cache.add("a", 0) and cache.touch("b", 100)
    assert cache.get_many(["a", "b"]) == {"a": 2, "b": [2]}
    cache.clear()
    assert store.dbsize() == 0


for use in (redis_py, redlock_py, flask_sessions, flask_cache, dogpile_cache, aio_cache, django_cache):
    use()
    print("works:", use.__name__)
