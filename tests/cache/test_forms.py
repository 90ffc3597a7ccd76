"""What is kept about a kind of pods goes with the last of them: every job may bring a kind of its own."""

import gc
import weakref

import pytest

from tests.support.harness import SessionWorld
from vcsched.cache.affinity.counters import SWEEP_EVERY
from vcsched.kube.keys import HOSTNAME
from vcsched.model.form import Form


def run_job(world: SessionWorld, name: str) -> weakref.ref[Form]:
    """A job whose pods keep apart comes, runs and goes."""
    label = {"job": name}
    term = {"topologyKey": HOSTNAME, "labelSelector": {"matchLabels": label}}
    apart = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    gang = world.gang(name, pods=2, cpu=1, labels=label, affinity=apart)
    world.session()
    assert world.bound(name) == 2
    form = weakref.ref(world.task(f"{name}-0").form)
    world.reply()
    for obj in (*gang.pods, gang.group):
        world.delete(obj)
    world.writes.clear()
    return form


@pytest.mark.slow
def test_jobs_that_name_themselves_in_their_affinity_leave_nothing_behind(world: SessionWorld) -> None:
    world.nodes(2, cpu=4)
    gone = [run_job(world, f"job-{number}") for number in range(5)]
    world.session(2 * SWEEP_EVERY)
    gc.collect()
    assert [form() for form in gone] == [None] * 5
    assert not world.scheduler.search._states


def test_the_limit_of_kept_columns_counts_what_they_hold_beside_them(world: SessionWorld) -> None:
    world.nodes(1, cpu=64)
    for number in range(40):
        world.pod(f"p{number}", cpu=1, memory=1 + number)
    world.scheduler.search._kept_bytes = 200_000
    world.session()
    assert 0 < len(world.scheduler.search._states) <= 16
