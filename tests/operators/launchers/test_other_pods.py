"""Pods of launchers that are not run here: those that name no scheduler, and the steps of a stand-in for Flyte."""

import pytest

from tests.controlplane.kubectl import kubectl, wait_for_crds
from tests.deploy.rendering import chart
from tests.operators import manifests as m
from tests.operators.launchers.conftest import QUEUE, apply
from tests.workloads.operators import definition
from vcsched.kube import keys
from vcsched.simulator.minting import owner_reference

pytestmark = pytest.mark.operators


def test_a_namespace_that_is_given_to_vcsched_has_its_pods_in_its_queue(team, tmp_path):
    def scheduler_in(namespace, spec="{}"):
        flags = "--image=none", "--dry-run=server", "-o=jsonpath={.spec.schedulerName}", f"--overrides={spec}"
        return kubectl(admin, "run", "trial", "-n", namespace, *flags).stdout

    admin = team.environment.plane.admin
    objects = chart("--kube-version=1.36.0", custom={"scheduler_namespaces": [team.namespace]})
    kubectl(admin, "annotate", "namespace", team.namespace, f"{keys.QUEUE_NAME}={QUEUE}")
    apply(team.environment, tmp_path, [obj for name, obj in objects.items() if name.startswith("MutatingAdmission")])
    team.wait(lambda: scheduler_in(team.namespace) == "volcano")

    team.apply(m.plain_pod("step", 1, schedulerName=None))

    team.wait(lambda: team.recorded() == [("Running", QUEUE, "")])
    assert scheduler_in("default") == "default-scheduler"
    assert scheduler_in(team.namespace, '{"spec": {"schedulerName": "other"}}') == "other"


def test_a_step_of_a_workflow_waits_for_the_limit_of_its_own_queue(team, tmp_path):
    flow = m.manifest("flyte.lyft.com/v1alpha1", "FlyteWorkflow", "flow")
    crd = definition(flow["apiVersion"], flow["kind"])
    crd["spec"]["versions"][0]["schema"] = {"openAPIV3Schema": {"type": "object"}}
    small = m.manifest(keys.SCHEDULING_API, "Queue", "small", capability={"cpu": "4"})
    apply(team.environment, tmp_path, [crd, small])
    wait_for_crds(team.environment.plane.admin)
    team.apply(flow)
    owners = [owner_reference(team.request("GET", flow))]

    def start(name, queue, cpu):
        pod = m.plain_pod(name, cpu, restartPolicy="Never")
        team.apply(m.with_metadata(pod, annotations={keys.QUEUE_NAME: queue}, ownerReferences=owners))

    start("prepare", QUEUE, 1)
    team.expect_running("prepare", 1)
    team.finish("prepare")
    start("large", "small", 8)
    team.expect_waiting("large")
    start("fitting", "small", 4)

    team.expect_running("fitting", 1)
    team.wait(lambda: team.recorded() == [("Completed", QUEUE, ""), ("Pending", "small", ""), ("Running", "small", "")])
    assert team.vcsched("cancel", "flyteworkflow/flow").exit_code == 0
