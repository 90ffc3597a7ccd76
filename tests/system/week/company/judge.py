"""When the judge of the company looks at what."""

from tests.system.week.clock import HOUR, stamp
from tests.system.week.cluster.answers import Answers
from tests.system.week.company.events import count_events
from tests.system.week.company.evictions import Evictions
from tests.system.week.company.reasons import Reasons
from tests.system.week.company.replicas import Replicas
from tests.system.week.judge.findings import SAMPLE_H, SAMPLE_S, Episodes
from tests.system.week.judge.fragmentation import Fragmentation
from tests.system.week.judge.limits import Limits
from tests.system.week.judge.order import Order
from tests.system.week.judge.view import View
from tests.system.week.objects import GPU

_REASONS_S = HOUR // 2


class CompanyJudge:
    """Watches a cluster: each bind and eviction, its state every five minutes, and reasons twice an hour."""

    def __init__(self, cluster, findings, seed=0):
        self._cluster, self._findings, self._seed = cluster, findings, seed
        answers = Answers(cluster)
        self._checks = Limits(cluster, findings), Order(cluster, findings, answers)
        self._reasons = Reasons(cluster, findings, answers)
        self._evictions = Evictions(cluster, findings)
        self._fragmentation = Fragmentation(cluster, findings)
        self._replicas = Replicas(cluster, findings)
        self._waits = Episodes(findings.hours["waits"])
        self._fitted = set()
        count_events(cluster.api, findings)
        cluster.on_session = self._after_session

    def _after_session(self, evicted, nominated):
        now = self._cluster.clock.now
        self._findings.where = f"seed {self._seed} at {stamp(now)}"
        for each in self._checks:
            each.check()
        if evicted:
            self._evictions.judge(evicted, nominated)
        if now % SAMPLE_S == 0:
            self._sample_gpus(View(self._cluster))
            self._sample_waits(self._cluster.jobs)
            self._replicas.sample()
            self._reasons.read_again()
        if now % _REASONS_S == 0:
            self._reasons.read_first()

    def _sample_gpus(self, view):
        working = sum(job.gpus * job.size for job in view.jobs if job.is_running)
        self._findings.add("GPU-hours", "in service", view.gpus * SAMPLE_H)
        self._findings.add("GPU-hours", "working", working * SAMPLE_H)
        fitting = self._fragmentation.sample()
        for gang in fitting:
            if gang.name in self._fitted:
                self._findings.add("idle", "beside a job that fits", gang.gpus * SAMPLE_H, gang)
        self._fitted = {gang.name for gang in fitting}

    def _sample_waits(self, jobs):
        """A job waits from its submission or from the end of the job before it, with or without pods."""
        unfinished = {name: job for name, job in jobs.items() if job.state in ("", "Suspended")}
        waiting = [job for job in unfinished.values() if not job.is_running and job.after not in unfinished]
        for job in self._waits.sample(waiting):
            answer = self._cluster.explain(job)
            code = answer.why.stage if answer and answer.why else "no reason"
            self._findings.add("waits", code, SAMPLE_H)
            self._findings.add("waits by kind", job.kind, SAMPLE_H)
            self._findings.add("quota", "hours", SAMPLE_H * _lacks_quota(self._cluster.api, job))


def _lacks_quota(api, job):
    """Return whether the pods that a job does not have yet would exceed the ResourceQuota of its namespace."""
    if not (quota := api.list("v1", "ResourceQuota").get(f"{job.team}/gpus")):
        return False
    used, hard = (int(quota["status"][field][f"requests.{GPU}"]) for field in ("used", "hard"))
    return used + job.gpus * (job.size - len(job.pods)) > hard
