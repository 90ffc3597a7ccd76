"""Decides which NamespaceQueues may be used (spec 12).

The cluster Queue above a NamespaceQueue must allow the NamespaceQueue's namespace. The capability, guarantee and
deserved amounts of a NamespaceQueue must also fit within those of its ancestors. In the cluster state, a NamespaceQueue
is a queue named `<namespace>/<name>`. The name of a cluster Queue cannot have a slash, so the names never collide.
"""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Final, NamedTuple

from vcsched.model.amounts import resources
from vcsched.model.amounts.quantity import QuantityError
from vcsched.model.queue import ROOT, lineage

if TYPE_CHECKING:
    from vcsched.kube.objects import NamespaceQueue, QueueSpec
    from vcsched.model.queue import Queue

MAX_DEPTH: Final = 5
_CLUSTER: Final = "cluster/"
_OWN_NAMESPACE: Final = "namespace/"


class Verdict(NamedTuple):
    """Whether a NamespaceQueue may be used.

    - `top`: the cluster Queue above the NamespaceQueue, or "" if there is none.
    - `reason`: why the NamespaceQueue is not ready, or "" if it is ready.
    - `message`: what to change to make it ready.
    """

    top: str
    is_authorized: bool
    reason: str = ""
    message: str = ""


def queue_name(reference: str, namespace: str) -> str:
    """Convert the queue `reference` of a job in `namespace` to the queue's name in the cluster state.

    For example, `namespace/gpus` becomes `<the job's namespace>/gpus`. A name without a slash means a cluster Queue,
    and is returned unchanged. The result is never a NamespaceQueue of another namespace.
    """
    if "/" not in reference or reference.startswith(f"{namespace}/"):
        return reference
    return f"{namespace}/{reference.removeprefix(_OWN_NAMESPACE)}"


def parent_name(obj: NamespaceQueue) -> str:
    """Return the name of a NamespaceQueue's parent in the cluster state."""
    parent = obj.spec.parent or f"{_CLUSTER}default"
    name = parent.removeprefix(_CLUSTER)
    return name if parent.startswith(_CLUSTER) and "/" not in name else f"{obj.metadata.namespace}/{parent}"


def judge(objects: Mapping[str, NamespaceQueue], queues: Mapping[str, Queue], has_tree: bool) -> dict[str, Verdict]:
    """Decide for each NamespaceQueue whether it is authorized and ready.

    If siblings together ask for more than their parent has, the older siblings get precedence. `has_tree` says that the
    capacity plugin is enabled with a hierarchy, and that the proportion plugin is not enabled.
    """
    chains = {key: _ancestors(key, objects) for key in objects}
    verdicts: dict[str, Verdict] = {}
    promised: dict[tuple[str, str, str], float] = {}  # (parent, field, resource) -> sum of its ready children
    for _, _, key in sorted(
        [(len(chains[key]), str(obj.metadata.creation_timestamp), key) for key, obj in objects.items()]
    ):
        obj, chain = objects[key], chains[key]
        verdict = _authorized(obj, chain[-1], objects, queues)
        if not verdict.reason:
            above = [objects[name].spec for name in chain[:-1]]
            above += [each.obj.spec for each in lineage(queues.get(verdict.top), queues)]
            reason, message = "", ""
            if not has_tree:
                reason, message = (
                    "PluginUnsupported",
                    "it needs the plugin capacity with enableHierarchy, and no proportion",
                )
            elif len(chain) > MAX_DEPTH:
                reason, message = "TooDeep", f"NamespaceQueues may be nested {MAX_DEPTH} deep; change spec.parent"
            elif len(chain) > 1 and verdicts[chain[0]].reason:
                reason, message = "ParentNotReady", f"its parent {chain[0]} is not ready: {verdicts[chain[0]].message}"
            elif message := _excess(obj.spec, chain[0], above, promised):
                reason = "InvalidResources"
            verdict = Verdict(verdict.top, True, reason, message)
        verdicts[key] = verdict
    return verdicts


def _ancestors(key: str, objects: Mapping[str, NamespaceQueue]) -> list[str]:
    """Return the names of a NamespaceQueue's ancestors, nearest first.

    The list ends with the first name that is not a NamespaceQueue, or that closes a cycle.
    """
    chain, seen = [parent_name(objects[key])], {key}
    while chain[-1] in objects and chain[-1] not in seen:
        seen.add(chain[-1])
        chain.append(parent_name(objects[chain[-1]]))
    return chain


def _authorized(
    obj: NamespaceQueue, top: str, objects: Mapping[str, NamespaceQueue], queues: Mapping[str, Queue]
) -> Verdict:
    namespace = obj.metadata.namespace
    if top in objects:
        return Verdict("", False, "HierarchyCycle", f"queue {top} is its own ancestor; change its spec.parent")
    if top == ROOT:
        return Verdict("", False, "InvalidParent", "cluster/root takes no NamespaceQueues; name a Queue below it")
    if "/" in top or top not in queues:
        return Verdict("", False, "ParentNotFound", f"queue {top} does not exist; create it or change spec.parent")
    if not {namespace, "*"}.intersection(queues[top].obj.spec.allowed_namespaces):
        message = f"Queue {top} does not allow namespace {namespace}; add it to that Queue's spec.allowedNamespaces"
        return Verdict(top, False, "NamespaceNotAllowed", message)
    return Verdict(top, True)


def _excess(spec: QueueSpec, parent: str, above: list[QueueSpec], promised: dict[tuple[str, str, str], float]) -> str:
    """Return a message if a NamespaceQueue's `spec` asks for more than its ancestors allow; otherwise "".

    `above` has the specs of the ancestors, nearest first. `promised` has the guarantee and deserved amounts that each
    parent has already given to its children, by (parent, field, resource). If the spec fits, its amounts are added to
    `promised`.
    """
    try:
        capability = resources.amounts(spec.capability)
        shares = {"guarantee": resources.amounts(spec.guarantee.resource), "deserved": resources.amounts(spec.deserved)}
        limits = {
            "guarantee": resources.amounts(above[0].guarantee.resource),
            "deserved": resources.amounts(above[0].deserved),
        }
        inherited = {name: most for each in above[::-1] for name, most in resources.amounts(each.capability).items()}
    except QuantityError as error:
        return f"an amount of it or of a queue above it cannot be read: {error}"
    for name, amount in capability.items():
        if amount > inherited.get(name, amount):
            return f"spec.capability of {name} exceeds the {resources.human(name, inherited[name])} above it; lower it"
    sums: dict[tuple[str, str, str], float] = {}
    for field, amounts in shares.items():
        for name, amount in amounts.items():
            taken = promised.get((parent, field, name), 0.0)
            if amount < 0:
                return f"spec.{field} of {name} is negative; write 0 or more"
            if name in limits[field] and taken + amount > limits[field][name]:
                left = resources.human(name, limits[field][name] - taken)
                return f"spec.{field} of {name} exceeds the {left} that queue {parent} has left for it; lower it"
            sums[parent, field, name] = taken + amount
    promised.update(sums)
    return ""
