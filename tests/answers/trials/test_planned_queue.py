"""`plan` names the same queue for a workload with and without pods."""

import json
from functools import partial

import pytest

from tests.support.workloads.operators import QUEUE, indexed, made
from tests.support.workloads.world import WorkloadWorld
from vcsched.answers.trials.branch import Branch
from vcsched.answers.trials.plan import plan

PLACES = ["pods", "annotations", "labels", "namespace", "default"]


@pytest.mark.slow
@pytest.mark.parametrize("suspend", [False, True])
@pytest.mark.parametrize("first", PLACES)
def test_the_first_place_that_names_a_queue_decides(first, suspend):
    named = {place: {QUEUE: place} if PLACES.index(place) >= PLACES.index(first) else {} for place in PLACES}
    world = WorkloadWorld()
    world.namespace("default")["metadata"]["annotations"] = named["namespace"]
    world.session()
    job = made("batch/v1", "Job", "a", indexed(2) | {"suspend": suspend})
    job["metadata"] |= {"annotations": named["annotations"], "labels": named["labels"]}
    job["spec"]["template"]["metadata"] = {"annotations": named["pods"]}

    answer = Branch(partial(plan, world.cache, world.scheduler, {"manifest": json.dumps(job)})).answer(60.0)

    assert [each["queue"] for each in answer] == [first]
