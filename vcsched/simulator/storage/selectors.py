"""Turns the label and field selectors of a query string into a predicate on objects.

A field selector may name any path, whereas the real server accepts only a few per kind. An absent field counts as "".
"""

from collections.abc import Callable
from typing import Any

from vcsched.kube.objects import LabelSelectorRequirement
from vcsched.kube.selector_text import parse_selector
from vcsched.simulator.storage.errors import ApiError

Obj = dict[str, Any]
Test = Callable[[Obj], bool]


def selector(labels: str, fields: str) -> Test | None:
    """Return a predicate for a label selector and a field selector, or None if both are empty.

    Raises ApiError 400 if one is invalid.
    """
    try:
        tests = [_label_test(term) for term in parse_selector(labels.strip()).match_expressions]
    except ValueError as error:
        raise ApiError(400, f"unable to parse requirement: {error}") from None
    tests += [_field_test(part) for part in fields.split(",") if part.strip()]
    if not tests:
        return None
    if len(tests) == 1:
        return tests[0]
    return lambda obj: all(test(obj) for test in tests)


def matches(selector: Obj | None, labels: dict[str, str]) -> bool:
    """Whether a `LabelSelector` object selects these labels; None selects nothing, {} everything."""
    if selector is None:
        return False
    if any(labels.get(key) != value for key, value in selector.get("matchLabels", {}).items()):
        return False
    return all(
        _holds(labels, rule["key"], rule["operator"].lower(), set(rule.get("values", ())))
        for rule in selector.get("matchExpressions", ())
    )


def _label_test(term: LabelSelectorRequirement) -> Test:
    key, operator, values = term.key, term.operator.lower(), set(term.values)
    return lambda obj: _holds(obj["metadata"].get("labels") or {}, key, operator, values)


def _holds(labels: dict[str, str], key: str, operator: str, values: set[str]) -> bool:
    if operator == "in":
        return labels.get(key) in values
    if operator == "notin":
        return labels.get(key) not in values
    return (key in labels) == (operator == "exists")


def _field_test(text: str) -> Test:
    for sign, wanted in (("!=", False), ("==", True), ("=", True)):
        path, hit, value = text.partition(sign)
        if hit:
            steps = ["source", "component"] if path == "source" else path.strip().split(".")  # as for an Event
            value = value.strip()
            return lambda obj: (_field(obj, steps) == value) == wanted
    raise ApiError(400, f"invalid field selector: {text!r}; use PATH=VALUE or PATH!=VALUE")


def _field(obj: Obj, steps: list[str]) -> str:
    value: Any = obj
    for step in steps:
        value = value.get(step) if isinstance(value, dict) else None
    if isinstance(value, bool):
        return str(value).lower()
    return "" if value is None else str(value)
