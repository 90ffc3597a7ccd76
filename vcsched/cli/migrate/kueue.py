"""Kueue (v1beta1, v1beta2): a ClusterQueue becomes a queue, its cohort the parent, and a flavor a GPU type."""

from collections.abc import Mapping, Sequence
from fractions import Fraction
from typing import NamedTuple

import msgspec

from vcsched.cli.migrate import tree
from vcsched.cli.migrate.flavors import FlavorTypes
from vcsched.cli.migrate.model import Amounts, Migration, Quantity, Source, amount, configuration, of_kind
from vcsched.kube.keys import GROUP_MIN_MEMBER, NAMESPACE_NAME, PODS, QUEUE_NAME
from vcsched.kube.objects.base import LabelSelector
from vcsched.model.amounts.gpu_types import is_gpu, typed_name

GROUP = "kueue.x-k8s.io"
QUEUE_LABEL = f"{GROUP}/queue-name"

_HANDLED = (
    "resourceGroups", "cohort", "cohortName", "parent", "parentName", "queueingStrategy", "preemption", "stopPolicy",
    "flavorFungibility", "namespaceSelector",
)  # fmt: skip
_ADVICE = {
    "fairSharing": "unused quota is shared by usage relative to `deserved`, without a weight",
    "admissionChecks": "jobs start without such checks",
    "admissionChecksStrategy": "jobs start without such checks",
}
_READ_KINDS = ("ClusterQueue", "Cohort", "LocalQueue", "ResourceFlavor", "WorkloadPriorityClass", "Workload")
_OTHER_KINDS = {
    "AdmissionCheck": "has no counterpart; jobs start without it",
    "MultiKueueCluster": "has no counterpart; vcsched schedules one cluster",
    "Topology": "is not carried over; describe the levels with HyperNodes",
}


class _Quota(msgspec.Struct, rename="camel"):
    name: str
    nominal_quota: Quantity = 0
    borrowing_limit: Quantity | None = None
    lending_limit: Quantity | None = None


class _Flavor(msgspec.Struct):
    name: str
    resources: tuple[_Quota, ...] = ()


class _Group(msgspec.Struct):
    flavors: tuple[_Flavor, ...] = ()


class _Preemption(msgspec.Struct, rename="camel", frozen=True):
    reclaim_within_cohort: str = "Never"
    within_cluster_queue: str = "Never"


class _Spec(msgspec.Struct, rename="camel"):
    """The spec of a ClusterQueue, a Cohort or a LocalQueue."""

    resource_groups: tuple[_Group, ...] = ()
    cohort: str = ""
    cohort_name: str = ""
    parent: str = ""
    parent_name: str = ""
    cluster_queue: str = ""
    queueing_strategy: str = ""
    stop_policy: str = "None"
    preemption: _Preemption = _Preemption()

    @property
    def above(self) -> str:
        return self.cohort_name or self.cohort or self.parent_name or self.parent

    @property
    def quotas(self) -> list[tuple[str, _Quota]]:
        """All resource quotas in the spec, each paired with the name of its ResourceFlavor."""
        return [
            (each.name, quota) for group in self.resource_groups for each in group.flavors for quota in each.resources
        ]


class _Types(NamedTuple):
    """The resource names for the GPU types of one resource, such as `nvidia.com/gpu:Tesla-T4` for `nvidia.com/gpu`.

    - `of_flavor`: such a name for each ResourceFlavor that one tree of queues uses.
    - `known`: the names for all known types.
    """

    of_flavor: dict[str, str]
    known: list[str]


class _Priority(msgspec.Struct):
    value: int
    description: str = ""


class _Owner(msgspec.Struct, rename="camel"):
    api_version: str
    kind: str
    name: str


class _Metadata(msgspec.Struct, rename="camel"):
    owner_references: tuple[_Owner, ...] = ()


class _Condition(msgspec.Struct):
    type: str = ""
    status: str = ""


class _Status(msgspec.Struct):
    conditions: tuple[_Condition, ...] = ()


def is_present(sources: Sequence[Source]) -> bool:
    """Return whether there is an object of Kueue."""
    return any(source.group == GROUP for source in sources)


