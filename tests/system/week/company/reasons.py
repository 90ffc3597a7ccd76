"""Samples of the facts in `explain`, for every kind of workload that waits."""

from tests.system.week.judge import facts
from tests.system.week.judge.situation import Situation


class Reasons:
    """A wrong fact counts only if two readings show it, so that a reason may lag behind a change.

    The findings get the topics of the week's reasons: "explain" with its "facts", "unchecked" and "faults".
    """

    def __init__(self, cluster, findings, answers):
        self._cluster, self._findings, self._answers = cluster, findings, answers
        self._suspects = {}

    def read_first(self):
        now = self._situation()
        for key in filter(lambda key: _waits(now.jobs[key]), now.jobs):
            sentence, verdicts = self._read(now, key)
            self._findings.add("explain", "samples")
            facts.count(self._findings, "explain", verdicts, now.jobs[key], sentence)
            if wrong := facts.wrong(verdicts):
                self._suspects[key] = wrong

    def read_again(self):
        suspects, self._suspects = self._suspects, {}
        now = suspects and self._situation()
        for key, earlier in suspects.items():
            if key in now.jobs and _waits(now.jobs[key]):
                sentence, verdicts = self._read(now, key)
                for fact in sorted(earlier & facts.wrong(verdicts)):
                    self._findings.add("explain faults", fact, 1, now.jobs[key], sentence)

    def _situation(self):
        return Situation(self._cluster.api, self._cluster.clock.now, self._answers)

    def _read(self, now, key):
        answer = self._answers.explain(key)
        return answer["why"] and answer["why"]["sentence"], facts.check_answer(now, key, answer)


def _waits(job):
    """Return whether a job has pending pods, or a PodGroup that waits for its pods."""
    has_no_pods = not (job.placed or job.leaving or job.succeeded)
    return bool(job.pending or (job.owner and job.group and has_no_pods))
