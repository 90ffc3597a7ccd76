"""The job of a batch script, and the lines that its steps print."""

import os

import pytest

from tests.cli.container import Submitted, write


@pytest.fixture(autouse=True)
def pod_names(tmp_path, monkeypatch):
    """The name of the first pod resolves from the second lookup on, as that of a pod that has just started. The
    image has no SSH server, and its `ssh` reaches nothing."""
    asked = tmp_path / "asked"
    lookup = f'[ "$2" = t-0 ] && [ -e {asked} ] && echo "10.1.0.7    STREAM t-0.t" || {{ : >{asked}; exit 2; }}'
    write(tmp_path / "bin/getent", f"#!/bin/sh\n{lookup}", 0o755)
    write(tmp_path / "bin/ssh", "#!/bin/sh\nexit 255", 0o755)
    folders = [each for each in os.get_exec_path() if not each.endswith("sbin")]
    monkeypatch.setenv("PATH", ":".join([f"{tmp_path}/bin", *folders]))


def job_of(directives, body, options="", first_line="#!/bin/bash"):
    write("t.sh", f"{first_line}\n#SBATCH {directives}\n{body}\n")
    return Submitted(f"--name t {options} t.sh")


def lines(job, index=0, shell="sh"):
    log, code = job.run(index, shell)
    assert code == 0, log
    return sorted(log.splitlines())
