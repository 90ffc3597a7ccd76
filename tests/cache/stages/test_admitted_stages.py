"""Placeholders and `plan` count what admission and operators add to a template."""

import pytest
import yaml

from tests.support.workloads.operators import made, samples, template
from tests.support.workloads.owned_jobs import planned
from tests.support.workloads.staged import add_cpus, pods_in, staged
from vcsched.kube import keys

PROXY = {"name": "proxy", "restartPolicy": "Always", "resources": {"requests": {"cpu": "1"}}}
RANGE = made("v1", "LimitRange", "all", {"limits": [{"type": "Container", "default": {"cpu": "1"}}]})
RUNTIME = made("node.k8s.io/v1", "RuntimeClass", "kata", {}, namespace="") | {"overhead": {"podFixed": {"cpu": "1"}}}
RULES = pytest.mark.parametrize(
    ("rule", "stated"),
    [(RANGE, {"containers": [{"name": "main"}, {"name": "logs"}]}), (RUNTIME, {"runtimeClassName": "kata"})],
    ids=["LimitRange", "RuntimeClass"],
)
TAINT = {"key": "pool", "effect": "NoSchedule"}


def template_of(obj, stage):
    return obj["spec"]["replicatedJobs"][stage]["template"]["spec"]["template"]


def admitted(objects, **spec):
    for each in pods_in(objects):
        each["spec"] |= spec
    return objects


@RULES
@pytest.mark.parametrize("is_late", [False, True])
def test_a_first_stage_waits_for_what_a_rule_adds_to_the_second(world, rule, stated, is_late):
    obj, first, second = staged("JobSet")
    template_of(obj, 1)["spec"] |= stated
    for objects in ([obj, *first], [rule]) if is_late else ([rule], [obj, *first]):
        world.create(*objects)
    add_cpus(world, 4)
    assert world.create() == 0

    add_cpus(world, 1, "more")
    assert world.create() == 1
    assert world.create(*admitted(second, **template(2)["spec"])) == 3


@pytest.mark.slow
@RULES
@pytest.mark.parametrize("stage", [0, 1])
def test_plan_applies_the_rules_of_the_file_and_of_the_cluster(world, rule, stated, stage):
    obj, first, _ = staged("JobSet")
    template_of(obj, stage)["spec"] |= stated
    add_cpus(world, 3)
    world.session()
    assert not planned(world, yaml.safe_dump_all([obj, rule]))[0]["starts"]
    assert planned(world, yaml.safe_dump(obj))[0]["starts"]
    world.create(rule)
    assert not planned(world, yaml.safe_dump(obj))[0]["starts"]

    world.create(obj, *first)
    world.delete(rule)
    assert world.create() == 1


def test_a_later_stage_needs_the_nodes_of_its_runtime(world):
    obj, first, _ = staged("JobSet")
    template_of(obj, 1)["spec"]["runtimeClassName"] = "kata"
    add_cpus(world, 8)
    assert (
        world.create(RUNTIME | {"scheduling": {"nodeSelector": {"pool": "a"}, "tolerations": [TAINT]}}, obj, *first)
        == 0
    )

    world.node("kata", cpu=4, labels={"pool": "a"})["spec"] = {"taints": [TAINT]}
    assert world.create() == 1


@pytest.mark.parametrize("kind", ["JobSet", "MPIJob", "LeaderWorkerSet"])
@pytest.mark.parametrize("field", ["containers", "initContainers"])
def test_a_sidecar_injected_into_the_first_stage_is_expected_in_the_second(world, kind, field):
    obj, first, second = staged(kind)
    for each in pods_in(first + second):
        each["spec"].setdefault(field, []).append(PROXY)
    add_cpus(world, 5)
    assert world.create(obj, *first) == 0

    add_cpus(world, 2, "more")
    world.create()
    assert world.create(*second) == 3


@pytest.mark.parametrize(
    ("stage", "stated"),
    [
        (0, template(initContainers=[PROXY])),
        (0, {"metadata": {"annotations": {"vault.hashicorp.com/agent-inject": "true"}}}),
        (1, {"metadata": {"labels": {"sidecar.istio.io/inject": "false"}}}),
    ],
)
def test_a_sidecar_of_the_first_stage_alone_keeps_nobody_waiting(world, stage, stated):
    obj, first, second = staged("JobSet")
    template_of(obj, stage).update(stated)
    add_cpus(world, 4)

    assert world.create(obj, *admitted(first, initContainers=[PROXY])) == 1
    assert world.create(*second) == 3


@pytest.mark.parametrize(("is_stated", "is_enforced"), [(True, True), (True, False), (False, True)])
def test_the_selector_of_a_namespace_counts_if_it_is_enforced(world, is_stated, is_enforced):
    obj, first, _ = staged("JobSet")
    annotations = {keys.NAMESPACE_SELECTORS[0]: "pool = a"} if is_stated else {}
    world.create(made("v1", "Namespace", "default", {}, namespace="", annotations=annotations))
    add_cpus(world, 8)
    world.node("a", cpu=2, labels={"pool": "a"})
    admitted(first, nodeSelector={"pool": "a"} if is_enforced else {})
    assert world.create(obj, *first) == (not (is_stated and is_enforced))

    world.node("b", cpu=1, labels={"pool": "a"})
    assert world.create() == 1


@pytest.mark.parametrize("is_stated", [False, True])
def test_a_later_stage_gets_only_the_tolerations_that_admission_gave_the_first(world, is_stated):
    obj, first, _ = staged("JobSet")
    template_of(obj, 0)["spec"]["tolerations"] = [TAINT] * is_stated
    world.node("tainted", cpu=8)["spec"] = {"taints": [TAINT]}

    assert world.create(obj, *admitted(first, tolerations=[TAINT])) == (not is_stated)


def test_a_later_job_of_a_job_set_needs_the_nodes_that_are_labelled_for_it(world):
    obj, first, _ = staged("JobSet")
    annotations = {keys.JOBSET_EXCLUSIVE: "rack", keys.JOBSET_NODE_SELECTOR: "true"}
    obj["spec"]["replicatedJobs"][1]["template"]["metadata"] = {"annotations": annotations}
    add_cpus(world, 8)
    assert world.create(obj, *first) == 0

    node = world.node("own", cpu=2, labels={keys.JOBSET_NAMESPACED_JOB: "default_a-b-0"})
    node["spec"] = {"taints": [TAINT | {"key": keys.JOBSET_NO_SCHEDULE}]}
    assert world.create() == 1


@pytest.mark.slow
@pytest.mark.parametrize("cpu", [3.9, 4])
def test_plan_counts_the_autoscaler_and_the_submitter_in_the_head_of_ray(world, cpu):
    obj = samples()["RayJob"][0]
    obj["spec"]["submissionMode"] = "SidecarMode"
    obj["spec"]["rayClusterSpec"]["enableInTreeAutoscaling"] = True
    world.queue("team")
    add_cpus(world, cpu)
    world.session()

    assert planned(world, yaml.safe_dump(obj))[0]["starts"] == (cpu == 4)
