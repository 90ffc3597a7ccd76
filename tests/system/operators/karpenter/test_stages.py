"""Request pods ask for the nodes of a later stage. The tests create the pods in the place of Spark."""

import itertools

import pytest

from tests.system.operators.karpenter import manifests as k
from tests.system.operators.karpenter.cloud import REMOVAL_S

pytestmark = pytest.mark.operators


APPLICATION = k.spark_application("etl", executors=3)


def submit(cloud):
    cloud.apply(APPLICATION)
    cloud.apply(k.spark_pod("etl-driver", cloud.request("GET", APPLICATION)))


def run_executors(cloud):
    (driver,) = cloud.pods("etl-driver")
    cloud.apply(*(k.spark_pod(f"etl-executor-{n}", driver) for n in range(3)))
    cloud.expect_running("etl-executor", 3)


def kill_scheduler_while_it_asks(cloud):
    cloud.machines.boot_s = itertools.repeat(10)
    submit(cloud)
    cloud.wait(lambda: cloud.request_pods() and cloud.bought == 3)
    cloud.environment.scheduler.kill()
    assert cloud.request_pods()


def test_nodes_are_bought_for_executors_and_kept_until_they_exist(start):
    cloud = start(k.pool(16))

    submit(cloud)

    cloud.expect_running("etl-driver", 1)
    cloud.stays(lambda: len(cloud.paid_nodes()) == 3, REMOVAL_S)
    run_executors(cloud)
    cloud.expect_settled(bought=3)


def test_the_successor_of_a_killed_scheduler_buys_nothing_twice(start):
    cloud = start(k.pool(16))
    kill_scheduler_while_it_asks(cloud)

    cloud.environment.start_scheduler()

    cloud.expect_running("etl-driver", 1)
    run_executors(cloud)
    cloud.expect_settled(bought=3)


def test_the_successor_of_a_killed_scheduler_removes_the_request_pods_of_a_deleted_job(start):
    cloud = start(k.pool(16))
    kill_scheduler_while_it_asks(cloud)
    cloud.delete(APPLICATION)
    cloud.wait(lambda: not cloud.pods())

    cloud.environment.start_scheduler()

    cloud.expect_settled(bought=3)
