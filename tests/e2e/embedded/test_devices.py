"""Resource claims on the embedded API server: tests of the real control plane, with the simulator's controller."""

import pytest

from tests.e2e.devices import test_claims
from tests.e2e.devices.test_claims import test_a_preemptor_gets_the_device_of_its_victim

pytestmark = pytest.mark.slow

__all__ = ["test_a_preemptor_gets_the_device_of_its_victim"]


def test_claims_of_every_kind_are_allocated_and_freed_when_their_pods_end(cluster, daemon):
    test = test_claims.test_claims_of_every_kind_are_allocated_and_freed_when_their_pods_end
    test(cluster, lambda account: daemon(), "")
