"""The same scripts give the same output and status as they gave under real Slurm."""

import json

import pytest

from tests.cli.container import Submitted, _at_home, write  # noqa: F401
from tests.cli.slurm.record import RESULTS
from tests.cli.slurm.scripts import SCRIPTS, whole

RECORDED = json.loads(RESULTS.read_text())


def test_the_results_are_those_of_todays_scripts():
    assert list(RECORDED) == list(SCRIPTS)


@pytest.mark.slow
@pytest.mark.parametrize("name", SCRIPTS)
def test_a_script_has_slurms_output_and_status(name):
    write("t.sh", whole(SCRIPTS[name]))

    log, status = Submitted("--name t --in-first-pod t.sh").run()

    output = "".join(line for line in log.splitlines(keepends=True) if not line.startswith("vcsched: "))
    assert {"output": output, "status": status} == RECORDED[name]
