"""GPU types in the tables of a trace, where one type may be spelled in several ways."""

import re
from unicodedata import normalize

from vcsched.cli.replay.sources import slurm
from vcsched.cli.replay.sources.sheet import Row, Sheet
from vcsched.client.text.gpu_types import type_advice

_LONGEST_LABEL = 63


class TraceTypes:
    """The GPU types that the nodes of a job trace have.

    Spellings that differ only in case or separators, such as `A100 SXM` and `a100-sxm`, are one type, which gets the
    first spelling seen.
    """

    def __init__(self) -> None:
        self._labels: dict[str, str] = {}  # by `_key`

    def add(self, model: str) -> str:
        """Register the GPU model of a node, and return the model's name as a label value."""
        label = re.sub(r"[^A-Za-z0-9_.-]+", "-", normalize("NFKC", model))[:_LONGEST_LABEL].strip("-_.")
        return label and self._labels.setdefault(_key(model), label)

    def of_job(self, sheet: Sheet, row: Row) -> tuple[str, ...]:
        """Return the GPU types that the job in a table row accepts, or an empty tuple if it accepts any.

        A type that no node has is left out, with a remark for the user.
        """
        text = sheet.text(row, "gpu type")
        found = set()
        for name in re.split("[|,;]", text) if text else slurm.types_of(sheet, row):
            if (key := _key(name)) in self._labels:
                found.add(self._labels[key])
            elif key not in ("", "any"):
                shown = name.strip()[:_LONGEST_LABEL]
                advice = type_advice(shown, self._labels.values())
                sheet.remarks.add(row.line, f"with the GPU type {shown} ignored, as no node has it ({advice})")
        return tuple(sorted(found))


def _key(model: str) -> str:
    return re.sub(r"[\W_]", "", normalize("NFKC", model).lower())
