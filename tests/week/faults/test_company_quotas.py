"""A gang under a ResourceQuota gets its turn, and is not admitted beyond the quota."""

from functools import partial

import pytest

from tests.week.clock import HOUR, MINUTE
from tests.week.company.configurations import CONFIGURATIONS
from tests.week.company.scenario import gpus
from tests.week.faults.marks import faulty, require
from vcsched.model.waiting import codes

pytestmark = pytest.mark.slow

PLAIN = CONFIGURATIONS["plain"]
QUOTA_FIRST = PLAIN.replace("  - name: resourcequota\n", "").replace(
    "- name: pdb", "- name: pdb\n  - name: resourcequota"
)


@pytest.mark.parametrize("limit", ["capability", faulty("quota", reason="nothing reserves a ResourceQuota for a gang")])
def test_a_gang_that_needs_its_whole_limit_is_not_passed_by_later_small_jobs(company_of, limit):
    cluster = company_of(4)
    cluster.add_queue("a", gpus(h100=16), capability={"": 16} if limit == "capability" else None)
    if limit == "quota":
        cluster.add_quota("a", 16)
    submit_small = partial(
        cluster.submit_vcjob, team="a", gpus=1, priority="low", work_s=HOUR, estimate_s=HOUR + MINUTE
    )
    first = submit_small("small-0")
    cluster.clock.after(40 * MINUTE, submit_small, "small-1")
    require(cluster.starts(first, MINUTE), "a small job runs")

    large = cluster.submit("large", "a", size=2, gpus=8, priority="high", is_deferred=True)

    assert cluster.starts(large, 70 * MINUTE), cluster.why(large)


@pytest.mark.parametrize("conf", [PLAIN, QUOTA_FIRST], ids=["plain", "resourcequota in the first tier"])
def test_a_vcjob_beyond_its_quota_starts_or_waits_unadmitted_with_that_reason(company_of, conf):
    cluster = company_of(4, conf, a=32)
    cluster.add_quota("a", 16)
    small = cluster.submit("small", "a", size=3, gpus=3, priority="low")
    require(cluster.starts(small, MINUTE), "9 GPUs of the quota are used")

    gang = cluster.submit_vcjob("gang", "a", size=2, gpus=8, priority="high")

    if not cluster.starts(gang, HOUR):
        answer = cluster.explain(gang)
        assert (answer.phase, answer.why.stage) == ("Pending", codes.QUOTA), answer.why.sentence
