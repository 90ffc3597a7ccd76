"""Keeps the minimum run time of a generated PodGroup equal to that of its owner."""

from vcsched.controllers.objects import Obj, annotations_of, merge_patch, picked
from vcsched.kube import keys

_KEYS = (keys.MIN_RUNTIME, keys.INHERITED_MIN_RUNTIME)


def inherited(owner: Obj | None) -> dict[str, str]:
    """Return the annotations that give a PodGroup the minimum run time of its owner."""
    text = annotations_of(owner).get(keys.MIN_RUNTIME)
    return {} if text is None else dict.fromkeys(_KEYS, text)


def changes(group: Obj, owner: Obj) -> Obj:
    """Return the merge patch that gives a PodGroup its owner's minimum run time.

    If the owner has no minimum run time, a value that was set directly on the PodGroup is kept.
    """
    old, new = picked(annotations_of(group), _KEYS), inherited(owner)
    if old == new or (not new and old.get(keys.MIN_RUNTIME) != old.get(keys.INHERITED_MIN_RUNTIME)):
        return {}
    return {"metadata": {"annotations": merge_patch(old, new)}}
