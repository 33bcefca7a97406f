"""Two network namespaces and a long-distance link. Not every kernel has netem, so a process plays the router."""

import ctypes
import fcntl
import multiprocessing
import os
import random
import select
import struct
import subprocess
import time
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass

NEAR, FAR = "10.8.0.1", "10.8.0.2"
QUEUE_SECONDS = 0.1
CLONE_NEWNET, TUNSETIFF, IFF_TUN_NO_PI = 0x40000000, 0x400454CA, 0x1001
LIBC = ctypes.CDLL(None, use_errno=True)


@dataclass(frozen=True)
class Shape:
    mbit: float
    round_trip_ms: float
    loss: float = 0

    def __str__(self) -> str:
        return f"{self.mbit:g} Mbit/s, {self.round_trip_ms:g} ms" + (
            f", {100 * self.loss:g} % loss" if self.loss else ""
        )


def check(result: int) -> None:
    if result:
        raise OSError(ctypes.get_errno(), "no network namespace; only root may have one")


def new_host(address: str) -> tuple[int, int]:
    """Moves this thread to a new namespace. Returns that, and the device through which its packets pass."""
    check(LIBC.unshare(CLONE_NEWNET))
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"wide", IFF_TUN_NO_PI))
    steps = f"link set lo up\nlink set wide up txqueuelen 10000\naddress add {address}/24 dev wide"
    subprocess.run(["ip", "-batch", "-"], input=steps, text=True, check=True)
    return os.open("/proc/thread-self/ns/net", os.O_RDONLY), device


class Link:
    """The thread that makes one is at its near end from then on."""

    def __init__(self, shape: Shape) -> None:
        self._far, far_device = new_host(FAR)
        self._near, near_device = new_host(NEAR)
        context = multiprocessing.get_context("fork")
        self._offered = context.RawArray("q", 2)
        self._router = context.Process(target=self._route, args=(shape, [near_device, far_device]), daemon=True)
        self._router.start()

    def close(self) -> None:
        self._router.kill()

    def offered(self) -> int:
        """The bytes that the near end has sent, with the headers of IP."""
        return int(self._offered[0])

    @contextmanager
    def far(self) -> Iterator[None]:
        """Sockets and processes that are made within are at the far end."""
        check(LIBC.setns(self._far, CLONE_NEWNET))
        try:
            yield
        finally:
            check(LIBC.setns(self._near, CLONE_NEWNET))

    def _route(self, shape: Shape, devices: list[int]) -> None:
        flying: list[deque[tuple[float, bytes]]] = [deque(), deque()]
        free_at = [0.0, 0.0]
        while True:
            due = min((packets[0][0] for packets in flying if packets), default=time.monotonic() + 1)
            ready, _, _ = select.select(devices, [], [], max(0, due - time.monotonic()))
            now = time.monotonic()
            for side, packets in enumerate(flying):
                while packets and packets[0][0] <= now:
                    os.write(devices[1 - side], packets.popleft()[1])
                with suppress(BlockingIOError):
                    while devices[side] in ready:
                        packet = os.read(devices[side], 2048)
                        self._offered[side] += len(packet)
                        if free_at[side] - now <= QUEUE_SECONDS and random.random() >= shape.loss:
                            free_at[side] = max(free_at[side], now) + len(packet) * 8e-6 / shape.mbit
                            packets.append((free_at[side] + shape.round_trip_ms / 2000, packet))
