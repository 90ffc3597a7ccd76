"""A bare pod that is interrupted and exits with 0 is no success, for its dependents and for the history."""

# ruff: noqa: F811

import pytest

from tests.support.growth.ended_jobs import (
    job,
    records,
    site,  # noqa: F401
    started,
)
from tests.support.workloads import operators
from vcsched.kube import keys

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize(
    ("disruption", "is_deleted", "state"),
    [
        ("", False, "Completed"),
        (keys.REASON_KUBELET, False, "Failed"),
        (keys.REASON_PREEMPTION, True, "Failed"),
        (keys.REASON_EVICTION_API, True, "Failed"),
        ("", True, "Cancelled"),
    ],
)
def test_only_a_pod_that_ends_by_itself_is_a_success(site, disruption, is_deleted, state, restarts):
    first = site.api.create(operators.pod("first", operators.template()))
    started(site, job("second", pods=1, annotations={keys.AFTER: "pod/first"}))

    def end():
        if disruption:
            site.api.set_status(first, {keys.DISRUPTION_TARGET: "True"}, disruption)
        if is_deleted:
            site.api.delete(first)
        site.api.set_status(first, phase="Succeeded")

    site.restart(end) if restarts else end()
    site.run(1, 1, 1)
    if is_deleted:
        site.api.delete(first, gracePeriodSeconds=0)
    site.run(1, 1, 60, 1)

    has_started = any(pod["spec"].get("nodeName") for pod in site.pods() if pod["metadata"]["name"] != "first")
    assert has_started == (state == "Completed")
    assert {each.name: each.state for each in records(site)}["first"] == state
