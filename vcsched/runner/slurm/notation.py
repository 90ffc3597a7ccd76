"""Slurm's notations for lists of nodes, counts for each node, and the names of output files."""

import re
from collections.abc import Iterable, Mapping
from itertools import groupby, product

_RANGES = re.compile(r"\[([0-9]+(?:-[0-9]+)?(?:,[0-9]+(?:-[0-9]+)?)*)\]")


def expanded(hostlist: str) -> list[str]:
    """Return the names in a list such as `a[01-03,7],b`."""
    names: list[str] = []
    for entry in re.findall(r"(?:\[[^\]]*\]|[^,\s])+", hostlist):
        parts = [_numbers(part) if at % 2 else [part] for at, part in enumerate(_RANGES.split(entry))]
        names += map("".join, product(*parts))
    return names


def _numbers(ranges: str) -> list[str]:
    bounds = (each.partition("-") for each in ranges.split(","))
    return [str(n).zfill(len(first)) for first, _, last in bounds for n in range(int(first), int(last or first) + 1)]


def compressed(names: Iterable[str]) -> str:
    """Return the shortest list with these names in this order, such as `a[1-3,7],b`."""
    entries = []
    for stem, group in groupby(names, lambda name: name.rstrip("0123456789")):
        alike = list(group)
        digits = [name.removeprefix(stem) for name in alike]
        if len(alike) == 1 or not all(digits):
            entries += alike
            continue
        runs = (list(run) for _, run in groupby(enumerate(digits), lambda each: int(each[1]) - each[0]))
        entries.append(f"{stem}[{','.join(run[0][1] + f'-{run[-1][1]}' * (len(run) > 1) for run in runs)}]")
    return ",".join(entries)


def repeated(counts: Iterable[int]) -> str:
    """Return a list with a number for each node, such as `3,2(x4)`."""
    runs = ((number, len(list(group))) for number, group in groupby(counts))
    return ",".join(f"{number}" + f"(x{nodes})" * (nodes > 1) for number, nodes in runs)


def divided(tasks: int, nodes: int) -> list[int]:
    """Divide tasks evenly among nodes. The first nodes get the rest."""
    return [tasks // nodes + (node < tasks % nodes) for node in range(nodes)]


def file_name(pattern: str, variables: Mapping[str, str]) -> str:
    """Fill in a pattern such as `%x-%j-%3t.out` for the script or task that has these variables."""
    job, step = variables["SLURM_JOB_ID"], variables.get("SLURM_STEP_ID")
    values = {
        "%": "%", "j": job, "J": f"{job}.{step}" if step else job, "s": step or "batch",
        "A": variables.get("SLURM_ARRAY_JOB_ID", job), "a": variables.get("SLURM_ARRAY_TASK_ID", "4294967294"),
        "t": variables["SLURM_PROCID"], "n": variables["SLURM_NODEID"], "N": variables["SLURMD_NODENAME"],
        "x": variables["SLURM_JOB_NAME"].replace("/", "-"), "u": variables["SLURM_JOB_USER"],
    }  # fmt: skip

    def value(found: re.Match[str]) -> str:
        text = values.get(found[2], found[0])
        return text.zfill(min(int(found[1] or 0), 10)) if found[2] in "jAastn" and text.isdigit() else text

    return pattern.replace("\\", "") if "\\" in pattern else re.sub("%([0-9]{0,9})(.)", value, pattern)
