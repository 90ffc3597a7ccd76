"""A time limit or idle GPUs end the workloads of the real operators for good, and leave their services alone."""

import json
import time
from contextlib import suppress
from functools import partial

import pytest

from tests.support.e2e.api import ApiError
from tests.system.operators import manifests as m
from tests.system.operators.kinds import KINDS, VARIANTS, Kind
from vcsched.kube.keys import MAX_JOBS_PER_USER, MAX_TIME_LIMIT, STOPPED, USER

pytestmark = pytest.mark.operators

RETRIES = {"backoffLimit": 10}
RESTARTS = {"failurePolicy": {"maxRestarts": 10}}
SUBMITTER = m.template(1, restartPolicy="Never")


def job(name, size, pod):
    return m.manifest("batch/v1", "Job", name, **m.replicated_job(name, size, pod)["template"]["spec"], **RETRIES)


def restarting_job_set(name, size, pod):
    """Return a JobSet that restarts as soon as one of its pods fails."""
    part = m.replicated_job("worker", size, {"spec": pod["spec"] | {"restartPolicy": "Never"}})
    part["template"]["spec"]["backoffLimit"] = 0
    return m.job_set_of(name, part, **RESTARTS)


def restarting_runtime(name, pod):
    runtime = m.training_runtime(name, pod)
    runtime["spec"]["template"]["spec"] |= RESTARTS
    return runtime


def restarting_kubeflow_job(name, size, pod, kind, leader=""):
    """Return a job of training-operator, which deletes and replaces each failed pod of it."""
    workload = m.kubeflow_job(name, size, pod, kind, leader, runPolicy=RETRIES)
    for role in workload["spec"][m.KUBEFLOW[kind][0]].values():
        role["restartPolicy"] = "ExitCode"
    return workload


def ray_job_with_submitter(name, size, pod):
    return m.ray_job(name, size - 1, pod, submitterPodTemplate=SUBMITTER, **RETRIES)


def under_kueue(build):
    return Kind(lambda *arguments: m.with_metadata(build(*arguments), labels=m.KUEUE_LABEL))


_PYTORCH = partial(restarting_kubeflow_job, kind="PyTorchJob", leader="Master")
ENDING = {name: kind for name, kind in (KINDS | VARIANTS).items() if not name.startswith("lws")} | {
    "job-retries": Kind(job),
    "jobset-restarts": Kind(restarting_job_set),
    "jobset-retries-and-restarts": Kind(partial(m.job_set, **RESTARTS)),
    "jobset-restarts-kueue": under_kueue(restarting_job_set),
    "trainjob-restarts": Kind(m.train_job, runtime=restarting_runtime),
    "raycluster-kueue": under_kueue(m.ray_cluster),
    "rayjob-retries": Kind(partial(KINDS["rayjob"].build, **RETRIES)),
    "rayjob-retries-submitter": Kind(ray_job_with_submitter),
    "pytorchjob-restarts": Kind(_PYTORCH),
    "pytorchjob-restarts-kueue": under_kueue(_PYTORCH),
    "tfjob-restarts": Kind(partial(restarting_kubeflow_job, kind="TFJob", leader="Chief")),
    "xgboostjob-restarts": Kind(partial(restarting_kubeflow_job, kind="XGBoostJob", leader="Master")),
    "jaxjob-restarts": Kind(partial(restarting_kubeflow_job, kind="JAXJob")),
    "paddlejob-restarts": Kind(partial(restarting_kubeflow_job, kind="PaddleJob")),
    "mpijob-retries": Kind(partial(m.mpi_job, runPolicy=RETRIES)),
}


def queue_with(user, annotations):
    user.apply(m.with_metadata(m.queue(user.namespace), annotations=annotations))
    return user.namespace


def limited_queue(user):
    return queue_with(user, {MAX_TIME_LIMIT: "6s"})


def state_of(user, workload):
    if workload["kind"] == "RayJob":  # its cluster is deleted when it ends, and then only the history knows it
        return user.request("GET", workload)["status"]["jobDeploymentStatus"]
    done = user.vcsched("explain", f"{workload['kind'].lower()}/a", "-o", "json")
    return done.stdout and json.loads(done.stdout)["state"]


def bound_uids(user, prefix=""):
    return {pod["metadata"]["uid"] for pod in user.pods(prefix) if "nodeName" in pod["spec"]}


