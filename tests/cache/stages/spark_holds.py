"""Spark drivers for which room is held, and others."""

import pytest

from tests.support.workloads.owned_jobs import EVICTING

NO_HOLD = EVICTING.replace("name: gang", "name: gang\n    arguments: {stage-hold: 0s}")
HOLDS = pytest.mark.parametrize("conf", [EVICTING, NO_HOLD], ids=["hold", "no-hold"])
