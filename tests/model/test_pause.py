"""Pauses double up to their limit."""

from vcsched.model.waiting.pause import NO_PAUSE, BackOff


def test_pauses_double_after_the_immediate_retries_and_stay_at_their_limit_for_days():
    back_off, pause, lengths = BackOff(2.0, 60.0, at_once=1), NO_PAUSE, []

    for _ in range(5_000):
        pause = back_off.after(pause, "refused", 100.0)
        lengths.append(pause.until - 100.0)

    assert lengths[:6] == [0, 2, 4, 8, 16, 32]
    assert set(lengths[6:]) == {60}
