"""A Job of which a ResourceQuota refuses every pod."""

import asyncio

import msgspec
import pytest

from tests.answers.questions.lacking_gangs import ask
from tests.support.actions.situations import SHIPPED
from tests.support.workloads.operators import made, template
from tests.support.workloads.world import WorkloadWorld
from vcsched.answers.questions import board
from vcsched.answers.questions.explain import explain
from vcsched.answers.questions.refused_pods import with_refused_pods
from vcsched.answers.questions.waiting import waiting
from vcsched.answers.trials.listing import listing
from vcsched.answers.trials.when import when
from vcsched.cli import jobs
from vcsched.cli.when import _lines
from vcsched.client.explain import podgroup

pytestmark = pytest.mark.slow

GPU = "nvidia.com/gpu"
NO_CLASS = {"scopeSelector": {"matchExpressions": [{"scopeName": "PriorityClass", "operator": "DoesNotExist"}]}}


def answers(*, used="3", scope=None, active=0, is_readable=True):
    """Return what `jobs`, three forms of `explain`, the page and `when` say of a Job of 2 GPUs under a quota of 4."""
    world = WorkloadWorld(SHIPPED)
    world.nodes(1, cpu=8, resources={GPU: 8})
    job = made("batch/v1", "Job", "a", {"template": template()}) | {"status": {"active": active}}
    job["spec"]["template"]["spec"]["containers"][0]["resources"]["limits"] = {GPU: "2"}
    quota = made("v1", "ResourceQuota", "q", scope or {})
    quota["status"] = {"hard": {f"requests.{GPU}": "4"}, "used": {f"requests.{GPU}": used}}
    world.create(job)

    def read(path, _):
        if not is_readable:
            raise TimeoutError
        return msgspec.json.encode(job if path.endswith("/jobs/a") else {"items": [quota]})

    def completed(question, answer):
        return msgspec.to_builtins(asyncio.run(with_refused_pods(read, question, answer)))

    group = explain(world.cache, world.scheduler, {"kind": "job", "key": "default/a"})
    queue = explain(world.cache, world.scheduler, {"kind": "queue", "key": "default"})
    return (
        " ".join(jobs._lines("default", completed("listing", ask(world, listing)), True)[1].split()),
        " ".join(podgroup.lines(completed("explain", group))),
        completed("waiting", ask(world, waiting))["first"][0]["why"]["sentence"],
        completed("explain", queue)["waiting"]["first"][0]["why"]["sentence"],
        "{each:g} GPUs, {says}".format(**completed("jobs", ask(world, board.jobs))["jobs"][0]),
        next(_lines(completed("when", ask(world, when, key="default/a")), False)),
    )


def test_every_answer_names_the_quota_and_the_list_has_the_request():
    said = answers()

    assert said[0].startswith("job/a default Pending 0/1 2 ")
    assert all(f"ResourceQuota q has too little requests.{GPU} left" in each for each in said), said
    assert all("used, 2 asked" in each for each in said), said
    assert said[-2].startswith("2 GPUs, ")
    assert "no estimate" in said[-1]


@pytest.mark.parametrize(
    "given", [{"used": "2"}, {"active": 1}, {"scope": NO_CLASS}], ids=["fits", "has a pod", "scope"]
)
def test_a_quota_that_may_not_be_the_cause_is_not_named(given):
    assert all("has created no pods" in each for each in answers(**given))


def test_the_request_of_a_job_that_cannot_be_read_is_unknown():
    assert answers(is_readable=False)[0].startswith("job/a default Pending 0/1 ? ")
