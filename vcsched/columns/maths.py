"""Operations that let one filter or score formula run on arrays (all nodes) and on plain floats (one node).

Placing a pod changes one node. Recomputing that node costs about 50 µs through numpy, but only about 6 µs on floats
(docs/design.md#formulas). A formula that reads free resources is written once with these operations, and runs both
ways. It must not use `if`, `~`, `**`, `log` or `exp`, which give different results on arrays and floats.
"""

import math
from typing import TYPE_CHECKING, Any, override

import numpy as np

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray


class Maths:
    """The operations that a formula may use besides `+`, `-`, `*` and comparisons. This class implements them for
    floats.

    `div` returns 0 for a division by zero.
    """

    def both(self, a: Any, b: Any) -> Any:
        return a and b

    def either(self, a: Any, b: Any) -> Any:
        return a or b

    def no(self, a: Any) -> Any:
        return not a

    def where(self, test: Any, yes: Any, otherwise: Any) -> Any:
        return yes if test else otherwise

    def div(self, a: Any, b: Any) -> Any:
        return a / b if b else 0.0

    def trunc(self, a: Any) -> Any:
        return float(math.trunc(a))

    def sqrt(self, a: Any) -> Any:
        return math.sqrt(a)

    def minimum(self, a: Any, b: Any) -> Any:
        return a if a < b else b

    def maximum(self, a: Any, b: Any) -> Any:
        return a if a > b else b

    def look_up(self, table: FloatArray, number: Any) -> Any:
        return table.item(min(max(int(number), 0), len(table) - 1))


class ArrayMaths(Maths):
    """The operations of `Maths` on arrays, with results that are identical bit for bit."""

    @override
    def both(self, a: Any, b: Any) -> Any:
        return np.logical_and(a, b)

    @override
    def either(self, a: Any, b: Any) -> Any:
        return np.logical_or(a, b)

    @override
    def no(self, a: Any) -> Any:
        return np.logical_not(a)

    @override
    def where(self, test: Any, yes: Any, otherwise: Any) -> Any:
        return np.where(test, yes, otherwise)

    @override
    def div(self, a: Any, b: Any) -> Any:
        divisible = np.not_equal(b, 0)
        if np.count_nonzero(divisible) == divisible.size:
            return np.divide(a, b)  # without a mask this costs a fifth
        return np.divide(a, b, out=np.zeros(np.broadcast(a, b).shape), where=divisible)

    @override
    def trunc(self, a: Any) -> Any:
        return np.trunc(a) + 0.0  # no negative zero, as on floats

    @override
    def sqrt(self, a: Any) -> Any:
        return np.sqrt(a)

    @override
    def minimum(self, a: Any, b: Any) -> Any:
        return np.minimum(a, b)

    @override
    def maximum(self, a: Any, b: Any) -> Any:
        return np.maximum(a, b)

    @override
    def look_up(self, table: FloatArray, number: Any) -> Any:
        return table.take(number.astype(np.intp), mode="clip")  # beyond an end: the last entry


ARRAYS: Maths = ArrayMaths()
FLOATS: Maths = Maths()
