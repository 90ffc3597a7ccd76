"""What `make docs` writes: whole files, and parts of pages between two comments that name them."""

import json
import re
import textwrap
from collections.abc import Callable, Iterable, Iterator
from importlib import import_module
from pathlib import Path
from typing import NamedTuple

import msgspec
import yaml

from tests.docs import reference, results, team_manifests, timers
from vcsched.answers.questions.schema import ANSWERS
from vcsched.answers.trials.conf_check import arguments_of
from vcsched.conf.action_arguments import DECLARE
from vcsched.conf.arguments import Arguments
from vcsched.conf.compat import CompatibilitySwitch
from vcsched.daemon.options.flags import SILENT_VARIABLES, Options
from vcsched.daemon.options.gates import READ
from vcsched.framework.combining import Point
from vcsched.framework.points import Points
from vcsched.framework.registry import Registry
from vcsched.history.answers import JobPage, Timeline, Usage
from vcsched.model.scale_up import MOVES, Phase
from vcsched.model.waiting.codes import CODES

ROOT = Path(__file__).parents[2]


class Part(NamedTuple):
    """One generated part: the page, the name in its comments, and what it must say now."""

    page: str
    name: str
    text: Callable[[], str]


def contents() -> str:
    """The README's table of all pages, from the site's navigation."""
    rows = ["| part | pages |", "|---|---|"]
    for section in yaml.safe_load((ROOT / "mkdocs.yml").read_text())["nav"][1:]:
        ((title, pages),) = section.items()
        links = [f"[{name}]({path})" for page in pages for name, path in page.items()]
        rows.append(f"| {title} | {' · '.join(links)} |")
    return _lines(rows)


def what_for() -> str:
    """What each action and plugin is for: the first sentence of its module, without the place in the specification."""
    registry = Registry()
    rows: list[str] = []
    for title, names in (("action", registry.action_names()), ("plugin", registry.plugin_names())):
        rows += ["", f"| {title} | purpose |", "|---|---|"]
        for name in sorted(names):
            doc = import_module(f"vcsched.{title}s.{name.replace('-', '_')}").__doc__ or ""
            said = re.match(rf"{name}: (.+?)(?: \(spec [^)]+\))?\.\n", f"{doc}\n", re.DOTALL)
            assert said, f'the module of {name} begins with "{name}: " and a sentence'
            rows.append(f"| `{name}` | {said[1]} |")
    return _lines(rows[1:])


def silent_flags() -> str:
    """The options that nothing reads."""
    text = "\n".join(sources("."))
    read = set(re.findall(r"(?:options|_options|self)\.(\w+)\b", text))
    names = [f"`--{field.replace('_', '-')}`" for field in Options.__slots__ if field not in read]
    return _filled(
        "These settings are accepted so that an existing Deployment works, but have no effect:",
        f"the flags {', '.join(sorted(names))} and klog's other than `-v`;",
        f"the environment variables {_ticked(SILENT_VARIABLES)};",
        f"and the plugin arguments {_ticked(_silent_arguments())}.",
        f"The feature gates with an effect are {_ticked(READ)}.",
        "The log names each setting that is ignored.",
    )


def _silent_arguments() -> set[str]:
    """The arguments about which a plugin says that they change nothing."""
    found: set[str] = set()

    class Asked(Arguments):
        def silent(self, key: str, instead: str) -> None:
            found.add(key)

    registry = Registry()
    for name in registry.plugin_names():
        registry.build_plugin(name, Asked())
    return found


def silent_points() -> str:
    """The points that no built-in code asks."""
    asked: set[str] = set()
    for text in sources("search", "framework", "shares", "reporting", "autoscaling", "actions", "plugins"):
        if "class Points:" not in text:
            asked |= set(re.findall(r"\.(\w+)\b(?!\.add\()", text))
    names = [f"`{name}`" for name, value in vars(Points()).items() if isinstance(value, Point) and name not in asked]
    return _filled(f"No built-in action or plugin calls these points: {', '.join(sorted(names)) or 'none'}.")


def sources(*packages: str) -> Iterator[str]:
    """The text of every file of these sub-packages."""
    for package in packages:
        for path in (ROOT / "vcsched" / package).rglob("*.py"):
            yield path.read_text()


def specified(line: str) -> frozenset[str]:
    """The names that spec 03 §6 lists after these words."""
    found = re.search(rf"^{line}: `([^`]+)`", (ROOT / "spec/03-framework.md").read_text(), re.MULTILINE)
    assert found, f"spec 03 has no line {line!r}"
    return frozenset(found.group(1).split())


def is_read(switch: CompatibilitySwitch) -> bool:
    """Whether some decision reads the switch: its name is used outside the file that declares it."""
    use = re.compile(rf"\.{switch.field}\b")
    sources = (path for path in (ROOT / "vcsched").rglob("*.py") if path.name != "compat.py")
    return any(use.search(path.read_text()) for path in sources)


def reason_codes() -> str:
    """The codes of reasons with their advice."""
    rows = [f"| {name} | {code.advice} | {'yes' if code.nodes_help else 'no'} |" for name, code in CODES.items()]
    return _lines(["| code | what to do | asks for nodes |", "|---|---|---|", *rows])


