"""The flags of `queue create` and `queue set` for caps on users, time limits and idle times.

These settings are stored as annotations of the Queue.
"""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from math import inf
from typing import Any

import click

from vcsched.cli.common.options import together
from vcsched.cli.text.durations import whole_seconds
from vcsched.client.access.cluster import Cluster
from vcsched.client.past.gpu_load import running_loads
from vcsched.conf.duration import duration_s, short_duration
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import KINDS, Queue
from vcsched.kube.workloads.outline import Obj, at
from vcsched.model import user_caps
from vcsched.model.queue_times import KEYS, queue_times

NONE = "none"
_KEYS = (keys.MAX_GPUS_PER_USER, keys.MAX_JOBS_PER_USER, *KEYS)


def _flag(key: str) -> str:
    return key.rpartition("/")[2]


def _gpus(ctx: click.Context, _: click.Parameter, text: str | None) -> str | None:
    if text not in (None, NONE):
        counts, removed = _gpu_changes(text)
        if counts is None or (removed and ctx.command.name != "set"):
            raise click.BadParameter(f"{text!r} cannot be read; use {user_caps.GPUS_FORM}, or {NONE}")
    return text


def _gpu_changes(text: str) -> tuple[dict[str, int] | None, list[str]]:
    """Parse the value of `--max-gpus-per-user` into the amounts to set and the resource names to remove.

    The amounts are None if they cannot be parsed. A resource to remove is written as `RESOURCE-`.
    """
    entries = [each.strip() for each in text.split(",")]
    removals = [each for each in entries if each.endswith("-") and user_caps.is_gpu_name(each[:-1])]
    rest = [each for each in entries if each not in removals]
    return user_caps.gpu_counts(",".join(rest)) if rest else {}, [each[:-1] for each in removals]


def _jobs(_: click.Context, __: click.Parameter, text: str | None) -> str | None:
    if text not in (None, NONE) and user_caps.job_count(text) is None:
        raise click.BadParameter(f"{text!r} cannot be read; use {user_caps.JOBS_FORM}, or {NONE}")
    return text


def _duration(_: click.Context, param: click.Parameter, text: str | None) -> str | None:
    if text is None or text == NONE:
        return text
    if text != "0" and duration_s(text) != 0:
        return short_duration(whole_seconds(text), with_days=True)
    if param.name == "max_time_limit":
        raise click.BadParameter(f"an inherited maximum cannot be turned off; {NONE} removes the queue's own")
    return "0"


def _time_option(key: str, about: str) -> Any:
    return click.option(f"--{_flag(key)}", callback=_duration, metavar=f"DURATION|{NONE}", help=about)


OPTIONS = together(
    click.option(
        f"--{_flag(keys.MAX_GPUS_PER_USER)}",
        callback=_gpus,
        metavar=f"N|RESOURCE=N,...|{NONE}",
        help="The most GPUs that each user may hold in the queue and those below it.",
    ),
    click.option(
        f"--{_flag(keys.MAX_JOBS_PER_USER)}",
        callback=_jobs,
        metavar=f"N|{NONE}",
        help="The most jobs that each user may run there at once. Services do not count.",
    ),
    _time_option(keys.DEFAULT_TIME_LIMIT, "Time limit of jobs that state none; 0 turns an inherited one off."),
    _time_option(keys.MAX_TIME_LIMIT, "The longest that a job may run."),
    _time_option(keys.IDLE_WARN_AFTER, "Warn a job whose GPUs are idle for so long; 0 turns an inherited time off."),
    _time_option(keys.IDLE_END_AFTER, "End it if it is still idle so long after the warning; 0 as above."),
)


def take(fields: dict[str, Any]) -> dict[str, str]:
    """Remove the values of `OPTIONS` from a command's arguments, and return those that were set, by annotation key."""
    values = {key: fields.pop(_flag(key).replace("-", "_")) for key in _KEYS}
    return {key: text for key, text in values.items() if text is not None}


