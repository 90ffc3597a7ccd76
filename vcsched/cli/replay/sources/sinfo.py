"""The columns of Slurm's `sinfo -N`. It lists a node once for each of its partitions, and gives memory in MiB."""

import re

from vcsched.cli.replay.sources.sheet import SINFO_TITLES, Row, Sheet

COMMAND = "sinfo -N -o '%N|%c|%m|%G'"
_GPUS = re.compile(r"gpu(?::([\w.+-]+))?:(\d{1,6})", re.IGNORECASE)


def is_sinfo(sheet: Sheet) -> bool:
    """Whether a table of nodes has Slurm's columns."""
    name = sheet.columns.get("name")
    return name is not None and (name.title.upper() if "gres" in sheet.columns else name.title) in SINFO_TITLES


def check_name(sheet: Sheet, row: Row) -> None:
    """Raise `SourceError` if a row of `sinfo` stands for several nodes, such as `gpu[01-04]`.

    Such a row has only the amounts of the smallest of those nodes.
    """
    if re.search(r"[\[,]", sheet.text(row, "name")):
        raise sheet.error(row, "name", f"give each node a line of its own (use {COMMAND})")


def gpus_of(sheet: Sheet, row: Row) -> tuple[int, str]:
    """Return the number of GPUs in a node's GRES, and their model if they all have the same."""
    return sheet.read(row, "gres", lambda text, _: _gpus(text)) or (0, "")


def _gpus(text: str) -> tuple[int, str]:
    count, models = 0, set()
    for item in re.sub(r"\(.*?\)", "", text).replace(",", " ").split():  # without (S:0,1) and (null)
        if found := _GPUS.fullmatch(item):
            count += int(found[2])
            models.add(found[1] or "")
        elif item.lower().partition(":")[0] == "gpu" or not item[0].isalpha():
            raise ValueError(f"it must be like gpu:8 or gpu:a100:8 (use {COMMAND})")
    return count, models.pop() if len(models) == 1 else ""
