"""Jobs with owners, their plans, and a configuration that evicts."""

from functools import partial
from pathlib import Path

from tests.support.workloads.operators import (
    made,
)
from vcsched.answers.trials.branch import Branch
from vcsched.answers.trials.plan import plan

EVICTING = (Path(__file__).parents[3] / "deploy/volcano-scheduler.conf").read_text().replace("backfill", "preempt")


def job(spec, **meta):
    return made("batch/v1", "Job", "train", spec, **meta)


def planned(world, manifest):
    return Branch(partial(plan, world.cache, world.scheduler, {"manifest": manifest})).answer(60.0)
