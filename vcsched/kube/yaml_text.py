"""Safe YAML loading for text that users write. Any text that cannot be read raises `yaml.YAMLError`."""

from collections.abc import Iterator
from typing import Any, override

import yaml

DEEPEST = 100
MOST_ALIASED = 100_000  # values that the aliases of one text may expand to


class _Constructor(yaml.constructor.SafeConstructor):
    @override
    def construct_object(self, node: yaml.Node, deep: bool = False) -> Any:
        try:
            return super().construct_object(node, deep)
        except LookupError, AttributeError, ValueError:  # PyYAML does not check `!!bool x` or `2026-13-01`
            problem = f"{str(node.value)[:40]!r} is not a valid {node.tag.rpartition(':')[2]}"
            raise yaml.MarkedYAMLError(problem=problem, problem_mark=node.start_mark) from None


class Loader(_Constructor, yaml.SafeLoader):
    """PyYAML's pure-Python safe loader. It is slower than `FastLoader`, but its errors quote the faulty line."""


class FastLoader(_Constructor, yaml.CSafeLoader):
    """The loader in C, for large files."""


def documents(text: str, most_aliased: int = MOST_ALIASED) -> Iterator[Any]:
    """Return an iterator over the non-empty documents of a YAML text.

    The text is first passed to `check`, so no values are built from a text that is invalid or too large.
    """
    check(text, most_aliased)
    return filter(None, yaml.load_all(text, FastLoader))


def most_aliased_in_objects(text: str) -> int:
    """Return the value of `most_aliased` to use for a YAML file with the objects of a whole cluster.

    It is higher than the default and grows with the text, because thousands of pods may be aliases of one template.
    """
    return MOST_ALIASED + 100 * len(text)


def check(text: str, most_aliased: int = MOST_ALIASED) -> None:
    """Raise `yaml.YAMLError` if a text has a syntax error, is nested too deeply, or has aliases that expand too far.

    `most_aliased` is the number of values to which all aliases together may expand.
    """
    sizes: dict[str | None, int] = {}
    opened: list[tuple[str | None, int]] = []
    values = aliased = 0
    for event in _events(text):
        if isinstance(event, yaml.AliasEvent):
            size = sizes.get(event.anchor, 1)
            values, aliased = values + size, aliased + size
        elif isinstance(event, yaml.CollectionStartEvent):
            opened.append((event.anchor, values))
            sizes[event.anchor] = most_aliased + 1  # an alias inside its own anchor never ends
        elif isinstance(event, yaml.CollectionEndEvent):
            anchor, before = opened.pop()
            sizes[anchor] = values - before + 1
        values += 1
        if aliased > most_aliased or len(opened) > DEEPEST:
            raise TooLargeError(f"nested over {DEEPEST} deep, or aliases expand to over {most_aliased:,} values")


def sentence(error: Exception) -> str:
    """Return a one-line message for a YAML error. It begins with the line number if that is known."""
    if isinstance(error, yaml.MarkedYAMLError) and error.problem_mark is not None:
        return f"line {error.problem_mark.line + 1}: not YAML: {error.problem}"
    return " ".join(str(error).split())


def _events(text: str) -> Iterator[yaml.Event]:
    try:
        yield from yaml.parse(text, yaml.CSafeLoader)
    except yaml.MarkedYAMLError as error:  # libyaml does not say which character, and a tab cannot be seen
        if error.problem and error.problem_mark:
            found = text[error.problem_mark.index :][:1]
            error.problem = error.problem.replace("found character that", f"found character {found!r} that")
        raise


class TooLargeError(yaml.YAMLError):
    """Raised for valid YAML that is nested too deeply, or whose aliases expand to too many values."""
