"""A stand-in for the controller of vcjobs, as far as it restarts them (spec 09 §3).

    world = RestartingWorld(conf)
    world.vcjob("train", pods=3, cpu=1, on="n-0")

Every job has the policy `PodEvicted: RestartJob`. When a pod has gone that the controller did not end, it ends the
others, deletes the PodGroup, and after the last pod makes a new one; pods follow once that is admitted. What it deleted
itself it sees a moment later, as everything that comes over a watch: who asks in between finds the old PodGroup.
"""

import copy
from typing import Any

from tests.support.actions.playing import LiveWorld

Obj = dict[str, Any]

LAG_S = 1.0


class RestartingWorld(LiveWorld):
    """`phases` has what the controller says of each job."""

    def __init__(self, conf: str, **options: Any) -> None:
        super().__init__(conf, **options)
        self.phases: dict[str, str] = {}
        self._groups: dict[str, Obj] = {}
        self._pods: dict[str, list[Obj]] = {}  # to make them again
        self._gone_at: dict[str, float] = {}  # when the controller sees that the PodGroup has gone
        self._runs = 0

    def vcjob(self, name: str, *, on: str, **options: Any) -> None:
        """A job that runs."""
        made = self.running(name, on=on, min_member=options["pods"], **options)
        owner = {"apiVersion": "batch.volcano.sh/v1alpha1", "kind": "Job", "name": name, "uid": name}
        made.group["metadata"]["ownerReferences"] = [{**owner, "controller": True}]
        self.phases[name] = "Running"
        self._groups[name] = copy.deepcopy(made.group)
        self._pods[name] = copy.deepcopy(made.pods)

    def answer(self) -> None:
        """The cluster's part, and then the controller's."""
        super().answer()
        for name, phase in self.phases.items():
            if phase == "Pending" and self.get("PodGroup", name).get("status", {}).get("phase") == "Inqueue":
                self.phases[name] = "Running"
                for pod in self._pods[name]:
                    self.add(self._anew(pod))

    def _leave(self, pod: Obj) -> None:
        name = pod["metadata"]["annotations"]["scheduling.k8s.io/group-name"]
        if name not in self.phases:
            super()._leave(pod)
            return
        self.vanish(pod["metadata"]["name"])
        left = self._pods_of(name)
        if self.phases[name] == "Running":
            self.phases[name] = "Restarting"
            for other in left:
                other["metadata"].setdefault("deletionTimestamp", "2027-01-15T08:00:00Z")
                self._leaving.setdefault(other["metadata"]["uid"], 0)
                self.show(other)
            self.delete(self.remove("PodGroup", name))
            self._sent = len(self)
            self._gone_at[name] = self.now + LAG_S
        if not left and self.now >= self._gone_at[name]:
            self.phases[name] = "Pending"
            self.add(self._anew(self._groups[name]))

    def _anew(self, obj: Obj) -> Obj:
        self._runs += 1
        fresh = copy.deepcopy(obj)
        fresh["metadata"]["uid"] += f"-{self._runs}"
        fresh["metadata"].pop("resourceVersion", None)
        fresh["status"] = {"phase": "Pending"}
        fresh["spec"].pop("nodeName", None)
        return fresh
