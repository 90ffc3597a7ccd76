"""Rolling updates of gangs, by the real controllers of Deployments and StatefulSets. Each pod fills one of 4 nodes."""

import itertools
from collections.abc import Iterator
from contextlib import closing

import pytest

from tests.support.controlplane.build import minor_version
from tests.support.e2e.accounts import OUR_ACCOUNT
from tests.support.e2e.api import Obj
from tests.support.e2e.cluster import SYSTEM
from tests.support.e2e.installation import Installation
from tests.system.operators import manifests as m
from tests.system.operators.environment import Environment, environment
from tests.system.operators.user import User
from vcsched.kube.keys import GROUP_MIN_MEMBER

pytestmark = pytest.mark.controlplane

EACH_KIND = pytest.mark.parametrize("kind", ["Deployment", "StatefulSet"])
EACH_PLACE = pytest.mark.parametrize("annotated", ["template", "owner"])

_namespaces = itertools.count(1)


@pytest.fixture(scope="module", params=["chart", "scheduler alone"])
def running(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Environment]:
    with environment(tmp_path_factory.mktemp("rolling"), {}) as started:
        kubeconfig = started.plane.service_account_kubeconfig(SYSTEM, OUR_ACCOUNT)
        with closing(Installation(kubeconfig, None)) as alone:
            started.scheduler = (started.installation if request.param == "chart" else alone).start()
            yield started
            assert "Traceback" not in started.scheduler.log


@pytest.fixture
def user(running: Environment) -> Iterator[User]:
    with closing(User(running, f"rolling-{next(_namespaces)}")) as user:
        yield user


def gang(kind: str, annotated: str, cpu: int = 8, **spec: object) -> Obj:
    pod = m.template(cpu) | {"metadata": {"labels": {"app": "a"}}}
    spec |= {"podManagementPolicy": "Parallel"} if kind == "StatefulSet" else {}
    obj = m.manifest("apps/v1", kind, "a", replicas=4, selector={"matchLabels": {"app": "a"}}, template=pod, **spec)
    (obj if annotated == "owner" else pod)["metadata"]["annotations"] = {GROUP_MIN_MEMBER: "4"}
    return obj


def update(user: User, obj: Obj, cpu: int = 8) -> None:
    user.request("PATCH", obj, {"spec": {"template": m.template(cpu) | {"metadata": {"labels": {"version": "2"}}}}})


def expect_updated(user: User, pods: int = 4) -> None:
    user.wait(lambda: [pod["metadata"]["labels"].get("version") for pod in user.pods("a")] == ["2"] * pods)
    user.expect_running("a", pods)


@EACH_KIND
@EACH_PLACE
def test_a_gang_that_fills_the_cluster_is_updated(user: User, kind: str, annotated: str) -> None:
    user.apply(obj := gang(kind, annotated))
    user.expect_running("a", 4)

    update(user, obj)

    expect_updated(user)


@EACH_PLACE
def test_a_gang_is_updated_with_one_spare_pod_in_its_queue(user: User, annotated: str) -> None:
    obj = gang("Deployment", annotated, 1, strategy={"rollingUpdate": {"maxSurge": 2, "maxUnavailable": 0}})
    obj["spec"]["template"]["metadata"].setdefault("annotations", {})[m.QUEUE] = user.namespace
    user.apply(m.queue(user.namespace, capability={"cpu": 5}), obj)
    user.expect_running("a", 4)

    update(user, obj, cpu=1)

    expect_updated(user)


@EACH_KIND
def test_a_gang_that_was_scaled_below_its_minimum_is_updated(user: User, kind: str) -> None:
    user.apply(obj := gang(kind, "template"))
    user.expect_running("a", 4)
    user.request("PATCH", obj, {"spec": {"replicas": 2}})
    user.expect_running("a", 2)

    update(user, obj)

    expect_updated(user, 2)


@EACH_PLACE
def test_a_pending_deployment_that_is_updated_starts_only_when_all_of_it_fits(user: User, annotated: str) -> None:
    user.occupy(n0=8)
    user.apply(obj := gang("Deployment", annotated))
    user.expect_waiting("a")

    update(user, obj)
    user.wait(lambda: sum("version" in pod["metadata"]["labels"] for pod in user.pods("a")) == 2)
    user.expect_waiting("a")
    user.delete_pod(user.pods("other")[0])

    expect_updated(user)


@EACH_PLACE
def test_a_pending_deployment_starts_when_its_requests_are_corrected(user: User, annotated: str) -> None:
    user.apply(obj := gang("Deployment", annotated, cpu=80))
    user.expect_waiting("a")

    update(user, obj)

    expect_updated(user)


def test_a_pending_stateful_set_with_corrected_requests_starts_when_its_old_pods_are_deleted(user: User) -> None:
    user.apply(obj := gang("StatefulSet", "template", cpu=80))
    user.expect_waiting("a")
    update(user, obj)
    user.wait(lambda: any("version" in pod["metadata"]["labels"] for pod in user.pods("a")))

    if minor_version() < 37:  # from then on, the StatefulSet controller deletes them
        user.expect_waiting("a")
        for pod in user.pods("a"):
            user.delete_pod(pod)

    expect_updated(user)
