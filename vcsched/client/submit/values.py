"""Reads the value of each option of a job from text. Each function raises `ValueError` with advice."""

import math
import os
import re
from collections.abc import Callable

from vcsched.client.names import checked_name
from vcsched.client.submit import task_list
from vcsched.client.submit.spec import Mount, TimeSignal
from vcsched.conf.duration import duration_s
from vcsched.kube.workloads.after import dependencies_in
from vcsched.kube.workloads.arrays import MOST_TASKS, Array, numbers_of
from vcsched.kube.workloads.outline import FieldError
from vcsched.model.amounts.quantity import QuantityError, exact

_NAME = re.compile(r"[a-z]([-a-z0-9]{0,55}[a-z0-9])?")  # of a Service, and with "-<index>" of a host
_LABEL_KEY = re.compile(r"([-a-z0-9.]{1,253}/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?")
_SIGNALS = {  # by their numbers on Linux
    "1": "HUP", "2": "INT", "3": "QUIT", "6": "ABRT", "9": "KILL", "10": "USR1", "12": "USR2", "14": "ALRM",
    "15": "TERM", "18": "CONT", "23": "URG", "24": "XCPU",
}  # fmt: skip


def number(least: int, most: int = 2**31 - 1) -> Callable[[str], int]:
    def read(text: str) -> int:
        if not (re.fullmatch("-?[0-9]{1,12}", text.strip()) and least <= int(text) <= most):
            raise ValueError(f"{text!r} is no whole number from {least} to {most:,}")
        return int(text)

    return read


def job_name(text: str) -> str:
    if text and not _NAME.fullmatch(text):
        raise ValueError("write at most 57 lower-case letters, digits and -, a letter first")
    return text


def quantity(text: str) -> str:
    try:
        if not text or exact(text) > 0:
            return text
    except QuantityError:
        pass
    raise ValueError(f"{text!r} is no amount above 0; write 4, 500m or 16Gi")


def memory(text: str) -> str:
    if quantity(text) and exact(text) < 10**6:
        raise ValueError(f"{text!r} is less than a megabyte; write it with a unit such as Mi or Gi")
    return text


def seconds(text: str) -> int:
    """Read a duration of at least a second, and round it up. An empty text is 0."""
    if text and not 1 <= (duration_s(text) or 0) < 2**31:
        raise ValueError(f"{text!r} is no length of time; write 30m, 2d, 01:30:00 or 1-12:00:00")
    return math.ceil(duration_s(text) or 0)


def grace_period(text: str) -> int:
    if not 1 <= (found := seconds(f"{text}s" if re.fullmatch("[0-9.]+", text) else text)) <= 86400:
        raise ValueError(f"{text!r} is not between a second and a day")
    return found


def label_key(text: str) -> str:
    if text and not _LABEL_KEY.fullmatch(text):
        raise ValueError(f"{text!r} is not the key of a node label, such as nvidia.com/gpu.clique")
    return text


def pair(text: str) -> dict[str, str]:
    if "=" not in text[1:]:
        raise ValueError(f"{text!r} is not KEY=VALUE")
    name, _, value = text.partition("=")
    return {name: value}


def node_labels(text: str) -> dict[str, str]:
    return {label_key(key): value for each in text.split(",") for key, value in pair(each).items()}


def array(text: str) -> Array:
    """Read a number of tasks, or a list of task numbers. An optional `%N` limits how many tasks run at once."""
    if found := re.fullmatch(r"(?:([0-9]{1,6})|([^%]*[-,][^%]*))(?:%([1-9][0-9]{0,5}))?", text):
        listed = found[2] or f"0-{int(found[1]) - 1}"
        if numbers := numbers_of(listed):
            return Array(task_list.shortened(listed, numbers), numbers, min(len(numbers), int(found[3] or MOST_TASKS)))
    raise ValueError(f"{text!r} is not 1 to {MOST_TASKS:,} different tasks; write 100, 1-10, 1-9:2,20 or 100%10")


def volume(text: str) -> tuple[Mount]:
    return _mount(text, "([^:]+):(/[^:]+)(:ro)?", "CLAIM:PATH[:ro]")


def secret(text: str) -> tuple[Mount]:
    return _mount(text, "([^:]+)(?::(/[^:]+)(:ro)?)?", "NAME[:PATH]")


def _mount(text: str, pattern: str, form: str) -> tuple[Mount]:
    if not (found := re.fullmatch(pattern, text)):
        raise ValueError(f"{text!r} is not {form} with an absolute path, such as data:/data")
    return (Mount(checked_name(found[1], "name of a claim or Secret"), found[2] or "", bool(found[3])),)


def pull_secret(text: str) -> tuple[str]:
    return (checked_name(text, "name of a Secret"),)


def user(text: str) -> tuple[int, int]:
    if not (found := re.fullmatch("([1-9][0-9]{0,9})(?::([0-9]{1,10}))?", text)):
        raise ValueError(f"{text!r} is not the number of a user other than root; write 1000 or 1000:100")
    return int(found[1]), int(found[2] or found[1])


def directory(text: str) -> str:
    if text and not text.startswith("/"):
        raise ValueError(f"{text!r} is no absolute path in the container, such as /data")
    return text


def local_file(text: str) -> tuple[str]:
    if not os.path.exists(text):
        raise ValueError(f"{text!r} does not exist")
    return (text,)


def directive(text: str) -> tuple[str]:
    return (text if text.startswith("-") else f"--{text}",)


def directive_names(text: str) -> tuple[str, ...]:
    return tuple(each.removeprefix("--") for each in text.split(","))


def dependencies(text: str) -> tuple[str, ...]:
    """Read jobs to wait for. The text may be the output of an earlier `submit`, such as "job.batch/train created"."""
    if not text.strip():  # as from an unset variable; the job must not start at once
        raise ValueError("it is empty; name a job")
    try:
        return tuple(
            each.text for each in dependencies_in(re.sub(r"job\.batch/([^\s,]*)(?: created\b)?", r"job/\1", text))
        )
    except FieldError as error:
        raise ValueError(str(error)) from None


def time_signal(text: str) -> TimeSignal:
    """Read `[B:]SIGNAL[@SECONDS]`. Slurm's prefix R is about its reservations, and has no effect."""
    found = re.fullmatch(r"(?:([RB]{1,2}):)?(?:SIG)?(\w+)(?:@([0-9]{1,6}))?", text.upper())
    if not found or (name := _SIGNALS.get(found[2], found[2])) not in _SIGNALS.values():
        raise ValueError(f"{text!r} is no signal with the seconds before the time limit; write USR1@90")
    return TimeSignal(name, int(found[3] or 60), "B" in (found[1] or ""))
