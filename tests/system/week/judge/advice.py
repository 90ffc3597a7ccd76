"""Follows advice in a copy of the cluster, where the job must then start within three minutes."""

import random
import re

from tests.system.week.clock import MINUTE
from tests.system.week.fork import in_a_fork
from tests.system.week.objects import GPU, MODEL, RACK

STARTS, FAILS, NOT_FOLLOWED = "starts the job", "does not start it", "not followed"


class Advice:
    """Samples the `helps` lines of one waiting job, and one reason that says to raise a capability."""

    def __init__(self, cluster, findings, seed):
        self._cluster, self._findings, self._rng = cluster, findings, random.Random(seed)

    def sample(self, view):
        if not view.waiting:
            return
        cluster, job = self._cluster, self._rng.choice(view.waiting)
        for text in cluster.helps(job):
            self._findings.add("helps", follow(cluster, view, job, text), 1, job, text)
        if limited := [each for each in view.waiting if "raise its capability" in cluster.why(each)]:
            job = self._rng.choice(limited)
            text = cluster.why(job)
            self._findings.add("raise", follow(cluster, view, job, text), 1, job, text)


def follow(cluster, view, job, text):
    """Return `STARTS` or `FAILS`, or `NOT_FOLLOWED` for other advice, such as any that needs a new Job."""

    if "if the autoscaler" in text:  # nodes may boot for longer
        return NOT_FOLLOWED

    def trial():
        steps = re.split(r" \((?:other waiting|the node pool)", text)[0].split(", and ")
        cluster.on_session, cluster.period_s = None, 30
        if not all(_take_step(cluster, view, job, step) for step in steps):
            return NOT_FOLLOWED
        waiting = [task for task in job.tasks if not task.is_running]
        return STARTS if cluster.run(3 * MINUTE, lambda: any(task.is_running for task in waiting)) else FAILS

    return in_a_fork(trial)


def _take_step(cluster, view, job, step):
    if said := re.search(rf"capability.* by {GPU} (\d+)", step):
        cluster.set_capability(job.team, int(view.capability(job.team)) + int(said[1]))
    elif said := re.fullmatch(rf"raise the capability of queue \S+ \({GPU} from \d+ to (\d+)\)", step):
        cluster.set_capability(job.team, int(said[1]))
    elif said := re.fullmatch(r"(one|\d+) more nodes? like (\S+)", step):
        labels = view.nodes[said[2]]["metadata"]["labels"]
        for number in range(1 if said[1] == "one" else int(said[1])):
            cluster.nodes.add(f"new-{number}", labels.get(MODEL, ""), labels[RACK], *view.size[said[2]])
    elif said := re.fullmatch(r"uncordon node (\S+)", step):
        cluster.nodes.uncordon(said[1])
    elif re.fullmatch(r"wait for .+ to end", step):
        for name in re.findall(r"/([\w-]+)", step):
            cluster.cancel(cluster.jobs.get(name) or cluster.jobs[f"{name}-0"])
    else:
        return False
    return True
