"""Beside Volcano's controllers, a pod is not bound before they have made its PodGroup."""

import pytest

from tests.support.e2e.accounts import REFERENCE_ACCOUNT, Kubectl, StartDaemon
from tests.support.e2e.api import path
from tests.support.e2e.cluster import Cluster
from tests.support.e2e.installation import WITHOUT_CONTROLLERS
from vcsched.kube.keys import GROUP_NAME

pytestmark = pytest.mark.controlplane


@WITHOUT_CONTROLLERS
def test_a_pod_waits_for_the_podgroup_that_a_controller_makes(
    cluster: Cluster, daemon: StartDaemon, kubectl: Kubectl
) -> None:
    cluster.nodes(1, cpu=4)
    cluster.submit()
    scheduler = daemon("--default-queue=managed", account=REFERENCE_ACCOUNT)
    try:
        state = {"status": {"state": "Open"}}
        where = path("Queue", "", "managed") + "/status"
        cluster.api.call(cluster.api.request("PATCH", where, state, {"fieldManager": "vc-controller-manager"}))
        cluster.wait(lambda: "a controller manages queue managed" in scheduler.log)

        namespace = cluster.pod("early", cpu=1)["metadata"]["namespace"]
        cluster.submit()
        cluster.gang("later", pods=1, cpu=1, queue="managed")
        cluster.gang("made", pods=0, min_member=1, min_resources=None, queue="managed")
        cluster.submit()
        cluster.wait(lambda: cluster.bound("later") == 1)
        assert cluster.bound() == 1

        cluster.api.merge("Pod", "early", {"metadata": {"annotations": {GROUP_NAME: "made"}}}, namespace)
        cluster.wait(lambda: cluster.bound() == 2)
    finally:
        scheduler.terminate()
        kubectl("delete", "queue", "managed", "--ignore-not-found")
