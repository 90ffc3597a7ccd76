"""gangpreempt: a starving gang evicts surplus pods and whole gangs of lower priority in its own queue (spec 04 §9).

It is `preempt` with the argument `wholeGangs`: `eviction.whole_gangs` chooses the victims for all its pods together.
"""

from typing import TYPE_CHECKING, ClassVar

from vcsched.actions.eviction.whole_gangs.reference import ReferenceGangSearch
from vcsched.actions.preempt import Preempt

if TYPE_CHECKING:
    from vcsched.framework.session import Session


class GangPreempt:
    """The gangpreempt action."""

    name: ClassVar = "gangpreempt"

    def __init__(self) -> None:
        self._preempt = Preempt()

    def execute(self, ssn: Session) -> None:
        if ssn.compat.gang_victim_scope == "all":
            ReferenceGangSearch(ssn, self.name).run()
        else:
            self._preempt.run(ssn, self.name, whole_gangs=True)
