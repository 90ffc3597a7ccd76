"""Samples of the reasons of all waiting jobs, in `explain` and on their pods."""

from tests.week.judge.sentences import CAUSE, MISLEADS, faults_of, has_checked_numbers

NAMES_CAUSE = "names the cause"
RIGHT = "and its numbers are right"
NOT_MISLEADING = "and it does not mislead"
CHECKED = "has numbers that the judge checks"


class Reasons:
    """A fault counts only if two readings show it, so that a reason may lag behind a change."""

    def __init__(self, cluster, findings):
        self._sources = {"explain": cluster.why, "pod": cluster.pod_reason}
        self._findings = findings
        self._earlier = {}

    def read_first(self, view):
        self._earlier = {(job, topic): faults for job, topic, _, faults in self._read(view)}

    def read_again(self, view):
        for job, topic, sentence, faults in self._read(view):
            if (job, topic) in self._earlier:
                self._add(view, job, topic, sentence, faults & self._earlier[job, topic])

    def _read(self, view):
        for job in view.waiting:
            for topic, read in self._sources.items():
                sentence = read(job)
                yield job, topic, sentence, faults_of(view, job, sentence)

    def _add(self, view, job, topic, sentence, faults):
        add, kinds = self._findings.add, {kind for kind, _ in faults}
        add(topic, "samples")
        add(topic, NAMES_CAUSE, CAUSE not in kinds)
        add(topic, RIGHT, kinds <= {MISLEADS})
        add(topic, NOT_MISLEADING, not kinds)
        add(topic, CHECKED, has_checked_numbers(sentence))
        for fault in sorted(faults):
            facts = f"{view.usable_gpus(job)} GPUs are free for it, and its team holds {view.held[job.team]}"
            add(f"{topic} faults", ": ".join(fault), 1, job, f"{facts}; it is told: {sentence}")
