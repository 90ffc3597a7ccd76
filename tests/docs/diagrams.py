"""The manual's diagrams. Each SVG file ends with a checksum of its source, so only a changed one needs Graphviz."""

import hashlib
import shutil
import subprocess
from pathlib import Path

SOURCES = sorted((Path(__file__).parents[2] / "docs/images").glob("*.dot"))


def _stamp(source):
    return f"<!-- Generated from {source.name} ({hashlib.sha256(source.read_bytes()).hexdigest()}) by make docs. -->\n"


def is_current(source):
    image = source.with_suffix(".svg")
    return image.exists() and image.read_text().endswith(_stamp(source))


def render_changed():
    for source in SOURCES:
        if is_current(source):
            continue
        if not shutil.which("dot"):
            raise SystemExit(f"{source.name} has changed; install Graphviz to render it")
        image = subprocess.check_output(["dot", "-Tsvg", source], text=True)
        source.with_suffix(".svg").write_text(image + _stamp(source))
