"""What is wrong or doubtful in a configuration, and where."""

import difflib
from collections.abc import Collection, Sequence
from typing import Literal, NamedTuple, override

Severity = Literal["error", "warning"]


class Finding(NamedTuple):
    """An error or warning about a position in a configuration text.

    - `line`, `column`: the position, counted from 1.
    - `refuses`: this finding causes the whole text to be rejected. Other errors affect only the part that they name.
    - `unknown`: the finding is about an unknown action or plugin. At start-up, that makes the scheduler exit.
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
    """Raised for a configuration text that is rejected. `findings` has all errors and warnings about it."""

    def __init__(self, findings: Sequence[Finding]) -> None:
        self.findings = tuple(findings)
        refusing = [finding for finding in self.findings if finding.refuses]
        self.has_unknown_names = any(finding.unknown for finding in refusing)
        super().__init__("; ".join(f"line {f.line}, column {f.column}: {f.message}" for f in refusing))


def did_you_mean(name: str, known: Collection[str]) -> str:
    """Return ` (did you mean X?)` if a known name is similar to `name`, and otherwise ""."""
    home, dot, word = name.rpartition(".")
    words = {each.removeprefix(home + dot).lower(): each for each in known}  # ignore the common prefix
    if not home and (prefixed := [each for each in known if each.lower().endswith(f".{word.lower()}")]):
        return f" (did you mean {prefixed[0]}?)"
    near = difflib.get_close_matches(word.lower(), words, n=1, cutoff=0.7)
    return f" (did you mean {words[near[0]]}?)" if near else ""
