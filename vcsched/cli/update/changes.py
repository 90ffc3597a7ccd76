"""Where each kind of job states its queue, priority and time limit, and which of these fields may be patched."""

import copy
import time
from typing import NamedTuple

import click

from vcsched.cli.text.durations import whole_seconds
from vcsched.client.errors import Error
from vcsched.client.workloads.finding import VCJOB, Found
from vcsched.client.workloads.pod_groups import POD_GROUPS
from vcsched.conf.duration import short_duration
from vcsched.kube import keys
from vcsched.kube.workloads.kinds import JOB
from vcsched.kube.workloads.outline import Obj, at, items, mapping
from vcsched.kube.workloads.owners import deadline_of

POD_GROUP = POD_GROUPS[0]
_LIMIT = "activeDeadlineSeconds"
_MUTABLE = {JOB: {_LIMIT}, VCJOB: {"priorityClassName"}, POD_GROUP: {"queue", "priorityClassName"}}
SOURCES = tuple(_MUTABLE)


class TimeChange(NamedTuple):
    """The value of `update --time`: a new time limit, or a change to the current one.

    `sign` is "" for a new limit, and "+" or "-" for a change, as in Slurm's `scontrol update`.
    """

    sign: str
    seconds: int

    def applied_to(self, limit_s: int | None) -> int:
        """Return the new limit. Raises `Error`."""
        if not self.sign:
            return self.seconds
        change = self.sign + short_duration(self.seconds, with_days=True)
        if not limit_s:
            raise Error(f"it has no time limit to change by {change}; give --time without a sign")
        new_s = limit_s + self.seconds if self.sign == "+" else limit_s - self.seconds
        if new_s <= 0:
            raise Error(
                f"its time limit is {short_duration(limit_s, with_days=True)}, "
                f"so {change} leaves no time; subtract less"
            )
        return new_s


def time_change(_: click.Context, __: click.Parameter, text: str) -> TimeChange | None:
    """Read a duration that may have a sign."""
    sign = text[0] if text.startswith(("+", "-")) and text[1:2] not in ("", "+") else ""
    return TimeChange(sign, whole_seconds(text.removeprefix(sign))) if text else None


def changed(found: Found, old: Obj, given: Obj) -> Obj:
    """Return a copy of the job manifest `old` with the queue, priority and time limit in the options `given`.

    Raises `Error` if the job cannot take the change.
    """
    new = copy.deepcopy(old)
    if found.source is JOB:
        _change_job(new, given, mapping(found.obj, "status"))
        return new
    for field, option in ("queue", "queue"), ("priorityClassName", "priority_class"):
        if given[option]:
            new["spec"][field] = given[option]
    if given["time"]:
        if found.source is POD_GROUP:
            raise Error(f"a PodGroup has no time limit; update its Job, or set {_LIMIT} on its pods")
        for template in templates(new):
            _limit(template, given["time"])
    return new


def summary(found: Found, old: Obj, new: Obj) -> str:
    """Return the old and the new value of each setting that differs between two manifests."""
    before, after = _settings(found, old), _settings(found, new)
    return ", ".join(f"{name} {before[name] or 'unset'} -> {now}" for name, now in after.items() if now != before[name])


def _settings(found: Found, job: Obj) -> dict[str, str | None]:
    """Return the queue, priority class and time limit of a manifest.

    For a vcjob, the different limits of its tasks are joined by slashes.
    """
    spec, pods = job["spec"], [each["spec"] for each in templates(job)]
    queue, priority = spec.get("queue"), spec.get("priorityClassName")
    if found.source is JOB:
        own, of_pods = (mapping(each, "metadata.annotations").get(keys.QUEUE_NAME) for each in (job, spec["template"]))
        queue, priority = of_pods or own, pods[0].get("priorityClassName")
    limits = [each.get(_LIMIT) or spec.get(_LIMIT) for each in pods]
    times = dict.fromkeys(short_duration(each, with_days=True) if each else "unset" for each in limits)
    return {"queue": queue, "priority class": priority, "time limit": "/".join(times)}


def patch_for(found: Found, old: Obj, new: Obj) -> Obj | None:
    """Return the merge patch from one manifest to the other; None if it would change an immutable field."""
    spec, annotations = (
        {name: value for name, value in mapping(new, path).items() if mapping(old, path).get(name) != value}
        for path in ("spec", "metadata.annotations")
    )
    meta = {"uid": found.obj["metadata"]["uid"], "annotations": annotations}
    return {"metadata": meta, "spec": spec} if spec.keys() <= _MUTABLE[found.source] else None


def has_own_deadline(job: Obj) -> bool:
    """Return whether a Job states its time limit for itself and not for its pods, so that it can change at any time."""
    return _LIMIT in job["spec"] and not has_pod_deadline(job)


def has_pod_deadline(job: Obj) -> bool:
    return any(_LIMIT in each["spec"] for each in templates(job))


def templates(job: Obj) -> list[Obj]:
    """Return the pod templates of a Job or vcjob."""
    return [each["template"] for each in (job["spec"], *items(job, "spec.tasks")) if at(each, "template.spec")]


def annotate(obj: Obj, key: str, value: str) -> None:
    obj.setdefault("metadata", {}).setdefault("annotations", {})[key] = value


def _change_job(job: Obj, given: Obj, status: Obj) -> None:
    template = job["spec"]["template"]
    stated = mapping(template, "metadata.annotations")
    if (group := stated.get(keys.GROUP_NAME)) and (given["queue"] or given["priority_class"]):
        raise Error(f"its queue and priority are those of podgroup/{group}; update that")
    if given["queue"]:
        annotate(template if stated.get(keys.QUEUE_NAME) else job, keys.QUEUE_NAME, given["queue"])
    if given["priority_class"]:
        template["spec"]["priorityClassName"] = given["priority_class"]
    if change := given["time"]:
        if not has_own_deadline(job):
            _limit(template, change)
            return
        job["spec"][_LIMIT] = change.applied_to(job["spec"][_LIMIT])
        if not job["spec"].get("suspend") and 0 < deadline_of(job | {"status": status}) <= time.time():
            raise Error(f"its spec.{_LIMIT} count while it waits, so it would fail now; give more time")


def _limit(template: Obj, change: TimeChange) -> None:
    template["spec"][_LIMIT] = time_s = change.applied_to(template["spec"].get(_LIMIT))
    annotate(template, keys.RUNNING_ESTIMATE, f"{time_s}s")
