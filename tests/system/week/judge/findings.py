"""What the judge has found: sums, durations and examples."""

from collections import Counter, defaultdict

from tests.system.week.clock import HOUR, MINUTE

SAMPLE_S = 5 * MINUTE
SAMPLE_H = SAMPLE_S / HOUR


class Findings:
    """The findings of one week, or of several after `merge`. `where` prefixes the examples that are added."""

    def __init__(self):
        self.where = ""
        self.sums = defaultdict(Counter)  # topic -> kind -> amount
        self.hours = defaultdict(list)  # topic -> the durations of its episodes
        self.examples = defaultdict(Counter)  # (topic, kind) -> a job's first occurrence -> the job's amount
        self._first = {}

    def add(self, topic, kind, amount=1, job=None, detail=""):
        self.sums[topic][kind] += amount
        if job:
            example = self._first.setdefault((topic, kind, job.name), f"{self.where}: {job}: {detail}")
            self.examples[topic, kind][example] += amount

    def merge(self, other):
        for topic, sums in other.sums.items():
            self.sums[topic].update(sums)
        for topic, hours in other.hours.items():
            self.hours[topic] += hours
        for key, examples in other.examples.items():
            self.examples[key].update(examples)


class Episodes:
    """Measures for how long each job stays in a state. A state that only one sample shows is ignored."""

    def __init__(self, durations_h):
        self._durations_h = durations_h
        self._open = {}  # job -> its samples so far, and its index in the durations

    def sample(self, jobs):
        """Record the jobs that are in the state now, and return those that were at the previous sample too."""
        previous, self._open = self._open, {}
        for job in jobs:
            samples, index = previous.get(job, (0, None))
            if samples == 1:
                index = len(self._durations_h)
                self._durations_h.append(0)
            if samples:
                self._durations_h[index] = (samples + 1) * SAMPLE_H
            self._open[job] = samples + 1, index
        return [job for job in jobs if job in previous]
