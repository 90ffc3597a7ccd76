"""Shares the CPUs and GPUs of a job's pods among the steps that run side by side."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from itertools import count
from typing import NamedTuple


class Request(NamedTuple):
    """What a step needs.

    - `cpus`, `gpus`: for each of its nodes, the largest first.
    - `required`, `excluded`: the ranks of the pods that it must have, and must not have.
    - `overlaps`: it neither waits for other steps nor keeps them waiting.
    """

    cpus: list[int]
    gpus: list[int]
    required: list[int]
    excluded: list[int]
    overlaps: bool


class Grant(NamedTuple):
    """The number of a step, the ranks of its pods, and the numbers of its GPUs in each."""

    step: int
    ranks: list[int]
    gpus: list[list[int]]


class Allocation:
    """The free resources of a job's pods."""

    def __init__(self, pods: int, cpus: int, gpus: int) -> None:
        self._all_gpus = set(range(gpus))
        self._cpus, self._gpus = [cpus] * pods, [set(self._all_gpus) for _ in range(pods)]
        self._steps, self._changed = count(), asyncio.Condition()

    @asynccontextmanager
    async def holding(self, request: Request, on_wait: Callable[[], None]) -> AsyncIterator[Grant]:
        """Hold the resources for a step. `on_wait` is called if other steps must end first."""
        if not (ranks := self._choose(request)):
            on_wait()
            async with self._changed:
                ranks = await self._changed.wait_for(lambda: self._choose(request))
        pools = [self._all_gpus if request.overlaps else self._gpus[rank] for rank in ranks]
        gpus = [sorted(pool)[:needed] for pool, needed in zip(pools, request.gpus, strict=True)]
        held = [] if request.overlaps else list(zip(ranks, request.cpus, gpus, strict=True))
        for rank, cpus, own in held:
            self._cpus[rank] -= cpus
            self._gpus[rank].difference_update(own)
        try:
            yield Grant(next(self._steps), ranks, gpus)
        finally:
            for rank, cpus, own in held:
                self._cpus[rank] += cpus
                self._gpus[rank].update(own)
            async with self._changed:
                self._changed.notify_all()

    def _choose(self, request: Request) -> list[int]:
        """Return the ranks for a step, or nothing if it does not fit now."""

        def fits(rank: int) -> bool:
            return request.overlaps or (
                self._cpus[rank] >= request.cpus[0] and len(self._gpus[rank]) >= request.gpus[0]
            )

        if not all(map(fits, request.required)):
            return []
        named = {*request.required, *request.excluded}
        others = [rank for rank in range(len(self._cpus)) if rank not in named and fits(rank)]
        ranks = [*request.required, *others][: len(request.cpus)]
        return sorted(ranks) if len(ranks) == len(request.cpus) else []
