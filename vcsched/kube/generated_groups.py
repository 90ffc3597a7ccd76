"""The names, `podgroup-<uid>`, of the PodGroups that vcsched's or Volcano's PodGroup controller creates for pods."""

from vcsched.kube.objects import ObjectMeta

_PREFIX = "podgroup-"
SCALED_OWNERS = ("ReplicaSet", "StatefulSet")
"""The kinds of owners whose generated PodGroup the PodGroup controller updates whenever a new pod appears.

The controller annotates the new pod with the PodGroup's name only after that update.
"""


def generated_name(uid: str) -> str:
    """Return the name of the PodGroup for the pod or owner with this uid."""
    return _PREFIX + uid


def is_generated(group: str, meta: ObjectMeta) -> bool:
    """Return whether the PodGroup name `group` was generated from the uid of the object `meta`, or from the uid of one
    of the object's owners.
    """
    uid = group.removeprefix(_PREFIX)
    return uid != group and (uid == meta.uid or any(owner.uid == uid for owner in meta.owner_references))
