"""Compares an estimate with the start that follows."""

from tests.system.week.clock import MINUTE
from vcsched.conf.duration import age

SLOW_S = 6 * MINUTE
SHORT = {"work_s": 20 * MINUTE, "estimate_s": 20 * MINUTE}


def assert_starts_as_expected(cluster, job):
    cluster.run(MINUTE)
    row, answer = cluster.listed(job), cluster.when(job)

    assert f"starts in about {age(row.starts_in_seconds)}" in answer
    assert "assumes that the autoscaler adds" in answer
    assert (row.needs_autoscaler, row.start_is_guessed) == (True, False)
    assert not cluster.starts(job, row.starts_in_seconds - MINUTE)
    assert cluster.starts(job, MINUTE + SLOW_S)
