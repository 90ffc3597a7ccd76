"""Look-ups in dicts that hold nothing alive."""

from __future__ import annotations

from weakref import WeakValueDictionary

from vcsched.columns.weak import alive


class Thing:
    """Something that may be referred to weakly."""


def test_only_what_somebody_else_holds_is_found() -> None:
    kept: WeakValueDictionary[str, Thing] = WeakValueDictionary()
    held = kept["held"] = Thing()
    kept["dropped"] = Thing()

    assert [alive(kept, key) for key in ("held", "dropped", "unknown")] == [held, None, None]


def test_what_goes_while_the_dict_is_walked_is_not_found() -> None:
    first, second = Thing(), Thing()
    kept = WeakValueDictionary({"first": first, "second": second})
    walk = kept.keys()
    next(walk)
    del second  # its entry stays until the walk has ended

    assert alive(kept, "second") is None
