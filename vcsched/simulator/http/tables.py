"""Builds the `Table` responses that `kubectl get` prints. The module `columns` says which columns a kind has."""

from collections.abc import Callable

from vcsched.simulator.http.columns import columns
from vcsched.simulator.http.lists import Page
from vcsched.simulator.storage.resources import Resource
from vcsched.simulator.storage.store import Obj


def wanted(accept: str) -> bool:
    """Whether the client prefers a table (kubectl's `Accept` header)."""
    first = accept.partition(",")[0]
    return "as=Table" in first and "g=meta.k8s.io" in first


def table(resource: Resource, objects: list[Obj], page: Page | None = None, *, whole: bool = False) -> Obj:
    """Return objects as a `Table`.

    With `whole` (`includeObject=Object`), each row has its full object, for kubectl's sorting.
    """
    cells = columns(resource)
    meta: Obj = {}
    if page is not None:
        meta["resourceVersion"] = str(page.rv)
        if page.token:
            meta |= {"continue": page.token, "remainingItemCount": page.remaining}
    elif objects:
        meta["resourceVersion"] = objects[0]["metadata"].get("resourceVersion", "")
    return {
        "kind": "Table",
        "apiVersion": "meta.k8s.io/v1",
        "metadata": meta,
        "columnDefinitions": [
            {
                "name": cell.name,
                "type": cell.type,
                "format": "name" if cell.name == "Name" else "",
                "description": cell.name,
                "priority": int(cell.wide),
            }
            for cell in cells
        ],
        "rows": [
            {"cells": [cell.of(obj) for cell in cells], "object": obj if whole else _partial(obj)} for obj in objects
        ],
    }


def rows_of(resource: Resource, *, whole: bool) -> Callable[[Obj], Obj]:
    """Return a function that renders the object of a watch event as a table with one row."""
    return lambda obj: table(resource, [obj], whole=whole)


def _partial(obj: Obj) -> Obj:
    return {"kind": "PartialObjectMetadata", "apiVersion": "meta.k8s.io/v1", "metadata": obj["metadata"]}
