"""The task numbers of an array, such as `1-9:2,20`.

A Job's indexes begin at 0: index 0 stands for the first task number, index 1 for the second, and so on.
"""

from collections.abc import Mapping
from typing import NamedTuple

from vcsched.kube import keys
from vcsched.kube.workloads.outline import Obj, items, number_in, text
from vcsched.spans import spans_of

VARIABLE = "VCSCHED_ARRAY"
"""The environment variable that lists an array's task numbers, if they differ from the pods' indexes."""
MOST_TASKS = 100_000
_LONGEST_LIST = 4096  # characters; it is read again for each pod


class Array(NamedTuple):
    """The tasks of an array job.

    `text` lists the task numbers, as in `1-9:2,20`, and `numbers` is that list expanded. At most `at_once` tasks run at
    the same time.
    """

    text: str
    numbers: list[int]
    at_once: int

    @property
    def is_renumbered(self) -> bool:
        return self.numbers != list(range(len(self.numbers)))


def numbers_of(listed: str) -> list[int]:
    """Expand a list of task numbers such as `1-9:2,20`.

    Return an empty list if the text is invalid, has more than `MOST_TASKS` numbers, or has a number twice.
    """
    spans = spans_of(listed)
    if not all(spans) or sum(map(len, spans)) > MOST_TASKS:
        return []
    numbers = [number for span in spans for number in span]
    return numbers if len(set(numbers)) == len(numbers) else []


def tasks_in(pod: Obj, is_array: bool) -> str:
    """Return an array's list of task numbers, such as `1-9:2,20`, from a pod or a pod template.

    The list comes from the environment variable `VARIABLE`. Without that variable, the task numbers are the pods'
    indexes if `is_array` is true. Otherwise return "": the pods have no task numbers.
    """
    variables = (each for container in items(pod, "spec.containers") for each in items(container, "env"))
    indexes = f"0-{MOST_TASKS - 1}" if is_array else ""
    listed = next((text(each, "value") for each in variables if each.get("name") == VARIABLE), indexes)
    return listed if len(listed) <= _LONGEST_LIST else ""


def task_of(annotations: Mapping[str, str], listed: str) -> int | None:
    """Return the array task number of the pod with these annotations, or None if the pod has no valid completion index.

    `listed` is the array's list of task numbers, from `tasks_in`.
    """
    if (index := number_in(annotations.get(keys.COMPLETION_INDEX))) is not None:
        for span in spans_of(listed):
            if 0 <= index < len(span):
                return span[index]
            index -= len(span)
    return None
