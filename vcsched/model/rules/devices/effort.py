"""A count of the work that selectors and backtracking have done. Callers measure its increase."""

STEP = 250
"""A step of the allocator takes about as long as so many units of a selector's cost."""


class Effort:
    """`units` are those of `cel.cost`, and `steps` counts backtracking alone."""

    def __init__(self) -> None:
        self.units = self.steps = 0


EFFORT = Effort()
