"""An answer gives the owner of a waiting job a next step."""

import re
from functools import partial

import msgspec
import pytest

from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.faults.marks import require
from vcsched.client.explain import podgroup, words

pytestmark = pytest.mark.slow


def test_helps_does_not_advise_waiting_for_a_notebook_to_end(company_of):
    cluster = company_of(1, a=8)
    require(cluster.starts(cluster.add_notebook("notebook", "a", gpus=8), MINUTE), "the notebook runs")
    job = cluster.submit("job", "a", gpus=4)
    cluster.run(MINUTE)

    helps = cluster.helps(job)

    require(helps, "there is advice")
    assert not any(re.search("wait.*notebook", line) for line in helps), helps


def test_helps_does_not_advise_waiting_for_a_server_to_end(company_of):
    cluster = company_of(1, a=8)
    cluster.add_server("server", "a", 1, gpus=8)
    cluster.run(MINUTE)
    job = cluster.submit("job", "a", gpus=4)
    cluster.run(MINUTE)

    assert cluster.helps(job) == ["one more node like h0"]


@pytest.mark.parametrize("kind", ["Job", "notebook", "server"])
def test_only_a_batch_job_is_advised_to_end_before_a_maintenance(company_of, kind):
    cluster = company_of(1, a=8)
    cluster.nodes.announce_maintenance("h0", 20 * MINUTE, HOUR)
    cluster.run(MINUTE)
    make = {"Job": cluster.submit, "notebook": cluster.add_notebook, "server": partial(cluster.add_server, replicas=1)}
    make[kind]("work", "a", gpus=1)
    cluster.run(MINUTE)
    (job,) = cluster.jobs.values()

    assert any("time limit" in line for line in cluster.helps(job)) == (kind == "Job")


@pytest.mark.parametrize("model", ["h100", pytest.param("", id="any")])
def test_a_job_that_the_capability_of_a_gpu_type_stops_is_told_that_limit(company_of, model):
    cluster = company_of(2, b=8)
    cluster.nodes.add("a0", "a100")
    cluster.add_queue("a", {"a100": 8, "": 8}, capability={"h100": 5})
    require(cluster.starts(cluster.submit("first", "a", gpus=8, model="a100"), MINUTE), "the A100s are taken")

    job = cluster.submit("job", "a", gpus=8, model=model)
    cluster.run(10 * MINUTE)

    assert {"h100", "5"} <= set(re.findall(r"\w+", cluster.why(job))), cluster.why(job)


@pytest.mark.parametrize("kind", ["Job", "vcjob"])
def test_when_estimates_the_start_of_a_job_behind_one_with_a_stated_time(company_of, kind):
    cluster = company_of(1, a=8)
    require(cluster.starts(cluster.submit("first", "a", gpus=8, estimate_s=HOUR), MINUTE), "the node is taken")
    job = {"Job": cluster.submit, "vcjob": cluster.submit_vcjob}[kind]("job", "a", gpus=8)
    cluster.run(2 * MINUTE)

    estimate = cluster.estimate(job)

    assert estimate["seconds"] == pytest.approx(HOUR, abs=5 * MINUTE), estimate["why"]
    assert cluster.listed(job).starts_in_seconds == pytest.approx(HOUR, abs=5 * MINUTE)


def test_an_estimate_counts_the_run_time_of_a_vcjob_that_is_admitted_first(company_of):
    cluster = company_of(1, a=8)
    require(cluster.starts(cluster.submit("first", "a", gpus=8, estimate_s=HOUR), MINUTE), "the node is taken")
    cluster.submit_vcjob("second", "a", gpus=8, estimate_s=2 * HOUR)
    cluster.run(MINUTE)
    third = cluster.submit_vcjob("third", "a", gpus=8)
    cluster.run(MINUTE)

    require(not third.pods, "it is not admitted")
    assert cluster.estimate(third)["seconds"] == pytest.approx(3 * HOUR, abs=10 * MINUTE)


def test_a_vcjob_that_a_quota_refuses_is_not_said_to_start_at_once(company_of):
    cluster = company_of(2, a=16)
    cluster.add_quota("a", 8)
    require(cluster.starts(cluster.submit("first", "a", gpus=8), MINUTE), "the quota is full")
    job = cluster.submit_vcjob("job", "a", gpus=8)
    cluster.run(MINUTE)

    estimate = cluster.estimate(job)

    assert (estimate["seconds"], estimate["why"]["stage"]) == (None, "quota")


def test_a_further_replica_of_a_running_server_gets_advice(company_of):
    cluster = company_of(1, a=8)
    server = cluster.add_server("server", "a", 2, gpus=8)
    cluster.run(5 * MINUTE)

    (replica,) = server.pending

    assert cluster.helps(replica) == ["one more node like h0"]


def test_why_a_replica_waits_comes_before_the_state_of_those_that_load(company_of):
    cluster = company_of(1, a=8)
    server = cluster.add_server("server", "a", 2, gpus=8)
    cluster.run(MINUTE)
    answer = cluster.explain(server.pending[0])

    lines = podgroup.lines(msgspec.to_builtins(answer))

    assert lines[2:4] == [words.row("why", answer.why.sentence), words.row("also", answer.trouble.sentence)]
