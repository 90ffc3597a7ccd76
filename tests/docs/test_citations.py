"""Comments and pages cite only what a reader of the repository can open."""

import re
from functools import cache

import pytest

from tests.docs.generated import ROOT

FOLDERS = ("vcsched", "tests", "benchmarks", "deploy", "docs", "examples", "spec")
SUFFIXES = (".py", ".md", ".yaml", ".tpl", ".sh", ".js")
OUTPUT = ROOT / "benchmarks" / "out"  # not in the repository; has the trees of baseline commits

SPEC = re.compile(r"[Ss]pecs?(?:\s+|/)(\d\d)\b")
SECTION = re.compile(r"(?<![\d.§])(\d\d) §")  # the second file in "spec 07 §3.6, 08 §1"
ISSUE = re.compile(r"(?:[Ii]ssues?\s+#?|\(#)\d+\b")


@cache
def texts():
    paths = [*ROOT.glob("*.md"), *(path for folder in FOLDERS for path in (ROOT / folder).rglob("*"))]
    paths = [path for path in paths if path.suffix in SUFFIXES and not path.is_relative_to(OUTPUT)]
    return {str(path.relative_to(ROOT)): path.read_text(errors="replace") for path in paths}  # one sample is UTF-16


@pytest.mark.slow
def test_every_cited_specification_is_in_the_repository():
    there = {path.name[:2] for path in (ROOT / "spec").glob("[0-9][0-9]-*.md")}

    cited = {(name, number) for name, text in texts().items() for number in SPEC.findall(text)}
    cited |= {(name, number) for name, text in texts().items() if "§" in text for number in SECTION.findall(text)}

    assert len(cited) > 100
    assert sorted((name, number) for name, number in cited if number not in there) == []


@pytest.mark.slow
def test_no_issue_number_is_cited():
    assert [(name, found) for name, text in texts().items() for found in ISSUE.findall(text)] == []
