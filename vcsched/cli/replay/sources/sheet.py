"""Parses a delimited file, such as CSV, into rows.

It detects the separator and the header, and recognises from each column's title what the column means (`Role`).
"""

import csv
import difflib
import io
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path
from typing import NamedTuple

from vcsched.cli.replay.sources.errors import SourceError
from vcsched.cli.replay.sources.text import Remarks, lines_of_table
from vcsched.cli.replay.sources.values import Values

SINFO_TITLES = frozenset(("NODELIST", "HOSTNAMES"))
"""The titles of the node-name column in the output of Slurm's `sinfo`.

A file with such a title is the only kind whose columns may be separated by spaces.
"""

_HEADER_WITHIN = 50
_LONGEST_VALUE = 1_000  # characters; the patterns for numbers and dates take quadratic time
_EMPTY = frozenset(("", "-", "none", "null", "n/a", "na", "unknown"))
_TOTAL = re.compile(r"(grand |sub)?(totals?|sum|summe|gesamt|average|mean)\b:?", re.IGNORECASE)


class Role(NamedTuple):
    """A meaning that a column of a table can have, such as the submit time.

    - `names`: the column titles that have this meaning, separated by spaces, with the preferred title first.
    - `hints`: words that reveal a misnamed column. If no column has this meaning, but an unknown title contains one of
      these words, the file is refused, so that the column is not silently ignored.
    - `units`: the units with which a title may end.
    """

    names: str
    hints: str = ""
    units: tuple[str, ...] = ()
    is_text: bool = False


class Column(NamedTuple):
    position: int
    title: str
    unit: str


class Row(NamedTuple):
    line: int
    cells: list[str]


class NoHeaderError(SourceError):
    """No line of the file names known columns."""


