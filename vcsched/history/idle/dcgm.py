"""Reads the load of each pod's GPUs from a Prometheus that scrapes NVIDIA's DCGM exporter.

One query fetches the samples of all GPUs, and this module assigns them to pods. A sample outside the valid range of its
metric is ignored.
"""

from collections import defaultdict
from statistics import fmean
from typing import NamedTuple

import msgspec

from vcsched.kube.http import prometheus
from vcsched.kube.http.plain import AnswerError, PlainClient, unreadable

IDLE_BELOW = 0.01
"""A GPU is idle while every sample of its utilisation is below this."""
_TIMEOUT_S = 30.0
_MOST_BYTES = 64 << 20
_UTILIZATION, _ENGINE = "DCGM_FI_DEV_GPU_UTIL", "DCGM_FI_PROF_GR_ENGINE_ACTIVE"  # a MIG instance has only the second
_FULL = {_UTILIZATION: 100.0, _ENGINE: 1.0}


class Load(NamedTuple):
    """The load of one pod's GPUs in a period. Only GPUs with samples count.

    - `gpus`: the number of those GPUs.
    - `utilization`: their mean utilisation, from 0 to 1.
    - `is_idle`: none of the GPUs did any work, for this pod or any other.
    """

    gpus: int
    utilization: float
    is_idle: bool


Loads = dict[tuple[str, str], Load]
"""The load of each pod, by namespace and name."""


class _Labels(msgspec.Struct):
    name: str = msgspec.field(name="__name__", default="")
    uuid: str = msgspec.field(name="UUID", default="")
    old_uuid: str = msgspec.field(name="uuid", default="")  # this, pod_namespace and pod_name: --use-old-namespace
    mig_instance: str = msgspec.field(name="GPU_I_ID", default="")
    vgpu: str = ""
    namespace: str = ""
    pod: str = ""
    exported_namespace: str = ""
    exported_pod: str = ""
    pod_namespace: str = ""
    pod_name: str = ""

    @property
    def user(self) -> tuple[str, str]:
        """The namespace and name of the pod that holds the GPU.

        The labels `exported_namespace` and `exported_pod` take precedence. Where they exist, Prometheus has renamed the
        exporter's labels, and `namespace` and `pod` name the exporter's own pod.
        """
        namespace = self.exported_namespace or self.pod_namespace or self.namespace
        return namespace, self.exported_pod or self.pod_name or self.pod


class _Series(msgspec.Struct):
    metric: _Labels
    values: list[tuple[float, float]]


class _Matrix(msgspec.Struct):
    result: list[_Series]


class _Answer(msgspec.Struct):
    data: _Matrix
    warnings: list[str] = []


def read_loads(address: str, since: float, until: float) -> Loads:
    """Query the Prometheus at `address` for each pod's GPU load in a period.

    Raises `TransportError` or `AnswerError`.
    """
    samples = f'{{__name__=~"{"|".join(_FULL)}"}}[{round((until - since) * 1000)}ms]'
    raw = prometheus.query(PlainClient(_TIMEOUT_S, _MOST_BYTES), address, {"query": samples, "time": f"{until:.3f}"})
    try:
        answer = msgspec.json.decode(raw, type=_Answer, strict=False)
    except msgspec.DecodeError as error:
        raise unreadable(raw, error) from None
    if answer.warnings:  # as when a remote store has failed
        raise AnswerError(f"the answer may be incomplete: {answer.warnings[0][:200]}")
    return _loads(answer.data.result)


def _loads(result: list[_Series]) -> Loads:
    """Compute each pod's GPU load from the DCGM time series.

    A GPU that several pods share counts as idle only if it is idle in the series of all those pods. One pod's series is
    no proof, because the exporter also reports 0 when it cannot see the pod's processes.
    """
    working: set[tuple[str, str]] = set()
    means: dict[tuple[str, str], dict[tuple[str, str, str], float]] = defaultdict(dict)
    for series in sorted(result, key=lambda each: each.metric.name == _UTILIZATION):  # the later one counts
        labels, full = series.metric, _FULL.get(series.metric.name)
        if full and (values := [value / full for _, value in series.values if 0 <= value <= full]):
            gpu = labels.uuid or labels.old_uuid, labels.mig_instance
            means[labels.user][*gpu, labels.vgpu] = fmean(values)
            if max(values) >= IDLE_BELOW:
                working.add(gpu)
    return {
        pod: Load(len(gpus), fmean(gpus.values()), all(gpu[:2] not in working for gpu in gpus))
        for pod, gpus in means.items()
    }
