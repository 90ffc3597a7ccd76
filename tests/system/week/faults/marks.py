"""Marks for the tests of faults that are not fixed yet. Such a test fails as soon as its assertion holds."""

from contextlib import contextmanager

import pytest


def known_fault(reason):
    return pytest.mark.xfail(reason=reason, raises=AssertionError, strict=True)


def faulty(*values, reason, **options):
    """Return the parameters that trigger a fault. The test's other parameters are its control."""
    return pytest.param(*values, marks=known_fault(reason), **options)


def require(condition, what):
    """Check a precondition. Its failure is never the expected one."""
    if not condition:
        pytest.fail(f"the situation has not arisen: {what}")


@contextmanager
def setting_up():
    """Treat each assertion in the block as a precondition, also those of shared helpers."""
    try:
        yield
    except AssertionError as error:
        pytest.fail(f"the situation has not arisen: {error}")