class Sheet:
    """A table of jobs or nodes, parsed from a delimited file such as CSV.

    `roles` lists the meanings that columns can have, and `columns` maps each meaning that was found to its column.
    `rows` has the data rows, without titles, comments and totals.
    """

    def __init__(self, path: Path, roles: Mapping[str, Role]) -> None:
        self.path = path
        self.remarks = Remarks(path)
        self._roles = roles
        self._known = {
            f"{name}{unit}": (role, rank, unit)
            for role, each in roles.items()
            for unit in (*each.units, "")
            for rank, name in enumerate(each.names.split())
        }
        lines = lines_of_table(path)
        self.header_line, delimiter, self._titles = self._header(lines)
        self.columns = self._columns()
        self.rows = list(self._rows(lines, delimiter))
        numeric = [column.position for role, column in self.columns.items() if not roles[role].is_text]
        cells = {row.cells[position] for row in self.rows for position in numeric}
        self.values = Values([cell for cell in cells if len(cell) <= _LONGEST_VALUE], delimiter)

    def text(self, row: Row, role: str) -> str:
        """Return the text of a row's cell in the column with the meaning `role`.

        Return "" if there is no such column, or the cell has a placeholder such as `-` or `n/a`.
        """
        text = row.cells[self.columns[role].position] if role in self.columns else ""
        return "" if text.lower() in _EMPTY else text

    def read[T](self, row: Row, role: str, parse: Callable[[str, str], T]) -> T | None:
        """Return `parse(cell, unit)`, or None for an empty cell. Raises `SourceError` with line and column."""
        text = self.text(row, role)
        if len(text) > _LONGEST_VALUE:
            raise self.error(row, role, f"a value may have {_LONGEST_VALUE:,} characters at most")
        try:
            return parse(text, self.columns[role].unit) if text else None
        except (ValueError, OverflowError) as error:
            raise self.error(row, role, str(error)) from None

    def note_empty(self, row: Row, roles: Iterable[str], assumed: int) -> None:
        """Tell the user, in a remark, that a row's empty cells in the columns `roles` are counted as `assumed`."""
        for role in roles:
            if role in self.columns and not self.text(row, role):
                self.remarks.add(row.line, f"with no value for {self.columns[role].title}, counted as {assumed}")

    def error(self, row: Row, role: str, cause: str) -> SourceError:
        """Return the error for one cell."""
        column = self.columns[role]
        return SourceError(
            f"{self.path}:{row.line}: column {column.title} is {row.cells[column.position][:60]!r}; {cause}"
        )

    def lacks(self, what: str) -> SourceError:
        """Return the error for a missing column."""
        return SourceError(f"{self.path}:{self.header_line}: no column {what}; it has {', '.join(self._titles)}")

    def refuse_lookalikes(self) -> None:
        """Raise `SourceError` if an unknown column's title looks like a misspelling of a column that the file lacks."""
        for title in self._unused():
            for role, each in self._roles.items():
                key = _key(title)
                if role in self.columns or not each.hints or key in self._known:
                    continue
                if any(hint in key for hint in each.hints.split()) or difflib.get_close_matches(key, [role], 1, 0.74):
                    raise SourceError(
                        f"{self.path}:{self.header_line}: unknown column {title} looks like {role}; "
                        f"rename it to {role}, or to something unlike it"
                    )

    def notes(self) -> list[str]:
        """Return which columns were used, and which lines were skipped."""
        used = [c.title if c.title.lower() == role else f"{c.title} as {role}" for role, c in self.columns.items()]
        unused = f"; not used: {', '.join(self._unused())}" if self._unused() else ""
        return [f"{self.path.name}: columns {', '.join(used)}{unused}", *self.remarks.notes()]

    def _unused(self) -> list[str]:
        taken = {column.position for column in self.columns.values()}
        return [title for position, title in enumerate(self._titles) if title and position not in taken]

    def _header(self, lines: list[str]) -> tuple[int, str, list[str]]:
        """Find the header, as the line and separator that give the most known column titles.

        Return line number, separator and titles.
        """
        best: tuple[int, str, list[str]] = (0, "", [])
        most = 0
        for number, line in enumerate(lines[:_HEADER_WITHIN], 1):
            for delimiter in ",;\t|" if SINFO_TITLES.isdisjoint(line.split()) else ",;\t| ":
                cells = next(csv.reader([line[:10_000].replace("\0", "")], delimiter=delimiter, skipinitialspace=True))
                if (known := sum(_key(cell) in self._known for cell in cells)) > most:
                    best, most = (number, delimiter, [" ".join(cell.split()) for cell in cells]), known
        if not most:
            raise NoHeaderError(
                f"{self.path}: no line names columns such as {', '.join(list(self._roles)[:3])}, "
                "separated by commas, semicolons, tabs or | (for Slurm, use sacct -P)"
            )
        return best

    def _columns(self) -> dict[str, Column]:
        found: dict[str, Column] = {}
        ranks: dict[str, int] = {}
        for position, title in enumerate(self._titles):
            if _key(title) not in self._known:
                continue
            role, rank, unit = self._known[_key(title)]
            if role in found and not self._roles[role].is_text and {_key(title), _key(found[role].title)} not in _TWINS:
                both = f"columns {found[role].title} and {title} both give {role}"
                raise SourceError(f"{self.path}:{self.header_line}: {both}; remove one")
            if rank < ranks.get(role, rank + 1):
                found[role], ranks[role] = Column(position, title, unit), rank
        return found

    def _rows(self, lines: list[str], delimiter: str) -> Iterator[Row]:
        for number, line in enumerate(lines[: self.header_line - 1], 1):
            if line.strip(f"{delimiter} "):
                self.remarks.skip(number, "above the header")
        # sacct quotes nothing, and names may contain quotes. A quoted header shows that another program saved the file.
        is_sacct = delimiter == "|" and "JobID" in self._titles and '"' not in lines[self.header_line - 1]
        reader = csv.reader(
            io.StringIO("\n".join(lines[self.header_line :])),
            delimiter=delimiter,
            skipinitialspace=True,
            quoting=csv.QUOTE_NONE if is_sacct else csv.QUOTE_MINIMAL,
        )
        needed = max(column.position for column in self.columns.values()) + 1
        last = self.header_line
        try:
            for raw in reader:
                number, last = last + 1, self.header_line + reader.line_num
                cells = [cell.strip() for cell in raw]
                if not any(cells):
                    continue
                if why := self._why_no_row(cells):
                    self.remarks.skip(number, why)
                elif len(cells) < needed or any(cells[len(self._titles) :]):
                    raise SourceError(f"{self.path}:{number}: {len(cells)} cells, but {len(self._titles)} columns")
                else:
                    yield Row(number, cells)
        except csv.Error as error:
            raise SourceError(f"{self.path}:{last + 1}: {error}") from None

    def _why_no_row(self, cells: list[str]) -> str:
        filled = [cell for cell in cells if cell]
        if cells == self._titles:
            return "a repeated header"
        if filled[0].startswith("#") and len(filled) < len(self.columns):
            return "a comment"
        if len(filled) == 1 and " " in filled[0] and "\n" not in filled[0] and not re.search(r"\d[,;|\t]", filled[0]):
            return "a remark"
        if not "".join(filled).strip("-=+:`"):
            return "a rule"
        queue = self.columns.get("queue")
        has_queue = queue is not None and any(cells[queue.position : queue.position + 1])
        return "a total" if _TOTAL.fullmatch(filled[0]) and not has_queue else ""


_TWINS = ({"elapsed", "elapsedraw"}, {"ncpus", "alloccpus"}, {"nnodes", "allocnodes"})
"""Pairs of sacct columns that have the same meaning, so that a table may have both."""


def _key(title: str) -> str:
    return re.sub(r"[^a-z0-9]", "", title.lower())