def mark_idle(user, pods):
    """Write what the history writes. Unlike after a time limit, the scheduler would start replacements."""
    stop = {"type": STOPPED, "status": "True", "reason": "Idle", "message": "it is idle"}
    time.sleep(1)  # a job that the history finds idle has run for minutes, so a deadline of one second has passed
    for pod in pods:
        with suppress(ApiError):  # an earlier mark may have ended the job already
            user.request("PATCH", pod, {"status": {"conditions": [*pod["status"]["conditions"], stop]}}, "/status")


def expect_stopped(user, workload, first_pods):
    """Wait until a workload has ended, and assert that no pod but `first_pods` gets a node."""

    def has_ended():
        assert bound_uids(user) <= first_pods, user.report()
        return state_of(user, workload) == "Failed"

    user.wait(has_ended)
    user.wait(lambda: all(pod["status"]["phase"] == "Failed" for pod in user.pods()))
    user.stays(lambda: has_ended() and not user.bound("a"))


@pytest.mark.parametrize("cause", ["limit", "idle"])
@pytest.mark.parametrize("name", ENDING)
def test_a_stopped_workload_ends_and_gets_no_further_pods(user, name, cause):
    kind = ENDING[name]
    if kind.volcano_mode:
        user.use_volcano_mode(kind.volcano_mode)
    objects = kind.manifests("a", 3, limited_queue(user) if cause == "limit" else "")
    user.apply(*objects)
    user.expect_running("a", 3)
    first_pods = bound_uids(user)

    if cause == "idle":
        mark_idle(user, user.pods())

    expect_stopped(user, objects[-1], first_pods)
    assert not user.request("GET", objects[-1])["status"].get("restarts")
    if name == "raycluster-kueue":
        assert [each["spec"]["active"] for each in user.list(m.KUEUE, "Workload")] == [False]


def test_a_jobset_is_stopped_before_its_only_marked_pod_fails(user):
    """Otherwise it would restart if the history and the controller crashed now."""
    user.apply(workload := restarting_job_set("a", 3, m.template()))
    user.expect_running("a", 3)
    first_pods = bound_uids(user)

    user.environment.kubelet.run = False
    mark_idle(user, user.pods()[:1])

    user.wait(lambda: user.request("GET", workload)["status"].get("terminalState") == "Failed")
    user.environment.kubelet.resume()
    expect_stopped(user, workload, first_pods)


@pytest.mark.parametrize(
    "service",
    [
        KINDS["lws"],
        KINDS["lws-volcano"],
        Kind(partial(m.ray_service, head=m.template())),
        Kind(partial(m.ray_service, head=m.template()), volcano_mode="kuberay"),
    ],
    ids=["lws", "lws-volcano", "rayservice", "rayservice-volcano"],
)
def test_a_service_outlasts_a_job_in_the_same_queue(user, service):
    if service.volcano_mode:
        user.use_volcano_mode(service.volcano_mode)
    queue = limited_queue(user)
    user.apply(*service.manifests("serve", 2, queue))
    user.expect_running("serve", 2)
    before = bound_uids(user, "serve")
    user.wait(lambda: {row["queue"] for row in user.jobs()} == {queue})

    user.apply(workload := KINDS["jobset"].manifests("a", 1, queue)[-1])

    user.wait(lambda: state_of(user, workload) == "Failed")
    assert (bound_uids(user, "serve"), user.running("serve")) == (before, 2)
    assert not any(each["type"] == STOPPED for pod in user.pods("serve") for each in pod["status"]["conditions"])


@pytest.mark.parametrize("volcano_mode", ["", "kuberay"])
def test_a_rayjob_and_its_submitter_count_as_one_job_of_their_user(user, volcano_mode):
    def ray_job(name, size, _pod):
        of_ada = {"metadata": {"annotations": {USER: "ada"}}}
        return m.ray_job(name, size, m.template(1) | of_ada, submitterPodTemplate=SUBMITTER | of_ada)

    if volcano_mode:
        user.use_volcano_mode(volcano_mode)
    kind, queue = Kind(ray_job, volcano_mode=volcano_mode), queue_with(user, {MAX_JOBS_PER_USER: "1"})

    user.apply(*kind.manifests("a", 2, queue))
    user.expect_running("a", 3)

    user.apply(*kind.manifests("b", 2, queue))
    user.expect_waiting("b")
