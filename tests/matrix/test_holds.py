"""Holds and the reasons that name them end in time."""

import random

import pytest

from tests.matrix.cluster import Cluster
from tests.matrix.configuration import configuration
from tests.matrix.incidents import lose_node, urgent_gang_in_rack_a
from tests.matrix.needs import VgpuMemory
from tests.matrix.rows import ROWS
from vcsched.kube.keys import NVIDIA_GPU as GPU
from vcsched.simulator.gangs import role
from vcsched.simulator.storage.registry import stamp_of

YEAR_S = 365 * 86_400


def reported(cluster: Cluster, job: str) -> str:
    """Return the messages on a job's PodGroup and its pods."""
    objects = [cluster.get("PodGroup", job), *cluster.pods_of(job)]
    return " | ".join(each.get("message", "") for obj in objects for each in obj["status"].get("conditions", ()))


@pytest.mark.parametrize("restarts", [False, True])
def test_a_node_held_for_the_replacement_of_a_pod_that_terminates_for_a_year_is_released_within_the_hour(restarts):
    cluster = Cluster(configuration())
    cluster.kubelets.shutdown_s = YEAR_S
    cluster.nodes(3, cpu=4)
    lost = cluster.gang("big", pods=2, cpu=4).pods[0]
    cluster.step(times=2)
    lost["metadata"] |= {"deletionTimestamp": stamp_of(cluster.now + YEAR_S), "deletionGracePeriodSeconds": YEAR_S}
    cluster.update(lost)
    cluster.gang("waits", cpu=4, min_resources=None)

    cluster.step(times=2)
    assert not cluster.nodes_of("waits")
    cluster.step(600, times=4)
    if restarts:
        cluster.restart()
    cluster.step(600)
    assert not cluster.nodes_of("waits")
    cluster.step(600)
    assert cluster.nodes_of("waits") == ["n-2"]


def test_a_reason_that_names_a_hold_is_rewritten_within_seconds_of_its_end():
    cluster = Cluster(configuration())
    cluster.nodes(2, cpu=4)
    lost = cluster.gang("big", pods=2, cpu=4).pods[0]
    cluster.step(times=2)
    cluster.delete(lost)
    cluster.gang("waits", cpu=4, min_resources=None)
    cluster.step(times=3)
    assert "are held for default/big" in reported(cluster, "waits")

    cluster.replace_pod(lost)
    cluster.step(times=12)

    assert "held for" not in reported(cluster, "waits")


def test_the_reason_of_a_job_that_was_not_admitted_is_rewritten_within_seconds_of_its_admission():
    cluster = Cluster(configuration())
    cluster.nodes(5, cpu=4)
    cluster.gang("most", pods=4, cpu=4)
    cluster.gang("last", cpu=3)
    cluster.gang("half", cpu=1)
    cluster.step(times=2)
    cluster.gang("waits", cpu=3)
    cluster.step(times=2)
    before, phase = reported(cluster, "waits"), cluster.job("waits").phase
    group = cluster.get("PodGroup", "waits")
    del group["spec"]["minResources"]
    cluster.update(group)
    cluster.jobs.delete("half")

    cluster.step(times=8)

    assert (phase, cluster.job("waits").phase) == ("Pending", "Inqueue")
    assert cluster.why("waits") not in before
    assert cluster.why("waits") in reported(cluster, "waits")
    assert reported(cluster, "waits").endswith("the nodes that it can use lack free CPUs")


@pytest.mark.slow
def test_a_gang_whose_rack_has_become_too_small_is_told_how_to_start_again():
    cluster = urgent_gang_in_rack_a(ROWS["rack"])
    ROWS["rack"].add_nodes(cluster, "B0", "B1")
    lose_node(cluster, "A1")
    cluster.settle()
    assert "rack A, where its other pods run; it has 0 and is too small even when empty" in cluster.why("big")

    for pod in cluster.pods_of("big"):
        cluster.delete(pod)
        cluster.replace_pod(pod)
    cluster.step(times=3)

    assert cluster.nodes_of("big") == ["B0", "B1"]


@pytest.mark.slow
@pytest.mark.parametrize("order", range(8))
def test_a_reservation_stays_on_the_nodes_that_it_drains_while_small_jobs_are_deleted_in_turn(order):
    """Each small job runs for 32 minutes, and the gang gets its reservation after ten."""
    cluster = Cluster(configuration())
    cluster.nodes(4, cpu=64, resources={GPU: 4})
    small = [f"first-{number}" for number in range(16)]
    for name in small:
        cluster.gang(name, cpu=1, requests={GPU: 1})
    cluster.step()
    random.Random(order).shuffle(small)
    cluster.gang("large", pods=2, cpu=1, requests={GPU: 4})

    for number in range(22):
        cluster.jobs.delete(small.pop(0))
        small.append(f"later-{number}")
        cluster.gang(small[-1], cpu=1, requests={GPU: 1})
        cluster.step(60, times=2)

    assert len(cluster.nodes_of("large")) == 2


@pytest.mark.slow
@pytest.mark.parametrize("needs", [{"devices": {"gpu": "one"}}, {"ports": [80]}], ids=["claim", "port"])
def test_the_nodes_of_lost_workers_are_held_over_a_restart_although_the_launcher_is_lost_too(needs):
    cluster = Cluster(configuration())
    cluster.device_class()
    cluster.claim_template("one")
    for node in ("n0", "n1", "n2", "n3"):
        cluster.node(node, cpu=16)
        cluster.devices(node, 1)
    lost = cluster.gang("big", cpu=1, roles={"launcher": 1, "worker": role(4, **needs)}).pods[:3]
    cluster.step(times=3)
    cluster.gang("waits", cpu=1, **needs)

    for pod in lost:
        cluster.delete(pod)
    cluster.step()
    cluster.restart()
    cluster.step(times=4)
    for pod in lost:
        cluster.replace_pod(pod)
    cluster.step(times=3)

    assert (len(cluster.nodes_of("big")), cluster.nodes_of("waits")) == (5, [])


def test_a_nominated_node_is_held_while_the_device_configuration_is_read_after_a_restart():
    cluster = Cluster(configuration(evicts="preempt", plugins=VgpuMemory.plugins))
    cluster.node("n", cpu=2, resources={GPU: 1})
    cluster.gang("victim", cpu=2, priority_class="low")
    cluster.step(times=2)
    cluster.gang("urgent", cpu=2, requests={GPU: 1}, priority_class="high")
    cluster.gang("other", cpu=2, priority_class="low")
    cluster.step(times=2)
    cluster.delete(cluster.get("Pod", cluster.victims[0].pod))

    cluster.restart()
    cluster.step(times=5)

    assert (cluster.nodes_of("urgent"), len(cluster.victims)) == (["n"], 1)


def test_terminating_pods_are_not_called_system_pods():
    cluster = Cluster(configuration())
    cluster.kubelets.shutdown_s = 30
    cluster.node("n", cpu=4)
    (old,) = cluster.gang("old", cpu=4).pods
    cluster.step(times=2)
    old["metadata"] |= {"deletionTimestamp": stamp_of(cluster.now + 30), "deletionGracePeriodSeconds": 30}
    cluster.update(old)
    cluster.gang("waits", cpu=4)

    cluster.step()

    assert "terminating pods use 4 of 4" in cluster.why("waits")