def translate(sources: Sequence[Source]) -> Migration:
    """Return the queues, priority classes and configuration that come closest to Kueue's."""
    migration = Migration()
    queues = [(each, each.read(_Spec, "spec")) for each in of_kind(sources, GROUP, "ClusterQueue")]
    cohorts = [(each, each.read(_Spec, "spec")) for each in of_kind(sources, GROUP, "Cohort")]
    flavors = FlavorTypes(of_kind(sources, GROUP, "ResourceFlavor"), of_kind(sources, "", "Node"))
    nodes = _queues(queues, cohorts, flavors, _admitted(sources), migration)

    preempt = any(spec.preemption.within_cluster_queue != "Never" for _, spec in queues)
    reclaim = any(spec.preemption.reclaim_within_cohort != "Never" for _, spec in queues)
    migration.configuration = configuration(preempt=preempt, reclaim=reclaim)
    for source, spec in queues:
        _note_policies(source, spec, preempt, reclaim, migration)
    for source in of_kind(sources, GROUP, "LocalQueue"):
        target = source.read(_Spec, "spec").cluster_queue
        if target in nodes:
            migration.note(source, f"its jobs need the pod annotation {QUEUE_NAME}: {nodes[target].name}")
        else:
            migration.note(source, f"its ClusterQueue {target} is not in the input, so it has no queue")
    for source in of_kind(sources, GROUP, "WorkloadPriorityClass"):
        migration.priority_classes.append(
            {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": source.name}}
            | msgspec.to_builtins(source.read(_Priority))
        )
        migration.note(source, "becomes a PriorityClass; name it in the pods' priorityClassName, where it also counts "
                       "for node-pressure eviction")  # fmt: skip
    _note_the_rest(sources, migration)
    return migration


def _queues(
    queues: Sequence[tuple[Source, _Spec]],
    cohorts: Sequence[tuple[Source, _Spec]],
    flavors: FlavorTypes,
    admitted: Mapping[str, set[str]],
    migration: Migration,
) -> dict[str, tree.Node]:
    """Add a Queue for each ClusterQueue and cohort to `migration`.

    Return the tree nodes of the ClusterQueues by their old names.
    """
    names = sorted({source.name for source, _ in cohorts} | {spec.above for _, spec in (*queues, *cohorts)} - {""})
    parents = {name: tree.Node(f"Cohort {name}", name, f"{name}-cohort") for name in names}
    leaves = {source.name: tree.Node(str(source), source.name) for source, _ in queues}
    stated = {
        (parents if each.kind == "Cohort" else leaves)[each.name]: (each, spec) for each, spec in (*cohorts, *queues)
    }
    for node, (_, spec) in stated.items():
        node.parent = parents.get(spec.above)
    ordered = tree.link([*parents.values(), *leaves.values()])
    types = _types({node: spec for node, (_, spec) in stated.items()}, flavors, migration)
    borrowing: dict[tree.Node, Amounts] = {}
    for node, (source, spec) in stated.items():
        borrowing[node] = _take_quotas(source, spec, node, types[node.top], migration)
        migration.note_dropped(source, source.at("spec") or {}, _HANDLED, _ADVICE)
    for node in reversed(ordered):  # a cohort's quota comes on top of its members', and nothing borrows beyond the top
        node.deserved = tree.total([node.deserved, *(child.deserved for child in node.children)])
        limits = borrowing.get(node, {}) if node.parent is not None else dict.fromkeys(node.deserved, Fraction())
        node.capability |= {name: node.deserved[name] + limit for name, limit in limits.items()}
    _exempt_from_pod_limits({leaf for leaf in leaves.values() if PODS not in leaf.deserved}, ordered, migration)
    for source, _ in queues:
        if allowed := _allowed_namespaces(source, admitted.get(source.name, set()), migration):
            leaves[source.name].more["allowedNamespaces"] = allowed
    tree.add_queues(ordered, migration)
    return leaves


def _admitted(sources: Sequence[Source]) -> dict[str, set[str]]:
    """Return the namespaces of the unfinished Workloads that each ClusterQueue has admitted."""
    found: dict[str, set[str]] = {}
    for workload in of_kind(sources, GROUP, "Workload"):
        queue = workload.at("status", "admission", "clusterQueue")
        if queue and _Condition("Finished", "True") not in workload.read(_Status, "status").conditions:
            found.setdefault(str(queue), set()).add(workload.namespace or "default")
    return found


def _allowed_namespaces(source: Source, admitted: set[str], migration: Migration) -> list[str]:
    """Translate a ClusterQueue's `namespaceSelector` to `allowedNamespaces`. An empty list allows all namespaces.

    Only namespaces that the selector lists by name can be carried over. If the new queue therefore allows more than the
    old one, a note is added to `migration`. `admitted` has the namespaces with running Workloads in the ClusterQueue;
    if the selector excludes one of those, the new queue allows all.
    """
    if source.at("spec", "namespaceSelector") == {}:
        return []
    selector = source.read(LabelSelector, "spec", "namespaceSelector")
    terms = [(key, "In", {value}) for key, value in selector.match_labels.items()]
    terms += [(each.key, each.operator, set(each.values)) for each in selector.match_expressions]
    named = [values for key, operator, values in terms if (key, operator) == (NAMESPACE_NAME, "In")]
    allowed = sorted(set.intersection(*named)) if named else []
    if not allowed:
        migration.note(source, "admits only some namespaces, or none; every namespace may use the new queue")
    elif others := sorted(admitted.difference(allowed)):
        migration.note(source, f"has admitted Workloads of {', '.join(others)}, which its namespaceSelector excludes; "
                       "every namespace may use the new queue until you set allowedNamespaces")  # fmt: skip
        return []
    elif len(named) < len(terms):
        migration.note(source, "only the names in its namespaceSelector are carried over; "
                       f"all of {', '.join(allowed)} may use the new queue")  # fmt: skip
    return allowed


def _exempt_from_pod_limits(exempt: set[tree.Node], ordered: Sequence[tree.Node], migration: Migration) -> None:
    """Make sure that no cohort's limit on pods applies to the `exempt` queues, which had no pod quota in Kueue.

    Kueue does not count the pods of such a ClusterQueue, but a capability covers all queues below it. So the cohort's
    limit is removed, and set on each member that does have a pod quota.
    """
    for node in reversed(ordered):
        if node in exempt and node.parent is not None:
            exempt.add(node.parent)
    for node in ordered:
        if node in exempt and (most := node.capability.pop(PODS, None)) is not None:
            for child in node.children:
                if PODS in child.deserved:
                    child.capability[PODS] = min(most, child.capability.get(PODS, most))
            migration.note(node.origin, f"its limit of {most} pods applies separately to each member with a quota of "
                           "pods, because other members have none")  # fmt: skip


def _types(
    specs: Mapping[tree.Node, _Spec], flavors: FlavorTypes, migration: Migration
) -> dict[tree.Node, dict[str, _Types]]:
    """Decide which GPU resources get their quotas by GPU type, for each tree of queues.

    Return the resource names of the types, by the tree's top queue and by resource. A resource is split by type only if
    each of its flavors in that tree has a single known type. Otherwise a limit on one type would also restrict the jobs
    of a flavor that spans several types.
    """
    used: dict[str, dict[tree.Node, dict[str, str]]] = {}  # the type by resource, top and flavor
    for node, spec in specs.items():
        for flavor, quota in spec.quotas:
            if is_gpu(quota.name):
                used.setdefault(quota.name, {}).setdefault(node.top, {})[flavor] = flavors.type_of(quota.name, flavor)
    found: dict[tree.Node, dict[str, _Types]] = {node.top: {} for node in specs}
    for resource, trees in used.items():
        of_all = {flavor: each for types in trees.values() for flavor, each in types.items()}
        known = [typed_name(resource, [each]) for each in flavors.offered(resource).union(of_all.values()) if each]
        for top, types in trees.items():
            if len(known) > 1 and all(types.values()):
                found[top][resource] = _Types({name: typed_name(resource, [types[name]]) for name in types}, known)
        for flavor, gpu_type in sorted(of_all.items()):
            if not gpu_type and len(of_all) > 1:
                flavors.note_untyped(resource, flavor, migration)
    return found


def _take_quotas(
    source: Source, spec: _Spec, node: tree.Node, types: Mapping[str, _Types], migration: Migration
) -> Amounts:
    """Translate the quotas of a ClusterQueue or Cohort into the amounts of the new queue `node`.

    The flavors' quotas are added up, in total and by GPU type. Return the sum of the flavors' borrowing limits, by
    resource. A resource is left out, as unlimited, if some flavor has no borrowing limit for it.
    """
    borrowing: Amounts = {}
    unlimited = set(types) if source.kind == "Cohort" else set()  # its members may have types that it does not limit
    summed: dict[str, list[str]] = {}
    for flavor, quota in spec.quotas:
        names, where = [quota.name], f"{source}: {quota.name}"
        names += [types[quota.name].of_flavor[flavor]] if quota.name in types else []
        summed.setdefault(names[-1], []).append(flavor)
        nominal = amount(quota.nominal_quota, f"{where} nominalQuota")
        node.deserved = tree.total([node.deserved, dict.fromkeys(names, nominal)])
        if quota.lending_limit is not None:
            kept = max(nominal - amount(quota.lending_limit, f"{where} lendingLimit"), Fraction())
            node.guarantee = tree.total([node.guarantee, dict.fromkeys(names, kept)])
        if quota.borrowing_limit is None:
            unlimited.update(names)
        else:
            limit = amount(quota.borrowing_limit, f"{where} borrowingLimit")
            borrowing = tree.total([borrowing, dict.fromkeys(names, limit)])
    if source.kind == "ClusterQueue":  # it can use only the flavors that it lists
        known = [name for resource, each in types.items() if resource in node.deserved for name in each.known]
        node.capability = {name: Fraction() for name in known if name not in node.deserved}
    _note_sums(source, summed, migration)
    return {name: limit for name, limit in borrowing.items() if name not in unlimited}


def _note_sums(source: Source, flavors_by_resource: Mapping[str, list[str]], migration: Migration) -> None:
    resources: dict[str, list[str]] = {}
    for name, flavors in flavors_by_resource.items():
        if len(flavors) > 1:
            resources.setdefault(", ".join(flavors), []).append(name)
    for listed, names in resources.items():
        migration.note(source, f"the quotas of the flavors {listed} are added up for {', '.join(names)}; a job may use "
                       "the sum on any")  # fmt: skip


def _note_policies(source: Source, spec: _Spec, preempt: bool, reclaim: bool, migration: Migration) -> None:
    within, across = spec.preemption.within_cluster_queue, spec.preemption.reclaim_within_cohort
    if preempt and within != "LowerPriority":
        migration.note(source, f"withinClusterQueue is {within}; it will preempt lower priorities, like every queue")
    if reclaim and spec.above and across != "Any":
        migration.note(source, f"reclaimWithinCohort is {across}; it will reclaim its quota from any priority")
    if source.at("spec", "preemption", "borrowWithinCohort", "policy") not in (None, "Never"):
        migration.note(source, "borrowWithinCohort is not carried over: a queue evicts only up to what it deserves")
    if spec.queueing_strategy == "StrictFIFO":
        migration.note(source, "StrictFIFO is not carried over: later jobs pass one that does not fit, until the "
                       "plugin reservation holds nodes for it")  # fmt: skip
    if spec.stop_policy != "None":
        migration.note(source, f"stopPolicy is {spec.stop_policy}, but the new queue is open; close it")


def _note_the_rest(sources: Sequence[Source], migration: Migration) -> None:
    for source in of_kind(sources, GROUP, "ResourceFlavor"):
        if source.at("spec", "nodeLabels") or source.at("spec", "tolerations"):
            migration.note(source, "its node labels and tolerations are no longer added; put them in the pod templates")
    for source in sources:
        if source.group == GROUP and source.kind in _OTHER_KINDS:
            migration.note(source, _OTHER_KINDS[source.kind])
    migration.note_unknown(sources, GROUP, [*_READ_KINDS, *_OTHER_KINDS])
    migration.note_kinds(
        _managed_kinds(sources),
        f"remove the label {QUEUE_LABEL} and any suspend field; in each pod template set schedulerName: volcano and "
        f"the annotations {QUEUE_NAME} and {GROUP_MIN_MEMBER}",
    )
    migration.note("all jobs", "a waiting batch/v1 Job has Pending pods instead of being suspended, and a preempted "
                   "one needs a podFailurePolicy that ignores DisruptionTarget")  # fmt: skip
    migration.note("all queues", "a resource without a quota is unlimited, where Kueue would not admit the job")


def _managed_kinds(sources: Sequence[Source]) -> list[str]:
    """Return the kind of each object that Kueue manages, with one entry for each object.

    These are the objects that have Kueue's queue label or own a Kueue Workload. Pods that own a Workload together with
    their StatefulSet or LeaderWorkerSet are not counted as owners.
    """
    managed = {source[:4] for source in sources if source.at("metadata", "labels", QUEUE_LABEL)}
    for workload in of_kind(sources, GROUP, "Workload"):
        owners = workload.read(_Metadata, "metadata").owner_references
        for owner in [each for each in owners if each.kind != "Pod"] or owners:
            managed.add((owner.api_version.rpartition("/")[0], owner.kind, workload.namespace, owner.name))
    return [kind for group, kind, _, _ in managed if group != GROUP]
