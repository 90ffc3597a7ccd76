"""The `podFailurePolicy` of a Job: what a failed pod means for the Job."""

from vcsched.simulator.storage.store import Obj

COUNT, IGNORE, FAIL_JOB, FAIL_INDEX = "Count", "Ignore", "FailJob", "FailIndex"


def action_for(spec: Obj, pod: Obj) -> str:
    """Return the action of the first rule of a Job's spec that matches the failed pod, or else `COUNT`."""
    for rule in (spec.get("podFailurePolicy") or {}).get("rules") or ():
        if rule.get("onExitCodes"):
            matches = _has_exit_code(pod["status"], rule["onExitCodes"])
        else:
            matches = _has_condition(pod["status"], rule.get("onPodConditions") or [])
        if matches:
            return str(rule["action"])
    return COUNT


def _has_exit_code(status: Obj, wanted: Obj) -> bool:
    for container in (*(status.get("containerStatuses") or ()), *(status.get("initContainerStatuses") or ())):
        code = container.get("state", {}).get("terminated", {}).get("exitCode")
        is_meant = wanted.get("containerName") in (None, container["name"])
        if code and is_meant and (code in wanted["values"]) == (wanted["operator"] == "In"):
            return True
    return False


def _has_condition(status: Obj, patterns: list[Obj]) -> bool:
    present = {(each.get("type"), each.get("status")) for each in status.get("conditions") or ()}
    return any((pattern["type"], pattern.get("status", "True")) in present for pattern in patterns)
