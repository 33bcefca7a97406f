"""Clients that write together, so that a leader bundles their updates."""

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path


@contextmanager
def crowd(leasehold: Path, config: Path) -> Iterator[None]:
    """Runs `leasehold bench` for as long as the context lasts."""
    words = ["bench", "--config", str(config), "--clients", "4", "--value-size", "8", "--seconds", "3600"]
    process = subprocess.Popen([str(leasehold), *words], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        yield
        if process.poll() is not None:
            raise RuntimeError(f"the crowd of clients ended with {process.returncode}")
    finally:
        process.kill()
        process.wait()
