"""Real Spark creates the pods that the scheduler expects, and its applications start."""

import json
import time
from contextlib import closing

import pytest
import yaml

from tests.support.controlplane.kubectl import wait_for_crds
from tests.support.e2e.daemon import CONFIGURATION
from tests.support.workloads.operators import definition
from tests.support.workloads.spark_cases import CASES, FOUR_PENDING, OFF_HEAP, application
from tests.support.workloads.world import WorkloadWorld
from tests.system.operators import manifests as m
from tests.system.operators.environment import environment
from tests.system.operators.spark import Spark, install
from vcsched.kube.objects import Pod, decode
from vcsched.kube.workloads.owners import spark_application
from vcsched.kube.workloads.spark import spark_template
from vcsched.model.amounts.requests import pod_request

pytestmark = pytest.mark.operators


@pytest.fixture(scope="module")
def all_operators(tmp_path_factory):
    """A cluster that serves SparkApplications, in place of the one with the other operators."""
    install()
    crd = definition("sparkoperator.k8s.io/v1beta2", "SparkApplication")
    crd["spec"]["versions"][0]["schema"] = {
        "openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    }
    crd["metadata"]["annotations"] = {"api-approved.kubernetes.io": "unapproved"}
    with environment(tmp_path_factory.mktemp("spark"), {}) as running:
        running.plane.request("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", crd)
        wait_for_crds(running.plane.admin)
        yield running


@pytest.fixture
def spark(user, tmp_path):
    with closing(Spark(user, tmp_path)) as spark:
        yield spark


def as_pod(obj):
    return decode(Pod, json.dumps(obj).encode())


def needs(pod):
    ports = {port.host_port for container in pod.spec.containers for port in container.ports if port.host_port}
    return pod_request(pod), pod.spec.node_selector, ports


@pytest.mark.parametrize("name", CASES)
def test_a_placeholder_needs_what_the_executor_does(user, spark, name):
    obj = CASES[name].obj
    spark.submit(obj)
    user.expect_running("app-driver", 1)
    spark.run_driver()
    user.expect_running("app-exec", 2)

    world, (driver,) = WorkloadWorld(), user.pods("app-driver")
    world.now = time.time()
    world.create(*user.list(obj["apiVersion"], obj["kind"]), driver)
    placeholders = [task.pod for task in world.cache.cluster_state.tasks.values() if task.is_placeholder]
    assert [needs(each) for each in placeholders] == [needs(as_pod(each)) for each in user.pods("app-exec")]
    assert needs(as_pod(spark_template(obj, spark_application(obj).pod_sets[0]))) == needs(as_pod(driver))


def test_the_driver_waits_until_the_off_heap_memory_of_its_executors_fits(user, spark):
    other = m.plain_pod("other", nodeName="n0", schedulerName="other")
    other["spec"]["containers"][0]["resources"]["requests"] = {"memory": "48Gi"}
    user.apply(other)
    spark.submit(application(OFF_HEAP | {"kubernetes.node.selector.kubernetes.io/hostname": "n0"}, 3))
    user.expect_waiting("app")

    user.delete(other)
    user.expect_running("app", 1)
    spark.run_driver()
    user.expect_running("app", 4)


def test_the_driver_waits_for_what_a_limit_range_gives_the_sidecars_of_its_executors(user, spark):
    user.occupy(n0=8, n1=8, n2=8)
    user.apply(m.manifest("v1", "LimitRange", "all", limits=[{"type": "Container", "defaultRequest": {"cpu": "3"}}]))
    containers = [{"name": "spark-kubernetes-executor"}, {"name": "logs", "image": "none"}]
    spark.submit(application({}, executor={"template": {"spec": {"containers": containers}}}))
    user.expect_waiting("app")

    user.delete(user.pods("other")[0])
    user.expect_running("app", 1)
    spark.run_driver()
    user.expect_running("app", 3)


@pytest.mark.parametrize("hold", ["15m", "0s"])
def test_all_executors_start_although_only_four_may_be_pending(user, spark, hold):
    conf = yaml.safe_load(CONFIGURATION)
    (gang,) = (plugin for tier in conf["tiers"] for plugin in tier["plugins"] if plugin["name"] == "gang")
    gang["arguments"] = {"stage-hold": hold}
    user.environment.configure(yaml.safe_dump(conf))
    spark.submit(application(FOUR_PENDING, 12))
    user.expect_running("app", 1)
    spark.run_driver()

    user.expect_running("app", 13)
