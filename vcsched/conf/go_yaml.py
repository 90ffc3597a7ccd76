"""YAML as Volcano reads it, with the line and column of every node (spec 03 §5, "YAML type traps").

Plain scalars follow the rules of Go's YAML library, which differ from PyYAML's: `y` and `n` are booleans, `1e3` is a
float, `08` is the float 8.0, and `10:00` is text. Only the first document of a text is read.

A small text can expand enormously, because nested aliases or merges can double its size with each line. So the expanded
size is counted before the tree is walked. An oversized text is refused, as in the Go library.
"""

import re
from collections.abc import Iterator
from datetime import date, datetime
from itertools import chain
from typing import Any, override

import yaml

_PREFIX = "tag:yaml.org,2002:"
_WORDS: dict[str, Any] = {
    **dict.fromkeys(("", "~", "null", "Null", "NULL")),
    **dict.fromkeys(("y", "Y", "yes", "Yes", "YES", "on", "On", "ON", "true", "True", "TRUE"), True),
    **dict.fromkeys(("n", "N", "no", "No", "NO", "off", "Off", "OFF", "false", "False", "FALSE"), False),
    **dict.fromkeys((".nan", ".NaN", ".NAN"), float("nan")),
    **dict.fromkeys((".inf", ".Inf", ".INF", "+.inf", "+.Inf", "+.INF"), float("inf")),
    **dict.fromkeys(("-.inf", "-.Inf", "-.INF"), float("-inf")),
}
_INTEGERS = (
    (re.compile(r"[-+]?0[xX][0-9a-fA-F]+"), 16),
    (re.compile(r"[-+]?0[bB][01]+"), 2),
    (re.compile(r"[-+]?0[oO]?[0-7]+"), 8),
    (re.compile(r"[-+]?(0|[1-9][0-9]*)"), 10),
)
_FLOAT = re.compile(r"[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?")
_DAY = re.compile(r"(\d{4})-(\d{1,2})-(\d{1,2})")
_MOMENT = re.compile(
    r"(\d{4})-(\d{1,2})-(\d{1,2})(?:[Tt]|[ ]+(?=[^zZ+]*$))"
    r"(\d{1,2}):(\d{1,2}):(\d{1,2})(\.\d*)?([zZ]|[-+]\d\d:\d\d)?"
)
_MISPLACED = "; look for a missing dash or a wrong indentation in this line or above it"
_DEEPEST = 200
_LONGEST_KEY = 1024  # characters of a key without `?`, by YAML's specification
_MOST = 100_000  # values, aliases counted as often as they are used; a long text counts for several
LONGEST = 1 << 20  # characters of a text; a ConfigMap holds no more


class YamlError(ValueError):
    """The text is not YAML that can be read; `line` and `column` count from 1."""

    def __init__(self, message: str, line: int, column: int) -> None:
        super().__init__(message)
        self.line, self.column = line, column


class _Loader(yaml.SafeLoader):
    """PyYAML's safe loader, changed to type unquoted scalars as Go's YAML library does."""

    @override
    def resolve(self, kind: Any, value: Any, implicit: Any) -> str:
        if kind is yaml.ScalarNode and implicit[0]:
            return _PREFIX + _tag(scalar(value))
        return _PREFIX + {yaml.ScalarNode: "str", yaml.SequenceNode: "seq"}.get(kind, "map")

    # For each token, PyYAML looks at the possible key of every open bracket. They are ordered by age, so the oldest is
    # enough, and the time to read a text does not grow with its depth.

    @override
    def next_possible_simple_key(self) -> int | None:
        return next((key.token_number for key in self.possible_simple_keys.values()), None)

    @override
    def stale_possible_simple_keys(self) -> None:
        oldest = next(iter(self.possible_simple_keys.values()), None)
        if oldest is not None and (oldest.line != self.line or self.index - oldest.index > _LONGEST_KEY):
            super().stale_possible_simple_keys()

    @override
    def compose_scalar_node(self, anchor: Any) -> yaml.ScalarNode:
        event: Any = self.peek_event()  # type: ignore[no-untyped-call]
        try:
            node = super().compose_scalar_node(anchor)
            node.value.encode()
        except UnicodeEncodeError:
            raise YamlError("not YAML: an escape that stands for no character", *place(event)) from None
        except ValueError:
            raise YamlError(f"a number of {len(event.value):,} digits cannot be read", *place(event)) from None
        return node


