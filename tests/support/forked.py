"""Runs vcsched's programs in forks of a process that has already imported them.

Imports take most of the CPU time of a test that starts a daemon. A fork gets its own arguments, environment and
output, and then runs the same entry point as the installed program. Tests of how a program starts or ends, and
benchmarks, use a new interpreter instead.
"""

import gc
import importlib.metadata
import multiprocessing
import os
import pkgutil
import subprocess
import sys
from functools import cache
from pathlib import Path
from signal import SIGKILL, SIGTERM

from vcsched import actions, plugins
from vcsched.answers.trials import branch

_LOADED = (
    "pytest",  # multiprocessing runs the main script again in each fork
    "vcsched.cli.controllers",
    "vcsched.cli.main",
    "vcsched.cli.run",
    "vcsched.controllers.app",
    "vcsched.daemon.app",
    "vcsched.daemon.io_process",
    *(module.name for module in pkgutil.iter_modules(actions.__path__, "vcsched.actions.")),
    *(module.name for module in pkgutil.iter_modules(plugins.__path__, "vcsched.plugins.")),
)


def start(program, *arguments, log, is_forked, environment=None):
    """Start `vcsched` or `vc-scheduler`, and append its output to the file `log`. Returns something like a `Popen`."""
    command = [str(Path(sys.executable).with_name(program)), *arguments]
    environment = dict(os.environ if environment is None else environment)
    with log.open("ab") as output:
        if is_forked:
            return Fork(_entry_point(program), command, environment, log)
        return subprocess.Popen(command, stdout=output, stderr=output, env=environment)


class Fork:
    """The part of `subprocess.Popen` that the tests use."""

    def __init__(self, entry_point, command, environment, log):
        context = multiprocessing.get_context("forkserver")
        context.set_forkserver_preload(list(_LOADED))
        self._command = command
        self._process = context.Process(target=_run, args=(entry_point, command, environment, log), daemon=True)
        self._process.start()
        self.pid = self._process.pid

    def poll(self):
        return self._process.exitcode

    def wait(self, timeout=None):
        self._process.join(timeout)
        if self.poll() is None:
            raise subprocess.TimeoutExpired(self._command, timeout)
        return self.poll()

    def send_signal(self, number):
        if self.poll() is None:
            os.kill(self.pid, number)

    def terminate(self):
        self.send_signal(SIGTERM)

    def kill(self):
        self.send_signal(SIGKILL)


@cache
def _entry_point(program):
    return importlib.metadata.distribution("vcsched").entry_points[program].value


def _run(entry_point, command, environment, log):
    with log.open("ab") as output:
        for stream in sys.stdout, sys.stderr:
            os.dup2(output.fileno(), stream.fileno())
    os.environ.clear()
    os.environ.update(environment)
    sys.argv = command
    branch.NICENESS = 0  # beside other tests, a simulation at its low priority would starve until its time limit
    gc.freeze()  # a collection would copy every page
    sys.exit(pkgutil.resolve_name(entry_point)())
