"""The groups of `scheduling.k8s.io` on a real API server with the gate GenericWorkload: cases U1 to U10 of spec 10."""

import time
from collections.abc import Iterator
from contextlib import closing

import pytest

from tests.support.cli.asking import ask
from tests.support.controlplane.build import minor_version
from tests.support.controlplane.kubectl import install
from tests.support.controlplane.launch import ControlPlane
from tests.support.e2e import controllers as process
from tests.support.e2e.api import Api
from tests.support.e2e.cluster import Cluster
from tests.support.e2e.daemon import CONFIGURATION, Daemon
from tests.support.e2e.installation import Installation
from tests.support.e2e.kubelet import Kubelet
from tests.support.workloads.operators import QUEUE, group, members
from vcsched.kube import keys

pytestmark = pytest.mark.controlplane

GATES = "--feature-gates=GenericWorkload=true,TopologyAwareWorkloadScheduling=true"
if minor_version() == 36:
    GATES += ",GangScheduling=true,WorkloadAwarePreemption=true"
    VERSION, SCHEDULED, WHOLE = "v1alpha2", keys.OLD_GROUP_SCHEDULED, "PodGroup"
else:
    VERSION, SCHEDULED, WHOLE = "v1beta1", keys.GROUP_SCHEDULED, {"all": {}}
SERVED = (GATES, f"--runtime-config=scheduling.k8s.io/{VERSION}=true")


class Groups(Cluster):
    """A cluster with PodGroups of Kubernetes."""

    def path(self) -> str:
        return f"apis/scheduling.k8s.io/{VERSION}/namespaces/{self.default_namespace}/podgroups"

    def make_group(self, name, minimum, annotations=None, **spec):
        self.submit()
        body = group(VERSION, name, minimum, **spec) | {"metadata": {"name": name, "annotations": annotations}}
        self.api.call(self.api.request("POST", self.path(), body))

    def make_pods(self, name, count, first=0, **spec):
        self.submit()
        pods = members(name, count, first, **spec)
        for pod in pods:
            pod["metadata"] |= {"namespace": self.default_namespace, "labels": {keys.JOB_NAME: name}}
        return self.api.create(pods)

    def said(self, name, kind=SCHEDULED):
        status = self.api.call(self.api.request("GET", f"{self.path()}/{name}")).get("status", {})
        return next((each for each in status.get("conditions", ()) if each["type"] == kind), {})

    def waits(self, pod, text):
        self.wait(lambda: text in self.condition(pod).get("message", ""))


@pytest.fixture(scope="module", params=[True, False], ids=["chart", "scheduler alone"])
def has_controllers(request: pytest.FixtureRequest) -> bool:
    return request.param


@pytest.fixture(scope="module")
def plane(tmp_path_factory: pytest.TempPathFactory, has_controllers: bool) -> Iterator[ControlPlane]:
    """A control plane for each set-up, because the last test switches the API off."""
    with ControlPlane(tmp_path_factory.mktemp("groups"), flags=SERVED) as plane:
        install(plane.admin)
        yield plane


@pytest.fixture(scope="module")
def scheduler(plane: ControlPlane, has_controllers: bool) -> Iterator[Daemon]:
    kubeconfig = plane.service_account_kubeconfig("volcano-system", "vcsched-scheduler")
    # On a busy machine, the API server's restart in the last test outlasts the default renew deadline.
    lease = "--leader-elect-lease-duration=120s", "--leader-elect-renew-deadline=110s"
    with closing(Installation(kubeconfig, process.install(plane) if has_controllers else None)) as installation:
        installation.controllers_flags = ("--leader-elect=false",)  # their lease has no such flags
        yield installation.start(*lease, configuration=CONFIGURATION.replace("backfill", "preempt, backfill"))


@pytest.fixture
def cluster(plane: ControlPlane, scheduler: Daemon) -> Iterator[Groups]:
    api = Api(plane.admin)
    kubelet = Kubelet(api)
    cluster = Groups(api, kubelet, f"groups-{time.monotonic_ns()}")
    cluster.namespace(cluster.default_namespace)
    yield cluster
    cluster.clear()
    kubelet.stop()
    api.close()
    assert "Traceback" not in scheduler.log


def test_u1_pods_wait_for_their_group(cluster):
    cluster.nodes(1, cpu=3)
    cluster.make_pods("g", 3)
    cluster.waits("g-0", "/g of scheduling.k8s.io does not exist")
    cluster.make_group("g", 3)
    cluster.wait(lambda: cluster.bound() == 3)