def check_limits(text: str) -> None:
    """Raise `YamlError` if a text is too long, or its first document is nested too deeply or has too many values.

    This is a fast first check, which uses libyaml and builds nothing. Syntax errors and the expansion of aliases are
    checked later, by `compose`.
    """
    if len(text) > LONGEST:
        line, column = text.count("\n", 0, LONGEST) + 1, LONGEST - text.rfind("\n", 0, LONGEST)
        raise YamlError("longer than 1 MiB", line, column)
    depth = values = 0
    events: Iterator[Any] = yaml.parse(text, yaml.CSafeLoader)
    try:
        for event in events:
            if isinstance(event, yaml.DocumentEndEvent):
                return
            depth += isinstance(event, yaml.CollectionStartEvent) - isinstance(event, yaml.CollectionEndEvent)
            values += isinstance(event, yaml.NodeEvent)
            if depth > _DEEPEST:
                raise YamlError(f"nested more than {_DEEPEST} deep", *place(event))
            if values > _MOST:
                raise YamlError(f"comes to more than {_MOST:,} values", *place(event))
    except yaml.MarkedYAMLError as error:
        if "nesting depth" in str(error.problem) and (at := error.problem_mark):  # libyaml reads ahead to its own limit
            raise YamlError(f"nested more than {_DEEPEST} deep", at.line + 1, at.column + 1) from None
    except yaml.YAMLError, UnicodeError:
        return


def compose(text: str) -> yaml.Node | None:
    """Parse the first document into a node tree, or return None for an empty text. Raises `YamlError`."""
    check_limits(text)
    try:
        loader = _Loader(text)
        try:
            node: yaml.Node | None = loader.get_node() if loader.check_node() else None
            if node is not None:
                weigh(node)
        except (ValueError, OverflowError) as error:
            if isinstance(error, YamlError):
                raise
            at = loader.get_mark()
            raise YamlError("not YAML: an escape or number out of range", at.line + 1, at.column + 1) from None
        finally:
            loader.dispose()
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        line, column = (mark.line + 1, mark.column + 1) if mark else (1, 1)
        problem = error.problem or error.context or ""
        hint = _MISPLACED if problem.startswith(("mapping values are not allowed", "expected <block end>")) else ""
        raise YamlError(f"not YAML: {problem}{hint}", line, column) from None
    except yaml.reader.ReaderError as error:
        before = text[: error.position]
        line, column = before.count("\n") + 1, error.position - (before.rfind("\n") + 1) + 1
        raise YamlError(f"not YAML: {error.reason}", line, column) from None
    except RecursionError:
        raise YamlError(f"nested more than {_DEEPEST} deep", 1, 1) from None
    return node


def weigh(node: yaml.Node) -> int:
    """Return how many values a YAML document would have with all aliases expanded, without expanding them.

    Raises `YamlError` if there are too many.
    """
    return _weigh(node, {})


def _weigh(node: yaml.Node, known: dict[int, int]) -> int:
    """Return the number of values in a node with all aliases expanded. Raises `YamlError` if there are too many, or the
    node contains itself.
    """
    weight = known.get(id(node))
    if weight is None:
        known[id(node)] = 0  # being weighed
        if isinstance(node, yaml.ScalarNode):
            weight = 1 + len(node.value) // 16
        else:
            parts = node.value if isinstance(node, yaml.SequenceNode) else chain.from_iterable(node.value)
            weight = 1 + sum(_weigh(part, known) for part in parts)
        if weight > _MOST:
            raise YamlError(f"comes to more than {_MOST:,} values, each alias written out", *place(node))
        known[id(node)] = weight
    elif not weight:
        raise YamlError("nested in itself", *place(node))
    return weight


def value_of(node: yaml.Node) -> Any:
    """Return the plain value of a YAML node: dict, list, str, bool, int, float, date, datetime or None.

    All aliases of one anchor share one Python object. Raises `YamlError` if the node contains itself or is nested too
    deeply.
    """
    return _value(node, {}, 0)


