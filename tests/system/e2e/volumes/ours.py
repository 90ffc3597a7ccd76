"""vcsched on objects as a real API server returned them: where it puts a pod, and what it says of each node."""

from collections.abc import Iterable
from typing import Any

from tests.support.harness import SessionWorld
from vcsched.conf.loader import BUILT_IN

Obj = dict[str, Any]

AS_KUBE_SCHEDULER = BUILT_IN + "\ncompatibility: {ignoresMissingDrivers: true}\n"
"""kube-scheduler accepts a node that lacks the driver of a volume. `tests/resources/volumes` has our refusal."""


class Ours:
    """One pod before a scheduler that has just started."""

    def __init__(self, objects: Iterable[Obj], pod: Obj) -> None:
        self._world = SessionWorld(AS_KUBE_SCHEDULER)
        mine = {**pod, "metadata": {**pod["metadata"], "uid": "asked"}, "status": {"phase": "Pending"}}
        mine["spec"] = {**pod["spec"], "schedulerName": "volcano"}
        self._world.upsert([*objects, mine])
        self._task = next(task for task in self._world.cache.cluster_state.tasks.values() if task.uid == "asked")

    def refusals(self) -> dict[str, str]:
        """For each node why the pod cannot go there, "" where it can."""
        session = self._world.open()
        for_all = session.pre_predicate(self._task)
        ask = session.search.ask(self._task)
        found = {
            name: str(for_all or "; ".join(text for _, text in session.search.reasons_at(ask, node.row, room=True)))
            for name, node in session.nodes.items()
        }
        session.close()
        return found

    def choice(self) -> str:
        """The node that it gets, "" if it waits."""
        self._world.session()
        return self._task.node.name if self._task.node is not None else ""
