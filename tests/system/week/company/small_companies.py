"""Small clusters of the company's kind."""

from contextlib import ExitStack, closing

import pytest

from tests.system.week.company.cluster import CompanyCluster
from tests.system.week.company.scenario import gpus


@pytest.fixture
def company_of():
    """Return a maker of clusters: nodes of 8 H100s, and for each keyword a queue that deserves so many."""

    def make(nodes, conf="plain", **deserved):
        cluster = clusters.enter_context(closing(CompanyCluster(conf)))
        for number in range(nodes):
            cluster.nodes.add(f"h{number}", "h100")
        for team, h100 in deserved.items():
            cluster.add_queue(team, gpus(h100=h100))
        return cluster

    with ExitStack() as clusters:
        yield make
