"""Plays the company for some hours."""

from contextlib import closing

from tests.system.week.clock import HOUR
from tests.system.week.company import scenario
from tests.system.week.company.cluster import CompanyCluster
from tests.system.week.company.judge import CompanyJudge
from tests.system.week.judge.findings import Findings
from tests.system.week.play import counting_errors


def play_company(seed, hours, conf="plain", *, judged=True, observe=None):
    """Return the findings of a run under the configuration "plain" or "gang"; without the judge, only logged errors.

    The same seed and configuration give the same writes in every process, with the judge or without. `observe` is
    called with the empty cluster before the run, and may watch its `api`.
    """
    findings = Findings()
    with closing(CompanyCluster(conf, seed=seed)) as cluster, counting_errors(findings):
        if observe:
            observe(cluster)
        scenario.set_up(cluster, seed, hours)
        if judged:
            CompanyJudge(cluster, findings, seed)
        cluster.run(hours * HOUR)
    return findings


def play_company_days(conf, seed, days):
    """Play whole days. A process pool can call this, and no function of `__main__`."""
    return play_company(seed, 24 * days, conf)
