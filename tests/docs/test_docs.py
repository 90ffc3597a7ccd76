"""What the pages say about names, flags, points and examples is so."""

import re
from pathlib import Path

import pytest
import yaml

from benchmarks.releases import COMMITS
from tests.docs import diagrams
from tests.docs.generated import FILES, PARTS, ROOT, is_read, renewed, sources, specified
from tests.support.deploy.rendering import VERSION
from vcsched.conf.compat import SWITCHES
from vcsched.conf.loader import BUILT_IN
from vcsched.conf.reader import parse
from vcsched.conf.switches import DEFAULTS
from vcsched.daemon.options.flags import FLAGS
from vcsched.daemon.options.gates import READ
from vcsched.framework.combining import Point
from vcsched.framework.points import Points
from vcsched.framework.registry import Registry
from vcsched.kube import keys

OUR_KEY = r"(.*volcano\.sh|vcsched\.io)/[\w-]*\w"
PAGES = sorted(
    path for each in ("*.md", "docs/**/*.md", "examples/*.md", "benchmarks/*.md") for path in ROOT.glob(each)
)


def page(name: str) -> str:
    return (ROOT / "docs" / name).read_text()


def between(text: str, name: str) -> str:
    """What stands between the comments of a part."""
    return text.partition(f"<!-- {name} -->")[2].partition("<!-- end -->")[0]


def blocks(text: str, language: str) -> list[str]:
    """The code blocks of a language."""
    return re.findall(rf"^```{language}\n(.*?)^```", text, re.MULTILINE | re.DOTALL)


def ticked(text: str) -> set[str]:
    """Every word in backticks."""
    return set(re.findall(r"`([^`\n]+)`", text))


def is_there(path: Path, name: str, heading: str) -> bool:
    """Whether a link from a page leads to a file, and to one of its headings if it names one."""
    target = path.parent / name if name else path
    if not heading:
        return target.exists()
    headings = re.findall(r"^#+ (.*)$", target.read_text(), re.MULTILINE)
    return heading in {re.sub(r"[^\w\- ]", "", each.lower()).replace(" ", "-") for each in headings}


@pytest.mark.parametrize("name", dict.fromkeys(part.page for part in PARTS))
def test_the_generated_parts_are_as_the_code_is(name: str) -> None:
    text = (ROOT / name).read_text()

    assert renewed(name, text) == text, "run: make docs"


@pytest.mark.parametrize("name", FILES)
def test_the_generated_files_are_as_the_code_is(name: str) -> None:
    assert (ROOT / name).read_text() == FILES[name](), "run: make docs"


@pytest.mark.parametrize("path", PAGES, ids=lambda path: str(path.relative_to(ROOT)))
def test_links_lead_somewhere(path: Path) -> None:
    targets = [target for target in re.findall(r"\]\(([^)]+)\)", path.read_text()) if "://" not in target]

    assert [target for target in targets if not is_there(path, *target.partition("#")[::2])] == []


@pytest.mark.parametrize("path", PAGES, ids=lambda path: str(path.relative_to(ROOT)))
def test_files_of_the_code_are_where_a_page_says(path: Path) -> None:
    named = [name for name in ticked(path.read_text()) if re.fullmatch(r"[\w/]+/\w+\.py", name)]

    assert [name for name in named if not any((home / name).exists() for home in (ROOT, ROOT / "vcsched"))] == []


def test_the_diagrams_are_rendered_from_their_sources() -> None:
    assert [source.name for source in diagrams.SOURCES if not diagrams.is_current(source)] == [], "run: make docs"


def test_every_specified_action_and_plugin_is_built() -> None:
    there = Registry()
    wanted = specified("Built-in actions") | specified("Built-in names")

    assert wanted - there.action_names() - there.plugin_names() == set()


def test_every_gate_that_is_asked_about_is_named_as_such() -> None:
    asked = {name for text in sources("daemon") for name in re.findall(r'is_on\("(\w+)"\)', text)}

    assert asked == READ


@pytest.mark.slow
def test_every_compatibility_switch_has_an_effect() -> None:
    assert [switch.key for switch in SWITCHES if not is_read(switch)] == []


def test_the_page_of_differences_does_not_repeat_the_switches() -> None:
    assert ticked(page("reference/differences.md")) & {switch.key for switch in SWITCHES} == set()


def test_every_annotation_of_volcano_and_vcsched_is_described() -> None:
    ours = {value for value in vars(keys).values() if isinstance(value, str) and re.fullmatch(OUR_KEY, value)}

    assert ours - {keys.SCHEDULING_API} - ticked(page("reference/annotations.md")) == set()


