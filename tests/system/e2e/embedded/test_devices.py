"""Resource claims on the embedded API server: tests of the real control plane, with the simulator's controller."""

import pytest

from tests.system.e2e.both_stages import devices
from tests.system.e2e.both_stages.devices import test_a_preemptor_gets_the_device_of_its_victim

pytestmark = pytest.mark.slow

__all__ = ["test_a_preemptor_gets_the_device_of_its_victim"]


def test_claims_of_every_kind_are_allocated_and_freed_when_their_pods_end(cluster, daemon):
    test = devices.test_claims_of_every_kind_are_allocated_and_freed_when_their_pods_end
    test(cluster, lambda account: daemon(), "")


def test_a_pod_joins_a_configured_claim_although_the_server_has_no_protobuf(cluster, daemon):
    devices.test_a_pod_joins_a_claim_whose_status_has_json_in_any_format(cluster, daemon, "allocation")
