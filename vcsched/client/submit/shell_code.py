"""Finds the variables and the words in shell code, for the defaults and warnings of `submit`.

Nothing here changes a script, or decides what one of its lines does.
"""

from collections.abc import Iterator
from functools import cache
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from tree_sitter import Node, Parser

_LITERALS = ("word", "raw_string", "string_content", "heredoc_body", "heredoc_content")
_PRINTING = ("echo", "printf")


class Code(NamedTuple):
    """What a piece of shell code uses.

    - `inherited`: the variables that it reads before it assigns them. `assigned` are those that it assigns anywhere.
    - `texts`: its literal words and strings, except for what it only prints.
    - `texts_before_cd`: those that come before it leaves its first directory.
    """

    inherited: set[str]
    assigned: set[str]
    texts: list[str]
    texts_before_cd: list[str]


@cache
def _parser() -> Parser:
    import tree_sitter_bash  # a job without shell code does without them
    from tree_sitter import Language, Parser

    return Parser(Language(tree_sitter_bash.language()))


def code_in(text: str) -> Code:
    code, has_left = Code(set(), set(), [], []), False
    for node in _in_order(_parser().parse(text.encode(errors="replace")).root_node):
        own, command = _text(node), _command_of(node)
        if node.type == "variable_name" and _is_assigned(node):
            code.assigned.add(own)
        elif node.type == "variable_name" and own not in code.assigned:
            code.inherited.add(own)
        elif node.type == "word" and command == "read":
            code.assigned.add(own)
        elif node.type == "command" and _name(node) in ("cd", "pushd"):
            has_left |= own.split(maxsplit=1)[-1].strip('"${}') != "SLURM_SUBMIT_DIR"
        elif node.type in _LITERALS and not node.child_count and command not in _PRINTING:
            code.texts.append(own := own[1:-1] if node.type == "raw_string" else own)
            code.texts_before_cd.extend([own] * (not has_left))
    return code


def _in_order(root: Node) -> Iterator[Node]:
    """Yield all nodes in the order in which a shell evaluates them: the value of an assignment before its name."""
    left = [root]
    while left:
        yield (node := left.pop())
        left += node.children if node.type == "variable_assignment" else reversed(node.children)


def _is_assigned(name: Node) -> bool:
    return name.parent is not None and name.parent.type in ("variable_assignment", "for_statement")


def _command_of(node: Node) -> str:
    """Return the name of the command whose argument a node is, or ""."""
    parent = node.parent
    while parent is not None and parent.type in ("string", "concatenation"):
        parent = parent.parent
    return _name(parent) if parent is not None and parent.type == "command" else ""


def _name(command: Node) -> str:
    return _text(command.child_by_field_name("name"))


def _text(node: Node | None) -> str:
    return node.text.decode(errors="replace") if node is not None and node.text and node.child_count < 64 else ""
