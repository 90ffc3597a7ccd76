"""Each reader of a change log hears of every change once, or is told that anything may have changed."""

from vcsched.columns.change_log import ChangeLog, Cursor


def test_readers_have_their_own_positions():
    log, early, late = ChangeLog(), Cursor(), Cursor()
    assert early.take(log) is late.take(log) is None
    log.latest["a"] = None
    assert list(early.take(log)) == ["a"]

    log.latest["b"] = log.latest["a"] = None

    assert list(early.take(log)) == ["b", "a"]
    assert list(late.take(log)) == ["a", "b"]
    assert not late.take(log)


def test_a_reader_that_skips_a_session_knows_nothing():
    log, steady, lazy = ChangeLog(), Cursor(), Cursor()
    steady.take(log), lazy.take(log)
    for name in "abc":
        log.latest[name] = None
        log.end_session()
        assert list(steady.take(log)) == [name]

    assert lazy.take(log) is None


def test_invalidating_reaches_a_reader_that_is_up_to_date():
    log, cursor = ChangeLog(), Cursor()
    cursor.take(log)

    log.invalidate()

    assert cursor.take(log) is None
    assert cursor.take(log) == ()
