"""The demo's output: on a terminal a table that is redrawn in place, and otherwise one line for each change.

The output fits 80 columns. The reasons why jobs wait are too long for a column, and are printed below the table.
"""

from collections.abc import Sequence
from types import TracebackType
from typing import Protocol, Self

from rich.box import SIMPLE
from rich.console import Console, Group
from rich.live import Live
from rich.table import Table
from rich.text import Text

from vcsched.cli.demo.audience import Row

_COLUMNS = ("job", "queue", "phase", "bound/min/all")


class View(Protocol):
    """A display of the demo's progress. `show` is called with the current rows and a status line."""

    def show(self, rows: Sequence[Row], line: str) -> None: ...


class Terminal:
    """The view for a terminal: a table that is redrawn in place."""

    def __init__(self, console: Console) -> None:
        self._live = Live(console=console, auto_refresh=False)

    def show(self, rows: Sequence[Row], line: str) -> None:
        self._live.update(table(rows, line), refresh=True)

    def __enter__(self) -> Self:
        self._live.start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._live.stop()


class Plain:
    """The view for a pipe or a log: it prints a line whenever a row of the demo's table changes."""

    def __init__(self, console: Console) -> None:
        self._console = console
        self._shown: dict[str, tuple[str, int, str]] = {}

    def show(self, rows: Sequence[Row], line: str) -> None:
        self._console.print(line, highlight=False, soft_wrap=True)
        for row in rows:
            state = (row.phase, row.bound, row.reason)
            if row.pods and self._shown.get(row.name) != state:
                if not self._shown:
                    job, queue, phase, amounts = _COLUMNS
                    self._console.print(f"  {job:<8} {queue:<9} {amounts:<18} {phase}", highlight=False)
                self._shown[row.name] = state
                text = f"  {row.name:<8} {row.queue:<9} {_amounts(row):<18} {row.phase}"
                self._console.print(f"{text}  {row.reason}".rstrip(), highlight=False, soft_wrap=True, markup=False)

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        pass


def view_for(console: Console) -> Terminal | Plain:
    """Return the view that suits the output: a live table for a terminal, and otherwise plain lines."""
    return Terminal(console) if console.is_terminal else Plain(console)


def table(rows: Sequence[Row], caption: str) -> Group:
    """Return the demo's progress table, followed by the reasons why jobs wait, and the caption."""
    made = Table(box=SIMPLE)
    for name in _COLUMNS:
        made.add_column(name, justify="right" if "/" in name else "left", no_wrap=name != "phase")
    reasons = Table.grid(padding=(0, 2))
    for row in rows:
        made.add_row(row.name, row.queue, row.phase, _amounts(row))
        if row.reason:
            reasons.add_row(f"  {row.name}", Text(row.reason))
    return Group(made, reasons, Text(f"\n{caption}"))


def summary(rows: Sequence[Row]) -> Table:
    """Return the demo's final table, which compares each row's result with the expected one."""
    made = Table(box=SIMPLE, pad_edge=False)
    for name in ("job", "queue", "pods", "gangs", "expected", ""):
        made.add_column(name, justify="right" if name in ("pods", "gangs") else "left", no_wrap=True)
    for row in rows:
        verdict = "[green]good[/]" if row.good else "[red]wrong[/]"
        made.add_row(row.name, row.queue, f"{row.bound:,} of {row.pods:,}", str(row.whole), row.shows, verdict)
    return made


def _amounts(row: Row) -> str:
    return f"{row.bound:,}/{row.minimum:,}/{row.pods:,}"
