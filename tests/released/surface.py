"""The public surface of a source tree, as a set of lines that can be compared between releases.

    python tests/released/surface.py CHECKOUT > tests/released/COMMIT/surface.txt

CHECKOUT is the released commit itself, such as the output of `git archive`. The script also works on the layout of an
older release, and leaves out the kinds that it lacks.

| kinds | source |
|---|---|
| name, parameter, optional | the Python modules, read with griffe |
| command, option, choice, operand, flag, gate, action, plugin | running the tree |
| route | running the tree, and its string literals |
| metric | running the tree, and the generated reference |
| argument, switch, annotation, key | the generated reference, which tests/docs compares with the code |
| program, value | pyproject.toml, and the chart's schema |
"""

import json
import re
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from pathlib import Path

import griffe

MODULES = ("client", "framework.api", "simulator.world", "simulator.faults")

# Classes that a plugin reaches through a session without importing them.
REACHED = ("ClusterView", "Filters", "Scores", "Victims", "Order", "Statement")
REACHED += ("SchedulerCache", "StatusWriter", "Refusals", "Why", "Needs", "FitRecord", "Deferral")

# Plugins receive instances of these, so their constructors are not public.
MADE_BY_THE_FRAMEWORK = (*REACHED, "Session", "Nodes")

_ASK_THE_TREE = """
import importlib, os, click, vcsched
from vcsched.cli.main import main
assert vcsched.__file__.startswith(os.getcwd()), f"{vcsched.__file__} is not of the tree"

def module(*names):
    there = (name for name in names if os.path.exists(f"vcsched/{name.replace('.', '/')}.py"))
    return next((importlib.import_module(f"vcsched.{name}") for name in there), None)

for flag in module("daemon.options.flags", "daemon.flags").FLAGS:
    print("flag", "--" + flag.name)
    if flag.shorthand:
        print("flag", "-" + flag.shorthand)
for gate in getattr(module("daemon.options.gates"), "OWN", ()):
    print("gate", gate)
for line in module("metrics.metrics", "framework.metrics").Metrics().exposition().decode().splitlines():
    if line.startswith(("# TYPE volcano_", "# TYPE vcsched_")):
        print("metric", line.split()[2])

registry = module("framework.registry").Registry()
for kind, names in (("action", registry.action_names()), ("plugin", registry.plugin_names())):
    for name in names:
        print(kind, name)

def describe(name, command):
    for parameter in command.params:
        if isinstance(parameter, click.Option):
            for spelling in (*parameter.opts, *parameter.secondary_opts):
                print("option", name or "vcsched", spelling)
            for choice in getattr(parameter.type, "choices", ()):
                print("choice", name, max(parameter.opts, key=len), choice)
        else:
            print("operand", name)
    if isinstance(command, click.Group):
        context = click.Context(command)
        for inner in command.list_commands(context):
            path = f"{name} {inner}".strip()
            print("command", path)
            describe(path, command.get_command(context, inner))

describe("", main)

if (questions := module("daemon.http.questions")) and (page := module("daemon.http.page.routes")):
    for route in (*questions.question_routes(None, None), *page.page_routes(None, None, None)):
        if "." not in route and not route.startswith("/lib/"):  # the page's own files are internal
            print("route", route)
if history := module("daemon.http.history"):
    proxy = history.HistoryProxy("", "", None)
    for route in (*proxy.routes(), *proxy.routes("/api")):
        print("route", route)
    for route in module("history.server").answer_routes(None, None):
        print("route history", route.path)
"""


def surface(tree: Path) -> set[str]:
    """Everything public in the checkout. The first word of a line is its kind."""
    parts = (_python, _at_run_time, _programs, _routes, _json_keys, _chart_values, _reference)
    return {line for part in parts for line in part(tree)}


def _python(tree: Path) -> Iterator[str]:
    package = griffe.load("vcsched", search_paths=[tree], allow_inspection=False, try_relative_path=False)
    for path in MODULES:
        try:
            module = package[path]
        except KeyError:
            continue
        for name, member in module.members.items():
            is_ours = member.target_path.startswith("vcsched.") if member.is_alias else not member.is_module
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


def _programs(tree: Path) -> Iterator[str]:
    scripts = tomllib.loads((tree / "pyproject.toml").read_text())["project"]["scripts"]
    yield from (f"program {name}" for name in scripts)


def _routes(tree: Path) -> Iterator[str]:
    for file in (tree / "vcsched/daemon").rglob("*.py"):
        routes = re.findall(r'(?<!with\()"(/(?!tmp|proc/|sys/|etc/)[a-z][a-z/]*)"', file.read_text())
        yield from (f"route {route}" for route in routes)
    for program in ("controllers", "history"):
        for file in (tree / "vcsched" / program).rglob("*.py"):
            routes = re.findall(r'web\.(?:get|post)\("(/[^"]*)"', file.read_text())
            yield from (f"route {program} {route}" for route in routes)


def _json_keys(tree: Path) -> Iterator[str]:
    for schema in (tree / "docs").rglob("answers.schema.json"):
        for name, definition in json.loads(schema.read_text())["$defs"].items():
            yield from (f"key {name}.{key}" for key in definition.get("properties", ()))


def _chart_values(tree: Path) -> Iterator[str]:
    """The chart refuses a key that its schema lacks, so the schema has every value."""
    for schema in tree.glob("deploy/chart/values.schema.json"):
        yield from _values("", json.loads(schema.read_text()))


def _values(path: str, schema: dict) -> Iterator[str]:
    yield from (f"value {path} = {choice}" for choice in schema.get("enum", ()))
    if "items" in schema:
        yield from _values(f"{path}[]", schema["items"])
    for name, inner in schema.get("properties", {}).items():
        key = f"{path}.{name}".removeprefix(".")
        yield f"value {key}"
        yield from _values(key, inner)


def _reference(tree: Path) -> Iterator[str]:
    def text(page: str) -> str:
        return "".join(file.read_text() for file in tree.glob(f"docs/reference/{page}.md"))

    def first_column(part: str) -> list[str]:
        return re.findall(r"(?m)^\| `([^`]+)`", part)

    yield from (f"metric {name}" for name in first_column(text("metrics")))
    yield from (f"annotation {name}" for name in first_column(text("annotations")))
    yield from (f"switch {name}" for name in re.findall(r"(?m)^## (\w+)$", text("compatibility")))
    for section in text("plugin-arguments").split("\n## ")[1:]:
        yield from (f"argument {section.splitlines()[0]}: {name}" for name in first_column(section))


if __name__ == "__main__":
    print("\n".join(sorted(surface(Path(sys.argv[1]).resolve()))))
