"""The cost of one CEL evaluation. The cost depends on the expression and the device, and never on the machine.

An evaluation cannot be interrupted. So its worst case is computed first, from upper bounds on the sizes of all values.
Only regular expressions are metered during the evaluation, because their cost is not known until they are compiled. One
unit of cost is one step of the runtime, or eight bytes that the runtime copies or compares.
"""

from collections.abc import Container
from itertools import zip_longest
from math import prod

from vcsched.model.rules.devices.cel.syntax import CALL, CONSTANT, ENTRY, LIST, LOOP, SELECT, STRUCT, VARIABLE, Node

MOST = 10_000_000
"""The limit for one evaluation."""

START, CALLBACK, CONVERSION = 300, 200, 10
"""Three costs, in this order:

- starting the CEL runtime for one evaluation;
- one call from the runtime to a function that is written in Python;
- converting eight bytes of the arguments of such a call.
"""

Size = tuple[int, ...]
"""Upper bounds on the size of a CEL value, with one number for each level of nesting. The last number counts bytes.

For example, (3, 64) is a list of at most 3 strings of at most 64 bytes each. A map's keys and values count as its
elements.
"""

_SCALAR: Size = (8,)
_TEXT: Size = (64,)  # the API server's limit for the names and values of attributes


class CostError(Exception):
    """An evaluation exceeds the cost limit."""


class Meter:
    """A sum of costs that raises `CostError` beyond the limit."""

    def __init__(self) -> None:
        self.spent = 0

    def spend(self, cost: int) -> None:
        self.spent += cost
        if self.spent > MOST:
            raise CostError


def worst_case(tree: Node, callbacks: Container[str], domains: int, identifiers: int) -> int:
    """Return the highest possible cost of evaluating an expression for one device. Raises `CostError`.

    - `callbacks`: the names of the functions that are written in Python.
    - `domains`: the number of the device's attribute domains.
    - `identifiers`: the largest number of names in one domain.
    """
    estimate = _Estimate(callbacks)
    device = (4, domains, identifiers, *_TEXT)
    result = estimate.size(tree, {"device": device, ".device": device}, 1)
    estimate.spend(START + _units(result))
    return estimate.spent


class _Estimate(Meter):
    def __init__(self, callbacks: Container[str]) -> None:
        super().__init__()
        self._callbacks = callbacks

    def size(self, node: Node, scope: dict[str, Size], times: int) -> Size:
        """Return an upper bound on the size of the value of the expression `node`.

        Also add the cost of evaluating the expression `times` times to `spent`. `scope` has the sizes of the variables.
        """
        self.spend(times)
        if node.kind == CONSTANT:
            return _widest(_SCALAR, *[(len(value),) for value in node.rest.values() if isinstance(value, bytes)])
        if node.kind == VARIABLE:
            return scope.get(node.name, _SCALAR)
        if node.kind == LOOP:
            return self._loop(node, scope, times)
        sizes = [self.size(child, scope, times) for child in node.children]
        if node.kind == SELECT:
            return _TEXT if node.name == "driver" and node.children[0].name == "device" else _item(sizes[0])
        if node.kind == CALL:
            cost, size = _call(node, sizes)
            if node.name in self._callbacks:
                cost += CALLBACK + CONVERSION * sum(map(_units, sizes))
            self.spend(times * cost)
            return size
        if node.kind == ENTRY:
            return _widest(*sizes)
        return (len(sizes) * (1 if node.kind == LIST else 2), *_widest(*sizes))

    def _loop(self, node: Node, scope: dict[str, Size], times: int) -> Size:
        over, first, condition, step, result = node.children
        one, other, accumulator = node.variables
        whole, size = self.size(over, scope, times), self.size(first, scope, times)
        rounds = max(1, whole[0])
        inner = scope | {accumulator: size, one: _item(whole), other: _item(whole)}
        self.size(condition, inner, times * rounds)
        added = self.size(step, inner, times * rounds)
        if first.kind in (LIST, STRUCT) and not first.parts:  # it collects, and each round copies the collection
            size = (rounds * added[0], *added[1:])
            self.spend(times * rounds * (size[0] if first.kind == LIST else CONVERSION * _units(size)))
        return self.size(result, scope | {accumulator: size}, times)


def _call(node: Node, sizes: list[Size]) -> tuple[int, Size]:
    """Return the cost of a function call, and the size of its result.

    `sizes` has the sizes of the arguments. In a call such as `sets.contains(a, b)`, the first entry belongs to the
    namespace `sets`, and not to a real argument.
    """
    first, last = (sizes[0], sizes[-1]) if sizes else (_SCALAR, _SCALAR)
    units, length = [_units(each) for each in sizes], _bytes(first)
    size: Size
    match node.name:
        case "_[_]" | "_[?_]" | "_?._" | "first" | "last" | "min" | "max":
            return _units(last) if len(sizes) > 1 else 0, _item(first)
        case "_&&_" | "_||_" | "!_" | "@not_strictly_false" | "hasValue" | "type":
            return 0, _SCALAR
        case "_?_:_":
            return 0, _widest(*sizes[1:])
        case "or" | "orValue" | "value" | "dyn" | "of" | "optional.of" | "ofNonZeroValue":
            return 0, _widest(*[each for each in sizes if each != _SCALAR] or [_SCALAR])
        case "_==_" | "_!=_" | "_<_" | "_<=_" | "_>_" | "_>=_" | "startsWith" | "endsWith":
            return min(units), _SCALAR
        case "@in" | "size" | "int" | "uint" | "double" | "_-_" | "_*_" | "_/_" | "_%_":
            return sum(units), _SCALAR
        case "contains" | "intersects" | "equivalent" | "indexOf" | "lastIndexOf":
            return prod(sorted(units)[-2:]), _SCALAR
        case "sort" | "distinct" | "@sortByAssociatedKeys":
            return first[0] * sum(units), first
        case "reverse" | "slice" | "unwrapOpt":
            return sum(units), first
        case "split" | "findAll":
            return length + sum(units), (length + 1, length)
        case "getQuery":
            return length, (length, length, length)
        case "containsIP" | "containsCIDR" | "masked" | "prefixLength":
            return 10 * CALLBACK, _TEXT
        case "validate":
            return sum(units), (1, *_TEXT)
        case "unwrap":
            size = last
        case "cel.@mapInsert":
            size = last if len(sizes) == 2 else (2, *_widest(*sizes[1:]))
        case "flatten":
            size = (prod(first[:-1]), *_widest(*[first[level:] for level in range(1, len(first))]))
        case "range":  # as in Kubernetes, only a constant has a bound
            count = node.children[-1].integer if sizes else None
            size = (MOST if count is None else count, *_SCALAR)
        case "_+_":
            size = (first[0] + last[0], *_widest(first[1:], last[1:]))
        case "replace":
            size = (length + (length + 1) * max(map(_bytes, sizes[2:3]), default=0),)
        case "join":
            size = (length + (first[0] * _bytes(last) if len(sizes) > 1 else 0),)
        case "format":  # a clause of four bytes can give a thousand digits
            size = (256 * length + 4 * _bytes(last),)
        case "quote":
            size = (2 * _bytes(last) + 2,)
        case _:
            size = (max(32, sum(map(_bytes, sizes))),)
    return sum(units) + _units(size), size


def _bytes(size: Size) -> int:
    return prod([max(1, each) for each in size])


def _units(size: Size) -> int:
    return (_bytes(size) + 7) // 8


def _widest(*sizes: Size) -> Size:
    return tuple(map(max, zip_longest(*sizes, fillvalue=0)))


def _item(size: Size) -> Size:
    return size[1:] or _SCALAR
