"""What was searched in vain is tried again when the answer may be another one."""

from collections.abc import Sequence

import numpy as np
import pytest

from tests.actions.eviction.preempting import PREEMPT
from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import CAPACITY_ONE_TIER
from vcsched.actions.eviction.retry.failures import MAX_AGE_S, FailedAttempts
from vcsched.actions.eviction.victims.lower_jobs import JobVictims
from vcsched.conf.arguments import Arguments
from vcsched.framework.plugin import PERMIT, REJECT, Plugin
from vcsched.framework.session import Session
from vcsched.model.task import Task
from vcsched.search.sampling import SamplingFlags


class Choosy(Plugin):
    """A plugin of others, which lets only some jobs take room."""

    name = "choosy"

    def open(self, ssn: Session) -> None:
        ssn.reclaimable.add(self, self.vote)

    def vote(self, reclaimer: Task, candidates: Sequence[Task]) -> tuple[Sequence[Task], int]:
        return (candidates, PERMIT) if reclaimer.job_key.endswith("welcome") else ((), REJECT)


def test_a_plugin_of_others_may_tell_jobs_apart_that_ask_the_same() -> None:
    world = LiveWorld(CAPACITY_ONE_TIER)
    plugins = world.scheduler.plugins
    plugins.append((plugins[-1][0]._replace(plugin="choosy"), Choosy(Arguments())))
    world.nodes(1, cpu=2)
    world.queue("rich", deserved={"cpu": 1})
    world.queue("ours", deserved={"cpu": 1})
    for number in range(2):
        world.running(f"rich{number}", on="n-0", cpu=1, queue="rich")
    world.gang("refused", cpu=1, queue="ours", min_resources=None)
    world.gang("welcome", cpu=1, queue="ours", min_resources=None)
    world.play(5)

    assert world.placed("welcome") == 1


@pytest.mark.parametrize("conf", [CAPACITY_ONE_TIER, PREEMPT])
def test_the_only_one_who_may_go_is_found_wherever_he_is_though_searches_are_sampled(conf: str) -> None:
    world = LiveWorld(conf)
    world.scheduler.sampling = SamplingFlags(minimum_nodes=2, percentage=10)
    world.scheduler.configure(world.scheduler.configuration)
    world.priority_class("high", 1)
    world.nodes(20, cpu=1)
    world.queue("rich", deserved={"cpu": 0})
    world.queue("ours", deserved={"cpu": 20})
    for number in range(19):
        world.running(f"ours{number}", on=f"n-{number}", cpu=1, queue="ours", priority_class="high")
    world.running("goes", on="n-19", cpu=1, queue="ours" if conf == PREEMPT else "rich")
    world.gang("wants", cpu=1, queue="ours", priority_class="high", min_resources=None)
    world.play(4)

    assert world.placed("wants") == 1


def test_all_nodes_are_looked_at_again_after_a_while_however_often_some_were() -> None:
    world = LiveWorld(CAPACITY_ONE_TIER)
    world.nodes(2, cpu=1)
    world.gang("wants", cpu=1)
    ssn, failed, looked_at = world.open(), FailedAttempts(), []
    index, queue = JobVictims(ssn, {}), ssn.queues["default"]
    for _ in range(4):
        failed.begin(ssn)
        looked_at.append(len(failed.rows_to_repeat(ssn, "key", index, queue, np.arange(2))))
        failed.add(ssn, "key", index, queue)
        ssn.steady += 0.6 * MAX_AGE_S

    assert looked_at == [2, 0, 2, 0]
