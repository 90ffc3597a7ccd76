"""The columns of Slurm's `sacct -P`. Its amounts are those of the whole job; each node of a job becomes a pod."""

import math
import re

from vcsched.cli.replay.sources.errors import SourceError
from vcsched.cli.replay.sources.sheet import Role, Row, Sheet
from vcsched.cli.replay.workload import MOST_PODS
from vcsched.kube.keys import NVIDIA_GPU

ROLES = {
    "resources": Role("alloctres", is_text=True),
    "request": Role("reqtres", is_text=True),
    "job's nodes": Role("nnodes allocnodes"),
    "job's cpus": Role("alloccpus ncpus"),
    "job's memory": Role("reqmem", is_text=True),
    "gpus per node": Role("allocgres reqgres", is_text=True),
}
COMMAND = "sacct -a -X -P -o JobID,Partition,Submit,Start,Elapsed,NNodes,AllocTRES"
_SIZE = re.compile(r"(\d+(?:\.\d+)?)([KMGTP]?)([nc]?)")


def is_sacct(sheet: Sheet) -> bool:
    """Return whether a table of jobs has resource columns of Slurm's `sacct`, such as AllocTRES."""
    return not ROLES.keys().isdisjoint(sheet.columns)


def check_columns(sheet: Sheet) -> None:
    """Raise `SourceError` if the columns do not give a job's resources, or give them both per job and per pod."""
    for role in ("pods", "cpu", "memory", "gpu"):
        if role in sheet.columns:
            title = sheet.columns[role].title
            cause = f"column {title} stands beside Slurm's, so it may be per job or per node; remove it"
            raise SourceError(f"{sheet.path}:{sheet.header_line}: {cause}")
    if "name" not in sheet.columns or "id" not in sheet.columns["name"].title.lower():
        raise sheet.lacks(f"JobID, which distinguishes jobs from their steps (use {COMMAND})")
    if _tres_role(sheet) not in sheet.columns and not {"job's nodes", "job's cpus"} <= sheet.columns.keys():
        raise sheet.lacks(f"AllocTRES (use {COMMAND})")


def is_step(sheet: Sheet, row: Row) -> bool:
    """Whether a row is a step, such as 101.batch, which runs inside the allocation of its job."""
    return bool(re.fullmatch(r"\d+([_+]\d+)?\..+", sheet.text(row, "name")))


def pods_of(sheet: Sheet, row: Row) -> tuple[int, dict[str, str | int]]:
    """Return the number of pods of a job and what each requests."""
    values = sheet.values
    tres = sheet.read(row, _tres_role(sheet), lambda text, _: _tres(text)) or {}
    pods = sheet.read(row, "job's nodes", lambda text, _: _nodes(text)) or int(tres.get("node", 1))
    cpus = tres.get("cpu") or sheet.read(row, "job's cpus", lambda text, _: values.number(text)) or 0.0
    memory = tres.get("mem") or sheet.read(row, "job's memory", lambda text, _: _mebibytes(text, pods, cpus)) or 0.0
    if not tres:
        sheet.note_empty(row, (_tres_role(sheet), "job's cpus", "job's memory"), 0)
        sheet.note_empty(row, ("job's nodes",), 1)
    typed = sum(amount for name, amount in tres.items() if name.startswith("gres/gpu:"))
    per_node = re.findall(r"gpu(?::[\w.-]+)?:(\d{1,6})\b", sheet.text(row, "gpus per node"))
    amounts: dict[str, str | int] = {}
    if cpus:
        amounts["cpu"] = f"{math.floor(cpus * 1000 / pods)}m"
    if memory:
        amounts["memory"] = f"{math.floor(memory / pods)}Mi"
    if gpus := tres.get("gres/gpu", typed) / pods or sum(map(int, per_node)):
        if gpus % 1:
            sheet.remarks.add(row.line, "with GPUs rounded up to the same number on each node")
        amounts[NVIDIA_GPU] = math.ceil(gpus)
    return pods, amounts


def types_of(sheet: Sheet, row: Row) -> list[str]:
    """Return the GPU types that a job requested or, if the table does not tell, those that it got."""
    tres = sheet.text(row, "request") or sheet.text(row, "resources")
    gres = "" if "gres/gpu" in sheet.text(row, "request") else sheet.text(row, "gpus per node")
    return re.findall(r"gres/gpu:([^=,]+)=", tres) or re.findall(r"gpu:([\w.+-]+):\d", gres)


def _tres_role(sheet: Sheet) -> str:
    return "resources" if "resources" in sheet.columns else "request"


def _tres(text: str) -> dict[str, float]:
    found: dict[str, float] = {}
    for name, _, amount in (item.partition("=") for item in text.split(",")):
        if name == "mem":
            found[name] = _mebibytes(amount)
        elif name == "node":
            found[name] = _nodes(amount)
        elif name in ("cpu", "gres/gpu") or name.startswith("gres/gpu:"):
            found[name] = _count(amount)
        elif not amount:
            raise ValueError("it must be like cpu=8,mem=64G,gres/gpu=1")
    return found


def _count(text: str) -> int:
    """Read a count; sacct writes 1024 as 1K."""
    if not re.fullmatch(r"\d{1,9}(\.\d+)?K?", text):
        raise ValueError(f"{text[:20]!r} is not a count")
    return round(float(text.removesuffix("K")) * (1024 if text.endswith("K") else 1))


def _nodes(text: str) -> int:
    if not 1 <= _count(text) <= MOST_PODS:
        raise ValueError(f"a job must have from 1 to {MOST_PODS:,} nodes")
    return _count(text)


def _mebibytes(text: str, nodes: int = 1, cpus: float = 1.0) -> float:
    """Parse a Slurm memory size such as `64G` into MiB for the whole job.

    Before Slurm 21.08, ReqMem ended with `n` (per node) or `c` (per CPU). Such a size is multiplied by the job's
    `nodes` or `cpus`.
    """
    found = _SIZE.fullmatch(text.removesuffix("?"))
    if found is None or len(text) > 20:
        raise ValueError(f"{text[:20]!r} is not a size such as 64G")
    size = float(found[1]) * 1024.0 ** ("KMGTP".index(found[2] or "M") - 1)
    return size * {"n": nodes, "c": cpus, "": 1}[found[3]]
