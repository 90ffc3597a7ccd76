"""The autoscaler of the tests of pools that grow."""

import pytest

CLUSTER_AUTOSCALER = pytest.mark.parametrize("cluster_with", ["cluster-autoscaler"], indirect=True)
