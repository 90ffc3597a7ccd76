"""Counts the work that device selectors and the DRA allocator have done.

To measure an operation, read `EFFORT` before and after it.
"""

STEP = 250
"""The cost of one allocator step, in the units of a selector's cost."""


class Effort:
    """Counters of the work done to allocate devices. `units` is the total in the units of `cel.cost`, and `steps`
    counts only backtracking steps.
    """

    def __init__(self) -> None:
        self.units = self.steps = 0


EFFORT = Effort()
