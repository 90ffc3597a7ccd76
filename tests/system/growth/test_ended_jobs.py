"""A finished job that nobody deletes costs little, and is still there for whoever needs it."""

import logging

import msgspec
import pytest

from tests.support.growth.ended_jobs import ENDING_KINDS, VCJOB, delete_due, finished, job, records, site, started
from tests.support.workloads import operators
from tests.system.growth import census
from tests.system.week.clock import DAY, MINUTE
from tests.system.week.cluster import manifests
from tests.system.week.cluster.api import VOLCANO
from vcsched.controllers import metrics as controllers_metrics
from vcsched.history.store import writes
from vcsched.kube import keys

__all__ = ["site"]

pytestmark = pytest.mark.slow


def finished_vcjob(site):
    spec = {"schedulerName": "volcano", "tasks": [{"name": "w", "replicas": 1, "template": operators.template()}]}
    site.api.create(manifests.api_object(VCJOB, "Job", {"name": "vc", "namespace": "default"}, spec=spec))
    started(site)
    site.finish(site.pods())
    site.run(1, 1)
    assert len(controllers_metrics.JOB_PHASES["Completed"].collect()[0].samples) > 0
    site.run(11 * MINUTE, 1)


def is_empty(site):
    state = site.scheduler.cache.cluster_state
    workloads = site.scheduler.cache.derived.workloads.by_uid
    return not (state.jobs or state.tasks or state.vcjobs or workloads or writes.tracked(site.engine).jobs)


@pytest.mark.inside
@pytest.mark.parametrize("restarts", [False, True], ids=["running", "after a restart"])
def test_a_finished_job_costs_each_process_at_most_2_kb(site, restarts):
    sizes = []
    for first in 0, 100:
        finished(site, *(job(f"job-{number}", pods=1) for number in range(first, first + 100)))
        site.restart() if restarts else None
        cache, skip = site.scheduler.cache, (site, site.engine, logging.root, logging.root.manager)
        processes = {"scheduler": cache.shelf._jobs, "io": site.scheduler._watches, "history": vars(site.history)}
        processes["controllers"] = site.controllers
        sizes.append({name: census.size_bytes({name: root}, (*skip, cache)) for name, root in processes.items()})
        assert is_empty(site)

    assert {name: each for name in sizes[0] if (each := (sizes[1][name] - sizes[0][name]) / 100) > 2000} == {}
    assert len(records(site)) == 200


@pytest.mark.parametrize("kind", ENDING_KINDS)
def test_each_kind_is_shelved_with_its_record_unchanged(site, kind):
    objects = started(site, operators.samples()[kind][0])
    site.finish(objects)
    site.run(1, 1)
    before = records(site)
    assert not is_empty(site)

    site.run(11 * MINUTE, 1)
    assert is_empty(site)
    site.restart()

    assert is_empty(site)
    assert records(site) == before != []


def test_the_series_of_finished_jobs_end(site):
    finished_vcjob(site)
    objects = started(site, job("train"))
    site.finish(objects)
    site.run(1, MINUTE)
    assert b"job:train" in site.scheduler.scheduler.metrics.exposition()

    site.run(11 * MINUTE, 1)

    assert b'job_name="' not in site.scheduler.scheduler.metrics.exposition()
    assert "default/vc" not in str(controllers_metrics.JOB_PHASES["Completed"].collect()[0].samples)
    assert site.api.get(VOLCANO, "Queue", "default")["status"]["completed"] == 1


