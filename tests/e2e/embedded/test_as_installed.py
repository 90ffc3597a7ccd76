"""Limits and privacy with the chart's flags, when the API server refuses deletions or a caller has no token."""

import pytest

from tests.actions.situations import SHIPPED
from tests.e2e.test_credentials import fetch
from tests.week.faults.marks import known_fault, setting_up

pytestmark = pytest.mark.slow


def wait_for_a_later_session(cluster):
    cluster.gang("later", cpu=1)
    cluster.submit()
    cluster.wait(lambda: cluster.bound("later") == 1)


def test_a_queue_keeps_its_capability_while_the_deletions_of_victims_fail(server, cluster, daemon):
    cluster.nodes(5, cpu=8)
    cluster.priority_class("high", 100)
    cluster.queue("a", capability={"cpu": 16})
    cluster.gang("low", queue="a", pods=2, cpu=8)
    cluster.submit()
    daemon(configuration=SHIPPED)
    cluster.wait(lambda: cluster.phase("low") == "Running")
    fault = server.fault(verb="delete", resource="pods", code=500, count=None)

    cluster.gang("urgent", queue="a", pods=2, cpu=8, priority_class="high", min_resources=None)
    cluster.submit()
    cluster.wait(lambda: fault.hits)
    wait_for_a_later_session(cluster)

    assert (cluster.bound("low"), cluster.bound("urgent")) == (2, 0)
    server.call(lambda simulation: simulation.faults.clear())
    cluster.wait(lambda: (cluster.bound("low"), cluster.bound("urgent")) == (0, 2))


@known_fault("all metrics are served without a token")
def test_the_metrics_name_no_job_to_a_caller_without_a_token(cluster, daemon):
    with setting_up():
        cluster.nodes(1, cpu=4)
        cluster.gang("secret-model", cpu=8, min_resources=None)
        cluster.submit()
        scheduler = daemon()
        cluster.wait(lambda: cluster.why("secret-model"))
        wait_for_a_later_session(cluster)
        _, text = fetch(scheduler.metrics_url)

    assert [line for line in text.splitlines() if "secret-model" in line] == []
