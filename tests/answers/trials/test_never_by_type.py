"""`submit` refuses a job that the capabilities of all its GPU types cannot hold."""

import pytest

from tests.support.mixed_gpus import H100, T4, Mixed
from vcsched.answers.trials.never import never


@pytest.mark.limit(parent=False)
@pytest.mark.parametrize(("pods", "gpus", "is_refused"), [(1, 8, True), (3, 4, True), (2, 4, False)])
def test_a_job_of_any_type_must_fit_the_capabilities_of_the_types_together(pods, gpus, is_refused):
    world = Mixed(h100=2, t4=2).teams(capability={H100: 4, T4: 4})
    world.submit("a-first", gpus=4)
    world.submit("a-job", pods=pods, gpus=gpus)

    obstacle = never(world.scheduler, world.job("a-job"))

    assert obstacle == f"queue a may use {H100} 4, {T4} 4; the job needs {pods} x {gpus}" * is_refused
