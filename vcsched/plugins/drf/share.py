"""Computes a job's dominant share: the largest fraction that it holds of any resource of the cluster (spec 05 §6.1)."""

from typing import TYPE_CHECKING

from vcsched.model.amounts.algebra import tolerance
from vcsched.model.amounts.gpu_types import is_typed

if TYPE_CHECKING:
    from vcsched.columns.space import Space
    from vcsched.columns.table import Cells, FloatArray
    from vcsched.model.job import Job
    from vcsched.model.task import Task

Amounts = list[float]
"""One amount for each resource that the cluster has, in the order of `Shares.columns`."""


class Shares:
    """Computes the dominant shares of jobs in one session, always from what a job holds at that moment."""

    def __init__(self, space: Space, total: FloatArray, charged: Cells) -> None:
        """Take the cluster's size, `total`, by column, and what each job holds, `charged`, by column and job row."""
        has = [(c, have) for c, have in enumerate(total.tolist()) if have >= tolerance(space.names[c])]
        has = [(c, have) for c, have in has if not is_typed(space.names[c])]
        self.columns = [c for c, _ in has]
        self._totals = [have for _, have in has]
        self._terms = [(charged[c], have) for c, have in has]
        self._place = {c: place for place, c in enumerate(self.columns)}

    def of(self, job: Job) -> float:
        """Return a job's current dominant share of the cluster."""
        row = job.row
        share = 0.0
        for cells, have in self._terms:
            part = cells[row] / have
            if part > share:
                share = part
        return share

    def amounts(self, job: Job) -> Amounts:
        """Return a copy of what a job holds, with one amount for each resource in `columns`."""
        row = job.row
        return [cells[row] for cells, _ in self._terms]

    def change(self, amounts: Amounts, task: Task, sign: float) -> None:
        """Add a task's request to `amounts` in place if `sign` is 1, or subtract it if `sign` is -1."""
        for column, amount in task.request.items:
            place = self._place.get(column)
            if place is not None:
                amounts[place] += sign * amount

    def of_amounts(self, amounts: Amounts) -> float:
        """Return the dominant share of the cluster that these amounts make up."""
        return max((amount / have for amount, have in zip(amounts, self._totals, strict=True)), default=0.0)
