"""Every file of `examples/workloads` starts. Spark and Argo are not built, so stand-ins create their pods."""

import pytest
import yaml

from tests.support.controlplane.kubectl import wait_for_crds
from tests.support.workloads.operators import EXAMPLES, operate
from tests.system.operators import manifests as m

pytestmark = pytest.mark.operators

PODS = {"mpi": 4, "pytorch": 4, "ray": 5, "serving": 4, "spark": 4, "argo": 5}
STAND_INS = ("spark", "argo")


def read(name):
    return list(yaml.safe_load_all((EXAMPLES / f"{name}.yaml").read_text()))


def serve_kind_of(obj, plane):
    """Create a CRD without a schema for an object."""
    (group, version), plural = obj["apiVersion"].split("/"), f"{obj['kind'].lower()}s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec = {"group": group, "scope": "Namespaced", "names": {"kind": obj["kind"], "plural": plural}}
    spec["versions"] = [{"name": version, "served": True, "storage": True, "schema": schema}]
    crd = m.manifest("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"{plural}.{group}", **spec)
    crd = m.with_metadata(crd, annotations={"api-approved.kubernetes.io": "unapproved"})  # for a group in k8s.io
    plane.request("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", crd)
    wait_for_crds(plane.admin)


@pytest.mark.parametrize("name", sorted({file.stem for file in EXAMPLES.iterdir()} - set(STAND_INS)))
def test_an_example_starts_as_planned(user, name):
    planned = user.plan(*read(name))

    user.apply(*read(name))

    user.expect_running("", PODS[name])
    assert len(planned) == PODS[name]


@pytest.mark.parametrize("name", STAND_INS)
def test_an_example_starts_with_a_stand_in_for_its_operator(user, name):
    (workload,) = read(name)
    serve_kind_of(workload, user.environment.plane)
    user.apply(workload)

    for stage in operate(user.request("GET", workload)):
        expected = len(user.pods()) + sum(obj["kind"] == "Pod" for obj in stage)
        for obj in [obj for obj in stage if obj["kind"] == "Job"] or stage:  # the real controller makes a Job's pods
            obj["metadata"]["namespace"] = user.namespace
            user.apply(obj)
            obj["metadata"]["uid"] = user.request("GET", obj)["metadata"]["uid"]  # for the next stage's references
        user.expect_running("", expected)

    assert user.running("") == PODS[name]
