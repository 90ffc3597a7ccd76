"""The resource names of Ascend's devices."""

from vcsched.kube import keys

NPU, NPU_MEMORY = "huawei.com/Ascend310P", "huawei.com/Ascend310P-memory"
RING = {keys.ATLAS_RING: "ascend-310P"}