PARTS = (
    Part("docs/tasks/troubleshoot.md", "codes", reason_codes),
    Part("README.md", "headlines", results.headlines),
    Part("README.md", "contents", contents),
    Part("docs/reference/configuration.md", "what for", what_for),
    Part("docs/reference/operations.md", "silent flags", silent_flags),
    Part("docs/extend/plugins.md", "silent points", silent_points),
)


class UsageSums(Usage):
    """`usage`: sums by group, most GPU-hours first."""  # the schema has another Usage


def answers_schema() -> str:
    """What each command gives with `-o json`, as a JSON schema."""
    answers = {**ANSWERS, "jobs --all": JobPage, "explain --history": Timeline, "usage": UsageSums}
    shown, parts = msgspec.json.schema_components(answers.values(), ref_template="#/$defs/{name}")
    schema = {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "title": "What vcsched answers",
        "anyOf": [{"title": f"vcsched {name}", **one} for name, one in zip(answers, shown, strict=True)],
        "$defs": parts,
    }
    return json.dumps(schema, indent=2) + "\n"


def plugin_arguments() -> str:
    """The reference page of all arguments of the built-in plugins."""
    registry = Registry()
    declared = {name: arguments_of(name, registry) for name in sorted(registry.plugin_names())}
    rows = [
        "# Plugin arguments",
        "",
        "<!-- Generated from the plugins by make docs. -->",
        "",
        _filled(
            "Arguments go under `arguments:` in a plugin's entry in `scheduler.conf`. `section: key` is a key in a",
            "nested map. A `duration` is written like `90s`, `1h30m` or `1d12h`; Volcano's own arguments take no days.",
            "`names` are a list, or one string with commas.",
            "A value of the wrong type gives a warning, and the default is used. `vcsched check-conf FILE` finds such",
            "values and misspelt keys, and `-o wide` lists the arguments of the plugins in the file, custom ones too.",
            "The arguments of actions, at the end of this page, go under `configurations:`.",
        ),
        _filled(f"Plugins without arguments: {_ticked(name for name, each in declared.items() if not each)}.").rstrip(),
    ]
    for action, declare in DECLARE.items():
        declare(args := Arguments())
        declared[f"action {action}"] = args.declared()
    for name, arguments in declared.items():
        if arguments:
            rows += ["", f"## {name}", "", "| argument | type | default | meaning |", "|---|---|---|---|"]
        for each in arguments:
            default = f"`{each.shown_default}`" if each.shown_default else ""
            rows.append(f"| `{each.key}` | {each.type} | {default} | {each.about} |")
    return _lines(rows)


def scale_up_phases() -> str:
    """The diagram of the phases of a job that asks for nodes. All phases of an attempt end in the same two ways."""
    attempt = [phase for phase in Phase if phase in MOVES[Phase.IDLE][0] and phase in MOVES[Phase.PAUSED][0]]
    names = "; ".join(each.value for each in attempt)
    rows = [
        "// Generated from model/scale_up.py by make docs.",
        "digraph scale_up_phases {",
        "    graph [compound=true, nodesep=0.6, ranksep=0.45, pad=0.15, fontname=Helvetica, fontsize=12]",
        '    node [fontname=Helvetica, fontsize=12, shape=box, style="rounded,filled", fillcolor="#dbe9f9"]',
        "    edge [fontname=Helvetica, fontsize=11]",
        f'    subgraph cluster_attempt {{ label="an attempt"; labeljust=l; {names} }}',
    ]
    for phase, (sources, when) in MOVES.items():
        label = "".join(f" {line}\\l" for line in textwrap.wrap(when, 22))
        is_from_all = set(attempt) <= set(sources)
        for source in sources:
            if not (is_from_all and source in attempt[:-1]):
                tail = ", ltail=cluster_attempt, minlen=2" * (is_from_all and source in attempt)
                rows.append(f'    {source.value} -> {phase.value} [label="{label}"{tail}]')
    return _lines([*rows, "}"])


FILES = {
    **team_manifests.FILES,
    "docs/images/scale-up-phases.dot": scale_up_phases,
    "benchmarks/RESULTS.md": results.page,
    "docs/reference/annotations.md": reference.annotations,
    "docs/reference/answers.schema.json": answers_schema,
    "docs/reference/api.md": reference.api,
    "docs/reference/cli.md": reference.cli,
    "docs/reference/compatibility.md": reference.compatibility,
    "docs/reference/formats.md": reference.file_formats,
    "docs/reference/limits.md": reference.limits,
    "docs/reference/metrics.md": reference.metrics,
    "docs/reference/plugin-arguments.md": plugin_arguments,
    "docs/reference/timers.md": timers.timers,
}
"""Files that are written as a whole."""


def renewed(page: str, text: str) -> str:
    """The page with its generated parts as they must be now."""
    for part in PARTS:
        if part.page == page:
            begin, end = f"<!-- {part.name}: make docs -->\n", f"<!-- end of {part.name} -->\n"
            head, found, rest = text.partition(begin)
            assert found, f"{page} has no line {begin!r}"
            text = head + begin + part.text() + end + rest.partition(end)[2]
    return text


def _ticked(names: Iterable[str]) -> str:
    return ", ".join(f"`{name}`" for name in sorted(names))


def _filled(*sentences: str) -> str:
    return textwrap.fill(" ".join(sentences), 115, break_on_hyphens=False, break_long_words=False) + "\n"


def _lines(rows: list[str]) -> str:
    return "\n".join(rows) + "\n"
