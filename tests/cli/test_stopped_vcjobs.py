"""What the commands say of jobs that have no PodGroup, and at most some ended pods."""

import time

import pytest
from click.testing import CliRunner

from tests.support.e2e.controllers import wait
from tests.support.e2e.installation import as_installed
from tests.support.history.served import HOUR, add_job, served
from tests.support.workloads.operators import indexed, made, pod, template
from vcsched.cli.main import main
from vcsched.history.records import Batch
from vcsched.kube import keys
from vcsched.kube.workloads.status import BY_POLICY
from vcsched.simulator.cluster import ApiServer

pytestmark = pytest.mark.slow

ANNS = template() | {"metadata": {"annotations": {keys.USER: "ann"}}}
ABORTED = {"state": {"phase": "Aborted"}}
BY_ITS_POLICY = ABORTED | {"controlledResources": {BY_POLICY: "true"}}


def vcjob(name, status, *phases):
    job = made("batch.volcano.sh/v1alpha1", "Job", name, {"tasks": [{"name": "w", "replicas": 2, "template": ANNS}]})
    yield job | {"status": status}
    group = {keys.GROUP_NAME: f"{name}-{job['metadata']['uid']}", keys.JOB_NAME: name, keys.JOB_VERSION: "0"}
    for index, phase in enumerate(phases):
        own = group | {keys.TASK_SPEC: "w", keys.TASK_INDEX: str(index)}
        stated = template(nodeName="n") | {"metadata": {"annotations": own}}
        yield pod(f"{name}-w-{index}", stated, job) | {"status": {"phase": phase}}


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    # With `seen` ahead of the tests, neither the beginning of the history nor a gap follows the clock.
    folder, batch = tmp_path_factory.mktemp("stopped"), Batch(seen=time.time() + HOUR)
    recorded = add_job(batch, "default/crashed", time.time() - HOUR, time.time())
    recorded.kind, recorded.state = "vcjob", "Failed"
    objects = [
        *vcjob("crashed", {"state": {"phase": "Failed"}}, "Failed"),
        *vcjob("paused", ABORTED, "Succeeded"),
        *vcjob("aborted", BY_ITS_POLICY),
        *vcjob("halfway", BY_ITS_POLICY, "Succeeded"),
        *vcjob("terminated", BY_ITS_POLICY | {"state": {"phase": "Terminated"}}, "Failed"),
        *vcjob("again", BY_ITS_POLICY),
        made("batch/v1", "Job", "held", indexed(1) | {"suspend": True, "template": ANNS}),
    ]
    with (
        served(folder, batch) as url,
        ApiServer(objects) as server,
        as_installed(kubeconfig := server.write_kubeconfig(folder / "kubeconfig"), f"--history-url={url}") as daemon,
    ):

        def invoke(line):
            at = f"--kubeconfig={kubeconfig}" if line.startswith("resume") else f"--daemon={daemon.healthz}"
            return CliRunner().invoke(main, f"{line} {at}").output

        wait(lambda: "job/held" in invoke("jobs"))
        yield invoke


def test_only_suspended_jobs_are_listed_as_such_and_each_with_its_user(run):
    rows = [line.split() for line in run("jobs --state suspended -o wide").splitlines()]

    assert {row[0]: row[rows[0].index("USER")] for row in rows[1:]} == {"job/held": "ann", "vcjob/paused": "ann"}


@pytest.mark.parametrize("command", ["explain ", "explain vcjob/", "when vcjob/"])
def test_the_phase_of_a_vcjob_comes_before_the_pods_that_it_has_left(run, command):
    assert "until `vcsched resume vcjob/paused`" in run(f"{command}paused")
    assert "it has failed" in run(f"{command}aborted")
    assert "it has failed" in run(f"{command}halfway")
    assert "it has failed" in run(f"{command}terminated")


def test_a_failed_vcjob_whose_pod_is_left_has_a_timeline(run):
    assert run("explain vcjob/crashed") == run("explain --history vcjob/crashed")
    assert "submitted" in run("explain crashed")


def test_a_vcjob_that_its_policy_aborted_can_be_resumed(run):
    assert "cannot be resumed" in run("resume vcjob/crashed")
    assert "cannot be resumed" in run("resume vcjob/terminated")

    assert run("resume vcjob/again") == "vcjob/again resumed\n"

    wait(lambda: {"vcjob/again", "ann"} <= set(run("jobs --state pending --no-start -o wide").split()))
