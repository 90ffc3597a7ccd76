"""What questions cost in a cluster as people have it: for how long the session thread is kept, and when it is told.

A session that is due waits for the first, whoever asks also for the second. Between the questions pods come and go: a
session after a trial pays for the memory that both still share.
"""

import resource
import time
from collections.abc import Mapping
from typing import Any

from benchmarks.campus.measure import COMING, Life
from benchmarks.figures import Figure, Spent, Watch, duration
from vcsched.answers.questions.answers import answers
from vcsched.answers.trials.branch import Branch
from vcsched.daemon.huge_pages import use_huge_pages

TIMES = 5
JOB = """\
apiVersion: batch/v1
kind: Job
metadata: {name: new}
spec:
  parallelism: 8
  template:
    metadata: {annotations: {scheduling.volcano.sh/group-min-member: "8", scheduling.volcano.sh/queue-name: %s}}
    spec:
      schedulerName: volcano
      containers: [{name: main, resources: {requests: {cpu: 1}}}]
"""


def small() -> list[Figure]:
    """250 nodes, 900 teams and 4,700 jobs."""
    return _figures(0.05)


def large() -> list[Figure]:
    """5,000 nodes, 900 teams and 87,000 jobs with 140,000 pods."""
    return _figures(1.0)


def _figures(scale: float) -> list[Figure]:
    life = Life(scale)
    life.settle()
    use_huge_pages()  # as the kernel does it for the daemon within some minutes
    asker, after, alone = _Asker(life), Watch(), Watch()
    waiting = [job for job in life.stage.cache.cluster_state.placeable.values() if not job.is_ready()]
    for job in waiting[:: len(waiting) // TIMES][:TIMES]:
        pod = next(iter(job.tasks.values()))
        for kind, key in (("podgroup", job.key), ("pod", pod.key), ("job", job.key), ("queue", job.queue_name)):
            asker.ask(f"explain {kind}", "explain", {"kind": kind, "key": key})
        asker.ask("explain", "waiting", {})
        asker.ask("queues", "queues", {})
        asker.ask("plan -f", "plan", {"manifest": JOB % job.queue_name})
        for watch in (after, alone):
            life.end(COMING)
            life.come(life.campus.newcomers(0, COMING))
            life.session(watch)
            life.stage.pause()
    return [
        *(duration(f"{name}: a session waits", watch.laps) for name, watch in asker.kept.items()),
        *(duration(f"{name}: until the answer", laps) for name, laps in asker.told.items()),
        duration("the session after these questions", after.laps),
        duration("the one after that", alone.laps),
    ]


class _Asker:
    """Asks as the daemon does. `kept` is the session thread's time, `told` that of answers from a copy of the process,
    with what this worked."""

    def __init__(self, life: Life) -> None:
        self._stage = life.stage
        self._answers = answers("")
        self.kept: dict[str, Watch] = {}
        self.told: dict[str, list[Spent]] = {}

    def ask(self, name: str, question: str, args: Mapping[str, Any]) -> None:
        began, watch = time.perf_counter(), self.kept.setdefault(name, Watch())
        before_s = _copies_s()
        with watch.measure():
            answer = self._answers[question](self._stage.cache, self._stage.scheduler, args)
        if isinstance(answer, Branch):
            answer.answer(60.0)
            worked_s = watch.laps[-1].cpu_s + _copies_s() - before_s
            self.told.setdefault(name, []).append(Spent(time.perf_counter() - began, worked_s))


def _copies_s() -> float:
    """CPU time of the copies that have ended."""
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime
