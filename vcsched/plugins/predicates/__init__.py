"""predicates: the node filters of kube-scheduler (spec 06 §2).

Each filter has its own module and works on all nodes at once. `plugin` registers them.
"""

from vcsched.plugins.predicates.plugin import Predicates

__all__ = ["Predicates"]
