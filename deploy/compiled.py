"""Make a copy of this folder in which the code of sessions becomes machine code when it is built.

    python deploy/compiled.py build/compiled && pip wheel --no-deps --no-build-isolation build/compiled

The image is built so. Sessions take half the time and decide the same: `make compiled` runs the tests on it. mypyc
compiles Python that has types, and checks them at run time: a numpy.bool is no bool, so what plugins answer is an
`object`. A generator expression becomes a list at once, unless any(), all() or next() ask it; one that is to be lazy
is a function with `yield`. A cached property is worked out anew each time, and zip() does not compare lengths. What
else it wants is done in the copy, so that the source stays plain Python, which runs without being built.
"""

from __future__ import annotations

import ast
import re
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path

ROOMS = (
    "actions", "cache", "cache/affinity", "cache/handlers", "cache/writes", "columns", "conf/eviction_policy.py",
    "eviction",
    "eviction/waiting", "framework", "framework/queues", "framework/reporting", "kube/printable.py",
    "metrics", "model", "model/amounts", "model/waiting", "placement", "plugins",
    "plugins/capacity", "plugins/drf", "plugins/nodeorder", "plugins/predicates", "plugins/proportion",
    "plugins/reservation", "search",
)  # fmt: skip
"""Folders and files where sessions spend their time."""

LEFT_OUT = {
    "cache/tables.py": "what a cell is differs from table to table",
    "columns/table.py": "tables are classes made of it",
    "framework/scheduler.py": "the watchdog finds the session in its frames",
    "metrics/kinds.py": "classes made of the client library's",
    "model/amounts/quantity.py": "a float that is an int keeps its digits",
}

OPEN = {"Action", "Ledger", "Plugin"}
"""Classes that plugins of others are made from."""

EMPTIED = {"framework/points.py": "Points", "framework/session.py": "Session"}
"""The classes of objects that are emptied by their `vars`, the one that the other is made from first."""

COPIED = {"Task"}

FUTURE = "from __future__ import annotations\n"

NOT_EMPTY = """\
    def __bool__(self) -> bool:
        return len(self) != 0
"""
"""Given to classes that have a length: of something that may be None, mypyc takes `if x` for `if x is not None`."""


def prepare(source: Path, target: Path) -> None:
    """Write the copy, with what compiles it (deploy/native)."""
    shutil.rmtree(target, ignore_errors=True)
    target.mkdir(parents=True)
    for name in ("README.md", "LICENSE"):
        shutil.copy(source / name, target)
    project = (source / "pyproject.toml").read_text()
    (target / "pyproject.toml").write_text(project.replace("dependencies = [", 'dependencies = ["mypy-extensions",', 1))
    shutil.copytree(source / "vcsched", target / "vcsched", ignore=shutil.ignore_patterns("__pycache__"))
    for path in (target / "vcsched").rglob("*.py"):
        path.write_text(_with_constants(path.read_text()))
    _empty_one_by_one(target / "vcsched")
    files = []
    for path in (path for room in ROOMS for path in _modules(target / "vcsched" / room)):
        text = path.read_text()
        left_out = path.name == "__init__.py" or path.relative_to(target / "vcsched").as_posix() in LEFT_OUT
        if not left_out and "@shared_by" not in text:  # which notes something on a function
            path.write_text(_fit(text))
            files.append(path.relative_to(target).as_posix())
    (target / "modules.txt").write_text("\n".join(files))
    shutil.copytree(source / "deploy" / "native", target, dirs_exist_ok=True)


def _modules(room: Path) -> list[Path]:
    return sorted(room.glob("*.py")) if room.is_dir() else [room]


def _with_constants(text: str) -> str:
    """The same module, its constants marked as such: mypyc looks up other names in a dict whenever they are used."""
    lines = text.split("\n")
    for node in ast.parse(text).body if FUTURE in text else []:
        if not isinstance(node, ast.Assign) or ast.unparse(node.value).startswith("TypeVar("):
            continue
        name, row = ast.unparse(node.targets[0]), node.lineno - 1
        if name.isupper() and name.isidentifier():
            lines[row] = f"{name}: Final{lines[row][len(name) :]}"
    return "\n".join(lines).replace(FUTURE, f"{FUTURE}from typing import Final\n", 1)


