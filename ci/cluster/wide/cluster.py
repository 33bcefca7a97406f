"""Three servers with keys: 0 and 1 at the near end of a link, and 2 at its far end."""

import json
import socket
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable
from contextlib import AbstractContextManager, closing, nullcontext, suppress
from http.client import HTTPConnection
from pathlib import Path

from link import FAR, NEAR, Link

REDIS_PORT, PAGE_PORT = 6000, 8000


def until(what: str, holds: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 120
    while time.monotonic() < deadline:
        with suppress(OSError, subprocess.CalledProcessError):
            if holds():
                return
        time.sleep(0.05)
    raise SystemExit(f"error: never: {what}")


class Cluster:
    def __init__(self, link: Link, program: str, snapshot_bytes: int) -> None:
        self.link, self.program = link, program
        self.directory = tempfile.TemporaryDirectory(dir="/dev/shm")
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        self.run("keygen", "--secret", "secret")
        *keys, own = (self.run("keygen", f"{name}.key").strip() for name in [0, 1, 2, "ann"])
        shared = f"""
            servers = ["{NEAR}:7000", "{NEAR}:7001", "{FAR}:7002"]
            server_keys = {json.dumps(keys)}
            secret = "secret"
            clients = [{{ name = "ann", key = "{own}", role = "operator" }}]
        """
        self.path("ann.toml").write_text(shared + 'key = "ann.key"')
        for server in range(3):
            self.path(f"{server}.toml").write_text(f"""{shared}
                server = {server}
                key = "{server}.key"
                data = "data{server}"
                redis = "127.0.0.1:{REDIS_PORT + server}"
                page = "127.0.0.1:{PAGE_PORT + server}"
                lease_ms = 1000
                snapshot_bytes = {snapshot_bytes}
            """)
            self.run("init", "--config", f"{server}.toml")

    def close(self) -> None:
        for server in list(self.processes):
            self.stop(server)
        self.directory.cleanup()

    def path(self, name: str) -> Path:
        return Path(self.directory.name, name)

    def beside(self, server: int) -> AbstractContextManager[None]:
        return self.link.far() if server == 2 else nullcontext()

    def run(self, *words: str) -> str:
        done = subprocess.run(
            [self.program, *words], cwd=self.directory.name, capture_output=True, text=True, check=False
        )
        if done.returncode:
            raise OSError(f"{' '.join(words)}: {done.stderr}")
        return done.stdout

    def client(self, command: str, *words: str) -> str:
        return self.run(command, "--config", "ann.toml", *words)

    def start(self, server: int) -> None:
        with self.beside(server), self.path(f"{server}.log").open("a") as log:
            self.processes[server] = subprocess.Popen(
                [self.program, "node", "--config", self.path(f"{server}.toml")], stderr=log
            )

    def stop(self, server: int) -> None:
        self.processes[server].terminate()
        self.processes.pop(server).wait()

    def metric(self, server: int, name: str) -> float:
        with self.beside(server), closing(HTTPConnection("127.0.0.1", PAGE_PORT + server, timeout=10)) as page:
            page.request("GET", "/metrics")
            lines = page.getresponse().read().decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith(f"leasehold_{name}"))

    def elections(self) -> float:
        return sum(self.metric(server, "elections_won_total") for server in self.processes)


def write(server: int, keys: list[str], value_bytes: int) -> bool:
    """Whether a near server has acknowledged it."""
    words = [b"MSET", *(word for key in keys for word in (key.encode(), b"v" * value_bytes))]
    with suppress(OSError), socket.create_connection(("127.0.0.1", REDIS_PORT + server), timeout=30) as redis:
        redis.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words))
        return redis.recv(100) == b"+OK\r\n"
    return False


class Writer(threading.Thread):
    """Writes twenty new keys a second at whichever near server answers."""

    def __init__(self, value_bytes: int) -> None:
        super().__init__(daemon=True)
        self.value_bytes, self.is_over = value_bytes, threading.Event()
        self.keys: list[str] = []
        self.times = [time.monotonic()]
        self.start()

    def run(self) -> None:
        while not self.is_over.wait(0.05):
            key = f"w{len(self.keys)}"
            if any(write(server, [key], self.value_bytes) for server in range(2)):
                self.keys.append(key)
                self.times.append(time.monotonic())

    def stop(self) -> float:
        """Returns the longest time without an acknowledgement."""
        self.is_over.set()
        self.join()
        return max(end - begin for begin, end in zip(self.times, [*self.times[1:], time.monotonic()], strict=True))