@pytest.mark.parametrize("ending", ["Completed", "Failed"])
@pytest.mark.parametrize(("kind", "name"), [("job", "train"), ("pod", "train-1")])
def test_explain_says_the_same_about_a_shelved_job_and_nothing_is_written(site, ending, kind, name):
    def explained():
        answer = msgspec.to_builtins(site.scheduler.ask("explain", kind=kind, key=f"default/{name}"))
        group = answer.get("group", answer)
        return {field: group[field] for field in ("podGroup", "state", "queue", "trouble", "gang")}

    site.finish(started(site, job("train")), ending)
    site.run(1, 1)
    before = explained()
    site.run(11 * MINUTE, 1)
    assert is_empty(site)
    objects = site.pods(), site.api.list(VOLCANO, "PodGroup")

    assert explained() == before
    assert before["state"] == ending
    site.run(1, 1, 11 * MINUTE, 1)
    assert is_empty(site)
    assert (site.pods(), site.api.list(VOLCANO, "PodGroup")) == objects


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize(("ending", "starts"), [("Completed", True), ("Failed", False)])
def test_a_job_can_depend_on_a_shelved_one(site, ending, starts, restarts):
    finished(site, job("first"), ending=ending)

    def submit():
        site.create(job("second", annotations={keys.AFTER: "first"}))

    site.restart(submit) if restarts else submit()
    site.run(1, 1, 1, 11 * MINUTE, 1)

    second = [pod for pod in site.pods() if pod["metadata"]["name"].startswith("second")]
    assert [bool(pod["spec"].get("nodeName")) for pod in second] == [starts, starts]
    assert starts or "has failed" in site.scheduler.ask("explain", kind="job", key="default/second").why.sentence


def test_the_ended_pods_of_a_job_that_goes_on_stay_with_it_over_a_restart(site):
    _, first, _ = started(site, job("train"))
    site.finish([first])
    site.run(1, 11 * MINUTE)

    site.restart()

    (gang,) = site.scheduler.cache.cluster_state.jobs.values()
    assert len(gang.tasks) == 2


def test_an_ended_owner_stays_while_one_of_its_pods_runs(site):
    owner, first, last = started(site, job("train"))
    site.finish([owner, first])
    site.run(1, 11 * MINUTE, 11 * MINUTE)
    assert len(site.scheduler.cache.cluster_state.tasks) == 2

    site.finish([last])
    site.run(1, 11 * MINUTE, 11 * MINUTE, 1)

    assert is_empty(site)


@pytest.mark.parametrize("restarts", [False, True])
def test_a_shelved_job_that_runs_again_is_scheduled_and_continues_its_record(site, restarts):
    owner, *_ = finished(site, job("train", pods=1), ending="Failed")
    (before,) = records(site)
    site.api.delete(site.pods()[0])

    def retry():
        site.set_status(owner, {})
        site.api.create(operators.pod("train-again", operators.template(), owner))

    site.restart(retry) if restarts else retry()
    started(site)

    (after,) = records(site)
    assert (before.state, after.state, after.started) == ("Failed", "Running", before.started)


def test_a_job_that_ended_before_the_history_was_installed_is_recorded(site):
    def run_elsewhere():
        spec = operators.indexed(1, operators.template(nodeName="n0"))
        site.finish(site.create(operators.made("batch/v1", "Job", "old", spec)))

    site.restart(run_elsewhere)

    assert [(each.name, each.state) for each in records(site)] == [("old", "Completed")]
    assert is_empty(site)


def test_finished_jobs_are_deleted_after_their_time_and_keep_their_records(site):
    finished_vcjob(site)
    finished(site, job("done"))
    finished(site, job("failed"), ending="Failed")
    site.run(6 * DAY)
    finished(site, job("later"))
    assert delete_due(site) == ["done", "failed", "later", "vc"]
    before = records(site)

    site.run(DAY)
    site.restart()

    assert delete_due(site) == ["later"]
    site.run()
    assert records(site) == before
    events = site.api.list("v1", "Event").values()
    told = [each["involvedObject"]["name"] for each in events if each["reason"] == keys.REASON_DELETED_AFTER_END]
    assert sorted(told) == ["done", "failed", "vc"]


def test_jobs_that_run_are_needed_are_controlled_or_have_no_record_are_not_deleted(site):
    foreign = operators.made("batch/v1", "Job", "foreign", operators.indexed(1, operators.template(schedulerName="x")))
    finished(site, job("awaited"), ending="Failed")
    finished(site, foreign, operators.samples()["CronJob"][0])
    started(site, job("running"), job("waiting", annotations={keys.AFTER: "awaited"}))
    site.run(8 * DAY, 1)

    assert delete_due(site) == ["awaited", "cronjob-29000000", "foreign", "running", "waiting"]


def test_a_job_is_not_deleted_during_a_gap_or_when_it_has_just_resumed(site):
    owner, *_ = finished(site, job("train"), ending="Failed")
    site.run(8 * DAY)
    assert delete_due(site, shelf=lambda: None) == ["train"]

    site.set_status(owner, {})  # the history has not taken this in

    assert delete_due(site) == ["train"]
