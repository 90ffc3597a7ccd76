"""Reclaim, seen from the API server: the rows of spec 08 §10.2, with pods that are made again."""

import pytest

from tests.system.e2e.both_stages.reclaim import (
    test_a_job_of_a_queue_that_does_not_exist_says_so_and_takes_nothing,
    test_a_job_that_fits_no_node_is_admitted_and_reclaims_nothing,
    test_a_pod_that_somebody_else_put_on_a_node_we_do_not_know_counts_as_running,
    test_queues_that_have_a_pod_each_keep_it,
    test_reclaim_gives_queues_what_they_deserve,
    test_reclaim_has_nothing_to_do_where_a_node_is_free,
    test_reclaim_in_a_tree_of_queues,
    test_reclaim_leaves_a_job_of_a_queue_with_its_share_waiting,
    test_reclaim_takes_one_pod_of_each_queue_that_has_two,
)

__all__ = [
    "test_a_job_of_a_queue_that_does_not_exist_says_so_and_takes_nothing",
    "test_a_job_that_fits_no_node_is_admitted_and_reclaims_nothing",
    "test_a_pod_that_somebody_else_put_on_a_node_we_do_not_know_counts_as_running",
    "test_queues_that_have_a_pod_each_keep_it",
    "test_reclaim_gives_queues_what_they_deserve",
    "test_reclaim_has_nothing_to_do_where_a_node_is_free",
    "test_reclaim_in_a_tree_of_queues",
    "test_reclaim_leaves_a_job_of_a_queue_with_its_share_waiting",
    "test_reclaim_takes_one_pod_of_each_queue_that_has_two",
]

pytestmark = pytest.mark.controlplane