def _value(node: yaml.Node, known: dict[int, Any], depth: int) -> Any:
    if id(node) not in known:
        if depth > _DEEPEST:
            raise YamlError(f"nested more than {_DEEPEST} deep", *place(node))
        known[id(node)] = _value_of_new(node, known, depth)
    return known[id(node)]


def _value_of_new(node: yaml.Node, known: dict[int, Any], depth: int) -> Any:
    if isinstance(node, yaml.ScalarNode):
        return _tagged(node)
    if isinstance(node, yaml.SequenceNode):
        return [_value(item, known, depth + 1) for item in node.value]
    result = {}
    for key_node, item in pairs(node):
        if not isinstance(key_node, yaml.ScalarNode):
            raise YamlError("a map or list cannot be a key", *place(key_node))
        result[_tagged(key_node)] = _value(item, known, depth + 1)
    return result


def pairs(node: yaml.Node, depth: int = 0) -> Iterator[tuple[yaml.Node, yaml.Node]]:
    """Yield the key and value nodes of a map. Entries merged with `<<` come first, so that the map's own keys override
    them.
    """
    if depth > _DEEPEST:
        raise YamlError(f"merged more than {_DEEPEST} deep", *place(node))
    own = []
    for key, item in node.value:
        if isinstance(key, yaml.ScalarNode) and key.value == "<<" and key.style is None:
            for merged in reversed(item.value) if isinstance(item, yaml.SequenceNode) else (item,):
                if not isinstance(merged, yaml.MappingNode):
                    raise YamlError("<< takes a map or a list of maps", *place(merged))
                yield from pairs(merged, depth + 1)
        else:
            own.append((key, item))
    yield from own


def place(node: yaml.Node) -> tuple[int, int]:
    """Return the line and column at which a node begins, counted from 1."""
    return node.start_mark.line + 1, node.start_mark.column + 1


def text_of(node: yaml.ScalarNode) -> str:
    """Return a scalar node as text. A number, boolean or date is returned as written, and null as ""."""
    return "" if node.tag == _PREFIX + "null" else str(node.value)


def scalar(text: str) -> Any:
    """Return the value of an unquoted scalar, by the rules of Go's YAML library."""
    if text in _WORDS:
        return _WORDS[text]
    if text[0] in "0123456789+-.":
        return _number_or_time(text)
    return text


def _number_or_time(text: str) -> Any:
    moment = _time(text)
    if moment is not None:
        return moment
    digits = text.replace("_", "")
    for pattern, base in _INTEGERS:
        if pattern.fullmatch(digits):
            number = int(digits, base)
            if -(2**63) <= number < 2**64:
                return number
    return float(digits) if _FLOAT.fullmatch(digits) else text


def _time(text: str) -> date | datetime | None:
    try:
        if day := _DAY.fullmatch(text):
            return date(*map(int, day.groups()))
        if moment := _MOMENT.fullmatch(text):
            *numbers, fraction, zone = moment.groups()
            micros = int((fraction or "").lstrip(".").ljust(6, "0")[:6])
            offset = datetime.strptime(zone or "Z", "%z").tzinfo
            year, month, dom, hour, minute, second = map(int, numbers)
            return datetime(year, month, dom, hour, minute, second, micros, offset)
    except ValueError:
        pass  # the 31st of June is text
    return None


def _tagged(node: yaml.ScalarNode) -> Any:
    kind = node.tag.removeprefix(_PREFIX)
    if kind == "str":
        return node.value
    try:
        value = scalar(node.value)
    except ValueError:
        raise YamlError(f"a number of {len(node.value):,} digits cannot be read", *place(node)) from None
    if _tag(value) == kind:
        return value
    if kind == "float" and _tag(value) == "int":
        return float(value)
    raise YamlError(f'"{node.value}" cannot be read as {node.tag.replace(_PREFIX, "!!")}', *place(node))


def _tag(value: Any) -> str:
    kinds = {bool: "bool", int: "int", float: "float", date: "timestamp", datetime: "timestamp", str: "str"}
    return kinds.get(type(value), "null")
