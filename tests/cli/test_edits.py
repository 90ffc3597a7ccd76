"""Edits of running jobs, against the embedded API server with the chart's processes."""

# ruff: noqa: F811

import pytest

from tests.support.cli.stage import (
    nothing_else,  # noqa: F401
    stage,  # noqa: F401
)
from tests.support.e2e.controllers import wait
from tests.support.workloads.operators import indexed, made, template
from vcsched.client.access import cluster
from vcsched.kube import keys

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def has_controllers():
    return True


def test_only_the_edits_that_the_controllers_do_not_pass_on_get_an_event(stage, monkeypatch):
    def patch(api_version, plural, name, body):
        with cluster.connected() as api:
            api.request("PATCH", f"/apis/{api_version}/namespaces/default/{plural}/{name}", body)

    def groups():
        found = stage.server.objects("PodGroup", keys.SCHEDULING_API)
        return {each["metadata"]["ownerReferences"][0]["name"]: each for each in found}

    def events():
        found = [each for each in stage.server.objects("Event") if each["reason"] == keys.REASON_SETTING_IGNORED]
        return sorted((each["involvedObject"]["kind"], each["message"].partition(",")[0]) for each in found)

    monkeypatch.setenv("KUBECONFIG", str(stage.kubeconfig))
    stage.run("queue create other")
    stage.run("submit --image a -q default --name submitted --pods 2")
    spec = {"tasks": [{"name": "main", "replicas": 2, "template": template()}]}
    stage.add(made("batch/v1", "Job", "plain", indexed(3)), made("batch.volcano.sh/v1alpha1", "Job", "volcano", spec))
    for name in "job/submitted", "job/plain", "vcjob/volcano":
        stage.until("jobs", f"{name} default Running")
    wait(lambda: len(groups()), 3)

    passed_on = {keys.MIN_RUNTIME: "1h", keys.KEEP_BROKEN_GANG: "true"}
    patch("batch.volcano.sh/v1alpha1", "jobs", "volcano", {"metadata": {"annotations": passed_on}})
    patch(keys.SCHEDULING_API, "podgroups", groups()["volcano"]["metadata"]["name"], {"spec": {"minMember": 1}})
    patch("batch/v1", "jobs", "plain", {"metadata": {"annotations": passed_on | {keys.GROUP_MIN_MEMBER: "2"}}})
    patch("batch/v1", "jobs", "submitted", {"metadata": {"annotations": passed_on | {keys.QUEUE_NAME: "other"}}})

    stage.until("explain job/plain -o yaml", "needs: 2")
    undone = "the change of spec.minMember is undone; change vcjob volcano instead"
    wait(events, [("Job", f'{keys.QUEUE_NAME} is now "other"'), ("PodGroup", undone)])
