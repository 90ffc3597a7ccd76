"""The caps on each user that a Queue states in annotations. `queues.user_caps` applies them."""

import re
from collections.abc import Mapping
from typing import Final

from vcsched.columns.space import MOST_OF_ONE
from vcsched.kube.keys import MAX_GPUS_PER_USER, MAX_JOBS_PER_USER, NVIDIA_GPU
from vcsched.model.amounts.gpu_types import is_gpu

JOBS: Final = "running jobs"
"""The name of the resource column in which a cap counts jobs. No real resource has a space in its name."""
ONE: Final = 1000.0
"""The amount that stands for one GPU or one job in a resource column, which counts in thousandths."""
GPUS_FORM: Final = f"whole numbers of GPUs, such as 8 or {NVIDIA_GPU}=8,{NVIDIA_GPU}:Tesla-T4=4"
JOBS_FORM: Final = "a whole number from 1, such as 5"

_COUNT: Final = re.compile(r"[0-9]{1,9}")
_NAME: Final = re.compile(r"([\w./-]{1,317})(:[\w.-]{1,253})?", re.ASCII)


def gpu_counts(text: str) -> dict[str, int] | None:
    """Parse a list of GPU caps into counts by resource. Return None if the text is invalid. A bare number means
    `nvidia.com/gpu`.
    """
    found: dict[str, int] = {}
    for entry in text.split(","):
        name, equals, count = [each.strip() for each in entry.rpartition("=")]
        name = name if equals else NVIDIA_GPU
        if not (is_gpu_name(name) and _COUNT.fullmatch(count)):
            return None
        found[name] = int(count)
    return found if len(found) < MOST_OF_ONE else None


def gpus_text(counts: Mapping[str, int]) -> str:
    """Format GPU caps as the text that `gpu_counts` parses."""
    if counts.keys() == {NVIDIA_GPU}:
        return str(counts[NVIDIA_GPU])
    return ",".join([f"{name}={counts[name]}" for name in sorted(counts)])


def is_gpu_name(name: str) -> bool:
    """Return whether a name is that of a GPU resource, with at most one type."""
    parts = _NAME.fullmatch(name)
    return parts is not None and is_gpu(parts[1])


def job_count(text: str) -> int | None:
    """Parse the annotation value of a cap on a user's running jobs. Return None unless it is a whole number from 1."""
    return (int(text) or None) if _COUNT.fullmatch(text.strip()) else None


def stated_caps(annotations: Mapping[str, str]) -> dict[str, float]:
    """Return the caps on each user that one Queue's annotations state, in thousandths, by resource name.

    The cap on running jobs has the name `JOBS`. Invalid annotations are left out; see `unreadable_caps`.
    """
    counts = (gpu_counts(annotations[MAX_GPUS_PER_USER]) if MAX_GPUS_PER_USER in annotations else None) or {}
    if MAX_JOBS_PER_USER in annotations and (jobs := job_count(annotations[MAX_JOBS_PER_USER])):
        counts[JOBS] = jobs
    return {name: ONE * count for name, count in counts.items()}


def unreadable_caps(annotations: Mapping[str, str]) -> list[str]:
    """Return a sentence for each cap that cannot be read."""
    return [
        f"annotation {key} is {annotations[key][:80]!r}; use {form}"
        for key, read, form in ((MAX_GPUS_PER_USER, gpu_counts, GPUS_FORM), (MAX_JOBS_PER_USER, job_count, JOBS_FORM))
        if key in annotations and read(annotations[key]) is None
    ]
