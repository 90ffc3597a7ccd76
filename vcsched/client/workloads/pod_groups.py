"""The kinds of job that do not own their pods: PodGroups, and groups of pods that share a Kueue or Spark label."""

from vcsched.kube import keys
from vcsched.kube.objects import KINDS, PodGroup
from vcsched.kube.workloads import kinds
from vcsched.kube.workloads.outline import Obj, mapping, text

_VOLCANO = kinds.Source("podgroup", "PodGroup", KINDS[PodGroup].group, (KINDS[PodGroup].version,), "podgroups")
POD_GROUPS = (_VOLCANO, *(each._replace(name="podgroup") for each in (kinds.POD_GROUP, kinds.PLUGINS_GROUP)))
LABELLED = tuple(
    kinds.Source("pods", "group of pods", "", ("v1",), "pods", label=label)
    for label in (keys.KUEUE_GROUP, keys.SPARK_SELECTOR)
)
GROUPS = (*POD_GROUPS, *LABELLED)


def group_name(source: kinds.Source, pod: Obj) -> str | None:
    """Return the name of the group that a pod belongs to, or None if the pod names none.

    `source` is the kind of group, one of `GROUPS`.
    """
    labels = mapping(pod, "metadata.labels")
    if source.label:
        return labels.get(source.label)
    if source is _VOLCANO:
        return mapping(pod, "metadata.annotations").get(keys.GROUP_NAME)
    if source.group == kinds.POD_GROUP.group:
        return text(pod, "spec.schedulingGroup.podGroupName")
    return labels.get(keys.PLUGINS_GROUP) or labels.get(keys.OLD_PLUGINS_GROUP)
