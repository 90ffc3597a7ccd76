"""The commands for a laptop need nothing that only Linux has. Other platforms are imitated by taking that away."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from vcsched.cli.demo.story import LEAST_NODES

NOT_LINUX = """
import os, socket
for module, prefixes in ((os, ("eventfd", "EFD_", "memfd", "pidfd", "sched_getaff", "sched_setaff", "pipe2")),
                         (socket, ("TCP_KEEPIDLE", "TCP_USER", "TCP_QUICKACK"))):
    for name in [name for name in dir(module) if name.startswith(prefixes)]:
        delattr(module, name)
os.process_cpu_count = os.cpu_count  # as os defines it where there is no sched_getaffinity
"""


@pytest.mark.slow
def test_the_demo_runs_without_the_calls_of_linux(tmp_path: Path) -> None:
    (tmp_path / "sitecustomize.py").write_text(NOT_LINUX)  # so that its child processes lack them, too
    code = "import os; assert not hasattr(os, 'eventfd'); from vcsched.cli.main import main; main()"
    command = [sys.executable, "-c", code, "demo", "--nodes", str(LEAST_NODES)]
    done = subprocess.run(command, env={**os.environ, "PYTHONPATH": str(tmp_path)}, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.slow
def test_the_client_commands_import_no_module_that_only_unix_has() -> None:
    blocked = "import sys; sys.modules.update(dict.fromkeys(('resource', 'fcntl', 'uvloop')))"
    commands = ", ".join(f"vcsched.cli.{name}" for name in ("explain", "plan", "queues", "record", "top", "ui", "when"))
    subprocess.run([sys.executable, "-c", f"{NOT_LINUX}\n{blocked}\nimport {commands}"], check=True)
