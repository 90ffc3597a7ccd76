"""A vcjob is deleted and created again, while what the first one owned still exists."""

import pytest

from tests.support.controller_objects import job, obj, on, task
from tests.support.e2e.controllers import wait
from tests.system.e2e.controllers.disruptions import crash
from vcsched.controllers import kinds
from vcsched.controllers.objects import at, is_owned_by

pytestmark = pytest.mark.controlplane


def replace(user, made):
    user.delete(kinds.JOB, "j")
    return user.create(made)


def test_the_pods_of_an_earlier_job_are_awaited_and_trigger_no_policy(user):
    made = job(task(replicas=3), policies=[on("*", "TerminateJob")])
    user.create(made)
    user.admit()
    wait(lambda: len(user.pods()), 3)
    made["spec"]["tasks"][0]["replicas"] = 4
    second = replace(user, made)
    user.admit()
    wait(lambda: user.get(kinds.POD, "j-w-3"))

    crash(user, "j-w-0")
    user.set_pod("j-w-1", "Succeeded")
    for index in range(3):
        user.delete(kinds.POD, f"j-w-{index}")

    wait(lambda: [is_owned_by(pod, second) for pod in user.all(kinds.POD).values()], [True] * 4)
    user.run()
    wait(lambda: user.status()["running"], 4)
    assert not user.status().keys() & {"retryCount", "version", "failed", "succeeded"}


@pytest.mark.parametrize("is_terminating", [False, True])
def test_a_job_that_is_replaced_by_its_own_manifest_gets_a_new_claim(user, is_terminating):
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    user.create(job(volumes=[{"mountPath": "/data", "volumeClaim": claim}]))
    [name] = wait(lambda: user.all(kinds.CLAIM))
    user.patch(kinds.CLAIM, name, {"metadata": {"finalizers": ["example.com/in-use"]}})
    if is_terminating:
        user.delete(kinds.CLAIM, name)

    second = replace(user, obj(kinds.JOB, "j", user.field(kinds.JOB, "j", "spec")))

    wait(lambda: at(user.status(), "state", "reason"), "PVCError")
    user.delete(kinds.CLAIM, name)
    user.patch(kinds.CLAIM, name, {"metadata": {"finalizers": None}})
    user.run()
    assert is_owned_by(user.get(kinds.CLAIM, name), second)
