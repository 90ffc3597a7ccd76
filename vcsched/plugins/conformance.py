"""conformance: pods that the cluster itself needs are never victims (spec 05 §5)."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, override

from vcsched.actions.eviction.victims.candidates import is_critical
from vcsched.framework.plugin import PERMIT, Plugin
from vcsched.framework.rule_points import VictimPolicyTraits
from vcsched.model.protection import is_waived

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.task import Task


class Conformance(Plugin):
    name = "conformance"

    @override
    def open(self, ssn: Session) -> None:
        traits = VictimPolicyTraits(judges_each=True, judges_alike=True, is_final=ssn.eviction_policy.protects)
        ssn.preemptable.add(self, not_critical, traits)
        ssn.reclaimable.add(self, not_critical, traits)
        ssn.unified_evictable.add(self, not_critical, traits)
        if ssn.eviction_policy.protects:
            ssn.victim_tasks.protect(self, lambda victims: not_critical(None, victims)[0])


def not_critical(evictor: Any, candidates: Sequence[Task]) -> tuple[Sequence[Task], int]:
    """Return the candidates that are neither critical nor in the system namespace, in their order, and PERMIT.

    A critical pod is returned too if it has lost its protection from this evictor (see `is_waived`).
    """
    job = None if evictor is None else evictor.job
    return [task for task in candidates if not is_critical(task) or is_waived(task, job)], PERMIT
