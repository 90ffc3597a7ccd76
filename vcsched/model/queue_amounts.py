"""The warning about a queue's amount that the cluster cannot meet, which `queue set` and `plan` both give."""

from vcsched.model.amounts import resources
from vcsched.model.amounts.quantity import exact

ABOVE_CLUSTER = {
    "guarantee": "other queues can start no pod that needs it",
    "deserved": "the queue cannot get that much",
}


def above_cluster(field: str, name: str, amount: str, total: str) -> str:
    """Return a warning if a guarantee or deserved amount of the resource `name` exceeds the cluster's `total`, or "".

    This is not an error, since nodes may be added.
    """
    rounded = resources.human(name, resources.amounts({name: amount}).get(name, 0.0))  # as the total is
    if field not in ABOVE_CLUSTER or rounded == total or exact(amount) <= exact(total):
        return ""
    return f"{field} {name}={amount} is more than the cluster has ({total}); {ABOVE_CLUSTER[field]}"
