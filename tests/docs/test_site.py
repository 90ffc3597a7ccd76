"""The manual builds as a site with navigation and search, and a broken link fails the build."""

import json

import pytest
from mkdocs.commands.build import build
from mkdocs.config import load_config
from mkdocs.exceptions import Abort

from tests.docs.generated import ROOT


def configuration(folder):
    return load_config(str(ROOT / "mkdocs.yml"), site_dir=str(folder))


@pytest.mark.slow
def test_the_site_builds_and_its_search_finds_a_switch(tmp_path):
    build(configuration(tmp_path))

    index = json.loads((tmp_path / "search/search_index.json").read_text())["docs"]
    assert "docs/reference/compatibility.html#equalnodes" in {entry["location"] for entry in index}
    assert 'href="docs/tasks/troubleshoot.html"' in (tmp_path / "index.html").read_text()


@pytest.mark.slow
def test_broken_links_fail_the_build(tmp_path, caplog):
    def only_links(markdown, page, **_):
        return "[a](missing.md) [b](CHANGELOG.md#missing)" if page.file.src_uri == "README.md" else ""

    config = configuration(tmp_path)
    config.plugins.events["page_markdown"].append(only_links)

    with pytest.raises(Abort, match="2 warnings"):
        build(config)
    assert "missing.md" in caplog.text
