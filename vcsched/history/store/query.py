"""Turns the parameters of a request to the history, and its caller's permissions, into SQL conditions."""

import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from functools import cached_property
from typing import Any

from sqlalchemy import ColumnElement, Connection, Table, case, func, select, true

from vcsched.history.answers import Gap
from vcsched.history.records import OPEN
from vcsched.history.store.tables import bookings, coverage, gaps, jobs, namespaces
from vcsched.kube.printable import printable
from vcsched.kube.selector_text import parse_selector
from vcsched.model.job_names import ANOTHER_JOB
from vcsched.model.names import is_qualified_name
from vcsched.model.rules.selectors import EXISTS, IN

BOOKED_QUEUE = func.coalesce(bookings.c.queue, jobs.c.queue)
BOOKED_LABELS = func.coalesce(bookings.c.labels, jobs.c.labels)
_MOST_TERMS = 50
_KEY = re.compile(r"(?<![\w./-])([a-z0-9-]+)/[\w.:-]*\w")


class QueryError(Exception):
    """A question to the history cannot be answered. `status` is the HTTP status of the reply."""

    def __init__(self, text: str, status: int = 400) -> None:
        super().__init__(text)
        self.status = status


class Query:
    """One question to the history's database, with its parameters and the caller's permissions.

    - `visible`: the namespaces that the caller may see, or None for all, including the deleted ones.
    - `open_gap`: the cause of a gap in the records that has lasted since the last write, or "".
    - `is_temporary`: the database is on temporary storage.
    """

    def __init__(
        self,
        db: Connection,
        given: Mapping[str, str],
        visible: list[str] | None,
        now: float,
        open_gap: str = "",
        *,
        is_temporary: bool = False,
    ) -> None:
        self.db = db
        self.now = now
        self._open_gap = open_gap
        self._is_temporary = is_temporary
        self._given = given
        self._visible = visible
        self.since, self.until = self.number("since", 0.0), self.number("until", OPEN)
        if self.since > self.until:
            raise QueryError("the period ends before it begins; since must not be after until")

    def text(self, name: str) -> str:
        """Return a request parameter, or "". It is escaped like the stored texts, so that it can match them."""
        return printable(self._given.get(name, ""))

    def number(self, name: str, default: float, least: float = -OPEN, most: float = OPEN) -> float:
        """Return a numeric parameter."""
        if not (text := self.text(name)):
            return default
        with suppress(ValueError):
            if least <= float(text) <= most:
                return float(text)
        raise QueryError(f"{name} is {text[:40]!r}; it must be a number from {least:g} to {most:g}")

    def filters(self, table: Table = jobs, *, for_usage: bool = False) -> Iterator[ColumnElement[bool]]:
        """Yield the SQL conditions for the request's filters and for the namespaces that the caller may see.

        The period is not included. The namespace conditions are put on `table`, so that its index can be used.
        With `for_usage`, the statement must join `bookings`, whose queue and labels then count, and pods outside queues
        are included.
        """
        if self._visible is not None:
            yield table.c.namespace.in_(self._visible)
            yield self.in_present(self._visible)
        if not for_usage:
            yield ~jobs.c.is_outside
        queue = BOOKED_QUEUE if for_usage else jobs.c.queue
        for name, column in ("namespace", table.c.namespace), ("queue", queue), ("user", jobs.c.user):
            if value := self.text(name):
                yield column == value
        try:
            terms = parse_selector(self.text("selector")).match_expressions
        except ValueError as error:
            raise QueryError(str(error)) from None
        if len(terms) > _MOST_TERMS:
            raise QueryError(f"the selector has {len(terms)} terms; it may have {_MOST_TERMS}")
        for term in terms:
            found = label(term.key, BOOKED_LABELS if for_usage else jobs.c.labels)
            matches = found.is_not(None) & found.in_(term.values) if term.values else found.is_not(None)
            yield matches if term.operator in (IN, EXISTS) else ~matches

    def in_present(self, names: Iterable[str]) -> ColumnElement[bool]:
        """Return the condition that a job does not belong to a deleted predecessor of one of these namespaces."""
        if not (created := {name: at for name in names if (at := self.namespaces.get(name))}):
            return true()
        return func.coalesce(jobs.c.created, jobs.c.submitted) >= case(created, value=jobs.c.namespace, else_=0.0)

    def in_period(self) -> ColumnElement[bool]:
        """Return the condition that a job's life overlaps the period."""
        return (jobs.c.ended >= self.since) & (jobs.c.submitted < self.until)

    def coverage(self, since: float, until: float) -> dict[str, Any]:
        """Return the fields of `Answer`, which say how completely the period from `since` to `until` was recorded."""
        overlaps = func.coalesce(gaps.c.until, OPEN) >= since, gaps.c.since <= until
        found = [Gap(**row._asdict()) for row in self.db.execute(select(gaps).where(*overlaps).order_by(gaps.c.since))]
        began, seen = self.db.execute(select(coverage.c.since, coverage.c.seen)).one()
        if self._open_gap and (seen or self.now) <= until:
            found.append(Gap(since=seen or self.now, until=None, cause=self._open_gap))
        return {"gaps": found, "recorded_since": began or self.now, "temporary_storage": self._is_temporary}

    def shown(self, key: str, at: float) -> str:
        """Return the job key "namespace/name" if the caller may see that job, or else `ANOTHER_JOB`.

        `at` is a time at which the job existed.
        """
        if not key or self._visible is None:
            return key
        namespace = key.partition("/")[0]
        return key if namespace in self._visible and at >= self.namespaces.get(namespace, 0.0) else ANOTHER_JOB

    def redacted(self, sentence: str, at: float) -> str:
        """Return a sentence of the time `at` without the names of jobs and pods that the caller may not see."""
        return _KEY.sub(lambda key: self.shown(key[0], at) if key[1] in self.namespaces else key[0], sentence)

    @cached_property
    def namespaces(self) -> dict[str, float]:
        """All namespaces that have jobs, each with the time from which those jobs are its own."""
        return {name: created or 0.0 for name, created in self.db.execute(select(namespaces))}


def label(key: str, labels: ColumnElement[Any]) -> ColumnElement[str]:
    """Return the value of one of the `labels`, which is NULL if they lack it."""
    if not is_qualified_name(key):
        raise QueryError(f"{key[:80]!r} is no label key; write one such as team or example.com/team")
    value: ColumnElement[str] = labels[key].as_string()
    return value
