"""Indexes that find the selectors which match a pod, and the pods which match a selector, without comparing all pairs.

Nearly every selector requires one particular label, such as `app=web`. The selector is indexed under that label, so
only a pod's own labels need to be looked up. In the other direction, pods are indexed by namespace and by each label
key that selectors use. See docs/design.md#caches.
"""

from collections.abc import Iterable, Iterator
from typing import Any, Protocol

from vcsched.model.rules.selectors import LabelRule, Labels, Selector

type _Drawer[T] = dict[T, LabelRule | None]
"""The entries whose selectors require one particular label, such as `app=web`.

Each entry maps to the rule that a pod must match as well, or to None if that label is enough.
"""


class SelectorIndex[T]:
    """An index of entries that each have a pod selector. `find` returns those whose selector matches a pod."""

    def __init__(self) -> None:
        self._by_key: dict[str, dict[tuple[str | None, str], _Drawer[T]]] = {}
        self._loose: dict[str | None, _Drawer[T]] = {}  # by namespace: selectors that require no single value

    def __bool__(self) -> bool:
        return any(self._by_key.values()) or bool(self._loose)

    def add(self, selector: Selector, thing: T) -> None:
        rest = None if len(selector.rule.requirements or ()) == (selector.index_key is not None) else selector.rule
        for drawers, place in self._places(selector):
            drawers.setdefault(place, {})[thing] = rest

    def remove(self, selector: Selector, thing: T) -> None:
        for drawers, place in self._places(selector):
            del drawers[place][thing]
            if not drawers[place]:
                del drawers[place]
        if selector.index_key is not None and not self._by_key.get(selector.index_key[0]):
            self._by_key.pop(selector.index_key[0], None)

    def _places(self, selector: Selector) -> Iterator[tuple[dict[Any, _Drawer[T]], Any]]:
        """Yield each (dictionary, key) under which a selector is indexed, one for each namespace that it covers.

        Yield nothing if the selector can match no pod.
        """
        if selector.is_nobody:
            return
        pair = selector.index_key
        for namespace in selector.namespaces if selector.namespaces is not None else (None,):
            if pair is None:
                yield self._loose, namespace
            else:
                yield self._by_key.setdefault(pair[0], {}), (namespace, pair[1])

    def find(self, namespace: str, labels: Labels) -> list[T]:
        """Return all entries whose selector matches a pod with these labels in this namespace."""
        found: list[T] = []
        for key, drawers in self._by_key.items():
            value = labels.get(key)
            if value is not None:
                _take(found, labels, drawers.get((namespace, value)))
                _take(found, labels, drawers.get((None, value)))
        if self._loose:
            _take(found, labels, self._loose.get(namespace))
            _take(found, labels, self._loose.get(None))
        return found


def _take[T](found: list[T], labels: Labels, drawer: _Drawer[T] | None) -> None:
    if drawer:
        found += [thing for thing, rest in drawer.items() if rest is None or rest.matches(labels)]


class Labelled(Protocol):
    """A pod in `PodIndex`, with the labels it had when it was added."""

    @property
    def uid(self) -> str: ...
    @property
    def namespace(self) -> str: ...
    @property
    def labels(self) -> Labels: ...


class PodIndex[L: Labelled]:
    """An index of pods by uid, and by namespace and label. A label key is indexed when it is first used."""

    def __init__(self) -> None:
        self.by_uid: dict[str, L] = {}
        self._by_namespace: dict[str, dict[str, L]] = {}
        self._by_key: dict[str, dict[tuple[str, str], dict[str, L]]] = {}

    def add(self, pod: L) -> None:
        uid, namespace = pod.uid, pod.namespace
        self.by_uid[uid] = pod
        same = self._by_namespace.get(namespace)
        if same is None:
            same = self._by_namespace[namespace] = {}
        same[uid] = pod
        for key, values in self._by_key.items():
            value = pod.labels.get(key)
            if value is not None:
                values.setdefault((namespace, value), {})[uid] = pod

    def pop(self, uid: str) -> L | None:
        """Take a pod out; None if it is not there."""
        pod = self.by_uid.pop(uid, None)
        if pod is None:
            return None
        namespace = pod.namespace
        same = self._by_namespace[namespace]
        del same[uid]
        if not same:
            del self._by_namespace[namespace]
        for key, values in self._by_key.items():
            value = pod.labels.get(key)
            if value is not None:
                alike = values[namespace, value]
                del alike[uid]
                if not alike:
                    del values[namespace, value]
        return pod

    def forget_unused_keys(self) -> None:
        """Stop indexing the label keys that no pod has."""
        self._by_key = {key: values for key, values in self._by_key.items() if values}

    def find(self, selector: Selector) -> Iterable[L]:
        """Yield the pods that a selector matches."""
        if selector.is_nobody:
            return
        namespaces = self._by_namespace if selector.namespaces is None else selector.namespaces
        pair = selector.index_key
        values = None if pair is None else self._values_of(pair[0])
        for namespace in list(namespaces):
            if values is None or pair is None:
                candidates = self._by_namespace.get(namespace)
            else:
                candidates = values.get((namespace, pair[1]))
            for pod in (candidates or {}).values():
                if selector.matches(pod.labels):
                    yield pod

    def _values_of(self, key: str) -> dict[tuple[str, str], dict[str, L]]:
        values = self._by_key.get(key)
        if values is None:
            values = self._by_key[key] = {}
            for uid, pod in self.by_uid.items():
                value = pod.labels.get(key)
                if value is not None:
                    values.setdefault((pod.namespace, value), {})[uid] = pod
        return values
