"""Builds the specs of request pods.

A request pod is a stand-in that never runs, and exists only so that an autoscaler adds a node for a user's pod. It
copies only the user's pod's requests and scheduling constraints.
"""

from typing import TYPE_CHECKING, Any, Final

from vcsched.kube.keys import GPU_PRODUCT, HOSTNAME, NODE_REQUEST, PODS
from vcsched.kube.objects.base import REQUIRED
from vcsched.model.amounts.resources import quantities
from vcsched.model.rules.node_affinity import rule_of
from vcsched.model.rules.selectors import DOES_NOT_EXIST, IN, Requirement, requirement
from vcsched.model.rules.volumes.reach import NEWER
from vcsched.policies.autoscaler.request_pods import NodeRequest, label_of
from vcsched.resources.volumes.storage import Storage

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task

IMAGE: Final = "vcsched.invalid/node-request"
_RESTRICTED: Final = {
    "allowPrivilegeEscalation": False,
    "runAsNonRoot": True,
    "capabilities": {"drop": ["ALL"]},
    "seccompProfile": {"type": "RuntimeDefault"},
}


def can_be_requested(task: Task) -> bool:
    """Return whether a request pod can ask an autoscaler for a node in place of this pod.

    It cannot if the pod has ResourceClaims, or if its node affinity requires nodes by name.
    """
    terms = rule_of(task.form).terms
    return task.devices is None and (terms is None or any(not term.names for term in terms))


def terms_of(ssn: Session, task: Task) -> list[list[Requirement]]:
    """Return the node selector terms (ORed) from a pod's selector, node affinity and bound volumes."""
    rule = rule_of(task.form)
    always = list(rule.selector)
    for claim in task.volume_claims:
        if (volume := ssn.part(Storage).volumes.get(claim.volume_name)) is not None:
            always += [Requirement(NEWER.get(key, key), IN, values) for key, values in volume.reach.zones]
            if volume.reach.rule is not None and volume.reach.rule.terms:
                always += volume.reach.rule.terms[0].labels
    return [always] if rule.terms is None else [[*always, *term.labels] for term in rule.terms if not term.names]


def request_for(
    ssn: Session, job: Job, task: Task, further: list[Requirement], *, or_untyped: bool = False
) -> NodeRequest:
    """Return a request pod, which asks an autoscaler for a node that can run `task` and meets the label requirements in
    `further`.

    With `or_untyped`, a node that has no GPU type label is accepted too, even if `further` requires a type.
    """
    untyped = [each for each in further if each.key != GPU_PRODUCT] + [requirement(GPU_PRODUCT, DOES_NOT_EXIST)]
    amounts = quantities({name: n for name, n in task.form.as_asked().request.by_name.items() if n and name != PODS})
    affinity: dict[str, Any] = {}
    choices = [further, untyped] if or_untyped else [further]
    if all(terms := [term + each for each in choices for term in terms_of(ssn, task)]):
        affinity["nodeAffinity"] = {REQUIRED: {"nodeSelectorTerms": [_term(term) for term in terms]}}
    if ssn.one_per_node(task):
        siblings = {"matchLabels": {NODE_REQUEST: label_of(job)}}
        affinity["podAntiAffinity"] = {REQUIRED: [{"labelSelector": siblings, "topologyKey": HOSTNAME}]}
    resources = {"requests": amounts, "limits": amounts}
    spec = {
        "automountServiceAccountToken": False,
        "containers": [{"name": "request", "image": IMAGE, "resources": resources, "securityContext": _RESTRICTED}],
        "affinity": affinity,
        "tolerations": [
            {"key": each.key, "operator": each.operator or "Equal", "value": each.value, "effect": each.effect}
            for each in task.form.spec.tolerations
        ],
    }
    return NodeRequest(task, spec)


def _term(parts: list[Requirement]) -> dict[str, Any]:
    return {"matchExpressions": [{"key": p.key, "operator": p.operator, "values": list(p.values)} for p in parts]}
