"""A job that asks for a further run goes to the back of its queue, and then has its queue's time limit again."""

import pytest

from tests.policies.time_limits.playing import play, runs
from tests.support.e2e.daemon import CONFIGURATION
from tests.support.workloads.operators import made, pod, template
from tests.support.workloads.world import WorkloadWorld
from vcsched.kube import keys
from vcsched.simulator.storage.registry import stamp_of

pytestmark = pytest.mark.slow
SECOND_RUN = {"type": keys.RUN, "status": "True", "reason": "Version1", "message": "1"}
"""Version 1 of the condition."""


class Story:
    """One node that holds one pod, in a queue with a limit of two hours."""

    def __init__(self):
        self.world = world = WorkloadWorld(CONFIGURATION)
        world.nodes(1, cpu=1)
        world.queue("a", annotations={keys.DEFAULT_TIME_LIMIT: "2h"})
        self.job, self.first = self.submit("long")

    def submit(self, name):
        job = made("batch/v1", "Job", name, {"template": self.template()})
        job["metadata"]["creationTimestamp"] = stamp_of(self.world.now)
        self.world.create(job)
        return job, self.add_pod(job, f"{name}-0")

    def template(self):
        annotations = {keys.QUEUE_NAME: "a", keys.MAX_RUNS: "10", keys.GROUP_MIN_MEMBER: "1"}
        return template() | {"metadata": {"annotations": annotations}}

    def add_pod(self, job, name):
        member = pod(name, self.template(), job)
        member["metadata"]["creationTimestamp"] = stamp_of(self.world.now)
        self.world.create(member)
        return member

    def judge(self, member, status, reason, *more, phase="Failed"):
        verdict = {"type": keys.OWN_FAILURE, "status": status, "reason": reason}
        verdict["lastTransitionTime"] = stamp_of(self.world.now)
        member["status"] |= {"phase": phase, "conditions": [*member["status"].get("conditions", ()), verdict, *more]}
        self.world.upsert([member])


@pytest.mark.parametrize("minutes", [100, 130])
@pytest.mark.parametrize("reason", ["Requeued", "Disrupted"])
def test_only_a_run_that_was_asked_for_has_the_whole_limit_again(minutes, reason):
    story = Story()
    play(story.world, minutes)
    story.judge(story.first, "False", reason)

    second = story.add_pod(story.job, "long-0-second")
    play(story.world, 5)
    story.judge(second, "Unknown", "Watched", *[SECOND_RUN] * (reason == "Requeued"), phase=second["status"]["phase"])
    story.world.delete(story.first)

    play(story.world, 100)
    assert runs(second) == (reason == "Requeued")
    play(story.world, 30)
    assert not runs(second)


@pytest.mark.parametrize("reason", ["Requeued", "Disrupted"])
def test_a_job_that_has_waited_meanwhile_goes_first(reason):
    story = Story()
    play(story.world, 10)
    _, other = story.submit("short")
    story.world.now += 1  # not so long that it gets a reservation

    second = story.add_pod(story.job, "long-0-second")
    story.judge(story.first, "False", reason)
    play(story.world, 5)

    assert (runs(other), runs(second)) == (reason == "Requeued", reason != "Requeued")
