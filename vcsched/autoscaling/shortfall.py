"""Works out which pods of a job need new nodes, and which labels those nodes must have.

An autoscaler sees only a pod's own spec. It does not know the node groups and GPU type limits of the pod's queue, or
the gang's topology constraint. Request pods, which are stand-ins that never run, state these as node affinity.
"""

from itertools import islice
from math import inf
from typing import TYPE_CHECKING, Final

from vcsched.autoscaling.manifests import can_be_requested, request_for, terms_of
from vcsched.autoscaling.room import deceptive_nodes, is_empty
from vcsched.kube import keys
from vcsched.model.amounts.gpu_types import split_name
from vcsched.model.amounts.resources import dearness
from vcsched.model.rules.selectors import IN, NOT_IN, Requirement, requirement
from vcsched.model.status import ALLOCATED, PIPELINED
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.queues.demand import costliest_resource, needed_tasks

if TYPE_CHECKING:
    from vcsched.autoscaling.room import Room
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task
    from vcsched.policies.autoscaler.request_pods import NodeRequest
    from vcsched.topology.layout import GangPart

_FURTHER_PODS: Final = 200  # a job asks with request pods for no more at a time, unless its minimum is larger
MOST_EXCLUDED: Final = 200  # nodes that a request pod names
_CHOSEN_LABELS: Final = frozenset({
    keys.ZONE, keys.REGION, keys.OLD_ZONE, keys.OLD_REGION, keys.GPU_PRODUCT, keys.INSTANCE_TYPE,
    "cloud.google.com/gke-nodepool", "eks.amazonaws.com/nodegroup", "kubernetes.azure.com/agentpool",
})  # fmt: skip
"""The node labels whose values an autoscaler can choose when it adds a node.

Request pods must not require other labels, such as a rack. The autoscaler might then add unsuitable nodes until the
pool reaches its maximum.
"""


def domains_of(ssn: Session, job: Job) -> tuple[str, dict[Task, str]]:
    """Return which topology domain the new nodes of a job must be in, as (node label, required value for each pod).

    The label is that of the job's hard topology constraint. It is "" if there is none, or if an autoscaler cannot
    choose nodes by it. A pod's value comes from the nodes on which the other pods under the same constraint run. It is
    "" if none of them has a node yet.
    """
    layout = ssn.topology.layout(job)
    parts = [] if layout is None else list(layout.gang.walk())
    known = _CHOSEN_LABELS.union(ssn.part(Autoscaler).found.labels) if parts else _CHOSEN_LABELS
    label = next((_label(part) for part in parts if _label(part) in known), "")
    homes: dict[Task, str] = {}
    for part in [part for part in parts if label and _label(part) == label]:
        nodes = [ssn.cluster_state.node_at[row] for row in part.rows()]
        values = {node.labels.get(label, "") for node in nodes if node is not None}
        if len(values) > 1 or "" in values:
            return "", {}
        homes = dict.fromkeys(part.tasks, min(values, default="")) | homes
    return label, homes


def _label(part: GangPart) -> str:
    rule = part.constraint
    if rule is None or not rule.is_hard:
        return ""
    return rule.key[-rule.limit] if 0 < rule.limit <= len(rule.key) else ""


def requests_in_place(ssn: Session, job: Job, tasks: list[Task]) -> list[NodeRequest]:
    """Return request pods that ask an autoscaler for a node for each of `tasks`, although these pods already have
    nodes.

    A pod under a topology constraint asks for a node in its present domain (see `domains_of`). Pods for which
    `can_be_requested` is false are left out.
    """
    label, homes = domains_of(ssn, job)
    return [
        request_for(ssn, job, task, [Requirement(label, IN, (homes[task],))] if homes.get(task) else [])
        for task in tasks
        if can_be_requested(task)
    ]


def requests_to_keep(ssn: Session, job: Job) -> list[NodeRequest]:
    """Return request pods that keep an autoscaler from removing nodes that look empty, but are held for this job.

    Such nodes are held for the job's pipelined pods, or for the placeholders of a later stage. If one placeholder is on
    such a node, all placeholders get a request pod, because the autoscaler may arrange the request pods on the nodes
    differently than vcsched did.
    """
    if not (job.awaits_stage or job.counts[PIPELINED]):
        return []
    unbound = [task for task in job.tasks.values() if task.node is not None and _is_unbound(task)]
    alone = [task for task in unbound if ssn.part(Autoscaler).adds_nodes_for(task) and _looks_empty(task.node)]
    return requests_in_place(ssn, job, unbound if alone and not job.counts[PIPELINED] else alone)


def _is_unbound(task: Task) -> bool:
    return task.is_placeholder or task.status in (ALLOCATED, PIPELINED)


