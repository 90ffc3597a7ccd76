"""Siblings divide their parent's capability by what they deserve."""

import pytest

from tests.support.mixed_gpus import GPU, TREE, Mixed
from tests.system.week.faults.marks import faulty


@pytest.mark.parametrize("minimum", [None, faulty("auto", reason="admission gives the whole limit to the first team")])
def test_two_teams_whose_jobs_arrive_together_each_start_what_they_deserve(minimum):
    world = Mixed(TREE, evicts="", h100=1).teams("p", capability={GPU: 6}, deserved={GPU: 6})
    world.teams(parent="p", deserved={GPU: 3})
    for number in range(6):
        world.add_job(f"a{number}", gpus=1, min_resources=minimum)

    world.submit("b", jobs=6, gpus=1, min_resources=minimum)

    assert [world.pods_by_type(team).total() for team in "ab"] == [3, 3]
