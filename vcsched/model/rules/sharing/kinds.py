"""Lists the kinds of shared devices that the configuration enables, and explains when a pod requests a disabled
kind.
"""

from collections.abc import Iterable

from vcsched.kube import keys
from vcsched.model.rules.sharing.ascend import Ascend
from vcsched.model.rules.sharing.config import DeviceConfig, NvidiaConfig, Settings
from vcsched.model.rules.sharing.gpu_share import GpuShare
from vcsched.model.rules.sharing.kind import Kind
from vcsched.model.rules.sharing.mindcluster import MindCluster
from vcsched.model.rules.sharing.vgpu import Vgpu

_SWITCHES = {
    keys.GPU_SHARE_MEMORY: "GPUSharingEnable",
    keys.GPU_SHARE_NUMBER: "GPUNumberEnable",
    keys.NPU_CORE: "AscendMindClusterVNPUEnable",
    **dict.fromkeys((keys.VGPU_NUMBER, keys.VGPU_MEMORY, keys.VGPU_CORES, keys.VGPU_MEMORY_PERCENTAGE), "VGPUEnable"),
}
ASCEND_SWITCH = "AscendHAMiVNPUEnable, and the model in its device configuration"


def enabled_kinds(settings: Settings, config: DeviceConfig) -> dict[str, Kind]:
    """Return the kinds that the settings enable, by name."""
    kinds: list[Kind] = []
    if settings.gpu_memory or settings.gpu_number:
        kinds.append(GpuShare(by_memory=settings.gpu_memory))
    if settings.vgpu:
        kinds.append(Vgpu(config.nvidia or NvidiaConfig()))
    if settings.mindcluster:
        kinds.append(MindCluster())
    if settings.ascend:
        kinds += [Ascend(each, has_core_mode=config.npus.hami_vnpu_core) for each in config.npus.configs]
    return {kind.name: kind for kind in kinds}


def not_enabled(resources: Iterable[str]) -> str:
    """Return the message for a pod that requests a shared card although the scheduler is not configured to choose one.

    `resources` are the pod's resources that no enabled kind of device serves. Return "" if none of them belongs to a
    shared card. The message names the `deviceshare` argument that enables the resource. Such a pod must not be bound,
    because its device plugin would make it fail.
    """
    for name in resources:
        is_npu_part = name.startswith(keys.ASCEND_PREFIX) and name.endswith(("-memory", "-core"))
        if switch := ASCEND_SWITCH if is_npu_part else _SWITCHES.get(name):
            return f"{name} needs the plugin deviceshare with deviceshare.{switch}"
    return ""
