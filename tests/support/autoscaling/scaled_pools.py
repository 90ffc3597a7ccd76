"""Node pools that scale, and how long their nodes take."""

import logging
from contextlib import ExitStack, closing

import pytest

from tests.system.week.clock import MINUTE
from tests.system.week.faults.marks import require
from tests.system.week.scaling.cloud import Pool
from tests.system.week.scaling.cluster import AUTOSCALERS, ScalingCluster

DEADLINE_S = 15 * MINUTE  # the default of --node-wait
PURCHASE_S = 3 * MINUTE  # enough for one purchase and boot, but not for two


@pytest.fixture(params=AUTOSCALERS)
def cluster_with(request, conf, caplog):
    """Return a maker of clusters with these pools, a fixed CPU node in zone a, and the equal teams `a` and `b`."""

    def make(*pools, idle_s=30, is_silent=False, period_s=MINUTE):
        cluster = clusters.enter_context(closing(ScalingCluster(conf, request.param, pools, period_s=period_s)))
        cluster.autoscaler.idle_s, cluster.autoscaler.events.is_silent = idle_s, is_silent
        cluster.nodes.add("system", rack="", cpu=8, memory_gi=32, zone="a")
        cluster.add_team("a")
        cluster.add_team("b")
        return cluster

    with ExitStack() as clusters:
        yield make
    assert not [record for record in caplog.get_records("call") if record.levelno >= logging.ERROR]


def zonal(**maxima):
    return [Pool(f"gpu-{zone}", maximum, zones=(zone,)) for zone, maximum in maxima.items()]


def running(cluster, name, team="a", **options):
    job = cluster.submit(name, team, **options)
    require(cluster.starts(job, 3 * PURCHASE_S), f"{name} starts: {cluster.why(job)}")
    return job


def has_pods(cluster, name, count, within_s):
    return cluster.run(within_s, lambda: len(cluster.workloads.running(name)) == count)


def settled_size(cluster):
    """Return the size of the pools once idle nodes have gone. No request pod may be left by then."""
    cluster.run(5 * MINUTE)
    assert cluster.request_pods() == []
    return len(cluster.cloud.machines)


def time_with_empty_nodes_s(cluster):
    total_s = reached = 0
    for start, end in sorted(period[1:] for period in cluster.cloud.empty_periods()):
        total_s += max(0, end - max(start, reached))
        reached = max(reached, end)
    return total_s
