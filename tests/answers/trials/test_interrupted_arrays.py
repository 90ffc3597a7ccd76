"""An array with finished tasks and no running one waits like any other job."""

from datetime import UTC, datetime
from functools import partial

import msgspec
import pytest

from tests.support.actions.protected_teams import Teams
from tests.support.answers.estimates import ask
from tests.support.harness import SessionWorld
from vcsched.answers.questions.podgroup import podgroup
from vcsched.answers.questions.waiting import waiting
from vcsched.answers.trials.branch import Branch
from vcsched.answers.trials.estimates import Estimates
from vcsched.answers.trials.listing import listing
from vcsched.answers.trials.outcome import what_helps
from vcsched.cli import jobs
from vcsched.cli.explain import waiting as waiting_text
from vcsched.cli.when import _lines
from vcsched.client.explain import words
from vcsched.kube.keys import MIN_RUNTIME

pytestmark = pytest.mark.slow


def answer(world, question, **args):
    return Branch(partial(question, world.cache, world.scheduler, args)).answer(60.0)


def interrupted(world: SessionWorld, other_s=None, **capability):
    """Return the pods of an array whose first task has finished. Another job has the only node for `other_s`."""
    world.nodes(1, cpu=1)
    world.queue("team", capability=capability)
    if other_s:
        world.gang("other", cpu=1, spec={"activeDeadlineSeconds": other_s})
        world.session()
        world.confirm()
    pods = world.gang("array", pods=3, min_member=1, cpu=1, queue="team", min_resources=None).pods
    finish(world, pods[0], world.now - 600)
    world.session()
    return pods


def finish(world, pod, started):
    world.sync()
    pod["status"] = {"phase": "Succeeded", "startTime": datetime.fromtimestamp(started, UTC).isoformat()}
    world.upsert([pod])


def row(world):
    lines = jobs._lines("default", answer(world, listing, start="yes"), False)
    return " ".join(next(line for line in lines if "/array" in line).split())


def test_it_is_told_when_it_goes_on(world):
    interrupted(world, other_s=3600)

    assert " 1 in 60m " in row(world)
    assert next(_lines(ask(world, "array") | {"reliable": True}, False)) == "default/array starts in about 60m"


def test_it_is_told_that_it_cannot_go_on(world):
    interrupted(world, pods=0)

    assert " 1 ? queue limit" in row(world)
    assert "will not start unless something changes" in next(_lines(ask(world, "array"), False))


def test_it_has_started_while_one_task_runs(world):
    interrupted(world)
    world.confirm()

    assert ask(world, "array")["started"]


def test_it_is_told_what_would_help(world):
    interrupted(world, other_s=3600)

    assert answer(world, what_helps, key="default/array")["found"]


def test_explain_and_jobs_count_the_same_pods(world):
    interrupted(world, other_s=3600)

    assert " 0/2 " in row(world)
    assert " 0/2 " in waiting_text.lines(answer(world, waiting))[1]


@pytest.mark.parametrize(("after_s", "held"), [(None, [0, 0]), (3600, [1, 1]), (600, [0, 1])])
def test_its_estimate_is_judged_by_the_next_task_that_starts(world, after_s, held):
    pods, estimates = interrupted(world, pods=0), Estimates()
    estimates.note(world.cache, world.scheduler, {"podGroup": "default/array", "between": (3600, 3600)})
    if after_s:
        finish(world, pods[1], world.now + after_s)

    assert estimates.ask(world.cache, world.scheduler, {"key": "default/array"}).answer(60.0)["held"] == held


def test_it_goes_on_when_the_minimum_run_time_of_a_borrower_ends():
    world = Teams()
    protected = {"annotations": {MIN_RUNTIME: "1h"}, "spec": {"activeDeadlineSeconds": 86400}}
    world.submit("borrower", "a", 4, min_member=1, **protected)
    world.submit("array", "b", 3, min_member=1)
    world.finish("array-0")
    world.wait()

    assert ask(world, "array")["seconds"] == pytest.approx(3600, rel=0.1)


def test_explain_counts_its_finished_pods_apart(world):
    interrupted(world, other_s=3600)

    shown = msgspec.to_builtins(podgroup(world.cache, world.scheduler, {"key": "default/array"}))

    assert "3 pods created, 0 placed, needs 1, 1 succeeded" in words.gang(shown["gang"])
