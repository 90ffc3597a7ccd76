"""The plugin that connects `vcsched.autoscaling` to a session on a cluster with a node autoscaler."""

from functools import partial
from typing import TYPE_CHECKING, Final, override

from vcsched.autoscaling.arrivals import Arrivals
from vcsched.autoscaling.replacements import Replacements
from vcsched.autoscaling.scale_ups import ScaleUps
from vcsched.framework.plugin import UNRESOLVABLE, Ask, Nodes, Plugin, Verdict, shared_by
from vcsched.kube.keys import DO_NOT_DISRUPT, SAFE_TO_EVICT
from vcsched.model.work_kinds import SERVICE, UNKNOWN
from vcsched.policies.autoscaler.autoscaler import IGNORED, Autoscaler, is_leaving
from vcsched.search.rules import no_part

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task

LEAVING: Final = "node(s) were marked for removal"
_PROTECTION: Final = {SAFE_TO_EVICT: "false", DO_NOT_DISRUPT: "true"}


class Autoscaling(Plugin):
    """Connects a node autoscaler to the session.

    This plugin runs after the configured plugins while the cluster has an autoscaler. When the autoscaler is gone, the
    plugin runs in one more session to drop its state.
    """

    name = "autoscaling"

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self.was_on = False
        self._scale_ups, self._arrivals, self._replacements = ScaleUps(), Arrivals(), Replacements()

    @override
    def open(self, ssn: Session) -> None:
        self.was_on = ssn.part(Autoscaler).is_on
        if not self.was_on:
            self._scale_ups.end(ssn)
            return
        ssn.scale_ups = self._scale_ups
        ssn.binding.add(self, partial(self._at_bind, ssn, set()))
        ssn.predicate.add(self, vector=self.refuse, reads="node")
        self._scale_ups.begin(ssn)
        self._scale_ups.line.open(self, ssn, self._scale_ups.awaiting)
        self._arrivals.open(self, ssn, self._scale_ups)

    @override
    def close(self, ssn: Session) -> None:
        self._scale_ups.line.close()
        self._replacements.update(ssn)

    def _at_bind(self, ssn: Session, warned: set[Job], task: Task) -> dict[str, str] | None:
        """Return the annotations to add when a pod is bound, which keep autoscalers from evicting the pod.

        If the autoscaler ignores this pod, also send a warning event to the pod's job. `warned` has the jobs that got
        this event in this session already.
        """
        if ssn.part(Autoscaler).ignores(task) and task.job is not None and task.job not in warned:
            warned.add(task.job)
            ssn.event(task.job, "Warning", "Expendable", IGNORED)
        return protection_of(task)

    @shared_by(no_part)
    def refuse(self, ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
        """Filter out the nodes that are marked for removal, even for a pod that tolerates their taint."""
        verdict.fail(nodes.attribute(is_leaving).where(bool), LEAVING, UNRESOLVABLE)


def protection_of(task: Task) -> dict[str, str] | None:
    """Return the annotations that keep autoscalers from evicting the pod of a batch job or a notebook.

    Return None for a pod that may belong to a service. Such a pod never ends, so protecting it would block the
    scale-down of its node for ever.
    """
    is_in_gang = task.job is not None and task.job.min_available > 1
    if task.work_kind == SERVICE or (task.work_kind == UNKNOWN and not is_in_gang):
        return None
    return {key: value for key, value in _PROTECTION.items() if key not in task.pod.metadata.annotations}