def named_gpus(given: Mapping[str, str]) -> Obj:
    """Return the GPU amounts in the `given` settings, in the form that `checks.without_effect` takes."""
    return {_flag(keys.MAX_GPUS_PER_USER): _gpu_changes(given.get(keys.MAX_GPUS_PER_USER, NONE))[0] or {}}


def with_settings(metadata: Obj, given: Mapping[str, str], existing: Obj | None = None) -> Obj:
    """Return the metadata of a new Queue, with the `given` settings as annotations.

    For an `existing` Queue, return a merge patch that sets those annotations.
    """
    changed: dict[str, str | None] = {key: None if text == NONE else text for key, text in given.items()}
    if text := changed.get(keys.MAX_GPUS_PER_USER):
        counts, removed = _gpu_changes(text)
        before = user_caps.gpu_counts(_annotations(existing).get(keys.MAX_GPUS_PER_USER, "")) or {}
        kept = {name: count for name, count in before.items() if name not in removed}
        changed[keys.MAX_GPUS_PER_USER] = user_caps.gpus_text(kept | (counts or {})) or None
    changed = {key: text for key, text in changed.items() if text is not None or existing is not None}
    return metadata | {"annotations": metadata.get("annotations", {}) | changed} if changed else metadata


def contradictions(cluster: Cluster, made: Obj, given: Mapping[str, str]) -> Iterator[str]:
    """Yield a warning for each of the `given` settings that another setting overrules.

    The other setting may be on the Queue `made` itself, or on one of its ancestors.
    """
    path = _with_parents(cluster, made) if given else {}
    stated = list(path.values())
    times = queue_times(stated)
    if given.keys() & {keys.DEFAULT_TIME_LIMIT, keys.MAX_TIME_LIMIT}:
        defaults = [{key: text for key, text in each.items() if key == keys.DEFAULT_TIME_LIMIT} for each in stated]
        asked = {"default": queue_times(defaults).default_s, "max": queue_times(stated[:1]).max_s}
        for kind, seconds in asked.items():
            if times.max_s < seconds < inf:
                own, most = (short_duration(each, with_days=True) for each in (seconds, times.max_s))
                yield f"--{kind}-time-limit {own} is more than the maximum in force; jobs get {most}"
    if keys.IDLE_END_AFTER in given and times.idle_end_s < inf == times.idle_warn_s:
        yield "--idle-end-after counts from a warning, so it ends no job until --idle-warn-after is set"
    if given.keys() & {keys.MAX_GPUS_PER_USER, keys.MAX_JOBS_PER_USER}:
        for name, amount in user_caps.stated_caps(stated[0]).items():
            for parent, above in path.items():
                if (cap := user_caps.stated_caps(above).get(name, inf)) < amount:
                    yield f"queue {parent} allows each user {cap / user_caps.ONE:.0f} {name}, which applies here too"


def without_readings(given: Mapping[str, str]) -> Iterator[str]:
    """Yield a warning if `--idle-warn-after` is set, but the history has no GPU measurements of running jobs."""
    if given.get(keys.IDLE_WARN_AFTER, NONE) not in (NONE, "0") and not running_loads():
        yield (
            "no running job has readings of its GPUs, and none is idle without them; if GPU jobs run, check the "
            "chart's custom.history_prometheus_url and the history's log"
        )


def _with_parents(cluster: Cluster, made: Obj) -> dict[str, dict[str, str]]:
    """Return the annotations of a Queue and of each of its ancestors, by queue name and nearest first."""
    path = {made["metadata"]["name"]: _annotations(made)}
    parent = at(made, "spec.parent")
    with suppress(ApiError):  # the queue is written, even if the caller may not read the others
        while parent and parent not in path and (found := cluster.find(KINDS[Queue].path(name=parent))) is not None:
            path[parent], parent = _annotations(found), at(found, "spec.parent")
    return path


def _annotations(queue: Obj | None) -> dict[str, str]:
    return at(queue, "metadata.annotations") or {}
