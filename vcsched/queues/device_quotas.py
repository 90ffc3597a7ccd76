"""Decides which device quotas in a queue's capability the `capacity` plugin enforces (spec 05 §10).

A device quota is an entry such as `deviceclass/<class>`. The `proportion` plugin enforces all such entries.
"""

from typing import TYPE_CHECKING

from vcsched.model.amounts.gpu_types import is_typed
from vcsched.model.rules.devices.amounts import class_of, resource_of

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments


class DeviceQuotaRules:
    """The arguments of `capacity` that turn quotas by device class off."""

    def __init__(self, args: Arguments) -> None:
        self.is_on = args.bool(
            "capacity.DynamicResourceAllocationEnable", True, about="Whether `deviceclass/<class>` limits a queue."
        )
        self.has_capacities = args.bool(
            "capacity.DRAConsumableCapacityEnable", True, about="Whether `<capacity>.deviceclass/<class>` does too."
        )

    def ignores(self, name: str, most: float) -> bool:
        """Return whether the capability entry `name: most` is a device quota that has no effect.

        A quota has no effect if the plugin's arguments turn its kind off, or if it sets the number of devices to 0.
        """
        if not class_of(name) or is_typed(name):
            return False
        return not self.is_on or (most == 0 if name == resource_of(class_of(name)) else not self.has_capacities)
