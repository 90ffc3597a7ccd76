"""Works out which pods of a job must share a domain, from topology annotations or from the job's affinity to its own
pods (docs/scheduling/placement.md).
"""

from collections.abc import Hashable
from typing import TYPE_CHECKING

from vcsched.kube import keys
from vcsched.kube.workloads.owners import RENDEZVOUS, WORKER
from vcsched.model.gotext import parse_int
from vcsched.model.topology.ranks import rank_of
from vcsched.model.topology.requests import Levels, PodRequest, request_of
from vcsched.topology.layout import Constraint, GangLayout, GangPart

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.cache.topology.domains import TreeKey
    from vcsched.model.job import Job
    from vcsched.model.task import Task

type Requests = dict[Task, PodRequest]


class _Unusable(Exception):
    """Raised if the topology annotations cannot be followed. The text says why."""


class LabelLayouts:
    """Builds the `GangLayout` of a job whose topology request names node labels, such as a rack label.

    `levels` are the configured node labels that describe the network, the widest first.
    """

    def __init__(self, cluster_state: ClusterState, levels: TreeKey) -> None:
        self._state = cluster_state
        self._levels = levels

    def annotated(self, job: Job) -> GangLayout:
        """Return the topology constraints that the annotations of the job's pods and PodGroup ask for.

        If the annotations are invalid, the result has no constraints, and its `flaw` says why.
        """
        group = job.obj.metadata.annotations if job.obj is not None else {}
        requests = {task: request_of(task.pod.metadata.annotations, group) for task in job.tasks.values()}
        if job.stages is not None and job.stages.is_exclusive:
            requests = {task: _in_own_domain(task, request) for task, request in requests.items()}
        try:
            return GangLayout(self._gang(requests))
        except _Unusable as error:
            return GangLayout(GangPart("", list(requests), None), flaw=str(error))

    def implied(self, job: Job) -> GangLayout | None:
        """Return the topology constraint that follows from a job's required pod affinity to its own pods.

        If all pods have such an affinity with the same `topologyKey`, the whole gang must be in one domain of that key.
        Otherwise return None.
        """
        shared: set[str] | None = None
        for task in job.tasks.values():
            if task.form.spec.affinity is None:
                return None
            rule = self._state.counters.rule_of(task.form)
            if not rule.affinity or not rule.matches_itself(task.namespace, task.pod.metadata.labels):
                return None
            own = {term.topology_key for term in rule.affinity}
            shared = own if shared is None else shared & own
        if not shared:
            return None
        levels = Levels(max(sorted(shared), key=self._width))
        constraint = self._constraint(levels, self._tree_key([levels]))
        return GangLayout(GangPart("", list(job.tasks.values()), constraint), is_implied=True)

    def _gang(self, requests: Requests) -> GangPart:
        distinct = list(dict.fromkeys(requests.values()))
        if flaw := next((request.flaw for request in distinct if request.flaw), ""):
            raise _Unusable(flaw)
        asked = list(dict.fromkeys([request.gang for request in distinct if request.gang.is_set]))
        levels = Levels(_agreed([each.required for each in asked]), _agreed([each.preferred for each in asked]))
        key = self._tree_key([levels, *_inner(distinct)]) if levels.is_set else None
        gang = GangPart("", list(requests), self._constraint(levels, key))
        podsets: dict[Hashable, Requests] = {}
        for task, request in requests.items():
            name = (request.podset_group or _role(task), request.podset) if request.podset.is_set else None
            podsets.setdefault(name, {})[task] = request
        parts = [self._podset(members, key) for members in podsets.values()]
        if len(parts) > 1 or (parts and parts[0].constraint is not None and levels.is_set):
            gang.parts = parts
        elif parts:
            gang.parts, gang.constraint = parts[0].parts, gang.constraint or parts[0].constraint
        return gang

    def _podset(self, requests: Requests, key: TreeKey | None) -> GangPart:
        """Return the `GangPart` for the pods of one Kueue pod set, divided into segments if the pods ask for them.

        The pods that have no pod set topology are treated as one more pod set. `key` has the node labels of the gang's
        topology tree, or is None if the gang as a whole asks for no topology.
        """
        first, request = next(iter(requests.items()))
        key = key or self._tree_key(_inner(list(dict.fromkeys(requests.values()))))
        name = request.podset_group or _role(first)
        podset = GangPart(
            f"role {name}" if name else "a pod set", list(requests), self._constraint(request.podset, key)
        )
        segments: dict[Hashable, GangPart] = {}
        others = GangPart(podset.title, [], None)
        for task, own in requests.items():
            meta = task.pod.metadata
            subgroup = parse_int(meta.labels.get(keys.LWS_SUBGROUP_INDEX, ""))
            if not own.segment.is_set or (subgroup is None and keys.LWS_SUBGROUP_SIZE in meta.annotations):
                others.tasks.append(task)
                continue
            rank = rank_of(meta)
            if rank is None:
                raise _Unusable(f"pod {task.name} has no index, which {keys.SEGMENT_SIZE} needs; use an Indexed Job")
            role, number = (_role(task), rank[1] // own.segment_size) if subgroup is None else ("", subgroup)
            if (role, rank[0], number) not in segments:
                title = f"segment {number} of role {role}" if role else f"segment {number}"
                segment = segments[role, rank[0], number] = GangPart(title, [], self._constraint(own.segment, key))
                segment.is_segment = True
            segments[role, rank[0], number].tasks.append(task)
        if segments:
            podset.parts = sorted(segments.values(), key=_first_rank) + ([others] if others.tasks else [])
        return podset

    def _tree_key(self, asked: list[Levels]) -> TreeKey:
        """Choose the node labels, widest level first, of a topology tree that has every level that `asked` names.

        If the configured levels include every requested label, return the configured levels. Otherwise order the
        requested labels: the required label of `asked[0]` is the widest level, and of the other labels, those with
        fewer distinct values are wider.
        """
        labels = list(dict.fromkeys([label for levels in asked for label in levels if label]))
        if all(label in self._levels for label in labels):
            return self._levels
        first = [asked[0].required] if asked[0].required else []
        rest = [label for label in labels if label not in first]
        return (*first, *(sorted(rest, key=self._width) if len(rest) > 1 else rest))

    def _width(self, label: str) -> int:
        return len(self._state.domains.tree((label,)).domains)

    def _constraint(self, levels: Levels, key: TreeKey | None) -> Constraint | None:
        if not levels.is_set or not key:
            return None
        tree = self._state.domains.tree(key)
        limit = len(key) - key.index(levels.required) if levels.required else tree.root.tier
        first = min(limit, len(key) - key.index(levels.preferred)) if levels.preferred else limit
        return Constraint(key, tree, limit, first, label=levels.required, by_label=True)


def _role(task: Task) -> str:
    return WORKER if task.role == RENDEZVOUS else task.role


def _in_own_domain(task: Task, request: PodRequest) -> PodRequest:
    """Return a pod's topology request, extended by the exclusive-topology annotation of a JobSet or LeaderWorkerSet.

    With that annotation, the operator sends all pods of a replica to the domain of the replica's first pod. The
    returned request therefore requires one domain for the whole replica.
    """
    meta = task.pod.metadata
    level = meta.annotations.get(keys.JOBSET_EXCLUSIVE) or meta.annotations.get(keys.LWS_EXCLUSIVE)
    if not level:
        return request
    index = meta.labels.get(keys.JOBSET_JOB_INDEX)
    group = "leader and worker" if index is None else f"{task.role}, Job {index}"
    return request._replace(podset=Levels(level, request.podset.preferred), podset_group=group)


def _inner(requests: list[PodRequest]) -> list[Levels]:
    return [request.podset for request in requests] + [request.segment for request in requests]


def _agreed(labels: list[str]) -> str:
    named = sorted({label for label in labels if label})
    if len(named) > 1:
        raise _Unusable(f"its pods ask for different topology levels, {named[0]} and {named[1]}; give them the same")
    return named[0] if named else ""


def _first_rank(segment: GangPart) -> tuple[str, tuple[int, int]]:
    task = segment.tasks[0]
    return _role(task), rank_of(task.pod.metadata) or (0, 0)
