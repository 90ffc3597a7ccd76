"""Preempt, seen from the API server: the rows of spec 08 §10.2, with pods that are made again."""

import json

import pytest
from click.testing import CliRunner

from tests.support.controlplane.launch import ControlPlane
from tests.support.e2e.accounts import StartDaemon
from tests.support.e2e.cluster import Cluster
from tests.support.e2e.evicting import PREEMPT, Owner, classes, evicted, runs
from tests.system.e2e.both_stages.preempt import (
    test_a_pod_of_a_group_that_is_not_admitted_preempts_nobody,
    test_preempt_has_nothing_to_do_where_there_is_room_for_both,
    test_preempt_leaves_other_queues_alone,
    test_preempt_takes_what_a_gang_needs_in_its_queue,
    test_preempt_that_cannot_be_enough_evicts_nobody,
    test_who_is_in_the_way_goes_though_bystanders_are_lower,
)
from vcsched.cli.main import main

__all__ = [
    "test_a_pod_of_a_group_that_is_not_admitted_preempts_nobody",
    "test_preempt_has_nothing_to_do_where_there_is_room_for_both",
    "test_preempt_leaves_other_queues_alone",
    "test_preempt_takes_what_a_gang_needs_in_its_queue",
    "test_preempt_that_cannot_be_enough_evicts_nobody",
    "test_who_is_in_the_way_goes_though_bystanders_are_lower",
]

pytestmark = pytest.mark.controlplane


def test_a_pause_outlasts_the_scheduler_and_stops_evictions_but_not_placement(
    installed: ControlPlane, cluster: Cluster, daemon: StartDaemon
) -> None:
    def run(*words: str) -> str:
        done = CliRunner().invoke(main, [*words, f"--kubeconfig={installed.admin}"])
        assert done.exit_code == 0, done.output
        return done.stdout

    classes(cluster)
    cluster.nodes(1, cpu=3)
    cluster.gang("low", cpu=2, priority_class="low")
    cluster.submit()
    first, owner = daemon(configuration=PREEMPT), Owner(cluster)
    owner.wait(lambda: runs(cluster, "low") == 1)
    run("evictions", "pause", "--reason", "storage is down")
    try:
        owner.wait(lambda: "vcsched_evictions_paused 1" in first.metrics())
        first.terminate()
        cluster.gang("high", cpu=2, priority_class="high", min_resources=None)
        cluster.gang("small", cpu=1)
        cluster.submit()
        second = daemon(configuration=PREEMPT)

        owner.stays(lambda: runs(cluster, "small") == 1 and runs(cluster, "low") == 1)
        assert evicted(cluster) == []
        assert "storage is down" in run("explain", f"--daemon={second.healthz}")
        assert json.loads(run("evictions", "-o", "json"))["paused"]
    finally:
        run("evictions", "resume")
    owner.wait(lambda: runs(cluster, "high") == 1)
    assert "vcsched_evictions_paused 0" in second.metrics()
