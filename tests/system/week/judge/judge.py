"""When the judge looks at what."""

from tests.system.week.clock import HOUR, MINUTE, stamp
from tests.system.week.cluster.answers import Answers
from tests.system.week.judge.advice import Advice
from tests.system.week.judge.evictions import Evictions
from tests.system.week.judge.findings import SAMPLE_H, SAMPLE_S, Episodes, Findings
from tests.system.week.judge.fragmentation import Fragmentation
from tests.system.week.judge.gangs import BrokenGangs, Releases
from tests.system.week.judge.idle import IdleGpus
from tests.system.week.judge.limits import Limits
from tests.system.week.judge.order import Order
from tests.system.week.judge.reasons import Reasons
from tests.system.week.judge.shares import BorrowedShares
from tests.system.week.judge.view import View

_ADVICE_S = 7 * HOUR


class Judge:
    """Watches each bind and eviction, the state every five minutes, reasons hourly, and advice every seven hours."""

    def __init__(self, cluster, seed=0):
        self.findings = findings = Findings()
        self._cluster, self._seed = cluster, seed
        self._samplers = [kind(cluster, findings) for kind in (IdleGpus, Fragmentation, BrokenGangs, BorrowedShares)]
        answers = Answers(cluster)
        self._limits, self._order = Limits(cluster, findings), Order(cluster, findings, answers)
        self._waits = Episodes(findings.hours["waits"])
        self._evictions = Evictions(cluster, findings)
        self._releases = Releases(cluster, findings)
        self._reasons = Reasons(cluster, findings, answers)
        self._advice = Advice(cluster, findings, seed)
        cluster.on_session = self._after_session

    def _after_session(self, evicted, nominated):
        cluster, clock = self._cluster, self._cluster.clock
        self.findings.where = f"seed {self._seed} at {stamp(clock.now)}"
        self._limits.check()
        self._order.check()
        if victims := self._releases.judge(evicted):
            self._evictions.judge(victims, nominated)
        if clock.now % SAMPLE_S == 0:
            self._sample(view := View(cluster))
            if clock.now % HOUR == 0:
                self._reasons.read_first(view)
                clock.after(MINUTE, self._sample_advice)  # like every timer, this also causes a session
        elif clock.now % HOUR == MINUTE:  # only a session can bring a new reason to the pods
            self._reasons.read_again(View(cluster))

    def _sample_advice(self):
        if self._cluster.clock.now % _ADVICE_S == MINUTE:
            self._reasons.read_ahead(view := View(self._cluster))
            self._advice.sample(view)

    def _sample(self, view):
        assert not view.overfilled(), f"{self.findings.where}: overfilled nodes: {view.overfilled()}"
        working = sum(job.gpus * job.size for job in view.jobs if job.is_running)
        self.findings.add("GPU-hours", "in service", view.gpus * SAMPLE_H)
        self.findings.add("GPU-hours", "working", working * SAMPLE_H)
        self._waits.sample([job for job in view.waiting if not view.mistake(job)])
        for sampler in self._samplers:
            sampler.sample(view)
