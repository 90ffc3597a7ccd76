"""The cluster of the suite `cloud`, at a small size."""

from contextlib import closing

import pytest

from benchmarks.cloud.play import Play, configuration
from benchmarks.cloud.scene import Cloud
from tests.support.verify import verify


@pytest.mark.slow
def test_every_pool_is_used_and_jobs_start_and_are_evicted_while_a_backlog_stands() -> None:
    with closing(Play(20, configuration("pods"))) as play:
        phases = dict(play.phases(ageing=4, steady=5))

        verify(play.cache)
        assert play.cloud.call(pools_in_use) == {"h100", "b200", "shared", "cpu"}
        assert play.cloud.call(Cloud.pending_jobs) > 0
    assert any(each.evicted for sessions in phases.values() for each in sessions)
    assert any(each.bound for each in phases["steady"])
    assert not any(each.bound for each in phases["quiet"])


def pools_in_use(cloud: Cloud) -> set[str]:
    return {job.pool for job in cloud.server.jobs.values() if job.bound}
