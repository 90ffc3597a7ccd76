"""Starts the runner as a container would: it adopts orphans, and its end kills them. Names resolve through a file."""

import asyncio
import ctypes
import json
import os
import signal
import socket
import sys
import time
from importlib import import_module
from pathlib import Path

from vcsched.runner import preparation, processes, programs

_SET_CHILD_SUBREAPER = 36


def main(folder, image, names, settings, *words):
    ctypes.CDLL(None).prctl(_SET_CHILD_SUBREAPER, 1)
    look_up, leave = socket.getaddrinfo, os._exit

    def resolved(host, *rest, **more):
        known = json.loads(Path(names).read_text())
        if not (host in known or host[0].isdigit()):
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return look_up(known.get(host, host), *rest, **more)

    def end(code):
        processes.send_to_all(signal.SIGKILL)
        leave(code)

    socket.getaddrinfo, os._exit, preparation._ACCOUNTS = resolved, end, Path(image, "passwd")
    for name, value in json.loads(settings).items():
        module, _, constant = name.rpartition(".")
        setattr(import_module(f"vcsched.runner.{module}"), constant, value)
    skipped, steady = Path(names).with_name(f"skipped-{os.getpid()}"), time.monotonic
    asyncio.BaseEventLoop.time = lambda _: steady() + (float(os.readlink(skipped)) if skipped.is_symlink() else 0)
    sys.argv[1:] = words
    programs.start("run", folder)


if __name__ == "__main__":
    main(*sys.argv[1:])
