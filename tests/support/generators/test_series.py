"""A story that goes wrong can be told again from what it left behind."""

import random
from pathlib import Path

import pytest

from tests.cases.loader import Case
from tests.cases.outcome import Outcome

from . import series
from .families import FAMILIES
from .situations import Draw


def test_a_story_that_went_wrong_is_told_again_from_its_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    judged: list[tuple[list[object], dict[str, str]]] = []

    def judge(case: Case, outcome: Outcome, name: str) -> None:
        judged.append((case.objects, outcome.binds))
        assert len(judged) % 2, "the second session of each story goes wrong"

    monkeypatch.setattr(series, "FAILURES", tmp_path)
    monkeypatch.setattr(series, "check", judge)
    chance = random.Random(1)
    draw = Draw(lambda strategy: chance.randint(0, 3))

    with pytest.raises(AssertionError, match="goes wrong"):
        series.tell(draw, FAMILIES[0], "wrong")
    with pytest.raises(AssertionError, match="goes wrong"):
        series.tell_again(tmp_path / "wrong.story")

    assert judged[:2] == judged[2:]
