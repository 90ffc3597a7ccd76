"""shuffle: evict the running tasks that plugins select for rescheduling (spec 04 §8).

Critical pods are not evicted, even if a plugin selects them (`victimVeto`).
"""

from typing import TYPE_CHECKING, ClassVar

from vcsched.actions.eviction.victims.candidates import is_critical, is_refused
from vcsched.model.status import RUNNING

if TYPE_CHECKING:
    from vcsched.framework.session import Session


class Shuffle:
    """The shuffle action."""

    name: ClassVar = "shuffle"

    def execute(self, ssn: Session) -> None:
        """Offer all running tasks to the `victim_tasks` plugins, and evict those that they return."""
        if not ssn.victim_tasks:
            return
        on_nodes = [task for node in ssn.nodes.values() for task in node.tasks.values()]
        running = [t for t in on_nodes if t.status == RUNNING and t.job is not None and t.job.attached]
        protects = ssn.eviction_policy.protects
        statement = ssn.statement()
        for task in ssn.victim_tasks(running):
            if task.status == RUNNING and not (protects and is_critical(task)) and not is_refused(ssn, task):
                statement.evict(task, self.name)
        statement.commit()
