"""A MkDocs hook that gives the site the repository's layout, so that relative links work in both."""

from pathlib import Path

from mkdocs.structure.files import File, Files

ROOT = Path(__file__).parents[2]
PUBLISHED = (
    "*.md",
    "LICENSE",
    "docs/**/*.*",
    "examples/**/*.md",
    "examples/**/*.yaml",
    "examples/**/*.py",
    "benchmarks/*.md",
    "deploy/chart/values.yaml",
    "deploy/chart/dashboards/*.json",
    "tests/system/cluster/README.md",
    "tests/decisions/README.md",
    "tests/system/week/README.md",
    "tests/system/week/company/README.md",
)


def on_files(files, config):
    """Replace the files of docs/ with all published ones, and keep those of the theme."""
    theme = [file for file in files if file.src_dir != config.docs_dir]
    paths = sorted(str(path.relative_to(ROOT)) for pattern in PUBLISHED for path in ROOT.glob(pattern))
    return Files([*theme, *(File(path, str(ROOT), config.site_dir, config.use_directory_urls) for path in paths)])
