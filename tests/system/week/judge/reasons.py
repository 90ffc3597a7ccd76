"""Samples of the reasons of all waiting jobs, in `explain` and on their pods."""

from typing import NamedTuple

from tests.system.week.judge import facts
from tests.system.week.judge.sentences import CAUSE, FACT, MISLEADS, NO_ANSWER, faults_of, with_pod_note
from tests.system.week.judge.situation import Situation

NAMES_CAUSE = "names the cause"
RIGHT = "and its facts are right"
NOT_MISLEADING = "and it does not mislead"
CHECKED = "has only facts that the judge checks"


class _Reading(NamedTuple):
    text: str
    faults: set[tuple[str, str]]
    verdicts: list[facts.Verdict]


class Reasons:
    """A fault counts only if two readings show it, so that a reason may lag behind a change.

    The topics "explain" and "pod" count samples. Each has three more: "explain faults" by kind, "explain facts" by
    result, and "explain unchecked" by fact. The topic "ahead" has those three.
    """

    def __init__(self, cluster, findings, answers):
        self._cluster, self._findings, self._answers = cluster, findings, answers
        self._earlier = {}

    def read_first(self, view):
        self._earlier = dict(self._read(view, view.waiting))

    def read_again(self, view):
        """Count the first readings of the jobs that still wait. Only those with a fault are read again."""
        earlier = {(job, topic): reading for (job, topic), reading in self._earlier.items() if job.is_waiting}
        self._earlier = {}
        suspects = dict.fromkeys(job for (job, _), reading in earlier.items() if reading.faults)
        later = dict(self._read(view, suspects))
        for (job, topic), reading in earlier.items():
            faults = reading.faults and reading.faults & later[job, topic].faults
            self._add(view, job, topic, reading._replace(faults=faults))

    def read_ahead(self, view):
        """Check what `explain` says about the jobs ahead. That takes a copy of the scheduler, so it is done rarely."""
        now, jobs = self._situation(), {_key_of(job): job for job in view.waiting}
        for key, ahead in self._answers.ahead(jobs).items() if jobs else ():
            verdicts = facts.check_ahead(now, key, ahead)
            self._add_facts(jobs[key], "ahead", _Reading(str(ahead), _wrong(verdicts), verdicts))

    def _situation(self):
        return Situation(self._cluster.api, self._cluster.clock.now, self._answers)

    def _read(self, view, jobs):
        now, known = jobs and self._situation(), {}
        for job in jobs:
            if (key := _key_of(job)) not in known:  # the tasks of an array have one answer
                answer = self._answers.explain(key)
                known[key] = (answer, facts.check_answer(now, key, answer)) if answer else (NO_ANSWER, [])
            answer, verdicts = known[key]
            text = answer["why"]["sentence"] if answer["why"] else ""
            yield (job, "explain"), _Reading(text, faults_of(view, job, text, answer) | _wrong(verdicts), verdicts)
            answer = with_pod_note(answer, text := self._cluster.pod_reason(job))
            verdicts = facts.check_parts(now, key, answer, "brief")
            yield (job, "pod"), _Reading(text, faults_of(view, job, text, answer, "brief") | _wrong(verdicts), verdicts)

    def _add(self, view, job, topic, reading):
        add, kinds = self._findings.add, {kind for kind, _ in reading.faults}
        add(topic, "samples")
        add(topic, NAMES_CAUSE, CAUSE not in kinds)
        add(topic, RIGHT, kinds <= {MISLEADS})
        add(topic, NOT_MISLEADING, not kinds)
        add(topic, CHECKED, all(each.result != facts.UNCHECKED for each in reading.verdicts))
        if reading.faults:
            truth = f"{view.usable_gpus(job)} GPUs are free for it, and its team holds {view.held[job.team]}"
            reading = reading._replace(text=f"{truth}; it is told: {reading.text}")
        self._add_facts(job, topic, reading)

    def _add_facts(self, job, topic, reading):
        for fault in sorted(reading.faults):
            self._findings.add(f"{topic} faults", ": ".join(fault), 1, job, reading.text)
        facts.count(self._findings, topic, reading.verdicts, job, reading.text)


def _key_of(job):
    return f"{job.team}/{job.array or job.name}"


def _wrong(verdicts):
    return {(FACT, name) for name in facts.wrong(verdicts)}
