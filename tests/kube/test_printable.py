"""Text from strangers forges no line and steers no terminal."""

import json

from hypothesis import given
from hypothesis import strategies as st

from vcsched.kube.printable import printable


@given(st.text(st.characters()))
def test_what_is_shown_is_one_line_that_steers_nothing_and_can_be_sent(text: str) -> None:
    shown = printable(text)
    assert len(shown.splitlines()) <= 1
    assert not any((ord(c) < 32 and c != "\t") or 127 <= ord(c) < 160 for c in shown)
    assert shown.encode().decode() == shown
    assert printable(shown) == shown


def test_json_says_the_same_afterwards() -> None:
    data = {"why": "\x1b[2J\x9b1m \u202e\x7f"}
    assert json.loads(printable(json.dumps(data, ensure_ascii=False))) == data
