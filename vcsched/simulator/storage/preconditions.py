"""Checks the preconditions of a write: the name, uid and version must be those of the stored object.

This is the optimistic concurrency of Kubernetes: a client with an old version gets an error and reads again.
"""

from vcsched.simulator.storage.errors import ApiError, conflict
from vcsched.simulator.storage.resources import Resource
from vcsched.simulator.storage.store import Obj

_MODIFIED = "the object has been modified; please apply your changes to the latest version and try again"
_NEEDS_VERSION = {"leases.coordination.k8s.io"}


def check_uid(plural: str, group: str, name: str, was: Obj, uid: str | None) -> None:
    """Raise ApiError 409 if `uid` is given and differs from the uid in `was`, the stored object's metadata."""
    if uid and uid != was["uid"]:
        why = f"Precondition failed: UID in precondition: {uid}, UID in object meta: {was['uid']}"
        raise conflict(plural, group, name, why)


def check_update(resource: Resource, was: Obj, given: Obj, *, patch: bool) -> None:
    """Raise ApiError unless an update has the same name, uid and resourceVersion as the stored object.

    `given` is the update's metadata, and `was` is the stored metadata.
    """
    name = was["name"]
    if given.get("name", name) != name:
        raise ApiError(400, f"the name of the object ({given['name']}) does not match the name on the URL ({name})")
    check_uid(resource.plural, resource.group, name, was, given.get("uid"))
    version = given.get("resourceVersion", "")
    if version and version != was["resourceVersion"]:
        raise conflict(resource.plural, resource.group, name, _MODIFIED)
    if not version and not patch and (resource.columns is not None or resource.table in _NEEDS_VERSION):
        raise ApiError(
            422,
            f'{resource.kind} "{name}" is invalid: metadata.resourceVersion: Invalid value: 0x0: '
            "must be specified for an update",
        )


def check_delete(resource: Resource, was: Obj, wanted: Obj) -> None:
    """Raise ApiError 409 if the stored object does not meet the preconditions of a deletion.

    `wanted` has the preconditions, and `was` is the stored metadata.
    """
    check_uid(resource.plural, resource.group, was["name"], was, wanted.get("uid"))
    version = wanted.get("resourceVersion")
    if version and version != was["resourceVersion"]:
        why = f"ResourceVersion in precondition: {version}, ResourceVersion in object meta: {was['resourceVersion']}"
        raise conflict(resource.plural, resource.group, was["name"], f"Precondition failed: {why}")
