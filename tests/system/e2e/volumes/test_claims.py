"""Pods with claims, from the claim to the running pod; `storage` is whoever binds claims and makes volumes."""

import pytest

from tests.support.e2e.accounts import REFERENCE_ACCOUNT, StartDaemon
from tests.support.e2e.cluster import Cluster
from tests.system.e2e.both_stages.volumes import (
    test_a_claim_for_one_pod_serves_one_pod_and_the_more_important_takes_it,
    test_a_class_that_makes_no_volumes_holds_up_nobody_else,
    test_a_gang_of_a_hundred_gets_a_volume_for_each_pod,
    test_a_node_takes_no_more_volumes_than_its_driver_attaches,
    test_a_pod_goes_where_its_volume_is_and_waits_while_there_is_no_room,
    test_a_pod_that_may_not_go_where_its_volume_is_waits_and_says_so,
    test_a_scheduler_killed_between_claim_and_bind_goes_on_where_it_was,
    test_pods_that_share_a_claim_meet_where_its_volume_was_made,
    test_volumes_made_by_hand_go_whole_to_one_gang,
)
from tests.system.e2e.volumes.laws import cut_off

__all__ = [
    "test_a_claim_for_one_pod_serves_one_pod_and_the_more_important_takes_it",
    "test_a_class_that_makes_no_volumes_holds_up_nobody_else",
    "test_a_gang_of_a_hundred_gets_a_volume_for_each_pod",
    "test_a_node_takes_no_more_volumes_than_its_driver_attaches",
    "test_a_pod_goes_where_its_volume_is_and_waits_while_there_is_no_room",
    "test_a_pod_that_may_not_go_where_its_volume_is_waits_and_says_so",
    "test_a_scheduler_killed_between_claim_and_bind_goes_on_where_it_was",
    "test_pods_that_share_a_claim_meet_where_its_volume_was_made",
    "test_volumes_made_by_hand_go_whole_to_one_gang",
]

pytestmark = [pytest.mark.controlplane, pytest.mark.usefixtures("storage")]


def test_the_role_of_the_reference_is_enough_for_claims_and_volumes(cluster: Cluster, daemon: StartDaemon) -> None:
    (node,) = cluster.nodes(1, cpu=2)
    cluster.storage_class()
    cluster.storage_class("local", provisioner="kubernetes.io/no-provisioner")
    cluster.volume("disk", storage_class="local", node=node["metadata"]["name"])
    cluster.gang("both", pods=1, cpu=1, claims={"made": {}, "found": {"storage_class": "local"}})
    cluster.submit()

    daemon(account=REFERENCE_ACCOUNT)

    cluster.wait(lambda: cluster.bound("both") == 1)
    assert cut_off(cluster) == []
