"""The arguments of deviceshare (spec 07 §6.1, §9)."""

from typing import TYPE_CHECKING

from vcsched.model.rules.sharing.config import Settings
from vcsched.model.rules.sharing.kind import BINPACK, SPREAD

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments

_MEMORY, _NUMBER, _VGPU = "deviceshare.GPUSharingEnable", "deviceshare.GPUNumberEnable", "deviceshare.VGPUEnable"
_POLICY, _RULES = "deviceshare.SchedulePolicy", "deviceshare.GPUExclusiveRules"


def read_settings(args: Arguments) -> Settings:
    """Read the settings from the plugin's arguments.

    Sharing by GPU memory, by GPU number and by vGPU exclude each other. If several are on, the first in this order
    wins, and the others are reported and turned off.
    """
    memory = args.bool(_MEMORY, False, about="Share cards by `volcano.sh/gpu-memory`.")
    number = args.bool(_NUMBER, False, about="Choose whole cards for `volcano.sh/gpu-number`.")
    vgpu = args.bool(_VGPU, False, about="Share cards by `volcano.sh/vgpu-number`, with HAMi-core or MIG.")
    if memory and number:
        number = args.unusable(_NUMBER, True, f"allowed together with {_MEMORY}", False)
    if vgpu and (memory or number):
        vgpu = args.unusable(_VGPU, True, f"allowed together with {_MEMORY if memory else _NUMBER}", False)
    ascend = args.bool("deviceshare.AscendHAMiVNPUEnable", False, about="Share Ascend NPUs through HAMi.")
    mindcluster = args.bool(
        "deviceshare.AscendMindClusterVNPUEnable", False, about="Share Ascend 310P chips through MindCluster."
    )
    locks = args.bool(
        "deviceshare.NodeLockEnable",
        False,
        about="Lock a node for each bind with vGPUs or `gpu-memory`, as for HAMi's NPUs.",
    )
    policy = args.str(_POLICY, about="`binpack` prefers the fullest card, `spread` the one with the fewest pods.")
    if policy not in ("", BINPACK, SPREAD):
        policy = args.unusable(_POLICY, policy, f"{BINPACK} or {SPREAD}", "")
    name = args.str(
        "deviceshare.KnownGeometriesCMName",
        "volcano-vgpu-device-config",
        about="The ConfigMap with the device configuration.",
    )
    namespace = args.str("deviceshare.KnownGeometriesCMNamespace", "kube-system", about="Its namespace.")
    return Settings(memory, number, vgpu, ascend, mindcluster, locks, policy, (namespace, name))


def read_rules(args: Arguments) -> list[dict[str, str]]:
    """Read `deviceshare.GPUExclusiveRules`: sets of labels such that two matching pods never share a vGPU card.

    A label whose key or value is not a string is reported and dropped. A rule without labels is dropped too.
    """
    args.declare(
        _RULES, "list", [], "Sets of labels. Two pods that have all labels of one set never share a vGPU card."
    )
    value = args.get(_RULES) or []
    if not isinstance(value, list):
        return args.unusable(_RULES, value, "a list of maps from labels to values", [])
    rules = []
    for entry in value:
        pairs = entry.items() if isinstance(entry, dict) else ()
        rule = {key: text for key, text in pairs if isinstance(key, str) and isinstance(text, str)}
        if rule != entry:
            args.unusable(_RULES, entry, "a map from labels to quoted values", rule)
        if rule:
            rules.append(rule)
    return rules
