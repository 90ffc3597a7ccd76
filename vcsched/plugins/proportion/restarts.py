"""Prevents evictions for a share that exists only while another queue's pods are being recreated.

Such a queue briefly requests nothing, so the others deserve more, and get free resources at once. An eviction would be
wasted: when the victims have gone, the pods are back, and the preemptor may not start. So evictions stay within what
queues would deserve if all still requested what they did a minute ago.
"""

from typing import TYPE_CHECKING

import numpy as np

from vcsched.plugins.proportion.deserved import divide

if TYPE_CHECKING:
    from vcsched.columns.table import BoolArray, FloatArray


def without_gaps(
    tolerance: FloatArray,
    total: FloatArray,
    deserved: FloatArray,
    most: FloatArray,
    alive: BoolArray,
    takes_part: BoolArray,
    weight: FloatArray,
    requested: FloatArray,
    *limits: np.ndarray,
) -> FloatArray:
    """Return what queues deserve of `total`, lowered to what they would if requests returned to their peaks in
    `most`.
    """
    gaps = (most - requested >= tolerance[:, None]) & alive
    if not (gaps & (requested - deserved < tolerance[:, None])).any():
        return deserved  # the queues with gaps would not deserve more with their peak requests
    then, _ = divide(tolerance, total, alive, takes_part | gaps.any(axis=0), weight, most, *limits)
    least: FloatArray = np.minimum(deserved, then)
    return least


def beside_restarts(
    tolerance: FloatArray, total: FloatArray, held: FloatArray, most_held: FloatArray, gaps: FloatArray
) -> FloatArray:
    """Return what each queue can hold without the resources that restarting pods of other queues have vacated.

    `most_held` is the recent peak of `held`; `gaps` are the requests that may come back. Pending pods vacate nothing.
    """
    vacated = np.clip(gaps, 0.0, most_held - held)
    by_others = vacated.sum(axis=1, keepdims=True) - vacated
    idle = (total - held.sum(axis=1))[:, None]
    most: FloatArray = np.maximum(most_held, held + idle - by_others)
    return np.where(by_others < tolerance[:, None], np.inf, most)
