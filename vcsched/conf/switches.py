"""The switches of a plugin entry, such as `enableJobOrder`, which turn the plugin on at extension points (spec 03 §4).

The mixture of `enable…` and `enabled…` is Volcano's spelling, and must stay.
"""

from collections.abc import Mapping
from types import MappingProxyType

OFF_UNLESS_SET = frozenset({"enableHierarchy", "enabledClusterOrder"})

DEFAULTS: Mapping[str, bool] = MappingProxyType(
    {
        switch: switch not in OFF_UNLESS_SET
        for switch in (
            "enableJobOrder",
            "enabledSubJobOrder",
            "enableTaskOrder",
            "enableQueueOrder",
            "enabledClusterOrder",
            "enableJobReady",
            "enabledSubJobReady",
            "enableJobPipelined",
            "enabledSubJobPipelined",
            "enableJobEnqueued",
            "enableJobStarving",
            "enablePreemptable",
            "enabledAllocatable",
            "enableReclaimable",
            "enablePreemptive",
            "enabledOverused",
            "enablePredicate",
            "enableBestNode",
            "enableNodeOrder",
            "enabledHyperNodeOrder",
            "enabledHyperNodeGradient",
            "enableTargetJob",
            "enableReservedNodes",
            "enabledVictim",
            "enableHierarchy",
        )
    }
)
"""The default value of each enable switch, for a plugin entry that does not set it."""

SILENT: Mapping[str, str] = MappingProxyType({"enableQueueNodeFilter": "enablePredicate turns all filters on or off"})
"""The switches that Volcano reads and vcsched ignores, each with a sentence that says what happens instead."""
