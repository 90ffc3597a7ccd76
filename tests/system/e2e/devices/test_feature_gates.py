"""A real API server with other feature gates: it serves DeviceTaintRules, and drops the claim of extended resources."""

import time
from contextlib import closing

import pytest

from tests.support.controlplane.build import minor_version
from tests.support.controlplane.kubectl import install
from tests.support.controlplane.launch import ControlPlane
from tests.support.e2e import controllers as process
from tests.support.e2e.accounts import OUR_ACCOUNT
from tests.support.e2e.api import Api
from tests.support.e2e.cluster import SYSTEM, Cluster
from tests.support.e2e.installation import Installation
from tests.support.e2e.kubelet import Kubelet
from vcsched.kube.keys import IMPLICIT_DEVICE_PREFIX
from vcsched.simulator.devices import DRIVER

pytestmark = pytest.mark.controlplane

VERSION = "resource.k8s.io/v1beta2"
RULES = f"apis/{VERSION}/devicetaintrules"
FLAGS = ("--feature-gates=DRADeviceTaintRules=true,DRAExtendedResource=false", f"--runtime-config={VERSION}=true")
if minor_version() > 36:  # there, DRAExtendedResource can no longer be turned off
    FLAGS += ("--emulated-version=1.36",)


@pytest.fixture(scope="module")
def plane(tmp_path_factory):
    with ControlPlane(tmp_path_factory.mktemp("gates"), flags=FLAGS) as plane:
        install(plane.admin)
        yield plane


@pytest.fixture
def daemon(plane, cluster):
    kubeconfig = plane.service_account_kubeconfig(SYSTEM, OUR_ACCOUNT)
    with closing(Installation(kubeconfig, process.install(plane))) as installation:
        yield installation.start


@pytest.fixture
def cluster(plane):
    with closing(Api(plane.admin)) as api:
        kubelet = Kubelet(api)
        cluster = Cluster(api, kubelet, f"gates-{time.monotonic_ns()}")
        cluster.device_class()
        cluster.node("n", cpu=8)
        cluster.devices("n", 1)
        yield cluster
        cluster.clear()
        kubelet.stop()


def test_a_drained_gpu_is_not_given_out_until_its_rule_is_deleted(cluster, daemon):
    spec = {"deviceSelector": {"driver": DRIVER, "pool": "n"}, "taint": {"key": "drained", "effect": "NoSchedule"}}
    rule = {"apiVersion": VERSION, "kind": "DeviceTaintRule", "metadata": {"name": "drain"}, "spec": spec}
    cluster.api.call(cluster.api.request("POST", RULES, rule))
    cluster.resource_claim("c")
    cluster.gang("g", cpu=1, devices=["c"])
    cluster.submit()

    daemon()
    cluster.wait(lambda: "does not tolerate, such as drained" in cluster.condition("g-0").get("message", ""))
    assert cluster.bound() == 0

    cluster.api.call(cluster.api.request("DELETE", f"{RULES}/drain"))
    cluster.wait(lambda: cluster.bound() == 1)


def test_a_pod_is_not_bound_without_its_device_if_the_server_drops_the_name_of_its_claim(cluster, daemon):
    resources = cluster.gang("g", cpu=1).pods[0]["spec"]["containers"][0]["resources"]
    resources["limits"] = {IMPLICIT_DEVICE_PREFIX + DRIVER: "1"}
    resources["requests"] |= resources["limits"]
    cluster.submit()

    daemon()

    cluster.wait(lambda: cluster.bound() or "DRAExtendedResource" in cluster.condition("g-0").get("message", ""))
    assert cluster.bound() == 0
