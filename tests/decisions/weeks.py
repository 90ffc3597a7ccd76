"""The short weeks of the record. No judge watches them, so only `make decisions` collects this file."""

from contextlib import closing

import pytest

from tests.system.week import scenario
from tests.system.week.clock import DAY
from tests.system.week.cluster.cluster import Cluster
from tests.system.week.scaling.cluster import AUTOSCALERS, ScalingCluster

SEED = 2


@pytest.mark.parametrize(("conf", "days"), [("shipped", 1), ("sharing", 2)])
def test_fixed_cluster(conf, days):
    with closing(Cluster(conf, SEED)) as cluster:
        scenario.set_up(cluster, SEED, days)
        cluster.run(days * DAY)

    assert any(job.starts for job in cluster.jobs.values())


@pytest.mark.parametrize("autoscaler", AUTOSCALERS)
def test_autoscaled_cluster(autoscaler):
    with closing(ScalingCluster("sharing", autoscaler, scenario.POOLS, seed=SEED)) as cluster:
        scenario.set_up_scaling(cluster, SEED, days=1)
        cluster.run(DAY)

    assert any(job.starts and job.model == "h100" for job in cluster.jobs.values())
