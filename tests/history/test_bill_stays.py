"""Recorded hours stay with the queue, the labels and the tenant under which they ran."""

# ruff: noqa: F811

import pytest

from tests.history.gpus import GPU, with_gpus
from tests.support.growth.ended_jobs import (
    finished,
    job,
    site,  # noqa: F401
    started,
)
from tests.support.history.databases import ask
from tests.support.workloads.operators import QUEUE, made
from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.cluster import manifests
from tests.system.week.cluster.api import VOLCANO
from tests.system.week.faults.marks import known_fault, require

pytestmark = pytest.mark.slow


@known_fault("all hours of a job go to its latest queue and labels")
@pytest.mark.parametrize(
    ("by", "key", "change"),
    [
        ("queue", "team", {"annotations": {QUEUE: "other"}}),
        ("label:project", "ours", {"labels": {"project": "theirs"}}),
    ],
)
def test_an_edit_of_a_running_job_moves_no_past_hours(site, by, key, change):
    def hours():
        return sum(row.gpu_hours for row in ask(site.engine, "usage", now=site.clock.now, by=by).rows if row.key == key)

    site.api.set_status(site.api.get("v1", "Node", "n0"), allocatable={GPU: "1"}, capacity={GPU: "1"})
    site.api.create(manifests.api_object(VOLCANO, "Queue", {"name": "other"}, spec={"weight": 1}))
    spec, meta = {"template": {"spec": with_gpus()["spec"]}}, {"annotations": {QUEUE: "team"}}
    objects = started(site, made("batch/v1", "Job", "train", spec, labels={"project": "ours"}, **meta))
    site.run(HOUR)
    require(hours() >= 1, "the first hour is billed")

    site.api.patch(objects[0], {"metadata": change})
    site.run(1, 1, MINUTE)
    site.finish(objects)
    site.run(1, MINUTE)

    assert hours() >= 1


@known_fault("records are matched by the name of their namespace")
def test_a_recreated_namespace_sees_no_job_of_its_predecessor(site):
    def seen():
        return [each.name for each in ask(site.engine, "jobs", ["speech"], site.clock.now).jobs]

    namespace = site.api.create(manifests.namespace("speech"))
    objects = finished(site, job("secret-model", namespace="speech"))
    require(seen() == ["secret-model"], "the job is recorded")
    for obj in *objects, namespace:
        site.api.delete(obj)
    site.run(1, MINUTE)

    site.api.create(manifests.namespace("speech"))
    site.run(1, MINUTE)

    assert seen() == []
