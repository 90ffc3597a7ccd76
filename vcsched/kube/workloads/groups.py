"""Derives gangs from Kubernetes' own pod groups (`scheduling.k8s.io`) and from the PodGroup of scheduler-plugins.

All released API versions are supported (spec 10 §2, §7).
"""

from vcsched.kube import keys
from vcsched.kube.objects.pod import PodCondition
from vcsched.kube.workloads.outline import Obj, Outline, PodSet, at, count, items, mapping, text


def scheduled_condition(api_version: str) -> str:
    """Return the type of the condition that says whether a PodGroup of this version was scheduled."""
    return keys.OLD_GROUP_SCHEDULED if api_version.endswith("/v1alpha2") else keys.GROUP_SCHEDULED


def workload(obj: Obj) -> Outline:
    """Return the outline of a Workload of Kubernetes 1.35.

    Each entry of `spec.podGroups` is a separate gang. The outline stores the entries as roles.
    """
    groups = items(obj, "spec.podGroups")
    return Outline([PodSet(text(each, "name"), count(each, "policy.gang.minCount", 1), {}) for each in groups])


def pod_group(obj: Obj) -> Outline:
    """Read a PodGroup of Kubernetes 1.36 and later."""
    outline = _group(obj, count(obj, "spec.schedulingPolicy.gang.minCount", 1))
    if items(obj, "spec.resourceClaims"):
        outline.fields["flaw"] = "spec.resourceClaims is not supported; name one ResourceClaim in the pods instead"
    outline.fields["conditions"] = tuple(
        PodCondition(**{name: text(each, name) for name in ("type", "status", "reason", "message")})  # type: ignore[arg-type]
        for each in items(obj, "status.conditions")
    )
    return outline


def composite(obj: Obj) -> Outline:
    """Return the outline of a CompositePodGroup. Its minimum counts child groups, and is 0 if they need not start
    together.
    """
    return _group(obj, count(obj, "spec.schedulingPolicy.gang.minGroupCount", 0))


def _group(obj: Obj, minimum: int) -> Outline:
    spec = mapping(obj, "spec")
    mode = spec.get("disruptionMode")
    unknown = [name for name in mapping(spec, "schedulingPolicy") if name not in ("gang", "basic")]
    levels = items(spec, "schedulingConstraints.topology")
    topology = levels[0] if levels else {}
    read = [f"spec.schedulingPolicy.{name}" for name in mapping(spec, "schedulingPolicy")]  # see `note`
    return Outline(
        minimum=minimum,
        priority_class=text(spec, "priorityClassName"),
        annotations={keys.TOPOLOGY_REQUIRED: text(topology, "key")},
        read=(*read, "spec.schedulingConstraints.topology") if len(levels) == 1 else tuple(read),
        fields={
            "parent": text(spec, "parentCompositePodGroupName"),
            "is_evicted_whole": mode == "PodGroup" or at(mode, "all") is not None,
            "never_preempts": spec.get("preemptionPolicy") == "Never",
            "note": f"policy {unknown[0]} is not known to this version; it counts as basic" if unknown else "",
        },
    )


def plugins_group(obj: Obj) -> Outline:
    """Return the outline of a PodGroup of scheduler-plugins.

    `scheduleTimeoutSeconds` is ignored. It limits how long an incomplete gang holds nodes, and in vcsched such a gang
    holds none.
    """
    asked = {name: str(amount) for name, amount in mapping(obj, "spec.minResources").items()}
    return Outline(minimum=max(1, count(obj, "spec.minMember", 0)), fields={"min_resources": asked or None})
