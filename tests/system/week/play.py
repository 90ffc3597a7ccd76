"""Plays one week under the judge."""

import logging
from contextlib import closing, contextmanager

from tests.system.week import scenario
from tests.system.week.clock import DAY
from tests.system.week.cluster.cluster import Cluster
from tests.system.week.judge.judge import Judge
from tests.system.week.judge.scaling import ScalingJudge
from tests.system.week.scaling.cluster import ScalingCluster


def play(conf, seed, days):
    """Return the findings of a week. The same arguments give the same findings."""
    with closing(Cluster(conf, seed)) as cluster:
        scenario.set_up(cluster, seed, days)
        findings = Judge(cluster, seed).findings
        with counting_errors(findings):
            cluster.run(days * DAY)
    return findings


def play_scaling(autoscaler, conf, seed, days):
    """Return the findings of a week in which an autoscaler buys the H100s."""
    with closing(ScalingCluster(conf, autoscaler, scenario.POOLS, seed=seed)) as cluster:
        scenario.set_up_scaling(cluster, seed, days)
        judge = ScalingJudge(cluster, seed)
        with counting_errors(judge.findings):
            cluster.run(days * DAY)
        judge.finish()
    return judge.findings


@contextmanager
def counting_errors(findings):
    """The scheduler and the controllers survive an exception, so only their log shows it."""

    class Counting(logging.StreamHandler):
        def emit(self, record):
            findings.add("errors", record.name)
            super().emit(record)

    handler = Counting()
    handler.setLevel(logging.ERROR)
    logging.getLogger().addHandler(handler)
    try:
        yield
    finally:
        logging.getLogger().removeHandler(handler)