def _looks_empty(node: Node | None) -> bool:
    return node is not None and all(task.job is None or _is_unbound(task) for task in node.tasks.values())


class Shortfall:
    """The pods for which a job needs new nodes, and the constraints on those nodes.

    - `needed`: the pods that the job needs next (see `needed_tasks`).
    - `tasks`: the `needed` pods, plus further pending pods.
    - `task`: the needed pod with the largest request for the most expensive resource (GPUs first).
    - `pods`: the number of needed pods with the same request as `task`.
    - `by_type`: for the column of each GPU type that a capability limits, the most GPUs that `tasks` may take.
    """

    def __init__(self, ssn: Session, job: Job) -> None:
        self._ssn, self._job = ssn, job
        self.needed = needed_tasks(job)
        self.task = max({task.form: task for task in self.needed}.values(), key=_size)
        self.pods = len(main := [task for task in self.needed if task.request is self.task.request])
        further = [task for task in islice(job.pending.values(), _FURTHER_PODS) if not task.gated]
        self.tasks = list(dict.fromkeys(main + self.needed + further))
        is_forbidden = job.scale_up is not None and ssn.steady < job.scale_up.forbidden_until
        self.can_request = not is_forbidden and all(can_be_requested(task) for task in self.needed)
        self._is_for_groups = ssn.part(Autoscaler).found.names == (keys.CLUSTER_AUTOSCALER,)
        self.label = ""
        self._homes: dict[Task, str] = {}
        self._groups: list[Requirement] = []
        self.pods_of_type: dict[str, int] = {}
        self._parts: list[str] = []  # the types for which the first pods ask
        self.by_type: dict[int, float] = {}
        deceptive = deceptive_nodes(ssn, job, self.task)
        # Karpenter accepts no pod that names nodes, but removes an empty node on which no pod seems to fit.
        self._awaits_removal = ssn.part(Autoscaler).may_buy_for(job) and any(
            keys.KARPENTER_POOL in node.labels and is_empty(node) for node in deceptive
        )
        if self.can_request:
            self.label, self._homes = domains_of(ssn, job)
            if job.scale_up is not None and (types := job.scale_up.types):
                alike = [task for task in self.tasks if task.request is self.task.request]
                self.label, self._homes = keys.GPU_PRODUCT, dict.fromkeys(alike, types[0])
            self._groups = self._node_groups() + self._other_than(deceptive)
            self._count_types()
        self.is_steered: bool = bool(self.label or self._groups or self.pods_of_type or self._awaits_removal)
        self.has_choice = any(self._homes.get(task) == "" for task in self.needed)

    def next_domain(self, room: Room, refused: set[str]) -> str:
        """Return the topology domain, such as a zone, in which to ask for new nodes, or "" if none is known.

        If the job already runs in a domain, that is the result. Otherwise it is the domain that fits the most of the
        job's pods now, leaving out the domains in `refused`.
        """
        ssn, label = self._ssn, self.label
        if not self.has_choice:
            return self._homes.get(self.task, "")
        of_pools = ssn.part(Autoscaler).found.labels.get(label, [])
        known = {value for value in ssn.cluster_state.label(label).values if value}.union(of_pools) - refused
        for task in {task if task.volume_claims else task.form: task for task in self.needed}.values():
            known = {value for value in known if task not in self._homes or self._accepts(task, label, value)}

        def merit(value: str) -> tuple[float, bool, bool]:
            return room.free.get(value, 0.0), value in of_pools, value in room.capacity

        return max(sorted(known), key=merit, default="")

    def requests(self, tasks: list[Task], room: Room, domain: str, refused: set[str]) -> list[NodeRequest]:
        """Return the request pods that ask an autoscaler for nodes on behalf of `tasks`.

        A pod needs one only if it is a placeholder, or if the job has constraints that the autoscaler cannot see in its
        pods. The nodes are requested in `domain`. If the job needs a domain but none is known yet, return a single
        request pod for a node outside the `refused` domains. That node's label will reveal a domain.
        """
        ssn, job = self._ssn, self._job
        if self._awaits_removal:
            return []
        if self.has_choice and not domain:
            elsewhere = [requirement(self.label, NOT_IN, refused)] if refused else []
            return [request_for(ssn, job, self.task, self._of_queue(0) + elsewhere)]
        # The Cluster Autoscaler may not know a group's GPU type until a minute after its first node is ready.
        may_lack = self.label == keys.GPU_PRODUCT and self._is_for_groups and not job.partially_bound
        may_lack = may_lack and "" not in room.capacity  # or it would see room on those nodes
        return self._keeping_mixture(room, domain) + [
            request_for(ssn, job, task, self.conditions(task, domain, number), or_untyped=may_lack)
            for number, task in enumerate(tasks if self.can_request else [])
            if self.is_steered or task.is_placeholder
        ]

    def conditions(self, task: Task, domain: str, number: int = 0) -> list[Requirement]:
        """Return the label requirements that the job's queue and topology put on a new node for `task`.

        `domain` is the topology domain that the job asks for. `number` is the pod's index in `self.tasks`, which
        matters if a capability allows a GPU type to only some of the pods.
        """
        value = (self._homes[task] or domain) if task in self._homes else ""
        return self._of_queue(number) + ([Requirement(self.label, IN, (value,))] if value else [])

    def _keeping_mixture(self, room: Room, domain: str) -> list[NodeRequest]:
        """Return request pods that keep a gang's nodes of other GPU types from being removed, while the gang asks for
        the single type named in `domain`.

        The gang starts on the mixed nodes if it cannot get enough of one type.
        """
        if not (self.can_request and self._job.scale_up is not None and self._job.scale_up.types):
            return []
        others = [*self._groups, requirement(self.label, NOT_IN, [domain])]
        count = min(self.pods, sum(room.free.values())) - room.free.get(domain, 0.0)
        return [request_for(self._ssn, self._job, self.task, others)] * int(count)

    def _accepts(self, task: Task, label: str, value: str) -> bool:
        return any(all(part.accepts(value) for part in term if part.key == label) for term in terms_of(self._ssn, task))

    def _node_groups(self) -> list[Requirement]:
        """Return the requirement that a new node is in one of the queue's node groups, or [] if the queue has no such
        limit.

        An autoscaler may know the node group label only from existing nodes, and would then refuse every pod that
        requires it. The requirement is therefore dropped if all of these hold:

        - An earlier attempt has failed.
        - No existing node suits the pod.
        - No pool lists the node group label.
        """
        ssn, groups, state = self._ssn, self._ssn.usable.groups_of(self._job), self._job.scale_up
        if not groups or None in groups:
            return []
        is_unknown = state is not None and state.cause and keys.NODE_GROUP not in ssn.part(Autoscaler).found.labels
        if is_unknown and not ssn.usable.pools().reach(self.task.form, None).slots:
            return []
        return [requirement(keys.NODE_GROUP, IN, [group for group in groups if group])]

    def _other_than(self, nodes: list[Node]) -> list[Requirement]:
        """Return the requirement that a new node's hostname is none of those of `nodes`.

        Return [] if there are too many nodes to list, or if the autoscaler is not the Cluster Autoscaler. Karpenter
        rejects such a requirement.
        """
        names = [node.labels.get(keys.HOSTNAME, node.name) for node in nodes]
        is_accepted = self._is_for_groups and 0 < len(names) <= MOST_EXCLUDED
        return [requirement(keys.HOSTNAME, NOT_IN, names)] if is_accepted else []

    def _count_types(self) -> None:
        """Work out how many of the job's pods may ask for nodes of each GPU type that a queue capability limits.

        This concerns only types that the pods accept but do not require. If the capability of a type is too small for
        the whole gang, the gang first asks without that type. After a failed attempt, as many pods as the capability
        allows ask for it.
        """
        ssn, request, state = self._ssn, self.task.request, self._job.scale_up
        for column in [column for types in ssn.type_columns.of_base.values() for column in types]:
            resource, types = split_name(name := ssn.space.names[column])
            each, left = request.get(resource), ssn.node_requests.left(ssn, self._job, column)
            if each and left < inf and not request.get(name) and self._accepts(self.task, keys.GPU_PRODUCT, types[0]):
                pods = min(len(self.tasks), int(left // each)) if left >= self.pods * each else 0
                part = [types[0]] * int(left // each) if not pods and state is not None and state.cause else []
                self.by_type[column], self._parts = (pods or len(part)) * each, self._parts + part
                if pods < len(self.tasks) and (not pods or len(self.tasks) > len(self.needed)):
                    self.pods_of_type[types[0]] = pods

    def _of_queue(self, number: int) -> list[Requirement]:
        if number < len(self._parts):
            return [*self._groups, Requirement(keys.GPU_PRODUCT, IN, (self._parts[number],))]
        barred = [gpu_type for gpu_type, pods in self.pods_of_type.items() if pods <= number]
        return self._groups + ([requirement(keys.GPU_PRODUCT, NOT_IN, barred)] if barred else [])


def _size(task: Task) -> tuple[tuple[bool, bool, tuple[int, str]], float]:
    name = costliest_resource(task)
    return dearness(name), task.request.get(name)
