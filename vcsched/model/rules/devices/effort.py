"""A count of the work that selectors and backtracking have done. Callers measure its increase."""

STEP = 250
"""The cost of one allocator step, in the units of a selector's cost."""


class Effort:
    """Counters of the work done to allocate devices. `units` is the total in the units of `cel.cost`, and `steps`
    counts only backtracking steps.
    """

    def __init__(self) -> None:
        self.units = self.steps = 0


EFFORT = Effort()