def test_u2_and_u5_a_gang_waits_for_its_pods_and_stays_scheduled(cluster, scheduler):
    cluster.nodes(1, cpu=3)
    cluster.make_group("g", 3)
    cluster.make_pods("g", 2)
    listing = {"namespace": cluster.default_namespace}  # the pods are told only after a minute
    cluster.wait(lambda: "2 of 3 pods" in str(ask(scheduler.healthz, "", "/jobs", listing)))
    cluster.make_pods("g", 1, 2)
    cluster.wait(lambda: cluster.bound() == 3 and cluster.said("g").get("status") == "True")

    cluster.api.delete("Pod", "g-0", cluster.default_namespace, gracePeriodSeconds="0")
    cluster.make_pods("g", 1, 3, nodeSelector={"on": "no-node"})
    cluster.waits("g-3", "no node matches its node selector on=no-node")
    assert cluster.said("g")["status"] == "True"


@pytest.mark.parametrize(("minimum", "bound"), [(3, 0), (2, 2), (None, 2)], ids=["u3-none", "u3-two", "u4"])
def test_two_of_three_fit(cluster, minimum, bound):
    cluster.nodes(1, cpu=2)
    cluster.make_group("g", minimum)
    cluster.make_pods("g", 3)
    cluster.wait(lambda: cluster.said("g").get("status") == str(bool(bound)))
    cluster.wait(lambda: sum(cluster.condition(f"g-{n}").get("status") == "False" for n in range(3)) == 3 - bound)
    cluster.wait(lambda: cluster.bound() == bound)


def test_u6_all_members_are_evicted_for_one_place(cluster):
    cluster.nodes(3, cpu=1)
    cluster.priority_class("high", 10)
    cluster.make_group("g", 2, disruptionMode=WHOLE)
    cluster.make_pods("g", 3)
    cluster.wait(lambda: [pod["status"]["phase"] for pod in cluster.pods()] == ["Running"] * 3)
    cluster.gang("urgent", cpu=1, priority_class="high", min_resources=None)
    cluster.submit()
    cluster.wait(lambda: cluster.bound("urgent") == 1 and not cluster.pods("g"))
    cluster.wait(lambda: cluster.said("g", keys.DISRUPTION_TARGET).get("reason") == keys.REASON_PREEMPTION)


def test_u7_no_rack_holds_the_group(cluster):
    cluster.nodes(3, cpu=1, labels={"rack": ["a", "a", "b"]})
    cluster.make_group("g", 3, schedulingConstraints={"topology": [{"key": "rack"}]})
    cluster.make_pods("g", 3)
    cluster.wait(lambda: "the best, a, has" in cluster.said("g").get("message", ""))
    assert cluster.bound() == 0


def test_u8_a_full_queue_is_no_reason_for_new_nodes(cluster):
    cluster.nodes(1, cpu=9)
    cluster.queue("q", capability={"cpu": 2})
    cluster.make_group("g", 3, annotations={QUEUE: "q"})
    cluster.make_pods("g", 3)
    cluster.waits("g-0", "queue q has a capability of cpu 2")
    cluster.wait(lambda: "raise its capability" in cluster.said("g").get("message", ""))
    assert cluster.condition("g-0")["reason"] != "Unschedulable"


def test_u10_the_podgroup_of_volcano_s_controller_does_not_replace_the_gang(cluster):
    cluster.nodes(1, cpu=2)
    home = cluster.default_namespace
    cluster.make_group("g", 3)
    for pod in cluster.make_pods("g", 3):
        name = f"podgroup-{pod['metadata']['uid']}"
        generated = {"apiVersion": keys.SCHEDULING_API, "kind": "PodGroup", "spec": {"minMember": 1}}
        cluster.api.create([generated | {"metadata": {"name": name, "namespace": home}}])
        cluster.api.merge("Pod", pod["metadata"]["name"], {"metadata": {"annotations": {keys.GROUP_NAME: name}}}, home)
    cluster.gang("later", cpu="1m", memory="1Mi")  # its bind shows that a session has seen all of the above
    cluster.submit()
    cluster.wait(lambda: cluster.bound("later") == 1)
    assert cluster.bound("g") == 0

    cluster.nodes(1, cpu=2)
    cluster.submit()
    cluster.wait(lambda: cluster.bound("g") == 3)


def test_the_role_allows_everything_that_was_asked(plane, cluster):
    assert [each for each in plane.asked() if each.code == 403] == []


def test_u9_the_scheduler_goes_on_when_the_api_is_switched_off(plane, scheduler, cluster):
    cluster.nodes(1, cpu=3)
    cluster.make_group("g", 2)
    cluster.make_pods("g", 2)
    cluster.wait(lambda: cluster.bound() == 2)
    plane.flags = ()
    plane.restart(0.0)
    cluster.wait(lambda: f"podgroups.scheduling.k8s.io {VERSION} is not served" in scheduler.log)
    cluster.gang("after", cpu=1)
    cluster.submit()
    cluster.wait(lambda: cluster.bound("after") == 1)
    assert cluster.bound("g") == 2