def _empty_one_by_one(package: Path) -> None:
    """Objects of compiled classes have no `vars`: their attributes are deleted by name, which has to be allowed."""
    deletable: list[str] = []
    for name, owner in EMPTIED.items():
        text = (package / name).read_text()
        node = next(node for node in ast.parse(text).body if isinstance(node, ast.ClassDef) and node.name == owner)
        stored = [each for each in ast.walk(node) if isinstance(each, ast.Attribute) and type(each.ctx) is ast.Store]
        own = sorted({each.attr for each in stored if ast.unparse(each.value) == "self"})
        deletable += own
        lines = text.split("\n")
        lines.insert(node.body[0].end_lineno or 0, f"    __deletable__ = {own}")
        deleted = "del " + ", ".join([f"self.{each}" for each in deletable])
        (package / name).write_text("\n".join(lines).replace("vars(self).clear()", deleted))


def _fit(text: str) -> str:
    """The same module as mypyc wants it."""
    lines = text.split("\n")
    classes = [node for node in ast.walk(ast.parse(text)) if isinstance(node, ast.ClassDef)]
    quoted = [field for node in classes if _is_record(node) for field in node.body if isinstance(field, ast.AnnAssign)]
    for field in quoted:  # mypyc looks at these types while the module is imported, whatever __future__ says
        row, begin, end = field.annotation.lineno - 1, field.annotation.col_offset, field.annotation.end_col_offset
        line = lines[row].encode()
        lines[row] = (line[:begin] + repr(ast.unparse(field.annotation)).encode() + line[end:]).decode()
    for node in sorted(classes, key=lambda node: -node.lineno):
        if _is_plain_dataclass(node):
            lines.insert(node.end_lineno or 0, _constructor(node))
        methods = {each.name: each for each in node.body if isinstance(each, ast.FunctionDef)}
        if "__len__" in methods and "__bool__" not in methods and not _has_base(node, "Protocol"):
            lines.insert(methods["__len__"].end_lineno or 0, f"\n{NOT_EMPTY}")
        if wishes := ", ".join(f"{name}={value}" for name, value in _wishes(node)):
            first = min([node.lineno, *[decorator.lineno for decorator in node.decorator_list]]) - 1
            lines.insert(first, f"{' ' * node.col_offset}@mypyc_attr({wishes})")
    text = re.sub(r", strict=(True|False)\)", ")", "\n".join(lines))  # else a loop makes an object of each zip()
    return text.replace(FUTURE, f"{FUTURE}from mypy_extensions import mypyc_attr\n", 1)


def _is_plain_dataclass(node: ast.ClassDef) -> bool:
    """Whether its constructor does nothing but store what it is given."""
    is_dataclass = [ast.unparse(decorator) for decorator in node.decorator_list] == ["dataclass(slots=True)"]
    return is_dataclass and not node.bases and not re.search(r"field\(|init__|ClassVar", ast.unparse(node))


def _constructor(node: ast.ClassDef) -> str:
    """Written out, since the one that `dataclass` makes is not compiled."""
    fields = [each for each in node.body if isinstance(each, ast.AnnAssign)]
    stored = "; ".join(f"self.{name} = {name}" for name in [ast.unparse(field.target) for field in fields])
    return f"    def __init__(self, {', '.join(map(ast.unparse, fields))}) -> None: {stored}"


def _wishes(node: ast.ClassDef) -> Iterator[tuple[str, bool]]:
    """What a compiled class has to be told that a plain one can by itself."""
    if node.name in OPEN:
        yield "allow_interpreted_subclasses", True
    if node.name in COPIED:
        yield "serializable", True
    if _can_be_watched(node):
        yield "weakrefs", True


def _can_be_watched(node: ast.ClassDef) -> bool:
    """Whether weak references to its objects may be made."""
    if _is_record(node):
        return any("weakref_slot=True" in ast.unparse(decorator) for decorator in node.decorator_list)
    if _has_base(node, "Protocol", "Enum", "dict", "Exception"):
        return False
    slots = [
        ast.unparse(line) for line in node.body if isinstance(line, ast.Assign) and "__slots__" in ast.unparse(line)
    ]
    return not slots or "__weakref__" in slots[0]


def _has_base(node: ast.ClassDef, *words: str) -> bool:
    """Whether the class is made from one that has such a word in its name."""
    return any(word in ast.unparse(base) for base in node.bases for word in words)


def _is_record(node: ast.ClassDef) -> bool:
    return any(
        word in ast.unparse(part)
        for part in [*node.bases, *node.decorator_list]
        for word in ("NamedTuple", "dataclass")
    )


if __name__ == "__main__":
    prepare(Path(__file__).parents[1], Path(sys.argv[1]))
