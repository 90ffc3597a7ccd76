"""Limits, isolation of errors, and privacy, with the chart's flags."""

import pytest

from tests.support.actions.situations import SHIPPED
from tests.system.e2e.credentials import fetch
from tests.system.week.faults.marks import known_fault, setting_up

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


FAILS = """\
from vcsched.framework.plugin import Plugin

class New(Plugin):
    name = "fails"

    def open(self, ssn):
        for each in ssn.queues.get("lab"), ssn.nodes.get("n-0"):
            if each is not None:
                with ssn.isolate(each):
                    raise KeyError(each.name)
"""


def objects_with_errors(cluster):
    events = cluster.api.list("Event", "default")
    return {event["involvedObject"]["name"] for event in events if event["reason"] == "SchedulerError"}


def test_a_stopped_parent_queue_and_node_take_no_pods_over_a_restart(cluster, daemon, tmp_path):
    (tmp_path / "fails.py").write_text(FAILS)
    cluster.nodes(2, cpu=8)
    cluster.queue("lab")
    cluster.queue("a", parent="lab")
    cluster.submit()
    flags = f"--plugins-dir={tmp_path}", "--leader-elect=false"
    failing = SHIPPED.replace("- name: priority", "- name: fails\n  - name: priority")
    scheduler = daemon(*flags, configuration=failing)
    cluster.wait(lambda: objects_with_errors(cluster) == {"lab", "n-0"})
    cluster.gang("below", queue="a", cpu=8)
    cluster.submit()
    cluster.wait(lambda: "queue lab is stopped" in cluster.why("below"))

    scheduler.kill()
    cluster.gang("other", pods=4, cpu=1)
    cluster.submit()
    scheduler = daemon(*flags, configuration=failing)
    cluster.wait(lambda: cluster.bound("other") == 4)

    assert {pod["spec"]["nodeName"] for pod in cluster.pods("other")} == {"n-1"}
    assert (cluster.bound("below"), scheduler.answers("/readyz")) == (0, True)
    scheduler.kill()
    daemon(*flags, configuration=SHIPPED)
    cluster.wait(lambda: cluster.bound("below") == 1)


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
