"""A missing program skips a test on a developer's machine, and fails it in CI."""

import pytest

from tests.support.programs import REQUIRED, program


def test_a_missing_program_skips_the_test(monkeypatch):
    monkeypatch.delenv(REQUIRED, raising=False)

    with pytest.raises(pytest.skip.Exception, match="needs no-such-program"):
        program("no-such-program")


def test_a_missing_program_fails_the_test_where_programs_are_required(monkeypatch):
    monkeypatch.setenv(REQUIRED, "1")

    with pytest.raises((pytest.fail.Exception, pytest.skip.Exception)) as outcome:
        program("no-such-program")

    assert outcome.type is pytest.fail.Exception
