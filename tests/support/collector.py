"""Makes garbage collections rare. The collected tests are over a million objects, which each full one would visit."""

import gc


def pytest_configure():
    gc.set_threshold(20_000, 10, 100)


def pytest_collection_finish():
    """Hide the collected tests from the collections that tests ask for."""
    gc.freeze()
