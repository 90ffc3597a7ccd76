"""`kube/keys.py` has every key that is used, and no other. The simulator is the other side: it spells as it likes."""

import ast
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

import vcsched
from vcsched.kube import keys

PACKAGE = Path(vcsched.__file__).parent
NAMES = {name: value for name, value in vars(keys).items() if name.isupper()}
WORDS = {"cpu", "memory", "pods", "Invalid"}  # they mean other things, too
HOMONYMS = {("model/scale_up.py", "Idle"), ("reporting/dump/nodes.py", "Idle")}  # a phase, and a key of Volcano's dump
LABEL = re.compile(r"[\w.-]*(volcano\.sh|k8s\.io|kubernetes\.io|nvidia\.com)/(?!v\d)[\w.-]+")


def sources() -> dict[str, str]:
    files = (path for path in PACKAGE.rglob("*.py") if path != Path(keys.__file__))
    return {path.relative_to(PACKAGE).as_posix(): path.read_text() for path in files}


def texts_in(source: str) -> Iterator[tuple[int, str]]:
    """String constants with their lines."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Constant) and isinstance(node.value, str):
            yield node.lineno, node.value


@pytest.mark.slow
def test_every_key_is_read_by_somebody() -> None:
    words = set(re.findall(r"\w+", " ".join(sources().values())))
    assert [name for name in NAMES if name not in words] == []


@pytest.mark.slow
def test_no_key_is_spelled_elsewhere() -> None:
    known = set(NAMES.values()) - WORDS
    assert [
        f"{file}:{line}: {text}"
        for file, source in sources().items()
        if not file.startswith("simulator/")
        for line, text in texts_in(source)
        if (text in known and (file, text) not in HOMONYMS) or LABEL.fullmatch(text)
    ] == []


def test_no_name_is_defined_twice() -> None:
    defined = re.findall(r"^([A-Z_0-9]+) =", Path(keys.__file__).read_text(), re.MULTILINE)

    assert {name for name in defined if defined.count(name) > 1} == set()
