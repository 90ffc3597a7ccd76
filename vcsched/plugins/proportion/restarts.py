"""Prevents evictions for a share that exists only while another queue's pods are being recreated.

A queue whose pods are being recreated briefly requests nothing. The other queues then deserve more, and get free
resources at once. But an eviction would be wasted: by the time the victims are gone, the recreated pods are back, and
the preemptor may not start. So a queue evicts only up to what it would deserve with the requests of a minute ago.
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
    """Return what each queue deserves of `total` if the requests that have recently dropped come back.

    `most` has the recent peaks of the queues' requests. The result is the lower of the present shares, `deserved`, and
    the shares that these peaks would give. The other arguments are those of `divide`.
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
    """Return what each queue can hold without using resources that restarting pods of other queues have vacated.

    - `held`, `most_held`: what each queue holds now, and the recent peak of that.
    - `gaps`: how far each queue's requests are below their recent peak.

    Only resources that a queue really held count as vacated. The request of a deleted pod that was pending does not.
    """
    vacated = np.clip(gaps, 0.0, most_held - held)
    by_others = vacated.sum(axis=1, keepdims=True) - vacated
    idle = (total - held.sum(axis=1))[:, None]
    most: FloatArray = np.maximum(most_held, held + idle - by_others)
    return np.where(by_others < tolerance[:, None], np.inf, most)
