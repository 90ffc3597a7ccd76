"""What `pods/NAME/binding` does: give a pod its node, once."""

from vcsched.simulator.storage.admission import condition, set_condition
from vcsched.simulator.storage.errors import ApiError, conflict
from vcsched.simulator.storage.preconditions import check_uid
from vcsched.simulator.storage.store import Obj


def bound(pod: Obj, binding: Obj, now: str) -> Obj:
    """Return a copy of a pod, with the node and the annotations from `binding`.

    Raises ApiError if the pod cannot be bound.
    """
    was, spec, asked = pod["metadata"], pod["spec"], binding.get("metadata") or {}
    name = was["name"]
    check_uid("pods/binding", "", name, was, asked.get("uid"))
    node = (binding.get("target") or {}).get("name")
    if not node:
        raise ApiError(422, f'Binding "{name}" is invalid: target.name: Required value')
    if "deletionTimestamp" in was:
        raise conflict("pods/binding", "", name, f"pod {name} is being deleted, cannot be assigned to a host")
    if spec.get("nodeName"):
        raise conflict("pods/binding", "", name, f"pod {name} is already assigned to node {spec['nodeName']!r}")
    if spec.get("schedulingGates"):
        raise conflict("pods/binding", "", name, f"pod {name} has non-empty .spec.schedulingGates")
    meta = dict(was)
    if overlay := asked.get("annotations"):
        meta["annotations"] = {**(was.get("annotations") or {}), **overlay}
    status = pod.get("status") or {}
    conditions = status.get("conditions")
    scheduled = condition("PodScheduled", "True", now)
    return {
        **pod,
        "metadata": meta,
        "spec": {**spec, "nodeName": node},
        "status": {**status, "conditions": set_condition(conditions, scheduled) if conditions else [scheduled]},
    }
