"""Runs a test for each kind of workload."""

import pytest

from tests.system.operators.kinds import KINDS


def for_kinds(applies=lambda _: True, kinds=KINDS):
    chosen = [pytest.param(kind, id=name) for name, kind in kinds.items() if applies(kind)]
    return pytest.mark.parametrize("kind", chosen, indirect=True)


@pytest.fixture
def kind(request, user):
    if request.param.volcano_mode:
        user.use_volcano_mode(request.param.volcano_mode)
    return request.param


def start(user, kind, name, size, **options):
    """Apply a workload, wait until it runs, and return its manifest."""
    objects = kind.manifests(name, size, **options)
    user.apply(*objects)
    user.expect_running(name, size)
    return objects[-1]
