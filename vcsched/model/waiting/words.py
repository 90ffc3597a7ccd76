"""Formats counts, times, resources and the names of other jobs for the messages that say why a job is pending."""

from datetime import UTC, datetime
from typing import TYPE_CHECKING, Final

from vcsched.model.amounts.gpu_types import split_name
from vcsched.model.amounts.resources import CPU
from vcsched.model.job_names import called, kind_and_name

if TYPE_CHECKING:
    from vcsched.model.job import Job

_LAST_S: Final = datetime(9999, 1, 1, tzinfo=UTC).timestamp()


def counted(count: int, one: str) -> str:
    """Return "1 pod" or "2,000 pods"."""
    return f"1 {one}" if count == 1 else f"{count:,} {one}s"


def as_datetime(at: float) -> datetime:
    """Convert a unix time to a UTC datetime in whole seconds. It is capped at the year 9999, because trials and
    estimates reach far ahead.
    """
    return datetime.fromtimestamp(int(min(at, _LAST_S)), UTC)


def time_text(at: float, now: float) -> str:
    """Return a unix time as "02:05 UTC", with its date unless that is today's."""
    is_today = at // 86_400 == now // 86_400
    return as_datetime(at).strftime("%H:%M UTC" if is_today else "%H:%M UTC on %Y-%m-%d")


def unit(resource: str) -> str:
    """Return the name of a resource for use in a sentence, such as "GPU" or "a100 or h100 GPU"."""
    plain, types = split_name(resource)
    return f"{' or '.join(types)} GPU".lstrip() if plain.endswith("/gpu") else "CPU" if resource == CPU else resource


def units(resource: str) -> str:
    """Return the plural name of a resource for use in a sentence, such as "GPUs"."""
    return resource if unit(resource) == resource else f"{unit(resource)}s"


def as_holder(other: Job, namespace: str) -> str:
    """Return the words for `other`, a job that holds resources, in a message to the users of `namespace`.

    A job in the same namespace is called "namespace/name", which stands out in a sentence. A job in another namespace
    is described only by its queue.
    """
    return called(other) if other.namespace == namespace else named(other, namespace)


def named(other: Job, namespace: str) -> str:
    """Return the words for the job `other` in a message to the users of `namespace`.

    A job in the same namespace is called by its name. A job in another namespace is only "a job of queue ...".
    """
    if other.namespace != namespace:
        return f"a job of queue {other.queue_name}"
    kind, name = kind_and_name(other)
    return f"pod {name}" if kind == "Pod" else name
