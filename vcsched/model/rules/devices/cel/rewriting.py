"""One pass over a CEL expression. It finds which device fields are read, and adapts the expression to cel-cpp.

In Kubernetes, `device.attributes` and `device.capacity` give an empty map for an unknown domain. The cel-cpp runtime
takes only plain maps. So each lookup in these two maps is rewritten to have that default, even a lookup through a
variable.
"""

from typing import NamedTuple

from vcsched.model.rules.devices.cel.syntax import (
    CALL,
    LIST,
    LOOP,
    SELECT,
    STRUCT,
    VARIABLE,
    Node,
    call,
    listed,
    string,
)

Read = tuple[bool, str, str, str]
"""A device attribute or capacity that an expression reads: (is a capacity, qualified name, domain, identifier)."""

_LOOKUPS = {"_[_]": False, "_[?_]": True, "_?._": True}  # whether the result is an optional value
_CHOICES = {"_?_:_", "_+_", "dyn", "orValue", "value"}  # their result is, or consists of, their arguments
_OWN = {"matches": 2, "indexOf": 2, "lastIndexOf": 2, "cel.@mapInsert": 0}
"""The CEL functions whose calls are redirected to the module `functions`.

The runtime either implements them only in part, or cannot measure their cost. Each name maps to the number of arguments
of the calls to redirect, or to 0 for all calls.
"""

_DEVICE, _DOMAINS, _IDENTIFIERS, _VALUE = range(4)


class _Place(NamedTuple):
    """The part of the `device` variable to which a sub-expression refers, such as
    `device.attributes["gpu.example.com"]`.

    - `level`: how many lookups lead from `device` to this part; 2 in the example. A list of such parts has a level that
      is lower by one, because indexing the list is one more lookup.
    - `keys`: the keys of these lookups, or None if any key is not a constant.
    """

    level: int
    keys: tuple[str, ...] | None
    is_optional: bool = False


_Scope = dict[str, _Place | None]


def rewritten(tree: Node) -> tuple[Node, tuple[Read, ...] | None]:
    """Return (the tree rewritten for the runtime, the attributes and capacities that the expression reads).

    The second item is None if the expression may read any of them.
    """
    rewriter = _Rewriter()
    tree, place = rewriter.visit(tree, {"device": _Place(_DEVICE, ())})
    rewriter.use(place)
    return tree, None if rewriter.reads_any else tuple(rewriter.reads)


class _Rewriter:
    def __init__(self) -> None:
        self.reads: dict[Read, None] = {}
        self.reads_any = False

    def use(self, place: _Place | None) -> None:
        """Record that the expression reads the part `place` of the device.

        A single attribute or capacity is added to `reads`. A larger or unknown part sets `reads_any`.
        """
        match place:
            case None | _Place(keys=("driver" | "allowMultipleAllocations",)):
                pass
            case _Place(keys=(section, domain, identifier)):
                self.reads[section == "capacity", f"{domain}/{identifier}", domain, identifier] = None
            case _:
                self.reads_any = True

    def visit(self, node: Node, scope: _Scope) -> tuple[Node, _Place | None]:
        """Rewrite a syntax node. Return the new node, and the part of `device` that it evaluates to, if any."""
        name = node.name
        if node.kind == VARIABLE:
            return node, _Place(_DEVICE, ()) if name == ".device" else scope.get(name)
        if node.kind == LOOP:
            return self._loop(node, scope)
        visited = [self.visit(child, scope) for child in node.children]
        children, places = [child for child, _ in visited], [place for _, place in visited]
        node = node.having(children)
        if (node.kind == SELECT or name in _LOOKUPS) and places[0] is not None and places[0].level < _VALUE:
            self.use(places[-1] if node.kind == CALL else None)
            return self._lookup(node, places[0])
        for place in places:
            self.use(place)
        if node.kind == CALL:
            node = _call(node)
        parts = [each for each in (places[1:] if name == "_?_:_" else places) if each and each.level < _VALUE]
        if parts and (node.kind == LIST or name in _CHOICES):
            return node, _Place(parts[0].level - (node.kind == LIST), parts[0].keys if name == "dyn" else None)
        return node, None

    def _lookup(self, node: Node, of: _Place) -> tuple[Node, _Place | None]:
        operand = node.children[0]
        key = string(node.name) if node.kind == SELECT else node.children[1]
        keys = None if of.keys is None or key.string is None else (*of.keys, key.string)
        place = _Place(of.level + 1, keys, of.is_optional or (node.kind == CALL and _LOOKUPS[node.name]))
        if of.level == _DOMAINS:
            found = call("orValue", Node(STRUCT, {}), on=call("_[?_]", operand, key))
            if node.is_test:
                return call("hasValue", on=call("optional.of", found)), None
            return call("optional.of", found) if place.is_optional else found, place
        if node.is_test:
            self.use(place)
            return node, None
        return node, place

    def _loop(self, node: Node, scope: _Scope) -> tuple[Node, _Place | None]:
        over, first, condition, step, result = node.children
        (over, whole), (first, bound) = self.visit(over, scope), self.visit(first, scope)
        self.use(whole)
        one, other, accumulator = node.variables
        item = whole and _Place(whole.level + 1, None)
        outer = scope | {accumulator: bound}
        inner = outer | ({one: None, other: item} if other else {one: item})
        (condition, _), (step, _) = self.visit(condition, inner), self.visit(step, inner)
        result, place = self.visit(result, outer)
        return node.having([over, first, condition, step, result]), place


def _call(node: Node) -> Node:
    """Rewrite a call so that it suits the Python implementation in `functions`.

    Those implementations cannot take an argument of unknown type, and cannot return an optional value.
    """
    if _OWN.get(node.name) in (0, len(node.parts)):
        return call(f"@{node.name}", listed(node.children))
    if node.name in ("validate", "named"):
        return call("optional.ofNonZeroValue", node)
    return node
