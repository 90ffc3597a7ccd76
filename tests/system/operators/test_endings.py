"""The answers about a workload that its real operator has ended."""

import json
import time

import pytest

from tests.system.operators import manifests as m
from tests.system.operators.kinds import KINDS, VARIANTS

pytestmark = pytest.mark.operators

ENDING = {name: KINDS[name] for name in ("jobset", "kueue", "pytorchjob", "trainjob", "mpijob")} | VARIANTS
DEADLINE = {"activeDeadlineSeconds": 10}


def job_set_with_deadline():
    part = m.replicated_job("worker", 2, m.template())
    part["template"]["spec"] |= DEADLINE
    return m.job_set_of("a", part)


FAILING = [
    job_set_with_deadline(),
    m.kubeflow_job("a", 2, m.template(), leader="Master", runPolicy=DEADLINE),
    m.mpi_job("a", 2, m.template(), runPolicy=DEADLINE),
    m.ray_job("a", 2, m.template(), submissionMode="HTTPMode", **DEADLINE),
]


def expect_state(user, workload, state):
    def is_explained():
        done = user.vcsched("explain", f"{workload['kind'].lower()}/a", "-o", "json")
        return done.stdout and json.loads(done.stdout)["state"] == state

    user.wait(is_explained)
    assert {job["state"] for job in user.jobs()} <= {state}  # it is listed while its pods hold resources


@pytest.mark.parametrize("name", ENDING)
def test_a_workload_whose_pods_succeed_is_completed(user, name):
    objects = ENDING[name].manifests("a", 2)
    user.apply(*objects)
    user.expect_running("a", 2)

    user.finish("a-launcher" if name == "mpijob" else "a")

    expect_state(user, objects[-1], "Completed")


@pytest.mark.parametrize("workload", FAILING, ids=lambda workload: workload["kind"])
def test_a_workload_that_exceeds_its_deadline_has_failed(user, workload):
    user.apply(workload)

    time.sleep(DEADLINE["activeDeadlineSeconds"] + 5)
    # training-operator checks the deadline only when something changes.
    user.request("PATCH", workload, {"metadata": {"annotations": {"changed": "yes"}}})

    expect_state(user, workload, "Failed")
