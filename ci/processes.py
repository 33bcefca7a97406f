"""Commands that run in process groups of their own, so that nothing outlives them."""

import contextlib
import os
import signal
import subprocess
from typing import IO

# How long a piece may take to remove its servers and namespaces.
CLEAN_UP_SECONDS = 20


def start(command: str, output: IO[bytes] | None = None) -> subprocess.Popen[bytes]:
    words = ["bash", "-c", command]
    return subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True)


def stop(process: subprocess.Popen[bytes]) -> None:
    for request in (signal.SIGTERM, signal.SIGKILL):
        with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
            os.killpg(process.pid, request)
            process.wait(CLEAN_UP_SECONDS)


def execute(command: str, seconds: float) -> int | None:
    """The command's exit code, or None if its time ran out."""
    process = start(command)
    try:
        return process.wait(seconds)
    except subprocess.TimeoutExpired:
        return None
    finally:
        stop(process)
