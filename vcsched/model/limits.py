"""Limits on the length of the lists in a pod or a PodGroup, such as its tolerations (docs/reference/limits.md).

The API server limits only the size of a whole object. But each constraint, label key and role makes a session slower.
So an object that exceeds a limit is refused with a reason, before anything is computed from it.
"""

from msgspec.structs import replace

from vcsched.kube.objects import Pod, PodGroup
from vcsched.kube.objects.affinity import NodeAffinity, PodAffinityTerm
from vcsched.kube.objects.base import LabelSelector
from vcsched.kube.objects.pod import PodSpec

LABELS = 16_384
OWNERS = 64
CONTAINERS = 256
PORTS = 2_048
VOLUMES = 512
GATES = 64
CLAIMS = 256
TOLERATIONS = 256
NODE_KEYS = 128  # each different label key costs a pass over all nodes
SPREAD_CONSTRAINTS = 32
POD_TERMS = 64
PREFERRED_POD_TERMS = 512  # only the heaviest of them are evaluated
NODE_TERMS = 256
NODE_REQUIREMENTS = 512
REQUIREMENTS = 512
VALUES = 20_000
ROLES = 1_024
POLICIES = 256

Size = tuple[str, int, int]
"""A list's name, its length and its limit."""


def pod_excess(pod: Pod) -> str:
    """Return a message that names a list in the pod that is longer than its limit; "" if there is none."""
    meta, spec = pod.metadata, pod.spec
    ports = 0
    for container in spec.containers + spec.init_containers:
        ports += len(container.ports)
    return (
        _excess("metadata.labels", len(meta.labels), LABELS)
        or _excess("metadata.ownerReferences", len(meta.owner_references), OWNERS)
        or _excess("spec.containers and initContainers", len(spec.containers) + len(spec.init_containers), CONTAINERS)
        or _excess("ports of all containers", ports, PORTS)
        or _excess("spec.volumes", len(spec.volumes), VOLUMES)
        or _excess("spec.schedulingGates", len(spec.scheduling_gates), GATES)
        or _excess("spec.resourceClaims", len(spec.resource_claims), CLAIMS)
        or _excess("spec.tolerations", len(spec.tolerations), TOLERATIONS)
        or _excess("spec.nodeSelector", len(spec.node_selector), NODE_KEYS)
        or (_first(_constraints(spec)) if spec.affinity is not None or spec.topology_spread_constraints else "")
    )


def without_constraints(pod: Pod) -> Pod:
    """Return a copy of the pod without its node selector, affinity, tolerations and spread constraints. A pod that will
    never be placed does not need them.
    """
    spec = replace(pod.spec, node_selector={}, affinity=None, tolerations=(), topology_spread_constraints=())
    return replace(pod, spec=spec)


def group_excess(group: PodGroup) -> str:
    """Return a message that names a list in the PodGroup that is longer than its limit; "" if there is none."""
    spec = group.spec
    excess = _excess("spec.minTaskMember", len(spec.min_task_member), ROLES)
    if excess or not spec.sub_group_policy:
        return excess
    selectors = [policy.label_selector for policy in spec.sub_group_policy]
    keys = sum([len(policy.match_label_keys) for policy in spec.sub_group_policy])
    sizes = [("spec.subGroupPolicy", len(selectors), POLICIES)]
    return _first(sizes + _selectors("spec.subGroupPolicy", selectors, keys, 0))


def _constraints(spec: PodSpec) -> list[Size]:
    spread, affinity = spec.topology_spread_constraints, spec.affinity
    sizes = [("spec.topologySpreadConstraints", len(spread), SPREAD_CONSTRAINTS)]
    keys = sum([len(constraint.match_label_keys) for constraint in spread])
    sizes += _selectors("spec.topologySpreadConstraints", [constraint.label_selector for constraint in spread], keys, 0)
    if affinity is None:
        return sizes
    if affinity.node_affinity is not None:
        sizes += _node_affinity(affinity.node_affinity)
    terms: list[PodAffinityTerm] = []
    required = 0
    for rules in (affinity.pod_affinity, affinity.pod_anti_affinity):
        if rules is not None:
            required += len(rules.required)
            terms += rules.required
            terms += [weighted.pod_affinity_term for weighted in rules.preferred]
    name = "spec.affinity.podAffinity and podAntiAffinity"
    selectors = [term.label_selector for term in terms] + [term.namespace_selector for term in terms]
    keys = sum([len(term.match_label_keys) + len(term.mismatch_label_keys) for term in terms])
    sizes.append((f"required terms of {name}", required, POD_TERMS))
    sizes.append((f"preferred terms of {name}", len(terms) - required, PREFERRED_POD_TERMS))
    return sizes + _selectors(name, selectors, keys, sum([len(term.namespaces) for term in terms]))


def _node_affinity(affinity: NodeAffinity) -> list[Size]:
    terms = [weighted.preference for weighted in affinity.preferred]
    if affinity.required is not None:
        terms += affinity.required.node_selector_terms
    requirements = [each for term in terms for each in term.match_expressions + term.match_fields]
    return [
        ("terms of spec.affinity.nodeAffinity", len(terms), NODE_TERMS),
        ("expressions of spec.affinity.nodeAffinity", len(requirements), NODE_REQUIREMENTS),
        ("different keys of spec.affinity.nodeAffinity", len({each.key for each in requirements}), NODE_KEYS),
        ("values of spec.affinity.nodeAffinity", sum([len(each.values) for each in requirements]), VALUES),
    ]


def _selectors(name: str, selectors: list[LabelSelector | None], keys: int, values: int) -> list[Size]:
    """Count the keys and the values in label selectors, starting from the counts `keys` and `values`.

    Return (description, count, limit) once for the keys and once for the values.
    """
    for selector in selectors:
        if selector is not None:
            keys += len(selector.match_labels) + len(selector.match_expressions)
            values += sum([len(expression.values) for expression in selector.match_expressions])
    return [(f"keys of {name}", keys, REQUIREMENTS), (f"values of {name}", values, VALUES)]


def _first(sizes: list[Size]) -> str:
    for name, length, limit in sizes:
        if length > limit:
            return _excess(name, length, limit)
    return ""


def _excess(name: str, length: int, limit: int) -> str:
    return f"{name}: {length:,} entries, but at most {limit:,} are supported" if length > limit else ""
