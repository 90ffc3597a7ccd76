"""Small clusters of the week's kind."""

from contextlib import ExitStack, closing

import pytest

from tests.system.week.cluster.cluster import Cluster


@pytest.fixture
def cluster_of():
    """Return a maker of clusters: nodes of 8 GPUs in racks of four, CPU nodes, and the equal teams `a` and `b`."""

    def make(conf, h100=0, a100=0, cpu=0, **options):
        cluster = clusters.enter_context(closing(Cluster(conf, **options)))
        for model, count in ("h100", h100), ("a100", a100):
            for number in range(count):
                cluster.nodes.add(f"{model[0]}{number}", model, f"rack-{model[0]}{number // 4}")
        for number in range(cpu):
            cluster.nodes.add(f"c{number}", cpu=64, memory_gi=256)
        cluster.add_team("a")
        cluster.add_team("b")
        return cluster

    with ExitStack() as clusters:
        yield make
