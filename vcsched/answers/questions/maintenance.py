"""Previews a node maintenance: when the nodes stop taking new jobs, and which running jobs it would interrupt."""

from collections import Counter
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from vcsched.answers.questions.deadlines import job_deadline
from vcsched.answers.questions.names import shown
from vcsched.formats import ANSWER
from vcsched.model.job_names import called
from vcsched.model.podflags import is_daemon
from vcsched.model.status import HOLDING
from vcsched.model.work_kinds import BATCH
from vcsched.policies.node_health.tracker import NodeHealth

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.task import Task
    from vcsched.scheduler import Scheduler


def maintenance(cache: SchedulerCache, _: Scheduler, args: Mapping[str, Any]) -> dict[str, Any]:
    """Preview a maintenance of the nodes `args["nodes"]` that begins at the unix time `args["start"]`.

    In the answer:

    - `leadSeconds`: how long before the start the nodes stop taking jobs of unknown run time.
    - `interrupted`: the jobs that have pods on the nodes and are not known to end before the start. A job's `ends` is
      the unix time of its declared end, or None.
    """
    state, pods = cache.cluster_state, Counter[tuple[str, str]]()
    ends: dict[tuple[str, str], float] = {}
    for node in [state.nodes_by_name[name] for name in args["nodes"] if name in state.nodes_by_name]:
        for task in node.tasks.values():
            end = _declared_end(cache, task, args.get("deadlines", {}))
            if task.status in HOLDING and not (task.is_placeholder or is_daemon(task.pod) or 0 < end <= args["start"]):
                name = task.key if task.job is None else called(task.job)
                key = task.work_kind or BATCH, shown(name, args["hidden"])
                pods[key] += 1
                ends[key] = max(end, ends.get(key, 0.0))
    jobs = [{"kind": key[0], "job": key[1], "pods": n, "ends": ends[key] or None} for key, n in pods.most_common()]
    return {
        "formatVersion": ANSWER,
        "leadSeconds": state.part(NodeHealth).policy.maintenance_lead_s,
        "interrupted": jobs,
    }


def _declared_end(cache: SchedulerCache, task: Task, deadlines: Mapping[str, float]) -> float:
    """Return the unix time by which a pod must end, according to the pod's declared run time or its Job's deadline.

    The earlier of the two counts, and times in the past are ignored. Return 0 if neither gives a time in the future.
    """
    now, started, length_s = cache.clock(), task.pod.status.start_time, cache.part(NodeHealth).length_s(task)
    end = 0.0 if length_s is None else length_s + (now if started is None else started.timestamp())
    return min([each for each in (end, job_deadline(cache, task, deadlines)) if each and each > now], default=0.0)
