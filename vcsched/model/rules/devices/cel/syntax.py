"""The syntax tree of an expression, read from and written to the `ParsedExpr` message of CEL's `syntax.proto`."""

from collections.abc import Iterator
from itertools import count
from typing import NamedTuple

from vcsched.kube.protobuf import field, fields

CONSTANT, VARIABLE, SELECT, CALL, LIST, STRUCT, LOOP = range(3, 10)
"""The kinds of nodes, as field numbers of `Expr`."""

ENTRY = 2
"""The node kind for an entry of a map literal. Unlike the other kinds, an entry is not an expression by itself."""

_PARTS = {SELECT: (1,), CALL: (1, 3), LIST: (1,), STRUCT: (2,), ENTRY: (3, 4), LOOP: (2, 4, 5, 6, 7)}
"""For each node kind, the numbers of the protobuf fields that hold its child nodes."""


class Node(NamedTuple):
    """One node of an expression's syntax tree.

    - `parts`: the children, each with its protobuf field number.
    - `rest`: the other protobuf fields.

    A macro expands to a loop node. The children of a loop are: the range, the accumulator's first value, the condition,
    the step and the result.
    """

    kind: int
    rest: dict[int, bytes | int]
    parts: tuple[tuple[int, Node], ...] = ()

    @property
    def children(self) -> list[Node]:
        return [child for _, child in self.parts]

    @property
    def name(self) -> str:
        """The name of a variable, a selected field or a function, or else ""."""
        return self._text({VARIABLE: 1, SELECT: 2, CALL: 2}.get(self.kind, 0))

    @property
    def string(self) -> str | None:
        """The value of a string constant."""
        return self._text(6) if self.kind == CONSTANT and 6 in self.rest else None

    @property
    def integer(self) -> int | None:
        """The value of an integer constant, modulo 2**64."""
        return int(self.rest[3]) if self.kind == CONSTANT and 3 in self.rest else None

    @property
    def is_test(self) -> bool:
        """Whether this node is the field selection in a call of `has`, such as `a.b` in `has(a.b)`."""
        return self.kind == SELECT and bool(self.rest.get(3))

    @property
    def variables(self) -> tuple[str, str, str]:
        """The names of a loop's two iteration variables and its accumulator."""
        return self._text(1), self._text(8), self._text(3)

    def having(self, children: list[Node]) -> Node:
        """Return a copy of this node with its children replaced by `children`."""
        return Node(self.kind, self.rest, tuple(zip([number for number, _ in self.parts], children, strict=True)))

    def _text(self, number: int) -> str:
        value = self.rest.get(number)
        return value.decode() if isinstance(value, bytes) else ""


def call(function: str, *arguments: Node, on: Node | None = None) -> Node:
    """Return the call of a function, or of a method `on` a value."""
    target = () if on is None else ((1, on),)
    return Node(CALL, {2: function.encode()}, (*target, *[(3, each) for each in arguments]))


def string(text: str) -> Node:
    """Return a string constant."""
    return Node(CONSTANT, {6: text.encode()})


def listed(items: list[Node]) -> Node:
    """Return a list literal."""
    return Node(LIST, {}, tuple((1, each) for each in items))


def read(serialized: bytes) -> Node:
    """Parse a serialized protobuf `Any` that holds a `ParsedExpr`, and return the expression's syntax tree."""
    # The recursion is safe, because the CEL parser has limited the depth of the tree.
    return _expression(dict(fields(dict(fields(serialized))[2]))[2])


def _expression(data: bytes) -> Node:
    return next(_node(kind, body) for kind, body in fields(data) if kind >= CONSTANT)


def _node(kind: int, data: bytes) -> Node:
    rest, parts, numbers = {}, [], _PARTS.get(kind, ())
    for number, value in fields(data):
        if number in numbers:
            parts.append((number, _node(ENTRY, value) if kind == STRUCT else _expression(value)))
        else:
            rest[number] = value
    return Node(kind, rest, tuple(parts))


def written(tree: Node) -> bytes:
    """Serialize a tree into the format that `read` takes, with new node ids and without source positions."""
    return field(1, "type.googleapis.com/cel.expr.ParsedExpr") + field(2, field(2, _bytes(tree, count(1))))


def _bytes(node: Node, ids: Iterator[int]) -> bytes:
    rest = node.rest | {1: next(ids)} if node.kind == ENTRY else node.rest
    if node.kind == CONSTANT and isinstance(double := rest.get(5), bytes):
        body = bytes([5 << 3 | 1]) + double  # the only field of a fixed size
    else:
        body = b"".join([field(number, value) for number, value in rest.items()])
        body += b"".join([field(number, _bytes(child, ids)) for number, child in node.parts])
    return body if node.kind == ENTRY else field(2, next(ids)) + field(node.kind, body)
