"""Fails a test in which the scheduler has caught an error of its own. It goes on after one, which would hide it."""

import logging

import pytest

_LOG = logging.getLogger("vcsched.framework.faults")


class _OwnErrors(logging.Handler):
    def __init__(self):
        super().__init__()
        self.found = []

    def emit(self, record):
        text = record.getMessage()
        if text.startswith("the scheduler failed") or " is stopped, and tried again" in text:
            self.found.append(self.format(record))


@pytest.fixture
def object_faults_expected():
    """Allow the test to cause such errors."""


@pytest.fixture(autouse=True)
def _no_object_faults(request):
    _LOG.addHandler(errors := _OwnErrors())
    yield
    _LOG.removeHandler(errors)
    if errors.found and "object_faults_expected" not in request.fixturenames:
        pytest.fail(errors.found[0], pytrace=False)