@pytest.mark.slow
def test_every_page_that_the_code_cites_exists() -> None:
    files = [path for folder in ("vcsched", "tests", "benchmarks") for path in (ROOT / folder).rglob("*.py")]
    text = "".join(path.read_text() for path in [*files, *(ROOT / "deploy").rglob("*.yaml")])
    cited = set(re.findall(r"(?<![\w/])(docs/[\w/-]+\.md)(?:#([\w-]+))?", text))

    assert [each for each in cited if not is_there(ROOT / "README.md", *each)] == []
    assert re.findall(r"(?i:design[-]notes)|DESIGN[ .]\w", text) == []


def test_the_manual_does_not_send_users_to_volcano_s_specification() -> None:
    assert [path.name for path in PAGES if re.search(r"\]\([./]*spec\b", path.read_text())] == []


def test_the_tests_of_each_promise_exist() -> None:
    rows = re.findall(r"(?m)^\|.*\|.*\| (`.*`) \|$", page("reliability.md"))
    named = ticked(" ".join(rows))

    assert len(named) > 20
    assert [name for name in named if not any((ROOT / "tests" / f"{name}{end}").exists() for end in ("", ".py"))] == []


def test_the_version_is_the_same_everywhere() -> None:
    files = [*(path for path in PAGES if path.name != "CHANGELOG.md"), *(ROOT / "deploy").rglob("*.yaml")]
    stated = re.compile(r"(?:vcsched[: ]|newTag: |(?i:version)(?:: |=))(\d+\.\d+\.\d+)")
    found = {
        (str(path.relative_to(ROOT)), version)
        for path in (*files, ROOT / "deploy/Dockerfile")
        for version in stated.findall(path.read_text())
    }

    assert [each for each in found if each[1] != VERSION] == []
    manifests = ("chart/Chart.yaml", "kustomization.yaml", "controllers/kustomization.yaml")
    assert {"README.md", *(f"deploy/{name}" for name in manifests)} <= dict(found).keys()


def test_the_version_is_newer_than_every_release_and_each_is_in_the_changelog() -> None:
    headings = re.findall(r"(?m)^## (.*)", (ROOT / "CHANGELOG.md").read_text())

    assert headings == [VERSION, *COMMITS]
    assert headings == sorted(set(headings), key=lambda each: [*map(int, each.split("."))], reverse=True)


def test_only_the_table_of_releases_names_their_commits() -> None:
    naming = {path.name for path in PAGES for commit in COMMITS.values() if commit[:7] in path.read_text()}

    assert naming == {"releases.md"}


def test_every_switch_of_a_plugin_is_named() -> None:
    assert ticked(between(page("reference/configuration.md"), "switches")) == set(DEFAULTS)


def test_the_built_in_configuration_is_the_one_shown() -> None:
    assert blocks(page("reference/configuration.md"), "yaml")[0] == BUILT_IN


@pytest.mark.parametrize("number", [0, 1])
def test_a_configuration_that_is_shown_is_good(number: int) -> None:
    registry = Registry()
    text = blocks(page("reference/configuration.md"), "yaml")[number]

    assert parse(text, registry.action_names(), registry.plugin_names()).findings == ()


def test_every_point_is_in_the_list() -> None:
    points = {name for name, value in vars(Points()).items() if isinstance(value, Point)}

    first_column = "".join(line.split("|")[1] for line in between(page("extend/plugins.md"), "points").splitlines()[3:])
    assert ticked(first_column) == points


def test_the_plugin_that_is_shown_can_be_loaded(tmp_path: Path) -> None:
    (tmp_path / "spot_only.py").write_text(blocks(page("extend/plugins.md"), "python")[0])
    registry = Registry(str(tmp_path))

    assert registry.load_custom()
    assert "spot_only" in registry.plugin_names()


def test_flags_that_are_named_exist() -> None:
    known = {f"--{flag.name}" for flag in FLAGS}
    named = set(re.findall(r"`(--[a-z-]+[a-z])", page("reference/operations.md")))

    assert named - known == set()


def test_the_chart_values_on_the_security_page_exist() -> None:
    values = yaml.safe_load((ROOT / "deploy/chart/values.yaml").read_text())
    named = re.findall(r"`(custom|network_policy)\.(\w+)", page("reference/security.md"))

    assert [(section, key) for section, key in named if key not in values[section]] == []


def test_metrics_that_are_named_exist() -> None:
    named = {name for path in PAGES for name in re.findall(r"`((?:volcano|vcsched)_\w+\w)[`{]", path.read_text())}

    assert named - ticked(page("reference/metrics.md")) == set()


def test_the_readme_s_gang_is_the_example() -> None:
    (shown,) = blocks((ROOT / "README.md").read_text(), "yaml")

    assert yaml.safe_load(shown) == yaml.safe_load((ROOT / "examples" / "job.yaml").read_text())


def test_everything_that_make_does_is_in_its_help() -> None:
    text = (ROOT / "Makefile").read_text()
    (phony,) = re.findall(r"^\.PHONY: (.*)$", text, re.MULTILINE)

    assert set(phony.split()) == set(re.findall(r"^([a-z0-9-]+):.*##", text, re.MULTILINE))
