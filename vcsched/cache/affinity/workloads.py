"""Finds the selector for the default topology spread, which applies to pods without spread constraints.

The selector combines the selectors of the pod's Services and of the pod's owner. Services are indexed by namespace. A
namespace is indexed again after one of its workloads has changed. Owners are looked up by name. Spec 06 §3.7 rule 1.
"""

from typing import TYPE_CHECKING

from vcsched.cache.affinity.label_index import SelectorIndex
from vcsched.kube.objects import ReplicaSet, ReplicationController, Service, StatefulSet
from vcsched.model.rules.selectors import NOBODY, LabelRule, Selector, compile_pairs
from vcsched.model.rules.spread import default_rule

if TYPE_CHECKING:
    from vcsched.cache.sums.tables import Cluster
    from vcsched.kube.objects import Pod

_OWNERS = {
    ("v1", "ReplicationController"): ReplicationController,
    ("apps/v1", "ReplicaSet"): ReplicaSet,
    ("apps/v1", "StatefulSet"): StatefulSet,
}


class WorkloadSelectors:
    """Finds the selector for a pod's default topology spread, from its Services and its controller.

    Report changes of those objects with `changed(namespace)`.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._services: SelectorIndex[str] = SelectorIndex()
        self._filed: dict[str, dict[str, Selector]] = {}  # namespace -> key of a Service -> its selector
        self._rules: dict[tuple[object, ...], LabelRule] = {}
        self._stale: set[str] = set()
        self._all_stale = True

    def changed(self, namespace: str) -> None:
        """Note that a Service or workload in this namespace was added or removed, or changed its selector."""
        self._stale.add(namespace)

    def rule_of(self, pod: Pod) -> LabelRule:
        """Return the selector of a pod's default topology spread.

        It matches the pods with the same Services and controller. Return `NOBODY` if the pod has neither a Service nor
        a controller with a selector.
        """
        if self._all_stale or self._stale:
            self._file()
        meta = pod.metadata
        keys = self._services.find(meta.namespace, meta.labels) if meta.namespace in self._filed else ()
        owner = self._owner(pod) if meta.owner_references else None
        if not keys and owner is None:
            return NOBODY
        name = (*keys, owner)
        rule = self._rules.get(name)
        if rule is None:
            services = [self._cluster.workloads[Service][key].spec.selector for key in sorted(keys)]
            selector = None if owner is None else self._cluster.workloads[owner[0]][owner[1]].spec.selector
            rule = self._rules[name] = default_rule(services, selector)
        return rule

    def _owner(self, pod: Pod) -> tuple[type, str] | None:
        for reference in pod.metadata.owner_references:
            kind = _OWNERS.get((reference.api_version, reference.kind)) if reference.controller else None
            if kind is not None:
                key = f"{pod.metadata.namespace}/{reference.name}"
                return (kind, key) if key in self._cluster.workloads.get(kind, {}) else None
        return None

    def _file(self) -> None:
        services = self._cluster.workloads.get(Service, {})
        stale = None if self._all_stale else self._stale
        for namespace in list(self._filed) if stale is None else stale:
            for key, selector in self._filed.pop(namespace, {}).items():
                self._services.remove(selector, key)
        for key, service in services.items():
            namespace = service.metadata.namespace
            if service.spec.selector and (stale is None or namespace in stale):
                selector = Selector(frozenset((namespace,)), compile_pairs(service.spec.selector))
                self._services.add(selector, key)
                self._filed.setdefault(namespace, {})[key] = selector
        self._rules.clear()
        self._stale.clear()
        self._all_stale = False
