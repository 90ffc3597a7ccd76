"""The state of the demo as seen through the API: pods, their nodes, and the statuses of PodGroups.

It watches pods and PodGroups with the reflectors of `kube.watch`, and does not ask the scheduler.
"""

import time
from collections import Counter, defaultdict
from dataclasses import dataclass

from vcsched.cli.demo.story import SET, VCJOB, VCJOB_API, Set, Story
from vcsched.kube.keys import GROUP_NAME, REASON_UNSCHEDULABLE
from vcsched.kube.link import Deleted, Inbound, Upsert
from vcsched.kube.objects import Pod, PodGroup, key_of

_DASH = " — "


@dataclass(frozen=True, slots=True)
class Row:
    """The current state of one set of identical gangs in the demo, as a row of the demo's table.

    - `whole`: the number of gangs that are fully placed.
    - `broken`: the number of gangs that are only partly placed. No gang may stay in that state.
    - `shows`: the expected result, as text.
    - `good`: whether the state matches the expected result.
    """

    name: str
    queue: str
    phase: str
    bound: int
    minimum: int
    pods: int
    whole: int
    broken: int
    reason: str
    shows: str
    good: bool


class Audience:
    """Observes the demo's pods and PodGroups through the API, as any user could.

    Use `take` as the callback of the reflectors for both kinds.
    """

    def __init__(self, story: Story) -> None:
        self._story = story
        self._pods: dict[str, Pod] = {}
        self._groups: dict[str, PodGroup] = {}
        self.binds: list[float] = []  # monotonic time of each bind, as seen

    def take(self, message: Inbound) -> None:
        """Handle an object that was added, changed or deleted."""
        if isinstance(message, Deleted):
            (self._pods if message.kind is Pod else self._groups).pop(message.key, None)
        elif isinstance(message, Upsert):
            obj = message.obj
            if isinstance(obj, Pod):
                self._take_pod(obj)
            elif isinstance(obj, PodGroup):
                self._groups[key_of(obj)] = obj

    def _take_pod(self, pod: Pod) -> None:
        before = self._pods.get(key_of(pod))
        if pod.spec.node_name and (before is None or not before.spec.node_name):
            self.binds.append(time.monotonic())
        self._pods[key_of(pod)] = pod

    @property
    def submitted(self) -> int:
        """How many pods there are."""
        return len(self._pods)

    def is_grouped(self) -> bool:
        """Return whether the controllers have created a PodGroup for every workload of the demo.

        The demo starts the scheduler only then. Its first session thus sees all jobs, and divides the cluster by the
        queues' weights instead of by order of arrival.
        """
        groups = self._groups.values()
        has_vcjob = any(owner.api_version == VCJOB_API for group in groups for owner in group.metadata.owner_references)
        grouped = sum(GROUP_NAME in pod.metadata.annotations for pod in self._pods.values())
        return has_vcjob and grouped >= self._story.pods - self._story.sets[VCJOB].pods  # its pods follow its admission

    def rate(self) -> float:
        """Return the highest number of binds that were seen within one second."""
        times, best, first = self.binds, 0, 0
        for last, moment in enumerate(times):
            while moment - times[first] > 1.0:
                first += 1
            best = max(best, last - first + 1)
        return float(best)

    def rows(self) -> list[Row]:
        """Return the current state of each set of gangs in the demo."""
        members: dict[str, dict[str, list[Pod]]] = defaultdict(lambda: defaultdict(list))
        for pod in self._pods.values():
            gang = pod.metadata.annotations.get(GROUP_NAME) or pod.metadata.name
            members[pod.metadata.labels.get(SET, "")][gang].append(pod)
        return [self._row(each, members[each.name]) for each in self._story.sets.values()]

    def _row(self, each: Set, gangs: dict[str, list[Pod]]) -> Row:
        # The pods of a ReplicaSet share a PodGroup, but each is placed alone.
        units = [[pod] for pods in gangs.values() for pod in pods] if each.size == 1 else list(gangs.values())
        bound = [sum(bool(pod.spec.node_name) for pod in pods) for pods in units]
        whole = bound.count(each.size)
        broken = sum(0 < count < each.size for count in bound)
        groups = [group for group in self._groups.values() if group.metadata.name in gangs]
        phases = [group.status.phase or "Pending" for group in groups] or [
            pod.status.phase for pods in gangs.values() for pod in pods
        ]
        return Row(
            name=each.name,
            queue=each.queue,
            phase=_counted(phases),
            bound=sum(bound),
            minimum=each.pods,
            pods=sum(map(len, gangs.values())),
            whole=whole,
            broken=broken,
            reason=_reason(groups),
            shows=each.shows,
            good=each.least <= whole <= each.most and not broken,
        )


def _counted(phases: list[str]) -> str:
    """Summarise a list of phases, as `Running` if all are equal, or else as `12 Running, 6 Pending`."""
    counts = Counter(phases)
    if len(counts) == 1:
        return next(iter(counts))
    return ", ".join(f"{count} {phase}" for phase, count in counts.most_common())


def _reason(groups: list[PodGroup]) -> str:
    """Return the scheduler's reason from the first of these PodGroups that is unschedulable, or ""."""
    for group in groups:
        if group.status.phase == "Running":
            continue
        for condition in group.status.conditions:
            if condition.type == REASON_UNSCHEDULABLE and condition.status == "True":
                return condition.message.rpartition(_DASH)[2]
    return ""
