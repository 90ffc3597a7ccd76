"""The public surface of a source tree, as a set of lines that can be compared between releases.

    python tests/released/surface.py CHECKOUT > tests/released/COMMIT/surface.txt

Python names are read with griffe. Flags, commands and metric names come from running the tree, and routes
from its string literals, so that the script also works on the layout of an older release.
"""

from __future__ import annotations

import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import griffe

MODULES = ("framework.api", "simulator.world", "simulator.faults")

# Classes that a plugin reaches through a session without importing them.
REACHED = ("ClusterView", "Filters", "Scores", "Victims", "Order", "Statement")

# Plugins receive instances of these, so their constructors are not public.
MADE_BY_THE_FRAMEWORK = (*REACHED, "Session", "Nodes")

_ASK_THE_TREE = """
import importlib, importlib.util, click
from vcsched.cli.main import main
old = importlib.util.find_spec("vcsched.daemon.options") is None
for flag in importlib.import_module("vcsched.daemon.flags" if old else "vcsched.daemon.options.flags").FLAGS:
    print("flag", "--" + flag.name)
metrics = importlib.import_module("vcsched.framework.metrics" if old else "vcsched.metrics.metrics").Metrics()
for line in metrics.exposition().decode().splitlines():
    if line.startswith(("# TYPE volcano_", "# TYPE vcsched_")):
        print("metric", line.split()[2])
context = click.Context(main)
for name in main.list_commands(context):
    print("command", name)
    for parameter in main.get_command(context, name).params:
        if isinstance(parameter, click.Option):
            for spelling in (*parameter.opts, *parameter.secondary_opts):
                print("option", name, spelling)
"""


def surface(tree: Path) -> set[str]:
    """Every public name, parameter, flag, command, route, JSON key and metric of the checkout."""
    return {*_python(tree), *_at_run_time(tree), *_routes(tree), *_json_keys(tree)}


def _python(tree: Path) -> Iterator[str]:
    package = griffe.load("vcsched", search_paths=[tree], allow_inspection=False, try_relative_path=False)
    for path in MODULES:
        try:
            module = package[path]
        except KeyError:
            continue
        for name, member in module.members.items():
            is_ours = not member.is_alias or member.target_path.startswith("vcsched.")
            if is_ours and not name.startswith("_"):
                yield from _member(f"{path}.{name}", member)
    for found in _classes(package):
        if found.name in REACHED:
            yield from _member(found.name, found)


def _classes(module) -> Iterator[griffe.Class]:
    for member in module.members.values():
        if not member.is_alias and member.is_class:
            yield member
        elif not member.is_alias and member.is_module:
            yield from _classes(member)


def _member(path: str, member) -> Iterator[str]:
    yield f"name {path}"
    try:
        target = member.final_target if member.is_alias else member
    except griffe.AliasResolutionError:
        return
    if target.is_attribute and isinstance(target.value, griffe.ExprName) and target.parent.is_module:
        aliased = target.parent.members.get(target.value.name)  # `Old = New`
        if aliased is not None:
            yield from _member(path, aliased)
    elif target.is_function:
        for position, parameter in enumerate(target.parameters):
            if parameter.name != "self":
                by_position = parameter.kind.name.startswith("positional")
                yield f"parameter {path}({parameter.name})" + (f" at {position}" if by_position else "")
                if parameter.default is not None:
                    yield f"optional {path}({parameter.name})"
    elif target.is_class:
        if slots := target.members.get("__slots__"):
            yield from (f"name {path}.{name}" for name in re.findall(r"'([a-z]\w*)'", str(slots.value)))
        special = ("__call__",) if target.name in MADE_BY_THE_FRAMEWORK else ("__call__", "__init__")
        for name, inner in target.all_members.items():
            if not name.startswith("_") or name in special:
                yield from _member(f"{path}.{name}", inner)


def _at_run_time(tree: Path) -> list[str]:
    done = subprocess.run([sys.executable, "-c", _ASK_THE_TREE], cwd=tree, check=True, capture_output=True, text=True)
    return done.stdout.splitlines()


def _routes(tree: Path) -> Iterator[str]:
    for file in (tree / "vcsched/daemon").rglob("*.py"):
        yield from (
            f"route {route}" for route in re.findall(r'"(/(?!tmp|proc/|sys/|etc/)[a-z][a-z/]*)"', file.read_text())
        )


def _json_keys(tree: Path) -> Iterator[str]:
    for schema in (tree / "docs").rglob("answers.schema.json"):
        for name, definition in json.loads(schema.read_text())["$defs"].items():
            yield from (f"key {name}.{key}" for key in definition.get("properties", ()))


if __name__ == "__main__":
    print("\n".join(sorted(surface(Path(sys.argv[1]).resolve()))))
