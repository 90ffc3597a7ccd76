"""Which pods are permanently protected from eviction, by an annotation or a system priority class.

The minimum run time, which protects a pod only for a while, is in the module `work`.
"""

from collections import Counter
from typing import TYPE_CHECKING, Final

from vcsched.kube.keys import PREEMPTABLE
from vcsched.model.podflags import is_gang_victim
from vcsched.model.status import HOLDING

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from vcsched.model.job import Job
    from vcsched.model.task import Task

SYSTEM_NAMESPACE: Final = "kube-system"
SYSTEM_CLASSES: Final = frozenset({"system-cluster-critical", "system-node-critical"})


def stated_protection(task: Task, *, by_group: bool) -> str:
    """Return the annotation or priority class that protects a pod from eviction, or "".

    With `by_group`, the `preemptable` annotation of the pod's PodGroup counts too. The actions that evict whole gangs
    pass True.
    """
    if not task.preemptable or (by_group and task.job is not None and not is_gang_victim(task.job.obj)):
        return f'{PREEMPTABLE}: "false"'
    name = task.pod.spec.priority_class_name
    return f"priority class {name}" if name in SYSTEM_CLASSES else ""


def is_reclaimable(task: Task) -> bool:
    """Return whether reclaim may consider a pod as a victim.

    Normally that is so if the pod is preemptable. There are two exceptions:

    - A protected pod may be reclaimed if it is beyond its queue's own share (`Task.is_exposed`).
    - A notebook within its queue's own share is never reclaimed (`Task.is_sheltered`).
    """
    return (task.preemptable or task.is_exposed) and not task.is_sheltered


def is_waived(victim: Task, evictor: Job | None) -> bool:
    """Return whether the job `evictor` may ignore a victim's protection from eviction.

    That is allowed if the two are in different queues, and the victim is beyond the own share of its queue
    (`Task.is_exposed`).
    """
    return (
        victim.is_exposed and evictor is not None and victim.job is not None and evictor.queue is not victim.job.queue
    )


def protected_units(job: Job, protects: Callable[[Task], object], pending: Sequence[Task] = ()) -> list[list[Task]]:
    """Return a job's pods that are protected from eviction, in groups that must be protected as a whole.

    The job's placed pods and the `pending` pods are considered, and `protects(task)` says whether one is protected. A
    gang cannot run if any pod of its minimum is evicted, so a single protected pod protects the whole minimum. The
    first group is that minimum. Each further protected pod is a group of its own. The result is empty if no pod is
    protected.

    Pods on the nodes with the most protected pods come first. A queue's share may be enough to protect only the first
    groups. With this order, evicting the remaining groups tends to free whole nodes.
    """
    placed = [task for task in job.tasks.values() if task.status in HOLDING]
    protected = {task for task in (*placed, *pending) if protects(task)}
    if not protected:
        return []
    on_node = Counter([task.node_name for task in placed if task in protected])
    placed.sort(key=lambda task: (-on_node[task.node_name], task.node_name))
    tasks = sorted([*placed, *pending], key=lambda task: task not in protected)
    size = len(tasks) if job.is_indivisible() else max(1, job.min_available)
    return [tasks[:size], *[[task] for task in tasks[size:] if task in protected]]
