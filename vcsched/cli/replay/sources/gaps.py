"""Turns derived gangs into PodGroups, and finds what a dump or recording lacks for a faithful replay."""

from collections.abc import Iterator, Mapping

from msgspec.structs import replace

from vcsched.cli.replay.workload import Workload
from vcsched.kube.keys import GROUP_NAME, TASK_SPEC
from vcsched.kube.link import Upsert
from vcsched.kube.objects import HyperNode, Object, Pod, PodGroup, PodGroupStatus, ResourceClaim, ResourceClaimTemplate
from vcsched.kube.workloads.kinds import PLUGINS_GROUP


def as_podgroup(group: PodGroup, members: list[Pod], roles: Mapping[str, str]) -> Iterator[Object]:
    """Yield a Volcano PodGroup that replaces a derived gang, and the gang's pods as members of that PodGroup.

    `roles` has the role names by pod uid. The PodGroup's name includes a uid, because a workload may be created again
    under the same name.
    """
    name = f"{group.metadata.name.replace(':', '-')}-{group.metadata.uid}"
    spec = replace(group.spec, min_member=min(group.spec.min_member, len(members)))
    if not group.metadata.name.startswith(f"{PLUGINS_GROUP.name}:"):  # only this kind waits for admission
        spec = replace(spec, min_resources=None)
    yield PodGroup(metadata=replace(group.metadata, name=name), spec=spec, status=PodGroupStatus())
    for pod in members:
        marks = pod.metadata.annotations | {GROUP_NAME: name}
        if role := roles.get(pod.metadata.uid):
            marks[TASK_SPEC] = role
        yield replace(pod, metadata=replace(pod.metadata, annotations=marks))


def with_gaps_noted(workload: Workload) -> Workload:
    """Return a replay's workload with notes for the user on what its source lacks: ResourceClaims or HyperNodes.

    References to missing ResourceClaims are removed from the pods, so that those pods can still start.
    """
    objects = [*workload.cluster, *(each.news.obj for each in workload.changes if isinstance(each.news, Upsert))]
    kinds = (ResourceClaim, ResourceClaimTemplate)
    known = {(type(obj), obj.metadata.namespace, obj.metadata.name) for obj in objects if isinstance(obj, kinds)}

    def resolved(pod: Pod) -> Pod:
        claims = tuple(
            each
            for each in pod.spec.resource_claims
            if (ResourceClaim, pod.metadata.namespace, each.resource_claim_name) in known
            or (ResourceClaimTemplate, pod.metadata.namespace, each.resource_claim_template_name) in known
        )
        return (
            pod if claims == pod.spec.resource_claims else replace(pod, spec=replace(pod.spec, resource_claims=claims))
        )

    arrivals, notes = [], []
    for arrival in workload.arrivals:
        has_claims = any(pod.spec.resource_claims for pod in arrival.pods)
        arrivals.append(arrival._replace(pods=tuple(map(resolved, arrival.pods))) if has_claims else arrival)
    if count := sum(old is not new and old != new for old, new in zip(workload.arrivals, arrivals, strict=True)):
        notes.append(f"it lacks the resource claims of {count:,} of its jobs, which are replayed without these devices")
    count = sum(each.group is not None and each.group.spec.network_topology is not None for each in arrivals)
    if count and not any(isinstance(obj, HyperNode) for obj in objects):
        notes.append(
            f"it has no HyperNodes; {count:,} of its jobs have a networkTopology, which needs configured levels"
        )
    return workload._replace(arrivals=arrivals, notes=(*workload.notes, *(f"{workload.name}: {n}" for n in notes)))
