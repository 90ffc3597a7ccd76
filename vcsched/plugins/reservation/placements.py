"""Checks whether a gang's pods would still pass all filters on a reserved node if another pod started there.

For most pods, it is enough to compare resource amounts. But amounts do not show which port or device a pod takes, or
which pods its anti-affinity excludes. Where a pod and a reserved gang could conflict in such a way, a dry run decides.
It places the pod, removes the pods that end before the gang starts, and places the gang's pods.

A filter must not change the cluster state, so the dry runs are made before the search for a node. The filter then
refuses each such node, unless a dry run has shown that the gang still fits.
"""

from contextlib import closing
from typing import TYPE_CHECKING, Final

from vcsched.actions.placement.dry_run import DryRun
from vcsched.actions.placement.fit import has_room
from vcsched.model.status import PENDING

if TYPE_CHECKING:
    from collections.abc import Iterable

    from vcsched.framework.session import Session
    from vcsched.model.form import Shape
    from vcsched.model.node import Node
    from vcsched.model.task import Task
    from vcsched.plugins.reservation.kept import ActiveReservation

ANY_POD: Final = "any pod"
"""The conflict kind of a pod that can conflict with any other pod, through anti-affinity or spread constraints."""


def conflict_kinds(task: Task) -> frozenset[str]:
    """Return the ways in which a pod can conflict with another pod even though their resource amounts fit.

    The set has the names of held resources, such as host ports. It also has `ANY_POD` if the pod has anti-affinity or
    spread constraints.
    """
    spec = task.form.spec
    kinds = [kind.name for kind in task.held if kind.is_selective(task)]
    if spec.topology_spread_constraints or (spec.affinity is not None and spec.affinity.pod_anti_affinity is not None):
        kinds.append(ANY_POD)
    return frozenset(kinds)


def may_conflict(one: frozenset[str], other: frozenset[str]) -> bool:
    """Return whether two pods might exclude each other, given the result of `conflict_kinds` for each of them."""
    return ANY_POD in one or ANY_POD in other or not one.isdisjoint(other)


class PlacementChecks:
    """Dry runs that check whether a pod on a reserved node would keep the reserving gang from fitting.

    The results are cached for one session. The key is a pod's shape and a node's row. An entry says whether the gang
    still fits. The entry is valid only while the node has the same reservation and the same pods. `version` grows with
    each new entry.
    """

    def __init__(self, ssn: Session) -> None:
        self._ssn = ssn
        self._results: dict[tuple[Shape, int], tuple[ActiveReservation, frozenset[str], bool]] = {}
        self.version = 0

    def is_cleared(self, shape: Shape, kept: ActiveReservation, node: Node) -> bool | None:
        """Return whether a dry run has shown that the gang of `kept` still fits `node` beside a pod of this shape.

        Return None if no dry run was made since the node's pods or its reservation last changed.
        """
        known = self._results.get((shape, node.row))
        return known[2] if known is not None and known[0] is kept and known[1] == node.tasks.keys() else None

    def examine(self, task: Task, reserved: Iterable[tuple[ActiveReservation, Node]]) -> None:
        """Find out by dry runs whether `task` would keep a reserved gang from fitting, and cache the answers.

        `reserved` has the nodes to check, each with its reservation. A node that lacks the resources for the task is
        skipped. Call this inside `Planner.planning`, so that the reservations do not filter the dry runs.
        """
        ssn = self._ssn
        for kept, node in reserved:
            shape = ssn.search.shapes.of(task)
            if has_room(ssn, task, node) and self.is_cleared(shape, kept, node) is None:
                pods = frozenset(node.tasks)
                is_harmless = self._gang_fits(kept, node, task)
                if is_harmless is False:  # the pod is not to blame if the gang does not fit without it either
                    is_harmless = not self._gang_fits(kept, node, None)
                self._results[shape, node.row] = kept, pods, bool(is_harmless)
                self.version += 1

    def _gang_fits(self, kept: ActiveReservation, node: Node, newcomer: Task | None) -> bool | None:
        """Return whether the reserved gang's pods would fit `node` if the pod `newcomer` started there first.

        Return None if `newcomer` itself does not fit. Pass None as `newcomer` to check the gang alone.
        """
        leaving = kept.leaving_from(node, self._ssn.now)
        with closing(DryRun(self._ssn)) as trial:
            if newcomer is not None and not trial.start(newcomer, node):
                return None
            planned = [task for task in kept.plan.parts[node.name].tasks if self._is_pending(task)]
            leaving += [other for task in planned for other in trial.blockers(task, node)]
            for task in leaving:
                trial.remove(task)
            return all(trial.fits(task, node) and trial.place(task, node) for task in planned)

    def _is_pending(self, task: Task) -> bool:
        return task.status == PENDING and self._ssn.cluster.tasks.get(task.uid) is task
