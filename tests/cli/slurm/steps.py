"""The job of a batch script, and the lines that its steps print."""

import os

import pytest

from tests.cli.container import Submitted, write


@pytest.fixture(autouse=True)
def pod_names(tmp_path, monkeypatch):
    """`hostname` prints the name of the pod. The image's `ssh` reaches nothing, and it has no `pdsh`."""
    write(tmp_path / "bin/hostname", '#!/bin/sh\necho "$HOSTNAME"', 0o755)
    write(tmp_path / "bin/ssh", "#!/bin/sh\nexit 255", 0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}/bin:{os.environ['PATH']}")


def job_of(directives, body, options="", first_line="#!/bin/bash"):
    write("t.sh", f"{first_line}\n#SBATCH {directives}\n{body}\n")
    return Submitted(f"--name t {options} t.sh")


def lines(job, index=0, **options):
    log, code = job.run(index, **options)
    assert code == 0, log
    return sorted(log.splitlines())
