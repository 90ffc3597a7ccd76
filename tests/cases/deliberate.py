"""Which cases come out differently under the default profile, and which compatibility switch explains each.

A case is explained by a switch if, with that switch alone set as in Volcano, it comes out as
recorded; some need several switches together. `python -m tests.cases.deliberate` finds them and
writes deliberate.toml again; the counts there are then reviewed like any expected value.
"""

import collections
import functools
import sys
import tomllib
from collections.abc import Callable, Collection
from pathlib import Path

from vcsched.conf.compat import SWITCHES

from . import product
from .compare import differences
from .loader import HERE, Case, default_folder, defects, files, read_file
from .tables import report

FILE = HERE / "deliberate.toml"
# The switches that can change a decision, in the order in which they are tried.
DECIDING = (
    "reclaimsMinimumOnly",
    "victimRestart",
    "victimVeto",
    "evictUnchecked",
    "reclaimNodeOrder",
    "preemptNoReprieve",
    "nodeSampling",
    "roleSkip",
    "unresolvedTopology",
    "volcanoTopology",
    "queueFaultBlocksAll",
    "backfillClosedQueues",
    "reserveAllReplicas",
    "gangVictimScope",
    "pdbStrict",
    "singlePodVictims",
    "barePods",
    "equalNodes",
    "stuckHoldsRoom",
    "endedWaitsAgain",
    "preferredTerms",
    "lossStartsAnew",
    "piecesHoldRoom",
    "unknownPlugins",
    "othersHoldNothing",
    "numaLoose",
    "innerSharesStand",
    "laterQueuesLose",
    "firstChoiceStands",
    "admissionIgnoresEvictions",
    "sharesCountAll",
    "quotaAsWritten",
    "forgetsFailures",
    "forgetsSucceeded",
    "sharesAreLimits",
    "reclaimsByAnyResource",
)
LIKELY = ("volcanoTopology", "gangVictimScope", "sharesAreLimits")  # tried first
HEAD = """\
# Cases that come out differently under the default profile than in Volcano: how many of each family, by
# the switch that explains them. Several switches joined by + explain a case only
# together. Written by `python -m tests.cases.deliberate`; review what changes.
"""

Found = dict[str, int]  # switches joined by "+" -> cases
Explanation = Callable[[Case], str | None]  # the row that explains a case, or None


def explain(path: Path, without: Collection[str], explanation: Explanation) -> tuple[list[str], Found]:
    """Reports of the cases of a file that no row explains, and how many each row explains."""
    unexplained: list[str] = []
    found: Found = collections.Counter()
    for case in read_file(path):
        if case.name in without or case.data.get("skip"):
            continue
        outcome = product.run(case, profile="default")
        lines = differences(case.expect, outcome)
        if lines:
            row = explanation(case)
            if row is None:
                unexplained.append(report(case, outcome, lines))
            else:
                found[row] += 1
    return unexplained, dict(found)


def by_known_row(case: Case) -> str | None:
    """A row that deliberate.toml names for the family, the fewest switches first."""
    rows = sorted(_content().get(case.family, {}), key=lambda row: row.count("+"))
    return next((row for row in rows if comes_out_with(case, row.split("+"))), None)


def by_any_row(case: Case) -> str | None:
    """One switch, or else a set of switches of which none can be left out."""
    keys = list(DECIDING)
    if known := by_known_row(case) or next((key for key in LIKELY if comes_out_with(case, [key])), None):
        return known
    if not comes_out_with(case, keys):
        return None
    needed = list(keys)
    for key in keys:
        if comes_out_with(case, [key]):
            return key
        fewer = [other for other in needed if other != key]
        needed = fewer if comes_out_with(case, fewer) else needed
    return "+".join(needed)


def comes_out_with(case: Case, keys: Collection[str]) -> bool:
    """Whether the case comes out as recorded with these switches as in Volcano."""
    reference = {switch.key: switch.reference for switch in SWITCHES}
    outcome = product.run(case, profile="default", switches={key: reference[key] for key in keys})
    return not differences(case.expect, outcome)


def expected(path: Path) -> Found:
    """What deliberate.toml says of a family."""
    return _content().get(f"{path.parent.name}/{path.name.split('.')[0]}", {})


@functools.cache
def _content() -> dict[str, Found]:
    content: dict[str, Found] = tomllib.loads(FILE.read_text())
    return content


def main(parts: Collection[str]) -> int:
    """Find the rows and write the file; 1 if some case is explained by no row. All families take many minutes, so
    arguments may name parts of the file names to count again."""
    text, failures = [HEAD], 0
    for path in files(default_folder()):
        is_chosen = not parts or any(part in path.name for part in parts)
        unexplained, found = explain(path, defects(), by_any_row) if is_chosen else ([], expected(path))
        failures += len(unexplained)
        print("\n\n".join(unexplained), end="")
        if found:
            rows = [f'"{row}" = {count}' for row, count in sorted(found.items())]
            text.append("\n".join([f'["{read_file(path)[0].family}"]', *rows, ""]))
    FILE.write_text("\n".join(text))
    return 1 if failures else 0


if __name__ == "__main__":
    raise SystemExit(main(sys.argv[1:]))
