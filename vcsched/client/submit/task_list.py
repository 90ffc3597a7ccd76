"""Shortens the list of an array's task numbers. Each pod stores it in a variable, so its length is limited."""

from collections.abc import Iterator

from vcsched.client.submit.files import FREE_BYTES

_MOST_BYTES, _MOST_BYTES_IN_ALL = 100_000, 64 << 20  # Linux limits a variable to 128 KiB


def shortened(listed: str, numbers: list[int]) -> str:
    """Return the --array list `listed`, rewritten with ranges such as `1-9:2` if that gives fewer entries.

    `numbers` has the task numbers in the list. Raises `ValueError` if the result is too long for a pod.
    """
    shortest = min(listed, ",".join(_spans(numbers)), key=lambda each: each.count(","))
    if len(shortest) > (most := min(_MOST_BYTES, max(FREE_BYTES, _MOST_BYTES_IN_ALL // len(numbers)))):
        raise ValueError(
            f"the list of {len(numbers):,} tasks has {len(shortest):,} characters, and may have {most:,}, since each "
            "pod stores it; divide it among several jobs"
        )
    return shortest


def _spans(numbers: list[int]) -> Iterator[str]:
    """Yield the entries of a shortened list.

    Three or more numbers that rise in equal steps become one range. Other numbers are yielded singly.
    """
    start = 0
    while start < len(numbers):
        end, step = start + 1, numbers[min(start + 1, len(numbers) - 1)] - numbers[start]
        while step > 0 and end < len(numbers) and numbers[end] - numbers[end - 1] == step:
            end += 1
        if end - start < 3:
            yield str(numbers[start])
            start += 1
        else:
            yield f"{numbers[start]}-{numbers[end - 1]}" + f":{step}" * (step > 1)
            start = end
