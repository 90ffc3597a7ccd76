"""What is wrong or doubtful in a configuration, and where."""

import difflib
from collections.abc import Collection, Sequence
from typing import Literal, NamedTuple, override

Severity = Literal["error", "warning"]


class Finding(NamedTuple):
    """A message about a place in a text; lines and columns count from 1.

    `refuses` tells whether the whole text is refused because of it; other errors affect only the part they name.
    `unknown`: it is about a name that neither we nor Volcano know.
    """

    line: int
    column: int
    severity: Severity
    message: str
    refuses: bool = False
    unknown: bool = False

    @override
    def __str__(self) -> str:
        return f"{self.line}:{self.column} {self.severity} {self.message}"


class ConfigurationError(ValueError):
    """A text that cannot be put in force; `findings` holds everything that was found in it."""

    def __init__(self, findings: Sequence[Finding]) -> None:
        self.findings = tuple(findings)
        refusing = [finding for finding in self.findings if finding.refuses]
        self.has_unknown_names = any(finding.unknown for finding in refusing)
        super().__init__("; ".join(f"line {f.line}, column {f.column}: {f.message}" for f in refusing))


def did_you_mean(name: str, known: Collection[str]) -> str:
    """` (did you mean X?)` where a known name is near, else ""."""
    home, dot, word = name.rpartition(".")
    words = {each.removeprefix(home + dot).lower(): each for each in known}  # what they share makes nothing near
    if not home and (prefixed := [each for each in known if each.lower().endswith(f".{word.lower()}")]):
        return f" (did you mean {prefixed[0]}?)"
    near = difflib.get_close_matches(word.lower(), words, n=1, cutoff=0.7)
    return f" (did you mean {words[near[0]]}?)" if near else ""
