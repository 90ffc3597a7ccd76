"""The settings of the plugin deviceshare, and the device configuration in its ConfigMap (spec 07 §6.1, §6.2)."""

from typing import Annotated, NamedTuple

import msgspec
import yaml

from vcsched.kube import keys, yaml_text
from vcsched.model.rules.sharing.cards import SharingError

CONFIG_KEY = "device-config.yaml"

_Natural = Annotated[int, msgspec.Meta(ge=0, le=1 << 40)]


class Settings(NamedTuple):
    """The kinds of devices that are enabled, and how their cards are chosen."""

    gpu_memory: bool
    gpu_number: bool
    vgpu: bool
    ascend: bool
    mindcluster: bool
    locks_nodes: bool
    policy: str
    config_map: tuple[str, str]


class _Section(msgspec.Struct, frozen=True, rename="camel"):
    pass


class MigInstance(_Section, frozen=True):
    memory: _Natural
    count: Annotated[int, msgspec.Meta(ge=0, le=64)]


class MigGroup(_Section, frozen=True):
    group: Annotated[str, msgspec.Meta(pattern=r"^[^,:;\[\]]+$")]
    geometries: tuple[MigInstance, ...] = ()


class MigModels(_Section, frozen=True):
    models: tuple[str, ...] = ()
    allowed_geometries: tuple[MigGroup, ...] = ()


class NvidiaConfig(_Section, frozen=True):
    resource_count_name: str = keys.VGPU_NUMBER
    resource_memory_name: str = keys.VGPU_MEMORY
    resource_core_name: str = keys.VGPU_CORES
    resource_memory_percentage_name: str = keys.VGPU_MEMORY_PERCENTAGE
    gpu_memory_factor: _Natural = 0
    known_mig_geometries: tuple[MigModels, ...] = ()


class NpuTemplate(_Section, frozen=True):
    name: str
    memory: _Natural


class NpuConfig(_Section, frozen=True):
    common_word: str
    resource_name: str
    resource_memory_name: str = ""
    memory_allocatable: _Natural = 0
    memory_capacity: _Natural = 0
    templates: tuple[NpuTemplate, ...] = ()


class NpuConfigs(_Section, frozen=True):
    hami_vnpu_core: bool = False
    configs: tuple[NpuConfig, ...] = ()


class DeviceConfig(_Section, frozen=True):
    nvidia: NvidiaConfig | None = None
    vnpus: NpuConfigs | tuple[NpuConfig, ...] | None = None

    @property
    def npus(self) -> NpuConfigs:
        """The section `vnpus`, which older files have as a bare list."""
        return self.vnpus if isinstance(self.vnpus, NpuConfigs) else NpuConfigs(configs=self.vnpus or ())


_310P = f"{keys.ASCEND_PREFIX}310P"
_TEMPLATES = NpuTemplate("vir01", 3072), NpuTemplate("vir02", 6144), NpuTemplate("vir04", 12288)
DEFAULT_CONFIG = DeviceConfig(vnpus=(NpuConfig("Ascend310P", _310P, f"{_310P}-memory", 21527, 24576, _TEMPLATES),))


def parse_config(text: str) -> DeviceConfig:
    """Read `device-config.yaml`. Raises `SharingError`."""
    try:
        return msgspec.convert(yaml.load(text, yaml_text.Loader) or {}, DeviceConfig, strict=False)
    except (yaml.YAMLError, ValueError, RecursionError, msgspec.ValidationError) as error:
        raise SharingError(" ".join(str(error).split())) from None
