"""Reads the node selector, affinity and tolerations that a PodGroup's annotation states for its future pods.

They show which GPU types a job can use before it is admitted, when its pods do not exist yet.
"""

from functools import lru_cache

import msgspec

from vcsched.kube.objects import Pod, PodSpec, Toleration
from vcsched.model.limits import pod_excess
from vcsched.model.rules.node_affinity import NodeRule, node_rule


@lru_cache(maxsize=256)
def constraints_in(text: str) -> tuple[NodeRule, tuple[Toleration, ...]] | None:
    """Return the node rule and the tolerations in the annotation `GPU_NODES`; None if it cannot be read."""
    try:
        spec = msgspec.json.decode(text, type=PodSpec)
    except msgspec.DecodeError, RecursionError:
        return None
    return None if pod_excess(Pod(spec=spec)) else (node_rule(spec), spec.tolerations)
