"""predicates: the node filters of kube-scheduler (spec 06 §2).

One module a filter, over columns, put together in `plugin`.
"""

from vcsched.plugins.predicates.plugin import Predicates

__all__ = ["Predicates"]
