"""The modules that setup.py compiles avoid what mypyc treats differently from Python (see CONTRIBUTING.md)."""

import ast
import collections.abc
import importlib
import runpy
import typing

import pytest

from tests.docs.generated import ROOT

SETUP = runpy.run_path(str(ROOT / "setup.py"))
TREES = {
    ".".join(path.relative_to(ROOT).with_suffix("").parts): ast.parse(path.read_text())
    for path in SETUP["compiled_modules"]()
}
NODES = [(module, node) for module, tree in TREES.items() for node in ast.walk(tree)]
CLASSES = [(module, node) for module, node in NODES if isinstance(node, ast.ClassDef)]

LAZY_READERS = {"chain", "dropwhile", "from_iterable", "islice", "iter", "merge", "takewhile"}


def name_of(node):
    """Return `c` for the expressions `c`, `a.b.c`, `c[...]` and `c(...)`."""
    while isinstance(node, ast.Subscript | ast.Call):
        node = node.value if isinstance(node, ast.Subscript) else node.func
    return getattr(node, "attr", None) or getattr(node, "id", "")


def heading(node):
    return " ".join(ast.unparse(part) for part in [*node.decorator_list, *node.bases])


def test_every_pattern_and_exclusion_names_a_file():
    assert [each for each in [*SETUP["COMPILED"], *SETUP["EXCLUDED"]] if not any(SETUP["PACKAGE"].glob(each))] == []


def test_a_class_with_a_length_defines_its_truth_value():
    """Without `__bool__`, mypyc compiles `if x` on an optional object as `if x is not None`."""
    missing = []
    for module, node in CLASSES:
        methods = {each.name for each in node.body if isinstance(each, ast.FunctionDef)}
        is_sized = "__len__" in methods or {"dict", "list", "set"} & set(map(name_of, node.bases))
        if is_sized and "__bool__" not in methods and "Protocol" not in heading(node):
            missing.append(f"{module}.{node.name}")
    assert missing == []


@pytest.mark.slow
def test_no_property_is_cached():
    """mypyc computes a `cached_property` again on every access."""
    assert [module for module, node in NODES if isinstance(node, ast.expr) and name_of(node) == "cached_property"] == []


@pytest.mark.slow
def test_nothing_relies_on_a_generator_expression_being_lazy():
    """mypyc evaluates a generator expression at once. Write a list, or a function with `yield` if it must be lazy."""
    found = []
    for module, node in NODES:
        stored = isinstance(node, ast.Assign) and not isinstance(node.targets[0], ast.Tuple)
        values = [node.value] if stored or isinstance(node, ast.Return) else []
        if isinstance(node, ast.Call) and name_of(node) in LAZY_READERS:
            values = node.args
        found += [f"{module}:{value.lineno}" for value in values if isinstance(value, ast.GeneratorExp)]
    assert found == []


def test_no_default_is_an_ellipsis():
    """mypyc checks a default against its annotation on import, in a `Protocol` too."""
    signatures = [(module, node) for module, node in NODES if isinstance(node, ast.arguments)]
    defaults = [(module, each) for module, node in signatures for each in [*node.defaults, *node.kw_defaults]]
    assert [f"{module}:{each.lineno}" for module, each in defaults if getattr(each, "value", None) is ...] == []


@pytest.mark.slow
def test_a_class_with_interpreted_subclasses_says_so():
    """Otherwise the compiled wheel raises a TypeError when it creates an instance of the subclass."""
    bases = set()
    for path in set(SETUP["PACKAGE"].rglob("*.py")) - set(SETUP["compiled_modules"]()):
        nodes = list(ast.walk(ast.parse(path.read_text())))
        imported = {each.name for node in nodes if getattr(node, "module", None) in TREES for each in node.names}
        bases |= imported & {name_of(base) for node in nodes if isinstance(node, ast.ClassDef) for base in node.bases}
    allowing = "allow_interpreted_subclasses=True", "native_class=False", "Protocol"
    closed = {node.name for _, node in CLASSES if not any(mark in heading(node) for mark in allowing)}
    assert "Plugin" in bases
    assert bases & closed == set()


@pytest.mark.slow
def test_a_weakly_referenced_class_says_so():
    """A compiled class supports weak references only with `@mypyc_attr(weakrefs=True)`."""
    weak = set()
    for path in SETUP["PACKAGE"].rglob("*.py"):
        text = path.read_text()
        for node in ast.walk(ast.parse(text)) if "weakref" in text else ():
            if isinstance(node, ast.Subscript) and name_of(node).startswith("Weak"):
                arguments = getattr(node.slice, "elts", [node.slice])
                weak.add(name_of(arguments[-1 if name_of(node) == "WeakValueDictionary" else 0]))
    assert "Shape" in weak
    assert [node.name for _, node in CLASSES if node.name in weak and "weakrefs=True" not in heading(node)] == []


def test_no_loop_is_continued_or_left_from_inside_a_with_block():
    def jumps(node):
        if isinstance(node, ast.Continue | ast.Break):
            yield node.lineno
        elif not isinstance(node, ast.For | ast.While):
            for child in ast.iter_child_nodes(node):
                yield from jumps(child)

    blocks = [(module, node) for module, tree in TREES.items() for node in ast.walk(tree) if isinstance(node, ast.With)]
    assert [f"{module}:{line}" for module, block in blocks for line in jumps(block)] == []


def test_the_field_types_of_records_exist_at_import_time():
    """mypyc looks up the class of a dataclass or NamedTuple field on import, unless it compiles that class, too."""
    missing = []
    for module, node in CLASSES:
        if "dataclass" not in heading(node) and "NamedTuple" not in heading(node):
            continue
        guarded = {
            alias.asname or alias.name: (statement.module, alias.name)
            for block in TREES[module].body
            if isinstance(block, ast.If)
            for statement in block.body
            if isinstance(statement, ast.ImportFrom)
            for alias in statement.names
        }
        for field in node.body:
            name = name_of(field.annotation) if isinstance(field, ast.AnnAssign) else ""
            if name == "object":
                missing.append(f"{module}.{node.name}: write Any instead of object")
            elif name in guarded and is_looked_up(getattr(importlib.import_module(guarded[name][0]), guarded[name][1])):
                missing.append(f"{module}.{node.name}: import {name} outside of TYPE_CHECKING")
    assert missing == []


def is_looked_up(annotation):
    kind = typing.get_origin(annotation) or annotation
    if not isinstance(kind, type) or issubclass(kind, tuple) or kind in (collections.abc.Callable, typing.Union):
        return False
    return kind.__module__ not in (*TREES, "builtins")
