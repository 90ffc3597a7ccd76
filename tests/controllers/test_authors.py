"""The objects that the controllers make for a workload name the workload's user."""

from datetime import UTC, datetime

import pytest

from tests.support.controller_objects import job, obj, pod_spec
from vcsched.controllers import cronjob, jobflow, kinds
from vcsched.controllers.admission.pods import ResourceGroup, spec_changes
from vcsched.controllers.job.manifests import pod_group
from vcsched.controllers.job.spec import read_job
from vcsched.kube.keys import USER
from vcsched.kube.workloads.summary import user_in

ADA = {USER: "ada"}
STATED = pytest.mark.parametrize(("stated", "user"), [({}, "ada"), ({USER: ""}, "ada"), ({USER: "bo"}, "bo")])


@STATED
def test_the_job_of_a_cronjob_has_the_user_of_its_template_or_else_the_author(stated, user):
    cron = obj(kinds.CRON_JOB, "c", {"jobTemplate": {"metadata": {"annotations": stated}}}, annotations=ADA)
    cron["metadata"]["uid"] = "1"

    assert user_in(cronjob._job(cron, datetime.now(UTC))) == user


def test_the_job_of_a_flow_has_its_author():
    flow = obj(kinds.JOB_FLOW, "f", {}, annotations=ADA, uid="1")

    assert user_in(jobflow.job_of(flow, {"name": "step"}, obj(kinds.JOB_TEMPLATE, "step", {}))) == "ada"


@STATED
def test_the_podgroup_of_a_vcjob_has_the_user_of_its_pods_or_else_the_author(stated, user):
    made = job({"name": "w", "replicas": 1, "template": {"metadata": {"annotations": stated}, "spec": pod_spec()}})
    made["metadata"] |= {"annotations": ADA, "uid": "1"}

    assert user_in(pod_group(read_job(made, "volcano"), len)) == user


def test_a_pod_that_is_reviewed_again_after_it_got_its_author_gets_no_toleration_twice():
    group = ResourceGroup(resource_group="gpu", tolerations=({"key": "gpu"},))
    pod = obj(kinds.POD, "p", pod_spec(), annotations={"volcano.sh/resource-group": "gpu"})

    pod["spec"] |= spec_changes(pod, [group], ["volcano"])

    assert (pod["spec"]["tolerations"], spec_changes(pod, [group], ["volcano"])) == ([{"key": "gpu"}], {})
