"""Two ways to start the I/O process: as a new interpreter, or as a fork that inherits the imported modules."""

import logging
import os
import signal
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from typing import NamedTuple

log = logging.getLogger(__name__)

_LOOK_S = 0.01


class Launched(NamedTuple):
    """A started I/O process, and the daemon's ends of its sockets. The process has its own process group, so that
    Ctrl-C does not reach it.
    """

    process: subprocess.Popen[bytes] | Forked
    control: socket.socket
    data: socket.socket


def spawn(module: str = "vcsched.kube.process.child", *more: str) -> Launched:
    """Run a module in a new interpreter.

    Its arguments are the file descriptor of the control socket, the file descriptor of the data socket, and then
    `more`.
    """
    (control, far_control), (data, far_data) = socket.socketpair(), socket.socketpair()
    with far_control, far_data:
        far = far_control.fileno(), far_data.fileno()
        command = [sys.executable, "-m", module, *map(str, far), *more]
        process = subprocess.Popen(command, pass_fds=far, stdin=subprocess.DEVNULL, process_group=0)
    return Launched(process, control, data)


def fork(main: Callable[[int, int], None]) -> Launched:
    """Fork, and call `main` in the child with the file descriptors of the control and the data socket. The caller must
    not have started a thread or an event loop.
    """
    (control, far_control), (data, far_data) = socket.socketpair(), socket.socketpair()
    if pid := os.fork():
        far_control.close()
        far_data.close()
        return Launched(Forked(pid), control, data)
    try:
        control.close()  # or the end of the parent would go unnoticed
        data.close()
        os.setpgid(0, 0)
        sys.stdin = None  # an exec plugin must not prompt
        main(far_control.detach(), far_data.detach())
    except BaseException:
        log.exception("the I/O process crashed")
        os._exit(1)
    os._exit(0)


class Forked:
    """A handle for a forked process, with the methods of `subprocess.Popen` that `parent` uses. It is thread-safe."""

    def __init__(self, pid: int) -> None:
        self.pid = pid
        self._code: int | None = None
        self._reaping = threading.Lock()

    def wait(self, timeout: float = float("inf")) -> int:
        give_up = time.monotonic() + timeout
        while (code := self._poll()) is None:
            if time.monotonic() > give_up:
                raise subprocess.TimeoutExpired("the I/O process", timeout)
            time.sleep(_LOOK_S)
        return code

    def kill(self) -> None:
        with self._reaping:
            if self._code is None:  # afterwards the pid may be another process's
                os.kill(self.pid, signal.SIGKILL)

    def _poll(self) -> int | None:
        with self._reaping:
            if self._code is None:
                ended, status = os.waitpid(self.pid, os.WNOHANG)
                self._code = os.waitstatus_to_exitcode(status) if ended else None
            return self._code
