"""Formats lists of ranks and of failed array tasks as ranges, for the history and the commands."""

from collections.abc import Iterable
from itertools import groupby


def ranges_of(numbers: Iterable[int]) -> list[str]:
    """Return numbers in ascending order, with consecutive ones joined, such as `0` and `2-7`."""
    groups = groupby(enumerate(sorted(numbers)), lambda each: each[1] - each[0])
    spans = ([number for _, number in group] for _, group in groups)
    return [f"{span[0]}-{span[-1]}" if span[1:] else str(span[0]) for span in spans]


def failed_tasks_text(tasks: Iterable[int]) -> str:
    """Return a text such as "failed tasks: --array 2-4,7" for submitting these tasks again, or "" for no tasks.

    A single task is written as `5-5`, because `--array 5` would mean five tasks.
    """
    listed = ",".join(ranges_of(tasks))
    return listed and f"failed tasks: --array {listed}" + f"-{listed}" * listed.isdigit()
